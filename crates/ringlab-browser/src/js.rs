//! Declares what the scripts in `js/` offer. `bundle.mjs` keeps the paths of their bundles current.

use js_sys::{Array, Promise};
use wasm_bindgen::prelude::*;

#[cfg_attr(
    feature = "saved",
    wasm_bindgen(module = "/generated/saved-a99176a3d93b3d8c.js")
)]
#[cfg_attr(
    not(feature = "saved"),
    wasm_bindgen(module = "/generated/server-711e4dd47a6c27b5.js")
)]
extern "C" {
    #[wasm_bindgen(catch, js_name = connectToServer)]
    pub(crate) fn connect_to_server(
        addresses: Vec<String>,
        token: Option<&str>,
        timeout_ms: Option<f64>,
        retries: Option<u32>,
    ) -> Result<Connection, JsValue>;

    #[wasm_bindgen(catch, js_name = createOperation)]
    pub(crate) fn create_operation(
        kind: u8,
        key: &[u8],
        value: Option<&[u8]>,
        content_type: Option<&str>,
        ttl: Option<f64>,
        expires_at: Option<f64>,
        context: Option<&str>,
        if_match: Option<&str>,
        if_absent: bool,
        by: Option<f64>,
        is_confirmed: bool,
    ) -> Result<JsValue, JsValue>;

    #[wasm_bindgen(js_name = createRange)]
    pub(crate) fn create_range(
        prefix: &[u8],
        start: Option<&[u8]>,
        end: Option<&[u8]>,
        reverse: bool,
        limit: Option<u32>,
        r: Option<u32>,
    ) -> JsValue;

    #[wasm_bindgen(js_name = toFailure)]
    pub(crate) fn to_failure(thrown: &JsValue) -> Failure;

    pub(crate) fn sleep(ms: f64) -> Promise;
}

#[cfg(feature = "saved")]
#[wasm_bindgen(module = "/generated/saved-a99176a3d93b3d8c.js")]
extern "C" {
    pub(crate) fn inject(engine: JsValue, memory: JsValue);

    #[wasm_bindgen(js_name = connectToSaved)]
    pub(crate) fn connect_to_saved(name: &str, options: &js_sys::Object) -> Connection;
}

#[wasm_bindgen]
extern "C" {
    pub(crate) type Connection;

    #[wasm_bindgen(method)]
    pub(crate) fn execute(
        this: &Connection,
        operation: JsValue,
        r: Option<u32>,
        w: Option<u32>,
    ) -> Promise;

    #[wasm_bindgen(method, js_name = executeAll)]
    pub(crate) fn execute_all(
        this: &Connection,
        operations: &Array,
        r: Option<u32>,
        w: Option<u32>,
    ) -> Promise;

    #[wasm_bindgen(method)]
    pub(crate) fn update(
        this: &Connection,
        key: &[u8],
        change: &JsValue,
        ttl: JsValue,
        attempts: Option<u32>,
        r: Option<u32>,
        w: Option<u32>,
    ) -> Promise;

    #[wasm_bindgen(method)]
    pub(crate) fn page(this: &Connection, range: JsValue, cursor: Option<&str>) -> Promise;

    #[wasm_bindgen(method)]
    pub(crate) fn keys(this: &Connection, prefix: &[u8]) -> Promise;

    #[wasm_bindgen(method)]
    pub(crate) fn watch(this: &Connection, key: &[u8]) -> Follower;

    #[wasm_bindgen(method, js_name = watchEntries)]
    pub(crate) fn watch_entries(this: &Connection, range: JsValue) -> Follower;

    #[wasm_bindgen(method)]
    pub(crate) fn close(this: &Connection) -> Promise;

    pub(crate) type Follower;

    #[wasm_bindgen(method)]
    pub(crate) fn take(this: &Follower) -> Option<Reply>;

    #[wasm_bindgen(method)]
    pub(crate) fn ready(this: &Follower) -> Promise;

    #[wasm_bindgen(method)]
    pub(crate) fn stop(this: &Follower);

    pub(crate) type Failure;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn code(this: &Failure) -> String;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn message(this: &Failure) -> String;

    #[wasm_bindgen(method, getter = mayBeStored)]
    pub(crate) fn may_be_stored(this: &Failure) -> bool;

    #[wasm_bindgen(method, getter = retryAfter)]
    pub(crate) fn retry_after_ms(this: &Failure) -> Option<f64>;

    #[wasm_bindgen(method, getter = isTransient)]
    pub(crate) fn is_transient(this: &Failure) -> bool;

    /// Any result of the client: an entry, siblings, a count, a page, or a step of a watch. Each has only some
    /// of these properties.
    pub(crate) type Reply;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn error(this: &Reply) -> JsValue;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn done(this: &Reply) -> Option<bool>;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn value(this: &Reply) -> JsValue;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn key(this: &Reply) -> JsValue;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn values(this: &Reply) -> Option<Array>;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn bytes(this: &Reply) -> Vec<u8>;

    #[wasm_bindgen(method, getter = contentType)]
    pub(crate) fn content_type(this: &Reply) -> String;

    #[wasm_bindgen(method, getter = expiresAt)]
    pub(crate) fn expires_at(this: &Reply) -> Option<f64>;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn context(this: &Reply) -> Option<String>;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn etag(this: &Reply) -> Option<String>;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn count(this: &Reply) -> f64;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn entries(this: &Reply) -> JsValue;

    #[wasm_bindgen(method, getter)]
    pub(crate) fn cursor(this: &Reply) -> Option<String>;
}

#[cfg(feature = "saved")]
#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(method, getter)]
    pub(crate) fn opened(this: &Connection) -> Promise;

    #[wasm_bindgen(method)]
    pub(crate) fn clear(this: &Connection) -> Promise;

    #[wasm_bindgen(method)]
    pub(crate) fn export(this: &Connection, prefix: &[u8]) -> Promise;

    #[wasm_bindgen(method)]
    pub(crate) fn import(
        this: &Connection,
        backup: &[u8],
        missing_only: bool,
        replace: bool,
        on_progress: &JsValue,
    ) -> Promise;
}
