//! Parser for twemproxy (nutcracker) configuration, a YAML mapping of pool names to settings.

use saphyr_parser::{Event, Marker, Parser, ScanError, StrInput};

use super::words::{Names, Word};
use super::{ImportError, Pool, Pools, Position, check_input};
use crate::placement::nodes::WeightedNode;
use crate::placement::system::System;

/// Maximum YAML nesting depth. A valid file needs only pools, settings and a server list.
const DEPTH_MAX: usize = 8;
/// The default memcached port, which twemproxy omits from the names it hashes.
const KETAMA_PORT: &str = "11211";

/// Parses every pool in a twemproxy configuration. Only ketama distribution is supported.
///
/// ```
/// use ringlab::placement::{Placement, import};
///
/// let text = "cache:\n  distribution: ketama\n  servers:\n   - 10.0.0.1:6379:2 amber\n";
/// for (name, pool) in import::twemproxy_pools(text)? {
///     let twemproxy = pool?.place()?;
///     assert_eq!((name.as_str(), twemproxy.nodes()[0].weight), ("cache", 2));
/// }
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
///
/// Fails if the input is not YAML or has no pools. An individual pool fails if it is malformed, has
/// duplicate node names, or uses hash tags or an unsupported distribution or hash.
pub fn twemproxy_pools(text: &str) -> Result<Pools, ImportError> {
    let text = check_input(text)?;
    let mut events = Events::new(text);
    let Some(root) = events.document()? else {
        let message = "the input is empty: expected a mapping of pools";
        return Err(ImportError::new(Position::START, message));
    };
    let pools = root.entries("a mapping of pools")?;
    if pools.is_empty() {
        return root.expected("a pool");
    }
    let parse_entry = |(name, settings): &(Yaml, Yaml)| {
        let text = name.scalar("the name of a pool")?;
        Ok((text.to_owned(), pool(name, settings)))
    };
    pools.iter().map(parse_entry).collect()
}

fn pool(name: &Yaml, settings: &Yaml) -> Result<Pool, ImportError> {
    let mut pool = Pool {
        system: System::Twemproxy,
        nodes: Vec::new(),
    };
    for (key, value) in settings.entries("a mapping of settings")? {
        let unsupported = |known: &str| {
            let message = format!("only {known} is supported, found {:?}", value.text());
            ImportError::new(value.position, message)
        };
        match key.scalar("the name of a setting")? {
            "distribution" if value.text() != "ketama" => return Err(unsupported("ketama")),
            "hash" => {
                pool.system = match value.text() {
                    "fnv1a_64" => System::Twemproxy,
                    "md5" => System::TwemproxyMd5,
                    _ => return Err(unsupported("fnv1a_64 or md5")),
                }
            }
            "hash_tag" => {
                return Err(ImportError::new(
                    key.position,
                    "hash tags are not supported",
                ));
            }
            "servers" => {
                let servers = value.items("a list of servers")?;
                let mut names = Names::default();
                let servers = servers.iter().map(|value| server(value, &mut names));
                pool.nodes = servers.collect::<Result<_, _>>()?;
            }
            _ => {}
        }
    }
    if pool.nodes.is_empty() {
        let message = format!("pool {:?} has no servers", name.text());
        return Err(ImportError::new(name.position, message));
    }
    Ok(pool)
}

/// Parses `host:port:weight` or a Unix socket's `path:weight`, followed by an optional name.
fn server(value: &Yaml, names: &mut Names) -> Result<WeightedNode, ImportError> {
    let text = value.scalar("host:port:weight")?;
    let Position { line, column } = value.position;
    let whole = Word { text, line, column };
    // Offsets in a quoted, escaped or folded value do not match source columns, so errors point at
    // the start of the value.
    let from = |byte| match value.is_verbatim {
        true => whole.slice_from(byte),
        false => whole,
    };
    let (address, name) = match text.split_once(char::is_whitespace) {
        Some((address, name)) => (address, Some(name.trim())),
        None => (text, None),
    };
    let malformed = || whole.expected("host:port:weight");
    let (endpoint, weight) = address.rsplit_once(':').ok_or_else(malformed)?;
    let weight = from(endpoint.len() + 1).with_text(weight).weight()?;
    let default_name = match endpoint.rsplit_once(':') {
        // A socket's hashed name includes the trailing colon.
        _ if endpoint.starts_with('/') => &address[..=endpoint.len()],
        Some((host, KETAMA_PORT)) => host,
        Some(_) => endpoint,
        None => return Err(malformed()),
    };
    names.node(whole.with_text(name.unwrap_or(default_name)), weight)
}

/// A YAML value and its position in the input.
struct Yaml {
    position: Position,
    /// Whether the value appears literally at `position` in the source.
    is_verbatim: bool,
    value: Value,
}

enum Value {
    Scalar(String),
    List(Vec<Yaml>),
    Mapping(Vec<(Yaml, Yaml)>),
}

impl Yaml {
    fn expected<T>(&self, what: &str) -> Result<T, ImportError> {
        Err(ImportError::new(self.position, format!("expected {what}")))
    }

    fn text(&self) -> &str {
        match &self.value {
            Value::Scalar(text) => text,
            Value::List(_) => "a list",
            Value::Mapping(_) => "a mapping",
        }
    }

    fn scalar(&self, what: &str) -> Result<&str, ImportError> {
        match &self.value {
            Value::Scalar(text) => Ok(text),
            _ => self.expected(what),
        }
    }

    fn items(&self, what: &str) -> Result<&[Self], ImportError> {
        match &self.value {
            Value::List(items) => Ok(items),
            _ => self.expected(what),
        }
    }

    fn entries(&self, what: &str) -> Result<&[(Self, Self)], ImportError> {
        match &self.value {
            Value::Mapping(entries) => Ok(entries),
            _ => self.expected(what),
        }
    }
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

    /// Parses the first document, if there is one.
    fn document(&mut self) -> Result<Option<Yaml>, ImportError> {
        loop {
            match self.next()? {
                (Event::StreamEnd, _) => return Ok(None),
                (Event::StreamStart | Event::DocumentStart(_), _) => {}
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
                Ok((event, source.position(span.start)))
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
