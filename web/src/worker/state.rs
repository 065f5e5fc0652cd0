//! The worker's state and its message handler.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use ringlab::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab_sim::engine::Engine;
use ringlab_sim::engine::protocol::{KeySource, Situation};
use wasm_bindgen_futures::spawn_local;

use super::compare::Comparisons;
use super::{compare, loading, scope, topology, warmup};
use crate::wire::{FromWorker, Report, ToWorker};

/// The wall-clock budget for answering a poll. A longer delay would be visible, so any remaining
/// work is left for the next poll.
const ANSWER_MS: f64 = 12.0;

/// The engine, the most recently loaded keys, and the running background tasks.
#[derive(Default)]
pub(super) struct Desk {
    engine: RefCell<Option<Engine>>,
    loaded: RefCell<Option<(KeySource, Arc<Keyspace>)>>,
    // Incremented whenever a load starts or stops. A load whose id is older stops itself.
    ticket: Cell<u64>,
    is_loading: Cell<bool>,
    pub(super) comparisons: Comparisons,
}

/// The reason for a key load.
#[derive(Clone, Debug)]
pub(super) enum Purpose {
    /// Opening a new cluster.
    Open(Arc<Situation>),
    /// Replacing the keys of the current cluster.
    Replace,
}

/// Handles a message from the dashboard.
pub(super) fn receive(desk: &Rc<Desk>, message: ToWorker) {
    match message {
        ToWorker::Open(situation) => match desk.keys_of(&situation.keys) {
            Some(keyspace) => {
                desk.stop_loading();
                desk.open(&situation, keyspace);
            }
            None => loading::source(desk, situation.keys.clone(), Purpose::Open(situation)),
        },
        ToWorker::Load(source) => loading::source(desk, source, Purpose::Replace),
        ToWorker::CancelLoading => desk.cancel(),
        ToWorker::Read(text) => {
            let (read, told) = topology::read(&text);
            compare::read(desk, told);
            scope::post(&FromWorker::Topology(read));
        }
        ToWorker::Compare(wish) => compare::compare(desk, wish),
        ToWorker::CancelComparing => compare::cancel(desk),
        ToWorker::Ask(ask) => {
            if let Some(engine) = &mut *desk.engine.borrow_mut() {
                let until_ms = scope::now_ms() + ANSWER_MS;
                let snapshot = engine.answer(ask, || scope::now_ms() < until_ms);
                scope::post(&FromWorker::Snapshot(Box::new(snapshot)));
            }
            compare::follow(desk);
        }
    }
}

impl Desk {
    /// Starts a load, superseding any other, and returns its task id.
    pub(super) fn begin_loading(&self) -> u64 {
        self.stop_loading();
        self.is_loading.set(true);
        self.ticket.get()
    }

    /// Stops the running load. Returns whether there was one.
    fn stop_loading(&self) -> bool {
        self.ticket.set(self.ticket.get() + 1);
        self.is_loading.replace(false)
    }

    /// Marks a load as finished. Returns `false` if it was cancelled or superseded.
    pub(super) fn end_loading(&self, ticket: u64) -> bool {
        self.is_wanted(ticket) && self.stop_loading()
    }

    /// Returns whether the load with this id should continue.
    pub(super) fn is_wanted(&self, ticket: u64) -> bool {
        self.ticket.get() == ticket
    }

    /// Returns the keys of the current cluster.
    pub(super) fn keys(&self) -> Option<Arc<Keyspace>> {
        let engine = self.engine.borrow();
        engine.as_ref().map(|engine| Arc::clone(engine.keyspace()))
    }

    /// Caches newly loaded keys and passes them to the current engine or a new one.
    pub(super) fn take(&self, purpose: &Purpose, source: KeySource, keyspace: Arc<Keyspace>) {
        *self.loaded.borrow_mut() = Some((source.clone(), Arc::clone(&keyspace)));
        match (purpose, &mut *self.engine.borrow_mut()) {
            (Purpose::Replace, Some(engine)) => return engine.load(source, keyspace),
            (Purpose::Replace, None) => return,
            (Purpose::Open(_), _) => {}
        }
        if let Purpose::Open(situation) = purpose {
            self.open(situation, keyspace);
        }
    }

    /// Opens a cluster with the cached keys, or with none, unless one is already open. This keeps
    /// the dashboard usable when the initial load fails or is cancelled.
    pub(super) fn open_anyway(&self, purpose: &Purpose) {
        let Purpose::Open(situation) = purpose else {
            return;
        };
        if self.engine.borrow().is_some() {
            return;
        }
        let loaded = self.loaded.borrow().clone();
        let (keys, keyspace) = loaded.unwrap_or_else(|| {
            let nothing = KeyspaceBuilder::new(0).finish();
            (situation.keys.clone(), Arc::new(nothing))
        });
        let situation = Situation {
            keys,
            ..Situation::clone(situation)
        };
        self.open(&situation, keyspace);
    }

    fn open(&self, situation: &Situation, keyspace: Arc<Keyspace>) {
        match Engine::new(situation.clone(), keyspace) {
            Ok(engine) => {
                let is_first = self.engine.replace(Some(engine)).is_none();
                scope::post(&FromWorker::Opened);
                if is_first {
                    spawn_local(warmup::run());
                }
            }
            Err(refused) => {
                let (label, reason) = (String::new(), refused.to_string());
                scope::post(&FromWorker::Loaded(Report::Failed { label, reason }));
            }
        }
    }

    fn keys_of(&self, source: &KeySource) -> Option<Arc<Keyspace>> {
        let loaded = self.loaded.borrow();
        if let Some((_, keyspace)) = loaded.as_ref().filter(|(stands, _)| stands == source) {
            return Some(Arc::clone(keyspace));
        }
        // Undo may have restored keys other than the most recently loaded ones.
        let engine = self.engine.borrow();
        let engine = engine
            .as_ref()
            .filter(|engine| engine.key_source() == source && !engine.keyspace().is_empty())?;
        Some(Arc::clone(engine.keyspace()))
    }

    /// Cancels the running load. If it has already ended, its outcome was reported then.
    fn cancel(&self) {
        if self.stop_loading() {
            scope::post(&FromWorker::Loaded(Report::Cancelled));
        }
    }
}
