//! Page-wide keyboard shortcuts.

use gloo::events::{EventListener, EventListenerOptions};
use ringlab_sim::internal::engine::protocol::{Command, NewNode};
use ringlab_sim::internal::lab::protocol::Control;
use wasm_bindgen::JsCast;
use yew::prelude::*;

use crate::engine::EngineHandle;
use crate::route::View;
use crate::state::{Action, Panel, Theme, ViewState};
use crate::ui::dom::{focus_when_shown, has_focus_within};
use crate::ui::palette::ColourScheme;
use crate::views::cluster::request::KEY_FIELD;

/// Each key combination and its description.
pub(super) const SHORTCUTS: [(&str, &str); 12] = [
    ("p", "Play or pause"),
    (".", "Step to the next event"),
    ("a", "Add a node"),
    ("f", "Finish the current change"),
    ("x", "Show the nodes and their faults"),
    ("/", "Send a request"),
    ("s", "Show the settings"),
    ("t", "Switch between light and dark"),
    ("Ctrl Z", "Undo"),
    ("Ctrl Shift Z", "Redo"),
    ("Esc", "Close, or clear the selection"),
    ("?", "Show this list"),
];

const TEXT_FIELDS: &str =
    "textarea, input:not([type=checkbox], [type=radio], [type=file], [type=range])";

type Handle = UseReducerHandle<ViewState>;

#[hook]
pub(super) fn use_shortcuts(engine: &EngineHandle, view: &Handle) {
    let (engine, view) = (engine.clone(), view.clone());
    use_effect_with((*view).clone(), move |_| {
        let options = EventListenerOptions::enable_prevent_default();
        let window = gloo::utils::window();
        let listener = EventListener::new_with_options(&window, "keydown", options, move |event| {
            if event
                .dyn_ref()
                .is_some_and(|event| handle_key(event, &engine, &view))
            {
                event.prevent_default();
            }
        });
        move || drop(listener)
    });
}

/// Replaces a letter of another script with what its key, `code`, has on a US keyboard.
fn latin_key(key: String, code: &str) -> String {
    const LAST_LATIN: char = '\u{24f}';
    match (code, code.strip_prefix("Key")) {
        _ if !key.starts_with(|first| first > LAST_LATIN) => key,
        (_, Some(letter)) => letter.to_ascii_lowercase(),
        ("Period", _) => ".".to_owned(),
        ("Slash", _) => "/".to_owned(),
        _ => key,
    }
}

/// Runs the shortcut for `event`. Returns whether there was one.
fn handle_key(event: &KeyboardEvent, engine: &EngineHandle, view: &Handle) -> bool {
    let key = latin_key(event.key(), &event.code());
    if event.default_prevented() || event.alt_key() {
        return false;
    }
    if key == "Escape" {
        // A dialog closes by itself, unless the key's default action is prevented.
        if has_focus_within("dialog") {
            return false;
        }
        view.dispatch(Action::Escape);
        return true;
    }
    // A key must not change a cluster that the user cannot see.
    let sees_cluster = view.route.view == View::Cluster && !view.shortcuts_open;
    let is_typing = has_focus_within(TEXT_FIELDS);
    if event.ctrl_key() || event.meta_key() {
        let is_undo = sees_cluster && !is_typing && key.eq_ignore_ascii_case("z");
        if is_undo {
            engine.send(if event.shift_key() {
                Control::Redo
            } else {
                view.undo()
            });
        }
        return is_undo;
    }
    // Drop-downs use letters for type-ahead, and a held key counts once.
    if is_typing || has_focus_within("select") || event.repeat() || view.letters_off {
        return false;
    }
    match (key.as_str(), view.scheme()) {
        ("?", _) => view.dispatch(Action::ToggleShortcuts),
        ("t", ColourScheme::Light) => view.dispatch(Action::Theme(Theme::Dark)),
        ("t", ColourScheme::Dark) => view.dispatch(Action::Theme(Theme::Light)),
        _ => return sees_cluster && handle_cluster_key(&key, engine, view),
    }
    true
}

fn handle_cluster_key(key: &str, engine: &EngineHandle, view: &Handle) -> bool {
    match key {
        "p" => view.dispatch(Action::Pause(!view.playback.paused)),
        "." => {
            view.dispatch(Action::Pause(true));
            engine.send_paused(Control::Step);
        }
        "a" => engine.send(Command::Add(vec![NewNode::default()])),
        "f" => engine.send(Command::Settle),
        "s" => view.dispatch(Action::Panel(Panel::Settings)),
        "x" => view.dispatch(Action::Panel(Panel::Nodes)),
        "/" => {
            view.dispatch(Action::Panel(Panel::Request));
            focus_when_shown(KEY_FIELD);
        }
        _ => return false,
    }
    true
}

#[cfg(test)]
mod tests {
    #[test]
    fn other_scripts_go_by_the_key_and_latin_layouts_by_the_letter() {
        for (key, code, expected) in [
            ("ф", "KeyA", "a"),
            ("Я", "KeyZ", "z"),
            ("ю", "Period", "."),
            ("π", "KeyP", "p"),
            ("q", "KeyA", "q"),
            ("é", "KeyA", "é"),
        ] {
            assert_eq!(super::latin_key(key.to_owned(), code), expected);
        }
    }
}
