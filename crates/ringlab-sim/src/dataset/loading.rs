//! Builds a keyspace from a parsed file or a generator in short steps, so that a worker can report
//! progress or cancel. Parsing is in [`crate::dataset::keyfile`].

mod report;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use ringlab_core::internal::keyspace::Sorting;
use ringlab_core::keyspace::{Keyspace, KeyspaceBuilder};
use serde::{Deserialize, Serialize};

pub use ringlab_keyfile::{BadRow, ImportError};

pub use self::report::{Format, ImportReport};

use crate::dataset::population::Generator;
use crate::spec::{DatasetSpec, KEYS_MAX, SpecError};

/// A sample key file: 50,000 npm packages and their monthly downloads. It is linked only into
/// programs that use it.
pub static SAMPLE: &[u8] = include_bytes!("../../data/npm-downloads-50k.csv");

/// The progress of loading a dataset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loading {
    /// The current stage.
    pub stage: Stage,
    /// Work completed in this stage: bytes while reading, keys while generating, rows while
    /// sorting.
    pub done: u64,
    /// Total work in this stage, if known.
    pub total: Option<u64>,
    /// Rows seen so far, including bad ones.
    pub rows: u64,
    /// Rows rejected so far.
    pub bad_rows: u64,
}

/// A stage of loading.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// Reading a file.
    Reading,
    /// Generating keys from a seed.
    Making,
    /// Sorting keys by token.
    Sorting,
}

/// Incrementally generates keys, if needed, and sorts them. Drop the loader to cancel.
pub struct Loader {
    state: State,
    report: ImportReport,
}

/// A loaded dataset.
#[derive(Clone, Debug)]
pub struct Loaded {
    /// The sorted keys.
    pub keyspace: Arc<Keyspace>,
    /// Row counts and errors from loading.
    pub report: ImportReport,
}

enum State {
    Generating(Box<Generator>),
    Sorting(Box<Sorting>),
    Done,
}

impl Loader {
    /// Creates a loader that generates a synthetic dataset.
    ///
    /// # Errors
    ///
    /// Returns [`SpecError::OutOfBounds`] if the key count or a shape parameter is out of
    /// range.
    pub fn generate(spec: DatasetSpec) -> Result<Self, SpecError> {
        Ok(Self {
            state: State::Generating(Box::new(Generator::new(spec)?)),
            report: ImportReport::default(),
        })
    }

    /// Creates a loader for one of the sample files, whose rows after the header are a key, a comma and a
    /// number of requests. That needs no key file reader. Returns `None` if `text` has another form.
    #[must_use]
    pub fn sample(label: &str, text: &str) -> Option<Self> {
        let mut builder = builder();
        for line in text.strip_prefix("key,requests\n")?.lines() {
            let (key, requests) = line.split_once(',')?;
            (builder.push(key.as_bytes(), requests.parse().ok()?, None)).ok()?;
        }
        let report = ImportReport {
            label: label.to_owned(),
            format: Some(Format::Csv),
            rows: builder.pushed(),
            ..ImportReport::default()
        };
        Some(Self::sorting(builder, report))
    }

    /// Creates a loader that sorts keys read from a file.
    pub(crate) fn sorting(builder: KeyspaceBuilder, report: ImportReport) -> Self {
        Self {
            state: State::Sorting(Box::new(builder.sort())),
            report,
        }
    }

    /// Does a few milliseconds of work. The final step returns the dataset; all other calls return
    /// `None`.
    ///
    /// ```
    /// use ringlab_sim::internal::dataset::loading::Loader;
    /// use ringlab_sim::internal::spec::{DatasetSpec, Shape};
    /// let spec = DatasetSpec { shape: Shape::Uniform, keys: 1_000, seed: 7 };
    /// let mut loader = Loader::generate(spec)?;
    /// let loaded = loop {
    ///     if let Some(loaded) = loader.step() {
    ///         break loaded;
    ///     }
    /// };
    /// assert_eq!(loaded.keyspace.len(), 1_000);
    /// # Ok::<(), ringlab_sim::internal::spec::SpecError>(())
    /// ```
    pub fn step(&mut self) -> Option<Loaded> {
        match &mut self.state {
            State::Generating(generator) => {
                if let Some(builder) = generator.step() {
                    self.report.rows = builder.pushed();
                    self.state = State::Sorting(Box::new(builder.sort()));
                }
                None
            }
            State::Sorting(sorting) => {
                let keyspace = sorting.step()?;
                self.state = State::Done;
                Some(self.loaded(keyspace))
            }
            State::Done => None,
        }
    }

    /// Runs all remaining steps. Must not be called after [`step`](Self::step) has returned the
    /// dataset.
    #[must_use]
    pub fn finish(mut self) -> Loaded {
        loop {
            if let Some(loaded) = self.step() {
                return loaded;
            }
        }
    }

    /// Returns the progress of the current stage.
    #[must_use]
    pub fn progress(&self) -> Loading {
        let (stage, (done, total)) = match &self.state {
            State::Generating(generator) => (Stage::Making, generator.progress()),
            State::Sorting(sorting) => (Stage::Sorting, sorting.progress()),
            State::Done => (Stage::Sorting, (1, 1)),
        };
        Loading {
            stage,
            done,
            total: Some(total),
            rows: self.report.rows,
            bad_rows: self.report.bad_rows,
        }
    }

    fn loaded(&mut self, keyspace: Keyspace) -> Loaded {
        let mut report = std::mem::take(&mut self.report);
        report.total = keyspace.total();
        report.duplicates = report.rows - report.bad_rows - report.total.keys;
        Loaded {
            keyspace: Arc::new(keyspace),
            report,
        }
    }
}

/// Creates a keyspace builder limited to [`KEYS_MAX`] keys.
pub(crate) fn builder() -> KeyspaceBuilder {
    KeyspaceBuilder::new(u64::from(KEYS_MAX))
}
