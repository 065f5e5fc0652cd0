//! Previews a membership change and asks for confirmation.

use gloo::net::http::Method;
use ringlab_client::{NewNode, Plan};
use web_sys::HtmlDialogElement;
use yew::prelude::*;

use super::api::{Api, Error};
use super::form::use_task;
use super::model::Node;
use crate::ui::text::plural;

/// A request that adds or removes a node.
#[derive(Clone, PartialEq)]
pub(super) struct Edit {
    title: String,
    method: Method,
    path: String,
    body: Option<String>,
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
        })
    }

    pub(super) fn remove(node: &Node) -> Self {
        Self {
            title: format!("Remove {}", node.name),
            method: Method::DELETE,
            path: format!("admin/nodes/{}", node.id),
            body: None,
        }
    }

    pub(super) async fn preview(self, api: Api) -> Result<(Self, Plan), Error> {
        let preview = self.send(&api, "dry_run=true").await?;
        Ok((self, preview))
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
    pub edit: Edit,
    pub preview: Plan,
    pub on_close: Callback<()>,
}

#[component]
pub(super) fn Confirm(props: &Props) -> Html {
    let (dialog, task) = (use_node_ref(), use_task());
    use_effect_with(dialog.clone(), |dialog| {
        // This fails only if the dialog is already open.
        dialog
            .cast::<HtmlDialogElement>()
            .map(|dialog| dialog.show_modal());
    });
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
    html! {
        <dialog ref={dialog} class="card live-dialog" aria-label={edit.title.clone()} onclose={on_close.reform(drop)}>
            <h3>{ format!("{}?", edit.title) }</h3>
            <p>{ format!("This changes the real cluster, and copies about {}.", plural(preview.keys_estimated, "key", "keys")) }</p>
            if !preview.lost.is_empty() {
                <p>{ "The node is down, so its keys will be copied from their other replicas." }</p>
            }
            { task.view(|()| Html::default()) }
            <div class="row">
                <button class="button push" onclick={on_close.reform(drop)} disabled={task.is_running()}>{ "Cancel" }</button>
                <button class="button danger" onclick={confirm}>{ &edit.title }</button>
            </div>
        </dialog>
    }
}
