//! A bounded memory of the writes that could contradict a read or a touch. It takes whatever it has
//! forgotten to have happened.

use std::collections::VecDeque;

use crate::ring::hash::Token;
use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::model::version::{FencingToken, Siblings};

const FAILURES_MAX: usize = 4_096;
const UPDATES_MAX: usize = 256;

#[derive(Clone, Debug, Default)]
pub(super) struct Recent {
    /// The fencing token of each key's latest failed write.
    failures: SortedMap<Token, FencingToken>,
    /// Writes with a lower token may have failed without being in `failures`.
    known_from: FencingToken,
    /// The keys of the conditional writes that ended last, latest first.
    updates: VecDeque<Token>,
    update_count: u64,
}

impl Recent {
    /// `current` must be above the token of every write that has failed.
    pub(super) fn forget_failures(&mut self, current: FencingToken) {
        self.failures = SortedMap::new();
        self.known_from = current;
    }

    pub(super) fn record_failure(
        &mut self,
        key: &Key,
        failed: FencingToken,
        current: FencingToken,
    ) {
        let latest = self.failures.entry(key.token()).or_default();
        *latest = failed.max(*latest);
        if self.failures.len() > FAILURES_MAX {
            self.forget_failures(current);
        }
    }

    /// Returns a token above that of every write of `key` that may have failed.
    pub(super) fn failed_below(&self, key: &Key) -> FencingToken {
        let latest = self.failures.get(&key.token());
        latest.map_or(self.known_from, |failed| self.known_from.max(failed.next()))
    }

    /// Returns whether a write may have failed that the fence of `record` does not drop.
    pub(super) fn has_unfenced_failure(&self, key: &Key, record: &Siblings) -> bool {
        record.fence().unwrap_or_default() < self.failed_below(key)
    }

    pub(super) fn record_update(&mut self, key: &Key) {
        self.updates.truncate(UPDATES_MAX - 1);
        self.updates.push_front(key.token());
        self.update_count += 1;
    }

    pub(super) const fn update_count(&self) -> u64 {
        self.update_count
    }

    /// Returns whether a conditional write of `key` may have ended since there were `count` in all.
    pub(super) fn has_update_since(&self, key: &Key, count: u64) -> bool {
        let since = self.update_count - count;
        let mut updates = self.updates.iter().take(since as usize);
        since > UPDATES_MAX as u64 || updates.any(|&token| token == key.token())
    }
}
