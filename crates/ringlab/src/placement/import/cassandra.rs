//! Parser for Cassandra's `nodetool ring` output, which has one line per token, grouped by
//! datacenter.

use std::collections::{BTreeMap, BTreeSet};

use super::words::{Word, lines};
use super::{ImportError, Position, check_input};
use crate::placement::cassandra::CassandraNode;

/// Values of the Status column. `?` means that the queried node does not know.
const STATUSES: [&str; 3] = ["Up", "Down", "?"];

/// Parses `nodetool ring` output into nodes, in order of first appearance. Joining nodes are
/// omitted because they do not serve reads yet.
///
/// ```
/// use ringlab::placement::{Cassandra, CassandraStrategy, Placement, import};
///
/// let text = "Datacenter: dc1\n\
///             10.0.0.1  r1  Up  Normal  1 KiB  ?  -42\n\
///             10.0.0.2  r1  Up  Normal  1 KiB  ?  42\n";
/// let nodes = import::cassandra_ring(text)?;
/// let cluster = Cassandra::new(&nodes, &CassandraStrategy::Simple(2))?;
/// assert_eq!(cluster.nodes().len(), 2);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
///
/// Fails if a line is malformed, two nodes share a token, or a node appears in two datacenters or
/// racks.
pub fn cassandra_ring(text: &str) -> Result<Vec<CassandraNode>, ImportError> {
    let text = check_input(text)?;
    let mut collector = NodeCollector::default();
    let mut datacenter = None;
    for mut words in lines(text) {
        split_status(&mut words);
        match words[..] {
            [first, name] if first.text == "Datacenter:" => datacenter = Some(name.text),
            // Columns: address, rack, status, state, load (with optional unit), owns, token.
            [address, rack, status, state, _, .., token] if is_status(status) => {
                if state.text == "Joining" {
                    continue;
                }
                let Some(datacenter) = datacenter else {
                    return Err(
                        address.error("expected a \"Datacenter: name\" line before this node")
                    );
                };
                let token = collector.token(token)?;
                let node = collector.node(address, datacenter, rack.text)?;
                collector.nodes[node].tokens.push(token);
            }
            [address, _, status, ..] if is_address(address) => {
                return Err(status.expected("Up, Down or ?"));
            }
            // Skip headings, separators, and the highest token, which is repeated above the first
            // row.
            _ => {}
        }
    }
    if collector.nodes.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input contains no `nodetool ring` rows",
        ));
    }
    Ok(collector.nodes)
}

/// Collects nodes and checks them for conflicts.
#[derive(Default)]
pub(super) struct NodeCollector<'a> {
    pub(super) nodes: Vec<CassandraNode>,
    /// Index into `nodes` by address.
    indices: BTreeMap<&'a str, usize>,
    tokens: BTreeSet<i64>,
}

impl<'a> NodeCollector<'a> {
    /// Parses a token, rejecting duplicates.
    pub(super) fn token(&mut self, word: Word<'a>) -> Result<i64, ImportError> {
        let token = word.number("a 64-bit integer token")?;
        if self.tokens.insert(token) {
            return Ok(token);
        }
        Err(word.error(format!("token {token} already exists")))
    }

    /// Returns the index of the node at `address`, adding it if it is new. Fails if the node was
    /// already listed in another datacenter or rack.
    pub(super) fn node(
        &mut self,
        address: Word<'a>,
        datacenter: &str,
        rack: &str,
    ) -> Result<usize, ImportError> {
        let Some(&index) = self.indices.get(address.text) else {
            let index = self.nodes.len();
            self.nodes.push(CassandraNode {
                name: address.node(1)?.name,
                datacenter: datacenter.to_owned(),
                rack: rack.to_owned(),
                tokens: Vec::new(),
            });
            self.indices.insert(address.text, index);
            return Ok(index);
        };
        let node = &self.nodes[index];
        if node.datacenter == datacenter && node.rack == rack {
            return Ok(index);
        }
        let (datacenter, rack) = (&node.datacenter, &node.rack);
        let message =
            format!("this node was already listed in datacenter {datacenter}, rack {rack}");
        Err(address.error(message))
    }
}

/// Splits the rack from the status. `nodetool` prints no space between them when the rack name has
/// twelve or more characters.
fn split_status(words: &mut Vec<Word<'_>>) {
    let [_, joined, state, ..] = words[..] else {
        return;
    };
    if !matches!(state.text, "Normal" | "Leaving" | "Joining" | "Moving") {
        return;
    }
    let mut statuses = STATUSES.iter();
    if let Some(status) = statuses.find(|status| joined.text.ends_with(**status)) {
        let split = joined.text.len() - status.len();
        words[1] = joined.with_text(&joined.text[..split]);
        words.insert(2, joined.slice_from(split));
    }
}

fn is_status(word: Word<'_>) -> bool {
    STATUSES.contains(&word.text)
}

fn is_address(word: Word<'_>) -> bool {
    word.text.parse::<std::net::IpAddr>().is_ok()
}
