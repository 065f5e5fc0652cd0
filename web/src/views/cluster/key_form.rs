//! The form beside the picture that puts and gets a key.

use ringlab_sim::engine::protocol::{Command, Request, Subject, User};
use ringlab_sim::lab::protocol::ActionKind;
use yew::prelude::*;

use super::PanelProps;
use super::request::{text, users};
use crate::engine::EngineHandle;
use crate::hooks::{Dispatch, use_dispatch, use_engine};
use crate::ui::field::event_value;
use crate::ui::state::Action;
use crate::ui::text::brief;
use crate::ui::text_field::{TextField, input_value};
use crate::ui::widgets::Segments;
use crate::wire::challenge::Challenge;

/// A key that moves to the first node that joins, and its value.
const EXAMPLE: [&str; 2] = ["city", "Lisbon"];

/// Sends a request, and clears whatever would hide it. Stopped time runs until the reply.
pub(super) fn send(engine: &EngineHandle, dispatch: &Dispatch, request: Command, is_paused: bool) {
    dispatch.dispatch(Action::Type(None));
    engine.send(request);
    if is_paused {
        engine.send(Command::Settle);
    }
}

#[component]
pub(super) fn KeyForm(PanelProps { state, view }: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let (key, value) = (
        use_state_eq(|| AttrValue::from(EXAMPLE[0])),
        use_state_eq(|| AttrValue::from(EXAMPLE[1])),
    );
    let (key_input, value_input, user) =
        (use_node_ref(), use_node_ref(), use_state_eq(User::default));
    let has_users = view.challenge == Some(Challenge::Siblings);
    let sender = if has_users { *user } else { User::default() };
    let submit = Callback::from({
        let (engine, dispatch, is_paused) =
            (engine.clone(), dispatch.clone(), view.playback.paused);
        let inputs = [key_input.clone(), value_input.clone()];
        move |is_put| {
            // On a busy page, the last render may predate the last keystroke.
            let [key, value] = inputs
                .each_ref()
                .map(|input| input_value(input).into_bytes());
            let request = if is_put {
                Request::Put { key, value }
            } else {
                Request::Get { key }
            };
            send(
                &engine,
                &dispatch,
                Command::Request(sender, request),
                is_paused,
            );
        }
    });
    let onsubmit = submit.reform(|event: SubmitEvent| {
        event.prevent_default();
        true
    });
    let (key_setter, value_setter) = (key.setter(), value.setter());
    let on_key = engine
        .on_edit(Subject::Key)
        .reform(move |event: InputEvent| {
            let text = event_value(&event).unwrap_or_default();
            dispatch.dispatch(Action::Type(
                (!text.is_empty()).then(|| text.clone().into_bytes()),
            ));
            key_setter.set(text.into());
        });
    let on_value = engine
        .on_edit(Subject::Value)
        .reform(move |event: InputEvent| {
            value_setter.set(event_value(&event).unwrap_or_default().into());
        });
    let is_latest = state.frame.last_action == Some(ActionKind::Request);
    let result = state.trace.get().filter(|_| is_latest).map(|trace| {
        let answer = trace
            .answer
            .as_ref()
            .map(|answer| text::answer(&trace.request, answer));
        html! {
            <>
                { format!("{} {} → ", text::verb(&trace.request), brief(trace.request.key())) }
                <strong>{ answer.unwrap_or_else(|| "waiting…".to_owned()) }</strong>
            </>
        }
    });
    let is_suggested = state.frame.user_keys.is_empty() && view.challenge.is_none();
    html! {
        <form class="key-form" aria-label="Request" {onsubmit}>
            if has_users {
                <Segments<User> label="User" options={users()} value={sender} on_change={move |next| user.set(next)} />
            }
            <TextField id="own-key" label="Key" value={(*key).clone()} error={state.refusals.reason(&Subject::Key)} oninput={on_key} input={key_input} />
            <TextField id="own-value" label="Value" value={(*value).clone()} error={state.refusals.reason(&Subject::Value)} oninput={on_value} input={value_input} />
            <button class={classes!("button", is_suggested.then_some("primary"))} type="submit">{ "Put" }</button>
            <button class="button" type="button" onclick={submit.reform(|_| false)}>{ "Get" }</button>
            <p class="key-result clipped" role="status">{ result }</p>
        </form>
    }
}
