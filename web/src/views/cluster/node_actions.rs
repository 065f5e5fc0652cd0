//! The buttons that float over the picture while a node is selected.

use ringlab_sim::engine::protocol::Command;
use yew::prelude::*;

use super::PanelProps;
use super::faults::{crash_or_restart, is_leaving, partition_or_reconnect, wipe};
use super::nodes::model::row_of;
use crate::hooks::use_engine;

#[component]
pub(super) fn NodeActions(PanelProps { state, view }: &PanelProps) -> Html {
    let engine = use_engine();
    let selected = state.nodes.get().zip(view.selected());
    let Some((table, row)) = selected.and_then(|(table, id)| Some((table, row_of(table, id)?)))
    else {
        return Html::default();
    };
    let faults = [
        Some(crash_or_restart(row)),
        wipe(row),
        Some(partition_or_reconnect(table, row)),
    ];
    let allows = |command: Command| {
        view.challenge
            .is_none_or(|it| it.cost(&command.into()).is_some())
    };
    let faults = faults
        .into_iter()
        .flatten()
        .filter(|(_, fault)| allows(Command::Fault(fault.clone())));
    html! {
        <section class="node-actions-bar" aria-label="Selected node">
            <strong class="clipped">{ row.name.as_str() }</strong>
            for (label, fault) in faults {
                <button class="button" onclick={engine.on_click(fault)}>{ label }</button>
            }
            if !is_leaving(row) && allows(Command::Remove(vec![row.id])) {
                <button class="button danger" onclick={engine.on_click(Command::Remove(vec![row.id]))}>{ "Remove" }</button>
            }
        </section>
    }
}
