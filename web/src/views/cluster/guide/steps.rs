//! Chooses the next step from what the user has seen and from the state of the cluster.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{
    Answer, Command, Condition, Fault, NewNode, Request, Setting, UndoAction, User,
};
use ringlab_sim::lab::protocol::{ActionKind, KeyReplicas};

use crate::engine::state::EngineState;
use crate::ui::state::{Action, ViewState};
use crate::ui::text::brief;
use crate::views::cluster::faults::{can_heal, is_stopped};
use crate::views::cluster::nodes::model::{name_of, present};
use crate::views::cluster::ring::compared_shares;
use crate::views::learn::challenges;

/// The number of virtual nodes that the guide suggests.
const VIRTUAL_NODES: u32 = 64;
/// The most virtual nodes per node with which a key's way round the ring can be followed.
const READABLE_MAX: u32 = 4;
const COPIES: u32 = 3;

// The topics. Links store these bits.
const JOIN: u8 = 1;
const MODULO: u8 = 2;
const SPREAD: u8 = 4;
const OUTAGE: u8 = 8;
const SURVIVAL: u8 = 16;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Deed {
    Command(Command),
    /// A request, which the picture then shows.
    Request(Command),
    Show(Action),
}

#[derive(Debug, Default)]
pub(crate) struct Step {
    /// Why to take it.
    pub advice: String,
    /// The label of its button, and what that does.
    pub button: Option<(String, Vec<Deed>)>,
}

impl Step {
    fn new(advice: &str, label: impl Into<String>, deeds: impl Into<Vec<Deed>>) -> Self {
        Self {
            advice: advice.to_owned(),
            button: Some((label.into(), deeds.into())),
        }
    }

    /// Returns whether its button does something that satisfies `is_wanted`.
    pub(crate) fn offers(&self, is_wanted: impl Fn(&Deed) -> bool) -> bool {
        self.button
            .iter()
            .flat_map(|(_, deeds)| deeds)
            .any(is_wanted)
    }
}

/// Returns the command that keeps `copies` copies of each key, with majority quorums.
pub(crate) fn keep_copies(copies: u32) -> Command {
    let (n, majority) = (u64::from(copies), u64::from(copies / 2 + 1));
    Command::Set(vec![
        (Setting::N, n),
        (Setting::R, majority),
        (Setting::W, majority),
    ])
}

/// Returns the topics that are on show now, whether through the guide or not.
pub(crate) fn seen(state: &EngineState, view: &ViewState) -> u8 {
    let has_joined = state
        .change
        .get()
        .is_some_and(|it| matches!(it.deed, UndoAction::Add(..)));
    let is_spread = state
        .spec
        .get()
        .is_some_and(|spec| spec.settings.virtual_nodes >= VIRTUAL_NODES);
    let mut rounds = state
        .frame
        .sequence
        .iter()
        .flat_map(|sequence| &sequence.rounds);
    let met_fault = rounds.any(|round| !round.faulty.is_empty());
    let answer = state
        .trace
        .get()
        .and_then(|trace| trace.answer.as_ref())
        .filter(|_| met_fault);
    let has_survived = matches!(answer, Some(Answer::Values(values)) if !values.is_empty());
    let topics = [
        (JOIN, has_joined),
        (MODULO, view.is_comparing),
        (SPREAD, is_spread),
        (OUTAGE, answer.is_some()),
        (SURVIVAL, has_survived),
    ];
    topics
        .iter()
        .map(|&(topic, is_seen)| topic * u8::from(is_seen))
        .sum()
}

/// Returns the next step, or `None` without a cluster.
pub(crate) fn next(state: &EngineState, view: &ViewState) -> Option<Step> {
    let (table, spec) = (state.nodes.get()?, state.spec.get()?);
    let seen = view.guide | seen(state, view);
    let lacks = |topic: u8| seen & topic == 0;
    let (replicas, reads, writes) = table.effective;
    let nodes = present(table).filter(|row| row.fair > 0.0).count() as u32;
    if state.transfer.is_some() {
        return Some(Step::default());
    }
    if can_heal(&state.frame) {
        return Some(recover(state, lacks(SURVIVAL)));
    }
    let Some(key) = state.frame.user_keys.first() else {
        let advice = "Store a value of your own: press Put, below.".to_owned();
        return Some(Step {
            advice,
            button: None,
        });
    };
    let crash = |advice: &str| {
        let node = key.replicas.first().map_or(NodeId(0), |copy| copy.node);
        let label = format!(
            "Crash {}, then get “{}”",
            name_of(table, node),
            brief(&key.key)
        );
        Step::new(
            advice,
            label,
            [Deed::Command(Command::Fault(Fault::Crash(node))), get(key)],
        )
    };
    let add = |advice| {
        Step::new(
            advice,
            "Add a node",
            [Deed::Command(Command::Add(vec![NewNode::default()]))],
        )
    };
    let points = |count| [Deed::Command(Command::VirtualNodes(count))];
    Some(if lacks(JOIN) {
        add("Now the cluster grows. How many keys have to move?")
    } else if lacks(MODULO) && compared_shares(state).is_some() {
        let advice = "Is that few? Compare it with the obvious way to share out keys.";
        Step::new(
            advice,
            "Compare with hash mod n",
            [Deed::Show(Action::Compare(true))],
        )
    } else if lacks(SPREAD) {
        let advice = "But a few points cut a ring unevenly. Give each node many points, called virtual nodes.";
        Step::new(
            advice,
            format!("Use {VIRTUAL_NODES} virtual nodes"),
            points(VIRTUAL_NODES),
        )
    } else if lacks(SURVIVAL) && spec.settings.virtual_nodes > READABLE_MAX {
        let advice =
            "Real clusters run like this. Failures are easier to follow on the plain ring.";
        Step::new(advice, "Back to 1 point per node", points(1))
    } else if lacks(OUTAGE) && replicas == 1 {
        crash("Machines fail. What becomes of your key when its node does?")
    } else if lacks(SURVIVAL) && nodes < COPIES {
        add("Three copies of each key need three nodes.")
    } else if lacks(SURVIVAL) && replicas <= reads.max(writes) {
        let advice = "One failure should not take keys away. Keep each key on three nodes.";
        Step::new(
            advice,
            format!("Keep {COPIES} copies"),
            [Deed::Command(keep_copies(COPIES))],
        )
    } else if lacks(SURVIVAL) {
        crash("Try the failure again.")
    } else {
        let advice =
            "That is the tour. Select any node to break it in other ways, or take on a challenge.";
        Step::new(
            advice,
            "Try a challenge",
            [Deed::Show(Action::Navigate(challenges::route()))],
        )
    })
}

fn get(key: &KeyReplicas) -> Deed {
    Deed::Request(Command::Request(
        User::default(),
        Request::Get {
            key: key.key.clone(),
        },
    ))
}

/// Suggests a get of a key that the fault affects, and then the repair.
fn recover(state: &EngineState, is_learning: bool) -> Step {
    let frame = &state.frame;
    let is_affected = |key: &&KeyReplicas| {
        key.replicas
            .iter()
            .any(|it| it.condition != Condition::Well)
    };
    if let Some(key) = frame.user_keys.first().filter(is_affected)
        && is_learning
        && frame.last_action != Some(ActionKind::Request)
    {
        return Step::new(
            "Can your key still be read?",
            format!("Get “{}”", brief(&key.key)),
            [get(key)],
        );
    }
    let stopped = state
        .nodes
        .get()
        .and_then(|table| present(table).find(|row| is_stopped(row)));
    let label = match stopped.filter(|_| frame.health.down.len() == 1) {
        Some(row) => format!("Restart {}", row.name),
        None => "Heal all".to_owned(),
    };
    Step::new("", label, [Deed::Command(Command::Fault(Fault::Heal))])
}
