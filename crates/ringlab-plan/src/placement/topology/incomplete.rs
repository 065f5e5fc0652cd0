//! What the description of a new node leaves open, although it decides which keys the node gets.

use std::net::IpAddr;

use super::router::{NginxMethod, Proxy};
use super::server_line::without_markup;
use super::{Node, Topology};
use crate::placement::registry::Family;

impl Topology {
    /// Returns what `description` lacks, and the same description with placeholders for that.
    #[doc(hidden)]
    #[must_use]
    pub fn complete_node(&self, description: &str) -> Option<(String, String)> {
        let line = without_markup(description);
        if self.read_server_line(line).is_some() {
            return None;
        }
        let node = self.described_node(description).ok()?;
        if let Some(problem) = self.missing_port(&node) {
            let completed = format!("{}:PORT", bare_host(&node));
            return Some((problem, line.replacen(node.endpoint(), &completed, 1)));
        }
        let missing = self.router.missing(&node, &self.nodes);
        let attributes = Vec::from_iter(missing.iter().map(|&(attribute, _)| attribute));
        let template = format!("{line} {}", attributes.join(" "));
        Some((self.missing_attributes(&node)?, template))
    }

    pub(super) fn missing_attributes(&self, node: &Node) -> Option<String> {
        let missing = self.router.missing(node, &self.nodes).into_iter();
        let missing = Vec::from_iter(missing.map(|(name, hint)| format!("{name} ({hint})")));
        (!missing.is_empty()).then(|| format!("{:?} needs {}", node.name, missing.join(" and ")))
    }

    /// Asks for the port if every other server has one, and it would be hashed.
    pub(super) fn missing_port(&self, node: &Node) -> Option<String> {
        let port = |node: &Node| node.host_and_port().1;
        let is_named = |node: &Node| !node.endpoint().starts_with(&node.name);
        let host = node.endpoint();
        let is_hashed = match (self.proxy(), self.family()) {
            (Some(Proxy::Haproxy(_)), _) | (_, Some(Family::Graphite | Family::Kafka)) => false,
            (Some(Proxy::Nginx(nginx)), _) => nginx.method == NginxMethod::Consistent,
            _ if self.slots().is_some() || !node.tokens.is_empty() => false,
            // Among servers that have names, a word is one more name.
            _ => host.parse::<IpAddr>().is_ok() || !self.nodes.iter().all(is_named),
        };
        let is_socket = host.contains('/');
        // Naming a node, even after its host, says what is hashed.
        let has_name = is_named(node) || self.proxy().is_none() && node.address.is_some();
        let ports: Option<Vec<_>> = self.nodes.iter().map(port).collect();
        let usual = *ports?.last()?;
        let has_addresses = self.proxy().is_some() || !self.nodes.iter().any(is_named);
        (is_hashed && has_addresses && !is_socket && !has_name && port(node).is_none()).then(|| {
            format!(
                "{host:?} has no valid port, although the other servers have one and it decides which \
                 keys a server gets: write it as in {}:{usual}", bare_host(node)
            )
        })
    }
}

/// Returns the address of a node that has no valid port, without any invalid one.
fn bare_host(node: &Node) -> &str {
    match node.endpoint().split_once(':') {
        Some((host, port)) if !port.contains(':') => host,
        _ => node.endpoint(),
    }
}
