//! Reads one node, and remembers where each of its attributes stands.

use std::cell::Cell;
use std::net::Ipv6Addr;

use super::numbers::{parse_port, without_zero_fraction};
use crate::placement::import::ImportError;
use crate::placement::import::words::Word;
use crate::placement::topology::Node;

pub(super) struct Row<'a> {
    pub(super) node: Node,
    /// The line or list item.
    pub(super) source: Word<'a>,
    /// The value of each attribute that is given, by the attribute's canonical name.
    places: Vec<(String, Word<'a>)>,
}

impl<'a> Row<'a> {
    pub(super) fn new(name: &str, source: Word<'a>) -> Self {
        Self {
            node: Node::new(name),
            source,
            places: Vec::new(),
        }
    }

    /// Parses the `cells` of a `line` that has no header.
    pub(super) fn parse(line: Word<'a>, cells: &[Word<'a>]) -> Result<Self, ImportError> {
        let words = cells
            .iter()
            .flat_map(|cell| cell.parts(Node::words(cell.text)));
        let (latest, mut places) = (Cell::new(line), Vec::new());
        let words = words.inspect(|&word| latest.set(word));
        let node = Node::parse_words(words.map(|word| word.text), 1.0, |attribute| {
            places.push((attribute.to_owned(), latest.get()));
        });
        Ok(Self {
            node: node.map_err(|message| latest.get().error(message))?,
            source: line,
            places,
        })
    }

    /// Sets an attribute to `value`, which has been read at `place`.
    pub(super) fn set(
        &mut self,
        attribute: &str,
        value: &str,
        place: Word<'a>,
    ) -> Result<(), ImportError> {
        let value = match attribute {
            "id" => without_zero_fraction(value),
            _ => value,
        };
        let result = self.node.set(attribute, value);
        result.map_err(|message| place.error(message))?;
        self.places
            .push((Node::canonical(attribute).to_owned(), place));
        Ok(())
    }

    /// Appends `port` to the node's address, or else to its name.
    pub(super) fn add_port(&mut self, place: Word<'_>) -> Result<(), ImportError> {
        let port = parse_port(place.text).map_err(|message| place.error(message))?;
        let host = self.node.address.as_mut().unwrap_or(&mut self.node.name);
        if host.parse::<Ipv6Addr>().is_ok() {
            *host = format!("[{host}]:{port}");
        } else if !host.contains(':') || host.ends_with(']') {
            *host += &format!(":{port}");
        } else if !host.ends_with(&format!(":{port}")) {
            return Err(place.error(format!("{host:?} has another port than {port}: keep one")));
        }
        Ok(())
    }

    /// Returns where an attribute was last given, or else the start of the row.
    pub(super) fn place_of(&self, attribute: &str) -> Word<'a> {
        let find = |attribute: &str| self.places.iter().rfind(|(name, _)| name == attribute);
        // The address serves as the name of a node that has none.
        let place = find(attribute).or_else(|| find("address").filter(|_| attribute == "name"));
        place.map_or(self.source, |&(_, place)| place)
    }
}
