//! Streams the rows of a key file: decode, detect the format, map the columns, read the rows.
//!
//! The first 200 rows, or 64 KiB, decide how the file is read, and the [`Report`] says how that was. If they allow
//! several readings, the reader fails, and [lists](Reader::readings) the options of each. Memory is
//! bounded, and the result does not depend on how the input is chunked.
//! `docs/reference/topologies.md` lists the formats and the rules.
//!
//! ```
//! use ringlab_keyfile::{Options, ReadError, Reader, Syntax};
//!
//! let mut total = 0;
//! let mut sink = |_key: &[u8], requests, _bytes| Ok(total += requests);
//! let mut reader = Reader::new(Options::default());
//! reader.push(b"hits;cache_key\n1.200;cart\n35;feed\n", &mut sink)?;
//! reader.finish(&mut sink)?;
//! assert_eq!((reader.report().format, total), (Some(Syntax::SemicolonCsv), 1_235));
//! # Ok::<(), ReadError>(())
//! ```

mod options;
mod error;
mod report;
mod gzip;
mod charset;
mod transcoder;
mod noise;
mod detect;
mod split;
mod columns;
mod number;
mod rows;
mod readings;
#[doc(hidden)]
pub mod internal;

#[cfg(test)]
mod tests;

use ringlab_core::keyspace::KeyError;
use ringlab_plan::internal::format::plural;

use self::charset::Charset;
use self::detect::HEAD_BYTES;
pub use self::error::{BadRow, BadRowReason, ImportError};
use self::gzip::Gunzip;
pub use self::options::{Options, ReadError, Syntax};
pub use self::readings::Reading;
pub use self::report::{Column, Report, Role};
use self::rows::Rows;
use self::split::Splitter;
pub use self::transcoder::{NewTranscoder, Transcoder};

const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// Takes a row's key, requests and bytes. An error makes it a bad row, or ends the reading if it
/// says that there are too many keys.
pub type Sink<'a> = dyn FnMut(&[u8], u64, Option<u64>) -> Result<(), KeyError> + 'a;

/// An incremental key file reader. After an error, only its report is of use.
pub struct Reader {
    /// The first bytes, until there are enough to recognize gzip.
    start: Option<Vec<u8>>,
    gunzip: Option<Box<Gunzip>>,
    text: Text,
}

/// The stages after decompression.
struct Text {
    options: Options,
    new_transcoder: NewTranscoder,
    report: Report,
    bytes: u64,
    bytes_max: u64,
    head: Vec<u8>,
    /// `None` until the head is complete.
    stages: Option<(Charset, Splitter, Rows)>,
}

impl Reader {
    /// Creates a reader with no limit on the size of the file.
    #[must_use]
    pub fn new(options: Options) -> Self {
        Self::with_limit(options, u64::MAX)
    }

    /// Creates a reader that refuses more than `bytes_max` bytes after decompression.
    #[must_use]
    pub fn with_limit(options: Options, bytes_max: u64) -> Self {
        Self::with_transcoder(options, bytes_max, transcoder::built_in)
    }

    /// Like [`with_limit`](Self::with_limit), with the caller's decoder for text that is not UTF-8.
    #[must_use]
    pub fn with_transcoder(
        options: Options,
        bytes_max: u64,
        new_transcoder: NewTranscoder,
    ) -> Self {
        Self {
            start: Some(Vec::new()),
            gunzip: None,
            text: Text::new(options, bytes_max, new_transcoder),
        }
    }

    /// Reads the next chunk. Bad rows go in the report.
    ///
    /// # Errors
    ///
    /// Fails if the file is unreadable or ambiguous, or an option does not fit it.
    pub fn push(&mut self, bytes: &[u8], sink: &mut Sink<'_>) -> Result<(), ReadError> {
        if let Some(start) = &mut self.start {
            let (first, rest) = bytes.split_at(bytes.len().min(GZIP_MAGIC.len() - start.len()));
            start.extend(first);
            if start.len() < GZIP_MAGIC.len() {
                return Ok(());
            }
            self.flush_start(sink)?;
            return self.push(rest, sink);
        }
        match &mut self.gunzip {
            Some(gunzip) => gunzip.push(bytes, |text| self.text.push(text, sink)),
            None => self.text.push(bytes, sink),
        }
    }

    /// Reads whatever is still buffered.
    ///
    /// # Errors
    ///
    /// Fails like [`push`](Self::push), and if the file is cut off or has no valid row.
    pub fn finish(&mut self, sink: &mut Sink<'_>) -> Result<(), ReadError> {
        self.flush_start(sink)?;
        if let Some(gunzip) = &mut self.gunzip {
            gunzip.finish()?;
        }
        self.text.finish(sink)
    }

    /// Returns the ways to read a file that has failed with `error`, if it is ambiguous.
    #[must_use]
    pub fn readings(&self, error: &ReadError) -> Vec<Reading> {
        self.text.readings(error)
    }

    /// Returns what is known so far. After an ambiguity, it has the columns to choose from.
    #[must_use]
    pub fn report(&self) -> &Report {
        &self.text.report
    }

    fn flush_start(&mut self, sink: &mut Sink<'_>) -> Result<(), ReadError> {
        let Some(start) = self.start.take() else {
            return Ok(());
        };
        self.text.report.gzip = start == GZIP_MAGIC;
        self.gunzip = self.text.report.gzip.then(|| Box::new(Gunzip::new()));
        self.push(&start, sink)
    }
}

impl Text {
    fn new(options: Options, bytes_max: u64, new_transcoder: NewTranscoder) -> Self {
        Self {
            options,
            new_transcoder,
            report: Report::default(),
            bytes: 0,
            bytes_max,
            head: Vec::new(),
            stages: None,
        }
    }

    fn finish(&mut self, sink: &mut Sink<'_>) -> Result<(), ReadError> {
        if self.stages.is_none() {
            self.detect(sink)?;
        }
        self.read(&[], true, sink)?;
        if self.report.unserved > 0 {
            let lines = plural(self.report.unserved, "line");
            self.report.note(format!(
                "Skipped {lines} of the log that reached no server."
            ));
        }
        let Report {
            rows,
            bad_rows,
            first_bad,
            ..
        } = &self.report;
        match first_bad.first().cloned() {
            None if *rows == 0 => Err(ImportError::Empty.into()),
            Some(first) if rows == bad_rows => {
                Err(ImportError::EveryRowBad { rows: *rows, first }.into())
            }
            _ => Ok(()),
        }
    }

    fn push(&mut self, mut bytes: &[u8], sink: &mut Sink<'_>) -> Result<(), ReadError> {
        self.bytes += bytes.len() as u64;
        if self.bytes > self.bytes_max {
            return Err(ImportError::TooLarge {
                limit: self.bytes_max,
            }
            .into());
        }
        if self.stages.is_none() {
            let (head, rest) = bytes.split_at(bytes.len().min(HEAD_BYTES - self.head.len()));
            self.head.extend(head);
            bytes = rest;
            if self.head.len() == HEAD_BYTES {
                self.detect(sink)?;
            }
        }
        self.read(bytes, false, sink)
    }

    /// Sets up the stages from the head, then reads it.
    fn detect(&mut self, sink: &mut Sink<'_>) -> Result<(), ReadError> {
        let Self {
            options,
            new_transcoder,
            report,
            head,
            ..
        } = self;
        let is_whole = head.len() < HEAD_BYTES;
        let mut charset = Charset::new(head, options, *new_transcoder, report)?;
        let text = charset.decode(head, false)?.to_vec();
        charset::check_is_text(&text, options)?;
        let body = detect::body(&text, is_whole, options, report)?;
        let sample = split::sample(&body)?;
        let mapping = columns::map(&sample, body.syntax, options, report)?;
        let mut splitter = Splitter::new(&body);
        let mapping = splitter.select(mapping, &sample, options);
        let mut rows = Rows::new(mapping, options);
        splitter.push(body.text, &mut |line, record| {
            rows.add(line, record, report, sink)
        })?;
        self.stages = Some((charset, splitter, rows));
        Ok(())
    }

    fn read(&mut self, bytes: &[u8], is_last: bool, sink: &mut Sink<'_>) -> Result<(), ReadError> {
        let Some((charset, splitter, rows)) = &mut self.stages else {
            return Ok(());
        };
        let emit: &mut split::Emit<'_> =
            &mut |line, record| rows.add(line, record, &mut self.report, sink);
        splitter.push(charset.decode(bytes, is_last)?, emit)?;
        if is_last {
            splitter.finish(emit)
        } else {
            Ok(())
        }
    }
}
