//! The liveness phase of a run. After all faults end, pending work must finish, new requests must
//! succeed and replicas must converge.

use std::collections::BTreeSet;
use std::time::Duration;

use ringlab_core::internal::model::{Epoch, Health};
use ringlab_core::internal::protocol::{NodeState, Stage};
use ringlab_core::ring::{NodeId, NodeSpec, Ring};
use ringlab_core::store::model::settings::{AntiEntropy, Setting, Settings};
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::time::Instant;

use super::{Run, trace};
use crate::checker::{Check, Exception};
use crate::script::Recipients;
use crate::workload::{Operation, Size};
use ringlab_sim::internal::world::cluster::Node;
use ringlab_sim::internal::world::fault::Fault;
use ringlab_sim::internal::world::network::{Endpoint, LinkSelector, NetworkFault};

/// How long the cluster may take to settle. Allows for six attempts by a leader and for
/// rate-limited hint delivery.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(120);
/// How often to check whether the cluster has settled.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The anti-entropy interval during the final repair.
const REPAIR_INTERVAL: Duration = Duration::from_millis(100);
/// Merkle buckets during the final repair. Runs have few keys.
const BUCKETS: u32 = 16;
/// The approximate number of exchanges between each pair of nodes allowed for convergence.
const REPAIR_ROUNDS: u32 = 12;
/// Further rounds, which must find no differences.
const VERIFY_ROUNDS: u32 = 2;

impl Run<'_> {
    pub(super) fn run_liveness_phase(&mut self) {
        self.interruption = None;
        for ongoing in std::mem::take(&mut self.ongoing).into_values() {
            ongoing.end(&mut self.cluster);
        }
        self.fail_reads(None, None);
        self.process_observations();
        self.cluster.inject(Fault::HealNetwork);
        let nodes: Vec<NodeId> = self.cluster.nodes().map(Node::id).collect();
        for node in nodes {
            self.cluster.inject(Fault::ResetClock(node));
        }
        let arrival = self.cluster.last_arrival();
        self.in_flight_until = arrival.max(self.cluster.last_probe_deadline());
        self.restart_all();
        self.process_observations();
        self.restore_settings(|setting| !setting.is_layout_setting());
        let healed = self.cluster.now();
        self.emit_trace(|now| Some(trace::healed(now)));
        if !self.settle(healed) {
            return;
        }
        // Layout settings come last, because they are refused while another change is in progress.
        if self.settings_bounds.changes_quorum() {
            self.restore_settings(Setting::is_layout_setting);
        }
        let from = self.cluster.now();
        if !self.settle(from) {
            return;
        }
        // Anti-entropy reads all data, which uncovers corruption and restores missing records.
        if self.victim.is_some() && !self.run_anti_entropy(0) {
            return;
        }
        // Exchanges fail while a node waits to see whether a sector stays unreadable.
        if self.may_have_bad_sectors() && !self.run_anti_entropy(0) {
            return;
        }
        self.data_was_lost = false;
        self.rested = Some(self.cluster.now().since(healed));
        if !self.exercise_tombstone_gc() {
            return;
        }
        self.check_availability();
        if self.run_anti_entropy(VERIFY_ROUNDS) {
            self.read_final_state();
            if self.trial.has_api_calls() {
                self.make_final_calls();
            }
        }
    }

    pub(super) fn may_have_bad_sectors(&self) -> bool {
        let disk = self.victim.and_then(|victim| self.cluster.disk(victim));
        disk.is_some_and(|disk| disk.borrow().fault_counts().flipped_bits > 0)
    }

    /// Exercises tombstone GC if the grace period fits into a run, and returns whether the cluster
    /// settles.
    ///
    /// Deletes every key while one node is isolated, then leaves time for a purge. That node still
    /// has the old values, which later reads must not return.
    fn exercise_tombstone_gc(&mut self) -> bool {
        let grace = self.trial.setup.settings.tombstone_grace;
        if grace >= Settings::DEFAULT.tombstone_grace {
            return true;
        }
        let nodes: Vec<NodeId> = self.cluster.nodes().map(Node::id).collect();
        let isolated = Endpoint::Node(nodes[self.trial.seed as usize % nodes.len()]);
        let (ways, one_in) = (LinkSelector::Of(isolated), 1);
        let loss = NetworkFault::Loses { ways, one_in };
        self.cluster.inject(Fault::Network(u32::MAX, loss));
        for key in 0..self.trial.setup.mix.keys.count() {
            let delete = Operation::Delete(key);
            self.users
                .submit(0, delete, &mut self.cluster, &mut self.oracle);
        }
        while !self.users.are_idle() {
            self.run_until(self.cluster.now() + POLL_INTERVAL);
        }
        self.cluster.inject(Fault::EndNetwork(u32::MAX));
        // A purge needs two confirmations a grace period apart, plus the rounds that request them.
        let now = self.cluster.now();
        self.run_until(now + grace * 5 / 2);
        self.settle(now + grace * 5 / 2)
    }

    /// Requests the initial values of the selected settings, but with anti-entropy off. It leaves
    /// `sibling-bytes-max` alone, which [`push_settings`](Self::push_settings) resets.
    fn restore_settings(&mut self, is_selected: impl Fn(Setting) -> bool) {
        let initial = self.trial.setup.settings;
        let settings = Setting::ALL.into_iter();
        let values = settings
            .filter(|&setting| is_selected(setting) && setting != Setting::SiblingBytesMax)
            .map(|setting| {
                let is_anti_entropy = setting == Setting::AntiEntropy;
                (
                    setting,
                    if is_anti_entropy {
                        0
                    } else {
                        initial.get(setting)
                    },
                )
            });
        self.target_settings.extend(values);
        self.operator
            .request_settings(&self.target_settings, &mut self.cluster);
    }

    /// Requests the target settings again if needed. A concurrent decision on another node may have
    /// overridden them.
    fn retry_settings(&mut self) {
        if !self
            .cluster
            .nodes()
            .all(|node| self.has_target_settings(node))
        {
            self.operator
                .request_settings(&self.target_settings, &mut self.cluster);
        }
    }

    fn has_target_settings(&self, node: &Node) -> bool {
        let settings = node.settings();
        let mut target_settings = self.target_settings.iter();
        target_settings.all(|&(setting, value)| settings.get(setting) == value)
    }

    /// Restarts the nodes that crashed or whose disk failed. The victim is marked dead if it cannot
    /// recover; for any other node that is a violation.
    fn restart_all(&mut self) {
        for node in std::mem::take(&mut self.failed) {
            self.cluster.inject(Fault::Crash(node));
        }
        let nodes: Vec<NodeId> = self.cluster.nodes().map(Node::id).collect();
        for node in nodes {
            if self.dead == Some(node) {
                continue;
            }
            match self.cluster.apply(Fault::Restart(node)) {
                Ok(()) => {}
                Err(_) if self.victim == Some(node) => self.dead = Some(node),
                Err(error) => {
                    let message = format!("{node:?} failed to restart: {error}");
                    let now = self.cluster.now();
                    self.findings.report(Check::EverythingEnds, now, message);
                }
            }
        }
    }

    /// Returns the previously chosen replacement, or a new one if an aborted change has used up its
    /// id on `ring`.
    pub(super) fn replacement(&mut self, ring: &Ring) -> Option<NodeSpec> {
        let is_free = |spec: &NodeSpec| ring.clone().add(spec.clone()).is_ok();
        let previous = self.replacement.take().filter(is_free);
        self.replacement = previous.or_else(|| self.operator.new_node(1_000));
        self.replacement.clone()
    }

    /// Runs until the cluster settles, or reports a violation and returns `false` on timeout.
    ///
    /// If the victim has lost synced state, others may wait for it forever. The first timeout then
    /// declares it dead and restarts the wait.
    pub(super) fn settle(&mut self, mut from: Instant) -> bool {
        let mut has_last_resort = true;
        while let Some(message) = self.pending_work() {
            let now = self.cluster.now();
            if now.since(from) > SETTLE_TIMEOUT && self.ever_lost && !self.is_victim_abandoned {
                (self.dead, self.is_victim_abandoned, from) = (self.victim, true, now);
                self.findings.excuse(Exception::ReplacedNode);
            }
            if now.since(from) > SETTLE_TIMEOUT
                && std::mem::take(&mut has_last_resort)
                && self.follow_last_resort_advice()
            {
                from = now;
            }
            if now.since(from) > SETTLE_TIMEOUT {
                let status = self.describe_status();
                let message = format!("after {SETTLE_TIMEOUT:?}: {message}{status}");
                self.findings.report(Check::EverythingEnds, now, message);
                return false;
            }
            self.retry_settings();
            self.follow_advice();
            self.run_until(now + POLL_INTERVAL);
        }
        true
    }

    /// Describes some unfinished work, or returns `None` if the cluster has settled.
    fn pending_work(&self) -> Option<String> {
        if !self.users.are_idle()
            || !self.api.is_idle()
            || self.conditional.next_timeout().is_some()
        {
            return Some("user requests are pending".to_owned());
        }
        if self.cluster.now() <= self.in_flight_until {
            return Some("delayed messages or probe timeouts are pending".to_owned());
        }
        if self.cluster.has_messages_in_flight() {
            return Some("messages are in flight".to_owned());
        }
        if let Some(dead) = self.dead.filter(|_| !self.is_dead_removed) {
            return Some(format!("{dead:?} is dead and not replaced"));
        }
        if !self.joiners.is_empty() {
            return Some("a process has not joined".to_owned());
        }
        if let Some((node, _)) = self.cluster_state().possible_loss() {
            return Some(format!("{node:?} warns of a loss"));
        }
        let has_pending_change =
            |node: &&Node| self.cluster.is_up(node.id()) && node.deferred_change().is_some();
        if let Some(node) = self.cluster.nodes().find(has_pending_change) {
            return Some(format!("a change request is pending at {:?}", node.id()));
        }
        let is_member =
            |node: &&Node| node.layout().is_some() && node.state() != NodeState::Removed;
        let nodes = || self.cluster.nodes().filter(is_member);
        let stages: BTreeSet<Stage> = nodes()
            .filter_map(Node::layout)
            .map(Layout::stage)
            .collect();
        let is_changing = |node: &Node| {
            node.layout()
                .is_some_and(|layout| layout.change().is_some())
        };
        if stages.len() > 1 || nodes().any(is_changing) {
            return Some(format!("nodes are at {stages:?}"));
        }
        if let Some(node) = self.cluster.nodes().find(|node| self.is_wiped_member(node)) {
            return Some(format!("{:?} is a member but has no layout", node.id()));
        }
        let epochs: BTreeSet<Epoch> = nodes().map(Node::epoch).collect();
        if epochs.len() > 1 || !nodes().all(|node| self.has_target_settings(node)) {
            return Some(format!("settings have not converged: {epochs:?}"));
        }
        if let Some(node) = nodes().find(|node| !node.is_storage_healthy()) {
            return Some(format!("the storage of {:?} is unhealthy", node.id()));
        }
        // Include removed nodes: after a crash they may have to deliver their hints again.
        if let Some(node) = self.cluster.nodes().find(|node| node.hints() > 0) {
            return Some(format!("{:?} holds {} hints", node.id(), node.hints()));
        }
        let suspected_by = |node: &Node| {
            let mut others = nodes().map(Node::id);
            others.find(|&other| node.health(other) != Health::Up)
        };
        nodes().find_map(|node| {
            let other = suspected_by(node)?;
            let health = node.health(other);
            Some(format!("{:?} considers {other:?} {health:?}", node.id()))
        })
    }

    /// Returns whether a running node has no layout although others list it as a member.
    fn is_wiped_member(&self, node: &Node) -> bool {
        let owns = |layout: &Layout| layout.reads().node(node.id()).is_some();
        let mut layouts = self.cluster.nodes().filter_map(Node::layout);
        node.layout().is_none() && self.cluster.is_up(node.id()) && layouts.any(owns)
    }

    /// Has every user access every key. Invariant L1 requires all these requests to succeed.
    fn check_availability(&mut self) {
        self.healed = Some(self.cluster.now());
        self.users.set_retries(0);
        let now = self.cluster.now();
        // Requests must succeed only if they start after `healed`.
        self.run_until(now + POLL_INTERVAL);
        self.cluster.shut_down_non_members();
        let mix = &self.trial.setup.mix;
        for user in 0..self.users.count() {
            for key in 0..mix.keys.count() {
                let operation = match user {
                    0 => Operation::Modify(key, Size::Small),
                    _ => Operation::Get(key),
                };
                self.users
                    .submit(user, operation, &mut self.cluster, &mut self.oracle);
            }
            for set in 0..mix.sets {
                let add = Operation::Add(set);
                self.users
                    .submit(user, add, &mut self.cluster, &mut self.oracle);
            }
        }
        let from = self.cluster.now();
        self.settle(from);
    }

    /// Reads every key and set, so that the operation history includes the final state.
    fn read_final_state(&mut self) {
        self.settled = Some(self.cluster.now());
        let mix = &self.trial.setup.mix;
        let keys = (0..mix.keys.count()).map(Operation::Get);
        let sets = (0..mix.sets).map(Operation::Elements);
        for operation in keys.chain(sets) {
            self.users
                .submit(0, operation, &mut self.cluster, &mut self.oracle);
        }
        let from = self.cluster.now();
        self.settle(from);
    }

    /// Runs anti-entropy until the replicas have almost certainly converged, then for
    /// `verify_rounds` more, in which they must be equal. Returns whether the cluster settles.
    fn run_anti_entropy(&mut self, verify_rounds: u32) -> bool {
        let config = AntiEntropy::new(REPAIR_INTERVAL, BUCKETS).expect("within the bounds of both");
        let nodes = self.cluster.nodes().count() as u32;
        self.target_settings.clear();
        self.push_settings(&AntiEntropy::setting_values(Some(config)), Recipients::All);
        let now = self.cluster.now();
        self.run_until(now + REPAIR_INTERVAL * (nodes * REPAIR_ROUNDS));
        self.is_equal = verify_rounds > 0;
        let now = self.cluster.now();
        self.run_until(now + REPAIR_INTERVAL * (nodes * verify_rounds));
        self.push_settings(&AntiEntropy::setting_values(None), Recipients::All);
        let from = self.cluster.now();
        self.run_until(from + POLL_INTERVAL);
        self.settle(from)
    }
}
