//! A text field that holds a draft until the user commits it. A rejected draft stays visible until
//! it is edited or another command is sent.

use wasm_bindgen::JsCast;
use web_sys::{Event, HtmlInputElement, InputEvent, KeyboardEvent};
use yew::{
    AttrValue, Callback, Classes, Html, Properties, component, html, use_effect_with, use_state_eq,
};

use crate::hooks::use_command_count;
use crate::ui::text_field::TextField;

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
    pub on_commit: Callback<String, Result<(), String>>,
    /// The engine's reason for refusing a value that `on_commit` accepted.
    #[prop_or_default]
    pub refusal: Option<AttrValue>,
    /// Called when the draft is edited or discarded, which makes `refusal` obsolete.
    #[prop_or_default]
    pub on_edit: Callback<()>,
    /// Whether the value is queued behind another change.
    #[prop_or_default]
    pub is_pending: bool,
    /// Whether only digits are expected.
    #[prop_or_default]
    pub is_number: bool,
    /// Whether the label is for screen readers only.
    #[prop_or_default]
    pub hide_label: bool,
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
    Invalid(String, String),
    Committed(String),
}

/// Renders a text field that validates on commit and reverts on Escape.
#[component]
pub fn Field(props: &Props) -> Html {
    let draft = use_state_eq(|| Draft::None);
    let oninput = {
        let (draft, on_edit) = (draft.clone(), props.on_edit.clone());
        let value = props.value.clone();
        Callback::from(move |event: InputEvent| {
            // Text edited back to the current value fires no `change` event on blur, so drop the
            // draft here.
            let input = event_value(&event).filter(|text| **text != *value);
            draft.set(input.map_or(Draft::None, Draft::Typing));
            on_edit.emit(());
        })
    };
    let onchange = {
        let (draft, on_commit) = (draft.clone(), props.on_commit.clone());
        Callback::from(move |event: Event| {
            let Some(text) = event_value(&event) else {
                return;
            };
            draft.set(match on_commit.emit(text.clone()) {
                Ok(()) => Draft::Committed(text),
                Err(error) => Draft::Invalid(text, error),
            });
        })
    };
    let is_refused = props.refusal.is_some();
    let committed_draft = draft.clone();
    let is_unresolved = is_refused || props.is_pending;
    use_effect_with(
        (props.value.clone(), is_unresolved),
        move |(_, is_unresolved)| {
            if !is_unresolved && matches!(*committed_draft, Draft::Committed(_)) {
                committed_draft.set(Draft::None);
            }
        },
    );
    let invalid_draft = draft.clone();
    let sent = use_command_count();
    use_effect_with(sent, move |_| {
        if matches!(*invalid_draft, Draft::Invalid(..)) {
            invalid_draft.set(Draft::None);
        }
    });
    let (value, error) = displayed(&draft, props);
    let onkeydown = {
        let (draft, on_edit) = (draft.clone(), props.on_edit.clone());
        let is_edited = value != props.value || error.is_some();
        Callback::from(move |event: KeyboardEvent| {
            if event.key() == "Escape" {
                draft.set(Draft::None);
                on_edit.emit(());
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
            {error}
            is_pending={props.is_pending}
            is_number={props.is_number}
            hide_label={props.hide_label}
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
fn displayed(draft: &Draft, props: &Props) -> (AttrValue, Option<AttrValue>) {
    let refusal = props.refusal.clone();
    match draft {
        Draft::Typing(text) => (text.clone().into(), None),
        Draft::Invalid(text, error) => (text.clone().into(), Some(error.clone().into())),
        Draft::Committed(text) if refusal.is_some() => (text.clone().into(), refusal),
        Draft::Committed(_) | Draft::None => (props.value.clone(), refusal),
    }
}

/// Returns the value of the input element that `event` targets.
pub fn event_value(event: &Event) -> Option<String> {
    let input: HtmlInputElement = event.target()?.dyn_into().ok()?;
    Some(input.value())
}
