//! The settings of one request: those of the cluster, with the request's overrides applied.
//!
//! They are captured when the request starts, so a later change of the settings does not affect it.

use std::time::Duration;

use crate::store::model::quorum::QuorumConfig;
use crate::store::model::settings::{Merge, ReadRepair, Strictness};
use crate::store::model::version::Fencing;
use crate::store::protocol::layout::Step;
use crate::store::protocol::{Options, Refusal, Request, RequestKind, Round};

use super::{ClusterView, fencing};

#[derive(Clone, Copy, Debug)]
pub(super) struct RequestConfig {
    pub(super) options: Options,
    pub(super) strictness: Strictness,
    pub(super) read_repair: ReadRepair,
    pub(super) merge: Merge,
    pub(super) hedge_percentile: u32,
    pub(super) deadline: Duration,
    pub(super) fallback_timeout: Duration,
    /// Whether this is the read or the write of a conditional request.
    pub(super) is_conditional: bool,
    pub(super) fencing: Option<Fencing>,
    pub(super) round: Round,
    /// Whether this is the read of a watch, which must never return an older state than an earlier one.
    pub(super) is_monotonic: bool,
    /// Whether that read must leave its result on the replicas that a write needs.
    pub(super) has_write_quorum: bool,
    /// The cluster's R, or `None` during a change, when other reads may ask other replicas.
    pub(super) settled_r: Option<u32>,
    /// Whether a read needs a quorum of the new replicas as well as of the old ones.
    pub(super) reads_both_rings: bool,
    /// The time by which values expire, when the request started.
    pub(super) unix_millis: u64,
}

impl RequestConfig {
    /// Applies the request's options to the current settings. Fails if N, R or W is out of range, or if
    /// [fencing](fencing::apply) refuses the request.
    pub(super) fn resolve(request: &Request, view: ClusterView<'_>) -> Result<Self, Refusal> {
        let options = request.options;
        let settings = view.settings;
        let sizes = view.layout.placement().sizes;
        let requested = options.quorum_config(sizes).map_err(Refusal::Quorum)?;
        // A failed write may reach the old replicas after their data has been copied. Unless a watch that
        // reports it also repairs the new replicas, that write vanishes at the commit.
        let repairs_new_ring = request.is_monotonic && view.layout.stage().step == Step::Announced;
        let mut config = Self {
            options,
            strictness: options.strictness.unwrap_or(settings.strictness),
            read_repair: options.read_repair.unwrap_or(settings.read_repair),
            merge: options.merge.unwrap_or(settings.merge),
            hedge_percentile: settings.hedge_percentile,
            deadline: settings.request_deadline,
            fallback_timeout: settings.fallback_patience,
            is_conditional: request.condition.is_some(),
            fencing: request.fencing,
            round: request.round,
            is_monotonic: request.is_monotonic,
            has_write_quorum: request.has_write_quorum,
            settled_r: view.layout.change().is_none().then_some(sizes.r),
            reads_both_rings: view.may_have_missed_commit || repairs_new_ring,
            unix_millis: view.unix_millis,
        };
        fencing::apply(&mut config, request, requested, view)?;
        if config.reads_both_rings || config.has_write_quorum {
            // The fastest replicas need not form a quorum of both rings.
            config.hedge_percentile = 0;
        }
        Ok(config)
    }

    pub(super) fn is_sloppy(&self) -> bool {
        self.strictness == Strictness::Sloppy
    }

    /// Returns whether the read waits a while for every replica that is up, to find a write that is on
    /// only one of them.
    pub(super) fn awaits_all(&self) -> bool {
        self.is_conditional || self.round == Round::Copy
    }

    /// Returns how long a read that has its quorum may wait for the other replicas.
    pub(super) fn patience(&self) -> Duration {
        self.fallback_timeout.min(self.deadline / 2)
    }

    /// Returns N. An override is clamped, because it was validated against the ring that serves reads, and
    /// the other ring of a change may have a smaller N.
    pub(super) fn n(&self, cluster: QuorumConfig) -> u32 {
        let n = cluster.replication.n;
        self.options.n.map_or(n, |requested| requested.min(n))
    }

    /// Returns R for a get and W for a write, for a key that has this many `replicas`.
    pub(super) fn quorum_size(
        &self,
        kind: RequestKind,
        cluster: QuorumConfig,
        replicas: u32,
    ) -> u32 {
        let (r, w) = fencing::default_quorums(self.round, cluster, replicas);
        let (requested, default) = match kind {
            RequestKind::Get => (self.options.r, r),
            RequestKind::Put | RequestKind::Delete => (self.options.w, w),
        };
        let mut size = requested.unwrap_or(default);
        if self.is_conditional || self.is_monotonic {
            // Majorities overlap each other even if R and W change between two requests.
            size = size.max(default).max(replicas / 2 + 1);
        }
        if self.has_write_quorum {
            size = size.max(cluster.w);
        }
        size.min(self.n(cluster))
    }
}
