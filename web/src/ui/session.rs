//! Keeps the user's work across a reload, in storage that only this tab can read.

use serde::Serialize;
use serde::de::DeserializeOwned;
use web_sys::{Storage, window};

fn storage() -> Option<Storage> {
    window()?.session_storage().ok()?
}

/// Returns the value saved under `name`, unless a release with other types saved it.
pub(crate) fn load<T: DeserializeOwned>(name: &str) -> Option<T> {
    serde_json::from_str(&storage()?.get_item(name).ok()??).ok()
}

/// Saves `value`. If the browser refuses it, no earlier value is left to be mistaken for it.
pub(crate) fn save(name: &str, value: &impl Serialize) {
    if let (Some(storage), Ok(json)) = (storage(), serde_json::to_string(value))
        && storage.set_item(name, &json).is_err()
    {
        let _ = storage.remove_item(name);
    }
}
