//! Parser for plain lists of nodes: one per line, a table with a header, JSON or YAML.

use super::text::check_not_elided;
use super::words::{Names, Word, whole_lines};
use super::yaml::Yaml;
use super::{ImportError, Position};
use crate::placement::registry::Descriptor;
use crate::placement::topology::Node;

const NAME_COLUMNS: [&str; 5] = ["name", "node", "host", "server", "address"];
const TOTALS: [&str; 4] = ["total", "totals", "grand total", "sum"];

/// The nodes, and the settings that a JSON or YAML list may carry.
#[derive(Default)]
pub(crate) struct NodeList {
    pub(crate) nodes: Vec<Node>,
    pub(crate) placement: Option<Descriptor>,
    pub(crate) replicas: Option<usize>,
    pub(crate) virtual_nodes: Option<u32>,
    names: Names,
}

pub(super) fn read(text: &str) -> Result<NodeList, ImportError> {
    let mut list = NodeList::default();
    if is_document(text) {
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
    Ok(list)
}

/// Returns whether the text starts like a node list.
pub(super) fn is_plausible(text: &str) -> bool {
    let is_entry = |line: Word<'_>| header(line).is_some() || Node::parse(line.text, 1.0).is_ok();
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

/// Iterates over the lines that are not blank, without their comments.
fn entries(text: &str) -> impl Iterator<Item = Word<'_>> {
    let lines = whole_lines(text).filter(|line| !line.text.trim_start().starts_with('#'));
    lines
        .map(|line| line.with_text(line.text.split(" #").next().unwrap_or_default()))
        .filter(|line| {
            cells(line.text).iter().any(|cell| !cell.is_empty()) && !line.text.starts_with("sep=")
        })
}

fn cells(line: &str) -> Vec<&str> {
    match ['\t', ';', ',']
        .into_iter()
        .find(|&delimiter| line.contains(delimiter))
    {
        Some(delimiter) => line
            .split(delimiter)
            .map(|cell| cell.trim().trim_matches('"'))
            .collect(),
        None => line
            .split_whitespace()
            .map(|cell| cell.trim_matches('"'))
            .collect(),
    }
}

fn header(line: Word<'_>) -> Option<Vec<String>> {
    let columns: Vec<_> = cells(line.text)
        .into_iter()
        .map(str::to_lowercase)
        .collect();
    let has_values = line
        .text
        .contains(|character: char| character.is_ascii_digit() || character == '=');
    (!has_values
        && columns
            .iter()
            .any(|column| NAME_COLUMNS.contains(&column.as_str())))
    .then_some(columns)
}

fn row(columns: &[String], line: &str) -> Result<Node, String> {
    let cells = cells(line);
    if cells.len() > columns.len() {
        return Err(format!(
            "expected {} columns, found {}",
            columns.len(),
            cells.len()
        ));
    }
    let mut node = Node::new("");
    for (column, cell) in columns
        .iter()
        .zip(cells)
        .filter(|(_, cell)| !cell.is_empty())
    {
        node.set(column, cell)?;
    }
    Ok(node)
}

impl NodeList {
    fn read_lines(&mut self, text: &str) -> Result<(), ImportError> {
        let columns = entries(text).next().and_then(header);
        for line in entries(text).skip(usize::from(columns.is_some())) {
            let node = match &columns {
                Some(columns) => row(columns, line.text),
                None => Node::parse(&cells(line.text).join(" "), 1.0),
            };
            let node = node.map_err(|message| line.error(message))?;
            if columns.is_none() || !self.is_total(&node) {
                self.push(node, line)?;
            }
        }
        Ok(())
    }

    /// Recognizes a spreadsheet's total row by its label and its sum.
    fn is_total(&self, row: &Node) -> bool {
        let label = row.name.trim_end_matches(':').to_lowercase();
        let sum: f64 = self.nodes.iter().map(|node| node.weight).sum();
        TOTALS.contains(&label.as_str()) && (row.weight - sum).abs() < 0.001
    }

    fn read_document(&mut self, root: &Yaml) -> Result<(), ImportError> {
        if root.get("nodes").is_none() {
            return self.read_nodes(root);
        }
        for (key, value) in root.entries("a mapping")? {
            let word = value.word();
            match key.text() {
                "nodes" => self.read_nodes(value)?,
                "algorithm" => {
                    self.placement = Some(
                        word.text
                            .parse::<Descriptor>()
                            .map_err(|error| word.error(error.to_string()))?,
                    )
                }
                "replicas" => self.replicas = Some(word.number("a number of replicas")?),
                "virtual_nodes" | "virtualNodes" | "vnodes" => {
                    self.virtual_nodes = Some(word.number("a number of virtual nodes")?)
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
            let mut node = Node::new("");
            if let Ok(attributes) = item.entries("a node") {
                for (key, value) in attributes
                    .iter()
                    .filter(|(_, value)| value.text() != "null")
                {
                    let result = node.set(key.text(), value.scalar("a name or a number")?);
                    result.map_err(|message| key.word().error(message))?;
                }
            } else {
                item.scalar("a node")?.clone_into(&mut node.name);
            }
            self.push(node, item.word())?;
        }
        Ok(())
    }

    fn push(&mut self, mut node: Node, source: Word<'_>) -> Result<(), ImportError> {
        check_not_elided(source)?;
        if node.name.is_empty() {
            node.name = node.address.take().unwrap_or_default();
        }
        self.nodes.push(self.names.admit(node, source)?);
        Ok(())
    }
}
