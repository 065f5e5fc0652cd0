//! Executes one trial against a simulated cluster.
//!
//! As in TigerBeetle's `vopr`, a run has two phases. The safety phase injects faults while users
//! issue requests. The liveness phase ends all faults and requires the cluster to converge.

mod api;
mod disks;
mod fault_limits;
mod interruption;
mod liveness;
mod operator;
mod remedies;
mod replacing;
mod restores;
mod rows;
mod supervision;
mod trace;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::protocol::Stage;
use ringlab_core::ring::hash::token;
use ringlab_core::ring::{NodeId, NodeSpec, Ring, Weight};
use ringlab_core::store::Event;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::time::Instant;

use self::operator::Operator;
use self::rows::row_value;
use crate::checker::{
    self, AcceptedLosses, ApiChecker, Check, CheckContext, Exception, Invariant, Violation,
    Violations,
};
use crate::fault::{ActiveFault, NodeIndex, ScriptedFault};
use crate::operation_history::{Guarantees, OperationHistory};
use crate::oracle::{KeyHistory, Oracle};
use crate::script::{Action, Choice, Keep, Recipients};
use crate::settings_bounds::SettingsBounds;
use crate::trial::{Trial, TrialAction};
use crate::workload::api::{Clients, Restart};
use crate::workload::{ConditionalWrites, OperationRecord, Users, key_name};
use ringlab_sim::internal::world::cluster::{
    Cluster, Detail, InitialState, Node, Observed, WorldOptions,
};
use ringlab_sim::internal::world::fault::Fault;
use ringlab_sim::internal::world::network::NetworkFaultCounts;

pub use ringlab_sim::internal::world::origin::START_TIME;

/// The result of a run.
#[derive(Clone, Debug)]
pub struct Verdict {
    /// Invariant violations, in order of detection.
    pub violations: Vec<Violation>,
    /// The number of events that nodes emitted, and their digest.
    pub history: (u64, u64),
    /// The users' operations and the guarantees that apply to them.
    pub chronicle: OperationHistory,
    /// The number of distinct acknowledged writes that last-writer-wins discarded unread.
    pub dropped: usize,
    /// Counts of the messages affected by network faults.
    pub network: NetworkFaultCounts,
    /// The simulated duration of the run.
    pub took: Duration,
    /// How long the cluster took to settle after the faults ended, if it did.
    pub rested: Option<Duration>,
}

/// The state of a run in progress.
struct Run<'a> {
    trial: &'a Trial,
    cluster: Cluster,
    oracle: Oracle,
    users: Users,
    conditional: ConditionalWrites,
    api: Clients,
    api_checker: ApiChecker,
    interruption: Option<interruption::Interruption>,
    checkers: Vec<Box<dyn Invariant>>,
    findings: Violations,
    /// A reusable buffer for observations.
    observations: Vec<Observed>,
    /// Active faults, keyed by the time of their next transition and their step index.
    ongoing: BTreeMap<(Instant, usize), ActiveFault>,
    operator: Operator,
    settings_bounds: SettingsBounds,
    /// Settings that the operator keeps requesting until every node has adopted them.
    target_settings: Vec<(Setting, u64)>,
    /// The first node whose disk may lose or corrupt data. It is the only one unless the trial has
    /// widespread damage.
    victim: Option<NodeId>,
    /// The nodes that have been wiped or restored, or have lost a log.
    damaged: BTreeSet<NodeId>,
    accepted_losses: AcceptedLosses,
    /// The only node whose wall clock may be wrong in this run.
    wrong_clock: Option<NodeId>,
    joiners: Vec<supervision::Joiner>,
    /// The stage of the change in progress and since when the status has not said what it waits for.
    unexplained_wait: Option<(Stage, Instant)>,
    /// The state of each disk that is receiving its data, from when it began to.
    refills: BTreeMap<NodeId, disks::DiskUsage>,
    replacing: replacing::ReplacingWrites,
    backups: BTreeMap<NodeId, restores::Backup>,
    /// When the servers next check on their cluster. A test may turn that off.
    next_supervision: Option<Instant>,
    /// The node that cannot start again, and has to be replaced.
    dead: Option<NodeId>,
    /// Whether the dead node has left the layout. A change request in flight may still name it.
    is_dead_removed: bool,
    /// Whether the operator treats the running victim as dead, because it has lost state that other
    /// nodes depend on.
    is_victim_abandoned: bool,
    /// The node chosen to replace the dead one.
    replacement: Option<NodeSpec>,
    /// Nodes that have reported a disk failure and not crashed since.
    failed: BTreeSet<NodeId>,
    /// The number of durability violations of the victim's disk so far.
    durability_violations: u64,
    data_was_lost: bool,
    /// Like `data_was_lost`, but not reset by recovery.
    ever_lost: bool,
    /// The time by which all messages sent during the faults, including stale gossip, have arrived
    /// and all lost probes have timed out.
    in_flight_until: Instant,
    /// When the replicas had converged.
    settled: Option<Instant>,
    layout_changes: bool,
    healed: Option<Instant>,
    is_equal: bool,
    rested: Option<Duration>,
    /// Receives trace lines. Formatting is expensive, so it is skipped when this is `None`.
    trace: Option<&'a mut dyn FnMut(String)>,
}

impl Trial {
    /// Runs the steps that `keep` selects. O(events).
    #[must_use]
    pub fn run(&self, keep: &Keep) -> Verdict {
        Run::new(self, None).execute(keep)
    }

    /// Like [`run`](Self::run), but also returns the exceptions that the run has used.
    #[must_use]
    pub fn run_with_exceptions(&self, keep: &Keep) -> (Verdict, BTreeSet<Exception>) {
        let mut run = Run::new(self, None);
        (run.execute(keep), run.findings.exceptions().clone())
    }

    /// Like [`run`](Self::run), but passes a readable line to `trace` for each step and observation.
    pub fn run_traced(&self, keep: &Keep, trace: &mut dyn FnMut(String)) -> Verdict {
        Run::new(self, Some(trace)).execute(keep)
    }

    #[cfg(test)]
    pub(crate) fn run_with_bug(&self, bug: crate::injected_bug::InjectedBug) -> Verdict {
        let mut run = Run::new(self, None);
        run.cluster.set_interceptor(std::rc::Rc::new(bug));
        run.execute(&Keep::All)
    }

    /// Starts the cluster, with the initial rows on its nodes.
    fn start_cluster(&self, operator: &Operator, seed: u64) -> Cluster {
        let setup = &self.setup;
        let nodes = (0..setup.nodes).map(|id| operator.node_spec(id, Weight::ONE));
        let ring = Ring::with_nodes(setup.virtual_nodes, nodes);
        let origin = InitialState {
            ring: ring.expect("node ids and names are distinct"),
            settings: setup.settings,
            keyspace: Arc::default(),
            records: self.initial_records().collect(),
            coordinators: Vec::new(),
        };
        let mut cluster = Cluster::like_server(
            origin,
            WorldOptions::DATA_CENTRE,
            START_TIME,
            seed,
            self.disk_bytes(),
        );
        // About a third of the seeds. The modulus is odd so that they include every kind of trial.
        if self.seed % 11 >= 7 {
            cluster.sync_in_background();
        }
        if self.has_batches {
            cluster.send_in_batches();
            cluster.compact_in_background();
        }
        cluster
    }
}

impl<'a> Run<'a> {
    fn new(trial: &'a Trial, trace: Option<&'a mut dyn FnMut(String)>) -> Self {
        let setup = &trial.setup;
        let mut oracle = Oracle::default();
        for (key, record) in trial.initial_records() {
            oracle.record_initial(&key, record.versions()[0].dot);
        }
        // Keep the cluster's random numbers independent of the script's.
        let seed = trial.seed ^ 0x9e37_79b9_7f4a_7c15;
        let operator = Operator::new(setup.nodes, trial.zones);
        let mut cluster = trial.start_cluster(&operator, seed);
        cluster.set_detail(Detail::Protocol);
        if trial
            .steps
            .iter()
            .any(|(_, action)| matches!(action, TrialAction::SetWallClock(..)))
        {
            cluster.share_clocks();
        }
        let mut users = Users::new(setup.users, setup.tries, seed ^ 1);
        if setup.has_patron {
            users = users.with_managed_client(seed ^ 2);
        }
        Self {
            trial,
            users,
            operator,
            settings_bounds: SettingsBounds::new(&setup.settings),
            cluster,
            oracle,
            checkers: checker::invariants(trial.clocks()),
            conditional: ConditionalWrites::new(seed ^ 3),
            api: Clients::default(),
            api_checker: ApiChecker::default(),
            interruption: None,
            findings: if trial.has_widespread_damage {
                Violations::expecting_losses()
            } else {
                Violations::default()
            },
            observations: Vec::new(),
            ongoing: BTreeMap::new(),
            target_settings: Vec::new(),
            victim: None,
            replacing: Default::default(),
            damaged: BTreeSet::new(),
            accepted_losses: AcceptedLosses::default(),
            wrong_clock: None,
            joiners: Vec::new(),
            unexplained_wait: None,
            refills: BTreeMap::new(),
            backups: BTreeMap::new(),
            next_supervision: Some(START_TIME),
            dead: None,
            is_dead_removed: false,
            is_victim_abandoned: false,
            replacement: None,
            failed: BTreeSet::new(),
            durability_violations: 0,
            data_was_lost: false,
            ever_lost: false,
            in_flight_until: Instant::default(),
            settled: None,
            layout_changes: false,
            healed: None,
            is_equal: false,
            rested: None,
            trace,
        }
    }

    fn execute(&mut self, keep: &Keep) -> Verdict {
        self.run_safety_phase(keep);
        self.run_liveness_phase();
        self.verdict()
    }

    fn emit_trace(&mut self, line: impl FnOnce(Instant) -> Option<String>) {
        let now = self.cluster.now();
        if let Some(trace) = &mut self.trace
            && let Some(line) = line(now)
        {
            trace(line);
        }
    }

    /// Runs the trial's steps, including its faults.
    fn run_safety_phase(&mut self, keep: &Keep) {
        let steps = self.trial.steps.iter().enumerate();
        for (index, &(at, action)) in steps.filter(|(index, _)| keep.contains(*index)) {
            self.run_until(START_TIME + at);
            self.emit_trace(|now| Some(trace::step(now, index, action)));
            self.act(index, action);
            self.process_observations();
        }
        self.run_until(START_TIME + self.trial.setup.span);
    }

    fn act(&mut self, index: usize, action: TrialAction) {
        match action {
            TrialAction::Script(action) => self.act_as_scripted(index, action),
            TrialAction::Refill(node, downtime) => self.wipe_and_refill(index, node, downtime),
            TrialAction::Replace(user, operation) => {
                self.users
                    .submit_replacing(user, operation, &mut self.cluster, &mut self.oracle);
            }
            TrialAction::RestartInTurn(node, downtime) => {
                self.cluster.inject(Fault::Crash(node));
                let restart = self.cluster.now() + downtime;
                self.ongoing
                    .insert((restart, index), ActiveFault::Down(node));
            }
            TrialAction::LimitSiblingBytes => self.operator.limit_sibling_bytes(&mut self.cluster),
            TrialAction::BackUp(node) => self.back_up(node),
            TrialAction::Restore {
                node,
                downtime,
                is_flagged,
            } => self.restore(index, node, is_flagged, downtime),
            TrialAction::LoseLog(node, loss, downtime) => {
                self.lose_log(index, node, loss, downtime);
            }
            TrialAction::FillDisk(node, free, duration) => {
                self.fill_disk(index, node, free, duration);
            }
            TrialAction::CorruptTable(node) => {
                let victim = self.choose_victim(node);
                if let Some(disk) = victim.and_then(|victim| self.cluster.disk(victim)) {
                    disk.borrow_mut().damage_newest_table();
                }
            }
            TrialAction::FailReads(node, outage) => self.fail_reads(node, outage),
            TrialAction::DamageDerivedFiles(node, byte) => {
                if let Some(disk) = self.cluster.disk(self.node_at(node)) {
                    disk.borrow_mut().damage_derived_files(byte);
                }
            }
            TrialAction::RaceWrites => {
                self.conditional
                    .start_operation(&mut self.cluster, &mut self.oracle);
            }
            TrialAction::CallApi(key, call, quorums) => self.call_api_with(key, call, quorums),
            TrialAction::CrashReplica(replica, downtime) => {
                self.crash_replica(index, replica, downtime);
            }
            TrialAction::InterruptRepair(downtime) => self.interrupt_next_repair(index, downtime),
            TrialAction::InterruptWrite(downtime) => self.interrupt_next_write(index, downtime),
            TrialAction::StallDisks(duration) => {
                self.cluster.stall_disks(self.cluster.now() + duration)
            }
            TrialAction::RestartProcess(restart) => self.restart_process(restart),
            TrialAction::StartJoiner => self.start_joiner(),
            TrialAction::SetWallClock(node, seconds) => {
                let node = self.node_at(node);
                let node = *self.wrong_clock.get_or_insert(node);
                self.cluster.set_wall_clock(node, seconds);
            }
            TrialAction::Rezone(node, zone) => {
                self.layout_changes = true;
                self.operator.request_rezone(node, zone, &mut self.cluster);
            }
        }
    }

    fn node_at(&self, NodeIndex(index): NodeIndex) -> NodeId {
        let nodes: Vec<NodeId> = self.cluster.nodes().map(Node::id).collect();
        nodes[index as usize % nodes.len()]
    }

    fn restart_process(&mut self, restart: Restart) {
        if restart.has_lost_epoch {
            // Other restarts leave these in flight, which is harsher than reality.
            self.cluster.clear_queues();
        }
        let mut nodes: Vec<NodeId> = self.cluster.nodes().map(Node::id).collect();
        nodes.retain(|&node| self.cluster.is_up(node));
        for fault in [Fault::Crash, Fault::Restart] {
            for &node in &nodes {
                self.cluster.inject(fault(node));
            }
        }
        self.conditional.restart();
        self.api.restart(restart, &self.cluster);
    }

    fn act_as_scripted(&mut self, index: usize, act: Action) {
        match act {
            Action::Operate(user, operation) => {
                self.users
                    .submit(user, operation, &mut self.cluster, &mut self.oracle);
            }
            Action::Fault(fault, duration) => {
                let Some(fault) = self.admit_fault(fault) else {
                    return;
                };
                if let ScriptedFault::Wipe(node) = fault {
                    self.dead = Some(self.node_at(node));
                }
                let number = u32::try_from(index).unwrap_or(u32::MAX);
                if let Some((next, ongoing)) = fault.begin(&mut self.cluster, number, duration) {
                    self.ongoing.insert((next, index), ongoing);
                }
            }
            Action::Move(change) => {
                if !self.is_change_safe(change) {
                    return;
                }
                self.layout_changes = true;
                self.operator.request_change(change, &mut self.cluster);
            }
            Action::Choose(Choice(values), half) => {
                // With W = 1, the victim could hold the only copy of an acknowledged write.
                if self.victim.is_some() && values.contains(&(Setting::W, 1)) {
                    return;
                }
                self.layout_changes |= values
                    .iter()
                    .any(|(setting, _)| setting.is_layout_setting());
                self.settings_bounds.add(values);
                match half {
                    Recipients::All => self.operator.request_settings(values, &mut self.cluster),
                    Recipients::First => self.push_settings(values, Recipients::First),
                }
            }
        }
    }

    /// Delivers new settings directly to half or all of the nodes. The rest learn by gossip.
    /// Delivers `values` directly to nodes, and lifts any limit that the trial has put on sibling bytes.
    fn push_settings(&mut self, values: &[(Setting, u64)], half: Recipients) {
        let nodes: Vec<NodeId> = self.cluster.nodes().map(Node::id).collect();
        let recipients = match half {
            Recipients::First => nodes.len().div_ceil(2),
            Recipients::All => nodes.len(),
        };
        // Values that conflict with the current settings are skipped.
        let limit = Setting::SiblingBytesMax;
        let values = [values, &[(limit, limit.default())]].concat();
        let _ = self.cluster.push_settings(&nodes[..recipients], &values);
    }

    /// Advances the cluster to `until`, handling fault transitions and user timeouts on the way.
    fn run_until(&mut self, until: Instant) {
        // Check the operator's latest action before time advances.
        self.process_observations();
        loop {
            let fault = self.ongoing.keys().next().map(|(at, _)| *at);
            let due = [
                fault,
                self.users.next_at(),
                self.conditional.next_timeout(),
                self.api.next_timeout(),
                self.next_supervision,
            ];
            let earliest = due.into_iter().flatten().min();
            let next = earliest.map_or(until, |earliest| earliest.min(until));
            while self.cluster.step(next) {
                self.process_observations();
            }
            self.users
                .handle_timeout(&mut self.cluster, &mut self.oracle);
            self.conditional
                .handle_timeouts(&mut self.cluster, &mut self.oracle);
            self.api.handle_timeouts(self.cluster.now());
            self.poll_api();
            while let Some(entry) = self.ongoing.first_entry()
                && entry.key().0 <= self.cluster.now()
            {
                let ((_, index), ongoing) = entry.remove_entry();
                if let Some(next) = ongoing.next_cycle(&mut self.cluster) {
                    self.ongoing.insert((next, index), ongoing);
                    continue;
                }
                self.emit_trace(|now| Some(trace::fault_ended(now, index)));
                ongoing.end(&mut self.cluster);
            }
            self.supervise();
            self.process_observations();
            if next >= until {
                return;
            }
        }
    }

    /// Passes each pending observation to the oracle, the checkers and the users, in that order.
    /// Repeats until users issue no further requests.
    fn process_observations(&mut self) {
        let mut observations = std::mem::take(&mut self.observations);
        while self.cluster.move_observations(&mut observations) {
            for observation in observations.drain(..) {
                let observation = self.split_replacing(observation);
                self.observe(&observation);
            }
        }
        self.observations = observations;
    }

    /// Records whether the victim's disk has lost synced data, which the node may not detect.
    fn detect_data_loss(&mut self) {
        let disk = self.victim.and_then(|victim| self.cluster.disk(victim));
        let count = disk.map_or(0, |disk| disk.borrow().fault_counts().broken_promises);
        if count > self.durability_violations {
            (self.data_was_lost, self.ever_lost) = (true, true);
            self.api_checker.has_lost_data = true;
            self.findings.excuse(Exception::LyingDisk);
        }
        self.durability_violations = self.durability_violations.max(count);
    }

    fn observe(&mut self, observation: &Observed) {
        self.emit_trace(|now| trace::observation(now, observation));
        self.detect_data_loss();
        self.track_refill(observation);
        match observation {
            Observed::Event(node, Event::DiskFailed { .. }) => {
                self.failed.insert(*node);
            }
            Observed::Crashed(node) => {
                self.failed.remove(node);
                self.note_crash_after_backup(*node);
            }
            Observed::Wiped(node) => {
                self.damaged.insert(*node);
            }
            _ => {}
        }
        if let Err(message) = self.oracle.record(observation) {
            let now = self.cluster.now();
            self.findings.report(Check::DotsAreUnique, now, message);
        }
        let context = CheckContext {
            cluster: &self.cluster,
            oracle: &self.oracle,
            users: &self.users,
            chosen: &self.settings_bounds,
            lost_by: self.victim.filter(|_| self.data_was_lost),
            layout_changes: self.layout_changes,
            healed: self.healed,
            is_equal: self.is_equal,
        };
        for checker in &mut self.checkers {
            checker.observe(observation, &context, &mut self.findings);
        }
        self.advance_interruption(observation);
        if self.api.observe(observation, self.cluster.now()) {
            self.poll_api();
        }
        if let Observed::Received(id, outcome) = observation {
            let (cluster, oracle) = (&mut self.cluster, &mut self.oracle);
            self.users.receive(*id, Some(outcome), cluster, oracle);
            // A disk that silently loses synced data breaks every quorum that includes it.
            if let Err(message) = self.conditional.receive(*id, outcome, cluster, oracle)
                && !self.ever_lost
                && self.damaged.len() < 2
            {
                self.findings
                    .report(Check::NoLostUpdate, cluster.now(), message);
            }
        }
    }

    /// Returns the guarantees that hold under the weakest settings used in the run.
    fn guarantees(&self) -> Guarantees {
        let bounds = &self.settings_bounds;
        let quorums_overlap = bounds.quorums_overlap() && !bounds.is_sloppy() && !self.ever_lost;
        let keeps_siblings = !bounds.may_drop_writes();
        let settled = self.settled.filter(|_| keeps_siblings);
        let keys = 0..self.trial.setup.rows;
        Guarantees {
            regular: quorums_overlap && keeps_siblings,
            exact: !bounds.may_truncate(checker::PAIRS_MAX),
            settled: settled.map(|at| at.0),
            loaded: keys
                .map(|row| (key_name(row), row_value(row).to_string()))
                .collect(),
        }
    }

    /// Returns the operations on the keys for which no loss was accepted. The guarantees cover those.
    fn operations_outside_losses(&self) -> Vec<OperationRecord> {
        let mut operations = self.operations();
        let loss_at = |key: &str| self.accepted_losses.before(token(key.as_bytes()));
        operations.retain(|operation| loss_at(&operation.key).is_none());
        operations
    }

    fn verdict(&mut self) -> Verdict {
        for node in self.refills.keys().copied().collect::<Vec<_>>() {
            self.end_refill(node);
        }
        let context = CheckContext {
            cluster: &self.cluster,
            oracle: &self.oracle,
            users: &self.users,
            chosen: &self.settings_bounds,
            lost_by: self.victim.filter(|_| self.data_was_lost),
            layout_changes: self.layout_changes,
            healed: self.healed,
            is_equal: self.is_equal,
        };
        for checker in &mut self.checkers {
            checker.finish(&context, &mut self.findings);
        }
        self.findings.reject_silent_losses(&self.accepted_losses);
        if self.trial.keeps_every_byte && !self.accepted_losses.is_empty() {
            let message = "the status advised accepting a loss, although no byte was lost";
            let now = self.cluster.now();
            self.findings
                .report(Check::NoLostUpdate, now, message.into());
        }
        let dropped = dropped(&context);
        let history = self.cluster.history();
        Verdict {
            violations: self.findings.violations().to_vec(),
            history: (history.events(), history.digest()),
            chronicle: OperationHistory {
                promises: self.guarantees(),
                operations: self.operations_outside_losses(),
            },
            dropped,
            network: self.cluster.network().fault_counts(),
            took: self.cluster.now().since(START_TIME),
            rested: self.rested,
        }
    }
}

/// Counts the acknowledged writes that last-writer-wins discarded, on each key's primary.
fn dropped(context: &CheckContext<'_>) -> usize {
    let Some(placement) = context.placement() else {
        return 0;
    };
    let count_for_key = |(key, past): (&Key, &KeyHistory)| {
        let primary = placement.ring.primary(key.token())?;
        let record = context.cluster.node(primary)?.cell(key)?;
        Some(past.dropped_from(&record))
    };
    context.oracle.keys().filter_map(count_for_key).sum()
}

#[cfg(test)]
mod exception_tests;
#[cfg(test)]
#[cfg(not(target_arch = "wasm32"))]
mod quorum_damage_tests;
#[cfg(test)]
mod regression_tests;
#[cfg(test)]
mod tests;
