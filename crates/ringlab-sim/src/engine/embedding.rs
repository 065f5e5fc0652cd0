//! The access that a lab needs to drive, inspect and rewind an engine.

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::node::Health;
use ringlab_core::keyspace::Load;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, Ring, TokenRange};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::Siblings;

use super::output::Output;
use super::{COORDINATOR_NAME, Engine, inspect, modulo};
use crate::engine::protocol::{Command, Condition, Inspect, KeyLoad, Revisions, UndoAction};
use crate::world::cluster::{Cluster, Node, Observed};

impl Engine {
    pub(crate) const fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    pub(crate) const fn cluster_mut(&mut self) -> &mut Cluster {
        &mut self.cluster
    }

    /// Replaces the contents of `buffer` with the cluster's activity since the last call.
    pub(crate) fn take_observations(&mut self, buffer: &mut Vec<Observed>) {
        self.inbox.take(&mut self.cluster, buffer);
    }

    /// Returns a node unless its disk has been wiped, which leaves its last state meaningless.
    pub(crate) fn intact_node(&self, id: NodeId) -> Option<&Node> {
        (self.cluster.node(id)).filter(|_| self.condition(id) != Condition::Wiped)
    }

    /// Iterates over the nodes that hold hints.
    pub(crate) fn hint_holders(&self) -> impl Iterator<Item = &Node> {
        let holders = self.cluster.nodes().filter(|node| node.hints() > 0);
        holders.filter_map(|node| self.intact_node(node.id()))
    }

    /// Returns whether a membership change is in progress.
    pub(crate) const fn is_changing(&self) -> bool {
        self.active_change.progress().is_some()
    }

    /// Returns the number of layout changes so far, including the one in progress.
    pub(crate) const fn changes_begun(&self) -> u32 {
        self.last_change.number()
    }

    /// Returns whether a user's request is unanswered.
    pub(crate) fn has_pending_requests(&self) -> bool {
        self.requests.pending() > 0
    }

    /// Returns the token that is inspected, if one is.
    pub(crate) const fn inspected_token(&self) -> Option<Token> {
        match self.inspect {
            Inspect::Token(token) => Some(token),
            Inspect::Node(_) | Inspect::Nothing => None,
        }
    }

    /// Sends a held message on after `delay`, or drops it. Returns whether it was held.
    pub(crate) fn release_message(&mut self, id: u32, delay: Option<Duration>) -> bool {
        let was_held = self.cluster.release_message(id, delay);
        if was_held {
            // It may have been the last copy of a write.
            self.check_for_loss(&[]);
        }
        was_held
    }

    /// Returns how many times the cluster has been replaced by a new one.
    pub(crate) const fn rebuilds(&self) -> u32 {
        self.rebuilds
    }

    /// Returns the ring before the last membership change, if any, and the ring after it.
    pub(crate) fn rings(&self) -> (Option<&Ring>, &Ring) {
        (
            self.rings.previous().map(|(ring, _)| &**ring),
            self.rings.current(),
        )
    }

    /// Iterates over the changes that wait for the one in progress.
    pub(crate) fn queued(&self) -> impl Iterator<Item = &Command> {
        self.queue.iter()
    }

    /// Returns the blocked changes that the last one includes.
    pub(crate) fn merged(&self) -> &[UndoAction] {
        self.last_change.merged()
    }

    /// Returns the most primaries of any node, relative to its fair share.
    pub(crate) fn peak(&self) -> f64 {
        self.rings
            .primaries()
            .keys(self.rings.current())
            .max_over_mean
    }

    /// Returns each node's fraction of the keys as primary, in id order.
    pub(crate) fn shares(&self) -> Vec<(NodeId, f64)> {
        let total = self.contents.total().keys.max(1) as f64;
        let share = |id| self.rings.primaries().load_of(id).keys as f64 / total;
        self.spec
            .nodes
            .iter()
            .map(|node| (node.id, share(node.id)))
            .collect()
    }

    /// Assesses the cluster by the nodes' actual conditions, whatever gossip has detected.
    pub(crate) fn health(&self) -> Health {
        Health::assess(self.layout(), &self.settings(), |id| self.node_health(id))
    }

    /// Returns a node's name, or its number if it is long gone. O(nodes).
    pub(crate) fn name_of(&self, id: NodeId) -> String {
        let mut known = self.spec.nodes.iter().chain(self.last_change.departed());
        match known.find(|node| node.id == id) {
            Some(node) => node.name.to_string(),
            None if id == super::COORDINATOR => COORDINATOR_NAME.to_owned(),
            None => format!("node {}", id.0),
        }
    }

    pub(crate) fn total_keys(&self) -> u64 {
        self.contents.total().keys
    }

    /// Returns the load of the loaded and written keys in `range`.
    pub(crate) fn load_in(&self, range: TokenRange) -> Load {
        self.contents.load(range)
    }

    /// Returns the versions of `key` that users have had acknowledged, if they have written it.
    pub(crate) fn acknowledged(&self, key: &Key) -> Option<&Siblings> {
        Some(&self.contents.entry(key.bytes())?.record)
    }

    /// Counts a write that was sent to the coordinator directly. Undo does not revert it.
    pub(crate) fn record_direct_write(
        &mut self,
        key: &Key,
        value: Option<Value>,
        record: Siblings,
    ) {
        self.record_write(key, value, record);
    }

    /// Returns the record of `key` on each replica that has its data and is connected to the
    /// coordinator. A paused replica counts, because it would answer late.
    pub(crate) fn reachable_copies(&self, key: &Key) -> Vec<Siblings> {
        let replicas = self.layout().placement().replicas(key.token());
        let answers = |&&id: &&NodeId| {
            self.cluster.is_up(id) && self.has_data(id) && !self.is_partitioned(id)
        };
        let nodes = replicas
            .iter()
            .filter(answers)
            .filter_map(|&id| self.cluster.node(id));
        nodes
            .map(|node| node.cell(key).unwrap_or_default())
            .collect()
    }

    /// Returns up to `limit` keys in `range`: the hottest loaded ones, then those that users added.
    pub(crate) fn keys_in(&self, range: TokenRange, limit: usize) -> Vec<KeyLoad> {
        let mut keys = inspect::hottest_in_ranges(&self.contents, [range], limit);
        let added = self.contents.added_keys();
        let added = added.filter(|(key, _)| range.contains(key.token()));
        let added = added.map(|(key, load)| KeyLoad {
            key: key.bytes().to_vec(),
            token: key.token(),
            requests: 0,
            bytes: load.bytes,
        });
        keys.extend(added.take(limit - keys.len()));
        keys
    }

    pub(crate) fn can_undo(&self) -> bool {
        self.undo.undoable().is_some()
    }

    /// Continues counting what `hash mod n` would have moved, and returns whether that is done.
    pub(crate) fn continue_report(&mut self) -> bool {
        self.count_modulo(modulo::ROWS_PER_CALL);
        !self.last_change.is_counting_modulo()
    }

    /// Includes the node table in the next snapshot, because repairs change it without an event.
    pub(crate) const fn refresh_nodes(&mut self) {
        self.revisions.nodes += 1;
    }

    /// Drops the refusals and transfer batches that the next snapshot would report.
    pub(crate) fn discard_output(&mut self) {
        self.output = Output::default();
    }

    /// Takes the place of `previous` for a reader of snapshots: the selection is kept, and every
    /// section that may differ gets a revision that the reader has not seen.
    pub(crate) fn continue_snapshots_of(&mut self, previous: &Self) {
        self.discard_output();
        self.inspect = previous.inspect.clone();
        self.revisions = previous.revisions;
        self.bump_all_revisions();
        let Revisions {
            ring, situation, ..
        } = previous.revisions;
        if Arc::ptr_eq(self.rings.current(), previous.rings.current()) {
            self.revisions.ring = ring;
        }
        if Arc::ptr_eq(&self.spec, &previous.spec)
            && self.contents.lost() == previous.contents.lost()
            && self.contents.records().eq(previous.contents.records())
        {
            self.revisions.situation = situation;
        }
    }
}
