//! Form fields, a guard against double taps, and the state of a request that the user started.

use gloo::timers::callback::Timeout;
use wasm_bindgen_futures::spawn_local;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use super::api::{Api, Error};
use crate::format::text::reason;
use crate::ui::dom::reveal;
use crate::ui::widgets::{Notice, Tone};

/// The longest pause within a double tap.
const DOUBLE_TAP_MS: u32 = 500;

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

#[derive(PartialEq, Properties)]
pub(super) struct ConfirmButtonProps {
    pub label: AttrValue,
    pub onclick: Callback<MouseEvent>,
    #[prop_or_default]
    pub disabled: bool,
}

/// Renders the button that confirms a change. It is disabled at first, because a touch screen may
/// report a double tap as two single clicks.
#[component]
pub(super) fn ConfirmButton(props: &ConfirmButtonProps) -> Html {
    let is_new = use_state(|| true);
    let setter = is_new.setter();
    use_effect_with((), move |()| {
        let timer = Timeout::new(DOUBLE_TAP_MS, move || setter.set(false));
        move || drop(timer)
    });
    html! {
        <button class="button danger" onclick={&props.onclick} disabled={props.disabled || *is_new}>{ &props.label }</button>
    }
}

/// Scrolls its children into view when they appear.
#[component]
pub(super) fn Revealed(props: &html::ChildrenProps) -> Html {
    let element = use_node_ref();
    use_effect_with(element.clone(), |element| {
        if let Some(element) = element.cast() {
            reveal(&element);
        }
    });
    html! { <div ref={element} class="live-revealed">{ props.children.clone() }</div> }
}

enum State<T> {
    Idle,
    Running,
    Done(Result<T, Error>),
}

/// One request at a time, and its result.
pub(super) struct Task<T>(UseStateHandle<State<T>>);

/// Returns a task that forgets the refusal of a token once `api` has another.
#[hook]
pub(super) fn use_task<T: 'static>(api: &Api) -> Task<T> {
    let task = Task(use_state(|| State::Idle));
    let refused = task.clone();
    use_effect_with(api.clone(), move |_| {
        if matches!(&*refused.0, State::Done(Err(error)) if error.needs_token()) {
            refused.reset();
        }
    });
    task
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

    pub(super) fn is_idle(&self) -> bool {
        matches!(*self.0, State::Idle)
    }

    pub(super) fn is_running(&self) -> bool {
        matches!(*self.0, State::Running)
    }

    /// Renders the result with `success`, or the error, which scrolls into view.
    pub(super) fn view(&self, success: impl FnOnce(&T) -> Html) -> Html {
        match &*self.0 {
            State::Idle => Html::default(),
            State::Running => html! { <p class="muted">{ "Waiting for the server…" }</p> },
            State::Done(Ok(result)) => success(result),
            State::Done(Err(error)) => {
                html! { <Revealed><Notice tone={Tone::Bad}>{ reason(error) }</Notice></Revealed> }
            }
        }
    }
}

impl<T> Clone for Task<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}
