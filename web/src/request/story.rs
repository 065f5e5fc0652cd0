//! Tells a request as a few steps, each with one sentence and the messages that it describes.

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_sim::internal::engine::protocol::{Condition, Request};
use ringlab_sim::internal::lab::protocol::{
    Contact, ContactPurpose, ContactResult, Round, RoundEnd, Sequence,
};

use crate::engine::nodes::Names;
use crate::format::text::{brief, list};

/// The index of the step that hashes the key. The walk follows it.
pub(crate) const HASH_STEP: usize = 2;
/// The name of a sender who is the reader.
pub(crate) const YOU: &str = "You";

/// What a user asked for.
pub(crate) struct Order {
    pub user: String,
    /// Such as `put`.
    pub verb: &'static str,
    pub is_write: bool,
    pub key: String,
    /// The value of a put.
    pub value: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Story {
    /// Tells the requests of a run apart.
    pub id: u64,
    pub user: String,
    pub key: String,
    pub token: Token,
    pub rounds: Vec<Round>,
    /// Whether the ring has changed since the request, whose last step is drawn on the present.
    pub is_outdated: bool,
    pub steps: Vec<Step>,
    /// The result and its reason, once the request has ended.
    pub outcome: Option<String>,
    /// The index of the step in which the answers reach the coordinator, and of the one in which its
    /// reply reaches the user.
    pub counting: Option<usize>,
    pub reply: Option<usize>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Step {
    pub text: String,
    pub hops: Vec<Hop>,
    /// The index of the round that it belongs to.
    pub round: usize,
    /// The nodes that store a version in this step.
    pub written: Vec<NodeId>,
}

/// One arrow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Hop {
    pub from: Stop,
    pub to: Stop,
    pub kind: HopKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    User,
    Client,
    Coordinator,
    /// The key's position on the ring.
    Key,
    Node(NodeId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HopKind {
    Request,
    Reply,
    /// A reply that reports a failure.
    Failure,
    /// A message that gets no answer.
    Lost,
    /// A lookup, or a read and its replies. It is drawn only during its step.
    Aside,
}

impl Order {
    pub(crate) fn new(user: &str, request: &Request) -> Self {
        let (verb, value) = match request {
            Request::Get { .. } => ("get", None),
            Request::Put { value, .. } => ("put", Some(brief(value))),
            Request::Delete { .. } => ("delete", None),
        };
        Self {
            user: user.to_owned(),
            verb,
            is_write: verb != "get",
            key: brief(request.key()),
            value,
        }
    }
}

impl Story {
    /// Returns `None` until a coordinator has received the request.
    pub(crate) fn new(order: &Order, sequence: &Sequence, name: Names<'_>) -> Option<Self> {
        let round = sequence.rounds.last()?;
        let is_reading_first = order.is_write && !round.is_write;
        let has_read = is_reading_first && round.end == Some(RoundEnd::Quorum);
        let read = (sequence.rounds.first())
            .filter(|read| order.is_write && !read.is_write && (round.is_write || has_read));
        let mut steps = opening(order, read.unwrap_or(round), name);
        if let Some(read) = read {
            let nodes = read.contacts.iter().map(|contact| contact.node);
            steps.push(step(
                "The key is read first, to find the value that this write replaces.",
                nodes.map(|node| hop(Stop::Coordinator, Stop::Node(node), HopKind::Aside)),
            ));
        }
        let steps_of_read = read.map_or(0, |_| steps.len());
        if read.is_some_and(|read| read.replicas != round.replicas) {
            let replicas = list(round.replicas.iter().map(|&node| name(node)));
            let text =
                format!("Meanwhile the transfer is complete, and the key belongs on {replicas}.");
            steps.push(step(&text, []));
        }
        let (mut outcome, mut counting, mut reply) = (None, None, None);
        if !has_read {
            steps.extend(messages(round, is_reading_first, name));
            counting = Some(steps.len());
            steps.extend(answers(round, name));
            if let Some(end) = &round.end {
                let (text, kind) = conclusion(order, sequence, round, end, name);
                let back = [
                    (Stop::Coordinator, Stop::Client),
                    (Stop::Client, Stop::User),
                ];
                reply = Some(steps.len());
                steps.push(step(&text, back.map(|(from, to)| hop(from, to, kind))));
                outcome = Some(text);
            }
            steps.extend(repairs(round, name));
        }
        for step in &mut steps[steps_of_read..] {
            step.round = sequence.rounds.len() - 1;
        }
        Some(Self {
            id: sequence.id,
            user: order.user.clone(),
            key: order.key.clone(),
            token: round.token,
            rounds: sequence.rounds.clone(),
            is_outdated: false,
            steps,
            outcome,
            counting,
            reply,
        })
    }
}

const fn hop(from: Stop, to: Stop, kind: HopKind) -> Hop {
    Hop { from, to, kind }
}

fn step(text: &str, hops: impl IntoIterator<Item = Hop>) -> Step {
    Step {
        text: text.to_owned(),
        hops: hops.into_iter().collect(),
        round: 0,
        written: Vec::new(),
    }
}

fn opening(order: &Order, round: &Round, name: Names<'_>) -> Vec<Step> {
    let Order {
        user, verb, key, ..
    } = order;
    let asks = if user == YOU { "ask" } else { "asks" };
    let value = order.value.as_ref().map(|value| format!(" = “{value}”"));
    let value = value.unwrap_or_default();
    vec![
        step(
            &format!("{user} {asks} the client, a library in the app, to {verb} “{key}”{value}."),
            [hop(Stop::User, Stop::Client, HopKind::Request)],
        ),
        step(
            "The client sends it to the coordinator, the server that runs the request.",
            [hop(Stop::Client, Stop::Coordinator, HopKind::Request)],
        ),
        step(
            &format!("The coordinator hashes “{key}”, which turns it into a position on the ring."),
            [hop(Stop::Coordinator, Stop::Key, HopKind::Aside)],
        ),
        step(&walk(round, name), []),
    ]
}

/// Says where the walk from the key ends, and during a change why that is not where the new ring leads.
fn walk(round: &Round, name: Names<'_>) -> String {
    let names = |nodes: &[NodeId]| list(nodes.iter().map(|&node| name(node)));
    let (replicas, count) = (names(&round.replicas), round.replicas.len());
    if round.former_points.is_empty() {
        return match count {
            1 => format!(
                "It walks clockwise to the next node, {replicas}, which is the key’s primary."
            ),
            _ => format!("It walks clockwise to {count} nodes, the key’s replicas: {replicas}."),
        };
    }
    let cause = match round.joining.len() {
        0 => "A change is in progress".to_owned(),
        1 => format!("{} is still joining", names(&round.joining)),
        nodes => format!("{nodes} nodes are still joining"),
    };
    let owners = match count {
        1 => "owner serves",
        _ => "owners serve",
    };
    format!(
        "It walks clockwise to {replicas}. {cause}, so the old {owners} the key until the transfer is complete."
    )
}

/// Returns a step for each wave of messages to the nodes.
fn messages(round: &Round, is_reading_first: bool, name: Names<'_>) -> Vec<Step> {
    let is_same_wave = |one: &Contact, other: &Contact| match (one.purpose, other.purpose) {
        (ContactPurpose::Fallback(_), ContactPurpose::Fallback(_)) => true,
        (ContactPurpose::Write, _) => false,
        (one, other) => one == other,
    };
    let describe = |wave: &[Contact]| {
        let nodes = list(wave.iter().map(|contact| name(contact.node)));
        let mut text = match wave[0].purpose {
            ContactPurpose::Read if is_reading_first => {
                format!("A write begins with a read, so it asks {nodes} for the key.")
            }
            ContactPurpose::Read => format!("It asks {nodes} for the value."),
            ContactPurpose::Write if round.replicas.len() == 1 => {
                format!("It sends the write to {nodes}.")
            }
            ContactPurpose::Write => format!("It sends the write to {nodes}, to get a version."),
            ContactPurpose::Replicate => format!("It then copies that version to {nodes}."),
            ContactPurpose::Fallback(_) => {
                format!("Answers are overdue, so it also tries {nodes}.")
            }
            _ => return None,
        };
        let is_new_owner = |it: &Contact| !round.replicas.contains(&it.node);
        if wave[0].purpose == ContactPurpose::Replicate && wave.iter().any(is_new_owner) {
            text += " During a change, a write goes to both the old and the new owners.";
        }
        let faulty = faults(round, |node| wave.iter().any(|it| it.node == node), name);
        text.extend(faulty.map(|faulty| format!(" But {faulty}.")));
        let hops = wave.iter().map(|contact| {
            let kind = match contact.result {
                ContactResult::Lost => HopKind::Lost,
                _ => HopKind::Request,
            };
            hop(Stop::Coordinator, Stop::Node(contact.node), kind)
        });
        // A single node stores the write in the step of its answer.
        let written = wave
            .iter()
            .filter(|_| round.is_write && round.contacts.len() > 1)
            .map(|contact| contact.node);
        Some(Step {
            written: written.collect(),
            ..step(&text, hops)
        })
    };
    let waves = round.contacts.chunk_by(is_same_wave);
    waves.filter_map(describe).collect()
}

/// Returns the distinct nodes whose contacts are `wanted`, without those that were only repaired.
fn nodes_with(round: &Round, wanted: impl Fn(ContactResult) -> bool) -> Vec<NodeId> {
    let mut nodes = Vec::new();
    for contact in &round.contacts {
        let is_new = contact.purpose != ContactPurpose::Repair && !nodes.contains(&contact.node);
        if is_new && wanted(contact.result) {
            nodes.push(contact.node);
        }
    }
    nodes
}

fn answers(round: &Round, name: Names<'_>) -> Option<Step> {
    let asked = nodes_with(round, |_| true);
    let [counted, late] = [ContactResult::Counted, ContactResult::Late]
        .map(|wanted| nodes_with(round, |result| result == wanted));
    let names = |nodes: &[NodeId]| list(nodes.iter().map(|&node| name(node)));
    let tally = format!("{} of {} answered", counted.len(), asked.len());
    let mut text = match (&round.end, &*asked) {
        (_, []) | (Some(RoundEnd::Refused(_)), _) => return None,
        (None, _) => format!("{tally} so far, and the coordinator waits."),
        (Some(RoundEnd::Quorum), &[only]) if round.is_write => {
            format!("{} writes it to its disk, and answers.", name(only))
        }
        (Some(RoundEnd::Quorum), &[only]) => format!("{} answers.", name(only)),
        (Some(RoundEnd::Quorum), _) => format!("{tally}, which is a quorum: enough to go on."),
        (_, &[only]) if counted.is_empty() => format!("No answer comes from {}.", name(only)),
        _ => format!("{tally} in time, which is too few."),
    };
    if !late.is_empty() && asked.len() > 1 {
        text += &format!(" {} answered later.", names(&late));
    }
    let replies = counted.iter().chain(&late);
    let hops = replies.map(|&node| hop(Stop::Node(node), Stop::Coordinator, HopKind::Reply));
    Some(Step {
        written: if round.is_write { asked } else { Vec::new() },
        ..step(&text, hops)
    })
}

fn repairs(round: &Round, name: Names<'_>) -> Option<Step> {
    let contacts = round.contacts.iter();
    let stale = contacts.filter(|contact| contact.purpose == ContactPurpose::Repair);
    let nodes = list(stale.clone().map(|contact| name(contact.node)));
    (!nodes.is_empty()).then(|| {
        step(
            &format!("The coordinator also sends {nodes} what was missing there: a read repair."),
            stale.map(|it| hop(Stop::Coordinator, Stop::Node(it.node), HopKind::Request)),
        )
    })
}

fn conclusion(
    Order { verb, key, .. }: &Order,
    sequence: &Sequence,
    round: &Round,
    end: &RoundEnd,
    name: Names<'_>,
) -> (String, HopKind) {
    let faulty = faults(round, |_| true, name);
    let undetected = faults(round, |node| round.undetected == Some(node), name);
    let writers = nodes_with(round, |it| it == ContactResult::Counted);
    let has_no_version = round.is_write && writers.is_empty();
    let is_faulty = |contact: &Contact| round.faulty.iter().any(|it| it.0 == contact.node);
    let is_issuer_faulty = round.contacts.last().is_some_and(is_faulty);
    let reason = match (end, faulty) {
        (RoundEnd::Quorum, _) => {
            let values = sequence.versions.iter();
            let values: Vec<_> = values.filter_map(|it| it.value.as_deref()).collect();
            let quoted = list(values.iter().map(|value| format!("“{}”", brief(value))));
            let text = match values.len() {
                0 if round.is_write => format!("“{key}” is deleted"),
                0 => format!("“{key}” was not found"),
                1 if round.is_write && *verb != "delete" => format!("“{key}” is stored"),
                1 => format!("“{key}” is {quoted}"),
                count => format!("“{key}” has {count} concurrent values, called siblings"),
            };
            return (format!("The {verb} succeeded: {text}."), HopKind::Reply);
        }
        (RoundEnd::Refused(reason), _) => reason.clone(),
        (RoundEnd::KnownDown, Some(faulty)) => {
            format!("{faulty}, and the coordinator knew better than to try")
        }
        (RoundEnd::KnownDown, None) => {
            "the coordinator has not yet heard that enough replicas are back".to_owned()
        }
        _ if has_no_version && let Some(fault) = undetected => format!(
            "gossip had not yet detected that {fault}, so that node was asked for the write’s version. \
             Try again in a few seconds"
        ),
        (_, Some(faulty)) if round.replicas.len() == 1 && round.faulty.len() == 1 => {
            format!("the key has only one replica, and {faulty}")
        }
        _ if has_no_version && !is_issuer_faulty => {
            "the replica that it tried first did not confirm it. Try again".to_owned()
        }
        (_, Some(faulty)) if let Some(silent) = also_missed(round, name) => {
            format!(
                "it needed {}, but {faulty}, and none came from {silent} in time",
                needed(round)
            )
        }
        (_, Some(faulty)) => format!("it needed {}, and {faulty}", needed(round)),
        (_, None) => format!("it needed {}, and got too few in time", needed(round)),
    };
    let mut text = format!("The {verb} failed: {reason}.");
    if round.is_write && !writers.is_empty() {
        let writers = list(writers.into_iter().map(name));
        text += &format!(" The write stays on {writers}.");
    }
    (text, HopKind::Failure)
}

/// Names the nodes that are well but gave no answer in time, if their answers would have made a quorum.
/// The faults of the others then do not explain a failure.
fn also_missed(round: &Round, name: Names<'_>) -> Option<String> {
    let counted = nodes_with(round, |it| it == ContactResult::Counted);
    let mut silent = nodes_with(round, |it| it != ContactResult::Declined);
    silent.retain(|node| !counted.contains(node) && round.faulty.iter().all(|it| it.0 != *node));
    (!silent.is_empty() && counted.len() + silent.len() >= round.needed as usize)
        .then(|| list(silent.into_iter().map(name)))
}

fn needed(round: &Round) -> String {
    crate::format::text::plural(round.needed.into(), "answer", "answers")
}

/// Returns a clause about the faults of the nodes that are `wanted`, if they have any.
fn faults(round: &Round, wanted: impl Fn(NodeId) -> bool, name: Names<'_>) -> Option<String> {
    let faulty = round.faulty.iter().filter(|&&(node, _)| wanted(node));
    let clauses = faulty.map(|&(node, condition)| {
        let state = match condition {
            Condition::Apart => "cut off",
            Condition::Paused => "paused",
            Condition::Blank => "refilling",
            _ => "down",
        };
        format!("{} is {state}", name(node))
    });
    Some(list(clauses)).filter(|text| !text.is_empty())
}
