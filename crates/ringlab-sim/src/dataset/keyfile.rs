//! Loads a key file into a keyspace, through a [`Reader`].

#[cfg(test)]
mod tests;

use ringlab_core::keyspace::KeyspaceBuilder;
pub use ringlab_keyfile::internal::HEAD_BYTES;

use super::loading::{Format, ImportError, ImportReport, Loader, Loading, Stage, builder};
use super::reader::{Options, ReadError, Reader, Reading, Report, Syntax};

/// Maximum file size in bytes, both before and after decompression.
pub const FILE_BYTES_MAX: u64 = 500_000_000;

/// An incremental key file parser. Call [`feed`](Self::feed) with each chunk in order, then
/// [`complete`](Self::complete).
///
/// ```
/// use ringlab_sim::internal::dataset::keyfile::KeyFile;
/// use ringlab_sim::internal::dataset::loading::Format;
/// let mut file = KeyFile::new("pets.csv", None);
/// file.feed(b"key,requ")?;
/// file.feed(b"ests\ncat,30\ndog,x\ncat,12\n")?;
/// let loaded = file.complete()?.finish();
/// assert_eq!(loaded.report.format, Some(Format::Csv));
/// assert_eq!(loaded.report.total.requests, 42);
/// assert_eq!(loaded.report.first_bad[0].line, 3);
/// # Ok::<(), ringlab_sim::internal::dataset::reader::ReadError>(())
/// ```
pub struct KeyFile {
    label: String,
    bytes_total: Option<u64>,
    bytes_read: u64,
    reader: Reader,
    builder: KeyspaceBuilder,
}

impl KeyFile {
    /// Creates a parser. `label` names the file in the report, and `bytes_total` is its size, if
    /// known.
    #[must_use]
    pub fn new(label: impl Into<String>, bytes_total: Option<u64>) -> Self {
        Self::with_options(label, bytes_total, Options::default())
    }

    /// Creates a parser that reads as `options` say.
    #[must_use]
    pub fn with_options(
        label: impl Into<String>,
        bytes_total: Option<u64>,
        options: Options,
    ) -> Self {
        Self::with_reader(
            label,
            bytes_total,
            Reader::with_limit(options, FILE_BYTES_MAX),
        )
    }

    /// Creates a parser around a new `reader`, whose limit should be [`FILE_BYTES_MAX`].
    #[must_use]
    pub fn with_reader(label: impl Into<String>, bytes_total: Option<u64>, reader: Reader) -> Self {
        Self {
            label: label.into(),
            bytes_total,
            bytes_read: 0,
            reader,
            builder: builder(),
        }
    }

    /// Parses the next chunk. Bad rows are recorded in the report and do not cause an error.
    ///
    /// # Errors
    ///
    /// Fails like [`Reader::push`], and if the file exceeds [`FILE_BYTES_MAX`] or has too many keys.
    pub fn feed(&mut self, chunk: &[u8]) -> Result<(), ReadError> {
        self.bytes_read += chunk.len() as u64;
        if self.bytes_total.unwrap_or(0).max(self.bytes_read) > FILE_BYTES_MAX {
            return Err(ImportError::TooLarge {
                limit: FILE_BYTES_MAX,
            }
            .into());
        }
        self.reader.push(chunk, &mut |key, requests, bytes| {
            self.builder.push(key, requests, bytes)
        })
    }

    /// Parses any buffered input and returns a loader that sorts the keys.
    ///
    /// # Errors
    ///
    /// See [`Reader::finish`].
    pub fn complete(&mut self) -> Result<Loader, ReadError> {
        self.reader
            .finish(&mut |key, requests, bytes| self.builder.push(key, requests, bytes))?;
        let Report {
            format,
            gzip,
            rows,
            bad_rows,
            first_bad,
            ..
        } = self.report().clone();
        let report = ImportReport {
            label: self.label.clone(),
            format: format.map(nearest_format),
            gzip,
            rows,
            bad_rows,
            first_bad,
            ..ImportReport::default()
        };
        Ok(Loader::sorting(
            std::mem::replace(&mut self.builder, builder()),
            report,
        ))
    }

    /// Returns the format, columns and bad rows found so far.
    #[must_use]
    pub fn report(&self) -> &Report {
        self.reader.report()
    }

    /// See [`Reader::readings`].
    #[must_use]
    pub fn readings(&self, error: &ReadError) -> Vec<Reading> {
        self.reader.readings(error)
    }

    /// Returns the number of bytes and rows read so far.
    #[must_use]
    pub fn progress(&self) -> Loading {
        let Report { rows, bad_rows, .. } = *self.report();
        Loading {
            stage: Stage::Reading,
            done: self.bytes_read,
            total: self.bytes_total,
            rows,
            bad_rows,
        }
    }
}

/// [`Format`] is exhaustive, so it cannot name the newer formats.
fn nearest_format(syntax: Syntax) -> Format {
    match syntax {
        Syntax::Csv => Format::Csv,
        Syntax::Tsv => Format::Tsv,
        Syntax::SemicolonCsv => Format::SemicolonCsv,
        Syntax::Json | Syntax::JsonLines => Format::JsonLines,
        _ => Format::Lines,
    }
}
