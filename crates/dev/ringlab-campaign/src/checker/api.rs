//! Checks the response to each call of the key-value API against the calls before it (K1 to K4, K6, K7 and K9).

mod confirmations;
mod counters;
mod sessions;
mod watches;

use std::collections::BTreeMap;

use self::counters::Counter;
use self::watches::Watched;
use super::Check;
use crate::oracle::Oracle;
use crate::workload::api::{ApiKey, Call, CallRecord};

/// The invariant that a response violates, and the evidence.
pub(crate) type Checked = Result<(), (Check, String)>;

#[derive(Default)]
pub(crate) struct ApiChecker {
    counters: BTreeMap<ApiKey, Counter>,
    watches: BTreeMap<ApiKey, Watched>,
    /// Whether a disk has silently lost synced data, which breaks every quorum that includes it. A
    /// response may then be stale, but must still be made of what clients have written.
    pub(crate) has_lost_data: bool,
}

impl ApiChecker {
    /// Checks the call with this index, which has just ended.
    pub(crate) fn check(
        &mut self,
        history: &[CallRecord],
        index: usize,
        oracle: &Oracle,
    ) -> Checked {
        let call = &history[index];
        let may_be_stale = self.has_lost_data || call.quorums.has_low_r;
        let values = match call.key {
            ApiKey::Counter(_) => {
                self.counters
                    .entry(call.key)
                    .or_default()
                    .check(history, call, may_be_stale)
            }
            ApiKey::Session(_) | ApiKey::Document => sessions::check(history, call, may_be_stale),
        };
        if let (Call::Watch, Some(read)) = (call.call, call.read())
            && let Some(writes) = oracle.history(&call.key.key())
        {
            self.watches
                .entry(call.key)
                .or_default()
                .check(read, writes, self.has_lost_data)?;
        }
        if !may_be_stale && let Some(writes) = oracle.history(&call.key.key()) {
            confirmations::check(history, call, writes)?;
        }
        values
    }

    /// Checks that `get`, in a settled cluster that has lost no disk, finds every acknowledged value.
    pub(crate) fn check_nothing_is_erased(history: &[CallRecord], get: &CallRecord) -> Checked {
        sessions::check_nothing_is_erased(history, get)
    }

    /// Checks that a watch has reported the state that `get` found in a settled cluster.
    pub(crate) fn check_watch_is_current(&self, get: &CallRecord) -> Checked {
        match (self.watches.get(&get.key), get.read()) {
            (Some(watched), Some(read)) => watched.check_is_current(read),
            _ => Ok(()),
        }
    }
}
