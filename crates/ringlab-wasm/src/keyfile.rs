//! Bindings for reading key files: plain lines, CSV, TSV or JSON lines, optionally gzipped.

use ringlab_sim::dataset::keyfile;
use wasm_bindgen::prelude::*;

use crate::errors::error;
use crate::keyspace::Keyspace;

/// A streaming parser for a key file.
#[wasm_bindgen]
pub struct KeyFile(keyfile::KeyFile);

#[wasm_bindgen]
impl KeyFile {
    /// Creates a parser.
    #[must_use]
    #[wasm_bindgen(constructor)]
    #[expect(
        clippy::new_without_default,
        reason = "JavaScript cannot call `Default`"
    )]
    pub fn new() -> Self {
        Self(keyfile::KeyFile::new("keys", None))
    }

    /// Parses the next chunk of the file.
    ///
    /// # Errors
    ///
    /// Fails like [`keyfile::KeyFile::push`].
    pub fn push(&mut self, bytes: &[u8]) -> Result<(), JsValue> {
        self.0.push(bytes).map_err(|error| bad_file(&error))
    }

    /// Ends the input and builds the keyspace.
    ///
    /// # Errors
    ///
    /// Fails like [`keyfile::KeyFile::finish`].
    pub fn finish(self) -> Result<Keyspace, JsValue> {
        let loader = self.0.finish().map_err(|error| bad_file(&error))?;
        let loaded = loader.finish();
        Ok(Keyspace {
            keys: loaded.keyspace,
            rows: loaded.report.rows as f64,
            bad_rows: loaded.report.bad_rows as f64,
        })
    }
}

fn bad_file(cause: &ringlab_sim::dataset::loading::ImportError) -> JsValue {
    error("BAD_FILE", &cause.to_string())
}
