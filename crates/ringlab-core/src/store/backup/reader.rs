//! Decodes the lines of a backup, and checks that none is missing.

use super::{FORMAT, Header, Record, Trailer, VERSION};
use crate::store::api::{ApiError, ApiResult, Object};
use crate::store::text::{decode_key, decode_value};

/// Reads any number of exports, or just some of their records.
#[derive(Debug, Default)]
pub struct Reader {
    keys: u64,
    /// The value of `keys` at the header whose trailer is still to come.
    keys_at_header: Option<u64>,
}

/// What a key holds after an import.
#[derive(Debug)]
pub struct Restored {
    /// The key.
    pub key: Vec<u8>,
    /// Its distinct values. There are none if all have expired.
    pub objects: Vec<Object>,
}

impl Reader {
    /// Reads the next line. If that is a record, returns what is left of it at `unix_millis`.
    pub fn read(&mut self, line: &[u8], unix_millis: u64) -> ApiResult<Option<Restored>> {
        let line = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line);
        if line.trim_ascii().is_empty() {
            return Ok(None);
        }
        let error = match serde_json::from_slice(line) {
            Ok(record) => {
                self.keys += 1;
                return decode(record, unix_millis).map(Some);
            }
            Err(error) => error,
        };
        if let Ok(header) = serde_json::from_slice(line) {
            self.begin(&header)?;
        } else if let Ok(trailer) = serde_json::from_slice(line) {
            self.end(&trailer)?;
        } else {
            // The parser counts lines from the start of this one, which would mislead.
            let error = error.to_string();
            let cause = error
                .rsplit_once(" at line ")
                .map_or(&*error, |parts| parts.0);
            return Err(ApiError::bad_request(format!(
                "not an export record ({cause})"
            )));
        }
        Ok(None)
    }

    /// Returns the number of records so far.
    #[must_use]
    pub const fn keys(&self) -> u64 {
        self.keys
    }

    /// Checks that every header so far has had its trailer.
    pub fn check_complete(&self) -> ApiResult<()> {
        match self.keys_at_header {
            Some(_) => Err(ApiError::bad_request(
                "the export is truncated: its end line is missing",
            )),
            None => Ok(()),
        }
    }

    fn begin(&mut self, header: &Header) -> ApiResult<()> {
        if header.format != FORMAT || header.version != VERSION {
            return Err(ApiError::bad_request(format!(
                "this release reads {FORMAT} version {VERSION}, not {:?} version {}",
                header.format, header.version
            )));
        }
        self.check_complete()?;
        self.keys_at_header = Some(self.keys);
        Ok(())
    }

    fn end(&mut self, trailer: &Trailer) -> ApiResult<()> {
        let found = self.keys - self.keys_at_header.take().unwrap_or_default();
        if found != trailer.keys {
            return Err(ApiError::bad_request(format!(
                "the export should have {} keys, but has {found}",
                trailer.keys
            )));
        }
        Ok(())
    }
}

fn decode(record: Record, unix_millis: u64) -> ApiResult<Restored> {
    if record.siblings.is_empty() {
        return Err(ApiError::bad_request("the record has no value"));
    }
    let mut objects = Vec::new();
    for sibling in record.siblings {
        let bytes = decode_value(&sibling.value)?;
        let object = Object::new(sibling.content_type, bytes, sibling.expires_at_ms)?;
        if object.expires_at.is_none_or(|at| at > unix_millis) {
            objects.push(object);
        }
    }
    Ok(Restored {
        key: decode_key(&record.key)?,
        objects: Object::distinct(objects),
    })
}

/// Names the line, counted from 1, that caused `error`.
#[must_use]
pub fn at_line(line: u64, mut error: ApiError) -> ApiError {
    error.message = format!("line {line}: {}", error.message);
    error
}
