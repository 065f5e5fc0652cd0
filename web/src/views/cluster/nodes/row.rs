//! One row of the node table.

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Command, NodeRow, NodeState};
use yew::prelude::*;

use super::current::{Copies, keys_now};
use super::model::{Column, Scale, fair_keys};
use crate::charts::Colour;
use crate::format::numbers::{bytes, count, percent, percent_of, ratio, signed};
use crate::hooks::{Dispatch, action, use_dispatch, use_engine};
use crate::state::{Action, Focus};
use crate::ui::widgets::Tone;
use crate::views::cluster::faults::{crash_or_restart, is_leaving};
use crate::views::swatch::Swatch;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub row: NodeRow,
    /// The row's index in the sorted table.
    pub position: usize,
    pub columns: &'static [Column],
    pub scale: Scale,
    pub status: (&'static str, Tone),
    pub copies: Option<Copies>,
    pub is_planned: bool,
}

/// Returns the element id of the button that selects `node`.
pub(super) fn button_id(node: NodeId) -> String {
    format!("select-node-{}", node.0)
}

#[component]
pub(super) fn Row(props: &Props) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let row = &props.row;
    let (label, fault) = crash_or_restart(row);
    let remove = format!("Remove {}", row.name);
    // The buttons use `aria-disabled`, because a natively disabled button would lose the focus.
    html! {
        <tr
            class="node-row"
            style={format!("--node: {}", Colour::Node(row.id).css())}
            aria-rowindex={(props.position + 2).to_string()}
        >
            { for props.columns.iter().map(|&column| cell(column, props, &dispatch)) }
            <td class="node-actions">
                if row.state != NodeState::Removed {
                    <button class="button small" aria-label={format!("{label} {}", row.name)} onclick={engine.on_click(fault)}>
                        { label }
                    </button>
                    <button
                        class="button small quiet"
                        aria-label={remove.clone()}
                        title={remove}
                        aria-disabled={is_leaving(row).to_string()}
                        onclick={(!is_leaving(row)).then(|| engine.on_click(Command::Remove(vec![row.id])))}
                    >
                        { "×" }
                    </button>
                }
            </td>
        </tr>
    }
}

fn cell(column: Column, props: &Props, dispatch: &Dispatch) -> Html {
    let Props { row, scale, .. } = props;
    let is_removed = row.state == NodeState::Removed;
    let number = |text: String| html! { <td class="number">{ text }</td> };
    let primaries = keys_now(row, props.is_planned);
    let copies = props.copies.unwrap_or(Copies {
        before: row.before.map_or(0, |before| before.keys),
        after: row.primary.keys,
        fair: fair_keys(row, scale.total.keys),
    });
    match column {
        Column::Node => html! {
            <th scope="row">
                <button
                    id={button_id(row.id)}
                    class="node-name"
                    aria-disabled={is_removed.to_string()}
                    onclick={(!is_removed).then(|| action(dispatch, Action::Focus(Focus::Node(row.id))))}
                >
                    <Swatch node={row.id} name={row.name.to_string()} />
                    <span class="clipped" translate="no" title={row.name.to_string()}>{ row.name.as_str() }</span>
                </button>
            </th>
        },
        Column::Status => {
            let (label, tone) = props.status;
            html! { <td><span class={classes!("badge", tone.class())}>{ label }</span></td> }
        }
        Column::Zone => {
            html! { <td><span class="clipped" translate="no">{ row.zone.as_str() }</span></td> }
        }
        Column::Held => keys_cell(row.held.keys, copies, scale),
        Column::Keys if props.copies.is_some() => number(count(primaries)),
        Column::Keys => keys_cell(primaries, copies, scale),
        Column::Delta => number(signed(copies.before, copies.after)),
        Column::Requests => number(percent_of(row.primary.requests, scale.total.requests)),
        Column::Weight => number(row.weight.to_string()),
        Column::VirtualNodes => number(count(row.virtual_nodes.into())),
        Column::Share => number(percent(row.share)),
        Column::Bytes => number(bytes(row.primary.bytes)),
    }
}

/// Renders the key count as a bar, the previous count as its shadow and the fair share as a tick.
fn keys_cell(keys: u64, Copies { before, fair, .. }: Copies, scale: &Scale) -> Html {
    let style = format!(
        "--now: {:.3}; --before: {:.3}; --fair: {:.3}",
        ratio(keys, scale.keys),
        ratio(before, scale.keys),
        ratio(fair, scale.keys),
    );
    html! {
        <td class="number node-keys" title={format!("Fair share: {}", count(fair))}>
            <div><span class="key-bar" {style} /><span>{ count(keys) }</span></div>
        </td>
    }
}
