//! The connection to the planner, which runs in a second worker so that it is downloaded only when
//! it is needed. Its replies pass through to the dashboard.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::{Arc, Weak};

use gloo::events::EventListener;
use js_sys::{Array, Uint8Array};
use ringlab_core::keyspace::Keyspace;
use ringlab_plan::internal::Dump;
use ringlab_sim::internal::dataset::transfer::Part;
use ringlab_sim::internal::engine::protocol::ClusterSpec;
use serde::{Deserialize, Serialize};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use web_sys::{MessageEvent, MessagePort};

use super::link::Links;
use super::service::Service;
use super::state::WorkerState;
use super::{downloads, scope};
use crate::wire::keys::DropChannel;
use crate::wire::link::{LinkReply, SharedPlan};
use crate::wire::plan::{PlanChannel, Problem, Reply, Request};
use crate::wire::{DownloadError, decode, encode};

/// A message to the planner.
#[derive(Serialize, Deserialize)]
pub(super) enum ToPlanner {
    /// A part of the keys. The last message replaces the planner's keys with them.
    Keys {
        part: Part,
        /// Present in the last message, and empty unless the keys are from a Kafka dump.
        dump: Option<EncodedDump>,
    },
    /// A request of the Plan or Compare view.
    Plan(Request, Arc<ClusterSpec>),
    /// Adds a plan to the link of a run.
    Share {
        plan: Box<SharedPlan>,
        spec: Arc<ClusterSpec>,
        run: String,
    },
    /// Encodes a plan for the address bar.
    Encode {
        plan: Box<SharedPlan>,
        spec: Arc<ClusterSpec>,
    },
    /// Asks whether a dropped text is a topology.
    Identify(String),
}

/// What a dump of Kafka records tells besides its keys. The simulator's worker only passes it from the
/// reader to the planner, and so does not decode it.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct EncodedDump(Vec<u8>);

impl EncodedDump {
    pub(super) fn new(dump: &Dump) -> Self {
        Self(encode(dump))
    }

    pub(super) fn decode(&self) -> Dump {
        decode(&self.0).unwrap_or_default()
    }
}

/// Starts the planner on first use.
#[derive(Clone, Default)]
pub(super) struct PlannerHandle(Rc<RefCell<Connection>>);

#[derive(Default)]
struct Connection {
    port: Option<MessagePort>,
    /// Messages that wait for the planner to listen, each with the keys that it needs.
    unsent: Vec<(ToPlanner, Option<Arc<Keyspace>>)>,
    /// The keys that the planner has.
    keys: Weak<Keyspace>,
    /// The keys of the latest file, and what else it told.
    dump: (Weak<Keyspace>, EncodedDump),
}

impl PlannerHandle {
    /// Sends `message`, after `keys` unless the planner has them.
    pub(super) fn send(&self, message: ToPlanner, keys: Option<Arc<Keyspace>>) {
        let mut connection = self.0.borrow_mut();
        connection.unsent.push((message, keys));
        if connection.port.is_none() && connection.unsent.len() == 1 {
            spawn_local(self.clone().start());
        }
        connection.flush();
    }

    /// Keeps `dump` to be sent along with `keys`.
    pub(super) fn attach(&self, keys: &Arc<Keyspace>, dump: EncodedDump) {
        self.0.borrow_mut().dump = (Arc::downgrade(keys), dump);
    }

    /// Starts the planner for the messages that wait. After a failure, the next message tries again.
    async fn start(self) {
        let started = downloads::planner().await;
        let mut connection = self.0.borrow_mut();
        match started {
            Ok(port) => {
                let listener = EventListener::new(&port, "message", |event| {
                    if let Some(event) = event.dyn_ref::<MessageEvent>() {
                        scope::post_bytes(event.data().unchecked_ref());
                    }
                });
                listener.forget();
                port.start();
                connection.port = Some(port);
                connection.flush();
            }
            Err(error) => {
                for (message, _) in connection.unsent.drain(..) {
                    refuse(message, error.clone());
                }
            }
        }
    }
}

impl Connection {
    fn flush(&mut self) {
        let Some(port) = &self.port else {
            return;
        };
        for (message, keys) in self.unsent.drain(..) {
            if let Some(keys) = keys.filter(|keys| Arc::as_ptr(keys) != self.keys.as_ptr()) {
                let (dumped, dump) = &self.dump;
                let dump = (Arc::as_ptr(&keys) == dumped.as_ptr()).then(|| dump.clone());
                post_keys(port, &keys, &dump.unwrap_or_default());
                self.keys = Arc::downgrade(&keys);
            }
            post(port, &message);
        }
    }
}

fn post_keys(port: &MessagePort, keys: &Keyspace, dump: &EncodedDump) {
    let mut start = Some(0);
    while let Some(part) = start.map(|row| Part::new(keys, row)) {
        start = (!part.is_last()).then_some(part.end);
        let dump = part.is_last().then(|| dump.clone());
        post(port, &ToPlanner::Keys { part, dump });
    }
}

fn post(port: &MessagePort, message: &ToPlanner) {
    let bytes = Uint8Array::from(encode(message).as_slice());
    // This fails only for an object that cannot be transferred.
    let _ = port.post_message_with_transferable(&bytes, &Array::of1(&bytes.buffer()));
}

/// Answers a message in the planner's place, because it could not be started.
fn refuse(message: ToPlanner, error: DownloadError) {
    match message {
        ToPlanner::Plan(Request::Run { id, .. }, _) => {
            Planner::reply(&(id, Reply::Failed(Problem::Download(error))))
        }
        ToPlanner::Share { .. } => Links::reply(&LinkReply::Shared(Err(error.message))),
        ToPlanner::Identify(_) => DroppedFiles::reply(&None),
        ToPlanner::Keys { .. } | ToPlanner::Encode { .. } | ToPlanner::Plan(Request::Cancel, _) => {
        }
    }
}

/// Passes on the requests of the Plan and Compare views.
#[derive(Default)]
pub(super) struct Planner;

impl Service for Planner {
    type Channel = PlanChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, request: Request) {
        if let Some(spec) = worker.spec() {
            worker
                .planner
                .send(ToPlanner::Plan(request, spec), worker.keys());
        }
    }
}

/// Passes on the texts of dropped files.
#[derive(Default)]
pub(super) struct DroppedFiles;

impl Service for DroppedFiles {
    type Channel = DropChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, text: String) {
        worker.planner.send(ToPlanner::Identify(text), None);
    }
}
