//! Bindings for reading key files.

use js_sys::{Array, Object};
use ringlab_sim::internal::dataset::keyfile;
use ringlab_sim::internal::dataset::loading::{self, ImportError};
use ringlab_sim::internal::dataset::reader::{ReadError, Reading, Report};
use serde::Serialize;
use wasm_bindgen::prelude::*;

use crate::errors::{USE_A_SAMPLE, error, limit_error};
use crate::keyspace::Keyspace;
use crate::objects::{parse_options, to_js};

/// A streaming parser for a key file.
#[wasm_bindgen]
pub struct KeyFile(keyfile::KeyFile);

/// The parts of a [`Report`] that JavaScript gets as text.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Messages {
    first_bad: Vec<BadRow>,
    heading: String,
    sentences: Vec<String>,
}

#[derive(Serialize)]
struct BadRow {
    line: u64,
    reason: String,
}

#[wasm_bindgen]
impl KeyFile {
    /// Creates a parser.
    ///
    /// # Errors
    ///
    /// Fails if an option is invalid.
    #[wasm_bindgen(constructor)]
    pub fn new(options: &Object) -> Result<Self, JsValue> {
        Ok(Self(keyfile::KeyFile::with_options(
            "keys",
            None,
            parse_options(options)?,
        )))
    }

    /// Parses the next chunk of the file.
    ///
    /// # Errors
    ///
    /// Fails like [`keyfile::KeyFile::feed`].
    pub fn push(&mut self, bytes: &[u8]) -> Result<(), JsValue> {
        let result = self.0.feed(bytes);
        result.map_err(|cause| read_error(&cause, &self.0.readings(&cause)))
    }

    /// Ends the input and returns `[keyspace, report]`.
    ///
    /// # Errors
    ///
    /// Fails like [`keyfile::KeyFile::complete`].
    pub fn finish(mut self) -> Result<Array, JsValue> {
        let loader = self.0.complete();
        let loader = loader.map_err(|cause| read_error(&cause, &self.0.readings(&cause)))?;
        let keys = loader.finish().keyspace;
        let report = report_to_js(self.0.report())?;
        Ok(Array::of2(&Keyspace { keys }.into(), &report))
    }
}

pub(crate) fn report_to_js(report: &Report) -> Result<JsValue, JsValue> {
    let describe = |row: &loading::BadRow| BadRow {
        line: row.line,
        reason: row.reason.to_string(),
    };
    let messages = Messages {
        first_bad: report.first_bad.iter().map(describe).collect(),
        heading: report.heading(),
        sentences: report.sentences(),
    };
    let mut report = report.clone();
    // The structured reasons can hold limits that no JavaScript number represents.
    report.first_bad.clear();
    Ok(Object::assign(
        &Object::from(to_js(&report)?),
        &Object::from(to_js(&messages)?),
    )
    .into())
}

/// Converts an error, and lists in it the options of each of the file's `readings`.
pub(crate) fn read_error(cause: &ReadError, readings: &[Reading]) -> JsValue {
    let describe = |reading: &Reading| {
        let settings = reading
            .settings
            .iter()
            .map(|(option, value)| match *option {
                "header" | "trimKeys" | "keepTotals" | "keepFloats" => format!("{option}: {value}"),
                _ => format!("{option}: {value:?}"),
            });
        let settings = Vec::from_iter(settings).join(", ");
        format!("\n  {{ {settings} }} reads {}", reading.first_rows)
    };
    match cause {
        ReadError::Import(ImportError::TooLarge { .. } | ImportError::Full { .. }) => {
            limit_error("BAD_FILE", cause, USE_A_SAMPLE)
        }
        _ => error(
            "BAD_FILE",
            &format!(
                "{cause}{}",
                String::from_iter(readings.iter().map(describe))
            ),
        ),
    }
}
