//! A text field that holds a draft until the user commits it. A rejected draft stays visible until
//! it is edited or another command is sent.

use wasm_bindgen::JsCast;
use web_sys::{Event, HtmlInputElement, InputEvent, KeyboardEvent};
use yew::{
    AttrValue, Callback, Classes, Html, Properties, component, html, use_effect_with, use_state_eq,
};

use super::text_field::TextField;
use crate::hooks::use_sent;

/// Properties of [`Field`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The element id. Must be unique in the document.
    pub id: AttrValue,
    /// The accessible name, also displayed unless `hide_label` is set.
    pub label: AttrValue,
    /// The current value, shown when there is no draft.
    pub value: AttrValue,
    /// Called with the committed text. Returns an error message to reject it.
    pub enter: Callback<String, Result<(), String>>,
    /// The engine's reason for refusing a value that `on_commit` accepted.
    #[prop_or_default]
    pub refusal: Option<AttrValue>,
    /// Called when the draft is edited or discarded, which makes `refusal` obsolete.
    #[prop_or_default]
    pub edited: Callback<()>,
    /// Whether the value is queued behind another change.
    #[prop_or_default]
    pub is_waiting: bool,
    /// Whether only digits are expected.
    #[prop_or_default]
    pub is_number: bool,
    /// Whether the label is for screen readers only.
    #[prop_or_default]
    pub is_bare: bool,
    /// Whether the field is disabled.
    #[prop_or_default]
    pub is_disabled: bool,
    /// A short explanation displayed next to the label.
    #[prop_or_default]
    pub note: AttrValue,
    /// Extra CSS classes.
    #[prop_or_default]
    pub class: Classes,
}

/// The state of the user's input.
#[derive(Clone, Debug, PartialEq)]
enum Draft {
    None,
    Typing(String),
    Wrong(String, String),
    Entered(String),
}

/// Renders a text field that validates on commit and reverts on Escape.
#[component]
pub fn Field(props: &Props) -> Html {
    let draft = use_state_eq(|| Draft::None);
    let oninput = {
        let (draft, edited) = (draft.clone(), props.edited.clone());
        let value = props.value.clone();
        Callback::from(move |event: InputEvent| {
            // Text edited back to the current value fires no `change` event on blur, so drop the
            // draft here.
            let typed = text_of(&event).filter(|text| **text != *value);
            draft.set(typed.map_or(Draft::None, Draft::Typing));
            edited.emit(());
        })
    };
    let onchange = {
        let (draft, enter) = (draft.clone(), props.enter.clone());
        Callback::from(move |event: Event| {
            let Some(text) = text_of(&event) else {
                return;
            };
            draft.set(match enter.emit(text.clone()) {
                Ok(()) => Draft::Entered(text),
                Err(wrong) => Draft::Wrong(text, wrong),
            });
        })
    };
    let is_refused = props.refusal.is_some();
    let forgotten = draft.clone();
    let is_open = is_refused || props.is_waiting;
    use_effect_with((props.value.clone(), is_open), move |(_, is_open)| {
        if !is_open && matches!(*forgotten, Draft::Entered(_)) {
            forgotten.set(Draft::None);
        }
    });
    let mistaken = draft.clone();
    let sent = use_sent();
    use_effect_with(sent, move |_| {
        if matches!(*mistaken, Draft::Wrong(..)) {
            mistaken.set(Draft::None);
        }
    });
    let (value, wrong) = shown(&draft, props);
    let onkeydown = {
        let (draft, edited) = (draft.clone(), props.edited.clone());
        let is_edited = value != props.value || wrong.is_some();
        Callback::from(move |event: KeyboardEvent| {
            if event.key() == "Escape" {
                draft.set(Draft::None);
                edited.emit(());
                if is_edited {
                    // Only a second Escape should reach the enclosing panel.
                    event.stop_propagation();
                }
            }
        })
    };
    html! {
        <TextField
            id={&props.id}
            label={&props.label}
            {value}
            {wrong}
            is_waiting={props.is_waiting}
            is_number={props.is_number}
            is_bare={props.is_bare}
            is_disabled={props.is_disabled}
            note={&props.note}
            class={props.class.clone()}
            {oninput}
            {onchange}
            {onkeydown}
        />
    }
}

/// Returns the text and the error to display.
fn shown(draft: &Draft, props: &Props) -> (AttrValue, Option<AttrValue>) {
    let refusal = props.refusal.clone();
    match draft {
        Draft::Typing(text) => (text.clone().into(), None),
        Draft::Wrong(text, wrong) => (text.clone().into(), Some(wrong.clone().into())),
        Draft::Entered(text) if refusal.is_some() => (text.clone().into(), refusal),
        Draft::Entered(_) | Draft::None => (props.value.clone(), refusal),
    }
}

/// Returns the value of the input element that `event` targets.
pub fn text_of(event: &Event) -> Option<String> {
    let input: HtmlInputElement = event.target()?.dyn_into().ok()?;
    Some(input.value())
}
