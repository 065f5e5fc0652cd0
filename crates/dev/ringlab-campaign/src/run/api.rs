//! Connects the calls of the key-value API to their checker, and makes the last calls of a run.
//!
//! K7, K8 and L1 name invariants in `INVARIANTS.md`.

use std::ops::Range;
use std::time::Duration;

use ringlab_core::kv::Code;

use super::{Run, trace};
use crate::checker::{ApiChecker, Check, Checked};
use crate::oracle::KeyHistory;
use crate::workload::api::{
    ApiKey, Call, CallRecord, LONG_TTL_SECONDS, Quorums, Replaces, Restart, placement,
};
use ringlab_sim::internal::world::fault::Fault;

/// The time in which a healthy cluster usually answers.
const CALL_TIME: Duration = Duration::from_millis(50);

const PUT: Call = Call::Put {
    ttl: LONG_TTL_SECONDS,
    replaces: Replaces::Current,
};
const DELETE: Call = Call::Delete(Replaces::Current);
const TOUCH: Call = Call::Touch {
    ttl: LONG_TTL_SECONDS,
};

impl Run<'_> {
    fn call_api(&mut self, key: ApiKey, call: Call) {
        self.call_api_with(key, call, Quorums::default());
    }

    pub(super) fn call_api_with(&mut self, key: ApiKey, call: Call, quorums: Quorums) {
        self.api.call(key, call, quorums, &self.cluster);
        self.poll_api();
    }

    /// Crashes the replica of [`ApiKey::IN_OUTAGES`] at this place in its preference list.
    pub(super) fn crash_replica(&mut self, step: usize, place: u32, downtime: Duration) {
        let token = ApiKey::IN_OUTAGES.key().token();
        let replicas = placement(&self.cluster).map(|placement| placement.replicas(token));
        let node = replicas.and_then(|replicas| replicas.get(place as usize).copied());
        if let Some(node) = node.filter(|&node| self.cluster.is_up(node)) {
            self.cluster.inject(Fault::Crash(node));
            self.restart_after(step, node, downtime);
        }
    }

    /// Makes the simulated API server take the steps that are due, and checks each call that ends.
    pub(super) fn poll_api(&mut self) {
        while let Some(index) = self.api.poll(&mut self.cluster, &mut self.oracle) {
            let history = self.api.history();
            if let Some(trace) = &mut self.trace {
                trace(trace::call_ended(
                    self.cluster.now(),
                    index,
                    &history[index],
                ));
            }
            let checked = self.api_checker.check(history, index, &self.oracle);
            self.report_call(index, checked);
        }
    }

    /// Makes every kind of call on a cluster whose replicas have converged.
    pub(super) fn make_final_calls(&mut self) {
        self.read_after_restart();
        self.call_each_key(&[Call::Increment(1), Call::Watch], &[Call::Watch]);
        self.call_each_key(&[DELETE], &[DELETE]);
        // Nothing that a disk has lost matters after those deletes.
        self.api_checker.has_lost_data = false;
        self.call_each_key(&[Call::Increment(1); 3], &[PUT; 3]);
        self.call_each_key(&[TOUCH], &[TOUCH]);
        for index in self.read_api_keys() {
            let read = self.api.history()[index].read();
            if read.is_some_and(|read| read.versions.objects.len() > 1) {
                let message = "racing writes without a context left siblings".into();
                self.report_call(index, Err((Check::NoFalseSibling, message)));
            }
        }
    }

    /// Checks that the gets of a new process find every acknowledged value (K7), and write nothing (K8).
    fn read_after_restart(&mut self) {
        let writes_by_reads = |run: &Self| -> usize {
            let histories = run.oracle.keys().map(|(_, history)| history);
            histories.map(KeyHistory::writes_by_reads).sum()
        };
        let before = writes_by_reads(self);
        self.api.restart(Restart::default(), &self.cluster);
        for index in self.read_api_keys() {
            // A write with a low `w` may have had its only copy on a disk that has lost data, or on
            // a node that never started again.
            let are_all_disks_reliable = self.victim.is_none() && self.dead.is_none();
            if are_all_disks_reliable {
                let history = self.api.history();
                let checked = ApiChecker::check_nothing_is_erased(history, &history[index]);
                self.report_call(index, checked);
            }
        }
        if writes_by_reads(self) > before {
            let message = "a get wrote although all replicas agreed".into();
            self.findings
                .report(Check::CleanReadsWriteNothing, self.cluster.now(), message);
        }
    }

    /// Reads every key, and checks that its watch is up to date. Returns the indices of the calls.
    fn read_api_keys(&mut self) -> Range<usize> {
        let calls = self.call_each_key(&[Call::Get], &[Call::Get]);
        for index in calls.clone() {
            let checked = self
                .api_checker
                .check_watch_is_current(&self.api.history()[index]);
            self.report_call(index, checked);
        }
        calls
    }

    /// Makes all these calls at once, and requires them to succeed (L1). Returns their indices.
    fn call_each_key(&mut self, on_counters: &[Call], on_sessions: &[Call]) -> Range<usize> {
        let first = self.api.history().len();
        for key in ApiKey::ALL {
            let calls = match key {
                ApiKey::Counter(_) => on_counters,
                ApiKey::Session(_) | ApiKey::Document => on_sessions,
            };
            for &call in calls {
                self.call_api(key, call);
            }
        }
        self.run_until(self.cluster.now() + CALL_TIME);
        self.settle(self.cluster.now());
        let calls = first..self.api.history().len();
        for index in calls.clone() {
            let CallRecord { call, result, .. } = &self.api.history()[index];
            // After a disk has lost an acknowledged increment, the next one can be its sibling.
            if let Some(Err(error)) = result
                && !(self.api_checker.has_lost_data
                    && matches!((call, error.code), (Call::Increment(_), Code::Conflict)))
            {
                let message = format!("failed after the faults had ended: {error}");
                self.report_call(index, Err((Check::RequestsSucceed, message)));
            }
        }
        calls
    }

    fn report_call(&mut self, index: usize, checked: Checked) {
        if let Err((check, problem)) = checked {
            let CallRecord { key, call, .. } = &self.api.history()[index];
            let message = format!("call {index}, {call:?} of {key}: {problem}");
            self.findings.report(check, self.cluster.now(), message);
        }
    }
}

#[cfg(all(test, not(target_arch = "wasm32")))]
mod tests;
