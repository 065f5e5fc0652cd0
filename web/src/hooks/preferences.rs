//! Applies the theme and persists the theme, the Details switch and the shortcuts in `localStorage`.

use std::cell::RefCell;

use gloo::events::EventListener;
use ringlab_core::internal::sorted::SortedMap;
use web_sys::{Storage, window};
use yew::{UseReducerHandle, hook, use_effect_with, use_force_update};

use crate::state::{Action, Theme, ViewState};

const DARK_QUERY: &str = "(prefers-color-scheme: dark)";
const MOTION_QUERY: &str = "(prefers-reduced-motion: reduce)";
const THEME_KEY: &str = "ringlab-theme";
const LETTERS_KEY: &str = "ringlab-letters";
/// `index.html` reads this and the theme too, before the app starts.
const DETAILS_KEY: &str = "ringlab-details";
const ON: &str = "on";
const OFF: &str = "off";

thread_local! {
    /// The values that the browser has refused to store, as some do in a frame.
    static UNSTORED: RefCell<SortedMap<String, String>> = const { RefCell::new(SortedMap::new()) };
}

/// Keeps the view state, the document, the system colour scheme and the stored preferences in sync.
#[hook]
pub fn use_preferences(view: &UseReducerHandle<ViewState>) {
    let dispatcher = view.dispatcher();
    use_effect_with((), move |()| {
        if let Some(theme) = stored_theme() {
            dispatcher.dispatch(Action::Theme(theme));
        }
        if stored(LETTERS_KEY).as_deref() == Some(OFF) {
            dispatcher.dispatch(Action::ToggleLetters);
        }
        let listeners = [
            follow(DARK_QUERY, Action::SystemDark, dispatcher.clone()),
            follow(MOTION_QUERY, Action::ReducedMotion, dispatcher),
        ];
        move || drop(listeners)
    });
    use_effect_with(view.theme, |theme| {
        let root = window().and_then(|page| page.document()?.document_element());
        if let Some(root) = root {
            // Cannot fail for a valid attribute name.
            let _ = match theme_name(*theme) {
                Some(value) => root.set_attribute("data-theme", value),
                None => root.remove_attribute("data-theme"),
            };
        }
        store(THEME_KEY, theme_name(*theme));
    });
    use_effect_with(view.letters_off, |&letters_off| {
        store(LETTERS_KEY, letters_off.then_some(OFF));
    });
}

/// Returns whether the user left the Details switch on.
#[must_use]
pub fn prefers_details() -> bool {
    stored(DETAILS_KEY).as_deref() == Some(ON)
}

/// Remembers the user's choice. Opening a link also moves the switch, but that is not remembered.
pub fn remember_details(is_on: bool) {
    store(DETAILS_KEY, is_on.then_some(ON));
}

/// Dispatches whether a media query matches, now and whenever that changes.
fn follow(
    query: &str,
    action: fn(bool) -> Action,
    dispatch: super::Dispatch,
) -> Option<EventListener> {
    let query = window()?.match_media(query).ok()??;
    dispatch.dispatch(action(query.matches()));
    Some(EventListener::new(&query.clone(), "change", move |_| {
        dispatch.dispatch(action(query.matches()))
    }))
}

const fn theme_name(theme: Theme) -> Option<&'static str> {
    match theme {
        Theme::System => None,
        Theme::Light => Some("light"),
        Theme::Dark => Some("dark"),
    }
}

fn storage() -> Option<Storage> {
    window()?.local_storage().ok()?
}

pub(crate) fn stored(name: &str) -> Option<String> {
    UNSTORED
        .with_borrow(|values| values.get(name).cloned())
        .or_else(|| storage()?.get_item(name).ok()?)
}

/// Renders the component again whenever another tab changes what is [`stored`].
#[hook]
pub(crate) fn use_storage_changes() {
    let update = use_force_update();
    use_effect_with((), move |()| {
        let listener = window()
            .map(|page| EventListener::new(&page, "storage", move |_| update.force_update()));
        move || drop(listener)
    });
}

fn stored_theme() -> Option<Theme> {
    match stored(THEME_KEY)?.as_str() {
        "light" => Some(Theme::Light),
        "dark" => Some(Theme::Dark),
        _ => None,
    }
}

/// Stores or removes a value. If the browser refuses it, it lasts only as long as the page.
pub(crate) fn store(name: &str, value: Option<&str>) {
    let is_stored = storage().is_some_and(|storage| match value {
        Some(value) => storage.set_item(name, value).is_ok(),
        None => storage.remove_item(name).is_ok(),
    });
    UNSTORED.with_borrow_mut(|values| match value.filter(|_| !is_stored) {
        Some(value) => values.insert(name.to_owned(), value.to_owned()),
        None => values.remove(name),
    });
}

/// Returns `false` if the browser has refused to store the value.
pub(crate) fn is_persistent(name: &str) -> bool {
    UNSTORED.with_borrow(|values| !values.contains_key(name))
}
