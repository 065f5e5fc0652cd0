//! One row of the node table.

use std::rc::Rc;

use ringlab::ring::{Weight, Zone};
use ringlab_sim::engine::protocol::{Command, NodeRow as Row, NodeState, Subject};
use web_sys::MouseEvent;
use yew::{AttrValue, Callback, Html, Properties, classes, component, html};

use super::model::{Scale, fair_keys};
use super::text;
use crate::engine::EngineHandle;
use crate::engine::state::{PendingEdits, Refusals};
use crate::hooks::{use_dispatch, use_engine};
use crate::ui::click::on_single_click;
use crate::ui::field::Field;
use crate::ui::numbers::{bytes, count, percent, percent_of, ratio, short_count, signed};
use crate::ui::palette::{ColourScheme, node_colour};
use crate::ui::state::{Action, Focus};
use crate::ui::swatch::Swatch;
use crate::ui::text as ui_text;
use crate::ui::text_field::inline_error;
use crate::views::cluster::faults::model::Replaceable;
use crate::views::cluster::faults::replace::Replace;
use crate::views::cluster::faults::text as faults_text;

/// Properties of [`NodeRow`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The node's data.
    pub row: Row,
    /// The 1-based ARIA row index, where the heading is row 1.
    pub aria_index: usize,
    /// The scale of the bars.
    pub scale: Scale,
    /// All replaceable nodes, if this node is one of them.
    pub down: Option<Rc<Replaceable>>,
    /// The active colour scheme.
    pub scheme: ColourScheme,
    /// Whether the node is selected.
    pub is_selected: bool,
    /// Edits that the engine has not applied yet.
    pub pending: PendingEdits,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

/// Renders a node's statistics and its edit controls.
#[component]
pub fn NodeRow(props: &Props) -> Html {
    let row = &props.row;
    let is_removed = row.state == NodeState::Removed;
    let style = format!("--node: {}", node_colour(row.id, props.scheme));
    let class = classes!(
        "node-row",
        is_removed.then_some("is-gone"),
        props.is_selected.then_some("is-selected"),
    );
    html! {
        <tr
            {class}
            {style}
            aria-rowindex={props.aria_index.to_string()}
        >
            <NameCell
                row={row.clone()}
                is_selected={props.is_selected}
                down={props.down.clone()}
                scheme={props.scheme}
                refusals={props.refusals.clone()}
            />
            { keys_cell(row, &props.scale) }
            <td class="number change">
                if props.scale.is_changed {
                    { signed(row.before.map_or(0, |before| before.keys), row.primary.keys) }
                }
            </td>
            <td class="number" title={count(row.primary.requests)}>
                { percent_of(row.primary.requests, props.scale.total.requests) }
            </td>
            <td class="number">{ bytes(row.primary.bytes) }</td>
            <td class="number">{ percent(row.share) }</td>
            { held_cell(row, &props.scale) }
            <WeightCell
                row={row.clone()}
                pending={props.pending.clone()}
                refusals={props.refusals.clone()}
            />
            <td class="number">{ count(row.virtual_nodes.into()) }</td>
            <ZoneCell
                row={row.clone()}
                pending={props.pending.clone()}
                refusals={props.refusals.clone()}
            />
            <RemoveCell
                row={row.clone()}
                pending={props.pending.clone()}
                refusals={props.refusals.clone()}
            />
        </tr>
    }
}

#[derive(PartialEq, Properties)]
struct NameProps {
    row: Row,
    is_selected: bool,
    down: Option<Rc<Replaceable>>,
    scheme: ColourScheme,
    refusals: Refusals,
}

#[component]
fn NameCell(props: &NameProps) -> Html {
    let dispatch = use_dispatch();
    let row = &props.row;
    let node = row.id;
    let onclick =
        Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::Focus(Focus::Node(node))));
    let (glyph, label) = text::state(row.state, row.condition);
    html! {
        <th scope="row" class="name">
            <button
                class="name-button"
                aria-pressed={props.is_selected.to_string()}
                disabled={row.state == NodeState::Removed}
                {onclick}
            >
                <Swatch node={row.id} name={row.name.to_string()} scheme={props.scheme} />
                <span class="name-text" title={row.name.to_string()}>{ row.name.as_str() }</span>
            </button>
            <span class={classes!("state", label)} title={faults_text::advice(row.condition).unwrap_or(label)}>
                <span aria-hidden="true">{ glyph }</span>
                <span class="state-word">{ " " }{ label }</span>
            </span>
            if let Some(down) = props.down.clone() {
                <Replace
                    id={format!("replace-{}", row.id.0)}
                    class="replace"
                    {down}
                    refusals={props.refusals.clone()}
                />
            }
        </th>
    }
}

#[derive(PartialEq, Properties)]
struct CellProps {
    row: Row,
    pending: PendingEdits,
    refusals: Refusals,
}

#[component]
fn WeightCell(props: &CellProps) -> Html {
    let engine = use_engine();
    let Row { id, weight, .. } = props.row;
    let value = weight.to_string();
    let on_commit = {
        let engine = engine.clone();
        let current = displayed_value(props, &Subject::Weight(id), &value);
        Callback::from(move |text: String| {
            let requested: Weight = text.parse().map_err(|error| ui_text::reason(&error))?;
            if requested.to_string() != *current {
                engine.send(Command::Reweight(id, requested));
            }
            Ok(())
        })
    };
    cell(props, &engine, Subject::Weight(id), value, on_commit)
}

#[component]
fn ZoneCell(props: &CellProps) -> Html {
    let engine = use_engine();
    let id = props.row.id;
    let value = props.row.zone.to_string();
    let on_commit = {
        let engine = engine.clone();
        let current = displayed_value(props, &Subject::Zone(id), &value);
        Callback::from(move |text: String| {
            let requested: Zone = text.parse().map_err(|error| ui_text::reason(&error))?;
            if requested.as_str() != &*current {
                engine.send(Command::Rezone(id, requested));
            }
            Ok(())
        })
    };
    cell(props, &engine, Subject::Zone(id), value, on_commit)
}

/// Returns the pending value of `subject` if there is one, and otherwise `value`.
fn displayed_value(props: &CellProps, subject: &Subject, value: &str) -> AttrValue {
    let pending = props.pending.get(subject);
    pending.unwrap_or_else(|| AttrValue::from(value.to_owned()))
}

fn cell(
    props: &CellProps,
    engine: &EngineHandle,
    subject: Subject,
    value: String,
    on_commit: Callback<String, Result<(), String>>,
) -> Html {
    let row = &props.row;
    let is_disabled = matches!(row.state, NodeState::Leaving | NodeState::Removed);
    let (id, label) = if matches!(subject, Subject::Weight(_)) {
        ("weight", text::weight_of(row.name.as_str()))
    } else {
        ("zone", text::zone_of(row.name.as_str()))
    };
    html! {
        <td class="edit">
            <Field
                id={format!("{id}-{}", row.id.0)}
                {label}
                value={displayed_value(props, &subject, &value)}
                is_pending={props.pending.get(&subject).is_some()}
                {on_commit}
                refusal={props.refusals.reason(&subject)}
                on_edit={engine.on_edit(subject)}
                {is_disabled}
                hide_label={true}
            />
        </td>
    }
}

#[component]
fn RemoveCell(props: &CellProps) -> Html {
    let engine = use_engine();
    let node = props.row.id;
    let subject = Subject::Removal(vec![node]);
    let is_pending = props.pending.get(&subject).is_some();
    let is_leaving =
        is_pending || matches!(props.row.state, NodeState::Leaving | NodeState::Removed);
    // In a sorted table, the second click of a double click could land on another row.
    let onclick = on_single_click(move || {
        if !is_leaving {
            engine.send(Command::Remove(vec![node]));
        }
    });
    let label = text::remove(props.row.name.as_str());
    let refusal = props.refusals.reason(&subject);
    let error_id = format!("remove-{}-error", node.0);
    html! {
        <td class="remove">
            <button
                class="button quiet square"
                aria-label={label.clone()}
                title={if is_pending { ui_text::PENDING.to_owned() } else { label }}
                aria-disabled={is_leaving.to_string()}
                aria-describedby={refusal.is_some().then(|| error_id.clone())}
                {onclick}
            >
                { "×" }
            </button>
            { inline_error(error_id, refusal.as_ref()) }
        </td>
    }
}

/// Renders the key count as a bar, the previous count as an outline and the fair share as a tick.
fn keys_cell(row: &Row, scale: &Scale) -> Html {
    let fair = fair_keys(row, scale.total.keys);
    let fraction = |keys: u64| format!("{:.4}", ratio(keys, scale.keys));
    let before = row.before.map(|before| before.keys);
    let style = format!(
        "--now: {}; --before: {}; --fair: {}",
        fraction(row.primary.keys),
        fraction(before.unwrap_or(0)),
        fraction(fair),
    );
    let before = before.map(count);
    let title = text::bar(row.primary.keys, before.as_deref(), &count(fair));
    html! {
        <td class="bars" {title}>
            <span class="bars-number">{ count(row.primary.keys) }</span>
            <span class="bars-track" {style} aria-hidden="true">
                <span class="bar-now" />
                if before.is_some() {
                    <span class="bar-before" />
                }
                <span class="bar-fair" />
            </span>
        </td>
    }
}

fn held_cell(row: &Row, scale: &Scale) -> Html {
    let style = format!("--now: {:.4}", ratio(row.held.keys, scale.held));
    html! {
        <td class="bars held" title={count(row.held.keys)}>
            <span class="bars-number">{ short_count(row.held.keys) }</span>
            <span class="bars-track" {style} aria-hidden="true">
                <span class="bar-now" />
            </span>
        </td>
    }
}
