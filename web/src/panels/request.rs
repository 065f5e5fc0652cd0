//! The request panel: sends a put, get or delete and shows its trace.

pub mod model;
pub mod siblings;
pub mod text;
pub mod trace;

use std::sync::Arc;

use ringlab::ring::hash::token;
use ringlab_sim::engine::protocol::{
    ChangeReport, Command, KeySource, NodeTable, Request as Asked, Situation, Subject, Trace, User,
};
use web_sys::{InputEvent, MouseEvent, SubmitEvent};
use yew::{AttrValue, Callback, Html, Properties, component, html, use_node_ref, use_state_eq};

use self::trace::TraceView;
use crate::engine::state::{Refusals, Section};
use crate::hooks::{use_dispatch, use_engine};
use crate::ui::field::text_of;
use crate::ui::palette::Look;
use crate::ui::state::Action;
use crate::ui::text_field::{TextField, typed};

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
    pub situation: Section<Arc<Situation>>,
    /// The report on the latest layout change.
    pub change: Section<ChangeReport>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The active colour scheme.
    pub look: Look,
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
            let key = typed(&key).into_bytes();
            if !key.is_empty() {
                // An empty key is refused, and must not change the selection.
                dispatch.dispatch(Action::Request(token(&key)));
            }
            let asked = match operation {
                Operation::Put => Asked::Put {
                    key,
                    value: value.as_bytes().to_vec(),
                },
                Operation::Get => Asked::Get { key },
                Operation::Delete => Asked::Delete { key },
            };
            engine.send(Command::Request(user, asked));
        })
    };
    let choose = |chosen: Operation| {
        let operation = operation.clone();
        Callback::from(move |_: MouseEvent| operation.set(chosen))
    };
    let speak_for = |user: User| {
        let dispatch = dispatch.clone();
        Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::User(user)))
    };
    let edits = |subject| engine.edits(subject).reform(|_: InputEvent| ());
    let types_value = {
        let (value, edited) = (value.clone(), engine.edits(Subject::Value));
        Callback::from(move |event: InputEvent| {
            value.set(text_of(&event).unwrap_or_default().into());
            edited.emit(());
        })
    };
    let situation = props.situation.get();
    let is_sample = situation.is_some_and(|situation| situation.keys == KeySource::Sample);
    html! {
        <section class="panel request" aria-labelledby="request-title">
            <header class="panel-header">
                <h2 id="request-title">{ text::REQUEST }</h2>
                <div class="speaker">
                    <span aria-hidden="true">{ text::AS }</span>
                    <div class="segments" role="group" aria-label={text::USER} title={text::USER_NOTE}>
                        for user in [User::Ada, User::Ben] {
                            <button
                                aria-pressed={(user == props.user).to_string()}
                                onclick={speak_for(user)}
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
                    hint={if is_sample { text::KEY_HINT } else { "" }}
                    wrong={props.refusals.why(&Subject::Key)}
                    input={key}
                    oninput={edits(Subject::Key)}
                />
                if *operation == Operation::Put {
                    <TextField
                        id="request-value"
                        class="inline grow"
                        label={text::VALUE}
                        wrong={props.refusals.why(&Subject::Value)}
                        value={(*value).clone()}
                        oninput={types_value}
                    />
                }
                <button class="button primary" type="submit">{ text::SEND }</button>
            </form>
            <TraceView
                trace={props.trace.clone()}
                situation={props.situation.clone()}
                change={props.change.clone()}
                nodes={props.nodes.clone()}
                look={props.look}
                refusals={props.refusals.clone()}
            />
        </section>
    }
}
