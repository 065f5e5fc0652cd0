//! Detects the format of the decompressed input and dispatches it to the matching parser.

use super::FILE_BYTES_MAX;
use super::format::{delimiter, detect, is_json_array};
use super::json;
use super::lines::{Lines, plain_row};
use super::rows::Rows;
use super::table::Table;
use crate::dataset::loading::{Format, ImportError};

/// Number of bytes at the start of a file that are used to detect its format.
pub const HEAD_BYTES: usize = 64 * 1024;

const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";
/// The byte order marks of UTF-16.
const UTF_16_MARKS: [&[u8]; 2] = [b"\xff\xfe", b"\xfe\xff"];

/// An incremental parser for uncompressed input in any supported format.
pub(super) struct TextParser {
    bytes: u64,
    reader: Reader,
    rows: Rows,
}

enum Reader {
    /// Buffers input until there is enough to detect the format.
    Head(Vec<u8>),
    Lines(Lines),
    Json(Lines),
    Table(Format, Box<Table>),
}

impl TextParser {
    pub(super) fn new() -> Self {
        Self {
            bytes: 0,
            reader: Reader::Head(Vec::new()),
            rows: Rows::new(),
        }
    }

    pub(super) fn push(&mut self, bytes: &[u8]) -> Result<(), ImportError> {
        self.bytes += bytes.len() as u64;
        if self.bytes > FILE_BYTES_MAX {
            return Err(ImportError::TooLarge {
                limit: FILE_BYTES_MAX,
            });
        }
        let Reader::Head(head) = &mut self.reader else {
            return self.read(bytes);
        };
        let missing = bytes.len().min(HEAD_BYTES - head.len());
        let (to_head, rest) = bytes.split_at(missing);
        head.extend_from_slice(to_head);
        if head.len() < HEAD_BYTES {
            return Ok(());
        }
        self.read_head()?;
        self.read(rest)
    }

    /// Parses any buffered input and returns the detected format and the rows.
    pub(super) fn finish(mut self) -> Result<(Format, Rows), ImportError> {
        if let Reader::Head(_) = self.reader {
            self.read_head()?;
        }
        let rows = &mut self.rows;
        let format = match self.reader {
            Reader::Head(_) => return Err(ImportError::Empty),
            Reader::Lines(mut lines) => {
                lines.finish(|line, text| rows.add(line, text.and_then(plain_row)))?;
                Format::Lines
            }
            Reader::Json(mut lines) => {
                lines.finish(|line, text| json::push_row(rows, line, text))?;
                Format::JsonLines
            }
            Reader::Table(format, mut table) => {
                table.finish(rows)?;
                format
            }
        };
        Ok((format, self.rows))
    }

    /// Returns the total number of rows so far and the number of bad rows.
    pub(super) const fn row_counts(&self) -> (u64, u64) {
        self.rows.row_counts()
    }

    fn read_head(&mut self) -> Result<(), ImportError> {
        let Reader::Head(head) = &mut self.reader else {
            return Ok(());
        };
        let head = std::mem::take(head);
        if head.contains(&0) {
            let is_utf_16 = UTF_16_MARKS.iter().any(|mark| head.starts_with(mark));
            return Err(if is_utf_16 {
                ImportError::Utf16
            } else {
                ImportError::NotText
            });
        }
        // Classic Mac OS ends lines with CR alone.
        let uses_lf = head.contains(&b'\n') || !head.contains(&b'\r');
        let terminator = if uses_lf { b'\n' } else { b'\r' };
        let text = head.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&head);
        if is_json_array(text) {
            return Err(ImportError::JsonArray);
        }
        self.reader = match detect(text, terminator) {
            Format::Lines => Reader::Lines(Lines::new(terminator)),
            Format::JsonLines => Reader::Json(Lines::new(terminator)),
            table => Reader::Table(table, Box::new(Table::new(delimiter(table), terminator))),
        };
        self.read(text)
    }

    fn read(&mut self, bytes: &[u8]) -> Result<(), ImportError> {
        let rows = &mut self.rows;
        match &mut self.reader {
            Reader::Head(_) => Ok(()),
            Reader::Lines(lines) => {
                lines.push(bytes, |line, text| rows.add(line, text.and_then(plain_row)))
            }
            Reader::Json(lines) => lines.push(bytes, |line, text| json::push_row(rows, line, text)),
            Reader::Table(_, table) => table.push(bytes, rows),
        }
    }
}
