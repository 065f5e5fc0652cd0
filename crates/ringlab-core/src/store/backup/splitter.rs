//! Splits a stream into JSON objects, however an editor, a shell or a formatter has saved them: in UTF-8
//! or UTF-16, with byte order marks, or over several lines.

use std::ops::Range;

use super::LINE_BYTES_MAX;
use crate::store::api::{ApiError, ApiResult, Code};

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

#[derive(Debug, Default)]
pub(super) struct Splitter {
    /// The first two bytes, which show the encoding.
    signature: Option<[u8; 2]>,
    /// Input that ends in the middle of the signature or of a UTF-16 character.
    undecoded: Vec<u8>,
    /// The input as UTF-8. What precedes `start` has been returned.
    pub(super) text: Vec<u8>,
    start: usize,
    scanned: usize,
    newlines: u64,
    /// The number of newlines before the latest object.
    object_newlines: u64,
    open_objects: u64,
    is_in_string: bool,
    is_escaped: bool,
    /// The last byte outside a string, other than white space.
    previous: u8,
}

impl Splitter {
    /// Returns the number of the line on which the latest object starts.
    pub(super) const fn line(&self) -> u64 {
        self.object_newlines + 1
    }

    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.text.drain(..self.start);
        self.scanned -= std::mem::take(&mut self.start);
        self.undecoded.extend_from_slice(bytes);
        self.signature = self.signature.or(self.undecoded.first_chunk().copied());
        match self.signature {
            None => {}
            Some([0xff, 0xfe]) => self.decode_utf16(u16::from_le_bytes),
            Some([0xfe, 0xff]) => self.decode_utf16(u16::from_be_bytes),
            Some(_) => self.text.append(&mut self.undecoded),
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

    /// Returns the place of the next object in `text`, or `None` if that needs more input.
    pub(super) fn next_object(&mut self) -> ApiResult<Option<Range<usize>>> {
        if self.open_objects == 0 && !self.find_start()? {
            return Ok(None);
        }
        while let Some(&byte) = self.text.get(self.scanned) {
            self.scanned += 1;
            self.scan(byte)?;
            if self.is_in_string && !self.is_escaped {
                let is_plain = |byte: &&u8| !matches!(byte, b'"' | b'\\' | b'\n');
                self.scanned += self.text[self.scanned..]
                    .iter()
                    .take_while(is_plain)
                    .count();
            }
            if self.scanned - self.start > LINE_BYTES_MAX {
                return Err(Code::TooLarge.error(format!(
                    "longer than {LINE_BYTES_MAX} bytes, which no export writes; use the backup as it \
                     was exported"
                )));
            }
            if self.open_objects == 0 {
                let start = std::mem::replace(&mut self.start, self.scanned);
                return Ok(Some(start..self.scanned));
            }
        }
        Ok(None)
    }

    /// Checks that the input does not end in the middle of an object.
    pub(super) fn check_ended(&self) -> ApiResult<()> {
        if self.start < self.text.len() || !self.undecoded.trim_ascii().is_empty() {
            return Err(damaged("the line is truncated"));
        }
        Ok(())
    }

    /// Skips white space, and the byte order mark with which each of several joined files may start.
    fn find_start(&mut self) -> ApiResult<bool> {
        loop {
            self.start = self.scanned;
            let rest = &self.text[self.start..];
            if rest.starts_with(BYTE_ORDER_MARK) {
                self.scanned += BYTE_ORDER_MARK.len();
            } else if BYTE_ORDER_MARK.starts_with(rest) {
                return Ok(false);
            } else if rest[0].is_ascii_whitespace() {
                self.newlines += u64::from(rest[0] == b'\n');
                self.scanned += 1;
            } else {
                self.object_newlines = self.newlines;
                return match rest[0] {
                    b'{' => Ok(true),
                    b'[' => Err(ApiError::bad_request(
                        "found a JSON array, but a backup has one record a line; convert it with `jq -c '.[]'`",
                    )),
                    _ => Err(damaged("not a valid JSON object")),
                };
            }
        }
    }

    fn scan(&mut self, byte: u8) -> ApiResult<()> {
        match (self.is_in_string, byte) {
            (true, b'\n') => return Err(damaged("the line is truncated")),
            _ if self.is_escaped => self.is_escaped = false,
            (true, b'\\') => self.is_escaped = true,
            (_, b'"') => self.is_in_string = !self.is_in_string,
            (false, b'\n') => self.newlines += 1,
            // The next record has begun, so there is no need to read the rest of the file.
            (false, b'{') if self.open_objects > 0 && !b"[,:".contains(&self.previous) => {
                return Err(damaged("not a valid JSON object"));
            }
            (false, b'{') => self.open_objects += 1,
            (false, b'}') => self.open_objects -= 1,
            _ => {}
        }
        if !self.is_in_string && !byte.is_ascii_whitespace() {
            self.previous = byte;
        }
        Ok(())
    }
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

    use super::*;

    #[test]
    fn objects_and_their_lines_do_not_depend_on_encoding_or_chunks() {
        let objects = ["{\"a\":\r\n[{},\n{}]}", r#"{"b":"}\"🦀\\"}"#];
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
                for chunk in bytes.chunks(size) {
                    splitter.push(chunk);
                    while let Some(place) = splitter.next_object().unwrap() {
                        found.push((splitter.line(), splitter.text[place].to_vec()));
                    }
                }
                assert_eq!(splitter.check_ended(), Ok(()));
                assert_eq!(found, [(1, objects[0].into()), (5, objects[1].into())]);
            }
        }
    }
}
