//! Parser for plain lists of nodes: one per line, a table with a header, JSON or YAML.

mod numbers;
mod row;

use std::collections::BTreeMap;

use self::numbers::without_zero_fraction;
use self::row::Row;
use super::text::check_not_elided;
use super::words::{Names, Word};
use super::yaml::Yaml;
use super::{ImportError, Position};
use crate::placement::registry::Descriptor;
use crate::placement::topology::{Node, Role, list};

const NAME_COLUMNS: [&str; 7] = [
    "name", "node", "host", "hostname", "server", "address", "ip",
];
/// The most lines above a header.
const TITLE_LINES_MAX: usize = 10;
/// The words that label a spreadsheet's total row.
const TOTALS: [&str; 7] = [
    "total",
    "totals",
    "subtotal",
    "sum",
    "summe",
    "gesamt",
    "gesamtergebnis",
];

/// The nodes, and the settings that a JSON or YAML list may carry.
#[derive(Default)]
pub(crate) struct NodeList {
    pub(crate) nodes: Vec<Node>,
    pub(crate) placement: Option<Descriptor>,
    pub(crate) replicas: Option<usize>,
    pub(crate) virtual_nodes: Option<u32>,
    pub(crate) warnings: Vec<String>,
    /// Whether the nodes are lines without a recognized header.
    is_bare: bool,
    names: Names,
    /// The lines that leave each attribute empty.
    blanks: BTreeMap<String, Vec<usize>>,
}

pub(super) fn read(text: &str) -> Result<NodeList, ImportError> {
    let mut list = NodeList::default();
    if is_document(text) && !is_spreadsheet(text) {
        list.read_document(&Yaml::parse(text, "a list of nodes")?)?;
    } else {
        list.read_lines(text)?;
    }
    if list.nodes.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input lists no nodes",
        ));
    }
    list.warn_of_blanks();
    Ok(list)
}

/// Returns whether the text starts like a node list.
pub(super) fn is_plausible(text: &str) -> bool {
    let is_entry =
        |line: Word<'_>| Header::of(line).is_some() || Node::parse(line.text, 1.0).is_ok();
    is_document(text) || entries(text).next().is_none_or(is_entry)
}

/// Tells a list of nodes from a Redis reply, which nests arrays or names slots.
pub(super) fn is_json_list(text: &str) -> bool {
    let items = text.trim_start().strip_prefix('[');
    items.is_some_and(|items| !items.trim_start().starts_with('[')) && !text.contains("slots")
}

fn is_document(text: &str) -> bool {
    let first = entries(text)
        .next()
        .and_then(|line| line.text.split_whitespace().next());
    first.is_some_and(|word| {
        let is_ipv6 = word.contains("]:") && !word.contains('"');
        word.starts_with(['[', '{', '-']) && !is_ipv6 || word.ends_with(':')
    })
}

/// Iterates over the lines that are not blank, without their comments. A quoted cell may continue
/// a line.
fn entries(text: &str) -> impl Iterator<Item = Word<'_>> {
    let (mut rest, mut number) = (text, 1);
    let lines = std::iter::from_fn(move || {
        let (content, length) = (!rest.is_empty()).then(|| record(rest))?;
        let line = Word {
            text: content.trim_end_matches('\r'),
            line: number,
            column: 1,
        };
        number += rest[..length].matches('\n').count();
        rest = &rest[length..];
        Some(line)
    });
    lines.filter(|line| {
        !line
            .text
            .trim_matches(['\t', ';', ',', ' ', '"'])
            .is_empty()
            && !line.text.starts_with("sep=")
    })
}

/// Returns the first record of `text` without its comment, and the length of all of it.
fn record(text: &str) -> (&str, usize) {
    let line_end = |from: usize| {
        text[from..]
            .find('\n')
            .map_or(text.len(), |at| from + at + 1)
    };
    if text.trim_start_matches([' ', '\t']).starts_with('#') {
        return ("", line_end(0));
    }
    let mut at = 0;
    while let Some(&byte) = text.as_bytes().get(at) {
        let starts_cell = at == 0 || b",;\t".contains(&text.as_bytes()[at - 1]);
        match byte {
            b'\n' => break,
            b' ' if text[at..].starts_with(" #") => break,
            b'"' if starts_cell => at += quoted_length(&text[at..]).unwrap_or(1),
            _ => at += 1,
        }
    }
    (&text[..at], line_end(at))
}

/// Returns the length of the quoted cell that starts `text`, unless the quote is a stray one.
fn quoted_length(text: &str) -> Option<usize> {
    let mut end = 1;
    loop {
        end += text[end..].find('"')? + 1;
        match text.as_bytes().get(end) {
            Some(b'"') => end += 1,
            None | Some(b',' | b';' | b'\t' | b'\r' | b'\n') => return Some(end),
            Some(_) => return None,
        }
    }
}

/// Returns whether a line without a header has only empty cells after the name.
fn has_blank_weight(line: &str) -> bool {
    let cells = cells(line, delimiter(line));
    cells.len() > 1 && !cells[0].contains(' ') && cells[1..].concat().is_empty()
}

fn is_known(column: &str) -> bool {
    column == "port" || Node::ATTRIBUTES.contains(&column)
}

/// Returns whether the text has a header of delimited columns, perhaps below a title.
pub(super) fn is_spreadsheet(text: &str) -> bool {
    Header::find(text).is_some_and(|(_, header)| header.delimiter.is_some())
}

fn delimiter(line: &str) -> Option<char> {
    ['\t', ';', ',']
        .into_iter()
        .find(|&delimiter| line.contains(delimiter))
}

/// Splits a line at the delimiters outside quotes, or else at spaces.
fn cells(line: &str, delimiter: Option<char>) -> Vec<&str> {
    let mut is_quoted = false;
    let cells = line.split(|char: char| {
        is_quoted ^= char == '"';
        !is_quoted && delimiter.map_or(char.is_whitespace(), |delimiter| char == delimiter)
    });
    let cells = cells.filter(|cell| delimiter.is_some() || !cell.is_empty());
    cells.map(|cell| cell.trim().trim_matches('"')).collect()
}

/// Like [`cells`], with the position of each.
fn placed_cells(line: Word<'_>, delimiter: Option<char>) -> Vec<Word<'_>> {
    line.parts(cells(line.text, delimiter).into_iter())
        .collect()
}

struct Header {
    columns: Vec<String>,
    delimiter: Option<char>,
}

impl Header {
    fn of(line: Word<'_>) -> Option<Self> {
        let delimiter = delimiter(line.text);
        let columns: Vec<_> = cells(line.text, delimiter)
            .into_iter()
            .map(str::to_lowercase)
            .collect();
        let is_value = |cell: &String| {
            cell.contains(['=', ':', '{', '['])
                || cell.starts_with(|char: char| char.is_ascii_digit())
        };
        let has_name = columns
            .iter()
            .any(|column| NAME_COLUMNS.contains(&column.as_str()));
        (has_name && !columns.iter().any(is_value)).then_some(Self { columns, delimiter })
    }

    /// Returns the header and the number of entries above it. Below a title, it must have two known
    /// columns, because the lines above could be nodes.
    fn find(text: &str) -> Option<(usize, Self)> {
        let headers = entries(text)
            .take(TITLE_LINES_MAX)
            .enumerate()
            .filter_map(|(index, line)| Some((index, Self::of(line)?)));
        let known = |header: &Self| {
            header
                .columns
                .iter()
                .filter(|column| is_known(column))
                .count()
        };
        let candidates = headers.filter(|(index, header)| {
            *index == 0 || header.delimiter.is_some() && known(header) > 1
        });
        candidates.min_by_key(|(_, header)| known(header) == 1)
    }

    /// Refuses a list in which several columns could be the node's name, such as `hostname` and `ip`,
    /// and none is titled `name`. The name is hashed, so a wrong guess would give keys other owners.
    fn check_name(&self, line: Word<'_>) -> Result<(), ImportError> {
        let giving = |attribute| {
            let columns = self.columns.iter().zip(placed_cells(line, self.delimiter));
            columns.filter(move |(column, _)| Node::canonical(column) == attribute)
        };
        match giving("address").collect::<Vec<_>>()[..] {
            [(first, _), (second, cell), ..] if giving("name").next().is_none() => {
                Err(cell.error(format!(
                    "the columns {first:?} and {second:?} could each name the nodes: rename the one \
                     that your clients hash to \"name\""
                )))
            }
            _ => Ok(()),
        }
    }

    /// Warns of each column that a later one overrides, as `ip` does `hostname`.
    fn rival_columns(&self) -> impl Iterator<Item = String> {
        let known = || self.columns.iter().filter(|column| is_known(column));
        known().enumerate().filter_map(move |(index, column)| {
            let is_rival = |other: &&String| Node::canonical(other) == Node::canonical(column);
            let later = known().skip(index + 1).find(is_rival)?;
            Some(format!(
                "ignored the column {column:?} wherever the later column {later:?} has a value"
            ))
        })
    }

    /// Returns the known columns in which `line` has no value.
    fn blanks(&self, line: &str) -> Vec<&str> {
        let cells = cells(line, self.delimiter)
            .into_iter()
            .chain(std::iter::repeat(""));
        let pairs = self.columns.iter().zip(cells);
        pairs
            .filter(|(column, cell)| is_known(column) && cell.is_empty())
            .map(|(column, _)| column.as_str())
            .collect()
    }

    fn row<'a>(&self, line: Word<'a>) -> Result<Row<'a>, ImportError> {
        let cells = placed_cells(line, self.delimiter);
        let mut extra = cells.iter().skip(self.columns.len());
        if let Some(cell) = extra.find(|cell| !cell.text.is_empty()) {
            return Err(cell.error(format!(
                "expected {} columns, found {}",
                self.columns.len(),
                cells.len()
            )));
        }
        let (mut row, mut port) = (Row::new("", line), None);
        let pairs = self.columns.iter().zip(cells);
        for (column, cell) in pairs.filter(|(_, cell)| !cell.text.is_empty()) {
            let text = cell.text;
            match (column.as_str(), text.split_once(',')) {
                ("weight", Some((whole, fraction))) if fraction.len() == 3 && whole != "0" => {
                    return Err(cell.error(format!(
                        "the comma in {text:?} could mark decimals or thousands: write {whole}.{fraction} or {whole}{fraction}"
                    )));
                }
                ("weight", _) => row.set(column, &text.replace(',', "."), cell)?,
                ("port", _) => port = Some(cell),
                (known, _) if Node::ATTRIBUTES.contains(&known) => row.set(column, text, cell)?,
                _ => {}
            }
        }
        port.map_or(Ok(()), |port| row.add_port(port))?;
        Ok(row)
    }
}

impl NodeList {
    /// Returns the first node's name if it could as well be a heading, such as `Servers`: a word that
    /// is unlike all the other names.
    pub(crate) fn possible_heading(&self) -> Option<&str> {
        let [first, others @ ..] = &self.nodes[..] else {
            return None;
        };
        let is_word = |name: &str| name.chars().all(|it| it.is_alphabetic() || it == '_');
        let is_capitalized = |name: &str| name.starts_with(char::is_uppercase);
        let names = || others.iter().map(|node| node.name.as_str());
        let name = first.name.as_str();
        let is_unlike = !names().any(is_word)
            || is_capitalized(name) && !names().any(is_capitalized)
            || NAME_COLUMNS.contains(&name.to_lowercase().trim_end_matches('s'));
        let is_alone = *first == Node::new(name) && is_word(name);
        (self.is_bare && is_alone && !others.is_empty() && is_unlike).then_some(name)
    }

    /// Drops the first node, which the user has called a heading.
    pub(crate) fn skip_heading(&mut self) {
        if self.is_bare && self.nodes.len() > 1 {
            self.nodes.remove(0);
        }
    }

    fn read_lines(&mut self, text: &str) -> Result<(), ImportError> {
        let (titles, header) = Header::find(text).unzip();
        let mut lines = entries(text);
        self.is_bare = header.is_none();
        for title in lines.by_ref().take(titles.unwrap_or(0)) {
            self.warnings
                .push(title.warning("skipped a line above the header"));
        }
        if let Some(header) = &header
            && let Some(line) = lines.next()
        {
            let columns = header
                .columns
                .iter()
                .zip(placed_cells(line, header.delimiter));
            for (column, cell) in
                columns.filter(|(column, _)| !column.is_empty() && !is_known(column))
            {
                // Ignoring a column such as "Weight (GB)" would silently give every node weight 1.
                let word = cell.with_text(column);
                word.check_spelling(&["weight", "zone", "datacenter"])?;
                if column.contains("weight")
                    && !header.columns.iter().any(|other| other == "weight")
                {
                    return Err(word.expected("a column named just \"weight\""));
                }
                self.warnings.push(format!("ignored the column {column:?}"));
            }
            header.check_name(line)?;
            self.warnings.extend(header.rival_columns());
        }
        for line in lines {
            if let Some(header) = &header
                && Header::of(line).is_some_and(|other| other.columns == header.columns)
            {
                self.warnings
                    .push(line.warning("skipped a repeated header"));
                continue;
            }
            let row = match &header {
                Some(header) => header.row(line),
                None => Row::parse(line, &placed_cells(line, delimiter(line.text))),
            };
            let node = row.as_ref().ok().map(|row| &row.node);
            if self.is_total(line.text, header.as_ref(), node) {
                self.warnings.push(line.warning("skipped a total"));
            } else {
                self.push(row?)?;
                let blanks = match &header {
                    Some(header) => header.blanks(line.text),
                    None => Vec::from_iter(has_blank_weight(line.text).then_some("weight")),
                };
                for column in blanks {
                    self.note_blank(column, line);
                }
            }
        }
        Ok(())
    }

    fn note_blank(&mut self, attribute: &str, place: Word<'_>) {
        self.blanks
            .entry(attribute.to_owned())
            .or_default()
            .push(place.line);
    }

    /// Warns of the attributes that some nodes leave empty and others do not.
    fn warn_of_blanks(&mut self) {
        for (attribute, lines) in &self.blanks {
            let effect = match Node::canonical(attribute) {
                _ if lines.len() == self.nodes.len() => continue,
                "weight" if self.nodes.iter().any(|node| node.weight != 1.0) => "it counts as 1",
                "name" => "the address serves as the name",
                "address" | "port" | "id" => "the node is placed without it",
                // An empty state means up, and missing zones are reported for every form of list.
                _ => continue,
            };
            let lines = list(lines.iter().map(|line| format!("line {line}")));
            self.warnings
                .push(format!("{lines}: the {attribute} is empty, so {effect}"));
        }
    }

    /// Recognizes a spreadsheet's total row by its name or its first cell that is filled. `sum` can
    /// be a real name, so in lower case the weights must also add up.
    fn is_total(&self, line: &str, header: Option<&Header>, row: Option<&Node>) -> bool {
        let delimiter = header.map_or_else(|| delimiter(line), |header| header.delimiter);
        let first = cells(line, delimiter)
            .into_iter()
            .find(|cell| !cell.is_empty());
        let labels = first.into_iter().chain(
            row.into_iter()
                .flat_map(|row| [row.name.as_str(), row.endpoint()]),
        );
        let is_label = |word: &str| {
            let word = word.trim_end_matches(':').to_lowercase();
            TOTALS.contains(&word.as_str())
        };
        let Some(word) = labels
            .flat_map(str::split_whitespace)
            .find(|word| is_label(word))
        else {
            return false;
        };
        let sum: f64 = self.nodes.iter().map(|node| node.weight).sum();
        let adds_up = row.is_some_and(|row| (row.weight - sum).abs() < 0.001);
        let is_heading = word.starts_with(char::is_uppercase);
        is_heading && (header.is_some() || !self.nodes.is_empty())
            || adds_up && (header.is_some() || self.nodes.len() > 1)
    }

    fn read_document(&mut self, root: &Yaml) -> Result<(), ImportError> {
        if root.get("nodes").is_none() {
            return self.read_nodes(root);
        }
        for (key, value) in root.entries("a mapping")? {
            let word = value.word();
            let count = word.with_text(without_zero_fraction(word.text));
            match key.text() {
                "nodes" => self.read_nodes(value)?,
                "algorithm" => {
                    self.placement = Some(
                        word.text
                            .parse::<Descriptor>()
                            .map_err(|error| word.error(error.to_string()))?,
                    )
                }
                "replicas" => self.replicas = Some(count.number("a number of replicas")?),
                "virtual_nodes" | "virtualNodes" | "vnodes" => {
                    self.virtual_nodes = Some(count.number("a number of virtual nodes")?)
                }
                _ => {
                    return Err(key
                        .word()
                        .expected("nodes, algorithm, replicas or virtual_nodes"));
                }
            }
        }
        Ok(())
    }

    fn read_nodes(&mut self, nodes: &Yaml) -> Result<(), ImportError> {
        for item in nodes.items("a list of nodes")? {
            let mut row = Row::new("", item.word());
            if let Ok(attributes) = item.entries("a node") {
                for (key, value) in attributes
                    .iter()
                    .filter(|(key, value)| key.text() != "port" && value.text() != "null")
                {
                    let is_known = Node::ATTRIBUTES.contains(&key.text());
                    let place = if is_known { value } else { key }.word();
                    row.set(key.text(), value.scalar("a name or a number")?, place)?;
                }
                for (key, _) in attributes
                    .iter()
                    .filter(|(_, value)| matches!(value.text(), "" | "null"))
                {
                    self.note_blank(key.text(), key.word());
                }
                if let Some(port) = item.get("port").filter(|port| port.text() != "null") {
                    row.add_port(port.word())?;
                }
            } else {
                item.scalar("a node")?.clone_into(&mut row.node.name);
            }
            self.push(row)?;
        }
        Ok(())
    }

    fn push(&mut self, mut row: Row<'_>) -> Result<(), ImportError> {
        check_not_elided(row.source)?;
        if row.node.name.is_empty() {
            row.node.name = row.node.address.take().unwrap_or_default();
        }
        if !row.node.tokens.is_empty() {
            return Err(row.place_of("tokens").error(
                "a node list does not take tokens: give their number as the weight, or for \
                 Cassandra use the output of `nodetool ring`",
            ));
        } else if matches!(row.node.role, Role::Replica { .. }) {
            return Err(row.place_of("replica-of").error(
                "a node list does not take replica-of: set the number of replicas, or for Redis \
                 use the output of `CLUSTER NODES`",
            ));
        }
        let place = row.place_of(row.node.invalid_attribute().unwrap_or("name"));
        self.nodes.push(self.names.admit(row.node, place)?);
        Ok(())
    }
}
