//! The worker's state and its message handler.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::{Arc, Weak};

use ringlab_core::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab_sim::internal::engine::protocol::{ClusterSpec, KeySource};
use ringlab_sim::internal::lab::protocol::{Link, Poll};
use ringlab_sim::internal::lab::{Lab, words};
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use super::link::{self, MissingKeys};
use super::parked::ParkedRuns;
use super::planner::PlannerHandle;
use super::service::Services;
use super::{loading, scope};
use crate::wire::keys::Reading;
use crate::wire::{FromWorker, LoadOutcome, ToWorker};

/// The wall-clock budget for answering a poll. A longer delay would be visible, so any remaining
/// work is left for the next poll.
const POLL_BUDGET_MS: f64 = 12.0;
/// The budget of a poll that only asks how far a seek has come. Making and drawing fewer frames
/// leaves more time for the seek.
const SEEK_POLL_BUDGET_MS: f64 = 50.0;
/// How long a seek runs between polls before it lets messages in.
const CATCH_UP_SLICE_MS: f64 = 8.0;

/// The engine, the most recently loaded keys, and the running background tasks.
#[derive(Default)]
pub(super) struct WorkerState {
    lab: RefCell<Option<Lab>>,
    // The number of clusters opened so far.
    generation: Cell<u32>,
    missing: RefCell<Option<MissingKeys>>,
    loaded: RefCell<Option<(KeySource, Arc<Keyspace>)>>,
    /// The keys that came in a link. They stay in the address bar, so that a bookmark has them too.
    pub(super) linked_keys: RefCell<Weak<Keyspace>>,
    /// The user's latest key file, kept so that it can be read again with other options.
    pub(super) last_file: RefCell<Option<(File, Reading)>>,
    // Incremented whenever a load starts or stops. A load whose id is older stops itself.
    task_id: Cell<u64>,
    is_loading: Cell<bool>,
    /// The latest load whose sample could not be downloaded.
    retry: RefCell<Option<(KeySource, Purpose)>>,
    /// Whether a task continues the seek between polls.
    is_catching_up: Cell<bool>,
    /// Whether Undo in the next cluster returns to the current one.
    pub(super) starts_over: Cell<bool>,
    pub(super) parked: RefCell<ParkedRuns>,
    pub(super) planner: PlannerHandle,
}

/// The reason for a key load.
#[derive(Clone, Debug)]
pub(super) enum Purpose {
    /// Opening a new cluster.
    Open(Rc<Link>),
    /// Replaying the current run, which had to open without its keys.
    Reopen,
    /// Replacing the keys of the current cluster.
    Replace,
}

/// Handles a message from the dashboard.
pub(super) fn handle_message(worker: &Rc<WorkerState>, services: &Services, message: ToWorker) {
    match message {
        ToWorker::Load(source) => loading::load_source(worker, source, Purpose::Replace),
        ToWorker::CancelLoading => worker.cancel(),
        ToWorker::RetryDownload => worker.retry_download(),
        ToWorker::Request(envelope) => services.dispatch(worker, &envelope),
        ToWorker::Poll(generation, poll) => worker.poll(generation, *poll),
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
        let lab = self.lab.borrow();
        lab.as_ref().map(|lab| Arc::clone(lab.engine().keyspace()))
    }

    /// Returns whether the current keys came in a link.
    pub(super) fn has_linked_keys(&self) -> bool {
        self.keys()
            .is_some_and(|keys| Arc::as_ptr(&keys) == self.linked_keys.borrow().as_ptr())
    }

    /// Returns the spec of the current cluster.
    pub(super) fn spec(&self) -> Option<Arc<ClusterSpec>> {
        self.lab.borrow().as_ref().map(Lab::spec)
    }

    /// Reads the current run, if one is open.
    pub(super) fn with_lab<T>(&self, read: impl FnOnce(&Lab) -> T) -> Option<T> {
        self.lab.borrow().as_ref().map(read)
    }

    /// Returns the run so far, or to the end of its replay. It still names a missing key file,
    /// so that a reload asks again.
    pub(super) fn link(&self) -> Option<Link> {
        let mut link = self.lab.borrow().as_ref()?.destination();
        if let (Some(missing), KeySource::Sample) = (&*self.missing.borrow(), &link.spec.keys) {
            missing.restore(&mut link);
        }
        Some(link)
    }

    /// Keeps the current run, so that leaving or resuming the course can return to it.
    pub(super) fn park(&self, view: &str) {
        let source = self.with_lab(|lab| lab.engine().key_source().clone());
        if let Some((link, keys)) = self.link().zip(source.zip(self.keys())) {
            self.parked.borrow_mut().park(link, view, keys);
        }
    }

    /// Replaces the current run with `link` once its keys are loaded.
    pub(super) fn load_and_open(self: &Rc<Self>, link: Link, missing: Option<MissingKeys>) {
        self.missing.replace(missing);
        match self.cached_keys(&link.spec.keys) {
            Some(keyspace) => {
                self.cancel();
                self.open(link, keyspace);
            }
            None => {
                loading::load_source(self, link.spec.keys.clone(), Purpose::Open(Rc::new(link)))
            }
        }
    }

    pub(super) fn cache_keys(&self, source: KeySource, keyspace: Arc<Keyspace>) {
        self.loaded.replace(Some((source, keyspace)));
    }

    /// Caches newly loaded keys and passes them to the current cluster or a new one.
    pub(super) fn install_keys(
        self: &Rc<Self>,
        purpose: &Purpose,
        source: KeySource,
        keyspace: Arc<Keyspace>,
    ) {
        self.cache_keys(source.clone(), Arc::clone(&keyspace));
        if let Purpose::Open(link) = purpose {
            return self.open(Link::clone(link), keyspace);
        }
        if let (Purpose::Reopen, Some(link)) = (purpose, self.with_lab(Lab::destination)) {
            return self.open(link, keyspace);
        }
        if source == KeySource::Sample {
            // The user chose the sample, so it no longer stands in for a file.
            self.missing.take();
        }
        let found = self
            .missing
            .borrow_mut()
            .take_if(|missing| missing.keys == source);
        if let Some(found) = found
            && let Some(mut link) = self.link()
        {
            found.restore(&mut link);
            self.open(link, keyspace);
        } else if let Some(lab) = &mut *self.lab.borrow_mut() {
            lab.load(source, keyspace);
        }
    }

    /// Opens a cluster without keys, unless one is already open. This keeps the dashboard usable
    /// when the initial load fails or is cancelled.
    pub(super) fn open_fallback(self: &Rc<Self>, purpose: &Purpose) {
        if let (Purpose::Open(link), None) = (purpose, self.keys()) {
            self.open(
                Link::clone(link),
                Arc::new(KeyspaceBuilder::new(0).finish()),
            );
        }
    }

    /// Remembers a load whose sample could not be downloaded. Call it before `open_fallback`.
    pub(super) fn keep_for_retry(&self, source: KeySource, purpose: Purpose) {
        let purpose = self.keys().map_or(Purpose::Reopen, |_| purpose);
        self.retry.replace(Some((source, purpose)));
    }

    fn retry_download(self: &Rc<Self>) {
        if let Some((source, purpose)) = self.retry.take() {
            loading::load_source(self, source, purpose);
        }
    }

    fn open(self: &Rc<Self>, link: Link, keyspace: Arc<Keyspace>) {
        match Lab::open(link, keyspace) {
            Ok(mut lab) => {
                if let (Some(previous), true) = (self.lab.take(), self.starts_over.take()) {
                    lab.start_after(previous);
                }
                self.lab.replace(Some(lab));
                self.generation.set(self.generation.get() + 1);
                scope::post(&FromWorker::Opened(self.generation.get()));
            }
            Err(error) => link::reject(self, error.to_string()),
        }
    }

    fn poll(self: &Rc<Self>, generation: u32, poll: Poll) {
        // A poll that was meant for an earlier cluster must not advance or change this one.
        if let Some(lab) = &mut *self.lab.borrow_mut()
            && generation == self.generation.get()
        {
            let budget_ms = if lab.is_seeking() && poll.controls.is_empty() {
                SEEK_POLL_BUDGET_MS
            } else {
                POLL_BUDGET_MS
            };
            let frame = lab.poll(poll, scope::time_limit(budget_ms));
            scope::post(&FromWorker::Frame(Box::new(frame)));
            if lab.is_seeking() && !self.is_catching_up.replace(true) {
                spawn_local(Rc::clone(self).catch_up());
            }
        }
    }

    /// Continues a seek while the page draws the last frame and waits for its next one.
    async fn catch_up(self: Rc<Self>) {
        while self.with_lab(Lab::is_seeking) == Some(true) {
            if let Some(lab) = &mut *self.lab.borrow_mut() {
                lab.continue_seek(scope::time_limit(CATCH_UP_SLICE_MS));
            }
            scope::yield_now().await;
        }
        self.is_catching_up.set(false);
    }

    pub(super) fn cached_keys(&self, source: &KeySource) -> Option<Arc<Keyspace>> {
        if *source == KeySource::none() {
            return Some(Arc::new(KeyspaceBuilder::new(0).finish()));
        }
        if *source == KeySource::words() {
            return Some(words::keyspace());
        }
        let loaded = self.loaded.borrow();
        if let Some((_, keyspace)) = loaded.as_ref().filter(|(cached, _)| cached == source) {
            return Some(Arc::clone(keyspace));
        }
        // Undo may have restored keys other than the most recently loaded ones.
        let is_current = self.lab.borrow().as_ref()?.engine().key_source() == source;
        self.keys()
            .filter(|keys| is_current && !keys.is_empty())
            .or_else(|| self.parked.borrow().keys(source))
    }

    /// Cancels the running load. If it has already ended, its outcome was reported then.
    pub(super) fn cancel(&self) {
        if self.stop_loading() {
            scope::post(&FromWorker::Loaded(LoadOutcome::Cancelled));
        }
    }
}
