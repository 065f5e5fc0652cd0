//! The request panel: sends a put, get or delete and shows its trace.

pub mod model;
pub mod siblings;
pub mod text;
pub mod trace;

use std::sync::Arc;

use ringlab::ring::hash::token;
use ringlab_sim::engine::protocol::{
    ChangeReport, ClusterSpec, Command, KeySource, NodeTable, Request as ClientRequest, Subject,
    Trace, User,
};
use web_sys::{InputEvent, MouseEvent, SubmitEvent};
use yew::{AttrValue, Callback, Html, Properties, component, html, use_node_ref, use_state_eq};

use self::trace::TraceView;
use crate::engine::state::{Refusals, Section};
use crate::hooks::{use_dispatch, use_engine};
use crate::ui::field::event_value;
use crate::ui::palette::ColourScheme;
use crate::ui::state::Action;
use crate::ui::text_field::{TextField, input_value};

/// The element id of the key field, which a keyboard shortcut focuses.
pub const KEY_FIELD: &str = "request-key";

/// Properties of [`Request`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The simulated user who sends requests.
    pub user: User,
    /// The trace of the latest request.
    pub trace: Section<Trace>,
    /// The current cluster spec.
    pub spec: Section<Arc<ClusterSpec>>,
    /// The report on the latest layout change.
    pub change: Section<ChangeReport>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The active colour scheme.
    pub scheme: ColourScheme,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Operation {
    Put,
    Get,
    Delete,
}

/// Renders the request form and the latest trace.
#[component]
pub fn Request(props: &Props) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let operation = use_state_eq(|| Operation::Get);
    let key = use_node_ref();
    // The value lives here because its field is mounted only for a put.
    let value = use_state_eq(AttrValue::default);
    let onsubmit = {
        let (engine, dispatch) = (engine.clone(), dispatch.clone());
        let (user, operation) = (props.user, *operation);
        let (key, value) = (key.clone(), value.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let key = input_value(&key).into_bytes();
            if !key.is_empty() {
                // An empty key is refused, and must not change the selection.
                dispatch.dispatch(Action::Request(token(&key)));
            }
            let request = match operation {
                Operation::Put => ClientRequest::Put {
                    key,
                    value: value.as_bytes().to_vec(),
                },
                Operation::Get => ClientRequest::Get { key },
                Operation::Delete => ClientRequest::Delete { key },
            };
            engine.send(Command::Request(user, request));
        })
    };
    let choose = |chosen: Operation| {
        let operation = operation.clone();
        Callback::from(move |_: MouseEvent| operation.set(chosen))
    };
    let select_user = |user: User| {
        let dispatch = dispatch.clone();
        Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::User(user)))
    };
    let on_edit = |subject| engine.on_edit(subject).reform(|_: InputEvent| ());
    let on_value_input = {
        let (value, on_value_edit) = (value.clone(), engine.on_edit(Subject::Value));
        Callback::from(move |event: InputEvent| {
            value.set(event_value(&event).unwrap_or_default().into());
            on_value_edit.emit(());
        })
    };
    let spec = props.spec.get();
    let is_sample = spec.is_some_and(|spec| spec.keys == KeySource::Sample);
    html! {
        <section class="panel request" aria-labelledby="request-title">
            <header class="panel-header">
                <h2 id="request-title">{ text::TITLE }</h2>
                <div class="speaker">
                    <span aria-hidden="true">{ text::AS }</span>
                    <div class="segments" role="group" aria-label={text::USER} title={text::USER_NOTE}>
                        for user in [User::Ada, User::Ben] {
                            <button
                                aria-pressed={(user == props.user).to_string()}
                                onclick={select_user(user)}
                            >
                                { text::user(user) }
                            </button>
                        }
                    </div>
                </div>
                <div class="segments" role="group" aria-label={text::OPERATION}>
                    for (chosen, label) in [
                        (Operation::Get, text::GET),
                        (Operation::Put, text::PUT),
                        (Operation::Delete, text::DELETE),
                    ] {
                        <button
                            aria-pressed={(chosen == *operation).to_string()}
                            onclick={choose(chosen)}
                        >
                            { label }
                        </button>
                    }
                </div>
            </header>
            <form class="request-form form-line" {onsubmit}>
                <TextField
                    id={KEY_FIELD}
                    class="inline grow"
                    label={text::KEY}
                    placeholder={if is_sample { text::KEY_HINT } else { "" }}
                    error={props.refusals.reason(&Subject::Key)}
                    input={key}
                    oninput={on_edit(Subject::Key)}
                />
                if *operation == Operation::Put {
                    <TextField
                        id="request-value"
                        class="inline grow"
                        label={text::VALUE}
                        error={props.refusals.reason(&Subject::Value)}
                        value={(*value).clone()}
                        oninput={on_value_input}
                    />
                }
                <button class="button primary" type="submit">{ text::SEND }</button>
            </form>
            <TraceView
                trace={props.trace.clone()}
                spec={props.spec.clone()}
                change={props.change.clone()}
                nodes={props.nodes.clone()}
                scheme={props.scheme}
                refusals={props.refusals.clone()}
            />
        </section>
    }
}
