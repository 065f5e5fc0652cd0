//! Access to cluster internals for the tests in `ringlab-campaign`.

use std::rc::Rc;

use ringlab_core::internal::protocol::TimerId;
use ringlab_core::internal::storage::LsmSettings;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Input;
use ringlab_core::time::Instant;

use super::callers::Callers;
use super::operator::Operator;
use super::{Cluster, InitialState, Interceptor, ScheduledEvent, WorldOptions};

impl Cluster {
    /// Creates a cluster with custom storage settings and `users` clients, in which removed nodes
    /// keep running. Its nodes start as the server's do. The caller must set the coordinators of each client.
    ///
    /// The first layout has version 1. Gossip treats version 0 as "no layout", so a node left
    /// behind at that version would not be sent the current one.
    #[must_use]
    pub fn for_testing(
        origin: InitialState,
        world: WorldOptions,
        store: LsmSettings,
        users: usize,
        seed: u64,
    ) -> Self {
        Self {
            operator: Operator::KeepsRemovedNodes,
            callers: Callers::new(users, &[]),
            ..Self::build(origin, world, Instant::ZERO, seed, store, 1)
        }
    }

    /// Routes all further output of nodes and clients through `interceptor`.
    pub fn set_interceptor(&mut self, interceptor: Rc<dyn Interceptor>) {
        self.interceptor = Some(interceptor);
    }

    /// Returns the interceptor, if one has been set.
    #[must_use]
    pub fn interceptor(&self) -> Option<&dyn Interceptor> {
        self.interceptor.as_deref()
    }

    /// Iterates over the messages, requests and syncs that have yet to reach their nodes.
    pub fn pending_inputs(&self) -> impl Iterator<Item = &Input> {
        self.schedule.events().filter_map(|(_, event)| match event {
            ScheduledEvent::Input(_, input) => Some(input),
            _ => None,
        })
    }

    /// Iterates over a node's pending timers.
    pub fn pending_timers(&self, node: NodeId) -> impl Iterator<Item = TimerId> {
        let timers = self.timers.for_node(node).into_iter();
        timers.map(|(timer, _)| timer.id())
    }

    /// Drops a timer without notifying its node.
    pub fn drop_timer(&mut self, node: NodeId, id: TimerId) {
        self.timers.cancel(node, id.into());
    }
}
