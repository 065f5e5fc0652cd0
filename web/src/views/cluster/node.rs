//! The selected node: its faults, its membership and its internal state.

mod internals;

use std::fmt::Display;
use std::str::FromStr;

use ringlab_sim::internal::engine::protocol::{
    Command, Condition, Fault, NodeRow, NodeTable, Subject,
};
use ringlab_sim::internal::lab::protocol::{Action as LabAction, Control};
use yew::prelude::*;

use self::internals::Internals;
use super::PanelProps;
use super::faults::{
    advice, crash_or_restart, delay_of, is_leaving, is_stopped, partition_or_reconnect,
    replaced_with, status,
};
use super::inside::Inside;
use super::nodes::current::{is_planned, keys_now};
use super::traffic::{DELAYS, milliseconds};
use crate::engine::EngineHandle;
use crate::engine::nodes::row_of;
use crate::engine::state::EngineState;
use crate::format::numbers::{count, percent};
use crate::format::text::{plural, reason};
use crate::hooks::{action, use_dispatch, use_engine};
use crate::mechanisms::Mechanism;
use crate::state::{Action, Focus};
use crate::ui::text_field::inline_error;
use crate::ui::widgets::Slider;
use crate::views::field::Field;
use crate::views::swatch::Swatch;

/// The element id of the button that returns to the table.
pub(super) const BACK_ID: &str = "all-nodes";
/// The delay that the Slow button starts with.
const SLOW_MS: u32 = 200;

#[component]
pub(super) fn NodePanel(props: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let PanelProps { state, view, .. } = props;
    let (Some(table), Some(node)) = (state.nodes.get(), view.selected()) else {
        return Html::default();
    };
    let Some(row) = row_of(table, node) else {
        return Html::default();
    };
    let delay = delay_of(&state.frame.impairments, node);
    let (label, tone) = status(row, &state.frame);
    let keys = plural(keys_now(row, is_planned(state)), "key", "keys");
    let load = if is_planned(state) {
        format!("{keys} · {} planned", count(row.primary.keys))
    } else {
        format!("{keys} · {} of the ring", percent(row.share))
    };
    html! {
        <section class="stack" aria-label="Selected node">
            <div class="row">
                <Swatch {node} name={row.name.to_string()} />
                <h3 translate="no">{ row.name.as_str() }</h3>
                <span class={classes!("badge", tone.class())}>{ label }</span>
                <span class="muted small">{ load }</span>
                <button id={BACK_ID} class="button push" onclick={action(&dispatch, Action::Focus(Focus::Ring))}>
                    <span aria-hidden="true">{ "‹\u{a0}" }</span>{ "All nodes" }
                </button>
            </div>
            <p class="muted">{ advice(row.condition) }</p>
            { fault_buttons(row, table, delay > 0, &engine) }
            if delay > 0 {
                <Slider
                    label="Slow by"
                    stops={&DELAYS[1..]}
                    value={delay}
                    format={milliseconds}
                    on_change={engine.callback(move |delay| LabAction::Slow(node, delay))}
                />
            }
            if !is_leaving(row) {
                { membership(row, table, state, &engine) }
            }
            <Inside offered={Mechanism::of_node(node).to_vec()} panel={props.clone()} />
            <Internals ..props.clone() />
        </section>
    }
}

fn fault_buttons(row: &NodeRow, table: &NodeTable, is_slow: bool, engine: &EngineHandle) -> Html {
    let button = |label: &'static str, control: Control, disabled: bool| {
        html! { <button class="button" {disabled} onclick={engine.on_click(control)}>{ label }</button> }
    };
    let (crash_label, crash) = crash_or_restart(row);
    let (pause_label, pause) = match row.condition {
        Condition::Paused => ("Resume", Fault::Resume(row.id)),
        _ => ("Pause", Fault::Pause(row.id)),
    };
    let (slow_label, delay) = if is_slow {
        ("Full speed", 0)
    } else {
        ("Slow", SLOW_MS)
    };
    let (partition_label, partition) = partition_or_reconnect(table, row);
    html! {
        <div class="fault-buttons" role="group" aria-label="Faults">
            { button(crash_label, crash.into(), false) }
            { button(pause_label, pause.into(), is_stopped(row)) }
            { button(slow_label, LabAction::Slow(row.id, delay).into(), false) }
            { button(partition_label, partition.into(), false) }
            { button("Wipe disk", Fault::Wipe(row.id).into(), row.condition == Condition::Wiped) }
        </div>
    }
}

fn membership(
    row: &NodeRow,
    table: &NodeTable,
    state: &EngineState,
    engine: &EngineHandle,
) -> Html {
    let node = row.id;
    let field = |label: &'static str, subject: Subject, value: String, on_commit: Commit| {
        let pending = state.pending.get(&subject);
        html! {
            <Field
                id={format!("node-{}", label.to_lowercase())}
                class="inline short"
                {label}
                is_pending={pending.is_some()}
                value={pending.unwrap_or_else(|| value.into())}
                {on_commit}
                refusal={state.refusals.reason(&subject)}
                on_edit={engine.on_edit(subject)}
            />
        }
    };
    let reweight = parsed(engine.callback(move |weight| Command::Reweight(node, weight)));
    let rezone = parsed(engine.callback(move |zone| Command::Rezone(node, zone)));
    html! {
        <div class="row form-line">
            { field("Weight", Subject::Weight(node), row.weight.to_string(), reweight) }
            { field("Zone", Subject::Zone(node), row.zone.to_string(), rezone) }
            { replace_button(row, table, engine) }
            <button
                class="button danger"
                title="Transfer its copies to the other nodes"
                disabled={state.pending.get(&Subject::Removal(vec![node])).is_some()}
                onclick={engine.on_click(Command::Remove(vec![node]))}
            >
                { "Remove" }
            </button>
            { inline_error("node-error", state.refusals.departure().as_ref()) }
        </div>
    }
}

fn replace_button(row: &NodeRow, table: &NodeTable, engine: &EngineHandle) -> Html {
    let lost = replaced_with(table, row.id);
    let label = match lost.len() {
        0 | 1 => "Replace".to_owned(),
        nodes => format!("Replace {nodes} nodes"),
    };
    let (engine, running) = (engine.clone(), (!is_stopped(row)).then_some(row.id));
    let onclick = Callback::from(move |_: MouseEvent| {
        // Only a stopped node can be declared lost.
        if let Some(node) = running {
            engine.send(Fault::Crash(node));
        }
        engine.send(Command::Replace(lost.clone()));
    });
    let title = "Discard this node and any stopped ones, and rebuild them from other replicas";
    html! { <button class="button push" {title} {onclick}>{ label }</button> }
}

type Commit = Callback<String, Result<(), String>>;

/// Returns a field handler that passes valid input to `apply`.
fn parsed<T: FromStr<Err: Display> + 'static>(apply: Callback<T>) -> Commit {
    Callback::from(move |text: String| {
        apply.emit(text.trim().parse().map_err(|error| reason(&error))?);
        Ok(())
    })
}
