//! Loads keys from a file, the bundled sample or a generator. The work runs in time slices, so that
//! the worker can answer polls in between.

use std::rc::Rc;
use std::sync::Arc;

use ringlab_sim::internal::dataset::loading::{ImportReport, Loaded, Loader, Loading, Stage};
use ringlab_sim::internal::dataset::reader::{Options, Report};
use ringlab_sim::internal::dataset::transfer::Receiver;
use ringlab_sim::internal::engine::protocol::KeySource;
use ringlab_sim::internal::lab::protocol::Fingerprint;
use ringlab_sim::internal::lab::words;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::File;

use super::planner::EncodedDump;
use super::reader::{self, Answer, Outcome};
use super::service::Service;
use super::state::{Purpose, WorkerState};
use super::{downloads, scope};
use crate::wire::keys::{KeysChannel, KeysRequest, PASTED, Reading, own_keys};
use crate::wire::{DownloadError, FromWorker, LoadOutcome, LoadingState, SAMPLE_NAME, decode};

/// The length of a time slice, which bounds how long a poll waits.
const SLICE_MS: f64 = 20.0;
/// The folder of the samples, relative to the page.
const SAMPLES_FOLDER: &str = "keys";
/// After a larger file, the reader is stopped, because WebAssembly's memory never shrinks.
const READER_KEPT_BYTES_MAX: f64 = 4e6;
/// The most times that a file which loads is read again, to find the keys of a link.
const VARIATIONS_MAX: usize = 4;

/// The reason a load produced no keys.
enum LoadError {
    /// The load was cancelled or superseded.
    Cancelled,
    /// The load failed with this message.
    Failed(String),
    /// The file of sample keys could not be downloaded.
    NotDownloaded(DownloadError),
}

/// Lets the key picker see and correct how the latest file was read.
#[derive(Default)]
pub(super) struct KeyFiles;

impl Service for KeyFiles {
    type Channel = KeysChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, request: KeysRequest) {
        let (file, reading) = shown_file(worker).unzip();
        match (request, file) {
            (KeysRequest::Reread(options), Some(file)) => load_file(worker, file, Some(options)),
            _ => Self::reply(&reading),
        }
    }
}

/// Returns the latest file, unless Undo has replaced its keys with those of an earlier one.
fn shown_file(worker: &WorkerState) -> Option<(File, Reading)> {
    let (latest, files) = (worker.last_file.borrow().clone(), worker.files.borrow());
    let has_loaded = |(_, reading): &(File, Reading)| files.iter().any(|it| it.2 == *reading);
    let is_settled = latest.as_ref().is_none_or(has_loaded) && worker.waiting_link().is_none();
    let keys = worker
        .keys()
        .filter(|_| is_settled)
        .map(|keys| Arc::downgrade(&keys));
    let in_use = keys.and_then(|keys| files.iter().find(|it| it.0.ptr_eq(&keys)));
    let in_use = in_use.map(|(_, file, reading)| (file.clone(), reading.clone()));
    in_use.or(latest)
}

/// The outcome of reading a file with some options.
struct Attempt {
    reading: Reading,
    dump: EncodedDump,
    loaded: Result<Loaded, LoadError>,
}

/// A load in progress.
struct Task {
    worker: Rc<WorkerState>,
    task_id: u64,
    label: String,
    slice_start_ms: f64,
}

/// Starts loading the user's file, with the `options` that they have chosen.
pub(super) fn load_file(worker: &Rc<WorkerState>, file: File, options: Option<Options>) {
    let mut task = Task::new(worker, file.name());
    spawn_local(async move {
        let label = task.label.clone();
        let attempt = match options {
            Some(options) => task.read_file(&file, options).await,
            None => task.read_new_file(&file).await,
        };
        let Attempt {
            reading,
            dump,
            loaded,
        } = attempt;
        let is_large = file.size() > READER_KEPT_BYTES_MAX;
        if task.worker.is_current(task.task_id) {
            if let Ok(Loaded { keyspace, .. }) = &loaded {
                task.worker.identities.record(keyspace, &reading.options);
                task.worker.planner.attach(keyspace, dump);
                let mut files = task.worker.files.borrow_mut();
                files.retain(|(keys, ..)| keys.strong_count() > 0);
                files.push((Arc::downgrade(keyspace), file.clone(), reading.clone()));
            }
            task.worker.last_file.replace(Some((file, reading)));
        }
        // A later load may be using the reader.
        if is_large && !task.worker.has_later_load(task.task_id) {
            downloads::stop_reader();
        }
        let source = |keys| KeySource::Own { label, keys };
        task.finish(loaded, &Purpose::Replace, source);
    });
}

/// Starts loading the sample or generating keys.
pub(super) fn load_source(worker: &Rc<WorkerState>, source: KeySource, purpose: Purpose) {
    let label = match &source {
        KeySource::Sample => SAMPLE_NAME.to_owned(),
        KeySource::Generated(_) => String::new(),
        KeySource::Own { label, .. } => label.clone(),
    };
    worker.last_file.take();
    let mut task = Task::new(worker, label);
    spawn_local(async move {
        let loaded = match &source {
            KeySource::Sample => task.fetch().await,
            small if *small == KeySource::small_sample() => task.fetch().await,
            builtin if *builtin == KeySource::words() => Ok(loaded_words()),
            KeySource::Generated(dataset) => match Loader::generate(*dataset) {
                Ok(loader) => task.run(loader).await,
                Err(error) => Err(LoadError::Failed(error.to_string())),
            },
            // Links do not contain the user's keys, so the dashboard requests the sample instead.
            KeySource::Own { .. } => Err(LoadError::Failed(
                "links do not contain your keys, so load the file".to_owned(),
            )),
        };
        if matches!(loaded, Err(LoadError::NotDownloaded(_)))
            && task.worker.is_current(task.task_id)
        {
            task.worker.keep_for_retry(source.clone(), purpose.clone());
        }
        task.finish(loaded, &purpose, |_| source);
    });
}

fn loaded_words() -> Loaded {
    let keyspace = words::keyspace();
    let report = ImportReport {
        total: keyspace.total(),
        ..ImportReport::default()
    };
    Loaded { keyspace, report }
}

/// Returns the other ways to read a file that needed no question: with a header, or with its requests
/// in a column that was not used.
fn variations(options: &Options, report: &Report) -> Vec<Options> {
    let vary = |change: &dyn Fn(&mut Options)| {
        let mut options = options.clone();
        change(&mut options);
        options
    };
    let header = (report.header_line.is_none()).then(|| vary(&|it| it.header = Some(true)));
    let unused = (1..)
        .zip(&report.columns)
        .filter(|(_, it)| it.role.is_none());
    let counts = unused
        .map(|(number, _): (u32, _)| vary(&|it| it.requests_column = Some(number.to_string())));
    header
        .into_iter()
        .chain(counts)
        .take(VARIATIONS_MAX)
        .collect()
}

/// Explains why the reader could not be started, or has stopped.
fn describe(error: &DownloadError) -> String {
    let remedy = if error.is_outdated {
        "reload the page"
    } else {
        "load the keys again to retry"
    };
    format!("{}; {remedy}", error.message)
}

impl Task {
    fn new(worker: &Rc<WorkerState>, label: String) -> Self {
        let task_id = worker.begin_loading();
        Self {
            worker: Rc::clone(worker),
            task_id,
            label,
            slice_start_ms: scope::now_ms(),
        }
    }

    async fn fetch(&mut self) -> Result<Loaded, LoadError> {
        self.report_start(None);
        let file = downloads::file(&format!("{SAMPLES_FOLDER}/{}", self.label)).await;
        let text = JsFuture::from(file.map_err(LoadError::NotDownloaded)?.text()).await;
        let text = text.ok().and_then(|text| text.as_string());
        let loader = text.and_then(|text| Loader::sample(&self.label, &text));
        let damaged = || LoadError::Failed("it is damaged; reload the page".to_owned());
        self.run(loader.ok_or_else(damaged)?).await
    }

    async fn read_file(&mut self, file: &File, options: Options) -> Attempt {
        let attempt = self.drive_reader(file, &options).await;
        attempt.unwrap_or_else(|error| Attempt {
            reading: Reading {
                label: self.label.clone(),
                options,
                report: Report::default(),
                remedies: Vec::new(),
            },
            dump: EncodedDump::default(),
            loaded: Err(error),
        })
    }

    /// Reads a file as the link that waits for keys did, if it turns out to be that link's file or
    /// another version of it. Otherwise it is read without options.
    async fn read_new_file(&mut self, file: &File) -> Attempt {
        let link = self.worker.waiting_link();
        let Some((link, identity)) = link
            .as_ref()
            .and_then(|it| Some((it, it.key_identity.as_ref()?)))
        else {
            return self.read_file(file, Options::default()).await;
        };
        let fingerprint = |attempt: &Attempt| {
            let loaded = attempt.loaded.as_ref().ok();
            loaded.map(|loaded| Fingerprint::of(&loaded.keyspace))
        };
        let options = identity.options().unwrap_or_default();
        let attempt = self.read_file(file, options.clone()).await;
        let found = fingerprint(&attempt);
        if found == Some(identity.fingerprint) {
            return attempt;
        }
        // A link need not record every choice, but its fingerprint tells which were made.
        let mut choices =
            Vec::from_iter(attempt.reading.remedies.iter().map(|it| it.options.clone()));
        if found.is_some() {
            choices.extend(variations(&options, &attempt.reading.report));
        }
        for options in choices {
            let other = self.read_file(file, options).await;
            if fingerprint(&other) == Some(identity.fingerprint) {
                return other;
            }
        }
        let has_same_name = self.label != PASTED
            && own_keys(&link.spec.keys).is_some_and(|(label, _)| label == self.label);
        if options == Options::default()
            || found.is_some_and(|it| has_same_name || it.keys == identity.fingerprint.keys)
        {
            return attempt;
        }
        self.read_file(file, Options::default()).await
    }

    /// Asks the reader for one step after another, until it has loaded or refused the file.
    async fn drive_reader(&mut self, file: &File, options: &Options) -> Result<Attempt, LoadError> {
        self.check_current()?;
        self.report_start(Some(file.size() as u64));
        let mut request = reader::request(file, options);
        let (mut receiver, mut keyspace) = (Receiver::default(), None);
        loop {
            let answer = downloads::reader(&std::mem::replace(&mut request, JsValue::NULL)).await;
            // A later load has given the reader another file, so this one must not ask for more.
            self.check_current()?;
            let answer = answer.map_err(|error| LoadError::Failed(describe(&error)))?;
            match decode(&answer.to_vec()).expect("the reader is of the same build") {
                Answer::Progress(loading) => self.report(loading),
                Answer::Keys(part) => keyspace = receiver.receive(&part),
                Answer::Done(done) => {
                    let Outcome {
                        reading,
                        dump,
                        result,
                    } = *done;
                    let keyspace = keyspace.unwrap_or_default().into();
                    let loaded = result.map(|report| Loaded { keyspace, report });
                    let loaded = loaded.map_err(LoadError::Failed);
                    return Ok(Attempt {
                        reading,
                        dump,
                        loaded,
                    });
                }
            }
        }
    }

    async fn run(&mut self, mut loader: Loader) -> Result<Loaded, LoadError> {
        loop {
            if let Some(loaded) = loader.step() {
                return Ok(loaded);
            }
            self.checkpoint(loader.progress()).await?;
        }
    }

    /// Fails if the load was cancelled. Otherwise, at the end of a time slice, reports progress and
    /// yields to the event loop.
    async fn checkpoint(&mut self, loading: Loading) -> Result<(), LoadError> {
        // Check before reporting progress, because the dashboard treats a cancelled load as over.
        self.check_current()?;
        if scope::now_ms() - self.slice_start_ms < SLICE_MS {
            return Ok(());
        }
        self.report(loading);
        scope::yield_now().await;
        self.slice_start_ms = scope::now_ms();
        Ok(())
    }

    fn check_current(&self) -> Result<(), LoadError> {
        let is_current = self.worker.is_current(self.task_id);
        is_current.then_some(()).ok_or(LoadError::Cancelled)
    }

    /// Reports that a file of `bytes` is about to be read.
    fn report_start(&self, bytes: Option<u64>) {
        self.report(Loading {
            stage: Stage::Reading,
            done: 0,
            total: bytes,
            rows: 0,
            bad_rows: 0,
        });
    }

    fn report(&self, loading: Loading) {
        let label = self.label.clone();
        scope::post(&FromWorker::Loading(LoadingState { label, loading }));
    }

    fn finish(
        self,
        loaded: Result<Loaded, LoadError>,
        purpose: &Purpose,
        source: impl FnOnce(u64) -> KeySource,
    ) {
        let is_current = self.worker.end_loading(self.task_id);
        let report = match loaded {
            // A cancellation has already been reported.
            Err(LoadError::Cancelled) => return self.worker.open_fallback(purpose),
            _ if !is_current => return self.worker.open_fallback(purpose),
            Ok(Loaded { keyspace, report }) => {
                self.worker
                    .install_keys(purpose, source(report.total.keys), keyspace);
                LoadOutcome::Loaded(report)
            }
            Err(LoadError::NotDownloaded(error)) => {
                self.worker.open_fallback(purpose);
                LoadOutcome::NotDownloaded(error)
            }
            Err(LoadError::Failed(reason)) => self.fail(reason, purpose),
        };
        scope::post(&FromWorker::Loaded(report));
    }

    fn fail(self, reason: String, purpose: &Purpose) -> LoadOutcome {
        self.worker.open_fallback(purpose);
        LoadOutcome::Failed {
            label: self.label,
            reason,
        }
    }
}
