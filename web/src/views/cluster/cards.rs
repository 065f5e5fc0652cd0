//! Says what each node's disk holds for the followed key.

use ringlab_core::internal::sorted;
use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Health, NodeRow, NodeTable};
use ringlab_sim::internal::lab::protocol::{ActionKind, KeyWrite, ReplicaVersions};

use crate::engine::nodes::{name_of, present};
use crate::engine::state::EngineState;
use crate::format::text::{brief, list, plural, user_name};
use crate::mechanisms::versions::has_forked;
use crate::picture::{Card, CardState, NodeCards};
use crate::state::{Focus, ViewState};

/// In a cluster that began empty, the cards take the place of the columns up to this many keys and nodes.
const FEW_KEYS: u64 = 12;
const FEW_NODES: usize = 8;

/// Returns whether the cards take the place of the columns.
pub(crate) fn has_large_cards(state: &EngineState) -> bool {
    state.nodes.get().is_some_and(|table| {
        state.frame.loaded_keys == 0
            && table.total.keys <= FEW_KEYS
            && present(table).count() <= FEW_NODES
    })
}

/// Returns whether the picture is about a change of the columns, which a row of cards would cover.
pub(super) fn yield_to_columns(state: &EngineState, view: &ViewState) -> bool {
    let frame = &state.frame;
    let is_about_key = matches!(
        frame.last_action,
        Some(ActionKind::Request | ActionKind::Fault)
    ) || frame.test.is_some()
        || matches!(view.focus, Focus::Token(_));
    !is_about_key && !has_large_cards(state)
}

/// Returns the cards of each node that has any. Every node has a large one.
pub(crate) fn of(state: &EngineState) -> Vec<NodeCards> {
    let Some(table) = state.nodes.get() else {
        return Vec::new();
    };
    let copies = (state.frame.followed.as_ref()).map_or(&[][..], |key| &key.replicas);
    let is_stored = copies.iter().any(|copy| !copy.versions.is_empty());
    let has_large_cards = has_large_cards(state);
    let nodes = present(table).filter_map(|row| {
        let own = copies.iter().filter(|copy| copy.node == row.id);
        let mut cards: Vec<_> = own.map(|copy| card(copy, is_stored, state)).collect();
        if has_large_cards && state.frame.followed.is_none() {
            cards.push(Card {
                state: CardState::Empty,
                versions: Vec::new(),
                note: plural(row.held.keys, "key", "keys"),
            });
        }
        (has_large_cards || !cards.is_empty()).then(|| NodeCards {
            node: row.id,
            cards,
            footer: footer(row, state, table),
        })
    });
    nodes.collect()
}

fn card(copy: &ReplicaVersions, is_stored: bool, state: &EngineState) -> Card {
    let (name, writes) = (|&node: &NodeId| name_of(state, node), &state.frame.writes);
    let (state, note) = match copy.versions.len() {
        0 if is_stored => (CardState::Missing, "missing".to_owned()),
        0 => (CardState::Empty, "empty".to_owned()),
        _ if copy.is_hint => (
            CardState::Hint,
            format!("hint for {}", list(copy.hint_for.iter().map(name))),
        ),
        _ if copy.is_stale => (CardState::Stale, "stale".to_owned()),
        _ if copy.is_moving => (CardState::Current, "moving".to_owned()),
        1 => (CardState::Current, String::new()),
        siblings => (CardState::Current, format!("{siblings} siblings")),
    };
    let versions = copy.versions.iter();
    let mut versions: Vec<_> = versions
        .map(|it| {
            (
                it.number,
                it.value.as_deref().map(brief),
                label(it.number, writes),
            )
        })
        .collect();
    sorted::sort(&mut versions);
    Card {
        state,
        versions,
        note,
    }
}

/// Numbers a version. Once writes have been concurrent, numbers would suggest that one sibling is
/// newer, so this names its writer instead.
fn label(number: Option<u32>, writes: &[KeyWrite]) -> String {
    let label = if has_forked(writes) {
        let write = writes.iter().find(|write| write.version.number == number);
        write.and_then(|write| Some(format!("by {}", user_name(write.user?))))
    } else {
        number.map(|number| format!("v{number}"))
    };
    label.unwrap_or_default()
}

/// Gives the failure detector's opinion of a node, or else counts the keys that its cards leave out.
fn footer(row: &NodeRow, state: &EngineState, table: &NodeTable) -> String {
    let followed = state.frame.followed.as_ref();
    let mut own = followed
        .iter()
        .flat_map(|key| &key.replicas)
        .filter(|it| it.node == row.id && !it.is_hint);
    let has_value = own.any(ReplicaVersions::has_value);
    let others = row
        .held
        .keys
        .min(table.total.keys)
        .saturating_sub(has_value.into());
    match (row.health, followed) {
        (Health::Suspect, _) => "suspect".to_owned(),
        (Health::Down, _) => "marked down".to_owned(),
        (_, Some(_)) if others > 0 => plural(others, "other key", "other keys"),
        _ => String::new(),
    }
}
