//! Previews a membership change and asks for confirmation.

use std::rc::Rc;

use gloo::net::http::Method;
use ringlab_client::{NewNode, Plan};
use web_sys::HtmlDialogElement;
use yew::prelude::*;

use super::api::{Api, Error};
use super::form::{ConfirmButton, use_task};
use super::model::{Cluster, Node};
use crate::format::numbers::percent;
use crate::format::text::{list, plural};

/// A request that adds, removes or replaces a node.
#[derive(Clone, PartialEq)]
pub(super) struct Edit {
    title: String,
    method: Method,
    path: String,
    body: Option<String>,
    /// The weight of the node that it adds, or 0.
    added_weight: f64,
}

impl Edit {
    pub(super) fn add(name: &str, weight: &str, zone: &str) -> Result<Self, Error> {
        let weight = if weight.is_empty() { "1" } else { weight };
        let weight = weight
            .parse::<f64>()
            .ok()
            .filter(|weight| weight.is_finite());
        let node = NewNode {
            name: (!name.is_empty()).then(|| name.to_owned()),
            weight: Some(
                weight.ok_or_else(|| Error::new("the weight must be a number, such as 1.5"))?,
            ),
            zone: Some(zone.to_owned()),
        };
        Ok(Self {
            title: format!("Add {}", node.name.as_deref().unwrap_or("a node")),
            method: Method::POST,
            path: "admin/nodes".to_owned(),
            body: Some(serde_json::to_string(&node).map_err(Error::new)?),
            added_weight: node.weight.unwrap_or(1.0),
        })
    }

    pub(super) fn remove(node: &Node) -> Self {
        Self {
            title: format!("Remove {}", node.name),
            method: Method::DELETE,
            path: format!("admin/nodes/{}", node.id),
            body: None,
            added_weight: 0.0,
        }
    }

    pub(super) fn replace(node: &Node) -> Self {
        Self {
            title: format!("Replace {}", node.name),
            method: Method::POST,
            path: format!("admin/nodes/{}/replace", node.id),
            body: None,
            added_weight: node.weight,
        }
    }

    pub(super) async fn preview(self, api: Api) -> Result<(Self, Plan), Error> {
        let preview = self.send(&api, "dry_run=true").await;
        Ok((self, preview.map_err(Error::of_preview)?))
    }

    async fn send(&self, api: &Api, query: &str) -> Result<Plan, Error> {
        let path = format!("{}?{query}", self.path);
        let response = api.send(self.method.clone(), &path, self.body.as_deref());
        Ok(response.await?.json().await?)
    }
}

#[derive(Clone, PartialEq, Properties)]
pub(super) struct Props {
    pub api: Api,
    pub cluster: Rc<Cluster>,
    pub edit: Edit,
    pub preview: Plan,
    pub on_close: Callback<()>,
}

fn show(dialog: &NodeRef) {
    if let Some(dialog) = dialog.cast::<HtmlDialogElement>() {
        // This fails only if the dialog is already open.
        let _ = dialog.show_modal();
    }
}

/// Says what a change copies, when keys have `before` copies and are to have `after`.
fn transfer(plan: &Plan, before: u32, after: u32) -> String {
    let copies = plural(plan.keys_estimated, "copy", "copies");
    match plan.lost.len() {
        // Fewer copies mean fewer nodes than N, each of which has every key already.
        _ if after < before && plan.added.is_empty() => "It makes no new copies: the remaining nodes only exchange any writes that one has missed.".to_owned(),
        0 => format!("It transfers about {copies} of keys."),
        _ if before == 1 => "The node is down and has the only copy of its keys, so they are lost.".to_owned(),
        _ => format!("It makes about {copies} of keys. Those of a node that is down come from their other replicas."),
    }
}

#[component]
pub(super) fn Confirm(props: &Props) -> Html {
    let (dialog, task, is_accepted) = (use_node_ref(), use_task(&props.api), use_state(|| false));
    use_effect_with(dialog.clone(), show);
    // A page cannot keep Escape from closing a dialog, but the server's answer has to appear in it.
    let onclose = if task.is_running() {
        let dialog = dialog.clone();
        Callback::from(move |_| show(&dialog))
    } else {
        props.on_close.reform(drop)
    };
    let confirm = {
        let (props, task) = (props.clone(), task.clone());
        move |_| {
            let Props {
                api,
                edit,
                on_close,
                ..
            } = props.clone();
            task.run(async move { edit.send(&api, "wait=0").await.map(|_| on_close.emit(())) });
        }
    };
    let Props {
        edit,
        preview,
        on_close,
        ..
    } = props;
    let (before, after) = props.cluster.copies(preview, edit.added_weight);
    let copies = |count: u32| plural(count.into(), "copy", "copies");
    let blockers = list(
        props
            .cluster
            .blockers(preview)
            .map(|node| node.name.clone()),
    );
    let transfer = transfer(preview, before, after);
    let is_blocked = after < before && !*is_accepted;
    html! {
        <dialog ref={dialog} class="card live-dialog" aria-label={edit.title.clone()} {onclose}>
            <h3>{ format!("{}?", edit.title) }</h3>
            <p>{ format!("This changes the real cluster. {transfer}") }</p>
            if blockers.is_empty() {
                <p>{ format!("Afterwards, each key has {}.", copies(after)) }</p>
            } else {
                <p>{ format!("Each key is then meant to have {}, but the change cannot finish until {blockers} can be reached or replaced.", copies(after)) }</p>
            }
            if after < before {
                <label class="switch">
                    <input type="checkbox" onchange={move |_| is_accepted.set(!*is_accepted)} />
                    { format!("Keep {} of each key instead of {before}", copies(after)) }
                </label>
            }
            if preview.share_at_risk > 0.0 {
                <p>{ format!("Writes may be lost in {} of the ring.", percent(preview.share_at_risk)) }</p>
            }
            { task.view(|()| Html::default()) }
            <div class="row">
                <button class="button push" onclick={on_close.reform(drop)} disabled={task.is_running()}>{ "Cancel" }</button>
                <ConfirmButton label={edit.title.clone()} onclick={confirm} disabled={is_blocked} />
            </div>
        </dialog>
    }
}
