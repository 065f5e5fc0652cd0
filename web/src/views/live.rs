//! The Live view: the real cluster behind a server's `/ui`.

mod api;
mod charts;
mod editor;
mod entry;
mod form;
mod keys;
mod membership;
mod model;
mod nodes;
mod polling;
mod simulate;

use std::rc::Rc;

use yew::prelude::*;

use self::api::Api;
use self::charts::{KeysPerNode, Ownership, Traffic, Transfers};
use self::form::{Input, submit, value_of};
use self::keys::Keys;
use self::model::{Cluster, Node};
use self::nodes::Nodes;
use self::polling::use_cluster;
use self::simulate::Simulate;
use crate::ui::numbers::count;
use crate::ui::text::{plural, reason};
use crate::ui::widgets::{Card, Notice, Tone};

#[derive(Clone, PartialEq, Properties)]
struct ClusterProps {
    api: Api,
    cluster: Rc<Cluster>,
}

/// Renders the view.
#[component]
pub fn LiveView() -> Html {
    let api = use_state(Api::default);
    let live = use_cluster(&api);
    let setter = api.setter();
    let on_token = Callback::from(move |token: String| setter.set(Api::with_token(token.trim())));
    let api = (*api).clone();
    let body = match (&live.error, &live.cluster) {
        (Some(error), _) if error.needs_token() => html! {
            <div class="grid">
                <SignIn problem={api.has_token().then(|| reason(error))} {on_token} />
                <Keys {api} cluster={None} />
            </div>
        },
        (error, cluster) => html! {
            <>
                if let Some(error) = error {
                    <Notice tone={Tone::Bad}>{ reason(error) }{ " The figures here are out of date." }</Notice>
                }
                if let Some(cluster) = cluster.clone() {
                    { overview(ClusterProps { api, cluster }, error.is_some(), html! { <Traffic samples={live.traffic.clone()} /> }) }
                }
            </>
        },
    };
    html! {
        <div class="view live">
            <h2 class="live-banner">
                <strong>{ "Live cluster." }</strong>{ " Changes in this view affect real data. The other views are simulations." }
            </h2>
            { body }
        </div>
    }
}

fn overview(props: ClusterProps, is_stale: bool, traffic: Html) -> Html {
    html! {
        <>
            <div class="row">
                { headline(&props.cluster, is_stale) }
                <Simulate ..props.clone() />
            </div>
            <div class="live-columns">
                <div class="stack">
                    <Ownership ..props.clone() />
                    <Keys api={props.api.clone()} cluster={props.cluster.clone()} />
                </div>
                <div class="stack">
                    <Nodes ..props.clone() />
                    <div class="grid"><KeysPerNode ..props.clone() />{ traffic }</div>
                    <Transfers ..props />
                </div>
            </div>
        </>
    }
}

fn headline(cluster: &Cluster, is_stale: bool) -> Html {
    let nodes = plural(cluster.nodes.len() as u64, "node", "nodes");
    let is_troubled = |node: &&Node| node.problem.is_some() || node.state == "down";
    let troubled = cluster.nodes.iter().filter(is_troubled).count() as u64;
    let current = cluster.problems.iter().filter(|_| !is_stale);
    let mut problems = current.map(|problem| format!("{} ", reason(problem)));
    let health = match (cluster.ready, troubled) {
        _ if is_stale => "The cluster's health is unknown.".to_owned(),
        (true, 0) => problems.next().unwrap_or(format!("Healthy: {nodes} up.")),
        (true, _) => format!(
            "Every key is available, with problems on {} of {nodes}.",
            count(troubled)
        ),
        (false, _) => problems
            .next()
            .unwrap_or("Some keys are unavailable.".into()),
    };
    html! {
        <div>
            <p class="headline" role="status">{ health }</p>
            <p class="muted">{ for problems }{ &cluster.description }</p>
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct SignInProps {
    problem: Option<String>,
    on_token: Callback<String>,
}

#[component]
fn SignIn(props: &SignInProps) -> Html {
    let token = use_node_ref();
    let onsubmit = submit({
        let (token, on_token) = (token.clone(), props.on_token.clone());
        move || on_token.emit(value_of(&token))
    });
    html! {
        <Card title="Sign in">
            <form class="stack" {onsubmit}>
                <p>{ "Viewing the cluster needs the admin token. The page keeps it only until you reload." }</p>
                <div class="live-fields">
                    <Input label="Token" kind="password" node={token} required=true />
                    <button class="button primary">{ "Sign in" }</button>
                </div>
                if let Some(problem) = &props.problem {
                    <Notice tone={Tone::Bad}>{ problem }</Notice>
                }
            </form>
        </Card>
    }
}
