//! Accessors and single-stepping, for callers that need a result per call instead of snapshots.

#[cfg(test)]
mod tests;

use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::NodeSpec;
use ringlab_core::time::Instant;

use super::{EVENTS_TO_SETTLE_MAX, Engine};
use crate::engine::protocol::{KeySource, Refusal, Trace};
use crate::world::history::History;

impl Engine {
    /// Returns the nodes in the spec, followed by removed nodes that are still leaving.
    pub fn nodes(&self) -> impl Iterator<Item = &NodeSpec> {
        let is_present = |node: &&NodeSpec| self.cluster.node(node.id).is_some();
        let leaving = self.last_change.departed().iter().filter(is_present);
        self.spec.nodes.iter().chain(leaving)
    }

    /// Returns the source of the dataset.
    #[must_use]
    pub fn key_source(&self) -> &KeySource {
        &self.spec.keys
    }

    /// Returns the preloaded dataset, which excludes later client writes.
    #[must_use]
    pub fn keyspace(&self) -> &Arc<Keyspace> {
        self.contents.keyspace()
    }

    /// Returns the current simulated time.
    #[must_use]
    pub const fn now(&self) -> Instant {
        self.cluster.now()
    }

    /// Returns the wall clock by which the nodes expire values, in milliseconds since the Unix
    /// epoch. It starts in January 2027, or at 0 in an engine made by [`new`](Self::new).
    #[must_use]
    pub fn unix_millis(&self) -> u64 {
        self.cluster.unix_time().as_millis() as u64
    }

    /// Returns the [wall clock](Self::unix_millis) at time zero.
    pub(crate) fn start_millis(&self) -> u64 {
        self.unix_millis() - self.now().since(Instant::ZERO).as_millis() as u64
    }

    /// Returns the digest of all events so far.
    #[must_use]
    pub const fn history(&self) -> History {
        self.cluster.history()
    }

    /// Returns the trace of the latest request.
    #[must_use]
    pub const fn trace(&self) -> Option<&Trace> {
        self.requests.trace()
    }

    /// Takes the refusals recorded since the last snapshot or call to this method.
    pub fn take_refusals(&mut self) -> Vec<Refusal> {
        self.output.take_refusals()
    }

    /// Processes the next event and returns `true`. If none is due by `until`, advances the clock
    /// to `until` and returns `false`.
    pub fn step(&mut self, until: Instant) -> bool {
        !self.run(until, 1, |_| false)
    }

    /// Runs until the latest request is answered. Clients time out, so an answer always arrives.
    pub fn run_until_answered(&mut self) {
        let is_answered = |engine: &Self| {
            let trace = engine.requests.trace();
            trace.is_none_or(|trace| trace.answer.is_some())
        };
        self.run(Instant(u64::MAX), EVENTS_TO_SETTLE_MAX, is_answered);
    }
}
