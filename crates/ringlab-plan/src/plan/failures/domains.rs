//! The groups of processes that fail together: hosts, zones and datacenters.

use std::collections::{BTreeMap, BTreeSet};

use crate::placement::topology::{Process, Topology};

/// A name and the indices of its live processes, in ascending order.
pub(super) type Domain = (String, Vec<usize>);

/// Returns every host, or none if each has only one node.
pub(super) fn hosts(topology: &Topology, live: &[Process]) -> Vec<Domain> {
    let mut hosts = BTreeMap::<_, Vec<_>>::new();
    for (index, process) in live.iter().enumerate() {
        let host = topology.nodes()[process.nodes[0]].host();
        let host = host.to_ascii_lowercase();
        hosts.entry(host).or_default().push(index);
    }
    let is_shared = hosts.len() < live.iter().map(|process| process.nodes.len()).sum();
    hosts.into_iter().filter(|_| is_shared).collect()
}

/// Returns each datacenter and zone. A process is in those of all its nodes.
pub(super) fn zones(topology: &Topology, live: &[Process]) -> Vec<Domain> {
    let nodes = || {
        live.iter().enumerate().flat_map(|(index, process)| {
            let nodes = process.nodes.iter();
            nodes.map(move |&node| (index, &topology.nodes()[node]))
        })
    };
    let mut zones = BTreeMap::<_, BTreeSet<_>>::new();
    for (index, node) in nodes() {
        let path: Vec<_> = node.datacenter.iter().chain(&node.zone).cloned().collect();
        for depth in 1..=path.len() {
            zones
                .entry(path[..depth].join("/"))
                .or_default()
                .insert(index);
        }
    }
    // Losing the only datacenter is no news.
    let is_only_datacenter =
        |name: &String| nodes().all(|(_, node)| node.datacenter.as_ref() == Some(name));
    zones
        .into_iter()
        .filter(|(name, _)| !is_only_datacenter(name))
        .map(|(name, processes)| (name, Vec::from_iter(processes)))
        .collect()
}
