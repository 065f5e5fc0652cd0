//! Reads a whole backup from memory, as an editor, a shell or a JSON formatter may have saved it.

use std::borrow::Cow;

use serde_json::value::RawValue;

use super::{Reader, Restored, at_line};
use crate::store::api::{ApiError, ApiResult};

/// Returns each record with the number of the line on which it starts.
pub(crate) fn read_file(file: &[u8], unix_millis: u64) -> ApiResult<Vec<(u64, Restored)>> {
    let mut line = 1;
    read_records(&to_utf8(file), unix_millis, &mut line).map_err(|mut error| {
        error.message += "; use the complete, uncompressed output of an export";
        at_line(line, error)
    })
}

/// Keeps `line` at the start of the JSON value that it is reading, and finally of the last one.
fn read_records(text: &[u8], unix_millis: u64, line: &mut u64) -> ApiResult<Vec<(u64, Restored)>> {
    let mut rest = skip_padding(text);
    if rest.is_empty() {
        return Err(ApiError::bad_request("the backup is empty"));
    }
    let mut reader = Reader::default();
    let mut records = Vec::new();
    let mut counted = 0;
    while !rest.is_empty() {
        let offset = text.len() - rest.len();
        *line += text[counted..offset]
            .iter()
            .filter(|&&byte| byte == b'\n')
            .count() as u64;
        counted = offset;
        let (value, after) = rest.split_at(object_length(rest)?);
        records.extend(
            reader
                .read(value, unix_millis)?
                .map(|record| (*line, record)),
        );
        rest = skip_padding(after);
    }
    reader.check_complete()?;
    Ok(records)
}

/// Returns the length of the JSON object at the start of `text`, which may span several lines.
fn object_length(text: &[u8]) -> ApiResult<usize> {
    let mut parser = serde_json::Deserializer::from_slice(text);
    match <&RawValue as serde::Deserialize>::deserialize(&mut parser) {
        Ok(value) if text.starts_with(b"{") => Ok(value.get().len()),
        Err(error) if error.is_eof() => Err(ApiError::bad_request("the line is truncated")),
        _ => Err(ApiError::bad_request("not a valid JSON object")),
    }
}

/// Skips white space, and the byte order mark with which each of several joined files may start.
fn skip_padding(text: &[u8]) -> &[u8] {
    let text = text.trim_ascii_start();
    let unmarked = text.strip_prefix("\u{feff}".as_bytes());
    unmarked.map_or(text, <[u8]>::trim_ascii_start)
}

/// Converts UTF-16 that has a byte order mark. Invalid text stays as it is, and then fails as JSON.
fn to_utf8(file: &[u8]) -> Cow<'_, [u8]> {
    let unit = match file {
        [0xff, 0xfe, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] => u16::from_be_bytes,
        _ => return file.into(),
    };
    let units = file.as_chunks().0.iter().copied().map(unit);
    let text: Result<String, _> = char::decode_utf16(units).collect();
    text.map_or(file.into(), |text| text.into_bytes().into())
}
