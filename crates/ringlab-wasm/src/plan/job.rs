//! Streams keys into an analysis or a migration.

use std::sync::Arc;

use js_sys::{Array, Object, Uint8Array};
use ringlab_core::keyspace::{self, KeyError};
use ringlab_plan::internal::Dump;
use ringlab_plan::placement::topology::Hashed;
use ringlab_plan::plan::{self, Analysis, Migration, MovedKey, PlanError, Report};
use ringlab_sim::internal::dataset::reader::{self, Reader};
use serde::Serialize;
use wasm_bindgen::prelude::*;

use super::{Change, Topology, plan_error};
use crate::errors::{error, key_error};
use crate::import::topology_error;
use crate::keyfile::{read_error, report_to_js};
use crate::keyspace::Keyspace;
use crate::objects::{parse_options, to_js};

/// A consumer of keys, which come one by one, from a file or as a keyspace.
#[wasm_bindgen]
pub struct Job {
    task: Box<dyn Task>,
    reader: Reader,
    keyspace: Option<Arc<keyspace::Keyspace>>,
    hashed: Hashed,
    uses_hash_space: bool,
}

trait Task {
    fn push(&mut self, key: &[u8], requests: u64, bytes: Option<u64>) -> Result<(), KeyError>;

    fn add_dump(&mut self, _: &Dump) -> Result<(), KeyError> {
        Ok(())
    }

    fn check(&self) -> Result<(), PlanError> {
        Ok(())
    }

    fn with_hash_space(self: Box<Self>) -> Box<dyn Task>;

    /// Consumes the keyspace, if there is one, and returns the result.
    fn finish(
        self: Box<Self>,
        keyspace: Option<Arc<keyspace::Keyspace>>,
    ) -> Result<JsValue, JsValue>;
}

/// A migration and the array that receives its moves.
struct Moves(Migration, Array);

#[wasm_bindgen]
impl Job {
    /// Starts `plan`, `balance`, `failures` or `compare`. It finishes with `[result, document]`.
    ///
    /// # Errors
    ///
    /// Fails if the change or an option does not suit the topology.
    pub fn analysis(
        kind: &str,
        topology: &Topology,
        change: Change,
        options: &Object,
    ) -> Result<Self, JsValue> {
        let (topology, change, options) = (&topology.0, &change.0, &parse_options(options)?);
        let hashed = topology.hashed();
        let job = match kind {
            "plan" => plan::plan(topology, change, options).map(|task| Self::new(task, hashed)),
            "balance" => plan::balance(topology, options).map(|task| Self::new(task, hashed)),
            "failures" => plan::failures(topology, options).map(|task| Self::new(task, hashed)),
            "compare" => {
                plan::compare(topology, change, options).map(|task| Self::new(task, hashed))
            }
            _ => return Err(error("BAD_OPTION", &format!("unknown analysis {kind:?}"))),
        };
        job.map_err(plan_error)
    }

    /// Starts appending `[key, source, target]` to `moves` for each copy that a change needs.
    ///
    /// # Errors
    ///
    /// Fails if a topology stands for several Kafka topics.
    pub fn migration(before: &Topology, after: &Topology, moves: Array) -> Result<Self, JsValue> {
        let (before, after) = (&before.0, &after.0);
        before
            .require_topic()
            .and(after.require_topic())
            .map_err(topology_error)?;
        Ok(Self::new(
            Moves(Migration::new(before, after), moves),
            before.hashed(),
        ))
    }

    /// Adds one row.
    ///
    /// # Errors
    ///
    /// Fails like [`Analysis::push`].
    pub fn push(&mut self, key: &[u8], requests: f64, bytes: Option<f64>) -> Result<(), JsValue> {
        let bytes = bytes.map(|bytes| bytes as u64);
        self.task
            .push(key, requests as u64, bytes)
            .map_err(key_error)
    }

    /// Takes the keys from a keyspace.
    #[wasm_bindgen(js_name = useKeyspace)]
    pub fn use_keyspace(&mut self, keyspace: &Keyspace) {
        self.keyspace = Some(keyspace.keys.clone());
    }

    /// Answers in shares of the hash space, instead of reading keys.
    #[wasm_bindgen(js_name = useHashSpace)]
    pub fn use_hash_space(&mut self) {
        self.uses_hash_space = true;
    }

    /// Starts a key file.
    ///
    /// # Errors
    ///
    /// Fails if an option is invalid.
    #[wasm_bindgen(js_name = startFile)]
    pub fn start_file(&mut self, options: &Object) -> Result<(), JsValue> {
        let mut options: reader::Options = parse_options(options)?;
        options.hashed = Some(self.hashed.clone());
        self.reader = Reader::new(options);
        Ok(())
    }

    /// Reads the next chunk of the file.
    ///
    /// # Errors
    ///
    /// Fails like [`Reader::push`].
    pub fn read(&mut self, chunk: &[u8]) -> Result<(), JsValue> {
        self.reader
            .push(chunk, &mut |key, requests, bytes| {
                self.task.push(key, requests, bytes)
            })
            .map_err(|cause| read_error(&cause, &self.reader.readings(&cause)))
    }

    /// Ends the file and reports how it was read.
    ///
    /// # Errors
    ///
    /// Fails like [`Reader::finish`].
    #[wasm_bindgen(js_name = endFile)]
    pub fn end_file(&mut self) -> Result<JsValue, JsValue> {
        self.reader
            .finish(&mut |key, requests, bytes| self.task.push(key, requests, bytes))
            .map_err(|cause| read_error(&cause, &self.reader.readings(&cause)))?;
        self.task
            .add_dump(&self.reader.report().dump)
            .map_err(key_error)?;
        report_to_js(self.reader.report())
    }

    /// Checks a migration's moves so far, before they are used.
    ///
    /// # Errors
    ///
    /// Fails like [`Migration::check`].
    pub fn check(&self) -> Result<(), JsValue> {
        self.task.check().map_err(plan_error)
    }

    /// Returns the result.
    ///
    /// # Errors
    ///
    /// Fails like [`Analysis::finish`].
    pub fn finish(self) -> Result<JsValue, JsValue> {
        let task = if self.uses_hash_space {
            self.task.with_hash_space()
        } else {
            self.task
        };
        task.finish(self.keyspace)
    }
}

impl Job {
    fn new(task: impl Task + 'static, hashed: Hashed) -> Self {
        Self {
            task: Box::new(task),
            reader: Reader::new(Default::default()),
            keyspace: None,
            uses_hash_space: false,
            hashed,
        }
    }
}

impl<R: Report + Serialize + 'static> Task for Analysis<R> {
    fn with_hash_space(self: Box<Self>) -> Box<dyn Task> {
        Box::new(Analysis::with_hash_space(*self))
    }

    fn push(&mut self, key: &[u8], requests: u64, bytes: Option<u64>) -> Result<(), KeyError> {
        Analysis::push(self, key, requests, bytes)
    }

    fn add_dump(&mut self, dump: &Dump) -> Result<(), KeyError> {
        Analysis::add_dump(self, dump)
    }

    fn finish(
        self: Box<Self>,
        keyspace: Option<Arc<keyspace::Keyspace>>,
    ) -> Result<JsValue, JsValue> {
        let analysis = match keyspace {
            Some(keyspace) => self.with_keyspace(keyspace),
            None => *self,
        };
        let result = analysis.finish().map_err(plan_error)?;
        to_js(&(&result, result.document()))
    }
}

impl Task for Moves {
    fn check(&self) -> Result<(), PlanError> {
        self.0.check()
    }

    /// Random keys are not worth listing.
    fn with_hash_space(self: Box<Self>) -> Box<dyn Task> {
        self
    }

    fn push(&mut self, key: &[u8], _: u64, _: Option<u64>) -> Result<(), KeyError> {
        for MovedKey { key, from, to, .. } in self.0.moves(key) {
            self.1.push(&Array::of3(
                &Uint8Array::from(key),
                &from.into(),
                &to.into(),
            ));
        }
        Ok(())
    }

    fn finish(
        mut self: Box<Self>,
        keyspace: Option<Arc<keyspace::Keyspace>>,
    ) -> Result<JsValue, JsValue> {
        let keyspace = keyspace.unwrap_or_default();
        for row in 0..keyspace.len() {
            self.push(keyspace.key(row), 0, None).map_err(key_error)?;
        }
        self.check().map_err(plan_error)?;
        Ok(JsValue::UNDEFINED)
    }
}
