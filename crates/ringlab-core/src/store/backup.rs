//! The backup format: lines of JSON, with a header, a record per key and a trailer.
//!
//! A backup holds no version vectors, so it can be imported into any cluster. A value that expires
//! has its absolute deadline in `expires_at_ms`. An import refuses a field that it does not know,
//! so damage to the name of `checksum` cannot turn the check off. For the same reason, releases
//! before 2.0 refuse a record that has one.
//!
//! This module is public only for the server and the command. It is not part of the stable API.

mod admission;
mod checksum;
mod limits;
mod reader;
mod record;
mod repeats;
mod splitter;
mod stored;

use serde::Serialize;

pub use self::admission::Admission;
pub use self::limits::Limits;
pub use self::reader::{Kind, Line, Reader, at_line};
pub use self::record::Record;
pub(crate) use self::record::decode_saved;
pub use self::repeats::RepeatedKeys;
pub use self::stored::Stored;
use super::api::{ApiResult, Code, Entry, Exclusion, KEY_BYTES_MAX, Object, check_key};

const FORMAT: &str = "ringlab-export";
const VERSION: u32 = 1;
/// Maximum length of a line. It fits 100 siblings of 1 MiB, the default limits, in base64.
pub(crate) const LINE_BYTES_MAX: usize = 144 << 20;

#[derive(Serialize)]
struct Header {
    format: String,
    version: u32,
    estimated_keys: u64,
}

/// Distinguishes a complete backup from a truncated one.
#[derive(Serialize)]
struct Trailer {
    end: bool,
    keys: u64,
}

/// Formats the first line.
#[must_use]
pub fn header(estimated_keys: u64) -> Vec<u8> {
    line(&Header {
        format: FORMAT.to_owned(),
        version: VERSION,
        estimated_keys,
    })
}

/// Formats the last line.
#[must_use]
pub fn trailer(keys: u64) -> Vec<u8> {
    line(&Trailer { end: true, keys })
}

/// Appends a key's line to `out`. Fails if an import would refuse that line, and advises the
/// `exclusion` of the key.
pub fn write_record(entry: &Entry, exclusion: Exclusion, out: &mut Vec<u8>) -> ApiResult<()> {
    let record = Record::of(&entry.key, &entry.objects).with_checksum();
    write_checked(entry, &record, exclusion, out)
}

/// Returns a line like that of [`write_record`], for a browser's saved store. That has no checksums, because pages of earlier
/// releases share it.
pub(crate) fn saved_record(entry: &Entry) -> ApiResult<Vec<u8>> {
    let mut line = Vec::new();
    write_checked(
        entry,
        &Record::of(&entry.key, &entry.objects),
        Exclusion::ByPrefix,
        &mut line,
    )?;
    Ok(line)
}

fn write_checked(
    entry: &Entry,
    record: &Record<'_>,
    exclusion: Exclusion,
    out: &mut Vec<u8>,
) -> ApiResult<()> {
    let start = out.len();
    record.write_line(out);
    let problem = if check_key(&entry.key).is_err() {
        format!("an import takes keys of 1 to {KEY_BYTES_MAX} bytes; rename it with its own client")
    } else if !entry.objects.iter().all(Object::has_printable_type) {
        "its content type is not printable ASCII; write it again".to_owned()
    } else if out.len() - start > LINE_BYTES_MAX {
        format!("its siblings exceed the {LINE_BYTES_MAX} bytes of a line; merge them")
    } else {
        return Ok(());
    };
    Err(Code::Conflict.error(format!(
        "cannot export the {}-byte key \"{:.200}\": {problem}, or {exclusion}",
        entry.key.len(),
        record.key
    )))
}

fn line(value: &impl Serialize) -> Vec<u8> {
    let mut line = serde_json::to_vec(value).expect("a line has only string keys");
    line.push(b'\n');
    line
}
