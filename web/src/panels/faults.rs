//! The faults panel: injects faults and lists the affected nodes.

pub mod model;
pub mod replace;
pub mod text;

use std::rc::Rc;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Command, Condition, Fault, NodeRow, NodeTable, Subject};
use web_sys::{HtmlSelectElement, MouseEvent};
use yew::{
    Callback, Event, Html, Properties, TargetCast, classes, component, html, use_effect_with,
    use_node_ref, use_state_eq,
};

use self::model::{
    Down, apart_with, conditions, counts, is_down, is_replaceable, left_out, there, troubled,
};
use self::replace::Replace;
use crate::engine::state::{Refusals, Section};
use crate::hooks::{use_dispatch, use_engine};
use crate::ui::click::once;
use crate::ui::numbers::count;
use crate::ui::palette::Look;
use crate::ui::state::Action;
use crate::ui::swatch::Swatch;
use crate::ui::text_field::complaint;

/// Properties of [`Faults`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The selected node, which is the default target of a fault.
    pub selected: Option<NodeId>,
    /// Whether the panel is open.
    pub is_open: bool,
    /// The active colour scheme.
    pub look: Look,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

/// Renders a collapsible panel with a one-line summary.
#[component]
pub fn Faults(props: &Props) -> Html {
    let dispatch = use_dispatch();
    let toggle = Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::ToggleFaults));
    let Some(table) = props.nodes.get() else {
        return Html::default();
    };
    let (nodes, hints) = counts(table);
    let is_uneasy = nodes > 0 || hints > 0;
    html! {
        <section class={classes!("settings", "faults", is_uneasy.then_some("uneasy"))} aria-label={text::TITLE}>
            <button
                class="settings-toggle"
                aria-expanded={props.is_open.to_string()}
                aria-controls="faults-fields"
                onclick={toggle}
            >
                <strong>{ text::TITLE }</strong>
                <span>{ text::summary(nodes, hints) }</span>
                <span class="chevron" aria-hidden="true">{ "›" }</span>
            </button>
            <div id="faults-fields" hidden={!props.is_open}>
                if props.is_open {
                    <div class="settings-fields">
                        <Actions ..props.clone() />
                        <Troubled ..props.clone() />
                        <p class="settings-note">{ text::NOTE }</p>
                    </div>
                }
            </div>
        </section>
    }
}

/// Renders the node selector and the fault buttons.
#[component]
fn Actions(props: &Props) -> Html {
    let engine = use_engine();
    // Track the target by name, because a replacement node keeps the name but not the id.
    let chosen = use_state_eq(|| None::<String>);
    let in_focus = props.nodes.get().zip(props.selected);
    let in_focus = in_focus.and_then(|(table, node)| there(table).find(|row| row.id == node));
    let in_focus = in_focus.map(|row| row.name.to_string());
    let newly = chosen.clone();
    use_effect_with(in_focus, move |name| {
        // Keep the target when the selection is cleared.
        if name.is_some() {
            newly.set(name.clone());
        }
    });
    let list = use_node_ref();
    let shown = list.clone();
    let name = chosen_row(props, chosen.as_deref()).map(|row| row.name.to_string());
    use_effect_with((name, props.nodes.revision()), move |(name, _)| {
        // Set the value directly: `selected` attributes are ignored once the user has chosen.
        if let (Some(list), Some(name)) = (shown.cast::<HtmlSelectElement>(), name) {
            list.set_value(name);
        }
    });
    let Some(table) = props.nodes.get() else {
        return Html::default();
    };
    let Some(row) = chosen_row(props, chosen.as_deref()) else {
        return Html::default();
    };
    let onchange = Callback::from(move |event: Event| {
        let select = event.target_dyn_into::<HtmlSelectElement>();
        chosen.set(select.map(|select| select.value()));
    });
    let does = |label: &'static str, fault: Fault| {
        let engine = engine.clone();
        let onclick = once(move || engine.send(Command::Fault(fault.clone())));
        html! { <button class="button" {onclick}>{ label }</button> }
    };
    let refusal = props.refusals.why(&Subject::Fault);
    let is_down = is_down(row);
    html! {
        <div class="fault-actions">
            <label class="inline" for="fault-node">{ text::NODE }</label>
            <select id="fault-node" ref={list} class="input" {onchange}>
                for offered in there(table) {
                    <option key={offered.id.0} value={offered.name.to_string()}>{ offered.name.as_str() }</option>
                }
            </select>
            if row.condition == Condition::Paused {
                { does(text::RESUME, Fault::Resume(row.id)) }
            } else if !is_down {
                { does(text::PAUSE, Fault::Pause(row.id)) }
            }
            if row.is_apart {
                { does(text::RECONNECT, Fault::Partition(apart_with(table, row.id, false))) }
            } else {
                { does(text::CUT_OFF, Fault::Partition(apart_with(table, row.id, true))) }
            }
            if is_down {
                { does(text::RESTART, Fault::Restart(row.id)) }
            } else {
                { does(text::CRASH, Fault::Crash(row.id)) }
            }
            if is_replaceable(row) {
                <Replace
                    id="replace"
                    down={Rc::new(Down::of(table))}
                    refusals={props.refusals.clone()}
                />
            }
            if row.condition != Condition::Wiped {
                { does(text::WIPE, Fault::Wipe(row.id)) }
            }
            { does(text::HEAL, Fault::Heal) }
            { complaint("fault-error", refusal.as_ref()) }
        </div>
    }
}

/// Returns the target node: the one called `name`, else the selected one, else the first.
fn chosen_row<'a>(props: &'a Props, name: Option<&str>) -> Option<&'a NodeRow> {
    let table = props.nodes.get()?;
    let row = there(table).find(|row| Some(row.name.as_str()) == name);
    let row = row.or_else(|| there(table).find(|row| Some(row.id) == props.selected));
    row.or_else(|| there(table).next())
}

/// Renders the affected nodes with their actual condition and their detected health.
#[component]
fn Troubled(props: &Props) -> Html {
    let Some(table) = props.nodes.get() else {
        return Html::default();
    };
    let shown: Vec<&NodeRow> = troubled(table).collect();
    if shown.is_empty() {
        return Html::default();
    }
    let left_out = left_out(table);
    html! {
        <>
            <div class="troubled">
                <table>
                    <caption class="hidden">{ text::TROUBLED }</caption>
                    <thead>
                        <tr>
                            for heading in [
                                text::NODE,
                                text::CONDITION,
                                text::BELIEVED,
                            ] {
                                <th scope="col">{ heading }</th>
                            }
                            for heading in [text::HINTS, text::DIFFERING] {
                                <th scope="col" class="number">{ heading }</th>
                            }
                        </tr>
                    </thead>
                    <tbody>
                        for row in shown {
                            { troubled_row(row, props.look) }
                        }
                    </tbody>
                </table>
                if left_out > 0 {
                    <p class="field-note">{ text::left_out(left_out) }</p>
                }
            </div>
            <ul class="advice">
                for advice in conditions(table).into_iter().filter_map(text::advice) {
                    <li>{ advice }</li>
                }
            </ul>
        </>
    }
}

fn troubled_row(row: &NodeRow, look: Look) -> Html {
    html! {
        <tr key={row.id.0}>
            <th scope="row">
                <Swatch node={row.id} name={row.name.to_string()} {look} />
                { " " }
                { row.name.as_str() }
            </th>
            <td>{ text::condition(row.condition) }</td>
            <td>{ text::health(row.health) }</td>
            <td class="number">{ count(row.hints) }</td>
            <td class="number">{ row.differing.map_or("–".to_owned(), count) }</td>
        </tr>
    }
}
