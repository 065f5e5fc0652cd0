//! Parses CSV and TSV, with an optional header and multi-line quoted fields.
//!
//! A stray quote would swallow the rows after it. To recover, the parser keeps the continuation
//! lines of each row and replays them if the quote turns out to be unmatched.

use csv_core::{ReadRecordResult, Reader, ReaderBuilder};
use ringlab::keyspace::KEY_BYTES_MAX;

use super::rows::{Row, Rows, excerpt, parse_count};
use crate::dataset::loading::{BadRowReason, ImportError};

/// Maximum row length, excluding quotes and delimiters: the longest key plus room for other fields.
const ROW_BYTES_MAX: usize = KEY_BYTES_MAX + 16 * 1024;
/// Maximum number of columns.
const COLUMNS_MAX: usize = 256;
/// Number of lines a row may always span. Fields other than the key may span more, as long as fewer
/// bytes have been replayed than read. This keeps parsing time linear.
const ROW_LINES_SOFT_MAX: u64 = 16;
/// Number of columns in a table without a header.
const COLUMNS_UNNAMED: usize = 3;

/// An incremental parser for delimited text.
pub(super) struct Table {
    delimiter: u8,
    /// The byte that ends a line.
    terminator: u8,
    reader: Reader,
    columns: Option<Columns>,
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

/// The column index of each field, and the number of columns allowed.
pub(super) struct Columns {
    key: usize,
    requests: Option<usize>,
    bytes: Option<usize>,
    max_columns: usize,
}

impl Table {
    pub(super) fn new(delimiter: u8, terminator: u8) -> Self {
        Self {
            delimiter,
            terminator,
            reader: ReaderBuilder::new().delimiter(delimiter).build(),
            columns: None,
            line: 1,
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

    pub(super) fn push(&mut self, bytes: &[u8], rows: &mut Rows) -> Result<(), ImportError> {
        // Feed one line at a time, so that an open quote is checked at every line end.
        let terminator = self.terminator;
        for mut line in bytes.split_inclusive(|byte| *byte == terminator) {
            while !line.is_empty() {
                self.bytes_read += line.len() as u64;
                line = self.push_line(line, rows)?;
                // Count only consumed bytes, so that the replay budget does not depend on chunking.
                self.bytes_read -= line.len() as u64;
                self.replay(rows)?;
            }
        }
        Ok(())
    }

    /// Parses all or part of a line, which may hold several rows separated by carriage returns.
    /// Stops early if input is queued for replay, and returns the unconsumed bytes.
    fn push_line<'line>(
        &mut self,
        mut line: &'line [u8],
        rows: &mut Rows,
    ) -> Result<&'line [u8], ImportError> {
        let depth = self.replay_stack.len();
        while !line.is_empty() && self.replay_stack.len() == depth {
            let used = if self.skipping {
                self.skip(line, rows)?
            } else if self.row_line.is_none() && matches!(line[0], b'\n' | b'\r') {
                self.line += u64::from(line[0] == self.terminator);
                1
            } else {
                self.read(line, rows)?
            };
            line = &line[used..];
        }
        Ok(line)
    }

    fn replay(&mut self, rows: &mut Rows) -> Result<(), ImportError> {
        while let Some((text, from)) = self.replay_stack.pop() {
            let depth = self.replay_stack.len();
            let rest = &text[from..];
            let line = rest.split_inclusive(|byte| *byte == self.terminator).next();
            let line = line.unwrap_or_default();
            let remaining = self.push_line(line, rows)?.len();
            let from = from + line.len() - remaining;
            if from < text.len() {
                // Resume this buffer after any replay that the line has just queued.
                self.replay_stack.insert(depth, (text, from));
            }
        }
        Ok(())
    }

    /// Completes the last row, which may lack a terminator or a closing quote.
    pub(super) fn finish(&mut self, rows: &mut Rows) -> Result<(), ImportError> {
        if self.row_line.is_none() {
            return Ok(());
        }
        // A terminator ends the row unless a quote is still open.
        self.push(&[self.terminator], rows)?;
        while self.row_line.is_some() {
            self.reject_open_quote(rows)?;
            self.replay(rows)?;
        }
        Ok(())
    }

    /// Parses up to the end of the row or line, and returns the number of bytes consumed.
    fn read(&mut self, bytes: &[u8], rows: &mut Rows) -> Result<usize, ImportError> {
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
                    self.reject_open_quote(rows)?;
                }
            }
            ReadRecordResult::OutputFull | ReadRecordResult::OutputEndsFull if is_multiline => {
                self.reject_open_quote(rows)?;
            }
            ReadRecordResult::OutputFull | ReadRecordResult::OutputEndsFull => self.skipping = true,
            ReadRecordResult::Record if is_multiline && !self.is_valid_multiline(row_line) => {
                self.reject_open_quote(rows)?;
            }
            ReadRecordResult::Record => {
                self.end_row(row_line, rows)?;
                self.reset_row();
            }
        }
        Ok(used)
    }

    /// Skips the rest of a line whose row is too long.
    fn skip(&mut self, bytes: &[u8], rows: &mut Rows) -> Result<usize, ImportError> {
        if bytes.ends_with(&[self.terminator]) {
            if let Some(line) = self.row_line {
                rows.add(line, Err(self.too_long()))?;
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
        let (max_columns, key) = match &self.columns {
            Some(columns) => (columns.max_columns, columns.key),
            None => (COLUMNS_MAX, 0),
        };
        let key = self.row().get(key).unwrap_or_default();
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
    fn reject_open_quote(&mut self, rows: &mut Rows) -> Result<(), ImportError> {
        let continuation = std::mem::take(&mut self.continuation);
        let line = self.row_line.unwrap_or(self.line);
        rows.add(line, Err(BadRowReason::UnfinishedQuote))?;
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

    fn end_row(&mut self, line: u64, rows: &mut Rows) -> Result<(), ImportError> {
        let fields = Fields {
            bytes: &self.fields[..self.fields_length],
            ends: &self.ends[..self.ends_length],
        };
        if fields.bytes.trim_ascii().is_empty() {
            // Skip rows of empty fields, which spreadsheets often append.
            return Ok(());
        }
        let Some(columns) = &self.columns else {
            let named = Columns::from_header(fields.all());
            let is_header = named.is_some();
            let columns = self.columns.insert(named.unwrap_or(Columns::UNNAMED));
            if is_header {
                return Ok(());
            }
            return rows.add(line, columns.row(&fields));
        };
        rows.add(line, columns.row(&fields))
    }
}

/// The fields of one row.
struct Fields<'table> {
    bytes: &'table [u8],
    ends: &'table [usize],
}

impl<'table> Fields<'table> {
    fn get(&self, index: usize) -> Option<&'table [u8]> {
        let end = *self.ends.get(index)?;
        let start = if index == 0 { 0 } else { self.ends[index - 1] };
        Some(&self.bytes[start..end])
    }

    fn all(&self) -> impl Iterator<Item = &'table [u8]> {
        (0..self.ends.len()).filter_map(|index| self.get(index))
    }
}

impl Columns {
    const UNNAMED: Self = Self {
        key: 0,
        requests: Some(1),
        bytes: Some(2),
        max_columns: COLUMNS_UNNAMED,
    };

    /// Parses `fields` as a header. Returns `None` if there is no key column, or if a numeric field
    /// shows that the row is data.
    pub(super) fn from_header<'text>(fields: impl Iterator<Item = &'text [u8]>) -> Option<Self> {
        let (mut key, mut name, mut requests, mut bytes, mut max_columns) =
            (None, None, None, None, 0);
        for (index, field) in fields.enumerate() {
            max_columns = index + 1;
            if index > 0 && parse_count(field).is_some() {
                return None;
            }
            match field.trim_ascii().to_ascii_lowercase().as_slice() {
                b"key" => key = key.or(Some(index)),
                b"name" => name = name.or(Some(index)),
                b"requests" | b"count" | b"downloads" | b"hits" => {
                    requests = requests.or(Some(index))
                }
                b"bytes" | b"size" => bytes = bytes.or(Some(index)),
                _ => {}
            }
        }
        key.or(name).map(|key| Self {
            key,
            requests,
            bytes,
            max_columns,
        })
    }

    fn row<'table>(&self, fields: &Fields<'table>) -> Result<Row<'table>, BadRowReason> {
        if fields.ends.len() > self.max_columns {
            return Err(BadRowReason::TooManyColumns {
                most: self.max_columns as u64,
            });
        }
        let amount = |column: Option<usize>| {
            let field = column.and_then(|index| fields.get(index))?;
            (!field.trim_ascii().is_empty()).then_some(field)
        };
        let requests = match amount(self.requests) {
            None => 1,
            Some(field) => parse_count(field).ok_or_else(|| BadRowReason::Requests {
                text: excerpt(field),
            })?,
        };
        let bytes = match amount(self.bytes) {
            None => None,
            Some(field) => {
                let number = parse_count(field);
                Some(number.ok_or_else(|| BadRowReason::Bytes {
                    text: excerpt(field),
                })?)
            }
        };
        Ok(Row {
            key: fields.get(self.key).ok_or(BadRowReason::NoKey)?,
            requests,
            bytes,
        })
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
