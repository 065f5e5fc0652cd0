//! Remembers the recent writes that could contradict a get or a touch.
//!
//! The memory is bounded. Where it has forgotten whether a write failed or ran, it assumes that one did.

use std::collections::VecDeque;

use crate::ring::hash::Token as RingToken;
use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::model::version::{FencingToken, Siblings};

const FAILURES_MAX: usize = 4_096;
const CONDITIONALS_MAX: usize = 256;

/// Keys are identified by their ring tokens. A collision only adds a needless round.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentWrites {
    /// The fencing token of each key's latest failed write.
    failures: SortedMap<RingToken, FencingToken>,
    /// Writes with a lower fencing token may have failed without being in `failures`.
    known_from: FencingToken,
    /// The keys of the conditional writes and seals that ended last, latest first.
    conditionals: VecDeque<RingToken>,
    /// How many conditional writes and seals have ended in all.
    conditional_count: u64,
}

impl RecentWrites {
    /// Puts every key in doubt, until it is written with the fencing token `current` or a later one.
    pub(super) fn forget_failures(&mut self, current: FencingToken) {
        debug_assert!(self.failures.values().all(|&failed| failed < current));
        self.failures = SortedMap::new();
        self.known_from = current;
    }

    pub(super) fn record_failure(
        &mut self,
        key: &Key,
        failed: FencingToken,
        current: FencingToken,
    ) {
        debug_assert!(failed < current, "a failure raises the fencing token");
        let latest = self.failures.entry(key.token()).or_default();
        *latest = failed.max(*latest);
        if self.failures.len() > FAILURES_MAX {
            self.forget_failures(current);
        }
    }

    /// Returns a fencing token above that of every write of `key` that may have failed.
    pub(super) fn failed_below(&self, key: &Key) -> FencingToken {
        let latest = self.failures.get(&key.token());
        latest.map_or(self.known_from, |failed| self.known_from.max(failed.next()))
    }

    /// Returns whether a write of `key` may have failed that the fence of `record` does not drop.
    pub(super) fn is_in_doubt(&self, key: &Key, record: &Siblings) -> bool {
        record.fence().unwrap_or_default() < self.failed_below(key)
    }

    pub(super) fn record_conditional(&mut self, key: &Key) {
        self.conditionals.truncate(CONDITIONALS_MAX - 1);
        self.conditionals.push_front(key.token());
        self.conditional_count += 1;
    }

    pub(super) const fn conditional_count(&self) -> u64 {
        self.conditional_count
    }

    /// Returns whether a conditional write or a seal of `key` may have ended since
    /// [`Self::conditional_count`] returned `count`.
    pub(super) fn has_conditional_since(&self, key: &Key, count: u64) -> bool {
        let since = self.conditional_count - count;
        let mut ended = self.conditionals.iter().take(since as usize);
        since > CONDITIONALS_MAX as u64 || ended.any(|&other| other == key.token())
    }
}
