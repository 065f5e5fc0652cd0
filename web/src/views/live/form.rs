//! Form fields, and the state of a request that the user started.

use wasm_bindgen_futures::spawn_local;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use super::api::Error;
use crate::format::text::reason;
use crate::ui::widgets::{Notice, Tone};

#[derive(PartialEq, Properties)]
pub(super) struct InputProps {
    pub label: &'static str,
    pub node: NodeRef,
    #[prop_or("text")]
    pub kind: &'static str,
    #[prop_or_default]
    pub placeholder: &'static str,
    #[prop_or_default]
    pub required: bool,
}

#[component]
pub(super) fn Input(props: &InputProps) -> Html {
    html! {
        <label>
            <span class="muted small">{ props.label }</span>
            <input
                class="input"
                ref={&props.node}
                type={props.kind}
                placeholder={props.placeholder}
                required={props.required}
                autocomplete="off"
                spellcheck="false"
            />
        </label>
    }
}

pub(super) fn value_of(node: &NodeRef) -> String {
    node.cast()
        .map(|input: HtmlInputElement| input.value())
        .unwrap_or_default()
}

pub(super) fn submit(action: impl Fn() + 'static) -> Callback<SubmitEvent> {
    Callback::from(move |event: SubmitEvent| {
        event.prevent_default();
        action();
    })
}

enum State<T> {
    Idle,
    Running,
    Done(Result<T, Error>),
}

/// One request at a time, and its result.
pub(super) struct Task<T>(UseStateHandle<State<T>>);

#[hook]
pub(super) fn use_task<T: 'static>() -> Task<T> {
    Task(use_state(|| State::Idle))
}

impl<T: 'static> Task<T> {
    /// Starts `request`, unless another is running.
    pub(super) fn run(&self, request: impl Future<Output = Result<T, Error>> + 'static) {
        if !self.is_running() {
            let state = self.0.setter();
            state.set(State::Running);
            spawn_local(async move { state.set(State::Done(request.await)) });
        }
    }

    pub(super) fn reset(&self) {
        self.0.set(State::Idle);
    }

    pub(super) fn is_running(&self) -> bool {
        matches!(*self.0, State::Running)
    }

    /// Renders the result with `success`, or the error.
    pub(super) fn view(&self, success: impl FnOnce(&T) -> Html) -> Html {
        match &*self.0 {
            State::Idle => Html::default(),
            State::Running => html! { <p class="muted">{ "Waiting for the server…" }</p> },
            State::Done(Ok(result)) => success(result),
            State::Done(Err(error)) => {
                html! { <Notice tone={Tone::Bad}>{ reason(error) }</Notice> }
            }
        }
    }
}

impl<T> Clone for Task<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}
