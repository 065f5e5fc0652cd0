//! Wrappers around the worker's global scope: messaging, the clock and yielding.

use js_sys::{Promise, Uint8Array};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::DedicatedWorkerGlobalScope;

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

/// Yields to the event loop so that pending messages are handled.
pub(super) async fn yield_now() {
    let promise = Promise::new(&mut |resolve, _| {
        // Every worker has timers, so the promise always resolves.
        let _ = scope().set_timeout_with_callback(&resolve);
    });
    let _ = JsFuture::from(promise).await;
}
