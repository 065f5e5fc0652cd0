//! Tombstone garbage collection.
//!
//! A tombstone supersedes versions that may still exist on a replica, in a hint or in a message.
//! Purging it too early resurrects them, so age alone is not a safe criterion (see Cassandra's
//! `gc_grace_seconds` and CASSANDRA-11427). Like Riak's reaper, the key's primary asks for
//! confirmation first:
//!
//! 1. The tombstone must be unchanged for a grace period, which exceeds both the maximum message
//!    delay and the lifetime of a hint that receives no new writes.
//! 2. Every member confirms that it has no other version: each replica has exactly this record on
//!    disk, and no node holds a hint or coordinates a request for the key.
//! 3. Every member confirms again after another grace period, or an hour if that is shorter. Any
//!    stale version sent before the first confirmation has arrived by then.
//! 4. Each replica purges the tombstone if its record is still unchanged.
//!
//! A replica that misses the purge keeps the tombstone, and anti-entropy may spread it again. That
//! exposes no value, and it is collected later. A tombstone over a preloaded row is permanent, like
//! the row. Ages are tracked in memory, so a restart resets the grace period.
//!
//! The same scan finds expired values, which every replica replaces with tombstones by itself.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::sorted::{SortedMap, SortedSet};
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{Layout, Stage};
use crate::store::protocol::merkle;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Event, Message, TimerId, TombstoneGcMessage};
use crate::store::storage::{TombstoneScan, Tombstones};
use crate::time::Instant;

/// Maximum number of tombstones tracked per node, at 32 bytes each. Others are picked up after some
/// have been purged.
pub(crate) const TOMBSTONES_WATCHED_MAX: usize = 1 << 20;
/// Maximum number of records scanned per round. Fewer are scanned if they are large.
pub(crate) const RECORDS_PER_ROUND: usize = 16_384;
/// Maximum number of tombstones per check.
pub(crate) const TOMBSTONES_PER_CHECK_MAX: usize = 1_024;
/// Maximum key bytes per check. The last key may exceed the limit.
pub(crate) const BYTES_PER_CHECK_MAX: u64 = 4 << 20;
/// The longest interval between rounds. At this pace a million records take an hour to scan, so a
/// larger store has shorter ones.
pub(crate) const GC_INTERVAL: Duration = Duration::from_secs(60);
/// How long a scan of all records should take.
const PASS_TIME: Duration = Duration::from_secs(60 * 60);
/// The assumed upper bound on message delay.
pub(crate) const MESSAGE_AGE_MAX: Duration = Duration::from_secs(60 * 60);
/// The number of rounds per grace period, when the period is short.
const ROUNDS_PER_GRACE: u32 = 16;
/// The shortest interval between rounds, which leaves time for replies.
const INTERVAL_MIN: Duration = Duration::from_millis(10);
/// The interval between rounds while they find many expired values, and in the largest stores.
const EXPIRY_INTERVAL: Duration = Duration::from_millis(250);
/// The number of expired records in a round that counts as many.
const EXPIRED_MANY: usize = RECORDS_PER_ROUND / 10;

/// A key whose versions are all deletions.
type Tombstone = (Key, Siblings);
/// Identifies a tombstone by its token and record digest.
type Digest = (Token, u64);

/// A node's tombstone GC state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Collector {
    /// The token at which the next scan starts.
    cursor: Token,
    /// The tracked tombstones of keys for which this node is the primary.
    candidates: BTreeMap<Digest, Candidate>,
    rounds: u32,
    checks: u64,
    /// The expired records of the current round, counted like [`RECORDS_PER_ROUND`].
    expired: usize,
    /// The current round's check, if it sent one.
    pending: Option<PendingCheck>,
}

#[derive(Clone, Copy, Debug)]
struct Candidate {
    /// When the tombstone was first seen or, if `confirmed`, when it passed its first check.
    since: Instant,
    /// Whether the tombstone has passed its first check.
    confirmed: bool,
    /// The last round whose scan found the tombstone.
    last_seen_round: u32,
}

impl Candidate {
    /// Returns whether the tombstone is due for its next check.
    fn is_due(self, grace: Duration, now: Instant) -> bool {
        let delay = if self.confirmed {
            grace.min(MESSAGE_AGE_MAX)
        } else {
            grace
        };
        self.since + delay <= now
    }
}

#[derive(Clone, Debug)]
struct PendingCheck {
    number: u64,
    stage: Stage,
    records: Arc<[(Key, Siblings)]>,
    /// For each entry of `records`, the nodes that have not confirmed it.
    waiting: Vec<SortedSet<NodeId>>,
    /// Whether more tombstones were due than fit into this check.
    has_more: bool,
}

/// The node state that the collector borrows for one call.
pub(crate) struct GcContext<'a> {
    /// The layout, or `None` if the node is not live or a membership change is in progress.
    pub(crate) layout: Option<&'a Layout>,
    pub(crate) grace: Duration,
}

impl Collector {
    /// Schedules the next round.
    pub(crate) fn set_timer(grace: Duration, out: &mut Outbox<'_>) {
        out.set_timer_with_jitter(TimerId::TombstoneGc, interval(grace));
    }

    /// Counts a record in which the scan found an expired value.
    pub(crate) fn count_expired(&mut self, record: &Siblings) {
        self.expired += TombstoneScan::cost(record);
    }

    /// Starts the next round early if this one found many expired values, or if the store has so many
    /// `records` that a pass would take too long. Values could then expire faster than they are removed.
    pub(crate) fn hasten_if_behind(&mut self, grace: Duration, records: u64, out: &mut Outbox<'_>) {
        let usual = interval(grace);
        if std::mem::take(&mut self.expired) >= EXPIRED_MANY {
            out.set_timer(TimerId::TombstoneGc, out.now + usual.min(EXPIRY_INTERVAL));
        } else if pass_interval(records) < usual {
            out.set_timer(TimerId::TombstoneGc, out.now + pass_interval(records));
        }
    }

    /// Scans the next slice of storage with `scan` and starts a check for the tombstones that are
    /// due.
    pub(crate) fn round(
        &mut self,
        context: &GcContext<'_>,
        scan: impl FnOnce(Token) -> Option<Tombstones>,
        out: &mut Outbox<'_>,
    ) {
        Self::set_timer(context.grace, out);
        self.pending = None;
        let Some(layout) = context.layout else {
            return;
        };
        let from = self.cursor;
        let Some(Tombstones { records, until }) = scan(from) else {
            return;
        };
        self.cursor = until.map_or(Token(0), |last| Token(last.0.wrapping_add(1)));
        let local = out.id;
        let is_primary = |key: &Key| layout.reads().primary(key.token()) == Some(local);
        let found = records.into_iter().filter(|(key, _)| is_primary(key));
        let found: Vec<_> = found.map(|record| (digest_of(&record), record)).collect();
        self.track(from, until.unwrap_or(Token(u64::MAX)), &found, out.now);
        let is_due = |digest: &Digest| {
            let candidate = self.candidates.get(digest);
            candidate.is_some_and(|candidate| candidate.is_due(context.grace, out.now))
        };
        let due = found.into_iter().filter(|(digest, _)| is_due(digest));
        let due: Vec<Tombstone> = due.map(|(_, record)| record).collect();
        let records = first_batch(&due);
        let has_more = records.len() < due.len();
        if has_more && let Some((key, _)) = records.last() {
            // Resume after this batch even if its check fails, so that the rest are not starved.
            self.cursor = Token(key.token().0.wrapping_add(1));
        }
        if !records.is_empty() {
            self.start_check(layout, records, has_more, out);
        }
    }

    /// Records a node's confirmation of the tombstones at `indices`, and purges those that have now
    /// passed both checks.
    pub(crate) fn handle_confirmation(
        &mut self,
        from: NodeId,
        number: u64,
        indices: Vec<u32>,
        context: &GcContext<'_>,
        out: &mut Outbox<'_>,
    ) {
        let (Some(layout), Some(pending)) = (context.layout, &mut self.pending) else {
            return;
        };
        if pending.number != number || pending.stage != layout.stage() {
            return;
        }
        let mut confirmed = Vec::new();
        for index in indices {
            let index = index as usize;
            let Some(waiting) = pending.waiting.get_mut(index) else {
                continue;
            };
            if waiting.remove(&from) && waiting.is_empty() {
                confirmed.push(pending.records[index].clone());
            }
        }
        if pending.has_more && !confirmed.is_empty() {
            // All nodes have replied and there is a backlog, so start the next round early.
            pending.has_more = false;
            out.set_timer(TimerId::TombstoneGc, out.now + INTERVAL_MIN);
        }
        let mut to_purge = SortedMap::<NodeId, Vec<_>>::new();
        for tombstone in confirmed {
            let digest = digest_of(&tombstone);
            let Some(candidate) = self.candidates.get_mut(&digest) else {
                continue;
            };
            if !candidate.confirmed {
                candidate.confirmed = true;
                candidate.since = out.now;
                continue;
            }
            self.candidates.remove(&digest);
            for &node in &*layout.placement().replicas(tombstone.0.token()) {
                to_purge.entry(node).or_default().push(tombstone.clone());
            }
        }
        let stage = layout.stage();
        for (node, tombstones) in to_purge {
            out.send(
                node,
                Message::TombstoneGc(TombstoneGcMessage::Purge {
                    stage,
                    tombstones: tombstones.into(),
                }),
            );
        }
    }

    /// Tracks the tombstones found in `from..=to` and drops candidates that have vanished from it.
    fn track(&mut self, from: Token, to: Token, found: &[(Digest, Tombstone)], now: Instant) {
        self.rounds = self.rounds.wrapping_add(1);
        let round = self.rounds;
        for (digest, _) in found {
            if let Some(candidate) = self.candidates.get_mut(digest) {
                candidate.last_seen_round = round;
            } else if self.candidates.len() < TOMBSTONES_WATCHED_MAX {
                let candidate = Candidate {
                    since: now,
                    confirmed: false,
                    last_seen_round: round,
                };
                self.candidates.insert(*digest, candidate);
            }
        }
        self.candidates.retain(|&(token, _), candidate| {
            token < from || token > to || candidate.last_seen_round == round
        });
    }

    fn start_check(
        &mut self,
        layout: &Layout,
        records: Arc<[(Key, Siblings)]>,
        has_more: bool,
        out: &mut Outbox<'_>,
    ) {
        self.checks += 1;
        let number = self.checks;
        let stage = layout.stage();
        let nodes: SortedSet<NodeId> = layout.reads().nodes().map(|node| node.id).collect();
        for &node in &nodes {
            let check = TombstoneGcMessage::Check {
                number,
                stage,
                tombstones: records.clone(),
            };
            out.send(node, Message::TombstoneGc(check));
        }
        out.observe(Event::TombstoneCheckBegan {
            keys: records.len() as u64,
        });
        self.pending = Some(PendingCheck {
            number,
            stage,
            waiting: vec![nodes; records.len()],
            records,
            has_more,
        });
    }
}

fn interval(grace: Duration) -> Duration {
    (grace / ROUNDS_PER_GRACE).clamp(INTERVAL_MIN, GC_INTERVAL)
}

/// Returns the interval at which rounds scan this many records in [`PASS_TIME`].
fn pass_interval(records: u64) -> Duration {
    let rounds = u32::try_from(records / RECORDS_PER_ROUND as u64 + 1).unwrap_or(u32::MAX);
    (PASS_TIME / rounds).max(EXPIRY_INTERVAL)
}

fn digest_of((key, record): &Tombstone) -> Digest {
    (key.token(), merkle::record_digest(key, record))
}

/// Returns the longest prefix of `records` that fits into one check.
fn first_batch(records: &[Tombstone]) -> Arc<[Tombstone]> {
    let mut bytes = 0;
    let fits = |(key, _): &&Tombstone| {
        let fits = bytes < BYTES_PER_CHECK_MAX;
        bytes += key.bytes().len() as u64;
        fits
    };
    let records = records.iter().take(TOMBSTONES_PER_CHECK_MAX);
    records.take_while(fits).cloned().collect()
}

#[cfg(test)]
mod tests;
