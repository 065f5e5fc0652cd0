//! Keeps the user's work across a reload, in storage that only this tab can read.

use serde::Serialize;
use serde::de::DeserializeOwned;
use web_sys::{Storage, window};

fn storage() -> Option<Storage> {
    window()?.session_storage().ok()?
}

/// Returns the value saved under `name`, unless a release with other types saved it.
pub(crate) fn load<T: DeserializeOwned>(name: &str) -> Option<T> {
    serde_json::from_str(&load_text(name)?).ok()
}

pub(crate) fn load_text(name: &str) -> Option<String> {
    storage()?.get_item(name).ok()?
}

pub(crate) fn save(name: &str, value: &impl Serialize) {
    if let Ok(json) = serde_json::to_string(value) {
        save_text(name, &json);
    }
}

/// Saves `text`, and returns `false` if the storage is full. No earlier value is then left to be
/// mistaken for it.
pub(crate) fn save_text(name: &str, text: &str) -> bool {
    let is_full = storage().is_some_and(|storage| storage.set_item(name, text).is_err());
    if is_full {
        remove(name);
    }
    !is_full
}

pub(crate) fn remove(name: &str) {
    if let Some(storage) = storage() {
        // This cannot fail.
        let _ = storage.remove_item(name);
    }
}
