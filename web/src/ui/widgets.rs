//! Small presentational components. Their styles are in `components.css`.

mod choice;
mod inputs;

use yew::{AttrValue, Callback, Classes, Html, Properties, classes, component, html};

pub use self::choice::{Segments, SegmentsProps, Tabs, TabsProps};
pub use self::inputs::{
    FileButton, FileButtonProps, Select, Slider, SliderProps, Switch, SwitchProps,
};

/// Whether something is good or bad news.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tone {
    /// Plain information.
    #[default]
    Neutral,
    /// Working as intended.
    Good,
    /// Needs attention.
    Warn,
    /// Failed.
    Bad,
}

impl Tone {
    /// Returns the CSS class of the tone.
    #[must_use]
    pub const fn class(self) -> &'static str {
        match self {
            Self::Neutral => "neutral",
            Self::Good => "good",
            Self::Warn => "warn",
            Self::Bad => "bad",
        }
    }
}

/// Properties of [`Card`].
#[derive(PartialEq, Properties)]
pub struct CardProps {
    /// The heading and accessible name.
    pub title: AttrValue,
    /// Controls beside the heading.
    #[prop_or_default]
    pub actions: Html,
    /// Extra CSS classes.
    #[prop_or_default]
    pub class: Classes,
    /// The content.
    #[prop_or_default]
    pub children: Html,
}

/// Renders a titled section.
#[component]
pub fn Card(props: &CardProps) -> Html {
    html! {
        <section class={classes!("card", props.class.clone())} aria-label={&props.title}>
            <header class="card-header">
                <h3>{ &props.title }</h3>
                { props.actions.clone() }
            </header>
            { props.children.clone() }
        </section>
    }
}

/// Properties of [`Stat`].
#[derive(PartialEq, Properties)]
pub struct StatProps {
    /// What is measured.
    pub label: AttrValue,
    /// The formatted figure.
    pub value: AttrValue,
    /// A unit or comparison, shown below the figure.
    #[prop_or_default]
    pub note: AttrValue,
    /// The colour of the figure.
    #[prop_or_default]
    pub tone: Tone,
}

/// Renders one figure of a `<dl class="stats">`.
#[component]
pub fn Stat(props: &StatProps) -> Html {
    html! {
        <div class={classes!("stat", props.tone.class())}>
            <dt>{ &props.label }</dt>
            <dd class="stat-value">{ &props.value }</dd>
            if !props.note.is_empty() {
                <dd class="stat-note">{ &props.note }</dd>
            }
        </div>
    }
}

/// Properties of [`Table`].
#[derive(PartialEq, Properties)]
pub struct TableProps {
    /// The accessible name.
    pub label: AttrValue,
    /// The `<thead>` and `<tbody>`.
    pub children: Html,
}

/// Renders a table that scrolls, by keyboard too, when it does not fit.
#[component]
pub fn Table(props: &TableProps) -> Html {
    html! {
        <div class="table-scroll" role="group" aria-label={&props.label} tabindex="0">
            <table class="table" aria-label={&props.label}>{ props.children.clone() }</table>
        </div>
    }
}

/// Properties of [`Notice`].
#[derive(PartialEq, Properties)]
pub struct NoticeProps {
    /// The colour. Screen readers announce a bad notice at once.
    #[prop_or_default]
    pub tone: Tone,
    /// Adds a Close button.
    #[prop_or_default]
    pub on_close: Option<Callback<()>>,
    /// The message and any buttons.
    pub children: Html,
}

/// Renders a highlighted message.
#[component]
pub fn Notice(props: &NoticeProps) -> Html {
    let role = if props.tone == Tone::Bad {
        "alert"
    } else {
        "status"
    };
    html! {
        <div class={classes!("notice", props.tone.class())} {role}>
            <div class="notice-body">{ props.children.clone() }</div>
            if let Some(on_close) = &props.on_close {
                <button class="button quiet small" onclick={on_close.reform(drop)}>{ "Close" }</button>
            }
        </div>
    }
}

/// Properties of [`Progress`].
#[derive(PartialEq, Properties)]
pub struct ProgressProps {
    /// The work in progress.
    pub label: AttrValue,
    /// The finished part, from 0 to 1, if known.
    #[prop_or_default]
    pub fraction: Option<f64>,
    /// Called when the user cancels.
    pub on_cancel: Callback<()>,
}

/// Renders a progress bar with a Cancel button.
#[component]
pub fn Progress(props: &ProgressProps) -> Html {
    let value = props.fraction.map(|done| format!("{:.3}", done.min(1.0)));
    html! {
        <div class="progress-line">
            <span>{ &props.label }</span>
            <progress class="progress" max="1" {value} aria-label={&props.label} />
            <button class="button small" onclick={props.on_cancel.reform(drop)}>{ "Cancel" }</button>
        </div>
    }
}
