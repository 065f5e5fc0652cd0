//! Finds the rows of a JSON document as it streams in, which `serde_json` cannot do from chunks.

use super::json::starts_with_row;
use super::lines::LINE_BYTES_MAX;
use crate::ReadError;
use crate::detect::Body;

#[derive(Clone, Copy, PartialEq)]
enum Shape {
    Array,
    /// An array within an object.
    Wrapped,
    /// An object whose field names are the keys.
    Map,
    /// Objects one after another, as jq prints them.
    Series,
}

pub(super) struct Document {
    shape: Shape,
    /// The bytes still to skip before the rows.
    skip: usize,
    /// The nesting within the current row, or `None` after the last.
    depth: Option<u32>,
    in_string: bool,
    is_escaped: bool,
    line: u64,
    row_line: u64,
    row: Vec<u8>,
}

impl Document {
    pub(super) fn new(body: &Body<'_>) -> Self {
        let text = body.text.trim_ascii_start();
        let opening = body.text.len() - text.len() + 1;
        let (shape, skip) = match wrapped_array(body.text) {
            _ if text.starts_with(b"[") => (Shape::Array, opening),
            _ if starts_with_row(text) => (Shape::Series, 0),
            Some(bracket) => (Shape::Wrapped, bracket + 1),
            None => (Shape::Map, opening),
        };
        Self {
            shape,
            skip,
            depth: Some(0),
            in_string: false,
            is_escaped: false,
            line: body.first_line,
            row_line: 0,
            row: Vec::new(),
        }
    }

    /// Calls `on_row` with the line and the text of each row that ends in `bytes`.
    pub(super) fn push(
        &mut self,
        bytes: &[u8],
        mut on_row: impl FnMut(u64, &[u8]) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        for &byte in bytes {
            self.line += u64::from(byte == b'\n');
            if self.skip > 0 {
                self.skip -= 1;
            } else if self.advance(byte)? && !self.row.is_empty() {
                if self.shape == Shape::Map {
                    self.row.insert(0, b'[');
                    self.row.push(b']');
                }
                on_row(self.row_line, &self.row)?;
                self.row.clear();
            }
        }
        Ok(())
    }

    pub(super) fn finish(&self) -> Result<(), ReadError> {
        if self.depth.is_none() || (self.shape == Shape::Series && self.row.is_empty()) {
            return Ok(());
        }
        Err(self.error("the JSON is cut off; export it again"))
    }

    /// Takes one byte, and returns whether it ends a row.
    fn advance(&mut self, mut byte: u8) -> Result<bool, ReadError> {
        let Some(depth) = &mut self.depth else {
            if byte == b'[' || (byte == b'{' && self.shape != Shape::Wrapped) {
                return Err(self.error("more JSON follows the list; extract the rows with jq -c"));
            }
            return Ok(false);
        };
        match byte {
            _ if std::mem::take(&mut self.is_escaped) => {}
            b'"' => self.in_string = !self.in_string,
            _ if self.in_string => self.is_escaped = byte == b'\\',
            b'[' | b'{' => *depth += 1,
            b']' | b'}' if *depth > 0 => *depth -= 1,
            b']' | b'}' => {
                self.depth = None;
                return Ok(true);
            }
            b',' if *depth == 0 => return Ok(true),
            // `"key": 5` becomes the row `["key", 5]`.
            b':' if *depth == 0 && self.shape == Shape::Map => byte = b',',
            _ if self.row.is_empty() && byte.is_ascii_whitespace() => return Ok(false),
            _ => {}
        }
        match self.row.len() {
            0 => self.row_line = self.line,
            LINE_BYTES_MAX.. => {
                return Err(self.error("a JSON row is too long; extract the rows with jq -c"));
            }
            _ => {}
        }
        self.row.push(byte);
        Ok(self.shape == Shape::Series && byte == b'}' && self.depth == Some(0))
    }

    fn error(&self, problem: &str) -> ReadError {
        ReadError::Invalid(format!("line {}: {problem}", self.line))
    }
}

/// Returns the offset of the first array that is a field's value and is not empty. A second is an
/// error, so this is the only one that could hold the rows.
fn wrapped_array(text: &[u8]) -> Option<usize> {
    (0..text.len()).filter(|&at| text[at] == b'[').find(|&at| {
        let name = text[..at].trim_ascii_end().strip_suffix(b":");
        name.is_some_and(|name| name.trim_ascii_end().ends_with(b"\""))
            && !text[at + 1..].trim_ascii_start().starts_with(b"]")
    })
}
