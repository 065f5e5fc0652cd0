//! The table of live nodes, with the controls that add, remove and replace them.

use yew::prelude::*;

use super::ClusterProps;
use super::api::Error;
use super::form::{Input, submit, use_task, value_of};
use super::membership::{Confirm, Edit};
use super::model::Node;
use crate::format::numbers::{bytes, count};
use crate::format::text::reason;
use crate::ui::widgets::{Card, Table, Tone};

type OnEdit = Callback<Result<Edit, Error>>;

#[component]
pub(super) fn Nodes(ClusterProps { api, cluster }: &ClusterProps) -> Html {
    let task = use_task(api);
    let on_edit = cluster.is_ringlab().then(|| {
        let (api, task) = (api.clone(), task.clone());
        Callback::from(move |edit: Result<Edit, Error>| {
            let api = api.clone();
            task.run(async { edit?.preview(api).await });
        })
    });
    let confirmation = task.view(|(edit, preview)| {
        let task = task.clone();
        html! { <Confirm api={api.clone()} cluster={cluster.clone()} edit={edit.clone()} preview={preview.clone()} on_close={move |()| task.reset()} /> }
    });
    html! {
        <Card title="Nodes">
            <Table label="Live nodes">
                <thead>
                    <tr>
                        <th>{ "Node" }</th>
                        <th>{ "State" }</th>
                        <th class="number">{ if cluster.is_ringlab() { "Copies" } else { "Keys" } }</th>
                        <th class="number wide-only">{ "Size" }</th>
                        if on_edit.is_some() {
                            <th class="number wide-only">{ "Weight" }</th>
                            <th class="wide-only">{ "Zone" }</th>
                            <td />
                        }
                    </tr>
                </thead>
                <tbody>{ for cluster.nodes.iter().map(|node| row(node, on_edit.as_ref())) }</tbody>
            </Table>
            if !cluster.standby.is_empty() {
                <p>{ format!("Waiting as standby: {}.", cluster.standby.join(", ")) }</p>
            }
            if let Some(on_edit) = on_edit.clone() {
                <AddNode {on_edit} />
            }
            { confirmation }
        </Card>
    }
}

fn row(node: &Node, on_edit: Option<&OnEdit>) -> Html {
    let tone = match node.state.as_str() {
        "down" => Tone::Bad,
        _ if node.problem.is_some() => Tone::Warn,
        "live" | "primary" => Tone::Good,
        _ => Tone::Neutral,
    };
    let button = |label: &str, edit: Edit| {
        let onclick = on_edit.map(|on_edit| on_edit.reform(move |_| Ok(edit.clone())));
        html! { <button class="button small" aria-label={format!("{label} {}", node.name)} {onclick}>{ label }</button> }
    };
    // A node that does not answer has the counts of its last report, or 0 without one.
    let figure = |text: String| match (node.state.as_str(), node.keys) {
        ("down", 0) => html! { "unknown" },
        ("down" | "unknown", _) => {
            html! { <span class="muted">{ text }{ " when last seen" }</span> }
        }
        _ => html! { { text } },
    };
    html! {
        <tr key={node.id}>
            <th scope="row">{ &node.name }</th>
            <td>
                <span class={classes!("badge", tone.class())}>{ &node.state }</span>
                if let Some(problem) = &node.problem {
                    <p class="live-problem small">{ reason(problem) }</p>
                }
            </td>
            <td class="number">{ figure(count(node.keys)) }</td>
            <td class="number wide-only">{ figure(bytes(node.bytes)) }</td>
            if on_edit.is_some() {
                <td class="number wide-only">{ node.weight }</td>
                <td class="wide-only">{ &node.zone }</td>
                <td class="number live-actions">
                    if node.state == "down" { { button("Replace", Edit::replace(node)) }{ " " } }
                    { button("Remove", Edit::remove(node)) }
                </td>
            }
        </tr>
    }
}

#[derive(PartialEq, Properties)]
struct AddProps {
    on_edit: OnEdit,
}

#[component]
fn AddNode(props: &AddProps) -> Html {
    let fields = [use_node_ref(), use_node_ref(), use_node_ref()];
    let [name, weight, zone] = fields.clone();
    let on_edit = props.on_edit.clone();
    let onsubmit = submit(move || {
        let [name, weight, zone] = fields.each_ref().map(value_of);
        on_edit.emit(Edit::add(name.trim(), weight.trim(), zone.trim()));
    });
    html! {
        <form class="live-fields" {onsubmit}>
            <Input label="Name" placeholder="automatic" node={name} />
            <Input label="Weight" placeholder="1" node={weight} />
            <Input label="Zone" placeholder="none" node={zone} />
            <button class="button">{ "Add node" }</button>
        </form>
    }
}
