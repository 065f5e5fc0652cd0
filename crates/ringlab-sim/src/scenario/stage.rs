//! The world in which a scenario plays: does its steps and says what is seen.

use std::time::Duration;

use ringlab::ring::{NodeId, NodeSpec, Weight};
use ringlab::sorted::{SortedMap, SortedSet, sort};
use ringlab::store::model::health::Health;
use ringlab::store::model::pair::{Key, Value};
use ringlab::store::model::quorum::Fallback;
use ringlab::store::model::version::{Siblings, VersionVector};
use ringlab::store::protocol::layout::MembershipChange;
use ringlab::store::protocol::message::{Command, Event, Outcome, RequestId};

use super::{Doing, Setup, User};
use crate::world::cluster::{Cluster, Node, Sight};
use crate::world::network::{Trouble, Ways};
use crate::world::origin::{ring_of, spec, steady};

/// Users of a scenario.
pub(super) const USERS: usize = 10;
/// How long a request is waited for.
const PATIENCE: Duration = Duration::from_secs(3);
/// What happened in this time is looked at together.
const LOOKED_AT_AFTER: Duration = Duration::from_secs(60);

pub(super) struct Stage {
    cluster: Cluster,
    contexts: SortedMap<(User, Key), VersionVector>,
    requests: u64,
    troubles: u32,
}

impl Stage {
    pub(super) fn new(setup: &Setup) -> Self {
        let ring = ring_of(setup.nodes, setup.virtual_nodes);
        Self {
            cluster: steady(ring, setup.settings),
            contexts: SortedMap::new(),
            requests: 0,
            troubles: 0,
        }
    }

    /// Does a step; what is seen of it, in lines.
    pub(super) fn take(&mut self, doing: &Doing) -> Vec<String> {
        match doing {
            Doing::Get(user, key, node) => {
                let key = key_of(key);
                self.request(*user, *node, Command::Get { key })
            }
            Doing::Put(user, key, value, node) => {
                let context = self.context(*user, &key_of(key));
                self.request(*user, *node, put(key, value, context))
            }
            Doing::Blind(user, key, value, node) => {
                let put = put(key, value, VersionVector::default());
                self.request(*user, *node, put)
            }
            Doing::Delete(user, key, node) => {
                let key = key_of(key);
                let context = self.context(*user, &key);
                self.request(*user, *node, Command::Delete { key, context })
            }
            Doing::Fill(keys, node) => self.fill(*keys, *node),
            Doing::Flood(keys, node) => self.flood(*keys, *node),
            Doing::Run(span) => self.run(*span),
            Doing::Add(..)
            | Doing::Remove(..)
            | Doing::Replace(..)
            | Doing::Withdraw(..)
            | Doing::TakeOver(..)
            | Doing::Set(..) => self.change(doing),
            Doing::Disk(node) => self.disk(*node),
            Doing::Show(key) => {
                let key = key_of(key);
                self.nodes(&|node| {
                    let cell = node.cell(&key).filter(|cell| !cell.is_empty())?;
                    Some(format!("has {}", cell_line(&cell)))
                })
            }
            Doing::Hints => self.nodes(&|node| {
                let hints = node.hints();
                (hints > 0).then(|| format!("keeps {hints}"))
            }),
            Doing::Beliefs => self.nodes(&|node| self.beliefs(node)),
            Doing::OnRing => self.nodes(&|node| {
                let nodes = node.layout()?.reads().nodes().map(|node| node.id);
                Some(format!("reads by {}", ids(nodes.collect())))
            }),
            fault => {
                self.fault(fault);
                Vec::new()
            }
        }
    }

    fn fault(&mut self, fault: &Doing) {
        self.troubles += 1;
        let now = self.cluster.now();
        let ways = Ways::BetweenNodes;
        let trouble = match fault {
            Doing::Pause(node) => return self.cluster.pause(*node),
            Doing::Resume(node) => return self.cluster.resume(*node),
            Doing::Crash(node) => return self.cluster.crash(*node),
            Doing::Restart(node) => {
                return self
                    .cluster
                    .restart(*node)
                    .unwrap_or_else(|_| unreachable!("no disk goes wrong"));
            }
            Doing::Wipe(node) => return self.cluster.wipe(*node),
            Doing::Heal => return self.cluster.network_mut().heal(),
            Doing::Skew(node, millis) => {
                return self
                    .cluster
                    .set_clock(*node, |clock| clock.jump(now, millis * 1_000));
            }
            Doing::Partition(parts) => Trouble::Cuts(cuts(parts)),
            Doing::Cut(from, to) => Trouble::Cuts([(*from, *to)].into()),
            Doing::Double(one_in) => Trouble::Doubles {
                ways,
                one_in: *one_in,
            },
            Doing::Lose(one_in) => Trouble::Loses {
                ways,
                one_in: *one_in,
            },
            Doing::Slow(node, times) => Trouble::Slows {
                ways: Ways::Of(crate::world::network::End::Node(*node)),
                times: *times,
            },
            _ => return,
        };
        self.cluster.network_mut().begins(self.troubles, trouble);
    }

    /// Writes keys 1, 2, 3 and so on; tells how many are stored.
    fn fill(&mut self, keys: u32, node: NodeId) -> Vec<String> {
        let (mut lines, mut stored) = (Vec::new(), 0);
        for key in 1..=keys {
            let key = key.to_string();
            let put = put(&key, &key, VersionVector::default());
            let outcome = self.ask(0, node, put, &mut lines);
            stored += u32::from(matches!(outcome, Outcome::Stored(_)));
        }
        lines.push(format!("{stored} stored"));
        lines
    }

    /// Writes the same keys all at once; tells how the requests ended, in the order of the answers.
    fn flood(&mut self, keys: u32, node: NodeId) -> Vec<String> {
        let first = self.requests;
        for key in 1..=keys {
            let key = key.to_string();
            self.send(node, put(&key, &key, VersionVector::default()));
        }
        self.cluster.run(PATIENCE);
        let (mut lines, mut ends) = (Vec::new(), Vec::new());
        for sight in self.cluster.take_sights() {
            match sight {
                Sight::Told(id, Outcome::Stored(_)) if id.number >= first => {
                    ends.push("stored".to_owned());
                }
                Sight::Told(id, outcome) if id.number >= first => ends.push(outcome_line(&outcome)),
                sight => tell(&sight, &mut lines),
            }
        }
        ends.resize(keys as usize, outcome_line(&Outcome::NoAnswer));
        for alike in ends.chunk_by(|one, next| one == next) {
            lines.push(format!("{} {}", alike.len(), alike[0]));
        }
        lines
    }

    fn request(&mut self, user: User, node: NodeId, command: Command) -> Vec<String> {
        let mut lines = Vec::new();
        let outcome = self.ask(user, node, command, &mut lines);
        lines.push(outcome_line(&outcome));
        lines
    }

    /// What comes of a request; `lines` gets what else happens until then.
    fn ask(
        &mut self,
        user: User,
        node: NodeId,
        command: Command,
        lines: &mut Vec<String>,
    ) -> Outcome {
        let key = command.key().clone();
        let id = self.send(node, command);
        let until = self.cluster.now() + PATIENCE;
        loop {
            for sight in self.cluster.take_sights() {
                match sight {
                    Sight::Told(told, outcome) if told == id => {
                        if let Outcome::Values(answer) | Outcome::Stored(answer) = &outcome {
                            let context = answer.siblings.context();
                            self.contexts.insert((user, key), context);
                        }
                        return outcome;
                    }
                    sight => tell(&sight, lines),
                }
            }
            if !self.cluster.step(until) {
                self.cluster.give_up(id);
                return Outcome::NoAnswer;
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

    /// Lets time pass; of all that happens then, what a person would want to be told.
    fn run(&mut self, span: Duration) -> Vec<String> {
        let mut lines = Vec::new();
        let end = self.cluster.now() + span;
        while self.cluster.now() < end {
            // All that happens is kept until it is looked at.
            let left = end.since(self.cluster.now());
            self.cluster.run(left.min(LOOKED_AT_AFTER));
            for sight in self.cluster.take_sights() {
                tell(&sight, &mut lines);
            }
        }
        lines
    }

    /// What an operator does, and what comes of it at once.
    fn change(&mut self, wanted: &Doing) -> Vec<String> {
        let mut change = MembershipChange::default();
        match wanted {
            Doing::Add(node, asked) => {
                change.add = vec![spec(node.0, Weight::ONE)];
                self.cluster.admin(*asked, change);
            }
            Doing::Remove(node, asked) => {
                change.remove = vec![*node];
                self.cluster.admin(*asked, change);
            }
            Doing::Replace(lost, by, asked) => {
                let name = spec(lost.0, Weight::ONE).name;
                let by = NodeSpec {
                    name,
                    ..spec(by.0, Weight::ONE)
                };
                self.cluster.replace(*asked, *lost, by);
            }
            Doing::Withdraw(asked, lost) => self.cluster.withdraw(*asked, lost),
            Doing::TakeOver(asked, lost) => self.cluster.take_over(*asked, lost),
            Doing::Set(setting, value, asked) => self.cluster.choose(*asked, &[(*setting, *value)]),
            _ => {}
        }
        self.run(Duration::from_millis(10))
    }

    fn disk(&self, node: NodeId) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(disk) = self.cluster.disk(node) {
            let mut disk = disk.borrow_mut();
            for (name, bytes) in disk.files() {
                lines.push(format!("{name}: {bytes} bytes"));
            }
            lines.push(format!("read {} times", disk.take_reads()));
        }
        lines
    }

    /// What is seen of each node where there is anything to see.
    fn nodes(&self, see: &dyn Fn(&Node) -> Option<String>) -> Vec<String> {
        let mut lines = Vec::new();
        for node in self.cluster.nodes() {
            if let Some(seen) = see(node) {
                lines.push(format!("node {} {seen}", node.id().0));
            }
        }
        if lines.is_empty() {
            lines.push("none".to_owned());
        }
        lines
    }

    /// Whom a node believes not to be up.
    fn beliefs(&self, node: &Node) -> Option<String> {
        let mut beliefs = Vec::new();
        for other in self.cluster.nodes().map(Node::id) {
            let word = match node.health(other) {
                Health::Up => continue,
                Health::Suspect => "suspect",
                Health::Down => "down",
            };
            beliefs.push(format!("{} for {word}", other.0));
        }
        (!beliefs.is_empty()).then(|| format!("takes {}", joined(&beliefs, ", ")))
    }

    fn context(&self, user: User, key: &Key) -> VersionVector {
        let context = self.contexts.get(&(user, key.clone()));
        context.cloned().unwrap_or_default()
    }
}

fn cuts(parts: &[Vec<NodeId>]) -> SortedSet<(NodeId, NodeId)> {
    let mut cuts = SortedSet::new();
    for (place, part) in parts.iter().enumerate() {
        for (_, other) in parts.iter().enumerate().filter(|(it, _)| *it != place) {
            for &from in part {
                for &to in other {
                    cuts.insert((from, to));
                }
            }
        }
    }
    cuts
}

/// Adds what a person would want to be told of what happened, if anything.
fn tell(sight: &Sight, lines: &mut Vec<String>) {
    let Sight::Event(NodeId(node), event) = sight else {
        return;
    };
    let change = |version: &u64, what: &str| format!("the change to {version} {what}");
    lines.push(match event {
        Event::Down { node: down, by } if by.0 == *node => {
            format!("node {node} takes {} for down", down.0)
        }
        Event::Hedged { .. } => format!("node {node} asks the other replicas, too"),
        Event::HintsExpired { expired } => format!("node {node} drops {expired} expired hints"),
        Event::TombstonesForgotten { keys } => format!("node {node} forgets {keys} tombstones"),
        Event::Dropped { versions, .. } => format!("node {node} drops {} versions", versions.len()),
        Event::SettingsAdopted { epoch } => format!("node {node} goes by epoch {epoch}"),
        Event::ChangeBegan { version, .. } => change(version, "began"),
        Event::ChangeEnded { version } => change(version, "ended"),
        Event::ChangeWithdrawn { version } => change(version, "goes back"),
        Event::ChangeStuck { version, waiting } => {
            change(version, &format!("waits for {}", ids(waiting.clone())))
        }
        Event::TookOver { version, .. } => {
            format!("node {node} leads the change to {version} on")
        }
        Event::ChangeRefused { reason } => format!("refused: {reason}"),
        // Most comparisons find nothing.
        Event::ExchangeEnded { with, tally, .. } if tally.differing > 0 => format!(
            "node {node} compares with {}: differing buckets {}, cells received {}, sent {}",
            with.0, tally.differing, tally.received, tally.sent
        ),
        _ => return,
    });
}

fn outcome_line(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Stored(answer) => format!("stored{}", by(&answer.replicas, &answer.fallbacks)),
        Outcome::Values(answer) => {
            let by = by(&answer.replicas, &answer.fallbacks);
            format!("{}{by}", cell_line(&answer.siblings))
        }
        Outcome::QuorumUnreachable {
            needed,
            answered,
            replicas,
            fallbacks,
        } => {
            let by = by(replicas, fallbacks);
            format!("unreachable: {answered} of {needed} answered{by}")
        }
        Outcome::Refused(refusal) => format!("refused: {refusal}"),
        Outcome::NoAnswer => "no answer".to_owned(),
    }
}

/// Who answered, and who in whose place.
fn by(replicas: &[NodeId], fallbacks: &[Fallback]) -> String {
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
    format!(" by {}", joined(&all, ", "))
}

fn cell_line(cell: &Siblings) -> String {
    let mut values = Vec::new();
    for version in cell.versions() {
        values.push(match &version.value {
            Some(value) => String::from_utf8_lossy(value.bytes()).into_owned(),
            None => "(deleted)".to_owned(),
        });
    }
    if values.is_empty() {
        return "nothing".to_owned();
    }
    sort(&mut values);
    joined(&values, ", ")
}

fn ids(mut nodes: Vec<NodeId>) -> String {
    sort(&mut nodes);
    let mut ids = Vec::new();
    for node in nodes {
        ids.push(node.0.to_string());
    }
    joined(&ids, " ")
}

/// The standard library's `join` is a kilobyte in a browser.
fn joined(texts: &[String], between: &str) -> String {
    let mut all = String::new();
    for (number, text) in texts.iter().enumerate() {
        if number > 0 {
            all.push_str(between);
        }
        all.push_str(text);
    }
    all
}

fn put(key: &str, value: &str, context: VersionVector) -> Command {
    Command::Put {
        key: key_of(key),
        context,
        value: value_of(value),
    }
}

fn key_of(text: &str) -> Key {
    Key::new(text.as_bytes()).unwrap_or_else(|_| unreachable!("a word is a key"))
}

fn value_of(text: &str) -> Value {
    Value::new(text.as_bytes()).unwrap_or_else(|_| unreachable!("a word is a value"))
}
