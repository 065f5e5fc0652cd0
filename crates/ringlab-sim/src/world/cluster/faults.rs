//! Injection of network faults, clock faults and process pauses.

use ringlab_core::ring::NodeId;
use ringlab_core::store::Input;

use super::batches::messages_in;
use super::{Cluster, Detail, Observed, ScheduledEvent};
use crate::world::clock::Clock;
use crate::world::network::Network;

impl Cluster {
    /// Returns the network, for adding and removing faults.
    pub(in crate::world) const fn network_mut(&mut self) -> &mut Network {
        &mut self.network
    }

    /// Returns the network.
    #[must_use]
    pub const fn network(&self) -> &Network {
        &self.network
    }

    /// Drops the messages in flight between two nodes, in both directions.
    pub(in crate::world) fn reset_connection(&mut self, a: NodeId, b: NodeId) {
        let is_lost = |event: &ScheduledEvent| match event {
            ScheduledEvent::Input(to, input) => {
                messages_in(input).is_some_and(|(from, _)| [(a, b), (b, a)].contains(&(from, *to)))
            }
            _ => false,
        };
        let lost = self.schedule.remove_matching(is_lost);
        self.network.record_lost(lost as u64);
    }

    /// Loses every message and request on its way to a node, as the end of their one process does.
    pub fn clear_queues(&mut self) {
        self.schedule.remove_matching(|event| {
            matches!(event, ScheduledEvent::Input(_, input)
                if messages_in(input).is_some() || matches!(input, Input::Request { .. }))
        });
    }

    /// Pauses a node. All its inputs are queued, including timers and disk syncs.
    pub(in crate::world) fn pause(&mut self, node: NodeId) {
        if self.hosts.contains_key(&node) {
            self.pauses.begin(node, self.now);
        }
    }

    /// Resumes a paused node and delivers its queued inputs in order.
    pub(in crate::world) fn resume(&mut self, node: NodeId) {
        let Some((since, queued)) = self.pauses.end(node) else {
            return;
        };
        let duration = self.now.since(since);
        self.record(Detail::Protocol, || Observed::Resumed(node, duration));
        for input in queued {
            // Commands are not scheduled, so one could otherwise reach the node before its start.
            if matches!(input, Input::Start) {
                self.handle(node, input);
                continue;
            }
            self.schedule
                .push(self.now, ScheduledEvent::Input(node, input));
        }
    }

    /// Returns whether a node's clock is unmodified or has been reset.
    #[must_use]
    pub fn is_clock_accurate(&self, node: NodeId) -> bool {
        self.clocks.is_accurate(node)
    }

    /// Returns whether a node is paused.
    #[must_use]
    pub fn is_paused(&self, node: NodeId) -> bool {
        self.pauses.contains(node)
    }

    /// Modifies a node's clock and reschedules its timers accordingly.
    pub(in crate::world) fn set_clock(&mut self, node: NodeId, change: impl FnOnce(&mut Clock)) {
        self.clocks.modify(node, change);
        self.reschedule_timers(node);
    }

    /// Resets a node's clock to the simulated time.
    pub(in crate::world) fn reset_clock(&mut self, node: NodeId) {
        if self.clocks.reset(node) {
            self.reschedule_timers(node);
        }
    }

    fn reschedule_timers(&mut self, node: NodeId) {
        for (id, at) in self.timers.for_node(node) {
            self.set_timer(node, id, at);
        }
    }
}
