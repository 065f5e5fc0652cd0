//! The status of a gateway's Valkey nodes.

use indicatif::HumanBytes;
use serde::Deserialize;

use crate::output::table;

#[derive(Deserialize)]
pub(super) struct Status {
    ready: bool,
    nodes: Vec<Node>,
}

#[derive(Deserialize)]
struct Node {
    id: String,
    address: String,
    replica_of: Option<String>,
    slots: Vec<[u16; 2]>,
    keys: u64,
    bytes: u64,
    problem: Option<String>,
}

impl Status {
    pub(super) fn lines(&self) -> Vec<String> {
        let ready = if self.ready { "ready" } else { "not ready" };
        let mut lines = vec![format!("Valkey backend: {ready}")];
        let header = ["ADDRESS", "STATE", "REPLICA OF", "SLOTS", "KEYS", "MEMORY"];
        lines.extend(table(header, self.nodes.iter().map(|node| self.row(node))));
        let problem = |node: &Node| Some(format!("{}: {}", node.address, node.problem.as_ref()?));
        lines.extend(self.nodes.iter().filter_map(problem));
        lines
    }

    fn row(&self, node: &Node) -> [String; 6] {
        let primary = self
            .nodes
            .iter()
            .find(|other| node.replica_of.as_ref() == Some(&other.id));
        let slots = node.slots.iter().map(|&[first, last]| (first..=last).len());
        [
            node.address.clone(),
            node.problem.as_ref().map_or("live", |_| "down").to_owned(),
            primary.map_or("-", |primary| &primary.address).to_owned(),
            slots.sum::<usize>().to_string(),
            node.keys.to_string(),
            HumanBytes(node.bytes).to_string(),
        ]
    }
}
