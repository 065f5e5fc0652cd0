//! Wrappers around the worker's global scope: messaging, the clock and yielding.

use js_sys::{Promise, Uint8Array};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{DedicatedWorkerGlobalScope, MessageChannel};

use crate::wire::{FromWorker, encode};

/// Returns the worker's global scope.
pub(super) fn scope() -> DedicatedWorkerGlobalScope {
    js_sys::global().unchecked_into()
}

/// Sends a message to the dashboard.
pub(super) fn post(message: &FromWorker) {
    post_bytes(&Uint8Array::from(encode(message).as_slice()));
}

/// Sends an encoded message.
pub(super) fn post_bytes(bytes: &Uint8Array) {
    // Transferring the buffer avoids a copy. It fails only for a non-transferable object.
    let _ = scope().post_message_with_transfer(bytes, &js_sys::Array::of1(&bytes.buffer()));
}

/// Returns the wall-clock time in milliseconds. Used only for time slicing, never for results.
pub(super) fn now_ms() -> f64 {
    scope().performance().map_or(0.0, |clock| clock.now())
}

/// Returns a function that is true for the next `budget_ms` milliseconds.
pub(super) fn time_limit(budget_ms: f64) -> impl Fn() -> bool {
    let until_ms = now_ms() + budget_ms;
    move || now_ms() < until_ms
}

/// Yields to the event loop so that pending messages are handled. It waits for a message of its own,
/// because browsers delay a repeated timer by 4 ms.
pub(super) async fn yield_now() {
    let channel = MessageChannel::new().expect("every worker has message channels");
    let promise = Promise::new(&mut |resolve, _| channel.port1().set_onmessage(Some(&resolve)));
    // Only a value that cannot be cloned fails to be posted.
    let _ = channel.port2().post_message(&JsValue::NULL);
    let _ = JsFuture::from(promise).await;
    channel.port1().close();
}
