//! Loads keys from a file, the bundled sample or a generator. The work runs in time slices, so that
//! the worker can answer polls in between.

use std::rc::Rc;

use js_sys::{Reflect, Uint8Array};
use ringlab_sim::dataset::keyfile::KeyFile;
use ringlab_sim::dataset::loading::{Loaded, Loader, Loading};
use ringlab_sim::engine::protocol::KeySource;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{File, ReadableStream, ReadableStreamDefaultReader, Response};

use super::scope;
use super::state::{Desk, Purpose};
use crate::panels::keys::text as keys_text;
use crate::wire::{FromWorker, LoadingState, Report, SAMPLE_NAME};

/// The length of a time slice, which bounds how long a poll waits.
pub(super) const SLICE_MS: f64 = 20.0;
/// The sample's URL, relative to the page.
const SAMPLE_URL: &str = "./keys/npm-downloads-50k.csv";

/// The reason a load produced no keys.
enum Ended {
    /// The load was cancelled or superseded.
    Unwanted,
    /// The load failed with this message.
    Failed(String),
}

/// A load in progress.
struct Task {
    desk: Rc<Desk>,
    ticket: u64,
    label: String,
    began_ms: f64,
}

/// Starts loading the user's file.
pub(super) fn file(desk: &Rc<Desk>, file: File) {
    let mut task = Task::new(desk, file.name());
    spawn_local(async move {
        let loaded = task.read(&file.stream(), Some(file.size() as u64)).await;
        let label = task.label.clone();
        let source = |keys| KeySource::Own { label, keys };
        task.end(loaded, &Purpose::Replace, source);
    });
}

/// Starts loading the sample or generating keys.
pub(super) fn source(desk: &Rc<Desk>, source: KeySource, purpose: Purpose) {
    let label = match &source {
        KeySource::Sample => SAMPLE_NAME.to_owned(),
        KeySource::Generated(_) => String::new(),
        KeySource::Own { label, .. } => label.clone(),
    };
    let mut task = Task::new(desk, label);
    spawn_local(async move {
        let loaded = match &source {
            KeySource::Sample => task.fetch().await,
            KeySource::Generated(population) => match Loader::making(*population) {
                Ok(loader) => task.run(loader).await,
                Err(error) => Err(Ended::Failed(error.to_string())),
            },
            // Links do not contain the user's keys, so the dashboard requests the sample instead.
            KeySource::Own { .. } => Err(Ended::Failed(keys_text::OWN_MISSING.to_owned())),
        };
        task.end(loaded, &purpose, |_| source);
    });
}

impl Task {
    fn new(desk: &Rc<Desk>, label: String) -> Self {
        let ticket = desk.begin_loading();
        Self {
            desk: Rc::clone(desk),
            ticket,
            label,
            began_ms: scope::now_ms(),
        }
    }

    async fn fetch(&mut self) -> Result<Loaded, Ended> {
        let failed = |_| Ended::Failed(keys_text::NOT_FETCHED.to_owned());
        let answer = JsFuture::from(scope::scope().fetch_with_str(SAMPLE_URL)).await;
        let answer: Response = answer.and_then(JsCast::dyn_into).map_err(failed)?;
        let body = answer.body().filter(|_| answer.ok());
        let body = body.ok_or(JsValue::NULL).map_err(failed)?;
        self.read(&body, None).await
    }

    async fn read(&mut self, stream: &ReadableStream, bytes: Option<u64>) -> Result<Loaded, Ended> {
        let failed = |_| Ended::Failed(keys_text::NOT_READ.to_owned());
        let reader: ReadableStreamDefaultReader = stream
            .get_reader()
            .dyn_into()
            .map_err(|_| failed(JsValue::NULL))?;
        let mut keys = KeyFile::new(self.label.clone(), bytes);
        let read = async {
            loop {
                let chunk = JsFuture::from(reader.read()).await.map_err(failed)?;
                let value = Reflect::get(&chunk, &"value".into()).map_err(failed)?;
                let Some(bytes) = value.dyn_ref::<Uint8Array>() else {
                    return Ok(());
                };
                let pushed = keys.push(&bytes.to_vec());
                pushed.map_err(|error| Ended::Failed(error.to_string()))?;
                self.breathe(keys.progress()).await?;
            }
        };
        let read = read.await;
        // Release the file. This fails only if the stream has already ended.
        drop(reader.cancel());
        read?;
        let loader = keys
            .finish()
            .map_err(|error| Ended::Failed(error.to_string()))?;
        self.run(loader).await
    }

    async fn run(&mut self, mut loader: Loader) -> Result<Loaded, Ended> {
        loop {
            if let Some(loaded) = loader.step() {
                return Ok(loaded);
            }
            self.breathe(loader.progress()).await?;
        }
    }

    /// Fails if the load was cancelled. Otherwise, at the end of a time slice, reports progress and
    /// yields to the event loop.
    async fn breathe(&mut self, loading: Loading) -> Result<(), Ended> {
        // Check before reporting progress, because the dashboard treats a cancelled load as over.
        if !self.desk.is_wanted(self.ticket) {
            return Err(Ended::Unwanted);
        }
        if scope::now_ms() - self.began_ms < SLICE_MS {
            return Ok(());
        }
        let label = self.label.clone();
        scope::post(&FromWorker::Loading(LoadingState { label, loading }));
        scope::pause().await;
        self.began_ms = scope::now_ms();
        Ok(())
    }

    fn end(
        self,
        loaded: Result<Loaded, Ended>,
        purpose: &Purpose,
        source: impl FnOnce(u64) -> KeySource,
    ) {
        let is_wanted = self.desk.end_loading(self.ticket);
        let report = match loaded {
            // A cancellation has already been reported.
            Err(Ended::Unwanted) => return self.desk.open_anyway(purpose),
            _ if !is_wanted => return self.desk.open_anyway(purpose),
            Ok(Loaded { keyspace, report }) => {
                self.desk.take(purpose, source(report.total.keys), keyspace);
                Report::Loaded(report)
            }
            Err(Ended::Failed(reason)) => {
                self.desk.open_anyway(purpose);
                Report::Failed {
                    label: self.label,
                    reason,
                }
            }
        };
        scope::post(&FromWorker::Loaded(report));
    }
}
