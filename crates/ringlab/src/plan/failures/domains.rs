//! The groups of nodes that fail together: hosts, zones and datacenters.

use std::collections::BTreeMap;

use crate::placement::Topology;

/// A name and the indices of its live nodes, in ascending order.
pub(super) type Domain = (String, Vec<usize>);

/// Returns every host, or none if each has only one node.
pub(super) fn hosts(topology: &Topology, live: &[usize]) -> Vec<Domain> {
    let mut hosts = BTreeMap::<_, Vec<_>>::new();
    for &index in live {
        let host = topology.nodes()[index].host().to_ascii_lowercase();
        hosts.entry(host).or_default().push(index);
    }
    let is_shared = hosts.len() < live.len();
    hosts.into_iter().filter(|_| is_shared).collect()
}

/// Returns each datacenter and zone.
pub(super) fn zones(topology: &Topology, live: &[usize]) -> Vec<Domain> {
    let mut zones = BTreeMap::<_, Vec<_>>::new();
    for &index in live {
        let node = &topology.nodes()[index];
        let path: Vec<_> = node.datacenter.iter().chain(&node.zone).cloned().collect();
        for depth in 1..=path.len() {
            zones
                .entry(path[..depth].join("/"))
                .or_default()
                .push(index);
        }
    }
    // Losing the only datacenter is no news.
    let is_only_datacenter = |name: &String| {
        live.iter()
            .all(|&node| topology.nodes()[node].datacenter.as_ref() == Some(name))
    };
    zones
        .into_iter()
        .filter(|(name, _)| !is_only_datacenter(name))
        .collect()
}
