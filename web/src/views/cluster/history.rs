//! Connects the result and the history to the engine's state. A picture or the key picker can take the
//! history's place.

mod past;

use std::sync::Arc;

use ringlab_sim::internal::engine::protocol::{Condition, Health, HistoryEntry, Impact};
use yew::prelude::*;

pub(super) use self::past::use_past_change;
use super::headline::{activity, needs_attention};
use super::inside::use_mechanism;
use super::nodes::current::has_switched;
use super::{PanelProps, Part};
use crate::engine::nodes::{present, row_of};
use crate::engine::state::EngineState;
use crate::history::{Change, Entries, History, Pending, Progress, TITLE, result};
use crate::hooks::{action, use_dispatch, use_engine};
use crate::mechanisms::Mechanism;
use crate::state::Action;
use crate::views::keys::KeyPicker;

/// Returns the change that has yet to move its keys, or is blocked.
pub(crate) fn pending(state: &EngineState) -> Option<Pending> {
    state.transfer.as_ref()?;
    let is_blocked = !state.frame.blockers.is_empty();
    let progress = match (has_switched(state), is_blocked) {
        (false, false) => Progress::Running,
        (false, true) => Progress::Blocked,
        (true, true) => Progress::BlockedAfterMoving,
        // The picture already has the keys on their new nodes.
        (true, false) => return None,
    };
    let id = Change::last_of_layout(state.entries())?.after.id;
    Some(Pending { id, progress })
}

/// Returns whether some node cannot answer the coordinator, but has not been marked as down yet.
fn has_undetected_fault(state: &EngineState) -> bool {
    let mut rows = state.nodes.get().into_iter().flat_map(present);
    rows.any(|row| {
        // A node that is refilling declines at once, and the coordinator asks another.
        let is_silent = !matches!(row.condition, Condition::Well | Condition::Blank);
        is_silent && row.health != Health::Down
    })
}

/// Returns whether the disks hold every copy of every key.
fn has_all_copies(state: &EngineState) -> bool {
    state.nodes.get().is_some_and(|table| {
        let held: u64 = present(table).map(|row| row.held.keys).sum();
        held >= table.total.keys * u64::from(table.effective.0)
    })
}

/// Returns the history, in which a fault also counts the keys that were put or deleted while it lasted.
/// The last one thus has the figures of the headline.
pub(crate) fn recounted(state: &EngineState) -> Vec<Arc<HistoryEntry>> {
    let mut entries = state.entries().to_vec();
    for (entry, next) in entries.iter_mut().zip(state.entries().iter().skip(1)) {
        if next.is_fault() && entry.is_fault() && entry.impact[1] != next.impact[0] {
            recount(Arc::make_mut(entry), next.impact[0]);
        }
    }
    if let Some(table) = state.nodes.get()
        && let Some(last) = entries.last_mut().filter(|it| it.is_fault())
    {
        let last = Arc::make_mut(last);
        recount(last, state.frame.health.impact);
        if last.total() != table.total.keys {
            let rows = last.members.iter().map(|it| row_of(table, it.id));
            last.ring.after = rows
                .map(|row| row.map_or(0, |it| it.primary.keys))
                .collect();
        }
    }
    entries
}

/// Sets the keys that are affected after a fault. What a recovery has restored stays the same.
fn recount(entry: &mut HistoryEntry, now: Impact) {
    let [before, after] = &mut entry.impact;
    let shift = |keys: &mut u64, old: u64, new: u64| *keys = (*keys + new).saturating_sub(old);
    shift(&mut before.unreadable, after.unreadable, now.unreadable);
    shift(&mut before.unwritable, after.unwritable, now.unwritable);
    shift(
        &mut before.under_replicated,
        after.under_replicated,
        now.under_replicated,
    );
    *after = now;
}

/// Returns the last of `entries`, unless that is a recovery which let a waiting change go on. The picture
/// then shows that change, and so must the result.
pub(crate) fn latest<'a>(
    entries: &'a [Arc<HistoryEntry>],
    state: &EngineState,
) -> Option<Change<'a>> {
    let last = Change::last(entries)?;
    let resumed = || {
        let mut markers = state.series.get()?.markers.iter();
        let recovery = markers.rfind(|it| it.at <= state.now && it.label == last.label())?;
        let was_unfinished = state
            .change
            .get()?
            .ended
            .is_none_or(|ended| ended > recovery.at);
        Change::last_of_layout(entries)
            .filter(|_| was_unfinished && state.frame.blockers.is_empty())
    };
    last.is_recovery().then(resumed).flatten().or(Some(last))
}

/// Returns what the result of the latest action depends on besides its entry.
pub(crate) fn context(state: &EngineState) -> result::Context {
    result::Context {
        pending: pending(state),
        has_undetected_fault: has_undetected_fault(state),
        has_all_copies: has_all_copies(state),
        is_brief: false,
    }
}

#[component]
pub(super) fn ClusterResult(panel: &PanelProps) -> Html {
    let PanelProps {
        state,
        view,
        screen,
    } = panel;
    let (engine, entries) = (use_engine(), recounted(state));
    let shown = Change::find(&entries, view.past_change).or_else(|| latest(&entries, state));
    let has_notice = !screen.has(Part::Vitals) && needs_attention(state);
    let mut context = match view.past_change {
        Some(_) => result::Context {
            pending: pending(state),
            ..result::Context::default()
        },
        None => context(state),
    };
    context.is_brief = screen.has(Part::Inspector);
    result::draw(
        shown,
        &context,
        has_notice.then(|| activity(panel, &engine)).flatten(),
    )
}

#[component]
pub(super) fn ClusterHistory(panel: &PanelProps) -> Html {
    let PanelProps {
        state,
        view,
        screen,
    } = panel;
    let dispatch = use_dispatch();
    // In Details, the tabs have the pictures and the key picker.
    let has_menus = !screen.has(Part::Panels);
    let mut offered = Vec::new();
    if has_menus {
        offered.extend(view.selected().into_iter().flat_map(Mechanism::of_node));
        offered.extend(state.frame.followed.as_ref().map(|_| Mechanism::Versions));
    }
    let (menu, mechanism) = use_mechanism(panel, &offered, TITLE);
    let entries = Entries(use_memo(
        (state.layouts.clone(), state.frame.health.impact),
        |_| recounted(state),
    ));
    let on_select = use_callback(dispatch.clone(), |id, dispatch| {
        dispatch.dispatch(Action::ShowChange(id))
    });
    // The picker would hide the next action's entry.
    let close = action(&dispatch, Action::PickKeys(false));
    use_effect_with(state.sent, |_| move || close.emit(()));
    let picks_keys = view.picks_keys && has_menus;
    let (title, content) = if picks_keys {
        (
            Some(html! { <h3>{ "The keys on the ring" }</h3> }),
            Some(html! { <KeyPicker id="first-keys" /> }),
        )
    } else {
        ((!offered.is_empty()).then_some(menu), mechanism)
    };
    html! {
        <History id="change" {entries} is_comparing={view.is_comparing} selected={view.past_change} pending={pending(state)} {on_select} {title} {content}>
            if has_menus {
                <button class="button small" onclick={action(&dispatch, Action::PickKeys(!picks_keys))}>{ if picks_keys { "Done" } else { "Use my keys" } }</button>
            }
        </History>
    }
}
