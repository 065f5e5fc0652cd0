//! Loads keys from a file, the bundled sample or a generator. The work runs in time slices, so that
//! the worker can answer polls in between.

use std::rc::Rc;

use js_sys::{Reflect, Uint8Array};
use ringlab_sim::internal::dataset::keyfile::{FILE_BYTES_MAX, KeyFile};
use ringlab_sim::internal::dataset::loading::{ImportReport, Loaded, Loader, Loading};
use ringlab_sim::internal::dataset::reader::{Options, ReadError, Reader, Report};
use ringlab_sim::internal::engine::protocol::KeySource;
use ringlab_sim::internal::lab::protocol::Fingerprint;
use ringlab_sim::internal::lab::words;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{File, ReadableStream, ReadableStreamDefaultReader};

use super::service::Service;
use super::state::{Purpose, WorkerState};
use super::{downloads, refusal, scope, transcoder};
use crate::wire::keys::{KeysChannel, KeysRequest, PASTED, Reading, own_keys};
use crate::wire::{DownloadError, FromWorker, LoadOutcome, LoadingState, SAMPLE_NAME};

/// The length of a time slice, which bounds how long a poll waits.
pub(super) const SLICE_MS: f64 = 20.0;
/// The folder of the samples, relative to the page.
const SAMPLES_FOLDER: &str = "keys";

/// The reason a load produced no keys.
enum LoadError {
    /// The load was cancelled or superseded.
    Cancelled,
    /// The load failed with this message.
    Failed(String),
    /// The key file was refused, after the reader had found out this much.
    Refused(ReadError, Box<Report>),
    /// The file of sample keys could not be downloaded.
    NotDownloaded(DownloadError),
}

impl LoadError {
    fn refused(error: ReadError, keys: &KeyFile) -> Self {
        Self::Refused(error, Box::new(keys.report().clone()))
    }
}

/// Lets the key picker see and correct how the latest file was read.
#[derive(Default)]
pub(super) struct KeyFiles;

impl Service for KeyFiles {
    type Channel = KeysChannel;

    fn handle(self: Rc<Self>, worker: &Rc<WorkerState>, request: KeysRequest) {
        let (file, reading) = worker.last_file.borrow().clone().unzip();
        match (request, file) {
            (KeysRequest::Reread(options), Some(file)) => load_file(worker, file, Some(options)),
            _ => Self::reply(&reading),
        }
    }
}

/// The outcome of reading a file with some options.
struct Attempt {
    options: Options,
    report: Report,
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
            options,
            report,
            loaded,
        } = attempt;
        if task.worker.is_current(task.task_id) {
            let remedies = match &loaded {
                Err(LoadError::Refused(error, report)) => {
                    refusal::remedies(error, report, &options)
                }
                _ => Vec::new(),
            };
            let reading = Reading {
                label: label.clone(),
                options,
                report,
                remedies,
            };
            if let Ok(Loaded { keyspace, .. }) = &loaded {
                task.worker.identities.record(keyspace, &reading.options);
                task.worker
                    .planner
                    .attach(keyspace, reading.report.dump.clone());
            }
            task.worker.last_file.replace(Some((file, reading)));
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

fn key_file(label: &str, size: Option<u64>, options: Options) -> KeyFile {
    let reader = Reader::with_transcoder(options, FILE_BYTES_MAX, transcoder::new);
    KeyFile::with_reader(label, size, reader)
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
        let mut keys = key_file(&self.label, None, Options::default());
        self.report(keys.progress());
        let file = downloads::file(&format!("{SAMPLES_FOLDER}/{}", self.label)).await;
        let file = file.map_err(LoadError::NotDownloaded)?;
        self.read(&file.stream(), &mut keys).await
    }

    async fn read_file(&mut self, file: &File, options: Options) -> Attempt {
        let mut keys = key_file(&self.label, Some(file.size() as u64), options.clone());
        let loaded = self.read(&file.stream(), &mut keys).await;
        let report = keys.report().clone();
        Attempt {
            options,
            report,
            loaded,
        }
    }

    /// Reads a file as the link that waits for keys did, if it turns out to be that link's file or
    /// another version of it. Otherwise everything is detected.
    async fn read_new_file(&mut self, file: &File) -> Attempt {
        if let Some(link) = self.worker.waiting_link()
            && let Some(identity) = &link.key_identity
            && let Some(options) = identity.options()
        {
            let attempt = self.read_file(file, options).await;
            let has_same_name = self.label != PASTED
                && own_keys(&link.spec.keys).is_some_and(|(label, _)| label == self.label);
            let is_linked = |loaded: &Loaded| {
                has_same_name || Fingerprint::of(&loaded.keyspace).keys == identity.fingerprint.keys
            };
            if attempt.loaded.as_ref().is_ok_and(is_linked) {
                return attempt;
            }
        }
        self.read_file(file, Options::default()).await
    }

    async fn read(
        &mut self,
        stream: &ReadableStream,
        keys: &mut KeyFile,
    ) -> Result<Loaded, LoadError> {
        let failed = |_| LoadError::Failed("the browser could not read it".to_owned());
        let reader: ReadableStreamDefaultReader = stream
            .get_reader()
            .dyn_into()
            .map_err(|_| failed(JsValue::NULL))?;
        let read = async {
            loop {
                let chunk = JsFuture::from(reader.read()).await.map_err(failed)?;
                let value = Reflect::get(&chunk, &"value".into()).map_err(failed)?;
                let Some(bytes) = value.dyn_ref::<Uint8Array>() else {
                    return Ok(());
                };
                keys.feed(&bytes.to_vec())
                    .map_err(|error| LoadError::refused(error, keys))?;
                self.checkpoint(keys.progress()).await?;
            }
        };
        let read: Result<(), LoadError> = read.await;
        // Release the file. This fails only if the stream has already ended.
        drop(reader.cancel());
        read?;
        let loader = keys.complete();
        self.run(loader.map_err(|error| LoadError::refused(error, keys))?)
            .await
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
        if !self.worker.is_current(self.task_id) {
            return Err(LoadError::Cancelled);
        }
        if scope::now_ms() - self.slice_start_ms < SLICE_MS {
            return Ok(());
        }
        self.report(loading);
        scope::yield_now().await;
        self.slice_start_ms = scope::now_ms();
        Ok(())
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
            Err(LoadError::Refused(error, report)) => {
                self.fail(refusal::describe(&error, &report), purpose)
            }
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
