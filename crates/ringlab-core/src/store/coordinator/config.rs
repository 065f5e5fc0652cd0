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
use crate::store::protocol::{Options, Refusal, Request, Round};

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
    pub(super) round: Round,
    pub(super) is_monotonic: bool,
    /// The cluster's R, or `None` during a change, when other reads may ask other replicas.
    pub(super) settled_r: Option<u32>,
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
            round: request.round,
            is_monotonic: request.is_monotonic,
            settled_r: view.layout.change().is_none().then_some(placement.sizes.r),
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
        if let Some(mut fencing) = config.fencing {
            // Under last-writer-wins, even a write with a context replaces whatever the key holds.
            let replaces_all = fencing.raises_fence || config.merge == Merge::LastWriterWins;
            let changes_value = !request.is_renewal && !request.round.confirms_expiry();
            let reads_quorum = is_conditional || requested.r >= placement.sizes.r;
            fencing.raises_fence =
                replaces_all && changes_value && reads_quorum && offers_conditions();
            fencing.replaced_all |= fencing.raises_fence;
            let (one, other) = view.layout.writes();
            let is_seen = |placement| config.is_seen_by_touches(placement);
            fencing.keeps_token = is_strict && is_seen(one) && other.is_none_or(is_seen);
            config.fencing = Some(fencing);
        }
        match config.round {
            Round::CheckedRead { .. } if !offers_conditions() => config.round = Round::Plain,
            Round::CheckedWrite {
                rare_version: Some(dot),
                ..
            } if config.fencing.is_some_and(|it| it.keeps_token) => {
                return Err(Refusal::Unreplicated(dot));
            }
            Round::CheckedWrite {
                ref mut is_racing, ..
            } => *is_racing &= offers_conditions(),
            _ => {}
        }
        if is_conditional && !(offers_conditions() && overlap(requested)) {
            return Err(Refusal::ConditionUnsupported);
        }
        // The client's next read must see the value that failed its condition.
        if is_conditional || config.round.writes_back() {
            config.strictness = Strictness::Strict;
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

    /// Returns whether the read waits a while for every replica that is up.
    pub(super) fn awaits_all(&self) -> bool {
        self.is_conditional || self.round == Round::Repair
    }

    /// Returns how long a read that has its quorum may wait for the other replicas.
    pub(super) fn patience(&self) -> Duration {
        self.fallback_timeout.min(self.deadline / 2)
    }

    /// Returns whether the write's quorum overlaps the read of every touch. A change of the quorums
    /// preserves that only for writes with the cluster's W.
    fn is_seen_by_touches(&self, placement: &Placement) -> bool {
        let sizes = placement.effective_quorum();
        let w = self.options.w.unwrap_or(sizes.w);
        let w = w.min(self.options.n.unwrap_or(w));
        self.is_conditional
            || w >= sizes
                .w
                .max(copies_for_touches(sizes.replication.n, sizes.r))
    }

    pub(super) fn read_quorum(&self, view: ClusterView<'_>, key: &Key) -> Quorum {
        let (placement, other) = if self.round.writes_back() {
            view.layout.writes()
        } else {
            let change = view.layout.change().filter(|_| self.reads_both_rings);
            (view.layout.placement(), change.map(|change| &change.after))
        };
        let (r, _, list) = self.quorum_params(placement, key);
        match other.map(|other| self.quorum_params(other, key)) {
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
        // Majorities overlap each other even if R and W change between two requests.
        let replicas = list.len() as u32;
        let majority = replicas / 2 + 1;
        let size = |requested: Option<u32>, default: u32| {
            let size = requested.unwrap_or(default);
            if self.needs_majority {
                size.max(default).max(majority).min(n)
            } else {
                size.min(n)
            }
        };
        let (default_r, default_w) = match self.round {
            Round::Seal(seal) if !seal.keeps_older => {
                (cluster.r.max(cluster.w).max(majority), cluster.w)
            }
            // No client has asked for these writes, so they take only what every read overlaps.
            Round::Confirm { .. } | Round::Seal(_) => {
                let copies = (replicas + 1).saturating_sub(cluster.r).max(majority);
                (copies.max(cluster.r), copies)
            }
            Round::Repair => (copies_for_touches(replicas, cluster.r), cluster.w),
            _ => (cluster.r, cluster.w),
        };
        (size(r, default_r), size(w, default_w), list)
    }

    /// Returns whether hedging is enabled and the read has more replicas than it needs.
    pub(super) fn should_hedge(&self, quorum: &Quorum) -> bool {
        self.hedge_percentile > 0 && quorum.voters().count() > quorum.needed() as usize
    }
}

/// Returns how many of `n` replicas must have a version for every touch to see it. A touch reads `r`
/// of them, and at least a majority.
fn copies_for_touches(n: u32, r: u32) -> u32 {
    n.saturating_sub(r.max(n / 2 + 1)) + 1
}
