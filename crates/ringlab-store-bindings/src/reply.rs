//! Passes the store's results and errors to JavaScript.

use std::time::{SystemTime, UNIX_EPOCH};

use js_sys::{Object, Reflect};
use ringlab_core::internal::api::Surface;
use ringlab_core::kv;
use wasm_bindgen::prelude::*;

#[wasm_bindgen]
extern "C" {
    /// Collects moves. It must copy the bytes that it keeps, which are views of the module's memory.
    pub type Reply;

    #[wasm_bindgen(method, js_name = addMove)]
    pub(crate) fn moved(
        this: &Reply,
        key: &[u8],
        from: Option<&str>,
        to: Option<&str>,
        changes_primary: bool,
    );
}

pub(crate) fn failure(error: kv::Error) -> JsValue {
    object([
        ("code", error.code().name().into()),
        ("status", error.code().status().into()),
        ("message", error.describe(Surface::JavaScript).into()),
        ("mayBeStored", error.may_be_stored().into()),
    ])
}

pub(crate) fn object<const N: usize>(properties: [(&str, JsValue); N]) -> JsValue {
    let object = Object::new();
    for (name, value) in &properties {
        // Setting a property on a new object cannot fail.
        let _ = Reflect::set(&object, &JsValue::from(*name), value);
    }
    object.into()
}

pub(crate) fn unix_millis(time: SystemTime) -> f64 {
    let elapsed = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    elapsed.as_millis() as u64 as f64
}
