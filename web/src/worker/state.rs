//! The worker's state and its message handler.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use ringlab::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab_sim::engine::Engine;
use ringlab_sim::engine::protocol::{ClusterSpec, KeySource};
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use super::service::Services;
use super::{loading, scope, warmup};
use crate::wire::{FromWorker, LoadOutcome, ToWorker};

/// The wall-clock budget for answering a poll. A longer delay would be visible, so any remaining
/// work is left for the next poll.
const POLL_BUDGET_MS: f64 = 12.0;

/// The engine, the most recently loaded keys, and the running background tasks.
#[derive(Default)]
pub(super) struct WorkerState {
    engine: RefCell<Option<Engine>>,
    spec: RefCell<Option<Arc<ClusterSpec>>>,
    loaded: RefCell<Option<(KeySource, Arc<Keyspace>)>>,
    // Incremented whenever a load starts or stops. A load whose id is older stops itself.
    task_id: Cell<u64>,
    is_loading: Cell<bool>,
}

/// The reason for a key load.
#[derive(Clone, Debug)]
pub(super) enum Purpose {
    /// Opening a new cluster.
    Open(Arc<ClusterSpec>),
    /// Replacing the keys of the current cluster.
    Replace,
}

/// Handles a message from the dashboard.
pub(super) fn handle_message(
    worker: &Rc<WorkerState>,
    services: &Services,
    message: ToWorker,
    file: Option<File>,
) {
    match message {
        ToWorker::Open(spec) => match worker.cached_keys(&spec.keys) {
            Some(keyspace) => {
                worker.stop_loading();
                worker.open(&spec, keyspace);
            }
            None => loading::load_source(worker, spec.keys.clone(), Purpose::Open(spec)),
        },
        ToWorker::Load(source) => loading::load_source(worker, source, Purpose::Replace),
        ToWorker::CancelLoading => worker.cancel(),
        ToWorker::Request(envelope) => services.dispatch(worker, &envelope, file),
        ToWorker::Poll(request) => {
            if let Some(engine) = &mut *worker.engine.borrow_mut() {
                let until_ms = scope::now_ms() + POLL_BUDGET_MS;
                let snapshot = engine.poll(request, || scope::now_ms() < until_ms);
                if let Some(spec) = &snapshot.situation {
                    worker.spec.replace(Some(Arc::clone(spec)));
                }
                scope::post(&FromWorker::Snapshot(Box::new(snapshot)));
            }
        }
    }
}

impl WorkerState {
    /// Starts a load, superseding any other, and returns its task id.
    pub(super) fn begin_loading(&self) -> u64 {
        self.stop_loading();
        self.is_loading.set(true);
        self.task_id.get()
    }

    /// Stops the running load. Returns whether there was one.
    fn stop_loading(&self) -> bool {
        self.task_id.set(self.task_id.get() + 1);
        self.is_loading.replace(false)
    }

    /// Marks a load as finished. Returns `false` if it was cancelled or superseded.
    pub(super) fn end_loading(&self, task_id: u64) -> bool {
        self.is_current(task_id) && self.stop_loading()
    }

    /// Returns whether the load with this id should continue.
    pub(super) fn is_current(&self, task_id: u64) -> bool {
        self.task_id.get() == task_id
    }

    /// Returns the keys of the current cluster.
    pub(super) fn keys(&self) -> Option<Arc<Keyspace>> {
        let engine = self.engine.borrow();
        engine.as_ref().map(|engine| Arc::clone(engine.keyspace()))
    }

    /// Returns the spec of the current cluster.
    pub(super) fn spec(&self) -> Option<Arc<ClusterSpec>> {
        self.spec.borrow().clone()
    }

    /// Caches newly loaded keys and passes them to the current engine or a new one.
    pub(super) fn install_keys(
        &self,
        purpose: &Purpose,
        source: KeySource,
        keyspace: Arc<Keyspace>,
    ) {
        *self.loaded.borrow_mut() = Some((source.clone(), Arc::clone(&keyspace)));
        match (purpose, &mut *self.engine.borrow_mut()) {
            (Purpose::Replace, Some(engine)) => return engine.load(source, keyspace),
            (Purpose::Replace, None) => return,
            (Purpose::Open(_), _) => {}
        }
        if let Purpose::Open(spec) = purpose {
            self.open(spec, keyspace);
        }
    }

    /// Opens a cluster with the cached keys, or with none, unless one is already open. This keeps
    /// the dashboard usable when the initial load fails or is cancelled.
    pub(super) fn open_fallback(&self, purpose: &Purpose) {
        let Purpose::Open(spec) = purpose else {
            return;
        };
        if self.engine.borrow().is_some() {
            return;
        }
        let loaded = self.loaded.borrow().clone();
        let (keys, keyspace) = loaded.unwrap_or_else(|| {
            let empty = KeyspaceBuilder::new(0).finish();
            (spec.keys.clone(), Arc::new(empty))
        });
        let spec = ClusterSpec {
            keys,
            ..ClusterSpec::clone(spec)
        };
        self.open(&spec, keyspace);
    }

    fn open(&self, spec: &ClusterSpec, keyspace: Arc<Keyspace>) {
        match Engine::new(spec.clone(), keyspace) {
            Ok(engine) => {
                let is_first = self.engine.replace(Some(engine)).is_none();
                scope::post(&FromWorker::Opened);
                if is_first {
                    spawn_local(warmup::run());
                }
            }
            Err(error) => {
                let (label, reason) = (String::new(), error.to_string());
                scope::post(&FromWorker::Loaded(LoadOutcome::Failed { label, reason }));
            }
        }
    }

    fn cached_keys(&self, source: &KeySource) -> Option<Arc<Keyspace>> {
        let loaded = self.loaded.borrow();
        if let Some((_, keyspace)) = loaded.as_ref().filter(|(cached, _)| cached == source) {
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
            scope::post(&FromWorker::Loaded(LoadOutcome::Cancelled));
        }
    }
}
