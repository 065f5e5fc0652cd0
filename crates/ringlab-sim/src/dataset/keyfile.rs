//! A streaming parser for key files: plain lines, CSV, TSV or JSON Lines, optionally gzipped.
//!
//! The caller supplies the file in chunks of any size. Memory use is bounded for any input, because
//! an overlong row is reported as bad instead of being buffered.
//!
//! # Format detection
//!
//! The format is detected from the first [`HEAD_BYTES`] bytes:
//!
//! - JSON Lines, if the first line opens an object, or if there is no header and the first few
//!   lines are all objects or strings.
//! - A table separated by tabs, commas or semicolons, if the first row is a header or starts with a
//!   quote, or if an early row has a number after its key.
//! - Otherwise, one key per line.
//!
//! A byte order mark, blank lines and blank rows are skipped. Lines end with LF or CRLF, or with CR
//! if those first bytes contain no LF.
//!
//! # Columns
//!
//! Without a header, the columns are the key and, optionally, requests and bytes. A header contains
//! no numbers and may list these columns in any order; others are ignored:
//!
//! - `key`, or `name` if there is no `key`.
//! - `requests`, `count`, `downloads` or `hits`. The default is 1.
//! - `bytes` or `size`. The default is the length of the key plus that of its value.
//!
//! JSON objects use the same names. Numbers may end in `.0`, and in JSON they may be strings.
//!
//! # Quotes
//!
//! A quoted field may span lines. If a quote stays open past the row size limit, or closes in the
//! middle of a field on a later line, its line is reported as bad and the following lines are
//! parsed again as separate rows. A quoted key may span at most 16 lines. That limit applies to all
//! fields once more bytes have been reparsed than read. A quote that closes mid-field on the line
//! where it opened is dropped.
//!
//! [`HEAD_BYTES`]: crate::dataset::keyfile::HEAD_BYTES

mod format;
mod gzip;
mod json;
mod lines;
mod rows;
mod table;
#[cfg(test)]
mod tests;
mod text;

pub use self::gzip::GZIP_SLICE_BYTES;
pub use self::text::HEAD_BYTES;

use self::gzip::Gunzip;
use self::text::TextParser;
use crate::dataset::loading::{ImportError, ImportReport, Loader, Loading, Stage};

/// Maximum file size in bytes, both before and after decompression.
pub const FILE_BYTES_MAX: u64 = 500_000_000;

/// An incremental key file parser. Call [`push`](Self::push) with each chunk in order, then
/// [`finish`](Self::finish).
///
/// ```
/// use ringlab_sim::dataset::keyfile::KeyFile;
/// use ringlab_sim::dataset::loading::{ImportError, Format};
/// let mut file = KeyFile::new("pets.csv", None);
/// file.push(b"key,requ")?;
/// file.push(b"ests\ncat,30\ndog,x\ncat,12\n")?;
/// let loaded = file.finish()?.finish();
/// assert_eq!(loaded.report.format, Some(Format::Csv));
/// assert_eq!(loaded.report.total.requests, 42);
/// assert_eq!(loaded.report.first_bad[0].line, 3);
/// # Ok::<(), ImportError>(())
/// ```
pub struct KeyFile {
    label: String,
    bytes_total: Option<u64>,
    bytes_read: u64,
    encoding: Encoding,
    text: TextParser,
}

enum Encoding {
    /// Too few bytes have arrived to check for the gzip magic number.
    Unknown(Vec<u8>),
    Plain,
    Gzip(Box<Gunzip>),
}

/// The first two bytes of every gzip file.
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

impl KeyFile {
    /// Creates a parser. `label` names the file in the report, and `bytes_total` is its size, if
    /// known.
    #[must_use]
    pub fn new(label: impl Into<String>, bytes_total: Option<u64>) -> Self {
        Self {
            label: label.into(),
            bytes_total,
            bytes_read: 0,
            encoding: Encoding::Unknown(Vec::new()),
            text: TextParser::new(),
        }
    }

    /// Parses the next chunk. Bad rows are recorded in the report and do not cause an error.
    ///
    /// # Errors
    ///
    /// The parser must be discarded after any error.
    ///
    /// - [`ImportError::TooLarge`] if the file exceeds [`FILE_BYTES_MAX`].
    /// - [`ImportError::GzipCorrupt`] if decompression fails.
    /// - [`ImportError::Utf16`], [`ImportError::NotText`] or [`ImportError::JsonArray`] if the
    ///   format is unsupported.
    /// - [`ImportError::Full`] if the keyspace is full.
    pub fn push(&mut self, bytes: &[u8]) -> Result<(), ImportError> {
        self.bytes_read += bytes.len() as u64;
        let expected = self.bytes_total.unwrap_or(0).max(self.bytes_read);
        if expected > FILE_BYTES_MAX {
            return Err(ImportError::TooLarge {
                limit: FILE_BYTES_MAX,
            });
        }
        match &mut self.encoding {
            Encoding::Plain => self.text.push(bytes),
            Encoding::Gzip(gunzip) => gunzip.push(bytes, &mut self.text),
            Encoding::Unknown(start) => {
                start.extend_from_slice(bytes);
                if start.len() < GZIP_MAGIC.len() {
                    return Ok(());
                }
                let start = std::mem::take(start);
                self.detect_encoding(&start)
            }
        }
    }

    /// Parses any buffered input and returns a loader that sorts the keys.
    ///
    /// # Errors
    ///
    /// Fails like [`push`](Self::push). Also returns [`ImportError::GzipEnd`] if gzip data is
    /// truncated, [`ImportError::Empty`] if there are no rows, or [`ImportError::EveryRowBad`] if
    /// no row is valid.
    pub fn finish(mut self) -> Result<Loader, ImportError> {
        match &mut self.encoding {
            Encoding::Plain => {}
            Encoding::Gzip(gunzip) => gunzip.finish()?,
            Encoding::Unknown(start) => {
                let start = std::mem::take(start);
                self.detect_encoding(&start)?;
            }
        }
        let (format, rows) = self.text.finish()?;
        let (builder, counted) = rows.finish()?;
        let report = ImportReport {
            label: self.label,
            format: Some(format),
            gzip: matches!(self.encoding, Encoding::Gzip(_)),
            ..counted
        };
        Ok(Loader::sorting(builder, report))
    }

    /// Returns the number of bytes and rows read so far.
    #[must_use]
    pub fn progress(&self) -> Loading {
        let (rows, bad_rows) = self.text.row_counts();
        Loading {
            stage: Stage::Reading,
            done: self.bytes_read,
            total: self.bytes_total,
            rows,
            bad_rows,
        }
    }

    /// Detects compression from the first bytes and parses them.
    fn detect_encoding(&mut self, start: &[u8]) -> Result<(), ImportError> {
        if start.starts_with(&GZIP_MAGIC) {
            let mut gunzip = Gunzip::new();
            let result = gunzip.push(start, &mut self.text);
            self.encoding = Encoding::Gzip(Box::new(gunzip));
            return result;
        }
        self.encoding = Encoding::Plain;
        self.text.push(start)
    }
}
