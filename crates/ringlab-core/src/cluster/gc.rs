//! Purges deleted and expired keys.
//!
//! A server [waits for a day](crate::store::tombstone_gc), because an older version may be on its way
//! or on a node that cannot be asked. Between two calls of a `Cluster` no message is in flight, and every
//! disk is at hand, even that of a crashed node. So a key goes once no node has a value for it, even in a hint.
//!
//! A scan finds those keys. Writes and the passing of time pay for it, so that no call takes long.

use std::ops::ControlFlow;
use std::time::Duration;

use super::Cluster;
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::node::MemoryNode;
use crate::store::storage::StorageEngine;

/// How much is scanned at once, on all nodes together.
const SLICE_BYTES: u64 = 128 << 10;
/// The most that one step of the clock scans.
const STEP_BYTES_MAX: u64 = 4 << 20;
/// What a record costs beside its key and its value.
const RECORD_BYTES: u64 = 64;
/// Bytes scanned for each byte written. The scan must outpace the writes, or garbage would accumulate.
const SCANNED_PER_WRITTEN: u64 = 3;
const SCANNED_PER_MILLISECOND: u64 = 16;
/// When to look again at a key whose copies disagree.
const RETRY_MILLIS: u64 = 1_000;

#[derive(Clone, Debug, Default)]
pub(super) struct Collector {
    /// Where the current pass continues, or 0 between passes.
    cursor: u64,
    /// The bytes that may be scanned.
    budget: u64,
    /// The Unix time, in milliseconds, before which another pass would find nothing.
    due: u64,
}

impl Collector {
    pub(super) fn expect_garbage_at(&mut self, unix_millis: u64) {
        self.due = self.due.min(unix_millis);
    }
}

impl Cluster {
    /// Collects after a write of `bytes` that has left `record`, or has failed.
    pub(super) fn collect_after_write(&mut self, bytes: usize, record: Option<&Siblings>) {
        self.collector.expect_garbage_at(record.map_or(0, due_at));
        let written = (bytes as u64 + RECORD_BYTES) * u64::from(self.placement.sizes.replication.n);
        self.collect(SCANNED_PER_WRITTEN * written);
    }

    pub(super) fn collect_for(&mut self, span: Duration) {
        self.collect((SCANNED_PER_MILLISECOND * span.as_millis() as u64).min(STEP_BYTES_MAX));
    }

    fn collect(&mut self, bytes: u64) {
        self.collector.budget += bytes;
        while self.collector.budget >= SLICE_BYTES {
            let is_due = self.collector.cursor > 0 || self.collector.due <= self.unix_millis();
            let mut nodes = self.driver.nodes().values();
            if !is_due || nodes.any(|node| node.requests_in_flight() > 0) {
                self.collector.budget = 0;
                return;
            }
            self.collector.budget -= SLICE_BYTES;
            let range = self.next_slice();
            self.collect_in(range);
        }
    }

    fn next_slice(&mut self) -> TokenRange {
        let stats = self.all_nodes().map(|node| node.storage().engine().stats());
        let stored: u64 = stats.map(|it| it.bytes + it.records * RECORD_BYTES).sum();
        let first = self.collector.cursor;
        let last = first.saturating_add(u64::MAX / (stored / SLICE_BYTES + 1));
        if first == 0 {
            self.collector.due = u64::MAX;
        }
        self.collector.cursor = last.wrapping_add(1);
        TokenRange {
            after: Token(first.wrapping_sub(1)),
            to: Token(last),
        }
    }

    pub(super) fn collect_in(&mut self, range: TokenRange) {
        let unix_millis = self.unix_millis();
        let mut due = self.collector.due;
        let mut found = Vec::new();
        let mut live = Vec::new();
        for node in self.all_nodes() {
            let mut stale = Vec::new();
            let visited = node.storage().visit(range, &mut |key, record| {
                let mut current = record.clone();
                let has_expired = current.expire(unix_millis);
                let has_value = current.values().next().is_some();
                if has_value {
                    live.push(key.token());
                    due = due.min(due_at(&current));
                }
                if has_expired || !has_value {
                    stale.push((key.clone(), record.clone()));
                }
                ControlFlow::Continue(())
            });
            visited.expect("a disk in memory cannot fail");
            found.push(stale);
        }
        crate::sorted::sort(&mut live);
        let holders = Vec::from_iter(self.all_nodes().filter(|node| node.hints() > 0));
        let is_needed = |(key, _): &(Key, Siblings)| {
            let has_hint = |node: &&MemoryNode| {
                let mut hinted = node.hinted_versions(key);
                hinted.expire(unix_millis);
                hinted.values().next().is_some()
            };
            live.binary_search(&key.token()).is_ok() || holders.iter().any(has_hint)
        };
        let split = |stale: Vec<_>| stale.into_iter().partition::<Vec<_>, _>(is_needed);
        let found = Vec::from_iter(found.into_iter().map(split));
        if !holders.is_empty() || found.iter().any(|(needed, _)| !needed.is_empty()) {
            due = due.min(unix_millis + RETRY_MILLIS);
        }
        self.collector.due = due;
        let nodes = self.driver.nodes_mut().chain(self.crashed.values_mut());
        for (node, (needed, garbage)) in nodes.zip(found) {
            garbage.iter().for_each(|(key, _)| self.changes.note(key));
            node.collect_garbage(unix_millis, needed, garbage);
        }
    }
}

/// Returns when a record next has something to collect, in Unix milliseconds.
fn due_at(record: &Siblings) -> u64 {
    let value = record.values().next();
    value.map_or(0, |_| record.next_expiry().unwrap_or(u64::MAX))
}
