//! Describes a topology for the page: its nodes and a node to add.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ringlab_plan::internal::format::plural;
use ringlab_plan::placement::topology::{LogField, Node, Role, Topology};

use super::topology::median_weight;
use crate::wire::plan::{NodeRow, Outline, Staged};

pub(super) fn describe(topology: &Topology, changes: &[Staged]) -> Outline {
    let added = changes.iter().filter_map(|change| match change {
        Staged::Add(text) => topology.new_node(text).ok(),
        _ => None,
    });
    let all: Vec<_> = topology.nodes().iter().cloned().chain(added).collect();
    let hashed = topology.hashed();
    Outline {
        log_column: match hashed.field {
            LogField::Uri => Some("uri".to_owned()),
            LogField::Client => Some("client".to_owned()),
            _ => None,
        },
        hashed: Some(hashed),
        description: topology.description(),
        nodes: topology.nodes().iter().map(row).collect(),
        terms: topology.profile().into(),
        can_remove: !topology.profile().has_partitions,
        brokers: topology
            .brokers()
            .into_iter()
            .map(|id| broker_row(topology, id))
            .collect(),
        has_weights: topology.weights().is_some(),
        next_node: next_node(topology, &all).unwrap_or_default(),
    }
}

fn broker_row(topology: &Topology, id: String) -> NodeRow {
    let partitions = topology
        .nodes()
        .iter()
        .filter_map(|node| node.brokers.as_ref());
    let led = partitions
        .filter(|brokers| brokers.leader() == Some(&id))
        .count();
    let topic = topology.pool().unwrap_or_default();
    NodeRow {
        name: id,
        weight: 1.0,
        remark: format!("leads {} of {topic}", plural(led as u64, "partition")),
    }
}

fn row(node: &Node) -> NodeRow {
    let role = match node.role {
        Role::Backup => Some("backup"),
        Role::Replica { .. } => Some("replica"),
        _ => None,
    };
    let remarks = [
        role,
        node.is_down.then_some("down"),
        node.has_failed.then_some("failed"),
        node.datacenter.as_deref(),
        node.zone.as_deref(),
    ];
    NodeRow {
        name: node.name.clone(),
        weight: node.weight,
        remark: remarks.into_iter().flatten().collect::<Vec<_>>().join(", "),
    }
}

/// Continues the numbering of `nodes` with a node of typical weight, in the smallest zone.
fn next_node(topology: &Topology, nodes: &[Node]) -> Option<String> {
    let last = nodes.iter().rfind(|node| node.is_serving())?;
    let unused = |start: &str| {
        let is_free = |name: &String| {
            nodes
                .iter()
                .all(|node| node.name != *name && node.address.as_ref() != Some(name))
        };
        std::iter::successors(Some(increment(start)), |name| Some(increment(name))).find(is_free)
    };
    // twemproxy names a server on memcached's port after its host.
    let is_named_by_host = last.address == Some(format!("{}:11211", last.name));
    let address = last.address.as_deref();
    let mut words = Vec::new();
    if !is_named_by_host {
        words.push(unused(&last.name)?);
    }
    words.extend(
        address
            .filter(|address| *address != last.name)
            .and_then(unused),
    );
    let weight = median_weight(topology);
    if topology.weights().is_some() && weight != 1.0 {
        words.push(format!("weight={weight}"));
    }
    let mut sizes = BTreeMap::<_, usize>::new();
    for node in nodes {
        *sizes.entry((&node.datacenter, &node.zone)).or_default() += 1;
    }
    let ((datacenter, zone), _) = sizes.into_iter().min_by_key(|&(_, size)| size)?;
    words.extend(datacenter.iter().map(|name| format!("dc={name}")));
    words.extend(zone.iter().map(|name| format!("zone={name}")));
    if !last.tokens.is_empty() {
        words.push(format!(
            "tokens={}",
            split_widest(nodes, last.tokens.len()).join(",")
        ));
    }
    Some(words.join(" "))
}

/// Returns the midpoints of the `count` widest token ranges.
fn split_widest(nodes: &[Node], count: usize) -> Vec<String> {
    let mut tokens: Vec<i128> = nodes
        .iter()
        .flat_map(|node| &node.tokens)
        .copied()
        .collect();
    tokens.sort_unstable();
    let mut ranges: Vec<_> = tokens.windows(2).collect();
    ranges.sort_by_key(|range| Reverse(range[0].abs_diff(range[1])));
    ranges
        .iter()
        .take(count)
        .map(|range| range[0].midpoint(range[1]).to_string())
        .collect()
}

/// Adds one to the last number before the port, or appends a number.
fn increment(name: &str) -> String {
    // Graphite's `host:port:instance` has two colons, and does not hash the port.
    let has_instance = name.matches(':').count() == 2 && !name.contains("::");
    let colon = if has_instance {
        name.find(':')
    } else {
        name.rfind(':')
    };
    let (host, port) = name.split_at(colon.unwrap_or(name.len()));
    let numbered = host.trim_end_matches(|character: char| !character.is_ascii_digit());
    let stem = numbered.trim_end_matches(|character: char| character.is_ascii_digit());
    let (digits, rest) = (&numbered[stem.len()..], &name[numbered.len()..]);
    match digits.parse::<u32>() {
        Ok(number) => format!("{stem}{:01$}{rest}", u64::from(number) + 1, digits.len()),
        Err(_) => format!("{host}-2{port}"),
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn suggests_an_unnamed_server_for_a_pool_of_them() {
        let pool = b"p:\n servers:\n - 10.0.0.1:11211:1\n";
        let topology = Topology::parse(pool, &Default::default()).unwrap();
        let suggestion = describe(&topology, &[]).next_node;
        assert_eq!(suggestion, "10.0.0.2:11211");
        assert_eq!(topology.new_node(&suggestion).unwrap().name, "10.0.0.2");
    }

    #[test]
    fn next_name_keeps_padding_domain_and_port() {
        assert_eq!(increment("10.0.0.9:11211"), "10.0.0.10:11211");
        assert_eq!(increment("cache007.example:80"), "cache008.example:80");
        assert_eq!(increment("10.0.0.5:2004:a"), "10.0.0.6:2004:a");
        assert_eq!(increment("café:80"), "café-2:80");
    }
}
