//! Splits text in any format into records of fields.

mod delimited;
pub(super) mod json;
mod json_document;
pub(super) mod kafka;
mod lines;
pub(super) mod logs;
pub(super) mod redis;
pub(super) mod text;

use self::delimited::Table;
use self::json::Selection;
use self::json_document::Document;
use self::lines::Lines;
use super::columns::Mapping;
use super::detect::Body;
use super::options::needs;
use super::{Options, ReadError, Syntax, noise};
use crate::BadRowReason;

/// The number of records from which the columns are found.
const SAMPLE_ROWS: usize = 200;

pub(super) type Record<'a> = Result<Fields<'a>, BadRowReason>;
/// Takes a record and the line on which it starts.
pub(super) type Emit<'a> = dyn FnMut(u64, Record<'_>) -> Result<(), ReadError> + 'a;

/// The fields of one record, back to back. A request that reached no server has none.
pub(super) struct Fields<'a> {
    pub(super) bytes: &'a [u8],
    pub(super) ends: &'a [usize],
}

impl<'a> Fields<'a> {
    pub(super) fn get(&self, index: usize) -> Option<&'a [u8]> {
        let end = *self.ends.get(index)?;
        Some(&self.bytes[self.ends[..index].last().copied().unwrap_or(0)..end])
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &'a [u8]> {
        (0..self.ends.len()).filter_map(|index| self.get(index))
    }
}

/// Reusable storage for [`Fields`].
#[derive(Default)]
struct Buffer {
    bytes: Vec<u8>,
    ends: Vec<usize>,
}

impl Buffer {
    fn fill(&mut self, fields: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Fields<'_> {
        self.bytes.clear();
        self.ends.clear();
        for field in fields {
            self.bytes.extend_from_slice(field.as_ref());
            self.ends.push(self.bytes.len());
        }
        Fields {
            bytes: &self.bytes,
            ends: &self.ends,
        }
    }
}

/// The first records of a file.
#[derive(Default)]
pub(super) struct Sample {
    /// The names of the columns, in a format that has no header row.
    pub(super) names: Option<Vec<String>>,
    pub(super) rows: Vec<Vec<String>>,
    pub(super) first_line: Option<u64>,
}

pub(super) fn sample(body: &Body<'_>) -> Result<Sample, ReadError> {
    let (mut splitter, mut sample) = (Splitter::new(body), Sample::default());
    let emit: &mut Emit<'_> = &mut |line, record| {
        let fields = record.iter().flat_map(Fields::all);
        let row: Vec<String> = fields
            .map(|field| String::from_utf8_lossy(field).into())
            .collect();
        let is_footer = matches!(row.as_slice(), [only] if noise::is_footer(only.trim()));
        if !row.is_empty() && !is_footer && sample.rows.len() < SAMPLE_ROWS {
            sample.first_line.get_or_insert(line);
            sample.rows.push(row);
        }
        Ok(())
    };
    splitter.push(body.text, emit)?;
    if body.is_whole {
        splitter.finish(emit)?;
    }
    sample.names = splitter.parser.names();
    Ok(sample)
}

pub(super) struct Splitter {
    framing: Framing,
    parser: Parser,
}

enum Framing {
    Delimited(Box<Table>),
    Lines(Lines),
    Json(Document),
}

/// Splits one line or JSON value into fields.
struct Parser {
    syntax: Syntax,
    selection: Selection,
    redis: redis::Output,
    kafka: kafka::Layout,
    /// Whether to stop and ask the user about a stray line break, such as a lone CR in a file whose lines end
    /// with LF. Such a byte could either separate two keys or be part of one.
    doubts_line_breaks: bool,
    buffer: Buffer,
}

impl Splitter {
    pub(super) fn new(body: &Body<'_>) -> Self {
        let framing = match body.syntax.delimiter() {
            Some(delimiter) => Framing::Delimited(Box::new(Table::new(
                delimiter,
                body.terminator,
                body.first_line,
            ))),
            None if body.syntax == Syntax::Json => Framing::Json(Document::new(body)),
            None => Framing::Lines(Lines::new(body.terminator, body.first_line)),
        };
        let parser = Parser {
            syntax: body.syntax,
            selection: Selection::default(),
            redis: redis::Output::of(body.text),
            kafka: kafka::Layout::of(body.text),
            doubts_line_breaks: false,
            buffer: Buffer::default(),
        };
        Self { framing, parser }
    }

    /// Returns the mapping that applies to this splitter's records. JSON fields have no fixed
    /// position, so they are picked by name.
    pub(super) fn select(
        &mut self,
        mapping: Mapping,
        sample: &Sample,
        options: &Options,
    ) -> Mapping {
        if let Framing::Delimited(table) = &mut self.framing {
            table.key_column = mapping.key;
        }
        // To JSON a line break is a space, and a Kafka record's value may hold any byte.
        self.parser.doubts_line_breaks = options.format.is_none()
            && !matches!(
                mapping.syntax,
                Syntax::Json | Syntax::JsonLines | Syntax::KafkaConsole
            );
        let (Syntax::Json | Syntax::JsonLines, Some(names)) = (mapping.syntax, &sample.names)
        else {
            return mapping;
        };
        self.parser.selection = Selection::of(&mapping, names, options);
        Mapping {
            key: 0,
            requests: Some(1),
            bytes: Some(2),
            width: 3,
            ..mapping
        }
    }

    pub(super) fn push(&mut self, bytes: &[u8], emit: &mut Emit<'_>) -> Result<(), ReadError> {
        match &mut self.framing {
            Framing::Delimited(table) => table.push(bytes, emit),
            Framing::Lines(lines) => {
                lines.push(bytes, |line, text| self.parser.parse(line, text, emit))
            }
            Framing::Json(document) => {
                document.push(bytes, |line, text| self.parser.parse(line, Ok(text), emit))
            }
        }
    }

    pub(super) fn finish(&mut self, emit: &mut Emit<'_>) -> Result<(), ReadError> {
        match &mut self.framing {
            Framing::Delimited(table) => table.finish(emit),
            Framing::Lines(lines) => lines.finish(|line, text| self.parser.parse(line, text, emit)),
            Framing::Json(document) => document.finish(),
        }
    }
}

impl Parser {
    fn names(self) -> Option<Vec<String>> {
        let names: &[&str] = match self.syntax {
            Syntax::Json | Syntax::JsonLines => return Some(self.selection.into_names()),
            Syntax::Lines => &["line"],
            Syntax::Uniq => &["count", "key"],
            Syntax::RedisCli if self.redis == redis::Output::HotKeys => &["key", "count"],
            Syntax::RedisCli => &["key"],
            Syntax::AccessLog => &logs::REQUEST_COLUMNS,
            Syntax::TcpLog => &["client"],
            Syntax::KafkaConsole => &self.kafka.names,
            Syntax::Whisper => &["path"],
            Syntax::Metadump => &["key", "size"],
            _ => return None,
        };
        Some(names.iter().map(ToString::to_string).collect())
    }

    fn parse(
        &mut self,
        number: u64,
        line: Result<&[u8], BadRowReason>,
        emit: &mut Emit<'_>,
    ) -> Result<(), ReadError> {
        let line = match line {
            Ok(line) => line,
            Err(reason) => return emit(number, Err(reason)),
        };
        let is_break = |byte: &u8| matches!(byte, b'\r' | b'\n');
        if self.doubts_line_breaks && line.trim_ascii().iter().any(is_break) {
            let message = format!(
                "line {number} has a line break inside it, as if the file's lines ended in two ways; save \
                 the file with one kind of line ending, or choose the format {} to read that as one line",
                self.syntax
            );
            return Err(needs("format", message));
        }
        let is = |test: fn(&str) -> bool| str::from_utf8(line.trim_ascii()).is_ok_and(test);
        let buffer = &mut self.buffer;
        let record = match self.syntax {
            Syntax::Lines => Ok(buffer.fill([line])),
            Syntax::KafkaConsole if kafka::is_status(line) => return Ok(()),
            Syntax::KafkaConsole => match self.kafka.record(line, buffer) {
                Err(_) if is(noise::is_footer) => return Ok(()),
                record => record,
            },
            Syntax::Uniq if !is(noise::is_prompt) => Ok(buffer.fill(text::counted(line))),
            Syntax::Table | Syntax::Spaces if is(noise::is_rule) => return Ok(()),
            Syntax::Table => Ok(buffer.fill(text::cells(line))),
            _ if is(noise::is_footer) || is(noise::is_preamble) => return Ok(()),
            Syntax::Spaces => Ok(buffer.fill(text::words(line))),
            Syntax::Metadump if line.trim_ascii() == b"END" => return Ok(()),
            Syntax::Metadump => text::item(line)
                .map(|fields| buffer.fill(fields))
                .ok_or(BadRowReason::NoKey),
            Syntax::Whisper => text::metric(line)
                .map(|metric| buffer.fill([metric]))
                .ok_or_else(|| {
                    crate::charset::utf_8(line)
                        .err()
                        .unwrap_or(BadRowReason::NoKey)
                }),
            Syntax::TcpLog => logs::connection(line)
                .map(|client| buffer.fill([client]))
                .ok_or(BadRowReason::NoKey),
            Syntax::AccessLog => match logs::request(line) {
                Some(fields) if !logs::has_no_server(line) => Ok(buffer.fill(fields)),
                None if !logs::is_unserved(line) => Err(BadRowReason::NoKey),
                _ => Ok(buffer.fill([b""; 0])),
            },
            Syntax::RedisCli => match self.redis.records(line) {
                Some(records) => {
                    return records
                        .iter()
                        .try_for_each(|fields| emit(number, Ok(buffer.fill(fields))));
                }
                None => Err(BadRowReason::NoKey),
            },
            _ => self
                .selection
                .fields(line)
                .map(|fields| buffer.fill(fields.iter().map(|field| field.as_bytes()))),
        };
        emit(number, record)
    }
}
