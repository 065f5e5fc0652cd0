//! The state as it was at one step of the user's latest request.

use std::rc::Rc;
use std::sync::Arc;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::Answer;

use super::EngineState;

impl EngineState {
    /// Returns the state at `step`, which belongs to this `round` of the request. By then, the request has
    /// written to the nodes in `written`.
    pub(crate) fn at_step(&self, step: usize, round: usize, written: &[NodeId]) -> Option<Self> {
        let (moments, mut state) = (&self.moments, self.clone());
        let mut moment = moments.get()?.get(round)?.clone();
        let had_key = moment.has_key;
        let stored = self.frame.stored.iter();
        moment.apply_write(
            &Vec::from_iter(stored.filter(|copy| written.contains(&copy.node))),
            matches!(self.trace.get()?.answer, Some(Answer::Stored { .. })),
        );
        state.step = Some(step);
        state.nodes = moments.derive(step, Some(moment.nodes));
        state.change = moments.derive(step, moment.change);
        state.sample = moments.derive(step, Some(moment.sample));
        state.transfer = moment.transfer;
        // Only a queued change can have begun since.
        if self.entries().last()?.id != moment.last_entry && moment.ownership.is_some() {
            state.ownership = moments.derive(step, moment.ownership);
        }
        let mut entries = self.entries().to_vec();
        entries.retain(|entry| entry.id <= moment.last_entry);
        // The present entry of a running change already allows for the key that the request adds or deletes.
        if let Some(running) = moment.running_change
            && moment.has_key == had_key
            && let Some(entry) = entries.iter_mut().find(|entry| entry.id == running.id)
        {
            *entry = running;
        }
        if !(entries.iter().map(Arc::as_ptr)).eq(self.entries().iter().map(Arc::as_ptr)) {
            state.layouts = moments.derive(step, Some(entries));
        }
        let frame = Rc::make_mut(&mut state.frame);
        let versions = moment.copies.replicas.iter().flat_map(|it| &it.versions);
        let newest = versions.filter_map(|version| version.number).max();
        frame.writes.retain(|write| write.version.number <= newest);
        frame
            .user_keys
            .retain(|key| moment.has_key || key.key != moment.copies.key);
        frame.key_states = moment.key_states;
        frame.health = moment.health;
        frame.hints = moment.hints;
        frame.followed = Some(moment.copies);
        Some(state)
    }
}
