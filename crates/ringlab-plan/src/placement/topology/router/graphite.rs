//! A cluster of carbon-relay or carbon-c-relay, with its replication settings.

mod rules;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use ringlab_core::ring::REPLICAS_MAX;

use self::rules::Rules;
pub(crate) use self::rules::{Action, Rule};
use super::super::{
    Edit, Failover, Hashed, KeyKind, Node, Profile, RangeLayout, Unhashed, invalid,
};
use super::{Altered, Built, Router, Settings, require_active};
use crate::placement::Continuum;
use crate::placement::registry::{Descriptor, Family};
use crate::placement::system::graphite::{Destination, JumpBuckets, Relay};

#[derive(Clone)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) struct Graphite {
    pub(crate) relay: Relay,
    /// Whether carbon-c-relay uses `jump_fnv1a_ch` instead of a ring.
    pub(crate) is_jump: bool,
    /// `None` for a plain list of nodes, which does not say.
    pub(crate) replicas: Option<usize>,
    /// Whether a host gets at most one copy, however many instances it has.
    pub(crate) is_diverse: bool,
    /// The rules of carbon-c-relay that decide what reaches the cluster. Empty if everything does.
    pub(crate) rules: Vec<Rule>,
}

impl Graphite {
    /// Starts a random key that stands for the hash space. No metric can have a zero byte, so such
    /// a key is hashed as it is, whatever the rules.
    pub(crate) const RANDOM_KEY_PREFIX: &str = "\0";

    pub(crate) const fn of(relay: Relay) -> Self {
        Self {
            relay,
            is_jump: false,
            replicas: None,
            is_diverse: false,
            rules: Vec::new(),
        }
    }

    pub(super) fn new(descriptor: Descriptor) -> Self {
        Self::of(Relay {
            is_c_relay: descriptor.name().starts_with("c-relay-"),
            is_fnv1a: descriptor.name().ends_with("fnv1a_ch"),
        })
    }

    pub(crate) fn build(self, nodes: &[Node]) -> Built {
        require_active("Graphite", nodes)?;
        if !(1..=REPLICAS_MAX).contains(&self.replicas.unwrap_or(1)) {
            return Err(invalid(format!("expected 1 to {REPLICAS_MAX} replicas")));
        }
        let weighted: Vec<_> = nodes.iter().map(Node::weighted).collect::<Result<_, _>>()?;
        let lookup = if self.is_jump {
            Lookup::Jump(JumpBuckets::new(&weighted)?)
        } else {
            Lookup::Ring(self.relay.ring(&weighted)?)
        };
        let mut notes = Vec::new();
        match same_host_and_instance(nodes) {
            Some(clash) if !self.relay.is_c_relay => {
                return Err(invalid(format!(
                    "{clash}, and carbon-relay then does not start: give each its own instance, \
                     as in HOST:PORT:INSTANCE"
                )));
            }
            Some(clash) if !self.relay.is_fnv1a => notes.push(format!(
                "{clash}, so carbon_ch gives them the same points; give each its own instance."
            )),
            _ => {}
        }
        let host = |node: &Node| Destination::new(&node.name).host.to_owned();
        Ok(Arc::new(Cluster {
            rules: Rules::new(&self.rules).map_err(invalid)?,
            settings: self,
            lookup,
            hosts: nodes.iter().map(host).collect(),
            notes,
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

    /// Returns what carbon knows a destination by: its host and instance, but not its port.
    pub(crate) fn identity(name: &str) -> String {
        let Destination { host, instance, .. } = Destination::new(name);
        format!("{host}={}", instance.unwrap_or_default())
    }
}

/// Describes the first two destinations that carbon cannot tell apart.
fn same_host_and_instance(nodes: &[Node]) -> Option<String> {
    let mut seen = BTreeMap::new();
    nodes.iter().find_map(|Node { name, .. }| {
        let earlier = seen.insert(Graphite::identity(name), name)?;
        Some(format!(
            "{earlier} and {name} have the same host and instance"
        ))
    })
}

struct Cluster {
    settings: Graphite,
    rules: Rules,
    lookup: Lookup,
    hosts: Vec<String>,
    notes: Vec<String>,
}

enum Lookup {
    Ring(Continuum),
    Jump(JumpBuckets),
}

impl Cluster {
    /// Returns the bytes that are hashed, unless the metric does not reach this cluster.
    fn route<'a>(&self, key: &'a [u8]) -> Option<Cow<'a, [u8]>> {
        if !self.settings.relay.is_c_relay
            || key.starts_with(Graphite::RANDOM_KEY_PREFIX.as_bytes())
        {
            return Some(key.into());
        }
        Some(match self.rules.route(key)? {
            Cow::Borrowed(name) => name.as_bytes().into(),
            Cow::Owned(name) => name.into_bytes().into(),
        })
    }

    const fn continuum(&self) -> Option<&Continuum> {
        match &self.lookup {
            Lookup::Ring(ring) => Some(ring),
            Lookup::Jump(_) => None,
        }
    }

    /// Lists owners on distinct hosts.
    fn diverse(&self, ring: &Continuum, name: &[u8], nodes: &mut [usize]) -> usize {
        let mut found = 0;
        for node in ring.owners_from(ring.hash(name)) {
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
}

impl Router for Cluster {
    fn name(&self) -> &'static str {
        match self.settings.relay {
            _ if self.settings.is_jump => "c-relay-jump_fnv1a_ch",
            Relay::CARBON => "carbon_ch",
            Relay::FNV1A => "fnv1a_ch",
            Relay::C_CARBON => "c-relay-carbon_ch",
            Relay::C_FNV1A => "c-relay-fnv1a_ch",
        }
    }

    fn description(&self) -> String {
        let Some(replicas) = self.settings.replicas else {
            return self.name().to_owned();
        };
        let program = if self.settings.relay.is_c_relay {
            "carbon-c-relay"
        } else {
            "carbon-relay"
        };
        format!(
            "{program} ({}, replication {replicas})",
            self.name().trim_start_matches("c-relay-")
        )
    }

    fn algorithm(&self) -> Option<Descriptor> {
        self.name().parse().ok()
    }

    fn family(&self) -> Option<Family> {
        Some(Family::Graphite)
    }

    fn profile(&self) -> Profile {
        Profile::WITHOUT_QUORUMS
    }

    fn settings(&self) -> Option<Settings> {
        Some(Settings::Graphite(self.settings.clone()))
    }

    fn notes(&self) -> Vec<String> {
        self.notes.clone()
    }

    fn failover(&self) -> Failover {
        match self.settings.replicas {
            None | Some(1) => Failover::Unavailable,
            _ => Failover::Replicas,
        }
    }

    fn replicas(&self) -> Option<usize> {
        self.settings.replicas
    }

    fn hashed(&self) -> Hashed {
        Hashed::of_kind(KeyKind::Metric, "the metric's name")
    }

    fn unhashed(&self, key: &[u8]) -> Option<Unhashed> {
        self.route(key).is_none().then_some(Unhashed::Unrouted)
    }

    fn altered(&self, key: &[u8]) -> Option<Altered> {
        Altered::new(
            key,
            self.route(key)?,
            "A running carbon-c-relay cuts off tags, cleanses names and applies its rewrite rules. \
             Its -t mode does only the last, and its -c flag allows more characters",
        )
    }

    fn owner(&self, key: &[u8]) -> Option<usize> {
        let mut first = [0];
        (self.preference(key, &mut first) > 0).then_some(first[0])
    }

    fn preference(&self, key: &[u8], nodes: &mut [usize]) -> usize {
        self.route(key).map_or(0, |name| match &self.lookup {
            Lookup::Jump(buckets) => buckets.first(&name, nodes),
            Lookup::Ring(ring) if self.settings.is_diverse => self.diverse(ring, &name, nodes),
            Lookup::Ring(ring) => ring.first(ring.hash(&name), nodes),
        })
    }

    /// The ring uses half of the scale, to leave room for the points that collisions move.
    fn layout(&self) -> Option<RangeLayout> {
        let ring = self.continuum()?;
        let ends = ring.range_ends().map(|end| end.saturating_mul(2));
        Some(RangeLayout::ring(ends, |end| ring.owner(end / 2)))
    }

    fn position(&self, key: &[u8]) -> Option<u64> {
        Some(2 * self.continuum()?.hash(&self.route(key)?))
    }

    fn rebuilt(&self, nodes: &[Node], _: &[Edit]) -> Built {
        self.settings.clone().build(nodes)
    }

    fn parse_node(&self, description: &str) -> Result<Node, String> {
        // A plain list keeps its names as they are written.
        if self.settings.replicas.is_none() {
            return Node::parse(description, 1.0);
        }
        let (destination, rest) = description
            .trim()
            .split_once(' ')
            .unwrap_or((description.trim(), ""));
        Node::parse(&format!("{} {rest}", Graphite::node_name(destination)), 1.0)
    }
}
