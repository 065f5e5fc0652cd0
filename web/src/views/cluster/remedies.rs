//! The buttons that lead out of a blocked state.

use ringlab_sim::internal::engine::protocol::{Command, Condition, Fault, NodeRow};
use ringlab_sim::internal::lab::protocol::Control;
use yew::prelude::*;

use super::PanelProps;
use super::faults::{is_stopped, replaced_with};
use crate::engine::EngineHandle;
use crate::engine::nodes::{present, row_of};
use crate::format::text::plural;

/// Returns each way to unblock the change in progress, with the least drastic first.
pub(super) fn for_change(panel: &PanelProps) -> Vec<(String, Control)> {
    let Some((blocker, table)) = panel
        .state
        .frame
        .blockers
        .first()
        .zip(panel.state.nodes.get())
    else {
        return Vec::new();
    };
    let mut ways = vec![(blocker.remedy_label.clone(), blocker.remedy.clone().into())];
    if let Some(row) = row_of(table, blocker.node).filter(|row| is_stopped(row)) {
        ways.extend(giving_up(panel, row));
    }
    ways.extend(going_back(panel));
    ways
}

/// Undoes the change or the fault, whichever came later, unless that prepared a lesson.
fn going_back(PanelProps { state, view, .. }: &PanelProps) -> Option<(String, Control)> {
    let frame = &state.frame;
    let (index, label) = frame.blocked_by.as_ref()?;
    if view.attempt().is_some() || view.position().is_some_and(|it| *index < it.since) {
        return None;
    }
    let later =
        frame.actions.saturating_sub(index + 1) + u32::from(frame.queued_virtual_nodes.is_some());
    let later = (later > 0).then(|| {
        format!(
            " and {}",
            plural(later.into(), "later action", "later actions")
        )
    });
    Some((
        format!("Undo “{label}”{}", later.unwrap_or_default()),
        Control::UndoFrom(*index),
    ))
}

/// Returns each way to be rid of an unreachable node, which keeps the ring from being rebuilt.
pub(super) fn for_unreachable_node(panel: &PanelProps) -> Vec<(String, Control)> {
    let mut rows = panel.state.nodes.get().into_iter().flat_map(present);
    let Some(row) = rows.find(|row| !matches!(row.condition, Condition::Well | Condition::Blank))
    else {
        return Vec::new();
    };
    let (label, fault) = match row.condition {
        Condition::Apart => ("End the partition".to_owned(), Fault::Partition(Vec::new())),
        Condition::Paused => (format!("Resume {}", row.name), Fault::Resume(row.id)),
        _ => (format!("Restart {}", row.name), Fault::Restart(row.id)),
    };
    let mut ways = vec![(label, fault.into())];
    if is_stopped(row) {
        ways.extend(giving_up(panel, row));
    }
    ways
}

/// A removal would keep waiting for a node that has the last copy of some key.
fn giving_up(panel: &PanelProps, row: &NodeRow) -> Vec<(String, Control)> {
    let health = &panel.state.frame.health;
    let is_safe = health.without_replica == 0;
    let mut ways = Vec::new();
    if let Some(table) = panel.state.nodes.get() {
        let mut stopped = replaced_with(table, row.id);
        if !stopped.contains(&row.id) {
            stopped.push(row.id);
        }
        let which = if stopped.len() > 1 {
            "the stopped nodes"
        } else {
            "it"
        };
        let cost = if is_safe { "" } else { ", risking keys" };
        ways.push((format!("Replace {which}{cost}"), Command::Replace(stopped)));
    }
    if health.nodes > 1 && (is_safe || row.condition == Condition::Wiped) {
        ways.push(("Remove it".to_owned(), Command::Remove(vec![row.id])));
    }
    let allowed = ways
        .into_iter()
        .filter(|(_, command)| panel.view.allows(command.clone()));
    allowed
        .map(|(label, command)| (label, command.into()))
        .collect()
}

pub(super) fn buttons(ways: Vec<(String, Control)>, engine: &EngineHandle) -> Html {
    html! {
        <div class="row remedies">
            for (index, (label, control)) in ways.into_iter().enumerate() {
                <button class={classes!("button", "small", (index == 0).then_some("primary"))} onclick={engine.on_click(control)}>{ label }</button>
            }
        </div>
    }
}
