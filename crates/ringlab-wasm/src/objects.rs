//! Converts between plain JavaScript objects and serde types.

use js_sys::{Array, Object};
use serde::de::DeserializeOwned;
use wasm_bindgen::JsValue;

use crate::errors::{error, option_error};

/// Converts a result to what `JSON.parse` would make of its JSON.
#[cfg(feature = "keyfile")]
pub(crate) fn to_js(value: &impl serde::Serialize) -> Result<JsValue, JsValue> {
    Ok(value.serialize(&serde_wasm_bindgen::Serializer::json_compatible())?)
}

/// Parses an object whose properties all have defaults. An error names the invalid property.
pub(crate) fn parse_options<T: DeserializeOwned>(options: &Object) -> Result<T, JsValue> {
    let parse = |entries: &Array| {
        serde_wasm_bindgen::from_value::<T>(Object::from_entries(entries)?.into())
    };
    let given = Array::new();
    for entry in Object::entries(options)
        .iter()
        .map(|entry| Array::from(&entry))
    {
        if entry.get(1).is_undefined() {
            continue;
        }
        if let Err(cause) = parse(&Array::of1(&entry)) {
            let name = entry.get(0).as_string().unwrap_or_default();
            return Err(option_error(
                &name,
                cause.to_string().trim_start_matches("Error: "),
            ));
        }
        given.push(&entry);
    }
    parse(&given).map_err(|cause| error("BAD_OPTION", &cause.to_string()))
}
