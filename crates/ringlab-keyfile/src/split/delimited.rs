//! Parses CSV and TSV, with multi-line quoted fields.
//!
//! A stray quote would swallow the rows after it. To recover, the parser keeps the continuation
//! lines of each row and replays them if the quote turns out to be unmatched.

use csv_core::{ReadRecordResult, Reader, ReaderBuilder};
use ringlab_core::keyspace::KEY_BYTES_MAX;

use super::{Emit, Fields};
use crate::BadRowReason;
use crate::ReadError;

/// Maximum row length, excluding quotes and delimiters: the longest key plus room for other fields.
const ROW_BYTES_MAX: usize = KEY_BYTES_MAX + 16 * 1024;
/// Maximum number of columns.
const COLUMNS_MAX: usize = 256;
/// Number of lines a row may always span. Fields other than the key may span more, as long as fewer
/// bytes have been replayed than read. This keeps parsing time linear.
const ROW_LINES_SOFT_MAX: u64 = 16;
/// Number of columns that a row may always have.
const COLUMNS_MIN: usize = 3;

/// An incremental parser for delimited text.
pub(super) struct Table {
    delimiter: u8,
    /// The byte that ends a line.
    terminator: u8,
    reader: Reader,
    /// The number of columns, from the first row.
    width: Option<usize>,
    /// The column that may not span many lines.
    pub(super) key_column: usize,
    /// The current line number.
    line: u64,
    /// The line on which the current row began, or `None` between rows.
    row_line: Option<u64>,
    /// The current row's input after its first line, kept in case it has to be replayed.
    continuation: Vec<u8>,
    /// A stack of buffers to parse again, each with the offset at which to resume.
    replay_stack: Vec<(Vec<u8>, usize)>,
    /// Bytes of input consumed.
    bytes_read: u64,
    /// Bytes queued for replay so far.
    bytes_replayed: u64,
    /// Whether the rest of the line is being skipped because the row is too long.
    skipping: bool,
    fields: Vec<u8>,
    fields_length: usize,
    ends: [usize; COLUMNS_MAX],
    ends_length: usize,
}

impl Table {
    pub(super) fn new(delimiter: u8, terminator: u8, line: u64) -> Self {
        Self {
            delimiter,
            terminator,
            reader: ReaderBuilder::new().delimiter(delimiter).build(),
            width: None,
            key_column: 0,
            line,
            row_line: None,
            continuation: Vec::new(),
            replay_stack: Vec::new(),
            bytes_read: 0,
            bytes_replayed: 0,
            skipping: false,
            fields: vec![0; ROW_BYTES_MAX],
            fields_length: 0,
            ends: [0; COLUMNS_MAX],
            ends_length: 0,
        }
    }

    pub(super) fn push(&mut self, bytes: &[u8], emit: &mut Emit<'_>) -> Result<(), ReadError> {
        // Feed one line at a time, so that an open quote is checked at every line end.
        let terminator = self.terminator;
        for mut line in bytes.split_inclusive(|byte| *byte == terminator) {
            while !line.is_empty() {
                self.bytes_read += line.len() as u64;
                line = self.push_line(line, emit)?;
                // Count only consumed bytes, so that the replay budget does not depend on chunking.
                self.bytes_read -= line.len() as u64;
                self.replay(emit)?;
            }
        }
        Ok(())
    }

    /// Parses all or part of a line, which may hold several rows separated by carriage returns.
    /// Stops early if input is queued for replay, and returns the unconsumed bytes.
    fn push_line<'line>(
        &mut self,
        mut line: &'line [u8],
        emit: &mut Emit<'_>,
    ) -> Result<&'line [u8], ReadError> {
        let depth = self.replay_stack.len();
        while !line.is_empty() && self.replay_stack.len() == depth {
            let used = if self.skipping {
                self.skip(line, emit)?
            } else if self.row_line.is_none() && matches!(line[0], b'\n' | b'\r') {
                self.line += u64::from(line[0] == self.terminator);
                1
            } else {
                self.read(line, emit)?
            };
            line = &line[used..];
        }
        Ok(line)
    }

    fn replay(&mut self, emit: &mut Emit<'_>) -> Result<(), ReadError> {
        while let Some((text, from)) = self.replay_stack.pop() {
            let depth = self.replay_stack.len();
            let rest = &text[from..];
            let line = rest.split_inclusive(|byte| *byte == self.terminator).next();
            let line = line.unwrap_or_default();
            let remaining = self.push_line(line, emit)?.len();
            let from = from + line.len() - remaining;
            if from < text.len() {
                // Resume this buffer after any replay that the line has just queued.
                self.replay_stack.insert(depth, (text, from));
            }
        }
        Ok(())
    }

    /// Completes the last row, which may lack a terminator or a closing quote.
    pub(super) fn finish(&mut self, emit: &mut Emit<'_>) -> Result<(), ReadError> {
        if self.row_line.is_none() {
            return Ok(());
        }
        // A terminator ends the row unless a quote is still open.
        self.push(&[self.terminator], emit)?;
        while self.row_line.is_some() {
            self.reject_open_quote(emit)?;
            self.replay(emit)?;
        }
        Ok(())
    }

    /// Parses up to the end of the row or line, and returns the number of bytes consumed.
    fn read(&mut self, bytes: &[u8], emit: &mut Emit<'_>) -> Result<usize, ReadError> {
        let row_line = *self.row_line.get_or_insert(self.line);
        let (result, used, written, ended) = self.reader.read_record(
            bytes,
            &mut self.fields[self.fields_length..],
            &mut self.ends[self.ends_length..],
        );
        self.fields_length += written;
        self.ends_length += ended;
        let is_multiline = self.line > row_line;
        if is_multiline {
            self.continuation.extend_from_slice(&bytes[..used]);
        }
        let at_line_end = bytes[..used].ends_with(&[self.terminator]);
        self.line += u64::from(at_line_end);
        match result {
            ReadRecordResult::InputEmpty | ReadRecordResult::End => {
                if at_line_end
                    && self.line - row_line >= ROW_LINES_SOFT_MAX
                    && self.exceeds_replay_budget()
                {
                    self.reject_open_quote(emit)?;
                }
            }
            ReadRecordResult::OutputFull | ReadRecordResult::OutputEndsFull if is_multiline => {
                self.reject_open_quote(emit)?;
            }
            ReadRecordResult::OutputFull | ReadRecordResult::OutputEndsFull => self.skipping = true,
            ReadRecordResult::Record if is_multiline && !self.is_valid_multiline(row_line) => {
                self.reject_open_quote(emit)?;
            }
            ReadRecordResult::Record => {
                self.end_row(row_line, emit)?;
                self.reset_row();
            }
        }
        Ok(used)
    }

    /// Skips the rest of a line whose row is too long.
    fn skip(&mut self, bytes: &[u8], emit: &mut Emit<'_>) -> Result<usize, ReadError> {
        if bytes.ends_with(&[self.terminator]) {
            if let Some(line) = self.row_line {
                emit(line, Err(self.too_long()))?;
            }
            self.line += 1;
            self.skipping = false;
            self.reader.reset();
            self.reset_row();
        }
        Ok(bytes.len())
    }

    /// Returns whether replaying the current row would bring the bytes replayed above the bytes
    /// read.
    const fn exceeds_replay_budget(&self) -> bool {
        self.bytes_replayed + self.continuation.len() as u64 > self.bytes_read
    }

    /// Returns whether a multi-line row looks intentional: its quotes fall on field boundaries and
    /// it has no extra columns. Two stray quotes far apart can also pass that test, so the key must
    /// not span many lines.
    fn is_valid_multiline(&self, row_line: u64) -> bool {
        let max_columns = self.width.unwrap_or(COLUMNS_MAX);
        let key = self.row().get(self.key_column).unwrap_or_default();
        let is_key_long =
            self.line - row_line > ROW_LINES_SOFT_MAX && key.contains(&self.terminator);
        let has_fields = self.ends_length <= max_columns && !is_key_long;
        has_fields && quotes_on_boundaries(&self.continuation, self.delimiter)
    }

    fn row(&self) -> Fields<'_> {
        Fields {
            bytes: &self.fields[..self.fields_length],
            ends: &self.ends[..self.ends_length],
        }
    }

    /// Reports the row's first line as having an unclosed quote, and queues the later lines for
    /// replay.
    fn reject_open_quote(&mut self, emit: &mut Emit<'_>) -> Result<(), ReadError> {
        let continuation = std::mem::take(&mut self.continuation);
        let line = self.row_line.unwrap_or(self.line);
        emit(line, Err(BadRowReason::UnfinishedQuote))?;
        self.reader.reset();
        self.reset_row();
        self.line = line + 1;
        self.bytes_replayed += continuation.len() as u64;
        self.replay_stack.push((continuation, 0));
        Ok(())
    }

    fn reset_row(&mut self) {
        self.continuation.clear();
        self.row_line = None;
        self.fields_length = 0;
        self.ends_length = 0;
    }

    const fn too_long(&self) -> BadRowReason {
        if self.ends_length == COLUMNS_MAX {
            return BadRowReason::TooManyColumns {
                most: COLUMNS_MAX as u64,
            };
        }
        BadRowReason::TooLong {
            limit: ROW_BYTES_MAX as u64,
        }
    }

    fn end_row(&mut self, line: u64, emit: &mut Emit<'_>) -> Result<(), ReadError> {
        if self.row().bytes.trim_ascii().is_empty() {
            // Skip rows of empty fields, which spreadsheets often append.
            return Ok(());
        }
        self.width.get_or_insert(self.ends_length.max(COLUMNS_MIN));
        emit(line, Ok(self.row()))
    }
}

/// Checks that every unescaped quote in `rest` is on a field boundary. `rest` starts inside a
/// quoted field.
fn quotes_on_boundaries(rest: &[u8], delimiter: u8) -> bool {
    let (mut inside, mut index) = (true, 0);
    while let Some(byte) = rest.get(index) {
        let next = rest.get(index + 1).copied().unwrap_or(b'\n');
        match (byte, inside) {
            (b'"', true) if next == b'"' => index += 1,
            (b'"', true) if next != delimiter && !matches!(next, b'\r' | b'\n') => return false,
            (b'"', false) if index == 0 || rest[index - 1] != delimiter => return false,
            (b'"', _) => inside = !inside,
            _ => {}
        }
        index += 1;
    }
    true
}
