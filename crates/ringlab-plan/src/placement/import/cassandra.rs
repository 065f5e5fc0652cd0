//! Parser for Cassandra's `nodetool ring` output, which has one line per token, grouped by
//! datacenter.

use std::collections::{BTreeMap, BTreeSet};

use super::text::check_not_elided;
use super::words::{Names, Word, lines};
use super::{ImportError, Position};
use crate::placement::cassandra::CassandraStrategy;
use crate::placement::topology::Node;

/// Values of the Status column. `?` means that the queried node does not know.
const STATUSES: [&str; 3] = ["Up", "Down", "?"];

pub(crate) struct TokenRing {
    pub(crate) nodes: Vec<Node>,
    /// The replicas, if the text lists them.
    pub(crate) listed: Option<CassandraStrategy>,
    pub(crate) warnings: Vec<String>,
}

/// Parses the nodes, in order of first appearance. Joining nodes are omitted, because they do not
/// serve reads yet.
pub(super) fn read(text: &str) -> Result<TokenRing, ImportError> {
    let mut parser = RingParser::default();
    for mut words in lines(text).filter(|words| !words.is_empty()) {
        split_status(&mut words);
        parser.parse_line(&words)?;
    }
    parser.check_complete()?;
    if parser.collector.nodes.is_empty() {
        return Err(ImportError::new(
            Position::START,
            "the input contains no `nodetool ring` rows",
        ));
    }
    Ok(TokenRing {
        warnings: parser.warnings.into_iter().collect(),
        ..parser.collector.finish()
    })
}

#[derive(Default)]
struct RingParser<'a> {
    collector: NodeCollector<'a>,
    datacenter: Option<String>,
    /// A heading that no row has followed yet.
    bare_heading: Option<Word<'a>>,
    /// The datacenter's last token, which is also printed above the rows, until its row appears.
    awaited: Option<Word<'a>>,
    warnings: BTreeSet<String>,
}

impl<'a> RingParser<'a> {
    fn parse_line(&mut self, words: &[Word<'a>]) -> Result<(), ImportError> {
        check_not_elided(words[0])?;
        match *words {
            [first, ref name @ ..] if first.text == "Datacenter:" => {
                self.check_complete()?;
                (self.datacenter, self.bare_heading) = (Some(join(name)), Some(first));
            }
            [first, ..] if matches!(first.text, "Status=Up/Down" | "UN" | "DN") => {
                return Err(first.error("`nodetool status` lists no tokens: run `nodetool ring`"));
            }
            [token] if token.text.parse::<i128>().is_ok() => _ = self.awaited.get_or_insert(token),
            // A rack's name may contain spaces.
            _ => match (2..words.len()).find(|&index| {
                is_status(words[index])
                    && (index == 2 || words.get(index + 1).is_some_and(|&word| is_state(word)))
            }) {
                Some(status) => self.row(words[0], &join(&words[1..status]), &words[status..])?,
                None if is_address(words[0]) => {
                    return Err(words.get(2).unwrap_or(&words[0]).expected("Up, Down or ?"));
                }
                // Skip column headings, separators and notes.
                None => {}
            },
        }
        Ok(())
    }

    fn row(
        &mut self,
        address: Word<'a>,
        rack: &str,
        columns: &[Word<'a>],
    ) -> Result<(), ImportError> {
        let [status, state, _, .., token] = *columns else {
            return Err(columns[0].expected_after("a state, a load and a token"));
        };
        let Some(datacenter) = &self.datacenter else {
            return Err(address.error("expected a \"Datacenter: name\" line before this node"));
        };
        self.bare_heading = None;
        self.awaited.take_if(|awaited| awaited.text == token.text);
        let consequence = match state.text {
            "Normal" => None,
            "Joining" => Some("is still joining and owns no keys yet, so it is left out"),
            "Leaving" => {
                Some("is leaving, and owns its keys until it has left; remove it to plan that")
            }
            "Moving" => Some("is moving, and owns the keys of its old token until it has moved"),
            _ => Some("is not in the state Normal, but is counted as such"),
        };
        let health = match status.text {
            _ if state.text == "Joining" => None,
            "Down" => Some("has failed; it keeps its keys, but does not count as a live copy"),
            "?" => Some("is not known to be up, but is counted as such"),
            _ => None,
        };
        let warnings = consequence.into_iter().chain(health);
        self.warnings
            .extend(warnings.map(|warning| format!("{} {warning}", address.text)));
        if state.text == "Joining" {
            return Ok(());
        }
        let token = self.collector.token(token)?;
        let node = self.collector.node(address, datacenter, rack)?;
        self.collector.nodes[node].tokens.push(token);
        self.collector.nodes[node].has_failed = status.text == "Down";
        Ok(())
    }

    fn check_complete(&self) -> Result<(), ImportError> {
        match (self.awaited, self.bare_heading) {
            (Some(token), _) => {
                Err(token
                    .error("no row has this token, so the text is truncated: provide all of it"))
            }
            (_, Some(heading)) => Err(heading
                .error("this datacenter has no rows, so the text is truncated: provide all of it")),
            _ => Ok(()),
        }
    }
}

pub(super) fn join(words: &[Word<'_>]) -> String {
    words
        .iter()
        .map(|word| word.text)
        .collect::<Vec<_>>()
        .join(" ")
}

/// Collects nodes and checks them for conflicts.
#[derive(Default)]
pub(super) struct NodeCollector<'a> {
    pub(super) nodes: Vec<Node>,
    names: Names,
    /// Index into `nodes` by address.
    indices: BTreeMap<&'a str, usize>,
    tokens: BTreeSet<i128>,
}

impl<'a> NodeCollector<'a> {
    pub(super) fn finish(mut self) -> TokenRing {
        for node in &mut self.nodes {
            node.weight = node.tokens.len() as f64;
        }
        TokenRing {
            nodes: self.nodes,
            listed: None,
            warnings: Vec::new(),
        }
    }

    /// Parses a token, rejecting duplicates.
    pub(super) fn token(&mut self, word: Word<'a>) -> Result<i128, ImportError> {
        let token = word.number("an integer token")?;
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
            let node = Node {
                datacenter: Some(datacenter.to_owned()),
                ..Node::new(address.text).with_zone(rack)
            };
            self.nodes.push(self.names.admit(node, address)?);
            self.indices.insert(address.text, index);
            return Ok(index);
        };
        let node = &self.nodes[index];
        let known = [&node.datacenter, &node.zone].map(|name| name.as_deref().unwrap_or_default());
        if known == [datacenter, rack] {
            return Ok(index);
        }
        let [datacenter, rack] = known;
        let message =
            format!("this node was already listed in datacenter {datacenter}, rack {rack}");
        Err(address.error(message))
    }
}

/// Splits the rack from the status. `nodetool` prints no space between them when the rack name has
/// twelve or more characters.
fn split_status(words: &mut Vec<Word<'_>>) {
    let Some(index) = words.iter().skip(1).position(|&word| is_state(word)) else {
        return;
    };
    let joined = words[index];
    if index > 1 && is_status(joined) {
        return;
    }
    let mut statuses = STATUSES.iter();
    if let Some(status) = statuses.find(|status| joined.text.ends_with(**status)) {
        let split = joined.text.len() - status.len();
        words[index] = joined.with_text(&joined.text[..split]);
        words.insert(index + 1, joined.slice_from(split));
    }
}

fn is_state(word: Word<'_>) -> bool {
    matches!(word.text, "Normal" | "Leaving" | "Joining" | "Moving")
}

fn is_status(word: Word<'_>) -> bool {
    STATUSES.contains(&word.text)
}

fn is_address(word: Word<'_>) -> bool {
    word.text.parse::<std::net::IpAddr>().is_ok()
        || word.text.parse::<std::net::SocketAddr>().is_ok()
}
