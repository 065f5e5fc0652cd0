//! Splits a stream into JSON objects, however an editor, a shell or a formatter has saved them: in UTF-8
//! or UTF-16, with byte order marks, or over several lines.

use std::mem;

use memchr::{memchr_iter, memrchr};
use serde::Deserialize;

use super::{LINE_BYTES_MAX, at_line};
use crate::store::api::{ApiError, ApiResult, Code};

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

#[derive(Debug, Default)]
pub(super) struct Splitter {
    /// The first two bytes, which show the encoding.
    signature: Option<[u8; 2]>,
    /// Input that ends in the middle of the signature or of a UTF-16 character.
    undecoded: Vec<u8>,
    /// The input as UTF-8. What precedes `start` has been returned.
    text: Vec<u8>,
    start: usize,
    /// The position after the last `}` in `text`. No object can end later.
    last_end: usize,
    /// How many bytes of the next object the parser has already found to be too few.
    too_few_bytes: usize,
    /// The number of newlines before `start`.
    newlines: u64,
}

/// An object, and where it was found.
pub(super) struct Parsed<'a, T> {
    /// The line on which it starts, counted from 1.
    pub(super) line: u64,
    pub(super) json: &'a [u8],
    pub(super) value: T,
}

impl Splitter {
    pub(super) const fn buffered_bytes(&self) -> usize {
        self.text.len()
    }

    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.text.drain(..self.start);
        self.last_end = self.last_end.saturating_sub(mem::take(&mut self.start));
        let old_length = self.text.len();
        if matches!(self.signature, Some([..0xfe, _])) {
            self.text.extend_from_slice(bytes);
        } else {
            self.undecoded.extend_from_slice(bytes);
            self.signature = self.signature.or(self.undecoded.first_chunk().copied());
            match self.signature {
                None => {}
                Some([0xff, 0xfe]) => self.decode_utf16(u16::from_le_bytes),
                Some([0xfe, 0xff]) => self.decode_utf16(u16::from_be_bytes),
                Some(_) => self.text.append(&mut self.undecoded),
            }
        }
        if let Some(index) = memrchr(b'}', &self.text[old_length..]) {
            self.last_end = old_length + index + 1;
        }
    }

    fn decode_utf16(&mut self, unit: fn([u8; 2]) -> u16) {
        let mut units = Vec::from_iter(self.undecoded.as_chunks().0.iter().copied().map(unit));
        // A leading surrogate waits for the rest of its character.
        units.pop_if(|last| (0xd800..0xdc00).contains(last));
        self.undecoded.drain(..2 * units.len());
        for decoded in char::decode_utf16(units) {
            // An invalid character becomes one that JSON allows nowhere.
            self.text
                .extend(decoded.unwrap_or('\0').encode_utf8(&mut [0; 4]).bytes());
        }
    }

    /// Has `parse` read the next object. Returns `None` if that needs more input, or if the input
    /// `has_ended` and holds no more.
    pub(super) fn next_object<'a, T>(
        &'a mut self,
        has_ended: bool,
        parse: impl FnOnce(&'a [u8]) -> serde_json::Result<(T, usize)>,
    ) -> ApiResult<Option<Parsed<'a, T>>> {
        self.skip_separators();
        let (line, rest) = (self.newlines + 1, &self.text[self.start..]);
        let fail = |error| Err(at_line(line, error));
        let truncated = || fail(damaged("the line is truncated"));
        if BYTE_ORDER_MARK.starts_with(rest) {
            let is_cut = !rest.is_empty() || !self.undecoded.trim_ascii().is_empty();
            return if has_ended && is_cut {
                truncated()
            } else {
                Ok(None)
            };
        }
        match rest[0] {
            b'{' => {}
            b'[' => {
                return fail(ApiError::bad_request(
                    "found a JSON array, but a backup has one record a line; convert it with `jq -c '.[]'`",
                ));
            }
            _ => return fail(damaged("not a valid JSON object")),
        }
        let is_too_long = rest.len() > LINE_BYTES_MAX;
        let length = match self.last_end.saturating_sub(self.start) {
            _ if has_ended || is_too_long => rest.len().min(LINE_BYTES_MAX),
            // The parser cannot resume. Doubling its input before each retry keeps the total time linear.
            length if length > 2 * self.too_few_bytes => length,
            _ => return Ok(None),
        };
        match parse(&rest[..length]) {
            Ok((value, length)) => {
                let json = &rest[..length];
                self.start += length;
                self.newlines += memchr_iter(b'\n', json).count() as u64;
                self.too_few_bytes = 0;
                Ok(Some(Parsed { line, json, value }))
            }
            Err(error) if !error.is_eof() => fail(malformed(&error)),
            Err(_) if is_too_long => fail(Code::TooLarge.error(format!(
                "longer than {LINE_BYTES_MAX} bytes, which no export writes; use the backup as it was \
                 exported"
            ))),
            Err(_) if has_ended => truncated(),
            Err(_) => {
                self.too_few_bytes = length;
                Ok(None)
            }
        }
    }

    /// Skips white space, and the byte order mark with which each of several joined files may start.
    fn skip_separators(&mut self) {
        loop {
            match &self.text[self.start..] {
                rest if rest.starts_with(BYTE_ORDER_MARK) => self.start += BYTE_ORDER_MARK.len(),
                [byte, ..] if byte.is_ascii_whitespace() => {
                    self.newlines += u64::from(*byte == b'\n');
                    self.start += 1;
                }
                _ => return,
            }
        }
    }
}

/// Parses the value at the start of `text`, which is not blank, and returns it with its length.
pub(super) fn parse_first<'a, T: Deserialize<'a>>(
    text: &'a [u8],
) -> serde_json::Result<(T, usize)> {
    let mut values = serde_json::Deserializer::from_slice(text).into_iter();
    let value = values.next().expect("the text is not blank")?;
    Ok((value, values.byte_offset()))
}

fn malformed(error: &serde_json::Error) -> ApiError {
    let problem = match error.is_syntax() {
        true => "not a valid JSON object",
        false => "not an export record",
    };
    // The parser counts lines from the start of the object, which would mislead.
    let error = error.to_string();
    let cause = error
        .rsplit_once(" at line ")
        .map_or(&*error, |parts| parts.0);
    damaged(&format!("{problem} ({cause:.200})"))
}

pub(super) fn damaged(problem: &str) -> ApiError {
    ApiError::bad_request(format!(
        "{problem}; use the complete, uncompressed output of an export"
    ))
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use serde::de::IgnoredAny;

    use super::*;

    #[test]
    fn objects_and_their_lines_do_not_depend_on_encoding_or_chunks() {
        let objects = ["{\"a\":\r\n[{},-1.5e3,\n{}]}", r#"{"b":"}\"🦀\\"}"#];
        let file = format!("\u{feff}{}\n\n\u{feff}{}\n", objects[0], objects[1]);
        let utf16 = |order: fn(u16) -> [u8; 2]| file.encode_utf16().flat_map(order).collect();
        for bytes in [
            Vec::from(&*file),
            utf16(u16::to_le_bytes),
            utf16(u16::to_be_bytes),
        ] {
            for size in 1..=bytes.len() {
                let mut splitter = Splitter::default();
                let mut found = Vec::new();
                for chunk in bytes.chunks(size).chain([&[][..]]) {
                    splitter.push(chunk);
                    let has_ended = chunk.is_empty();
                    while let Some(object) = splitter
                        .next_object(has_ended, parse_first::<IgnoredAny>)
                        .unwrap()
                    {
                        found.push((object.line, object.json.to_vec()));
                    }
                }
                assert_eq!(found, [(1, objects[0].into()), (5, objects[1].into())]);
            }
        }
    }

    #[test]
    fn the_parser_reads_an_object_that_arrives_in_small_parts_only_a_few_times() {
        let object = format!("{{\"a\":[{}{{}}]}}", "{},\n".repeat(5000));
        let (mut splitter, mut parsed_bytes, mut found) = (Splitter::default(), 0, 0);
        for chunk in object.as_bytes().chunks(7).chain([&[][..]]) {
            splitter.push(chunk);
            let next = splitter.next_object(chunk.is_empty(), |text| {
                parsed_bytes += text.len();
                parse_first::<IgnoredAny>(text)
            });
            found += usize::from(next.unwrap().is_some());
        }
        assert_eq!(found, 1);
        assert!(parsed_bytes <= 3 * object.len(), "{parsed_bytes}");
    }
}
