//! Membership commands of an operator. Nodes may refuse them, which they report as an event.

use std::sync::Arc;

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::{NodeId, NodeSpec};
use ringlab_core::store::protocol::layout::{Layout, MembershipChange};
use ringlab_core::store::{AdminCommand, Input};

use super::{Cluster, Detail, Node, Observed};

/// What the simulated operator does without being told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operator {
    /// Shuts down removed nodes. It has no backup to restore, so it gives up unrecoverable data at once.
    Automatic,
    /// Shuts down removed nodes, but leaves it to the caller to give up data.
    LeavesLosses,
    /// Gives up unrecoverable data, but keeps removed nodes running so that tests can inspect them.
    KeepsRemovedNodes,
}

impl Operator {
    /// Returns the command to give `node` in its present state, if any.
    pub(super) fn command_for(self, node: &Node) -> Option<AdminCommand> {
        let accepts_loss = self != Self::LeavesLosses && !node.unrecoverable_ranges().is_empty();
        accepts_loss.then_some(AdminCommand::AcceptDataLoss)
    }

    const fn shuts_down_removed_nodes(self) -> bool {
        matches!(self, Self::Automatic | Self::LeavesLosses)
    }
}

impl Cluster {
    /// Submits a membership change to a node, after starting any nodes that it adds.
    pub fn admin(&mut self, leader: NodeId, change: MembershipChange) {
        for node in &change.add {
            self.start_joining_node(node.id);
        }
        self.record(Detail::Protocol, || {
            Observed::ChangeRequested(change.clone())
        });
        self.command(leader, AdminCommand::Change(Arc::new(change)));
    }

    /// Stops the operator from giving up unrecoverable data without being told.
    pub const fn leave_losses(&mut self) {
        self.operator = Operator::LeavesLosses;
    }

    /// Submits a command, whose result shows only in events.
    pub fn command(&mut self, contact: NodeId, command: AdminCommand) {
        self.handle(contact, Input::Admin { id: None, command });
    }

    /// Asks `contact` to declare a node lost and add a replacement, which needs a new id but may
    /// reuse the name. The change does not wait for the lost node, and excludes it if it returns.
    pub fn replace(&mut self, contact: NodeId, lost: NodeId, replacement: NodeSpec) {
        let change = MembershipChange {
            add: vec![replacement],
            lost: vec![lost],
            ..MembershipChange::default()
        };
        self.admin(contact, change);
    }

    /// Asks `contact` to abort the change in progress without waiting for the `lost` nodes. A
    /// committed change cannot be aborted.
    pub fn abort_change(&mut self, contact: NodeId, lost: &[NodeId]) {
        self.command(contact, AdminCommand::Abort(lost.into()));
    }

    /// Asks `contact` to lead the change in progress without the `lost` nodes, which may include
    /// the current leader. It completes a committed change and aborts any other.
    pub fn take_over(&mut self, contact: NodeId, lost: &[NodeId]) {
        self.command(contact, AdminCommand::TakeOver(lost.into()));
    }

    /// Shuts down removed nodes, unless they hold hints or a running node still waits for them in a
    /// change.
    pub(super) fn shut_down_removed(&mut self) {
        if !self.operator.shuts_down_removed_nodes() {
            return;
        }
        let is_awaited_by = |node: &Node, id: NodeId| {
            let change = node.layout().and_then(Layout::change);
            self.is_up(node.id()) && change.is_some_and(|change| change.nodes.contains(&id))
        };
        let removed = |node: &&Node| node.state() == NodeState::Removed && node.hints() == 0;
        let removed = self.nodes().filter(removed).map(Node::id);
        let is_done = |id: &NodeId| !self.nodes().any(|node| is_awaited_by(node, *id));
        let done: Vec<NodeId> = removed.filter(is_done).collect();
        self.remove_hosts(|node| done.contains(&node.id()));
    }

    /// Shuts down removed nodes and nodes whose join was refused.
    ///
    /// A node without a layout is kept if another node's layout or pending change lists it: it has
    /// either lost its layout or not received it yet.
    pub fn shut_down_non_members(&mut self) {
        self.shut_down_removed();
        let up = self.nodes().filter(|node| self.is_up(node.id()));
        let pending = up.filter_map(Node::deferred_change);
        let awaited: Vec<NodeId> = pending
            .flat_map(|request| &request.add)
            .map(|node| node.id)
            .collect();
        let without_layout = self.nodes().filter(|node| node.layout().is_none());
        let refused = without_layout.map(Node::id).filter(|&id| {
            let lists_node = |layout: &Layout| match layout.change() {
                Some(change) => change.nodes.contains(&id),
                None => layout.reads().node(id).is_some(),
            };
            let mut layouts = self.nodes().filter_map(Node::layout);
            !awaited.contains(&id) && !layouts.any(lists_node)
        });
        let refused: Vec<NodeId> = refused.collect();
        self.remove_hosts(|node| refused.contains(&node.id()));
    }

    pub(super) fn remove_hosts(&mut self, predicate: impl Fn(&Node) -> bool) {
        self.hosts.retain(|_, host| !predicate(&host.node));
        self.timers.retain(|node| self.hosts.contains_key(&node));
    }
}
