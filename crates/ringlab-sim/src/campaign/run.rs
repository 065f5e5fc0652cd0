//! Executes one script against a simulated cluster.
//!
//! As in TigerBeetle's `vopr`, a run has two phases. The safety phase injects faults while users
//! issue requests. The liveness phase ends all faults and requires the cluster to converge.

mod fault_limits;
mod liveness;
mod operator;
mod trace;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use ringlab::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab::ring::{NodeId, NodeSpec};
use ringlab::store::model::pair::Key;
use ringlab::store::model::settings::Setting;
use ringlab::store::protocol::message::{Event, Outcome, Record};
use ringlab::time::Instant;

use crate::campaign::checker::{self, Check, CheckContext, Checker, Violation, Violations};
use crate::campaign::fault::ActiveFault;
use crate::campaign::operation_history::{Guarantees, OperationHistory};
use crate::campaign::oracle::{KeyHistory, Oracle};
use crate::campaign::script::{Action, Choice, Keep, Recipients, Script};
use crate::campaign::settings_bounds::SettingsBounds;
use crate::campaign::workload::{Users, key_name};
use crate::world::cluster::{Cluster, InitialState, Node, Observation, WorldOptions};
use crate::world::network::NetworkFaultCounts;
use crate::world::origin::uniform_ring;

pub use crate::world::origin::START_TIME;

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
    script: &'a Script,
    cluster: Cluster,
    oracle: Oracle,
    users: Users,
    checkers: Vec<Box<dyn Checker>>,
    findings: Violations,
    /// A reusable buffer for observations.
    observations: Vec<Observation>,
    /// Active faults, keyed by the time of their next transition and their step index.
    ongoing: BTreeMap<(Instant, usize), ActiveFault>,
    operator: operator::Operator,
    settings_bounds: SettingsBounds,
    /// Settings that the operator keeps requesting until every node has adopted them.
    target_settings: Vec<(Setting, u64)>,
    /// The only node whose disk may lose or corrupt data in this run.
    victim: Option<NodeId>,
    /// The victim, if it cannot recover its identity and has to be replaced.
    dead: Option<NodeId>,
    /// Whether the dead node has left the layout. A change request in flight may still name it.
    is_dead_removed: bool,
    /// Whether the operator treats the running victim as dead, because it has lost state that other
    /// nodes depend on.
    is_victim_abandoned: bool,
    /// Whether the operator has had a change taken over without the dead node.
    is_taken_over: bool,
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

/// Runs the steps of `script` that `keep` selects. O(events).
#[must_use]
pub fn run(script: &Script, keep: &Keep) -> Verdict {
    Run::new(script, None).execute(keep)
}

/// Runs a script with an injected bug.
#[cfg(test)]
#[must_use]
pub(crate) fn run_with_bug(
    script: &Script,
    keep: &Keep,
    bug: crate::campaign::injected_bug::InjectedBug,
) -> Verdict {
    let mut run = Run::new(script, None);
    run.cluster.set_interceptor(std::rc::Rc::new(bug));
    run.execute(keep)
}

/// Runs a script like [`run`], passing a readable line to `trace` for each step and observation.
pub fn run_traced(script: &Script, keep: &Keep, trace: &mut dyn FnMut(String)) -> Verdict {
    Run::new(script, Some(trace)).execute(keep)
}

impl<'a> Run<'a> {
    fn new(script: &'a Script, trace: Option<&'a mut dyn FnMut(String)>) -> Self {
        let setup = &script.setup;
        let ring = uniform_ring(setup.nodes, setup.virtual_nodes);
        let keyspace = Arc::new(preloaded_keyspace(setup.rows));
        let mut oracle = Oracle::default();
        for row in 0..setup.rows {
            let key = Key::new(key_name(row).as_bytes()).expect("generated key names are valid");
            oracle.record_preload(&key);
        }
        let origin = InitialState {
            ring,
            settings: setup.settings,
            keyspace,
            cells: Vec::new(),
            coordinators: Vec::new(),
        };
        // Keep the cluster's random numbers independent of the script's.
        let seed = script.seed ^ 0x9e37_79b9_7f4a_7c15;
        let mut cluster = Cluster::new(origin, WorldOptions::DATA_CENTRE, START_TIME, seed);
        cluster.record_observations();
        let mut users = Users::new(setup.users, setup.tries, seed ^ 1);
        if setup.has_patron {
            users = users.with_managed_client(seed ^ 2);
        }
        Self {
            script,
            users,
            operator: operator::Operator::new(setup.nodes),
            settings_bounds: SettingsBounds::new(&setup.settings),
            cluster,
            oracle,
            checkers: checker::all(),
            findings: Violations::default(),
            observations: Vec::new(),
            ongoing: BTreeMap::new(),
            target_settings: Vec::new(),
            victim: None,
            dead: None,
            is_dead_removed: false,
            is_victim_abandoned: false,
            is_taken_over: false,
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

    fn execute(mut self, keep: &Keep) -> Verdict {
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

    /// Runs the script's steps, including its faults.
    fn run_safety_phase(&mut self, keep: &Keep) {
        let script = self.script;
        let steps = script.steps.iter().enumerate();
        for (index, step) in steps.filter(|(index, _)| keep.contains(*index)) {
            self.run_until(START_TIME + step.at);
            self.emit_trace(|now| Some(trace::step(now, index, step)));
            self.act(index, step.act);
            self.process_observations();
        }
        self.run_until(START_TIME + script.setup.span);
    }

    fn act(&mut self, index: usize, act: Action) {
        match act {
            Action::Operate(user, operation) => {
                self.users
                    .submit(user, operation, &mut self.cluster, &mut self.oracle);
            }
            Action::Fault(fault, duration) => {
                let Some(fault) = self.admit_fault(fault) else {
                    return;
                };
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
    fn push_settings(&mut self, values: &[(Setting, u64)], half: Recipients) {
        let nodes: Vec<NodeId> = self.cluster.nodes().map(Node::id).collect();
        let recipients = match half {
            Recipients::First => nodes.len().div_ceil(2),
            Recipients::All => nodes.len(),
        };
        // Values that conflict with the current settings are skipped.
        let _ = self.cluster.push_settings(&nodes[..recipients], values);
    }

    /// Advances the cluster to `until`, handling fault transitions and user timeouts on the way.
    fn run_until(&mut self, until: Instant) {
        // Check the operator's latest action before time advances.
        self.process_observations();
        loop {
            let fault = self.ongoing.keys().next().map(|(at, _)| *at);
            let earliest = [fault, self.users.next_at()].into_iter().flatten().min();
            let next = earliest.map_or(until, |earliest| earliest.min(until));
            while self.cluster.step(next) {
                self.process_observations();
            }
            self.users
                .handle_timeout(&mut self.cluster, &mut self.oracle);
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
        while self.cluster.swap_observations(&mut observations) {
            for observation in &observations {
                self.observe(observation);
            }
            observations.clear();
        }
        self.observations = observations;
    }

    /// Records whether the victim's disk has lost synced data, which the node may not detect.
    fn detect_data_loss(&mut self) {
        let disk = self.victim.and_then(|victim| self.cluster.disk(victim));
        let count = disk.map_or(0, |disk| disk.borrow().fault_counts().broken_promises);
        if count > self.durability_violations {
            (self.data_was_lost, self.ever_lost) = (true, true);
        }
        self.durability_violations = self.durability_violations.max(count);
    }

    fn observe(&mut self, observation: &Observation) {
        self.emit_trace(|now| trace::observation(now, observation));
        self.detect_data_loss();
        match observation {
            Observation::Event(_, Event::Named { request, dot }) => {
                if let Err(message) = self.oracle.record_dot(*request, *dot) {
                    let now = self.cluster.now();
                    self.findings.report(Check::DotsAreUnique, now, message);
                }
            }
            Observation::Appended(_, _, Record::Forgotten(cells)) => {
                for (key, cell) in cells.iter() {
                    self.oracle.record_purge(key, cell);
                }
            }
            Observation::Event(_, Event::Dropped { request, versions }) => {
                self.oracle.record_drop(*request, versions);
            }
            Observation::Event(node, Event::DiskFailed { .. }) => {
                self.failed.insert(*node);
            }
            Observation::Wiped(node) => self.dead = Some(*node),
            Observation::Crashed(node) => {
                self.failed.remove(node);
            }
            _ => {}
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
            checker.saw(observation, &context, &mut self.findings);
        }
        match observation {
            Observation::Replied(_, id, Outcome::Stored(answer)) => {
                self.oracle.record_ack(*id, answer);
            }
            Observation::Told(id, outcome) => {
                self.users
                    .handle_response(*id, outcome, &mut self.cluster, &mut self.oracle);
            }
            _ => {}
        }
    }

    /// Returns the guarantees that hold under the weakest settings used in the run.
    fn guarantees(&self) -> Guarantees {
        let bounds = &self.settings_bounds;
        let quorums_overlap = bounds.quorums_overlap() && !bounds.is_sloppy() && !self.ever_lost;
        let keeps_siblings = !bounds.may_drop_writes();
        let settled = self.settled.filter(|_| keeps_siblings);
        let keys = 0..self.script.setup.rows;
        Guarantees {
            regular: quorums_overlap && keeps_siblings,
            exact: !bounds.may_truncate(checker::PAIRS_MAX),
            settled: settled.map(|at| at.0),
            loaded: keys
                .map(|row| (key_name(row), row_value(row).to_string()))
                .collect(),
        }
    }

    fn verdict(mut self) -> Verdict {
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
            checker.at_the_end(&context, &mut self.findings);
        }
        let dropped = dropped(&context);
        let history = self.cluster.history();
        Verdict {
            violations: self.findings.violations().to_vec(),
            history: (history.events(), history.digest()),
            chronicle: OperationHistory {
                promises: self.guarantees(),
                deeds: self.users.operations().to_vec(),
            },
            dropped,
            network: self.cluster.network().fault_counts(),
            took: self.cluster.now().since(START_TIME),
            rested: self.rested,
        }
    }
}

/// Returns the request count of a preloaded row, which is also its value.
fn row_value(row: u32) -> u64 {
    u64::from(row) + 1
}

fn preloaded_keyspace(rows: u32) -> Keyspace {
    let mut builder = KeyspaceBuilder::new(rows.into());
    for row in 0..rows {
        let pushed = builder.push(key_name(row).as_bytes(), row_value(row), None);
        pushed.expect("keys are distinct and within the capacity");
    }
    builder.finish()
}

/// Counts the acknowledged writes that last-writer-wins discarded, on each key's primary.
fn dropped(context: &CheckContext<'_>) -> usize {
    let Some(placement) = context.placement() else {
        return 0;
    };
    let count_for_key = |(key, past): (&Key, &KeyHistory)| {
        let primary = placement.ring.primary(key.token())?;
        let cell = context.cluster.node(primary)?.cell(key)?;
        Some(past.dropped_from(&cell))
    };
    context.oracle.keys().filter_map(count_for_key).sum()
}

#[cfg(test)]
mod tests;
