//! Runs placement comparisons in time slices, so that the worker can answer polls in between.

mod placement;
mod count;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::{Arc, Weak};

use ringlab::keyspace::Keyspace;
use wasm_bindgen_futures::spawn_local;

use self::count::Counter;
pub(super) use self::placement::PlacementConfig;
use super::loading::SLICE_MS;
use super::scope;
use super::state::WorkerState;
use super::topology::ImportedCluster;
use crate::wire::{ComparisonRequest, ComparisonStatus, FromWorker};

/// The most recently imported clusters and the comparison requested for them.
#[derive(Default)]
pub(super) struct Comparisons {
    imported: RefCell<Vec<Rc<ImportedCluster>>>,
    request: Cell<Option<ComparisonRequest>>,
    /// The keys used by the running or latest comparison.
    keys: RefCell<Weak<Keyspace>>,
    // Incremented on every start and stop. A task whose id is older stops itself.
    task_id: Cell<u64>,
}

/// Replaces the imported clusters and stops any comparison of the previous ones.
pub(super) fn set_clusters(worker: &WorkerState, imported: Vec<ImportedCluster>) {
    let comparisons = &worker.comparisons;
    comparisons.stop();
    *comparisons.imported.borrow_mut() = imported.into_iter().map(Rc::new).collect();
}

/// Starts a comparison, which is repeated whenever the loaded keys change.
pub(super) fn compare(worker: &Rc<WorkerState>, request: ComparisonRequest) {
    worker.comparisons.request.set(Some(request));
    start(worker);
}

/// Cancels the comparison at the user's request.
pub(super) fn cancel(worker: &WorkerState) {
    worker.comparisons.stop();
    post(ComparisonStatus::Cancelled);
}

/// Restarts the comparison if different keys have been loaded since it started.
pub(super) fn restart_if_keys_changed(worker: &Rc<WorkerState>) {
    let comparisons = &worker.comparisons;
    if comparisons.request.get().is_none() {
        return;
    }
    let compared = comparisons.keys.borrow().as_ptr();
    if worker
        .keys()
        .is_some_and(|keys| Arc::as_ptr(&keys) != compared)
    {
        start(worker);
    }
}

fn start(worker: &Rc<WorkerState>) {
    let comparisons = &worker.comparisons;
    let task_id = comparisons.next_task_id();
    let request = comparisons.request.get();
    let imported =
        request.and_then(|request| comparisons.imported.borrow().get(request.cluster).cloned());
    let (Some(request), Some(imported), Some(keys)) = (request, imported, worker.keys()) else {
        return post(ComparisonStatus::Nothing);
    };
    let compared = comparisons.keys.replace(Arc::downgrade(&keys));
    if keys.is_empty() || compared.as_ptr() != Arc::as_ptr(&keys) {
        // Invalidate the previous result, which was computed for different keys.
        post(ComparisonStatus::Nothing);
    }
    if keys.is_empty() {
        return;
    }
    let worker = Rc::clone(worker);
    spawn_local(async move {
        // Typing sends a request per keystroke. Yield first, so that only the latest one runs.
        scope::yield_now().await;
        if let Some(status) = run(&worker.comparisons, task_id, imported, request, keys).await {
            post(status);
        }
    });
}

/// Runs a comparison to completion. Returns `None` if it is cancelled or superseded.
async fn run(
    comparisons: &Comparisons,
    task_id: u64,
    imported: Rc<ImportedCluster>,
    request: ComparisonRequest,
    keys: Arc<Keyspace>,
) -> Option<ComparisonStatus> {
    if comparisons.task_id.get() != task_id {
        return None;
    }
    let mut slice_start_ms = scope::now_ms();
    let mut count = match Counter::new(imported, request, keys) {
        Ok(count) => count,
        Err(reason) => return Some(ComparisonStatus::Refused(reason)),
    };
    loop {
        match count.step() {
            Ok(Some(comparison)) => return Some(ComparisonStatus::Finished(Rc::new(comparison))),
            Ok(None) => {}
            Err(reason) => return Some(ComparisonStatus::Refused(reason)),
        }
        if scope::now_ms() - slice_start_ms < SLICE_MS {
            continue;
        }
        let (done, total) = count.progress();
        post(ComparisonStatus::Running { done, total });
        scope::yield_now().await;
        if comparisons.task_id.get() != task_id {
            return None;
        }
        slice_start_ms = scope::now_ms();
    }
}

impl Comparisons {
    fn next_task_id(&self) -> u64 {
        self.task_id.set(self.task_id.get() + 1);
        self.task_id.get()
    }

    fn stop(&self) {
        self.next_task_id();
        self.request.set(None);
    }
}

fn post(comparison_status: ComparisonStatus) {
    scope::post(&FromWorker::ComparisonStatus(comparison_status));
}
