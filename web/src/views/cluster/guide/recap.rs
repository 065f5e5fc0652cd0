//! Explains what has just happened, whether the guide suggested it or not.

use ringlab::ring::hash::token;
use ringlab_sim::engine::protocol::{Answer, ChangeReport, NodeTable, UndoAction};
use ringlab_sim::lab::protocol::{ActionKind, ContactResult, KeyReplicas, RoundEnd};

use crate::engine::state::EngineState;
use crate::ui::numbers::percent;
use crate::ui::state::{Focus, ViewState};
use crate::ui::text::{brief, list, plural};
use crate::views::cluster::faults::can_heal;
use crate::views::cluster::nodes::model::{name_of, present};
use crate::views::cluster::ring::compared_shares;
use crate::views::cluster::story;
use crate::views::cluster::summary::{balance, change, health};

pub(crate) fn recap(state: &EngineState, view: &ViewState) -> String {
    let (Some(table), frame) = (state.nodes.get(), &state.frame) else {
        return String::new();
    };
    let whereabouts = || frame.user_keys.first().map(|key| whereabouts(key, table));
    let sentences = match (frame.last_action, state.change.get()) {
        _ if view.is_comparing
            && let Some([ring, modulo]) = compared_shares(state) =>
        {
            vec![Some(format!(
                "hash mod n divides a key’s hash by the number of nodes, n, and the remainder picks its node. A new n gives new remainders, so {} of the keys would change primary, against {} on the ring.",
                percent(modulo),
                percent(ring)
            ))]
        }
        (Some(ActionKind::Request), _) => request(state, view),
        (_, Some(report)) if state.transfer.is_some() => vec![Some(underway(report, state))],
        (Some(ActionKind::Layout), Some(report)) => {
            vec![
                Some(changed(report, state, table)),
                moved_key(report, state, table).or_else(whereabouts),
            ]
        }
        (Some(ActionKind::VirtualNodes), _) => {
            let points = state
                .spec
                .get()
                .map_or(1, |spec| spec.settings.virtual_nodes);
            let ring = match points {
                1 => "The ring now has few points and long arcs.".to_owned(),
                _ => format!(
                    "Each node now has several arcs, and its long and short ones tend to cancel out. {}",
                    balance::fullest(table)
                ),
            };
            vec![Some(ring), whereabouts().filter(|_| points == 1)]
        }
        (Some(_), _) if can_heal(frame) || health::has_loss(&frame.health) => vec![
            Some(health::status(table, &frame.health, &frame.impairments)),
            Some(health::impact(&frame.health)),
            (frame.health.hints > 0).then(|| {
                "Each ◆ is a hint: a write that a node keeps for an unreachable replica.".to_owned()
            }),
        ],
        (Some(ActionKind::Fault), _) => {
            vec![
                Some(
                    "Every node is running. A crash stops a node, but spares its disk.".to_owned(),
                ),
                whereabouts(),
            ]
        }
        _ => vec![Some(format!(
            "When keys outgrow one server, several share them. Each key must then be easy to find, and few should move when a server joins. So the {} (dots) and the {}, or nodes, get places on a ring, and each key goes to the next node clockwise, its primary.",
            plural(table.total.keys, "key", "keys"),
            plural(present(table).count() as u64, "server", "servers")
        ))],
    };
    Vec::from_iter(sentences.into_iter().flatten()).join(" ")
}

fn whereabouts(key: &KeyReplicas, table: &NodeTable) -> String {
    let holders = key.replicas.iter().filter(|copy| !copy.versions.is_empty());
    let names = list(holders.map(|copy| name_of(table, copy.node)));
    format!("“{}” is on {names}.", brief(&key.key))
}

fn request(state: &EngineState, view: &ViewState) -> Vec<Option<String>> {
    let unselected = ViewState {
        focus: Focus::Ring,
        is_comparing: false,
        ..view.clone()
    };
    let outcome = story::current(state, &unselected).and_then(|story| story.outcome);
    let round = state
        .frame
        .sequence
        .as_ref()
        .and_then(|sequence| sequence.rounds.last());
    let (Some(round), Some(table), true) = (round, state.nodes.get(), outcome.is_some()) else {
        return vec![Some("The request is waiting for its answer.".to_owned())];
    };
    let counted = round
        .contacts
        .iter()
        .filter(|it| it.result == ContactResult::Counted);
    let answerers = list(counted.map(|contact| name_of(table, contact.node)));
    let is_stored = matches!(
        state.trace.get().and_then(|it| it.answer.as_ref()),
        Some(Answer::Stored { .. })
    );
    let lesson = match (&round.end, &*round.replicas) {
        (Some(RoundEnd::Quorum), _) if !round.faulty.is_empty() => {
            let faulty = list(round.faulty.iter().map(|&(node, _)| name_of(table, node)));
            format!("It did without {faulty}, because the answers of {answerers} were enough.")
        }
        (Some(RoundEnd::Quorum), &[primary]) => format!(
            "The client passed it to the coordinator, which hashed the key and {} {}, the next node on the ring: the key’s primary.",
            if is_stored { "wrote it to" } else { "asked" },
            name_of(table, primary)
        ),
        (Some(RoundEnd::Quorum), _) => {
            format!(
                "The client passed it to the coordinator, which replied once {answerers} had answered."
            )
        }
        _ if state.frame.health.unavailable > 0 => format!(
            "A replica is a node that a key belongs on. In all, {} of reach.",
            plural(state.frame.health.unavailable, "key is out", "keys are out")
        ),
        _ => String::new(),
    };
    vec![outcome, Some(lesson)]
}

fn underway(report: &ChangeReport, state: &EngineState) -> String {
    match &report.deed {
        UndoAction::Add(_, Some(name)) if state.frame.merged.is_empty() => {
            format!("{name} takes over a part of the ring. Only the keys there change primary.")
        }
        UndoAction::Set(..) | UndoAction::Configure if report.to_copy.keys > 0 => {
            "Keys are being copied to further nodes clockwise. The copies gather above the primaries.".to_owned()
        }
        _ => change::cost(report, &state.frame.merged),
    }
}

fn changed(report: &ChangeReport, state: &EngineState, table: &NodeTable) -> String {
    let (replicas, reads, _) = table.effective;
    let cost = change::cost(report, &state.frame.merged);
    match report.deed {
        UndoAction::Set(..) | UndoAction::Configure if replicas > 1 => format!(
            "Each key now belongs on {replicas} nodes, its replicas: the primary and the next ones clockwise. A get waits for {reads} of them, called a quorum."
        ),
        UndoAction::Set(..) | UndoAction::Configure => {
            "Each key now belongs on one node, its primary.".to_owned()
        }
        _ if report.moved.keys == 0 => cost,
        _ if replicas == 1 && report.to_copy.keys <= report.moved.keys => {
            format!("{cost} All other keys stayed where they were.")
        }
        _ => format!("{cost} {}", change::copies(report)),
    }
}

/// Says that the user's key has a new primary, if `report` gave it one.
fn moved_key(report: &ChangeReport, state: &EngineState, table: &NodeTable) -> Option<String> {
    let key = state
        .frame
        .user_keys
        .first()
        .filter(|_| report.moved.keys > 0)?;
    let mut changed = state.ownership.get()?.changed.iter();
    let &(_, from, to) = changed.find(|(range, ..)| range.contains(token(&key.key)))?;
    let [from, to] = [from, to].map(|node| name_of(table, node));
    Some(format!(
        "The primary of “{}” was {from}, and is now {to}.",
        brief(&key.key)
    ))
}
