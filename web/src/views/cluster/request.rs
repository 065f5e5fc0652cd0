//! The Request tab: sends a put, get or delete and shows what became of it.

pub mod model;
mod siblings;
pub(crate) mod text;
mod trace;
mod wrong_read;

use ringlab_core::ring::hash::token;
use ringlab_sim::internal::engine::protocol::{Request as ClientRequest, Subject, User};
use serde::{Deserialize, Serialize};
use yew::prelude::*;

use self::trace::TraceView;
use self::wrong_read::Explanation;
use super::PanelProps;
use super::held::HoldSwitch;
use super::inside::Inside;
use super::key_form::sending;
use crate::format::text::user_name;
use crate::hooks::{use_dispatch, use_engine};
use crate::mechanisms::Mechanism;
use crate::state::Action;
use crate::ui::session::use_saved;
use crate::ui::text_field::{TextField, input_value};
use crate::ui::widgets::Segments;
use crate::views::field::event_value;

/// The element id of the key field, which a keyboard shortcut focuses.
pub const KEY_FIELD: &str = "request-key";
/// The sample's most requested key.
const EXAMPLE_KEY: &str = "semver";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Get,
    Put,
    Delete,
}

impl Operation {
    fn request(self, key: &str, value: &str) -> ClientRequest {
        let (key, value) = (key.into(), value.into());
        match self {
            Self::Get => ClientRequest::Get { key },
            Self::Put => ClientRequest::Put { key, value },
            Self::Delete => ClientRequest::Delete { key },
        }
    }
}

pub(super) fn users() -> Vec<(User, AttrValue)> {
    Vec::from([User::Ada, User::Ben].map(|user| (user, user_name(user).into())))
}

#[component]
pub(super) fn Request(props: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let (operation, user) = (
        use_saved("request-operation", Operation::Get),
        use_saved("request-user", User::default()),
    );
    let key = use_saved(KEY_FIELD, EXAMPLE_KEY.to_owned());
    let value = use_saved("request-value", String::new());
    let (chosen, sender, holds) = (*operation, *user, props.view.holds);
    let (key_input, value_input) = (use_node_ref(), use_node_ref());
    let inputs = (key_input.clone(), value_input.clone());
    let onsubmit = engine.callback(move |event: SubmitEvent| {
        event.prevent_default();
        // On a busy page, the last render may predate the last keystroke.
        let request = chosen.request(&input_value(&inputs.0), &input_value(&inputs.1));
        dispatch.dispatch(Action::Request(token(request.key())));
        sending(sender, request, holds)
    });
    let field = |id: &'static str,
                 label: &'static str,
                 subject,
                 text: UseStateHandle<String>,
                 input: NodeRef| {
        let (value, error) = ((*text).clone(), props.state.refusals.reason(&subject));
        let oninput = engine.on_edit(subject).reform(move |event: InputEvent| {
            text.set(event_value(&event).unwrap_or_default());
        });
        html! { <TextField {id} class="inline grow" {label} value={AttrValue::from(value)} {error} {oninput} {input} /> }
    };
    let operations = vec![
        (Operation::Get, "Get".into()),
        (Operation::Put, "Put".into()),
        (Operation::Delete, "Delete".into()),
    ];
    if let Some(read) = props.view.explained.clone() {
        return html! { <Explanation {read} state={props.state.clone()} /> };
    }
    html! {
        <>
            <div class="row">
                <Segments<Operation>
                    label="Operation"
                    options={operations}
                    value={chosen}
                    on_change={move |next| operation.set(next)}
                />
                <span class="muted small push">{ "Client" }</span>
                <Segments<User> label="Client" options={users()} value={sender} on_change={move |next| user.set(next)} />
            </div>
            <form class="row form-line" {onsubmit}>
                { field(KEY_FIELD, "Key", Subject::Key, key, key_input) }
                if chosen == Operation::Put {
                    { field("request-value", "Value", Subject::Value, value, value_input) }
                }
                <button class="button primary" type="submit">{ "Send" }</button>
            </form>
            <HoldSwitch ..props.clone() />
            <TraceView ..props.clone() />
            if props.state.frame.followed.is_some() {
                <Inside offered={vec![Mechanism::Versions]} panel={props.clone()} />
            }
        </>
    }
}
