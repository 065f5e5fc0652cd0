//! The effective configuration of one request: the cluster settings with its overrides applied.
//!
//! It is captured when the request starts, so later settings changes do not affect the request.

use std::time::Duration;

use crate::ring::PreferenceList;
use crate::store::model::pair::Key;
use crate::store::model::quorum::{Quorum, QuorumConfig};
use crate::store::model::settings::{Merge, ReadRepair, Strictness};
use crate::store::model::version::Fencing;
use crate::store::protocol::layout::{Placement, Step};
use crate::store::protocol::{Options, Refusal, Request};

use super::ClusterView;

#[derive(Clone, Copy, Debug)]
pub(super) struct RequestConfig {
    options: Options,
    pub(super) strictness: Strictness,
    pub(super) read_repair: ReadRepair,
    pub(super) merge: Merge,
    pub(super) hedge_percentile: u32,
    pub(super) deadline: Duration,
    pub(super) fallback_timeout: Duration,
    /// Whether this is the read or the write of a conditional request.
    pub(super) is_conditional: bool,
    pub(super) fencing: Option<Fencing>,
    pub(super) confirms_expiry: bool,
    /// Whether each quorum must be at least a majority.
    needs_majority: bool,
    /// Whether a read needs a quorum of the new replicas as well as of the old ones.
    reads_both_rings: bool,
    /// The time by which values expire, when the request started.
    pub(super) unix_millis: u64,
}

impl RequestConfig {
    /// Applies the request's options to the current settings. Fails if N, R or W is out of range, or does not
    /// allow a conditional write.
    pub(super) fn resolve(request: &Request, view: ClusterView<'_>) -> Result<Self, Refusal> {
        let (options, is_conditional) = (request.options, request.condition.is_some());
        // A failed write may reach the old replicas after their data has been copied. Unless the read
        // repairs the new replicas, that write vanishes at the commit.
        let repairs_new_ring = request.is_monotonic && view.layout.stage().step == Step::Announced;
        let (placement, settings) = (view.layout.placement(), view.settings);
        let requested = options
            .quorum_config(placement.sizes)
            .map_err(Refusal::Quorum)?;
        let mut config = Self {
            options,
            strictness: options.strictness.unwrap_or(settings.strictness),
            read_repair: options.read_repair.unwrap_or(settings.read_repair),
            merge: options.merge.unwrap_or(settings.merge),
            hedge_percentile: settings.hedge_percentile,
            deadline: settings.request_deadline,
            fallback_timeout: settings.fallback_patience,
            is_conditional,
            fencing: request.fencing,
            confirms_expiry: request.confirms_expiry,
            needs_majority: is_conditional || request.is_monotonic,
            reads_both_rings: view.may_have_missed_commit || repairs_new_ring,
            unix_millis: view.unix_millis,
        };
        let overlap = |sizes: QuorumConfig| {
            sizes.replication == placement.sizes.replication
                && sizes.limited_to(placement.ring.storage_nodes()).intersect()
        };
        let is_strict = !config.is_sloppy() && settings.strictness == Strictness::Strict;
        let offers_conditions = || is_strict && overlap(placement.sizes);
        if let Some(fencing) = &mut config.fencing {
            // Under last-writer-wins, even a write with a context replaces whatever the key holds.
            let replaces_all = fencing.raises_fence || config.merge == Merge::LastWriterWins;
            // With weaker quorums, a version that a read misses may have been acknowledged.
            fencing.raises_fence = replaces_all && offers_conditions();
        }
        if is_conditional {
            if !(offers_conditions() && overlap(requested)) {
                return Err(Refusal::ConditionUnsupported);
            }
            // The client's next read must see the value that failed its condition.
            config.read_repair = ReadRepair::Blocking;
            config.hedge_percentile = 0;
        }
        if config.reads_both_rings {
            // The fastest replicas need not form a quorum of both rings.
            config.hedge_percentile = 0;
        }
        Ok(config)
    }

    pub(super) fn is_sloppy(&self) -> bool {
        self.strictness == Strictness::Sloppy
    }

    pub(super) fn read_quorum(&self, view: ClusterView<'_>, key: &Key) -> Quorum {
        let (r, _, list) = self.quorum_params(view.layout.placement(), key);
        let change = view.layout.change().filter(|_| self.reads_both_rings);
        match change.map(|change| self.quorum_params(&change.after, key)) {
            Some((new_r, _, new_list)) => Quorum::joint((r, &list), (new_r, &new_list)),
            None => Quorum::new(r, &list),
        }
    }

    pub(super) fn write_quorum(&self, view: ClusterView<'_>, key: &Key) -> Quorum {
        let (placement, other) = view.layout.writes();
        let (_, w, list) = self.quorum_params(placement, key);
        match other.map(|other| self.quorum_params(other, key)) {
            Some((_, other_w, other)) => Quorum::joint((w, &list), (other_w, &other)),
            None => Quorum::new(w, &list),
        }
    }

    /// Returns R, W and the replicas under `placement`. Overrides are clamped because they were
    /// validated against the read placement, and the other side of a change may have a smaller N.
    fn quorum_params(&self, placement: &Placement, key: &Key) -> (u32, u32, PreferenceList) {
        let Options { n, r, w, .. } = self.options;
        let cluster = placement.sizes;
        let n = n.unwrap_or(u32::MAX).min(cluster.replication.n);
        let list = placement.replicas(key.token());
        let list: PreferenceList = list.iter().copied().take(n as usize).collect();
        let size = |requested: Option<u32>, default: u32| {
            let size = requested.unwrap_or(default);
            // Majorities overlap each other even if R and W change between two requests.
            let majority = list.len() as u32 / 2 + 1;
            if self.needs_majority {
                size.max(default).max(majority).min(n)
            } else {
                size.min(n)
            }
        };
        // A get is waiting for the confirmation, so it takes only the replicas that every read overlaps.
        let default_w = match self.confirms_expiry {
            true => cluster.w.min((n + 1).saturating_sub(cluster.r)),
            false => cluster.w,
        };
        (size(r, cluster.r), size(w, default_w), list)
    }

    /// Returns whether hedging is enabled and the read has more replicas than it needs.
    pub(super) fn should_hedge(&self, quorum: &Quorum) -> bool {
        self.hedge_percentile > 0 && quorum.voters().count() > quorum.needed() as usize
    }
}
