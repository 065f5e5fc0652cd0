//! Executes scenario steps on a simulated cluster and formats their output.
//!
//! Scenario files compare this output byte for byte, so its wording must not change.

use std::time::Duration;

use ringlab_core::internal::model::{Fallback, Health};
use ringlab_core::internal::protocol::Command;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::{NodeId, NodeSpec, Weight};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::{Siblings, VersionVector};
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::{Event, Outcome, RequestId};

use super::{Action, Setup, User, refusals};
use crate::world::cluster::{Cluster, Node, Observed};
use crate::world::disk::IDENTITY_FILE;
use crate::world::origin::{node_spec, steady_cluster, uniform_ring};

/// Number of users available to a scenario.
pub(super) const USERS: usize = 10;
/// How long to wait for a response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
/// Simulated time between drains of the observation buffer.
const DRAIN_INTERVAL: Duration = Duration::from_secs(60);
/// What a request prints after [`REQUEST_TIMEOUT`].
const NO_ANSWER: &str = "no answer";

pub(super) struct Runner {
    cluster: Cluster,
    contexts: SortedMap<(User, Key), VersionVector>,
    requests: u64,
}

impl Runner {
    pub(super) fn new(setup: &Setup) -> Self {
        let ring = uniform_ring(setup.nodes, setup.virtual_nodes);
        Self {
            cluster: steady_cluster(ring, setup.settings),
            contexts: SortedMap::new(),
            requests: 0,
        }
    }

    /// Executes one step and returns its output lines.
    pub(super) fn execute(&mut self, action: &Action) -> Vec<String> {
        match action {
            Action::Get(user, key, node) => {
                let key = key_of(key);
                self.request(*user, *node, Command::Get { key })
            }
            Action::Put(user, key, value, node) => {
                let context = self.context(*user, &key_of(key));
                self.request(*user, *node, put(key, value, context))
            }
            Action::Blind(user, key, value, node) => {
                let put = put(key, value, VersionVector::default());
                self.request(*user, *node, put)
            }
            Action::Delete(user, key, node) => {
                let key = key_of(key);
                let context = self.context(*user, &key);
                self.request(*user, *node, Command::Delete { key, context })
            }
            Action::Fill(keys, node) => self.fill(*keys, *node),
            Action::Flood(keys, node) => self.flood(*keys, *node),
            Action::Run(duration) => self.run(*duration),
            Action::Add(..)
            | Action::Remove(..)
            | Action::Replace(..)
            | Action::Withdraw(..)
            | Action::TakeOver(..)
            | Action::Set(..) => self.change(action),
            Action::Disk(node) => self.disk(*node),
            Action::Show(key) => {
                let key = key_of(key);
                self.nodes(&|node| {
                    let record = node.cell(&key).filter(|record| !record.is_empty())?;
                    Some(format!("has {}", format_record(&record)))
                })
            }
            Action::Hints => self.nodes(&|node| {
                let hints = node.hints();
                (hints > 0).then(|| format!("keeps {hints}"))
            }),
            Action::PeerStates => self.nodes(&|node| self.peer_states(node)),
            Action::Ring => self.nodes(&|node| {
                let nodes = node.layout()?.reads().nodes().map(|node| node.id);
                Some(format!("reads by {}", ids(nodes.collect())))
            }),
            Action::Fault(fault) => {
                let applied = self.cluster.apply(fault.clone());
                applied.expect("scenarios inject no disk faults");
                Vec::new()
            }
        }
    }

    /// Writes keys `1..=keys` sequentially and reports how many were stored.
    fn fill(&mut self, keys: u32, node: NodeId) -> Vec<String> {
        let (mut lines, mut stored) = (Vec::new(), 0);
        for key in 1..=keys {
            let key = key.to_string();
            let put = put(&key, &key, VersionVector::default());
            let outcome = self.send_and_wait(0, node, put, &mut lines);
            stored += u32::from(matches!(outcome, Some(Outcome::Stored(_))));
        }
        lines.push(format!("{stored} stored"));
        lines
    }

    /// Writes keys `1..=keys` concurrently and reports the outcomes in response order, grouping
    /// equal ones.
    fn flood(&mut self, keys: u32, node: NodeId) -> Vec<String> {
        let first = self.requests;
        for key in 1..=keys {
            let key = key.to_string();
            self.send(node, put(&key, &key, VersionVector::default()));
        }
        self.cluster.run(REQUEST_TIMEOUT);
        let (mut lines, mut outcomes) = (Vec::new(), Vec::new());
        for observation in self.cluster.take_observations() {
            match observation {
                Observed::Received(id, Outcome::Stored(_)) if id.number >= first => {
                    outcomes.push("stored".to_owned());
                }
                Observed::Received(id, outcome) if id.number >= first => {
                    outcomes.push(format_outcome(&outcome))
                }
                observation => log_event(&observation, &mut lines),
            }
        }
        outcomes.resize(keys as usize, NO_ANSWER.to_owned());
        for group in outcomes.chunk_by(|one, next| one == next) {
            lines.push(format!("{} {}", group.len(), group[0]));
        }
        lines
    }

    fn request(&mut self, user: User, node: NodeId, command: Command) -> Vec<String> {
        let mut lines = Vec::new();
        let outcome = self.send_and_wait(user, node, command, &mut lines);
        lines.push(
            outcome
                .as_ref()
                .map_or_else(|| NO_ANSWER.to_owned(), format_outcome),
        );
        lines
    }

    /// Sends a request and waits for its outcome, logging other events to `lines`.
    fn send_and_wait(
        &mut self,
        user: User,
        node: NodeId,
        command: Command,
        lines: &mut Vec<String>,
    ) -> Option<Outcome> {
        let key = command.key().clone();
        let id = self.send(node, command);
        let until = self.cluster.now() + REQUEST_TIMEOUT;
        loop {
            for observation in self.cluster.take_observations() {
                match observation {
                    Observed::Received(answered, outcome) if answered == id => {
                        if let Outcome::Values(answer) | Outcome::Stored(answer) = &outcome {
                            let context = answer.siblings.context();
                            self.contexts.insert((user, key), context);
                        }
                        return Some(outcome);
                    }
                    observation => log_event(&observation, lines),
                }
            }
            if !self.cluster.step(until) {
                self.cluster.abandon_request(id);
                return None;
            }
        }
    }

    fn send(&mut self, node: NodeId, command: Command) -> RequestId {
        let id = RequestId {
            number: self.requests,
            leg: 0,
        };
        self.requests += 1;
        self.cluster.request(node, id, command);
        id
    }

    /// Advances simulated time and returns the notable events.
    fn run(&mut self, duration: Duration) -> Vec<String> {
        let mut lines = Vec::new();
        let end = self.cluster.now() + duration;
        while self.cluster.now() < end {
            // Observations are buffered, so run in slices to bound memory use.
            let left = end.since(self.cluster.now());
            self.cluster.run(left.min(DRAIN_INTERVAL));
            for observation in self.cluster.take_observations() {
                log_event(&observation, &mut lines);
            }
        }
        lines
    }

    /// Submits an operator request and returns the events of the next 10 ms.
    fn change(&mut self, action: &Action) -> Vec<String> {
        let mut change = MembershipChange::default();
        match action {
            Action::Add(node, via) => {
                change.add = vec![node_spec(node.0, Weight::ONE)];
                self.cluster.admin(*via, change);
            }
            Action::Remove(node, via) => {
                change.remove = vec![*node];
                self.cluster.admin(*via, change);
            }
            Action::Replace(lost, replacement, via) => {
                let name = node_spec(lost.0, Weight::ONE).name;
                let replacement = NodeSpec {
                    name,
                    ..node_spec(replacement.0, Weight::ONE)
                };
                self.cluster.replace(*via, *lost, replacement);
            }
            Action::Withdraw(via, lost) => self.cluster.abort_change(*via, lost),
            Action::TakeOver(via, lost) => self.cluster.take_over(*via, lost),
            Action::Set(setting, value, via) => {
                self.cluster.request_settings(*via, &[(*setting, *value)])
            }
            _ => {}
        }
        self.run(Duration::from_millis(10))
    }

    fn disk(&self, node: NodeId) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(disk) = self.cluster.disk(node) {
            let mut disk = disk.borrow_mut();
            for (name, bytes) in disk.files().filter(|(name, _)| *name != IDENTITY_FILE) {
                lines.push(format!("{name}: {bytes} bytes"));
            }
            lines.push(format!("read {} times", disk.take_reads()));
        }
        lines
    }

    /// Returns a line for each node that `describe` reports on, or "none".
    fn nodes(&self, describe: &dyn Fn(&Node) -> Option<String>) -> Vec<String> {
        let mut lines = Vec::new();
        for node in self.cluster.nodes() {
            if let Some(description) = describe(node) {
                lines.push(format!("node {} {description}", node.id().0));
            }
        }
        if lines.is_empty() {
            lines.push("none".to_owned());
        }
        lines
    }

    /// Lists the peers that `node` considers suspect or down.
    fn peer_states(&self, node: &Node) -> Option<String> {
        let mut peer_states = Vec::new();
        for other in self.cluster.nodes().map(Node::id) {
            let word = match node.health(other) {
                Health::Up => continue,
                Health::Suspect => "suspect",
                Health::Down => "down",
            };
            peer_states.push(format!("{} for {word}", other.0));
        }
        (!peer_states.is_empty()).then(|| format!("takes {}", peer_states.join(", ")))
    }

    fn context(&self, user: User, key: &Key) -> VersionVector {
        let context = self.contexts.get(&(user, key.clone()));
        context.cloned().unwrap_or_default()
    }
}

/// Appends a line if the observation is a notable event.
fn log_event(observation: &Observed, lines: &mut Vec<String>) {
    let Observed::Event(NodeId(node), event) = observation else {
        return;
    };
    let change = |version: &u64, status: &str| format!("the change to {version} {status}");
    lines.push(match event {
        Event::Down { node: down, by } if by.0 == *node => {
            format!("node {node} takes {} for down", down.0)
        }
        Event::Hedged { .. } => format!("node {node} asks the other replicas, too"),
        Event::HintsExpired { expired } => format!("node {node} drops {expired} expired hints"),
        Event::TombstonesPurged { keys } => format!("node {node} forgets {keys} tombstones"),
        Event::Dropped { versions, .. } => format!("node {node} drops {} versions", versions.len()),
        Event::SettingsAdopted { epoch } => format!("node {node} goes by epoch {epoch}"),
        Event::ChangeBegan { version, .. } => change(version, "began"),
        Event::ChangeEnded { version } => change(version, "ended"),
        Event::ChangeAborted { version } => change(version, "goes back"),
        Event::ChangeStuck { version, waiting } => {
            change(version, &format!("waits for {}", ids(waiting.clone())))
        }
        Event::TookOver { version, .. } => {
            format!("node {node} leads the change to {version} on")
        }
        Event::ChangeRefused { reason } => {
            format!("refused: {}", refusals::describe_change(reason))
        }
        // Most exchanges find no differences and are not logged.
        Event::ExchangeEnded { with, stats, .. } if stats.differing > 0 => format!(
            "node {node} compares with {}: differing buckets {}, records received {}, sent {}",
            with.0, stats.differing, stats.received, stats.sent
        ),
        _ => return,
    });
}

fn format_outcome(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Stored(answer) => {
            format!("stored{}", responders(&answer.replicas, &answer.fallbacks))
        }
        Outcome::Values(answer) => {
            let responders = responders(&answer.replicas, &answer.fallbacks);
            format!("{}{responders}", format_record(&answer.siblings))
        }
        Outcome::QuorumUnreachable {
            needed,
            answered,
            replicas,
            fallbacks,
            ..
        } => {
            let responders = responders(replicas, fallbacks);
            format!("unreachable: {answered} of {needed} answered{responders}")
        }
        Outcome::Refused(refusal) => format!("refused: {}", refusals::describe_request(*refusal)),
        other => format!("{other:?}"),
    }
}

/// Formats the replicas and fallbacks that responded.
fn responders(replicas: &[NodeId], fallbacks: &[Fallback]) -> String {
    let mut all = Vec::new();
    if !replicas.is_empty() {
        all.push(ids(replicas.to_vec()));
    }
    for fallback in fallbacks {
        all.push(format!("{} for {}", fallback.node.0, fallback.place.0));
    }
    if all.is_empty() {
        return String::new();
    }
    format!(" by {}", all.join(", "))
}

fn format_record(record: &Siblings) -> String {
    let mut values = Vec::new();
    for version in record.versions() {
        values.push(match &version.value {
            Some(value) => String::from_utf8_lossy(value.bytes()).into_owned(),
            None => "(deleted)".to_owned(),
        });
    }
    if values.is_empty() {
        return "nothing".to_owned();
    }
    values.sort();
    values.join(", ")
}

fn ids(mut nodes: Vec<NodeId>) -> String {
    nodes.sort();
    let ids: Vec<_> = nodes.iter().map(|node| node.0.to_string()).collect();
    ids.join(" ")
}

fn put(key: &str, value: &str, context: VersionVector) -> Command {
    Command::Put {
        key: key_of(key),
        context,
        value: value_of(value),
    }
}

fn key_of(text: &str) -> Key {
    Key::new(text.as_bytes()).unwrap_or_else(|_| unreachable!("the parser validated the key"))
}

fn value_of(text: &str) -> Value {
    Value::new(text.as_bytes()).unwrap_or_else(|_| unreachable!("the parser validated the value"))
}
