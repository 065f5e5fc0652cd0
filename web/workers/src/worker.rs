//! The web worker. It owns the engine, answers the dashboard's polls, and loads keys between them.
//! No other module of the dashboard may build an engine.

mod challenge;
mod course;
mod downloads;
mod identities;
mod job;
mod state;
mod loading;
mod marking;
mod link;
mod live;
mod missing_keys;
mod packing;
mod plan;
mod planner;
mod reader;
mod refusal;
mod saved_run;
mod scope;
mod service;
mod test_history;
pub mod testing;
mod transcoder;
mod visits;

use std::rc::Rc;

use gloo::events::EventListener;
use js_sys::Uint8Array;
use wasm_bindgen::JsCast;
use web_sys::{File, MessageEvent};

use self::service::Services;
use self::state::WorkerState;
use crate::wire::{FromWorker, decode, encode};

/// Installs the panic hook and the message listener. Call it once, from a dedicated worker.
pub fn start() {
    report_panics();
    let worker = Rc::new(WorkerState::default());
    let services = Services::default()
        .with::<link::Links>()
        .with::<challenge::Challenges>()
        .with::<marking::Marker>()
        .with::<live::Rehearsals>()
        .with::<test_history::TestHistories>()
        .with::<loading::KeyFiles>()
        .with::<planner::DroppedFiles>()
        .with::<planner::Planner>();
    let listener = EventListener::new(&scope::scope(), "message", move |event| {
        let Some(event) = event.dyn_ref::<MessageEvent>() else {
            return;
        };
        let data = event.data();
        if let Some(file) = data.dyn_ref::<File>() {
            if link::is_run_file(file) {
                link::open_file(&worker, file.clone());
            } else {
                loading::load_file(&worker, file.clone(), None);
            }
        } else if let Some(bytes) = data.dyn_ref::<Uint8Array>()
            && let Some(message) = decode(&bytes.to_vec())
        {
            state::handle_message(&worker, &services, message);
        }
    });
    // Keep the listener for the lifetime of the worker.
    listener.forget();
}

/// Starts the planner. Call it once, from a dedicated worker of its own.
pub fn start_planner() {
    report_panics();
    let mut server = plan::Server::default();
    let listener = EventListener::new(&scope::scope(), "message", move |event| {
        if let Some(event) = event.dyn_ref::<MessageEvent>()
            && let Some(bytes) = event.data().dyn_ref::<Uint8Array>()
            && let Some(message) = decode(&bytes.to_vec())
        {
            server.handle(message);
        }
    });
    listener.forget();
}

/// Starts the reader of key files. Call it once, from a dedicated worker of its own.
pub fn start_reader() {
    let mut server = reader::Server::default();
    let listener = EventListener::new(&scope::scope(), "message", move |event| {
        if let Some(event) = event.dyn_ref::<MessageEvent>() {
            let answer = encode(&server.handle(&event.data()));
            scope::post_bytes(&Uint8Array::from(answer.as_slice()));
        }
    });
    listener.forget();
}

fn report_panics() {
    std::panic::set_hook(Box::new(|panic| {
        scope::post(&FromWorker::Panicked(panic.to_string()))
    }));
}
