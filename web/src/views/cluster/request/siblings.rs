//! Shows the siblings returned by a read, and resolves them by writing one of them or a merged
//! value.

use ringlab_sim::internal::engine::protocol::{Answer, Command, Request, Subject, Trace, User};
use web_sys::{InputEvent, MouseEvent, SubmitEvent};
use yew::{
    AttrValue, Callback, Html, Properties, component, hook, html, use_effect_with, use_node_ref,
    use_state_eq,
};

use super::text;
use crate::engine::state::{Refusals, Section};
use crate::hooks::use_engine;
use crate::ui::text_field::{TextField, input_value};
use crate::views::field::event_value;

/// Properties of [`Siblings`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub(super) struct Props {
    /// The user whose read returned the siblings.
    pub user: User,
    /// The concurrent values.
    pub values: Vec<Vec<u8>>,
    /// Writes a value that supersedes all siblings.
    pub resolve: Callback<Vec<u8>>,
    /// The commands that the engine most recently refused.
    pub refusals: Refusals,
}

/// Renders the siblings and the merge form.
#[component]
pub(super) fn Siblings(props: &Props) -> Html {
    let engine = use_engine();
    let input = use_state_eq(|| None::<String>);
    let merged = (*input).clone();
    let merged = merged.unwrap_or_else(|| text::joined(&props.values));
    let field = use_node_ref();
    let onsubmit = {
        let (resolve, field) = (props.resolve.clone(), field.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            resolve.emit(input_value(&field).into_bytes());
        })
    };
    let oninput = Callback::from(move |event: InputEvent| {
        input.set(event_value(&event));
        engine.clear_refusal(Subject::Value);
    });
    html! {
        <div class="siblings" role="group" aria-label="Siblings">
            <p class="muted small">{ text::siblings(props.values.len() as u64, props.user) }</p>
            <ul>
                for value in &props.values {
                    { sibling(value, &props.resolve) }
                }
            </ul>
            <form class="row form-line" {onsubmit}>
                <TextField
                    id="merged-value"
                    class="inline grow"
                    label="Merged value"
                    value={AttrValue::from(merged)}
                    error={props.refusals.reason(&Subject::Value)}
                    {oninput}
                    input={field}
                />
                <button class="button" type="submit">{ "Put merged" }</button>
            </form>
        </div>
    }
}

fn sibling(value: &[u8], resolve: &Callback<Vec<u8>>) -> Html {
    let shown = String::from_utf8_lossy(value).into_owned();
    let kept = value.to_vec();
    let onclick = resolve.reform(move |_: MouseEvent| kept.clone());
    html! {
        <li>
            <code translate="no">{ &shown }</code>
            <button class="button small" aria-label={text::keep(&shown)} {onclick}>
                { "Keep" }
            </button>
        </li>
    }
}

/// Returns a callback that overwrites the values read in `trace`, as the same user. Once the put
/// succeeds, the key is read again to show the single remaining value.
#[hook]
pub(super) fn use_resolve(trace: &Section<Trace>) -> Callback<Vec<u8>> {
    let engine = use_engine();
    let put = use_state_eq(|| None::<Request>);
    let read = trace
        .get()
        .map(|trace| (trace.user, trace.request.key().to_vec()));
    let (stored, reader) = (put.clone(), engine.clone());
    use_effect_with(trace.clone(), move |trace| {
        let Some(trace) = trace
            .get()
            .filter(|trace| Some(&trace.request) == (*stored).as_ref())
        else {
            return;
        };
        let Some(answer) = &trace.answer else {
            return;
        };
        if matches!(answer, Answer::Stored { .. }) {
            let key = trace.request.key().to_vec();
            reader.send(Command::Request(trace.user, Request::Get { key }));
        }
        stored.set(None);
    });
    Callback::from(move |value: Vec<u8>| {
        if let Some((user, key)) = read.clone() {
            let request = Request::Put { key, value };
            put.set(Some(request.clone()));
            engine.send(Command::Request(user, request));
        }
    })
}
