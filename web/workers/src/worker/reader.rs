//! The reader's worker, which turns a user's file into keys. It is downloaded for the first such file.
//!
//! The simulator's worker drives it one step at a time, so a load is cancelled by asking for no more.

use std::sync::Arc;

use js_sys::{Array, Uint8Array};
use ringlab_core::keyspace::Keyspace;
use ringlab_sim::internal::dataset::keyfile::{FILE_BYTES_MAX, KeyFile};
use ringlab_sim::internal::dataset::loading::{ImportReport, Loaded, Loader, Loading};
use ringlab_sim::internal::dataset::reader::{Options, ReadError, Reader};
use ringlab_sim::internal::dataset::transfer::Part;
use serde::{Deserialize, Serialize};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{File, FileReaderSync};

use super::planner::EncodedDump;
use super::{refusal, scope, transcoder};
use crate::wire::keys::{Reading, Remedy};
use crate::wire::{decode, encode};

/// The time after which a step ends, and reports its progress.
const STEP_MS: f64 = 50.0;
/// The number of bytes to read from the file at once.
const CHUNK_BYTES: f64 = 1_048_576.0;

/// What the reader's worker replies each time it is asked to read more of a file.
#[derive(Serialize, Deserialize)]
pub(super) enum Answer {
    Progress(Loading),
    /// The next part of the sorted keys.
    Keys(Part),
    /// The last answer.
    Done(Box<Outcome>),
}

#[derive(Serialize, Deserialize)]
pub(super) struct Outcome {
    pub reading: Reading,
    pub dump: EncodedDump,
    /// The summary of the keys, or why the file was refused.
    pub result: Result<ImportReport, String>,
}

/// Returns the message that starts to read `file`, in place of any other. Each `null` after it asks for
/// another step.
pub(super) fn request(file: &File, options: &Options) -> JsValue {
    Array::of2(file, &Uint8Array::from(encode(options).as_slice())).into()
}

#[derive(Default)]
pub(super) struct Server(Option<Read>);

/// A file that is being read.
struct Read {
    file: File,
    options: Options,
    keys: KeyFile,
    stage: Stage,
}

enum Stage {
    /// Reading from this offset.
    Parsing(f64),
    Sorting(Loader),
    /// Sending the keys from this row.
    Sending(Arc<Keyspace>, u32, ImportReport),
}

impl Server {
    pub(super) fn handle(&mut self, message: &JsValue) -> Answer {
        if let Some(request) = message.dyn_ref::<Array>() {
            let options = decode(&request.get(1).unchecked_ref::<Uint8Array>().to_vec());
            let options = options.expect("the options come from `request`");
            self.0 = Some(Read::new(request.get(0).unchecked_into(), options));
        }
        let read = self.0.as_mut().expect("steps follow a request");
        let has_time = scope::time_limit(STEP_MS);
        let mut answer = read.step();
        while matches!(answer, Answer::Progress(_)) && has_time() {
            answer = read.step();
        }
        self.0.take_if(|_| matches!(answer, Answer::Done(_)));
        answer
    }
}

impl Read {
    fn new(file: File, options: Options) -> Self {
        let reader = Reader::with_transcoder(options.clone(), FILE_BYTES_MAX, transcoder::new);
        Self {
            keys: KeyFile::with_reader(file.name(), Some(file.size() as u64), reader),
            file,
            options,
            stage: Stage::Parsing(0.0),
        }
    }

    fn step(&mut self) -> Answer {
        match &mut self.stage {
            &mut Stage::Parsing(offset) => match read_chunk(&self.file, offset) {
                Ok(chunk) => match self.parse(&chunk, offset) {
                    Ok(()) => Answer::Progress(self.keys.progress()),
                    Err(error) => self.refuse(&error),
                },
                Err(_) => self.done(Err("the browser could not read it".to_owned()), Vec::new()),
            },
            Stage::Sorting(loader) => {
                let (loaded, progress) = (loader.step(), loader.progress());
                if let Some(Loaded { keyspace, report }) = loaded {
                    self.stage = Stage::Sending(keyspace, 0, report);
                }
                Answer::Progress(progress)
            }
            // The reader refuses a file without keys, so at least one part is sent.
            Stage::Sending(keyspace, row, _) if *row < keyspace.len() => {
                let part = Part::new(keyspace, *row);
                *row = part.end;
                Answer::Keys(part)
            }
            Stage::Sending(_, _, report) => {
                let report = std::mem::take(report);
                self.done(Ok(report), Vec::new())
            }
        }
    }

    /// Parses the chunk at `offset`, which is empty at the end of the file.
    fn parse(&mut self, chunk: &[u8], offset: f64) -> Result<(), ReadError> {
        self.stage = if chunk.is_empty() {
            Stage::Sorting(self.keys.complete()?)
        } else {
            self.keys.feed(chunk)?;
            Stage::Parsing(offset + chunk.len() as f64)
        };
        Ok(())
    }

    fn refuse(&self, error: &ReadError) -> Answer {
        let readings = self.keys.readings(error);
        let reason = refusal::describe(error, &readings);
        self.done(
            Err(reason),
            readings.into_iter().map(refusal::remedy).collect(),
        )
    }

    fn done(&self, result: Result<ImportReport, String>, remedies: Vec<Remedy>) -> Answer {
        let reading = Reading {
            label: self.file.name(),
            options: self.options.clone(),
            report: self.keys.report().clone(),
            remedies,
        };
        let dump = EncodedDump::new(&reading.report.dump);
        Answer::Done(Box::new(Outcome {
            reading,
            dump,
            result,
        }))
    }
}

fn read_chunk(file: &File, offset: f64) -> Result<Vec<u8>, JsValue> {
    let chunk = file.slice_with_f64_and_f64(offset, offset + CHUNK_BYTES)?;
    let buffer = FileReaderSync::new()?.read_as_array_buffer(&chunk)?;
    Ok(Uint8Array::new(&buffer).to_vec())
}
