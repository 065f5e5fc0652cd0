//! The node table as it stands now. The engine's table describes the cluster after the change in
//! progress, under the key set's own request counts.

use ringlab_core::keyspace::Imbalance;
use ringlab_sim::internal::engine::protocol::{
    NAMED_KEYS_MAX, NodeRow, NodeTable, Phase, UndoAction,
};
use ringlab_sim::internal::lab::protocol::Skew;

use super::model::fair_held;
use crate::engine::state::EngineState;
use crate::history::Change;
use crate::picture::dots::Dots;
use crate::picture::scene;

/// The most keys that puts can add to a full set of named keys, before they all become dots.
const ADDED_NAMES_MAX: u64 = 8;

/// Returns whether a membership change has started but is not committed, so that reads still go to
/// the old owners.
pub(crate) fn is_planned(state: &EngineState) -> bool {
    let changes_nodes = state.change.get().is_some_and(|change| {
        !matches!(change.action, UndoAction::Set(..) | UndoAction::Configure)
    });
    let transfer = state.transfer.as_ref();
    let is_uncommitted = transfer
        .is_some_and(|transfer| matches!(transfer.phase, Phase::Announce | Phase::Transfer));
    // The removal of a dead node can wait behind an earlier change, whose phase is reported instead.
    changes_nodes && (is_uncommitted || !state.frame.health.dead.is_empty())
}

/// Returns whether a change is still running, but its keys count as moved because reads go to their
/// new owners.
pub(crate) fn has_switched(state: &EngineState) -> bool {
    let transfer = state.transfer.as_ref();
    let is_committing =
        transfer.is_some_and(|it| matches!(it.phase, Phase::Commit | Phase::Retire));
    // A change that is being aborted goes through those phases too.
    let is_on_former = || state.frame.key_states.iter().any(|key| key.is_on_former);
    is_committing && !is_planned(state) && !is_on_former()
}

/// Returns the most keys that the picture names. Puts may add a few to keys that were loaded with names.
pub(crate) fn names_max(state: &EngineState) -> u64 {
    NAMED_KEYS_MAX + ADDED_NAMES_MAX * u64::from(state.frame.loaded_keys <= NAMED_KEYS_MAX)
}

/// Returns whether there are few enough keys to name them all.
pub(crate) fn has_names(state: &EngineState) -> bool {
    state.frame.health.keys <= names_max(state)
}

/// Returns whether the picture keeps every copy on its old node. It does until the transfer begins, and
/// for named keys until reads switch, so that a name is in the column that a request for it goes to.
pub(crate) fn shows_old_owners(state: &EngineState) -> bool {
    let is_uncommitted = || state.frame.key_states.iter().any(|key| key.is_on_former);
    let transfer = state.transfer.as_ref();
    transfer.is_some_and(|it| it.phase == Phase::Announce || has_names(state) && is_uncommitted())
}

/// Returns the named keys as they are drawn during a change. The nodes are then counted by these.
pub(crate) fn changing_names(state: &EngineState) -> Option<Dots> {
    let sample = (state.sample.get()).filter(|_| state.transfer.is_some() && has_names(state))?;
    let states = &state.frame.key_states;
    Some(Dots::of_cluster(
        sample,
        states,
        scene::Change::Shown,
        shows_old_owners(state),
    ))
}

/// Returns the number of copies on this node. Like the dots, it leaves out what writes have put on a new
/// replica ahead of the transfer, and the old copies once reads have switched. `names` is the result of
/// [`changing_names`].
pub(crate) fn copies_now(row: &NodeRow, state: &EngineState, names: Option<&Dots>) -> u64 {
    if let Some(names) = names {
        return names.count(|it| it.node() == Some(row.id) && !it.is_missing);
    }
    let total = state.nodes.get().map_or(0, |table| table.total.keys);
    let most = match Change::last_of_layout(state.entries()) {
        Some(change) if shows_old_owners(state) => change.most_held_before(row.id, total),
        Some(change) if has_switched(state) => change.most_held_after(row.id, total),
        _ => u64::MAX,
    };
    row.held.keys.min(most)
}

/// Returns whether keys have several copies, or do at either end of the change in progress.
pub(crate) fn has_copies(state: &EngineState) -> bool {
    let running = state
        .transfer
        .as_ref()
        .and_then(|_| Change::last_of_layout(state.entries()));
    state.nodes.get().is_some_and(|table| table.effective.0 > 1)
        || running.is_some_and(Change::has_copies)
}

/// What to compare the copies on a node with.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Copies {
    /// What the last change found there, and what it leaves.
    pub before: u64,
    pub after: u64,
    pub fair: u64,
}

/// Returns those figures for each row, or nothing if keys have one copy.
pub(super) fn copies(table: &NodeTable, state: &EngineState) -> Vec<Copies> {
    if !has_copies(state) {
        return Vec::new();
    }
    let change = Change::last_of_layout(state.entries());
    let total = table.total.keys * u64::from(table.effective.0);
    let rows = table.rows.iter().zip(fair_held(table)).map(|(row, fair)| {
        let keys = change.map(|it| it.keys_of(row.id)).unwrap_or_default();
        Copies {
            before: keys.count.saturating_add_signed(-keys.gained),
            after: keys.count,
            fair: (fair * total as f64).round() as u64,
        }
    });
    rows.collect()
}

/// Returns the number of keys whose primary is this node now.
pub(crate) fn keys_now(row: &NodeRow, is_planned: bool) -> u64 {
    if is_planned {
        row.before.map_or(0, |before| before.keys)
    } else {
        row.primary.keys
    }
}

/// Returns whether the traffic ignores the key set's request counts, so that load must be measured.
pub(super) fn is_measured(state: &EngineState) -> bool {
    state.frame.workload.skew != Skew::Dataset
}

/// Gives each row the copies that the picture counts, and the requests that it gets now: those it has
/// served, if the traffic has a skew of its own, or else those of its current keys.
pub(crate) fn as_it_stands(table: &NodeTable, state: &EngineState) -> NodeTable {
    let (mut table, served) = (table.clone(), &state.frame.served);
    let names = changing_names(state);
    for row in &mut table.rows {
        row.held.keys = copies_now(row, state, names.as_ref());
    }
    if is_measured(state) {
        for row in &mut table.rows {
            let index = served.binary_search_by_key(&row.id, |&(node, _)| node);
            row.primary.requests = index.map_or(0, |index| served[index].1);
        }
        table.total.requests = served.iter().map(|(_, requests)| requests).sum();
        let members = table.rows.iter().filter(|row| row.fair > 0.0);
        table.requests = Imbalance::of(members.map(|row| (row.primary.requests, row.weight)));
    } else if is_planned(state) {
        for row in &mut table.rows {
            row.primary.requests = row.before.map_or(0, |before| before.requests);
        }
    }
    table
}
