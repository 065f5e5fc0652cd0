//! Decodes the lines of a backup, and checks that none is missing.

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::splitter::{Splitter, damaged, parse_first};
use super::{FORMAT, Record, VERSION};
use crate::store::api::{ApiError, ApiResult};

/// Reads any number of exports, or just some of their records, as they arrive. Its errors name the line.
#[derive(Debug, Default)]
pub struct Reader {
    splitter: Splitter,
    has_ended: bool,
    tally: Tally,
}

/// What the lines so far add up to.
#[derive(Debug, Default)]
struct Tally {
    last_line: Option<u64>,
    keys: u64,
    /// The value of `keys` at the header whose trailer is still to come.
    keys_at_header: Option<u64>,
}

/// One JSON object of a backup. A formatter may have spread it over several lines.
#[derive(Debug)]
pub struct Line<'a> {
    /// Where the line starts, counted from 1.
    pub number: u64,
    /// The line's text, in UTF-8.
    pub json: &'a [u8],
    /// What the line holds.
    pub kind: Kind<'a>,
}

/// The kinds of line.
#[derive(Debug)]
pub enum Kind<'a> {
    /// The start of an export, with its estimated number of keys.
    Header(u64),
    /// A key and its values.
    Record(Record<'a>),
    /// The end of an export.
    Trailer,
    /// The error with which a server has broken off an export.
    Error,
}

enum Parsed<'a> {
    Record(Record<'a>),
    Other(Fields),
}

/// The fields that tell the other kinds of line apart.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    format: Option<String>,
    version: u32,
    estimated_keys: u64,
    key: Option<IgnoredAny>,
    end: bool,
    keys: u64,
    error: Option<IgnoredAny>,
}

impl Reader {
    /// Adds the next bytes of the backup.
    pub fn push(&mut self, bytes: &[u8]) {
        self.splitter.push(bytes);
    }

    /// Marks the end of the input. The caller must then read the remaining lines: the backup is
    /// complete only if [`Self::next_line`] returns `None`.
    pub const fn end(&mut self) {
        self.has_ended = true;
    }

    /// Returns the size of the input that the reader holds.
    #[must_use]
    pub const fn buffered_bytes(&self) -> usize {
        self.splitter.buffered_bytes()
    }

    /// Returns the next line, or `None` if that needs more input or the backup has ended.
    pub fn next_line(&mut self) -> ApiResult<Option<Line<'_>>> {
        let Some(object) = self.splitter.next_object(self.has_ended, parse)? else {
            if self.has_ended {
                self.tally.check_end()?;
            }
            return Ok(None);
        };
        self.tally.last_line = Some(object.line);
        let kind = self.tally.add(object.value);
        Ok(Some(Line {
            number: object.line,
            json: object.json,
            kind: kind.map_err(|error| at_line(object.line, error))?,
        }))
    }
}

impl Tally {
    fn check_end(&self) -> ApiResult<()> {
        match self.last_line {
            None => Err(at_line(1, damaged("the backup is empty"))),
            Some(line) => self.check_complete().map_err(|error| at_line(line, error)),
        }
    }

    fn check_complete(&self) -> ApiResult<()> {
        match self.keys_at_header {
            Some(_) => Err(damaged("the export is truncated: its end line is missing")),
            None => Ok(()),
        }
    }

    fn add<'a>(&mut self, line: Parsed<'a>) -> ApiResult<Kind<'a>> {
        let fields = match line {
            Parsed::Record(record) => {
                record.check()?;
                self.keys += 1;
                return Ok(Kind::Record(record));
            }
            Parsed::Other(fields) => fields,
        };
        if let Some(format) = fields.format {
            if format != FORMAT || fields.version != VERSION {
                return Err(ApiError::bad_request(format!(
                    "this release reads {FORMAT} version {VERSION}, not {format:?} version {}; use \
                     the release that wrote it",
                    fields.version
                )));
            }
            self.check_complete()?;
            self.keys_at_header = Some(self.keys);
            return Ok(Kind::Header(fields.estimated_keys));
        }
        if fields.end {
            let found = self.keys - self.keys_at_header.take().unwrap_or_default();
            if found != fields.keys {
                return Err(ApiError::bad_request(format!(
                    "the export should have {} keys, but has {found}; use an intact copy of the backup, or \
                     remove the export's first and last line if you have added or removed records on purpose",
                    fields.keys
                )));
            }
            return Ok(Kind::Trailer);
        }
        match fields.error {
            Some(_) => Ok(Kind::Error),
            None => Err(damaged("not an export record (missing field `key`)")),
        }
    }
}

impl<'a> Line<'a> {
    /// Returns the line's record, if it is one. Fails if the export was broken off here.
    pub fn into_record(self) -> ApiResult<Option<Record<'a>>> {
        match self.kind {
            Kind::Header(_) | Kind::Trailer => Ok(None),
            Kind::Record(record) => Ok(Some(record)),
            Kind::Error => Err(damaged("the export failed here")),
        }
    }
}

/// Parses the line at the start of `text`, and returns it with its length. Nearly all are records, so
/// those take only one pass.
fn parse(text: &[u8]) -> serde_json::Result<(Parsed<'_>, usize)> {
    match parse_first(text) {
        Ok((record, length)) => Ok((Parsed::Record(record), length)),
        Err(error) if error.is_data() => match parse_first::<Fields>(text)? {
            (Fields { key: Some(_), .. }, _) => Err(error),
            (fields, length) => Ok((Parsed::Other(fields), length)),
        },
        Err(error) => Err(error),
    }
}

/// Names the line, counted from 1, that caused `error`.
#[must_use]
pub fn at_line(line: u64, mut error: ApiError) -> ApiError {
    error.message = format!("line {line}: {}", error.message);
    error
}
