//! A stateless text input with a label and an inline error.

use web_sys::{
    Element, Event, HtmlInputElement, InputEvent, KeyboardEvent, ScrollIntoViewOptions,
    ScrollLogicalPosition,
};
use yew::{
    AttrValue, Callback, Classes, Html, NodeRef, Properties, classes, component, html,
    use_effect_with, use_node_ref,
};

use crate::format::text;

/// Properties of [`TextField`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The element id. Must be unique in the document.
    pub id: AttrValue,
    /// The accessible name, also displayed unless `hide_label` is set.
    pub label: AttrValue,
    /// The value to display. If omitted, the input is uncontrolled.
    #[prop_or_default]
    pub value: Option<AttrValue>,
    /// The placeholder text.
    #[prop_or_default]
    pub placeholder: AttrValue,
    /// The error to display.
    #[prop_or_default]
    pub error: Option<AttrValue>,
    /// Whether only digits are expected. Do not set it for decimals: a numeric keypad may have no
    /// decimal point, or a different one.
    #[prop_or_default]
    pub is_number: bool,
    /// Whether the label is for screen readers only.
    #[prop_or_default]
    pub hide_label: bool,
    /// Whether the field is disabled.
    #[prop_or_default]
    pub is_disabled: bool,
    /// Whether the value is queued behind another change.
    #[prop_or_default]
    pub is_pending: bool,
    /// A short explanation displayed next to the label.
    #[prop_or_default]
    pub note: AttrValue,
    /// Extra CSS classes.
    #[prop_or_default]
    pub class: Classes,
    /// A reference to the input element, for reading its value.
    #[prop_or_default]
    pub input: NodeRef,
    /// Called on every edit.
    #[prop_or_default]
    pub oninput: Callback<InputEvent>,
    /// Called when the value is committed.
    #[prop_or_default]
    pub onchange: Callback<Event>,
    /// Called on every key press.
    #[prop_or_default]
    pub onkeydown: Callback<KeyboardEvent>,
}

/// Renders a labelled text input.
#[component]
pub fn TextField(props: &Props) -> Html {
    let error_id = format!("{}-error", props.id);
    // Keep the error outside the label, or it would become part of the accessible name.
    html! {
        <div class={classes!("field-box", props.class.clone())}>
            <label class="field">
                <span class={if props.hide_label { "hidden" } else { "field-label" }}>
                    { &props.label }
                    if !props.note.is_empty() {
                        <span class="field-note">{ &props.note }</span>
                    }
                </span>
                <input
                    ref={props.input.clone()}
                    id={&props.id}
                    type="text"
                    class="input"
                    inputmode={if props.is_number { "numeric" } else { "text" }}
                    placeholder={&props.placeholder}
                    autocomplete="off"
                    spellcheck="false"
                    disabled={props.is_disabled}
                    aria-invalid={props.error.is_some().then_some("true")}
                    aria-describedby={props.error.is_some().then(|| error_id.clone())}
                    value={props.value.clone()}
                    oninput={&props.oninput}
                    onchange={&props.onchange}
                    onkeydown={&props.onkeydown}
                />
            </label>
            if props.is_pending {
                { pending_indicator() }
            }
            { inline_error(error_id, props.error.as_ref()) }
        </div>
    }
}

/// Renders `error`, if any. The related control should refer to `id` in `aria-describedby`.
pub fn inline_error(id: impl Into<AttrValue>, error: Option<&AttrValue>) -> Html {
    error.map_or_else(Html::default, move |error| {
        html! { <InlineError id={id.into()} {error} /> }
    })
}

#[derive(PartialEq, Properties)]
struct InlineErrorProps {
    id: AttrValue,
    error: AttrValue,
}

/// Renders an error and scrolls it into view, since it may be in the last row of a long table.
#[component]
fn InlineError(props: &InlineErrorProps) -> Html {
    let element = use_node_ref();
    use_effect_with((props.error.clone(), element.clone()), |(_, element)| {
        if let Some(element) = element.cast::<Element>() {
            let options = ScrollIntoViewOptions::new();
            options.set_block(ScrollLogicalPosition::Nearest);
            options.set_inline(ScrollLogicalPosition::Nearest);
            element.scroll_into_view_with_scroll_into_view_options(&options);
        }
    });
    html! {
        <span ref={element} class="field-error" id={&props.id} role="alert">
            <span class="field-error-text">{ &props.error }</span>
        </span>
    }
}

/// Returns the value of the referenced input, or an empty string if it is not mounted.
pub fn input_value(field: &NodeRef) -> String {
    field
        .cast::<HtmlInputElement>()
        .map(|input| input.value())
        .unwrap_or_default()
}

/// Renders the indicator for a value that is queued behind another change.
pub fn pending_indicator() -> Html {
    html! {
        <span class="field-waiting" title={text::PENDING}>
            <span aria-hidden="true">{ "◔" }</span>
            <span class="hidden">{ text::PENDING }</span>
        </span>
    }
}
