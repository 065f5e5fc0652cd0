//! The buttons below the picture while a node is selected. Each keeps its place whatever the node's state.

use ringlab_core::ring::Weight;
use ringlab_sim::internal::engine::protocol::{Command, Fault, NodeRow, Subject};
use yew::prelude::*;

use super::faults::{
    crash_or_restart, is_leaving, is_stopped, partition_or_reconnect, replaced_with, wipe,
};
use super::{Feature, PanelProps};
use crate::engine::nodes::row_of;
use crate::format::text::reason;
use crate::hooks::use_engine;
use crate::ui::widgets::Segments;
use crate::views::field::Field;

/// The zones of the course's clusters.
const ZONES: [&str; 3] = ["a", "b", "c"];

#[component]
pub(super) fn NodeActions(props: &PanelProps) -> Html {
    let PanelProps { state, view, .. } = props;
    let engine = use_engine();
    let selected = state.nodes.get().zip(view.selected());
    let Some((table, row)) = selected.and_then(|(table, id)| Some((table, row_of(table, id)?)))
    else {
        return Html::default();
    };
    let fault = |(label, fault)| (label, Command::Fault(fault), true);
    let buttons = [
        fault(crash_or_restart(row)),
        (
            "Wipe disk",
            Command::Fault(Fault::Wipe(row.id)),
            wipe(row).is_some(),
        ),
        fault(partition_or_reconnect(table, row)),
        (
            "Replace",
            Command::Replace(replaced_with(table, row.id)),
            is_stopped(row),
        ),
        ("Remove", Command::Remove(vec![row.id]), !is_leaving(row)),
    ];
    let buttons = buttons
        .into_iter()
        .filter(|(_, command, _)| view.allows(command.clone()));
    html! {
        <section class="strip" aria-label="Selected node">
            <div class="row">
                <strong class="clipped" translate="no">{ row.name.as_str() }</strong>
                if props.screen.offers(Feature::NodeEditor) { <Editor key={row.id.0} row={row.clone()} panel={props.clone()} /> }
            </div>
            <div class="strip-buttons">
                for (label, command, is_enabled) in buttons {
                    <button class={classes!("button", (label == "Remove").then_some("danger"))} aria-disabled={(!is_enabled).to_string()}
                        onclick={is_enabled.then(|| engine.on_click(command))}>{ label }</button>
                }
            </div>
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct EditorProps {
    row: NodeRow,
    panel: PanelProps,
}

/// Edits the node's weight, and in a challenge that is about zones, its zone.
#[component]
fn Editor(EditorProps { row, panel }: &EditorProps) -> Html {
    let (engine, node) = (use_engine(), row.id);
    let subject = Subject::Weight(node);
    let reweight = engine.callback(move |weight| Command::Reweight(node, weight));
    let on_commit = Callback::from(move |text: String| {
        reweight.emit(
            text.trim()
                .parse::<Weight>()
                .map_err(|error| reason(&error))?,
        );
        Ok(())
    });
    let zone = ZONES
        .into_iter()
        .find(|&zone| zone == row.zone.as_str())
        .unwrap_or_default();
    let rezone = engine.callback(move |zone| Command::Rezone(node, zone));
    let on_change = move |chosen: &str| {
        if let (Ok(chosen), true) = (chosen.parse(), chosen != zone) {
            rezone.emit(chosen);
        }
    };
    html! {
        <>
            if panel.view.allows(Command::Reweight(node, row.weight)) {
                <Field id="selected-weight" class="inline short" label="Weight" value={panel.state.pending.get(&subject).unwrap_or_else(|| row.weight.to_string().into())} {on_commit}
                    refusal={panel.state.refusals.reason(&subject)} on_edit={engine.on_edit(subject)} />
            }
            if panel.screen.is_guided() && panel.view.allows(Command::Rezone(node, row.zone.clone())) {
                <Segments<&'static str> label="Zone" options={ZONES.map(|zone| (zone, format!("Zone {zone}").into())).to_vec()} value={zone} {on_change} />
            }
        </>
    }
}
