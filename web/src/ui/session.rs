//! The one value that a reload restores, which `web/loader/session.js` keeps in the tab's storage.

use serde::Serialize;
use serde::de::DeserializeOwned;
use wasm_bindgen::prelude::wasm_bindgen;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

use crate::wire::{decode, encode};

/// The part with the plan as it was typed.
pub(crate) const PLAN: &str = "plan";

#[wasm_bindgen(js_namespace = ["ringlabLoader", "session"])]
extern "C" {
    /// Returns a part.
    pub(crate) fn get(name: &str) -> Option<String>;

    /// Changes or removes a part. It is stored with the next [`save`].
    pub(crate) fn set(name: &str, text: Option<&str>);

    /// Writes the session to the tab's storage. Returns `false` if some of it did not fit.
    pub(crate) fn save() -> bool;
}

fn get_bytes(name: &str) -> Option<Vec<u8>> {
    Some(get(name)?.chars().map(|byte| byte as u8).collect())
}

fn set_bytes(name: &str, bytes: &[u8]) {
    let text = String::from_iter(bytes.iter().copied().map(char::from));
    set(name, Some(&text));
}

/// Returns the value of a part. Give a part another name when its type changes.
pub(crate) fn get_value<T: DeserializeOwned>(name: &str) -> Option<T> {
    decode(&get_bytes(name)?)
}

pub(crate) fn set_value(name: &str, value: &impl Serialize) {
    set_bytes(name, &encode(value));
}

/// Like `use_state_eq`, but the state outlasts the component and a reload.
#[hook]
pub(crate) fn use_saved<T>(name: &str, initial: T) -> UseStateHandle<T>
where
    T: Serialize + DeserializeOwned + PartialEq + 'static,
{
    let state = use_state_eq(|| get_value(name).unwrap_or(initial));
    set_value(name, &*state);
    state
}

/// Keeps the text of an uncontrolled text area, which may be too long to copy on every render.
/// Returns its `oninput` handler.
#[hook]
pub(crate) fn use_saved_text(name: String, area: &NodeRef) -> Callback<InputEvent> {
    use_effect_with((name.clone(), area.clone()), |(name, area)| {
        if let Some((area, text)) = area.cast::<HtmlTextAreaElement>().zip(get(name)) {
            area.set_value(&text);
        }
    });
    Callback::from(move |event: InputEvent| {
        let area: HtmlTextAreaElement = event.target_unchecked_into();
        set(&name, Some(&area.value()));
    })
}
