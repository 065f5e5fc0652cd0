//! The status of a gateway's Valkey nodes.

use indicatif::HumanBytes;
use ringlab_client::{ValkeyNode, ValkeyStatus};

use super::warning_lines;
use crate::output::table;

pub(super) fn lines(status: &ValkeyStatus) -> Vec<String> {
    let ready = match (status.ready, status.write_refusals.as_slice()) {
        (true, []) => "ready",
        (true, _) => "ready for reads, but refusing writes",
        (false, _) => "not ready",
    };
    let mut lines = vec![format!("Valkey backend: {ready}")];
    let header = ["ADDRESS", "STATE", "REPLICA OF", "SLOTS", "KEYS", "MEMORY"];
    lines.extend(table(
        header,
        status.nodes.iter().map(|node| row(status, node)),
    ));
    let problem = |node: &ValkeyNode| Some(format!("{}: {}", node.address, node.problem.as_ref()?));
    lines.extend(status.nodes.iter().filter_map(problem));
    lines.extend_from_slice(&status.write_refusals);
    lines.extend(warning_lines(&status.warnings));
    lines
}

fn row(status: &ValkeyStatus, node: &ValkeyNode) -> [String; 6] {
    let primary = status.primary_of(node);
    [
        node.address.clone(),
        node.problem.as_ref().map_or("live", |_| "down").to_owned(),
        primary.map_or("-", |primary| &primary.address).to_owned(),
        node.slot_count().to_string(),
        node.keys.to_string(),
        HumanBytes(node.bytes).to_string(),
    ]
}
