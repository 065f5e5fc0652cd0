//! The addresses at which the nodes of a cluster may be reached.
//!
//! `CLUSTER NODES` gives each node's IP address and hostname, but not which of them clients should use.
//! A redirect shows that, and unlike `CLUSTER SLOTS`, it needs no further permission.

use super::endpoint::Address;
use super::topology::Node;

/// What a cluster that prefers hostnames gives as the host of a node that has none.
const NO_HOSTNAME: &str = "?";

/// A node's entry in `CLUSTER NODES`, which has the form `ip:port@bus-port[,hostname[,...]]`.
#[derive(Clone, Debug, Default)]
pub(super) struct Announcement {
    ip: String,
    hostname: Option<String>,
    port: u16,
}

/// A cluster's `cluster-preferred-endpoint-type`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum EndpointType {
    Ip,
    Hostname,
    /// Clients use the host that they already have, with each node's port.
    UnknownEndpoint,
}

/// What decides a node's addresses, besides its announcement.
pub(super) struct Addressing<'a> {
    /// `None` until the cluster has redirected a command.
    pub(super) preferred: Option<EndpointType>,
    pub(super) uses_tls: bool,
    /// The address at which a node has described the cluster.
    pub(super) source: &'a Address,
    /// The host and port of the configured Valkey URL.
    pub(super) seed: &'a Address,
}

impl Announcement {
    pub(super) fn parse(field: &str) -> Option<Self> {
        let mut parts = field.split(',');
        let Address { host: ip, port } = Address::parse(parts.next()?.split('@').next()?)?;
        let hostname = parts.next().filter(|name| !name.is_empty());
        Some(Self {
            ip,
            hostname: hostname.map(str::to_owned),
            port,
        })
    }

    pub(super) fn ip_address(&self) -> Address {
        self.with_host(&self.ip)
    }

    fn named_address(&self) -> Option<Address> {
        Some(self.with_host(self.hostname.as_ref()?))
    }

    fn with_host(&self, host: &str) -> Address {
        Address {
            host: host.to_owned(),
            port: self.port,
        }
    }

    fn has_hostname(&self, host: &str) -> bool {
        self.hostname.as_deref() == Some(host)
    }
}

impl EndpointType {
    /// Infers the type from the `target` of a redirect to one of `nodes`.
    pub(super) fn of_redirect(target: &str, nodes: &[Node]) -> Option<Self> {
        let host = &*Address::parse(target)?.host;
        let is_hostname = nodes.iter().any(|node| node.announced.has_hostname(host));
        Some(match host {
            "" => Self::UnknownEndpoint,
            _ if is_hostname || host == NO_HOSTNAME => Self::Hostname,
            _ => Self::Ip,
        })
    }
}

impl Addressing<'_> {
    /// Returns the addresses to try for `node`, which is one of `nodes`, best first.
    pub(super) fn candidates(&self, node: &Node, nodes: &[Node]) -> Vec<Address> {
        let is_other_primary = |other: &&Node| other.id != node.id && !other.slots.is_empty();
        let other_primaries = || nodes.iter().filter(is_other_primary);
        // Nodes may share a name or the URL's host. If they also share the port, that address could
        // lead to any of them.
        let own = |address_of: &dyn Fn(&Announcement) -> Option<Address>| {
            let address = address_of(&node.announced);
            let is_shared = other_primaries().any(|other| address_of(&other.announced) == address);
            if is_shared { None } else { address }
        };
        let ip = Some(node.announced.ip_address());
        let name = own(&Announcement::named_address);
        let mut candidates = match self.preferred {
            // A certificate is more likely to cover the name than the IP address.
            _ if self.uses_tls => vec![name, ip],
            Some(EndpointType::Hostname) => vec![name, ip],
            Some(EndpointType::Ip | EndpointType::UnknownEndpoint) => vec![ip],
            None => vec![ip, name],
        };
        if self.preferred == Some(EndpointType::UnknownEndpoint) {
            candidates.push(own(&|announced| Some(announced.with_host(&self.seed.host))));
        }
        // The only primary redirects nothing, so it cannot show what the cluster prefers.
        if node.is_source && other_primaries().next().is_none() {
            candidates.push(Some(self.source.clone()));
        }
        candidates.into_iter().flatten().collect()
    }
}

/// Returns the address to dial for the `target` of a redirect that came from `sender`, or `None` if
/// the target does not tell which of the `nodes` it means.
pub(super) fn resolve(target: &str, sender: &Address, nodes: &[Node]) -> Option<Address> {
    let target = Address::parse(target)?;
    let (host, port) = (target.host.as_str(), target.port);
    let on_port = || nodes.iter().filter(|node| node.announced.port == port);
    let address_on = |host: &str| Address {
        host: host.to_owned(),
        port,
    };
    if !host.is_empty() && host != NO_HOSTNAME {
        let is_meant =
            |node: &&Node| node.announced.ip == host || node.announced.has_hostname(host);
        // A replaced primary may still have the same name as its successor.
        let node = on_port().filter(is_meant).max_by_key(|it| it.slot_count());
        return Some(node.map_or_else(|| address_on(host), |node| node.address.clone()));
    }
    let beside_sender = host.is_empty().then(|| address_on(&sender.host));
    let Some(first) = on_port().next() else {
        return beside_sender;
    };
    if on_port().all(|node| node.address == first.address) {
        return Some(first.address.clone());
    }
    let is_other_node =
        |address: &Address| address != sender && on_port().any(|node| node.address == *address);
    beside_sender.filter(is_other_node)
}

/// Fills in `host` on the line of `CLUSTER NODES` in which a node describes itself, if that has no IP
/// address. A node learns its own only from its first peer.
pub(super) fn with_own_host(line: &str, host: &str) -> String {
    match Node::parse(line) {
        Some(node) if node.is_source && node.announced.ip.is_empty() => {
            line.replacen(' ', &format!(" {host}"), 1)
        }
        _ => line.to_owned(),
    }
}

#[cfg(test)]
mod tests;
