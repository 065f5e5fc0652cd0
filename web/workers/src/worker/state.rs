//! The worker's state and its message handler.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::{Arc, Weak};

use ringlab_core::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab_sim::internal::dataset::packed::pack;
use ringlab_sim::internal::engine::protocol::{ClusterSpec, KeySource};
use ringlab_sim::internal::lab::protocol::{Link, Poll};
use ringlab_sim::internal::lab::{Lab, words};
use wasm_bindgen_futures::spawn_local;
use web_sys::File;

use super::identities::Identities;
use super::link::{self, Links};
use super::missing_keys::MissingKeys;
use super::planner::PlannerHandle;
use super::saved_run::SavedRun;
use super::service::{Service, Services};
use super::visits::{Visit, Visits};
use super::{loading, scope};
use crate::wire::keys::{Reading, own_keys};
use crate::wire::link::{LinkReply, Shown};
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
    /// The link that waits for its keys, and the generation of the cluster before it.
    missing: RefCell<Option<(MissingKeys, u32)>>,
    pub(super) identities: Identities,
    loaded: RefCell<Option<(KeySource, Arc<Keyspace>)>>,
    /// The keys that came in a link. They stay in the address bar, so that a bookmark has them too.
    pub(super) linked_keys: RefCell<Weak<Keyspace>>,
    /// The user's latest key file, kept so that it can be read again with other options.
    pub(super) last_file: RefCell<Option<(File, Reading)>>,
    /// The file of each key set that is still in memory. Undo can bring any of them back.
    pub(super) files: RefCell<Vec<(Weak<Keyspace>, File, Reading)>>,
    // Incremented whenever a load starts or stops. A load whose id is older stops itself.
    task_id: Cell<u64>,
    is_loading: Cell<bool>,
    /// The latest load whose sample could not be downloaded.
    retry: RefCell<Option<(KeySource, Purpose)>>,
    /// Whether a task continues the seek between polls.
    is_catching_up: Cell<bool>,
    /// Whether Undo in the next cluster returns to the current one.
    pub(super) starts_over: Cell<bool>,
    pub(super) visits: RefCell<Visits>,
    /// The keys of the user's own run that was left last, which may have come from a file.
    left_keys: RefCell<Option<(KeySource, Arc<Keyspace>)>>,
    /// The history entry of the current run, and how the page last showed it.
    pub(super) shown: RefCell<(u64, Shown)>,
    pub(super) planner: PlannerHandle,
}

/// The reason for a key load.
#[derive(Clone, Debug)]
pub(super) enum Purpose {
    /// Opening a new cluster.
    Open(Rc<SavedRun>),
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

    /// Returns whether a load other than the one with this id is running.
    pub(super) fn has_later_load(&self, task_id: u64) -> bool {
        self.is_loading.get() && !self.is_current(task_id)
    }

    /// Returns the keys of the current cluster.
    pub(super) fn keys(&self) -> Option<Arc<Keyspace>> {
        let lab = self.lab.borrow();
        lab.as_ref().map(|lab| Arc::clone(lab.engine().keyspace()))
    }

    /// Returns whether the run of this generation is the current one, and no load is about to change it.
    pub(super) fn is_showing(&self, generation: u32) -> bool {
        self.generation.get() == generation && !self.is_loading.get()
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
    pub(super) fn run(&self) -> Option<SavedRun> {
        let (mut run, keys) = self.with_lab(SavedRun::of).zip(self.keys())?;
        if let (Some((missing, _)), KeySource::Sample) =
            (&*self.missing.borrow(), &run.link.spec.keys)
        {
            return Some(missing.restore(run));
        }
        run.link.key_identity = own_keys(&run.link.spec.keys).map(|_| self.identities.of(&keys));
        Some(run)
    }

    /// Returns the link of [`Self::run`].
    pub(super) fn link(&self) -> Option<Link> {
        self.run().map(|run| run.link)
    }

    /// Returns the link that waits for the user to load its keys.
    pub(super) fn waiting_link(&self) -> Option<Link> {
        let missing = self.missing.borrow();
        missing
            .as_ref()
            .map(|(missing, _)| missing.run.link.clone())
    }

    fn current_keys(&self) -> Option<(KeySource, Arc<Keyspace>)> {
        self.with_lab(|lab| lab.engine().key_source().clone())
            .zip(self.keys())
    }

    /// Returns the current run as the page last showed it.
    pub(super) fn visit(&self) -> Option<Visit> {
        let (mut run, (source, keys)) = self.run().zip(self.current_keys())?;
        let (entry, Shown { view, paused }) = self.shown.borrow().clone();
        (run.link.view, run.link.paused) = (view, paused);
        let is_linked = Arc::as_ptr(&keys) == self.linked_keys.borrow().as_ptr();
        // While the sample stands in, the run itself names the missing keys.
        let missing = self.missing.borrow();
        let missing = missing.as_ref().filter(|_| source != KeySource::Sample);
        Some(Visit {
            entry,
            run,
            linked_keys: is_linked.then(|| pack(&keys)).flatten(),
            waiting: missing.map(|(it, _)| (it.run.clone(), it.difference)),
        })
    }

    /// Keeps the current run, so that the user can return to it.
    pub(super) fn leave(&self) {
        if let Some(visit) = self.visit() {
            if visit.lesson().is_none() {
                self.left_keys.replace(self.current_keys());
            }
            self.visits.borrow_mut().leave(visit);
        }
    }

    /// Replaces the current run with that of a visit once its keys are loaded. If only the user has them, the
    /// sample stands in.
    pub(super) fn load_and_open(self: &Rc<Self>, Visit { run, waiting, .. }: Visit) {
        if own_keys(&run.link.spec.keys).is_some() && self.cached_keys(&run.link).is_none() {
            let own = self
                .held_keys()
                .find(|(source, _)| own_keys(source).is_some());
            let difference = own
                .and_then(|(source, keys)| self.identities.difference(&run.link, &source, &keys));
            // Keys that are not the link's and are gone too are not worth asking for.
            let mut run = waiting.map_or(run, |(waiting, _)| waiting);
            let missing = MissingKeys::take_from(&mut run, difference);
            self.set_missing(Some((missing, self.generation.get())));
            return self.open_with_keys(run);
        }
        let missing = waiting.map(|(run, difference)| MissingKeys { run, difference });
        self.set_missing(missing.map(|missing| (missing, self.generation.get())));
        self.open_with_keys(run);
    }

    fn open_with_keys(self: &Rc<Self>, mut run: SavedRun) {
        match self.cached_keys(&run.link) {
            Some(keyspace) => {
                if let Some(identity) = run.link.key_identity.take() {
                    self.identities.set(&keyspace, identity);
                }
                self.cancel();
                self.open(run, keyspace);
            }
            None => loading::load_source(
                self,
                run.link.spec.keys.clone(),
                Purpose::Open(Rc::new(run)),
            ),
        }
    }

    fn set_missing(&self, missing: Option<(MissingKeys, u32)>) {
        let wanted = missing.as_ref().and_then(|(missing, _)| missing.wanted());
        self.missing.replace(missing);
        Links::reply(&LinkReply::KeysMissing(wanted));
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
        let run = match purpose {
            Purpose::Open(run) => Some(SavedRun::clone(run)),
            Purpose::Reopen => self.with_lab(SavedRun::of),
            Purpose::Replace => self.run_waiting_for(&source, &keyspace),
        };
        if let Some(run) = run {
            self.open(run, keyspace);
        } else if let Some(lab) = &mut *self.lab.borrow_mut() {
            lab.load(source, keyspace);
        }
    }

    /// Returns the run of the link that waits for these keys. If it waits for others, the page is told.
    fn run_waiting_for(&self, source: &KeySource, keys: &Arc<Keyspace>) -> Option<SavedRun> {
        let (mut missing, generation) = self.missing.take()?;
        if *source == KeySource::Sample {
            // The user chose the sample, so it no longer stands in for a file.
            self.set_missing(None);
            return None;
        }
        let difference = self.identities.difference(&missing.run.link, source, keys);
        // The keys may have come before the sample, and so before the link has opened.
        let current = self
            .with_lab(SavedRun::of)
            .filter(|_| self.generation.get() != generation);
        if let Some(current) = current
            && (difference.is_none() || current.link.spec.keys == KeySource::Sample)
        {
            missing.run = missing.restore(current);
        }
        if difference.is_some() {
            missing.difference = difference;
            self.set_missing(Some((missing, generation)));
            return None;
        }
        self.set_missing(None);
        missing.run.set_keys(source);
        Some(missing.run)
    }

    /// Opens a cluster without keys, unless one is already open. This keeps the dashboard usable
    /// when the initial load fails or is cancelled.
    pub(super) fn open_fallback(self: &Rc<Self>, purpose: &Purpose) {
        if let (Purpose::Open(run), None) = (purpose, self.keys()) {
            self.open(
                SavedRun::clone(run),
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

    fn open(self: &Rc<Self>, run: SavedRun, keyspace: Arc<Keyspace>) {
        match Lab::open(run.link, keyspace) {
            Ok(mut lab) => {
                if let Some(timeline) = run.timeline {
                    lab.restore_timeline(timeline);
                }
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

    /// Returns the keys of `link`, if they need no loading.
    pub(super) fn cached_keys(&self, link: &Link) -> Option<Arc<Keyspace>> {
        if link.spec.keys == KeySource::none() {
            return Some(Arc::new(KeyspaceBuilder::new(0).finish()));
        }
        if link.spec.keys == KeySource::words() {
            return Some(words::keyspace());
        }
        let mut held = self.held_keys();
        let found =
            held.find(|(source, keys)| self.identities.difference(link, source, keys).is_none());
        found.map(|(_, keys)| keys)
    }

    /// Returns the keys that were loaded last, the current ones, which Undo may have restored, and
    /// those of the run that was left.
    fn held_keys(&self) -> impl Iterator<Item = (KeySource, Arc<Keyspace>)> + use<> {
        let (loaded, left) = (
            self.loaded.borrow().clone(),
            self.left_keys.borrow().clone(),
        );
        let held = [loaded, self.current_keys(), left].into_iter().flatten();
        held.filter(|(_, keys)| !keys.is_empty())
    }

    /// Cancels the running load. If it has already ended, its outcome was reported then.
    pub(super) fn cancel(&self) {
        if self.stop_loading() {
            scope::post(&FromWorker::Loaded(LoadOutcome::Cancelled));
        }
    }
}
