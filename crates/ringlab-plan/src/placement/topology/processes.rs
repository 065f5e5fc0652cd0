//! Finds the nodes that are only different names for one server process.

use std::collections::BTreeMap;
use std::net::IpAddr;

use super::{Edit, Node, Topology, list, software};
use crate::placement::registry::Family;

/// The most processes that a note describes.
const DESCRIBED_MAX: usize = 3;

/// A server process.
pub(crate) struct Process {
    /// Its node's name or, if it has several, its address followed by their names.
    pub(crate) name: String,
    /// The indices of its nodes, in ascending order.
    pub(crate) nodes: Vec<usize>,
}

/// Where a process listens, in a form that is the same for all spellings of the address.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Socket {
    Network(String, u16),
    Unix(String),
}

impl Topology {
    /// Groups the nodes that pass `test` by process, in the order of each one's first node.
    pub(crate) fn processes(&self, test: impl Fn(&Node) -> bool) -> Vec<Process> {
        let (mut groups, mut by_socket) = (Vec::<Vec<usize>>::new(), BTreeMap::new());
        for (index, node) in self.nodes.iter().enumerate().filter(|(_, node)| test(node)) {
            let group = self.socket(node).map_or(groups.len(), |socket| {
                *by_socket.entry(socket).or_insert(groups.len())
            });
            match groups.get_mut(group) {
                Some(group) => group.push(index),
                None => groups.push(vec![index]),
            }
        }
        let named = |nodes: Vec<usize>| {
            let first = &self.nodes[nodes[0]];
            let name = if nodes.len() == 1 {
                first.name.clone()
            } else {
                let names = list(nodes.iter().map(|&node| &self.nodes[node].name));
                format!("{} ({names})", first.endpoint())
            };
            Process { name, nodes }
        };
        groups.into_iter().map(named).collect()
    }

    /// Returns a note on the processes that have several names, if there are any.
    pub(super) fn about_shared_processes(&self) -> Option<String> {
        let mut shared = self.processes(|_| true);
        shared.retain(|process| process.nodes.len() > 1);
        let described = shared.iter().take(DESCRIBED_MAX);
        let described: Vec<_> = described.map(|process| process.name.as_str()).collect();
        let others = match shared.len() - described.len() {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        (!shared.is_empty()).then(|| {
            format!(
                "Names that share an address are one process, and fail together: {}{others}. \
                 Loads and transfers are counted for each name, and disabling one leaves the others \
                 in service.",
                described.join(", ")
            )
        })
    }

    /// Repeats each edit that gives the address of a process for all of its names.
    pub(super) fn expand_addresses(&self, edits: &[Edit]) -> Vec<Edit> {
        let mut expanded = Vec::new();
        for edit in edits {
            let (address, kind): (_, fn(String) -> Edit) = match edit {
                Edit::Remove(name) => (name, Edit::Remove),
                Edit::Disable(name) => (name, Edit::Disable),
                Edit::Enable(name) => (name, Edit::Enable),
                _ => {
                    expanded.push(edit.clone());
                    continue;
                }
            };
            match self.names_at(address) {
                names if names.len() > 1 => expanded.extend(names.into_iter().map(kind)),
                _ => expanded.push(edit.clone()),
            }
        }
        expanded
    }

    /// Lists the nodes that listen on `address`, unless that is itself a node's name.
    fn names_at(&self, address: &str) -> Vec<String> {
        if self.weighted.position(address).is_ok() {
            return Vec::new();
        }
        let known = self.nodes.iter().find(|node| node.endpoint() == address);
        let Some(socket) = known.and_then(|node| self.socket(node)) else {
            return Vec::new();
        };
        let nodes = self.nodes.iter();
        let nodes = nodes.filter(|node| self.socket(node).as_ref() == Some(&socket));
        nodes.map(|node| node.name.clone()).collect()
    }

    /// Returns where `node` listens, if that is known and could be shared.
    fn socket(&self, node: &Node) -> Option<Socket> {
        // Kafka and Redis give each process its own id, even behind a gateway with one address.
        if node.is_discovered || self.profile().has_partitions || self.slots().is_some() {
            return None;
        }
        let endpoint = node.endpoint();
        let path = ["unix:", "unix@"].into_iter();
        let path = path.fold(endpoint, |path, prefix| path.trim_start_matches(prefix));
        if path.starts_with('/') {
            return Some(Socket::Unix(path.to_owned()));
        }
        let port = node.host_and_port().1.or_else(|| self.default_port(node))?;
        let host = node.host().to_ascii_lowercase();
        let host = match host.parse::<IpAddr>() {
            Ok(ip) => ip.to_canonical().to_string(),
            Err(_) if host == "localhost" => "127.0.0.1".to_owned(),
            Err(_) => host,
        };
        Some(Socket::Network(host, port))
    }

    /// Returns the port of an address that has none. In other systems that names only a host.
    fn default_port(&self, node: &Node) -> Option<u16> {
        match (software(self.name()), self.family()) {
            ("nginx", _) => Some(80),
            // HAProxy then uses the client's port, which is the same for all servers.
            ("haproxy", _) => node.address.as_ref().map(|_| 0),
            (_, Some(Family::Memcached)) => Some(11_211),
            (_, Some(Family::Graphite)) => Some(2_003),
            _ => None,
        }
    }
}
