//! The web worker. It owns the engine, answers the dashboard's polls, and loads keys between them.
//! No other module of this crate may build an engine.

mod compare;
mod state;
mod loading;
mod warmup;
mod scope;
mod topology;

use std::rc::Rc;

use gloo::events::EventListener;
use js_sys::Uint8Array;
use wasm_bindgen::JsCast;
use web_sys::{File, MessageEvent};

use self::state::WorkerState;
use crate::wire::{FromWorker, decode};

/// Installs the panic hook and the message listener, then notifies the dashboard. Call it once,
/// from a dedicated worker.
pub fn start() {
    std::panic::set_hook(Box::new(|panic| {
        scope::post(&FromWorker::Panicked(panic.to_string()))
    }));
    let worker = Rc::new(WorkerState::default());
    let listener = EventListener::new(&scope::scope(), "message", move |event| {
        let Some(event) = event.dyn_ref::<MessageEvent>() else {
            return;
        };
        let data = event.data();
        if let Some(file) = data.dyn_ref::<File>() {
            loading::load_file(&worker, file.clone());
        } else if let Some(bytes) = data.dyn_ref::<Uint8Array>()
            && let Some(message) = decode(&bytes.to_vec())
        {
            state::handle_message(&worker, message);
        }
    });
    // Keep the listener for the lifetime of the worker.
    listener.forget();
    scope::post(&FromWorker::Started);
}
