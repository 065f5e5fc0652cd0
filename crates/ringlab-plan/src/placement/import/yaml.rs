//! YAML and JSON values with their positions in the input.

use saphyr_parser::{Event, Marker, Parser, ScalarStyle, ScanError, StrInput};

use super::words::Word;
use super::{ImportError, Position};

/// Maximum nesting depth, which bounds recursion.
const DEPTH_MAX: usize = 64;

/// A YAML value and its position in the input.
pub(super) struct Yaml {
    pub(super) position: Position,
    /// Whether the value appears literally at `position` in the source.
    pub(super) is_verbatim: bool,
    value: Value,
}

enum Value {
    Scalar(String),
    /// A reference to an anchor. It is not expanded, so it is an error wherever it is read.
    Alias,
    List(Vec<Yaml>),
    Mapping(Vec<(Yaml, Yaml)>),
}

impl Yaml {
    /// Parses the first document. `expected` describes it in the error for empty input.
    pub(super) fn parse(text: &str, expected: &str) -> Result<Self, ImportError> {
        let empty = || {
            ImportError::new(
                Position::START,
                format!("the input is empty: expected {expected}"),
            )
        };
        accepting_surrogates(text, |text| Events::new(text).document())?.ok_or_else(empty)
    }

    /// Parses every document.
    pub(super) fn parse_all(text: &str) -> Result<Vec<Self>, ImportError> {
        accepting_surrogates(text, |text| {
            let mut events = Events::new(text);
            std::iter::from_fn(|| events.document().transpose()).collect()
        })
    }

    /// Looks up a key if this is a mapping.
    pub(super) fn get(&self, key: &str) -> Option<&Self> {
        let Value::Mapping(entries) = &self.value else {
            return None;
        };
        entries
            .iter()
            .find(|(name, _)| name.text() == key)
            .map(|(_, value)| value)
    }

    /// Iterates over the items of a list or the values of a mapping.
    pub(super) fn children(&self) -> impl Iterator<Item = &Self> {
        let (items, entries): (&[_], &[_]) = match &self.value {
            Value::Scalar(_) | Value::Alias => (&[], &[]),
            Value::List(items) => (items, &[]),
            Value::Mapping(entries) => (&[], entries),
        };
        items.iter().chain(entries.iter().map(|(_, value)| value))
    }

    pub(super) fn word(&self) -> Word<'_> {
        let Position { line, column } = self.position;
        Word {
            text: self.text(),
            line,
            column,
        }
    }

    pub(super) fn expected<T>(&self, what: &str) -> Result<T, ImportError> {
        let hint = if matches!(self.value, Value::Alias) {
            ": replace the alias with its value"
        } else {
            ""
        };
        Err(ImportError::new(
            self.position,
            format!("expected {what}{hint}"),
        ))
    }

    pub(super) fn text(&self) -> &str {
        match &self.value {
            Value::Scalar(text) => text,
            Value::Alias => "an alias",
            Value::List(_) => "a list",
            Value::Mapping(_) => "a mapping",
        }
    }

    pub(super) fn scalar(&self, what: &str) -> Result<&str, ImportError> {
        match &self.value {
            Value::Scalar(text) => Ok(text),
            _ => self.expected(what),
        }
    }

    pub(super) fn items(&self, what: &str) -> Result<&[Self], ImportError> {
        match &self.value {
            Value::List(items) => Ok(items),
            _ => self.expected(what),
        }
    }

    pub(super) fn entries(&self, what: &str) -> Result<&[(Self, Self)], ImportError> {
        match &self.value {
            Value::Mapping(entries) => Ok(entries),
            _ => self.expected(what),
        }
    }
}

/// JSON escapes a character beyond U+FFFF as a surrogate pair, which the YAML parser rejects. The
/// same text is no escape outside double quotes, so pairs are replaced only after a failure.
fn accepting_surrogates<T>(
    text: &str,
    parse: impl Fn(&str) -> Result<T, ImportError>,
) -> Result<T, ImportError> {
    parse(text).or_else(|error| match without_surrogates(text) {
        joined if joined == text => Err(error),
        joined => parse(&joined),
    })
}

/// Rewrites each `\ud83d\ude80` as `\U0001f680`. Spaces after the string keep later columns in place.
fn without_surrogates(text: &str) -> String {
    const PAIR_BYTES: usize = 12;
    let pair = |text: &str| {
        let unit =
            |at: usize| u16::from_str_radix(text.get(at..at + 6)?.strip_prefix("\\u")?, 16).ok();
        let character = char::decode_utf16([unit(0)?, unit(6)?]).next()?.ok()?;
        (character.len_utf16() == 2).then_some(u32::from(character))
    };
    let (mut joined, mut rest, mut padding) = (String::new(), text, String::new());
    while let Some(at) = rest.find(['\\', '"']) {
        joined += &rest[..at];
        rest = &rest[at..];
        if let Some(code) = pair(rest) {
            joined += &format!("\\U{code:08x}");
            padding += "  ";
            rest = &rest[PAIR_BYTES..];
        } else if let Some(after) = rest.strip_prefix('"') {
            joined += &format!("\"{}", std::mem::take(&mut padding));
            rest = after;
        } else {
            let escape = 1 + rest[1..].chars().next().map_or(0, char::len_utf8);
            joined += &rest[..escape];
            rest = &rest[escape..];
        }
    }
    joined + rest
}

/// Builds [`Yaml`] values from parser events.
struct Events<'a> {
    parser: Parser<'a, StrInput<'a>>,
    source: Source<'a>,
}

impl<'a> Events<'a> {
    fn new(text: &'a str) -> Self {
        Self {
            parser: Parser::new_from_str(text),
            source: Source::new(text),
        }
    }

    /// Parses the next document, if there is one.
    fn document(&mut self) -> Result<Option<Yaml>, ImportError> {
        loop {
            match self.next()? {
                (Event::StreamEnd, _) => return Ok(None),
                (Event::StreamStart | Event::DocumentStart(_) | Event::DocumentEnd, _) => {}
                (event, position) => return self.value(event, position, 0).map(Some),
            }
        }
    }

    fn next(&mut self) -> Result<(Event<'a>, Position), ImportError> {
        let source = &self.source;
        let to_error =
            |error: ScanError| ImportError::new(source.position(*error.marker()), error.info());
        match self.parser.next() {
            Some(event) => {
                let (event, span) = event.map_err(to_error)?;
                let mut position = source.position(span.start);
                if let Event::Scalar(text, ScalarStyle::Literal | ScalarStyle::Folded, ..) = &event
                    && !text.is_empty()
                {
                    position = source.below(position);
                }
                Ok((event, position))
            }
            None => Ok((Event::StreamEnd, Position::START)),
        }
    }

    fn value(
        &mut self,
        event: Event<'a>,
        position: Position,
        depth: usize,
    ) -> Result<Yaml, ImportError> {
        if depth > DEPTH_MAX {
            return Err(ImportError::new(position, "values are nested too deeply"));
        }
        let mut is_verbatim = false;
        let value = match event {
            Event::Scalar(text, ..) => {
                is_verbatim = self.source.matches_at(&text, position);
                Value::Scalar(text.into_owned())
            }
            Event::Alias(_) => Value::Alias,
            Event::SequenceStart(..) => {
                let mut items = Vec::new();
                loop {
                    match self.next()? {
                        (Event::SequenceEnd, _) => break Value::List(items),
                        (event, position) => items.push(self.value(event, position, depth + 1)?),
                    }
                }
            }
            Event::MappingStart(..) => {
                let mut entries = Vec::new();
                loop {
                    let key = match self.next()? {
                        (Event::MappingEnd, _) => break Value::Mapping(entries),
                        (event, position) => self.value(event, position, depth + 1)?,
                    };
                    let (event, position) = self.next()?;
                    entries.push((key, self.value(event, position, depth + 1)?));
                }
            }
            _ => return Err(ImportError::new(position, "expected a value")),
        };
        Ok(Yaml {
            position,
            is_verbatim,
            value,
        })
    }
}

/// A line index of the input. YAML also breaks lines at a lone carriage return, so positions are
/// recomputed to match the other importers.
struct Source<'a> {
    /// Each line's starting character offset, length in characters and text.
    lines: Vec<(usize, usize, &'a str)>,
}

impl<'a> Source<'a> {
    fn new(text: &'a str) -> Self {
        let mut first = 0;
        let line = |line: &'a str| {
            let start = first;
            first += line.chars().count();
            let line = line.trim_end_matches(['\r', '\n']);
            (start, line.chars().count(), line)
        };
        Self {
            lines: text.split_inclusive('\n').map(line).collect(),
        }
    }

    /// Converts a parser marker to a line and column.
    fn position(&self, marker: Marker) -> Position {
        let line = self
            .lines
            .partition_point(|(start, ..)| *start <= marker.index());
        let Some((start, length, _)) = line.checked_sub(1).and_then(|line| self.lines.get(line))
        else {
            return Position::START;
        };
        let column = (marker.index() - start).min(*length);
        Position {
            line,
            column: column + 1,
        }
    }

    /// Returns where a block scalar's text starts, given the position of its `|` or `>`.
    fn below(&self, header: Position) -> Position {
        let Some((_, _, text)) = self.lines.get(header.line) else {
            return header;
        };
        Position {
            line: header.line + 1,
            column: text.len() - text.trim_start_matches(' ').len() + 1,
        }
    }

    /// Returns whether `text` appears literally at `position`.
    fn matches_at(&self, text: &str, position: Position) -> bool {
        let Position { line, column } = position;
        let Some((_, length, line)) = self.lines.get(line - 1) else {
            return false;
        };
        // In an ASCII line the column gives the byte offset without a scan.
        let start = match *length == line.len() {
            true => Some(column - 1),
            false => line.char_indices().nth(column - 1).map(|(start, _)| start),
        };
        let rest = start.and_then(|start| line.get(start..));
        rest.is_some_and(|rest| rest.starts_with(text))
    }
}
