//! The Live view: the real cluster behind a server's `/ui`.

mod api;
mod charts;
mod editor;
mod entry;
mod form;
mod headline;
mod keys;
mod membership;
mod model;
mod nodes;
mod picture;
mod polling;
mod recorder;
mod sample;
mod simulate;

use std::rc::Rc;

use yew::prelude::*;

use self::api::Api;
use self::charts::{Traffic, Transfers};
use self::form::{Input, submit, value_of};
use self::headline::headline;
use self::keys::Keys;
use self::model::Cluster;
use self::nodes::Nodes;
use self::picture::Picture;
use self::polling::use_cluster;
use self::simulate::Simulate;
use crate::format::text::reason;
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
    let refusal = live.error.as_ref().filter(|error| error.needs_token());
    let known = live.cluster.clone().map(|cluster| ClusterProps {
        api: api.clone(),
        cluster,
    });
    let shown = known.clone().filter(|_| refusal.is_none());
    // The cards with fields stay mounted while the user signs in, so that they keep what was typed.
    html! {
        <div class="view live">
            <h2 class="live-banner">
                <strong>{ "Live cluster." }</strong>{ " Changes in this view affect real data. The other views are simulations." }
            </h2>
            if let (Some(error), None) = (&live.error, refusal) {
                <Notice tone={Tone::Bad}>{ reason(error) }{ " The figures here are out of date." }</Notice>
            }
            if let Some(props) = shown.clone() {
                <div class="row live-summary">
                    { headline(&props.cluster, live.error.is_some()) }
                    <Simulate ..props />
                </div>
            }
            <div class="live-columns" hidden={known.is_none() && refusal.is_none()}>
                if let Some(error) = refusal {
                    <SignIn problem={api.has_token().then(|| reason(error))} {on_token} />
                } else if let Some(props) = shown.clone() {
                    <Picture ..props />
                }
                <div class="stack">
                    if let Some(props) = known.clone() {
                        <div hidden={refusal.is_some()}><Nodes ..props /></div>
                    }
                    <Keys api={api.clone()} cluster={shown.clone().map(|props| props.cluster)} />
                    if let Some(props) = shown.clone() {
                        <Traffic samples={live.traffic.clone()} />
                        <Transfers ..props />
                    }
                </div>
            </div>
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
