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
    Replaceable, affected, conditions, counts, fault_targets, is_down, is_replaceable, omitted,
    partition_with,
};
use self::replace::Replace;
use crate::engine::state::{Refusals, Section};
use crate::hooks::{use_dispatch, use_engine};
use crate::ui::click::on_single_click;
use crate::ui::numbers::count;
use crate::ui::palette::ColourScheme;
use crate::ui::state::Action;
use crate::ui::swatch::Swatch;
use crate::ui::text_field::inline_error;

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
    pub scheme: ColourScheme,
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
    let has_faults = nodes > 0 || hints > 0;
    html! {
        <section class={classes!("settings", "faults", has_faults.then_some("uneasy"))} aria-label={text::TITLE}>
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
                        <AffectedNodes ..props.clone() />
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
    let selected_name = props.nodes.get().zip(props.selected);
    let selected_name =
        selected_name.and_then(|(table, node)| fault_targets(table).find(|row| row.id == node));
    let selected_name = selected_name.map(|row| row.name.to_string());
    let chosen_handle = chosen.clone();
    use_effect_with(selected_name, move |name| {
        // Keep the target when the selection is cleared.
        if name.is_some() {
            chosen_handle.set(name.clone());
        }
    });
    let list = use_node_ref();
    let shown = list.clone();
    let name = target_row(props, chosen.as_deref()).map(|row| row.name.to_string());
    use_effect_with((name, props.nodes.revision()), move |(name, _)| {
        // Set the value directly: `selected` attributes are ignored once the user has chosen.
        if let (Some(list), Some(name)) = (shown.cast::<HtmlSelectElement>(), name) {
            list.set_value(name);
        }
    });
    let Some(table) = props.nodes.get() else {
        return Html::default();
    };
    let Some(row) = target_row(props, chosen.as_deref()) else {
        return Html::default();
    };
    let onchange = Callback::from(move |event: Event| {
        let select = event.target_dyn_into::<HtmlSelectElement>();
        chosen.set(select.map(|select| select.value()));
    });
    let fault_button = |label: &'static str, fault: Fault| {
        let engine = engine.clone();
        let onclick = on_single_click(move || engine.send(Command::Fault(fault.clone())));
        html! { <button class="button" {onclick}>{ label }</button> }
    };
    let refusal = props.refusals.reason(&Subject::Fault);
    let is_down = is_down(row);
    html! {
        <div class="fault-actions">
            <label class="inline" for="fault-node">{ text::NODE }</label>
            <select id="fault-node" ref={list} class="input" {onchange}>
                for candidate in fault_targets(table) {
                    <option key={candidate.id.0} value={candidate.name.to_string()}>
                        { candidate.name.as_str() }
                    </option>
                }
            </select>
            if row.condition == Condition::Paused {
                { fault_button(text::RESUME, Fault::Resume(row.id)) }
            } else if !is_down {
                { fault_button(text::PAUSE, Fault::Pause(row.id)) }
            }
            if row.is_apart {
                { fault_button(text::RECONNECT, Fault::Partition(partition_with(table, row.id, false))) }
            } else {
                { fault_button(text::CUT_OFF, Fault::Partition(partition_with(table, row.id, true))) }
            }
            if is_down {
                { fault_button(text::RESTART, Fault::Restart(row.id)) }
            } else {
                { fault_button(text::CRASH, Fault::Crash(row.id)) }
            }
            if is_replaceable(row) {
                <Replace
                    id="replace"
                    down={Rc::new(Replaceable::new(table))}
                    refusals={props.refusals.clone()}
                />
            }
            if row.condition != Condition::Wiped {
                { fault_button(text::WIPE, Fault::Wipe(row.id)) }
            }
            { fault_button(text::HEAL, Fault::Heal) }
            { inline_error("fault-error", refusal.as_ref()) }
        </div>
    }
}

/// Returns the target node: the one called `name`, else the selected one, else the first.
fn target_row<'a>(props: &'a Props, name: Option<&str>) -> Option<&'a NodeRow> {
    let table = props.nodes.get()?;
    let row = fault_targets(table).find(|row| Some(row.name.as_str()) == name);
    let row = row.or_else(|| fault_targets(table).find(|row| Some(row.id) == props.selected));
    row.or_else(|| fault_targets(table).next())
}

/// Renders the affected nodes with their actual condition and their detected health.
#[component]
fn AffectedNodes(props: &Props) -> Html {
    let Some(table) = props.nodes.get() else {
        return Html::default();
    };
    let shown: Vec<&NodeRow> = affected(table).collect();
    if shown.is_empty() {
        return Html::default();
    }
    let omitted = omitted(table);
    html! {
        <>
            <div class="troubled">
                <table>
                    <caption class="hidden">{ text::AFFECTED }</caption>
                    <thead>
                        <tr>
                            for heading in [
                                text::NODE,
                                text::CONDITION,
                                text::HEALTH,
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
                            { affected_row(row, props.scheme) }
                        }
                    </tbody>
                </table>
                if omitted > 0 {
                    <p class="field-note">{ text::omitted(omitted) }</p>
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

fn affected_row(row: &NodeRow, scheme: ColourScheme) -> Html {
    html! {
        <tr key={row.id.0}>
            <th scope="row">
                <Swatch node={row.id} name={row.name.to_string()} {scheme} />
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
