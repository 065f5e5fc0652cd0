//! The controls beside the drawing.

use ringlab::ring::hash::{Token, token};
use yew::prelude::*;

use super::scene::{Change, Scene};
use super::window::{Move, Window};
use crate::charts::Unit;
use crate::ui::numbers::parse_token;
use crate::ui::text_field::{TextField, input_value};

/// Zooms to a token. Also takes the key, if the token came from one.
pub(super) type Find = Callback<(Token, Option<Vec<u8>>)>;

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
            <button type="button" class="button small" aria-label={label} title={label} aria-disabled={is_disabled.to_string()} onclick={props.on_move.reform(move |_| step)}>{ text }</button>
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
    pub on_find: Find,
}

#[component]
pub(super) fn Finder(props: &FinderProps) -> Html {
    let input = use_node_ref();
    let onsubmit = {
        let (input, on_find) = (input.clone(), props.on_find.clone());
        move |event: SubmitEvent| {
            event.prevent_default();
            let text = input_value(&input);
            match parse_token(&text) {
                Some(Ok(token)) => on_find.emit((token, None)),
                _ if text.is_empty() => {}
                // Keys can start with 0x too, as long hexadecimal ids do.
                _ => on_find.emit((token(text.as_bytes()), Some(text.into_bytes()))),
            }
        }
    };
    html! {
        <form class="ownership-finder" {onsubmit}>
            <TextField id="find" label="Find a key" placeholder="Key or 0x token" hide_label=true {input} />
            <button class="button" type="submit">{ "Find" }</button>
        </form>
    }
}

/// Offers to show the last change, and to replay it under `hash mod n`.
pub(super) fn change_switches(
    scene: &Scene,
    has_modulo: bool,
    on_change: &Callback<Change>,
) -> Html {
    let switch = |text: &'static str, is_on: bool, on: Change, off: Change| {
        html! {
            <label class="switch">
                <input type="checkbox" role="switch" checked={is_on} onchange={on_change.reform(move |_| if is_on { off } else { on })} />
                { text }
            </label>
        }
    };
    html! {
        if !scene.ranges.changed.is_empty() {
            { switch("Show the last change", scene.change != Change::Hidden, Change::Shown, Change::Hidden) }
            if has_modulo {
                { switch("Replay it with hash mod n", scene.change == Change::Modulo, Change::Modulo, Change::Shown) }
            }
        }
    }
}
