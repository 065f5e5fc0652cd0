//! The messages between the page's two applications. The first has the Cluster and Learn views and
//! owns the run. The second has Plan, Compare, Live and the Test tab, and is downloaded when one of them is opened.

use std::sync::Arc;

use gloo::events::EventListener;
use js_sys::Uint8Array;
use ringlab_sim::internal::engine::protocol::ClusterSpec;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::wasm_bindgen;
use web_sys::{MessageChannel, MessageEvent, MessagePort};

use super::link::SharedPlan;
use super::test::{TestCommand, TestState};
use super::{LoadOutcome, LoadingState, decode, encode};

#[wasm_bindgen]
extern "C" {
    /// Its first port is the first application's. A port keeps its messages until it has a listener.
    #[wasm_bindgen(thread_local_v2, js_namespace = ringlabLoader, js_name = views)]
    static CHANNEL: MessageChannel;
}

#[derive(Serialize, Deserialize)]
pub enum ToViews {
    State(Box<PageState>),
    /// A link has brought this plan.
    Plan(Box<SharedPlan>),
    /// A file with this topology was dropped on the page.
    Topology(String),
    /// What the Test tab is to show, or `None` if it has gone.
    Test(Option<TestState>),
}

/// What the page's `Shared` is made of.
#[derive(Default, Serialize, Deserialize)]
pub struct PageState {
    pub route: String,
    pub spec: Option<Arc<ClusterSpec>>,
    pub slots: Vec<(String, u32)>,
    pub key_count: Option<u64>,
    pub loading: Option<LoadingState>,
    pub report: Option<LoadOutcome>,
    pub load_count: u32,
    pub is_dark: bool,
    pub reduced_motion: bool,
}

#[derive(Serialize, Deserialize)]
pub enum FromViews {
    /// The plan that a link should now hold.
    Plan(Box<SharedPlan>),
    /// Gives the simulated cluster these nodes, and shows it.
    Simulate(Arc<ClusterSpec>),
    /// The worker has been given a copy of the live cluster.
    Rehearse,
    /// Shows this route, with the details on.
    Show(String),
    Test(TestCommand),
}

impl ToViews {
    pub fn send(&self) {
        post(&CHANNEL.with(MessageChannel::port1), self);
    }

    pub fn listen(on_message: impl Fn(Self) + 'static) -> EventListener {
        listen(&CHANNEL.with(MessageChannel::port2), on_message)
    }
}

impl FromViews {
    pub fn send(&self) {
        post(&CHANNEL.with(MessageChannel::port2), self);
    }

    pub fn listen(on_message: impl Fn(Self) + 'static) -> EventListener {
        listen(&CHANNEL.with(MessageChannel::port1), on_message)
    }
}

fn post(port: &MessagePort, message: &impl Serialize) {
    // Only a value that cannot be cloned fails to be posted.
    let _ = port.post_message(&Uint8Array::from(encode(message).as_slice()));
}

fn listen<M: DeserializeOwned>(
    port: &MessagePort,
    on_message: impl Fn(M) + 'static,
) -> EventListener {
    let listener = EventListener::new(port, "message", move |event| {
        let bytes: Uint8Array = event
            .unchecked_ref::<MessageEvent>()
            .data()
            .unchecked_into();
        on_message(decode(&bytes.to_vec()).expect("both applications are from one build"));
    });
    port.start();
    listener
}
