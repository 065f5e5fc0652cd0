//! A cluster of carbon-relay or carbon-c-relay, with its replication settings.

use std::sync::Arc;

use super::super::{Edit, Failover, Hashed, Layout, LogField, Node};
use super::{Built, Router, require_active};
use crate::placement::Continuum;
use crate::placement::registry::Descriptor;
use crate::placement::system::graphite::{Destination, Relay};

#[derive(Clone, Copy)]
pub(crate) struct Graphite {
    pub(crate) relay: Relay,
    pub(crate) replicas: usize,
    /// Whether a host gets at most one copy, however many instances it has.
    pub(crate) is_diverse: bool,
}

impl Graphite {
    pub(crate) fn build(self, nodes: &[Node]) -> Built {
        require_active("Graphite", nodes)?;
        let weighted: Vec<_> = nodes.iter().map(Node::weighted).collect::<Result<_, _>>()?;
        let host = |node: &Node| Destination::new(&node.name).host.to_owned();
        Ok(Arc::new(Cluster {
            settings: self,
            ring: self.relay.ring(&weighted)?,
            hosts: nodes.iter().map(host).collect(),
        }))
    }

    /// Rewrites carbon-c-relay's `host[:port][=instance]` as `host:port[:instance]`.
    pub(crate) fn node_name(destination: &str) -> String {
        let (address, instance) = destination.split_once('=').unwrap_or((destination, ""));
        let port = if address.contains(':') && !address.ends_with(']') {
            ""
        } else {
            ":2003"
        };
        let colon = if instance.is_empty() { "" } else { ":" };
        format!("{address}{port}{colon}{instance}")
    }
}

struct Cluster {
    settings: Graphite,
    ring: Continuum,
    hosts: Vec<String>,
}

impl Router for Cluster {
    fn name(&self) -> &'static str {
        match self.settings.relay {
            Relay::CARBON => "carbon_ch",
            Relay::FNV1A => "fnv1a_ch",
            Relay::C_CARBON => "c-relay-carbon_ch",
            Relay::C_FNV1A => "c-relay-fnv1a_ch",
        }
    }

    fn description(&self) -> String {
        let Graphite {
            relay, replicas, ..
        } = self.settings;
        let program = if relay.is_c_relay {
            "carbon-c-relay"
        } else {
            "carbon-relay"
        };
        format!(
            "{program} ({}, replication {replicas})",
            self.name().trim_start_matches("c-relay-")
        )
    }

    fn descriptor(&self) -> Option<Descriptor> {
        self.name().parse().ok()
    }

    fn failover(&self) -> Failover {
        match self.settings.replicas {
            1 => Failover::Unavailable,
            _ => Failover::Replicas,
        }
    }

    fn replicas(&self) -> Option<usize> {
        Some(self.settings.replicas)
    }

    fn hashed(&self) -> Hashed {
        Hashed::new(LogField::Uri, "the metric's name")
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        self.ring.owner(self.ring.hash(key))
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        if !self.settings.is_diverse {
            return self.ring.first(self.ring.hash(key), nodes);
        }
        let mut found = 0;
        for node in self.ring.owners_from(self.ring.hash(key)) {
            if found == nodes.len() {
                break;
            } else if nodes[..found]
                .iter()
                .all(|&other| self.hosts[other] != self.hosts[node])
            {
                nodes[found] = node;
                found += 1;
            }
        }
        found
    }

    /// The ring uses half of the scale, to leave room for the points that collisions move.
    fn layout(&self) -> Option<Layout> {
        let ends = self.ring.range_ends().map(|end| end.saturating_mul(2));
        Some(Layout::ring(ends, |end| self.ring.owner(end / 2)))
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(2 * self.ring.hash(key))
    }

    fn rebuilt(&self, nodes: &[Node], _: &[Edit]) -> Built {
        self.settings.build(nodes)
    }

    fn parse_node(&self, description: &str) -> Result<Node, String> {
        let (destination, rest) = description
            .trim()
            .split_once(' ')
            .unwrap_or((description.trim(), ""));
        Node::parse(&format!("{} {rest}", Graphite::node_name(destination)), 1.0)
    }
}
