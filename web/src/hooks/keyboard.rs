//! Page-wide keyboard shortcuts.

use gloo::events::{EventListener, EventListenerOptions};
use ringlab_sim::engine::protocol::{Command, NewNode};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, KeyboardEvent, window};
use yew::{UseReducerHandle, hook, use_effect_with};

use super::Dispatch;
use crate::engine::EngineHandle;
use crate::ui::palette::ColourScheme;
use crate::ui::state::{Action, Theme, ViewState};
use crate::views::cluster::request::KEY_FIELD;

/// Installs the `keydown` listener for the shortcuts.
#[hook]
pub fn use_shortcuts(engine: Option<&EngineHandle>, view: &UseReducerHandle<ViewState>) {
    let dispatch = view.dispatcher();
    let context = ShortcutContext {
        scheme: view.scheme(),
        dialog_open: view.shortcuts_open,
        faults_open: view.faults_open,
        letters_off: view.letters_off,
    };
    use_effect_with((engine.cloned(), context), move |(engine, context)| {
        let (engine, context) = (engine.clone(), *context);
        let options = EventListenerOptions::enable_prevent_default();
        let listener = window().map(|page| {
            EventListener::new_with_options(&page, "keydown", options, move |event| {
                let event = event.dyn_ref::<KeyboardEvent>();
                if let (Some(event), Some(engine)) = (event, &engine)
                    && handle_key(event, engine, &dispatch, context)
                {
                    event.prevent_default();
                }
            })
        });
        move || drop(listener)
    });
}

/// The view state that affects what a key does.
#[derive(Clone, Copy, PartialEq, Eq)]
struct ShortcutContext {
    scheme: ColourScheme,
    /// Whether the modal shortcuts dialog is open.
    dialog_open: bool,
    /// Whether the faults panel is open. Escape closes it before the settings.
    faults_open: bool,
    letters_off: bool,
}

/// Runs the shortcut for `event`. Returns whether to prevent the browser's default action.
fn handle_key(
    event: &KeyboardEvent,
    engine: &EngineHandle,
    dispatch: &Dispatch,
    context: ShortcutContext,
) -> bool {
    let is_typing = is_typing(event);
    if context.dialog_open && !matches!(event.key().as_str(), "?" | "Escape") {
        return false;
    }
    if event.ctrl_key() || event.meta_key() {
        // Leave undo in text fields to the browser.
        if is_in_text_field(event) || !event.key().eq_ignore_ascii_case("z") {
            return false;
        }
        engine.send(if event.shift_key() {
            Command::Redo
        } else {
            Command::Undo
        });
        return true;
    }
    if event.key() == "Escape" {
        leave_drawer(event, context.faults_open);
        dispatch.dispatch(Action::Escape);
        return false;
    }
    // Ignore auto-repeat, so that a held key counts once.
    if is_typing || event.alt_key() || event.repeat() || context.letters_off {
        return false;
    }
    match event.key().as_str() {
        "/" => focus(KEY_FIELD),
        "a" => engine.send(Command::Add(vec![NewNode::default()])),
        "f" => engine.send(Command::Settle),
        "s" => dispatch.dispatch(Action::ToggleSettings),
        "x" => dispatch.dispatch(Action::ToggleFaults),
        "t" => dispatch.dispatch(Action::Theme(match context.scheme {
            ColourScheme::Light => Theme::Dark,
            ColourScheme::Dark => Theme::Light,
        })),
        "?" => dispatch.dispatch(Action::ToggleShortcuts),
        _ => return false,
    }
    true
}

/// Returns whether the focused element consumes letters. Drop-downs use them for type-ahead.
fn is_typing(event: &KeyboardEvent) -> bool {
    is_in_text_field(event)
        || target_of(event).is_some_and(|element| element.tag_name() == "SELECT")
}

fn is_in_text_field(event: &KeyboardEvent) -> bool {
    let is_text = |element: Element| match element.tag_name().as_str() {
        "TEXTAREA" => true,
        "INPUT" => {
            let kind = element.get_attribute("type");
            !matches!(kind.as_deref(), Some("checkbox" | "radio" | "file"))
        }
        _ => false,
    };
    target_of(event).is_some_and(is_text)
}

fn target_of(event: &KeyboardEvent) -> Option<Element> {
    event.target()?.dyn_into().ok()
}

/// Moves the focus to the toggle of a drawer that is about to close and remove its fields.
fn leave_drawer(event: &KeyboardEvent, faults_open: bool) {
    let selector = if faults_open {
        "#faults-fields"
    } else {
        "#settings-fields"
    };
    let drawer = target_of(event).and_then(|field| field.closest(selector).ok()?);
    let toggle = drawer.and_then(|drawer| drawer.previous_element_sibling());
    if let Some(toggle) = toggle.and_then(|toggle| toggle.dyn_into::<HtmlElement>().ok()) {
        // Cannot fail for an element that is in the document.
        let _ = toggle.focus();
    }
}

fn focus(id: &str) {
    let element = window().and_then(|page| page.document()?.get_element_by_id(id));
    if let Some(element) = element.and_then(|element| element.dyn_into::<HtmlElement>().ok()) {
        // Cannot fail for an element that is in the document.
        let _ = element.focus();
    }
}
