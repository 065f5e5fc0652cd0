//! The controls beside the drawing.

use ringlab_core::ring::hash::{Token, token};
use yew::prelude::*;

use crate::charts::Unit;
use crate::format::numbers::parse_token;
use crate::picture::window::{Move, Window};
use crate::ui::text_field::{TextField, input_value};

/// A token, and the key that it came from, if any.
pub(super) type Found = (Token, Option<Vec<u8>>);
/// Zooms to a token.
pub(super) type Find = Callback<Found>;

#[derive(PartialEq, Properties)]
pub(super) struct ZoomProps {
    pub window: Window,
    /// The width of a window in which single keys are visible.
    pub close_up: f64,
    pub on_move: Callback<Move>,
}

#[component]
pub(super) fn ZoomButtons(props: &ZoomProps) -> Html {
    let is_whole = props.window.is_whole();
    let button = |label: &'static str, text: &'static str, step: Move, is_disabled: bool| {
        html! {
            <button type="button" class="button small" data-repeats={(label != text).then_some("")} aria-label={label} title={label} aria-disabled={is_disabled.to_string()} onclick={props.on_move.reform(move |_| step)}>{ text }</button>
        }
    };
    let (label, step) = if is_whole {
        ("Zoom to keys", Move::zoom(props.close_up.recip()))
    } else {
        ("Whole ring", Move::Reset)
    };
    html! {
        <div class="ownership-zoom" role="group" aria-label="Zoom">
            { button("Zoom out", "−", Move::OUT, is_whole) }
            { button("Zoom in", "+", Move::IN, false) }
            { button("Pan back", "‹", Move::BACK, is_whole) }
            { button("Pan forward", "›", Move::FORWARD, is_whole) }
            { button(label, label, step, false) }
        </div>
    }
}

/// Describes the magnification and the place of a zoomed window.
pub(super) fn describe(window: Window) -> String {
    format!(
        "Zoom {}× at {}",
        Unit::Count.format(window.width.recip()),
        window.label_at(0.5)
    )
}

#[derive(PartialEq, Properties)]
pub(super) struct FinderProps {
    /// Called on every edit, with `None` once the field is empty.
    pub on_type: Callback<Option<Found>>,
    pub on_find: Find,
}

#[component]
pub(super) fn Finder(props: &FinderProps) -> Html {
    let input = use_node_ref();
    let read = {
        let input = input.clone();
        move || parse(input_value(&input))
    };
    let oninput = props.on_type.reform({
        let read = read.clone();
        move |_: InputEvent| read()
    });
    let submit = props.on_find.clone();
    let onsubmit = move |event: SubmitEvent| {
        event.prevent_default();
        if let Some(found) = read() {
            submit.emit(found);
        }
    };
    html! {
        <form class="ownership-finder" {onsubmit}>
            <TextField id="find" label="Find a key" placeholder="Key or 0x token" hide_label=true {input} {oninput} />
            <button class="button" type="submit">{ "Find" }</button>
        </form>
    }
}

fn parse(text: String) -> Option<Found> {
    match parse_token(&text) {
        Some(Ok(token)) => Some((token, None)),
        _ if text.is_empty() => None,
        // Keys can start with 0x too, as long hexadecimal ids do.
        _ => Some((token(text.as_bytes()), Some(text.into_bytes()))),
    }
}
