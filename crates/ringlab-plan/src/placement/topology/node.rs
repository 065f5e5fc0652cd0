//! The nodes of a topology, and the one-line syntax that describes one.

use std::net::{IpAddr, Ipv6Addr};

use ringlab_core::ring::{NodeName, NodeSpec, Zone};

use super::{Brokers, invalid};
use crate::placement::{PlacementError, WeightedNode};

/// The most names that an error message lists.
const LISTED_MAX: usize = 12;

/// A server in a [`Topology`](super::Topology).
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Node {
    /// The unique name by which the system knows the node.
    pub name: String,
    /// The address, if the configuration gives one besides the name.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "Option::is_none")
    )]
    pub address: Option<String>,
    /// The weight in the configuration's units. Redis masters have 1 and replicas 0. For Cassandra
    /// it is the number of tokens.
    pub weight: f64,
    /// The availability zone or rack.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "Option::is_none")
    )]
    pub zone: Option<String>,
    /// The Cassandra datacenter, or the Envoy region.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "Option::is_none")
    )]
    pub datacenter: Option<String>,
    /// When the node serves keys.
    pub role: Role,
    /// Whether the node is configured but out of service.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "std::ops::Not::not")
    )]
    pub is_down: bool,
    /// Whether the cluster reported the node as failed. It keeps its keys, but is not a live copy.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "std::ops::Not::not")
    )]
    pub has_failed: bool,
    /// Whether this is a Redis replica that never takes over from its master by itself.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "std::ops::Not::not")
    )]
    pub no_failover: bool,
    /// An explicit HAProxy server id, or a Redis node id.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "Option::is_none")
    )]
    pub id: Option<String>,
    /// The Cassandra tokens.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "Vec::is_empty")
    )]
    pub tokens: Vec<i128>,
    /// The brokers of a Kafka partition, if they are known.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "Option::is_none")
    )]
    pub brokers: Option<Box<Brokers>>,
    /// Whether the address is a DNS name of which the node gets a record of its own.
    #[cfg_attr(
        feature = "serde",
        serde(default, skip_serializing_if = "std::ops::Not::not")
    )]
    pub(crate) is_discovered: bool,
}

/// When a [`Node`] serves keys.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub enum Role {
    /// The node owns keys.
    Active,
    /// The node serves only when every active node is down.
    Backup,
    /// The node copies a Redis master.
    Replica {
        /// The master's name.
        of: String,
    },
}

/// The weights with which a node owns keys: multiples of `step` from `min` to `max`.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct WeightRange {
    /// The smallest positive weight.
    pub min: f64,
    /// The largest weight.
    pub max: f64,
    /// The smallest difference between two weights.
    pub step: f64,
}

impl WeightRange {
    /// For systems that have no practical limit of their own.
    pub(crate) const WHOLE: Self = Self::whole_up_to(i32::MAX as u32);

    pub(crate) const fn whole_up_to(max: u32) -> Self {
        Self {
            min: 1.0,
            max: max as f64,
            step: 1.0,
        }
    }
}

impl Node {
    /// Creates an active node with weight 1.
    #[must_use]
    pub fn new(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            address: None,
            weight: 1.0,
            zone: None,
            datacenter: None,
            role: Role::Active,
            is_down: false,
            has_failed: false,
            no_failover: false,
            id: None,
            tokens: Vec::new(),
            brokers: None,
            is_discovered: false,
        }
    }

    /// Sets the weight.
    #[must_use]
    pub fn with_weight(self, weight: f64) -> Self {
        Self { weight, ..self }
    }

    /// Sets the zone. An empty name means none.
    #[must_use]
    pub fn with_zone(self, zone: impl Into<String>) -> Self {
        let zone = Some(zone.into()).filter(|zone| !zone.is_empty());
        Self { zone, ..self }
    }

    /// Returns whether the node is active and up, with a positive weight.
    #[must_use]
    pub fn is_serving(&self) -> bool {
        self.role == Role::Active && !self.is_down && self.weight > 0.0
    }

    /// Returns whether the node is neither out of service nor reported as failed.
    pub(crate) const fn is_live(&self) -> bool {
        !self.is_down && !self.has_failed
    }

    /// Returns whether the node is a backup that could take over.
    pub(crate) fn is_standing_by(&self) -> bool {
        self.role == Role::Backup && !self.is_down && self.weight > 0.0
    }

    pub(super) fn is_replica_of(&self, master: &str) -> bool {
        matches!(&self.role, Role::Replica { of } if of == master)
    }

    pub(crate) fn endpoint(&self) -> &str {
        self.address.as_deref().unwrap_or(&self.name)
    }

    /// Returns the machine that the node runs on: its address without any port or instance.
    pub(crate) fn host(&self) -> &str {
        if self.is_discovered {
            &self.name
        } else {
            self.host_and_port().0
        }
    }

    pub(super) fn host_and_port(&self) -> (&str, Option<u16>) {
        let endpoint = self.endpoint();
        let is_ipv6 = |text: &str| text.parse::<Ipv6Addr>().is_ok();
        // An instance, a weight or a database may follow.
        let port_of = |rest: &str| rest.split([':', '=', '/']).next()?.parse::<u16>().ok();
        if let Some((host, rest)) = endpoint
            .strip_prefix('[')
            .and_then(|rest| rest.split_once(']'))
        {
            return (host, rest.strip_prefix(':').and_then(port_of));
        }
        // Redis and HAProxy write an IPv6 address and its port without brackets.
        if let Some((host, port)) = endpoint.rsplit_once(':').filter(|(host, _)| is_ipv6(host)) {
            let port = port_of(port);
            let has_port = !is_ipv6(endpoint) || port.is_some_and(|port| port > 1_023);
            return if has_port {
                (host, port)
            } else {
                (endpoint, None)
            };
        }
        let parts = endpoint.split_once(':').filter(|_| !is_ipv6(endpoint));
        let parts = parts.and_then(|(host, rest)| {
            let port = port_of(rest)?;
            // `shard:1` is a name.
            let is_address = self.address.is_some() || host.contains('.') || port >= 80;
            (is_address && !host.is_empty()).then_some((host, Some(port)))
        });
        parts.unwrap_or((endpoint, None))
    }

    /// Validates the node and converts it, rounding the weight up.
    pub(crate) fn rounded(&self) -> Result<WeightedNode, PlacementError> {
        let mut node = WeightedNode::named(&self.name)?;
        for label in self.zone.iter().chain(&self.datacenter) {
            label.parse::<Zone>()?;
        }
        for alias in self.address.iter().chain(&self.id) {
            alias.parse::<NodeName>()?;
        }
        if !(0.0..=u32::MAX.into()).contains(&self.weight) {
            return Err(self.bad_weight("a number from 0 to 4294967295"));
        }
        if !matches!(self.role, Role::Replica { .. }) {
            node.weight = self.weight.ceil() as u32;
        }
        node.id = self.id.as_ref().and_then(|id| id.parse().ok());
        Ok(node)
    }

    /// Returns the attribute for which [`Self::rounded`] fails, if it does.
    pub(crate) fn invalid_attribute(&self) -> Option<&'static str> {
        self.rounded().err()?;
        let is_bad_label = |it: &Option<String>| it.iter().any(|it| it.parse::<Zone>().is_err());
        let is_bad_alias =
            |it: &Option<String>| it.iter().any(|it| it.parse::<NodeName>().is_err());
        let checks = [
            ("name", WeightedNode::named(&self.name).is_err()),
            ("zone", is_bad_label(&self.zone)),
            ("datacenter", is_bad_label(&self.datacenter)),
            ("address", is_bad_alias(&self.address)),
            ("id", is_bad_alias(&self.id)),
        ];
        let failed = checks.into_iter().find(|&(_, is_invalid)| is_invalid);
        Some(failed.map_or("weight", |(attribute, _)| attribute))
    }

    /// Converts the node for a system whose weights are integers.
    pub(super) fn weighted(&self) -> Result<WeightedNode, PlacementError> {
        if self.weight.fract() != 0.0 {
            return Err(self.bad_weight("a whole number; scale all weights up for finer steps"));
        }
        self.rounded()
    }

    fn bad_weight(&self, expected: &str) -> PlacementError {
        invalid(format!(
            "{:?} has weight {}: expected {expected}",
            self.name, self.weight
        ))
    }

    /// Parses `name [address] [weight [zone]] [attribute=value]...`, separated by spaces or commas.
    pub(crate) fn parse(line: &str, default_weight: f64) -> Result<Self, String> {
        Self::parse_words(Self::words(line), default_weight, |_| {})
    }

    /// Splits the description that [`Self::parse`] takes.
    pub(crate) fn words(line: &str) -> impl Iterator<Item = &str> {
        let is_separator = |character: char| character.is_whitespace() || character == ',';
        line.split(is_separator).filter(|word| !word.is_empty())
    }

    /// Like [`Self::parse`]. It calls `on_attribute` with each attribute's canonical name, before it
    /// takes the next word. An error is about the last word that it took.
    pub(crate) fn parse_words<'a>(
        mut words: impl Iterator<Item = &'a str>,
        default_weight: f64,
        mut on_attribute: impl FnMut(&str),
    ) -> Result<Self, String> {
        let name = words.next().filter(|name| !name.contains('='));
        let mut node = Self::new(name.ok_or("expected a node's name or address first")?);
        on_attribute("name");
        node.weight = default_weight;
        let (mut previous, mut seen) = ("", Vec::new());
        while let Some(word) = words.next() {
            let (attribute, value) = match (word.split_once('='), previous) {
                (Some(pair), _) => pair,
                _ if matches!(word, "weight" | "id") => (word, words.next().unwrap_or_default()),
                _ if matches!(word, "backup" | "down" | "disabled") => ("state", word),
                (_, "tokens") => ("tokens", word),
                (_, "" | "address") if word.parse::<f64>().is_ok() => ("weight", word),
                (_, "" | "weight")
                    if is_address(node.endpoint()) && is_address(word) && word != node.name =>
                {
                    return Err(format!(
                        "{:?} and {word:?} are both addresses: give one node at a time",
                        node.endpoint()
                    ));
                }
                (_, "") if word.contains(':') => ("address", word),
                (_, "") if node.name.contains(':') => ("name", word),
                // A number here would be the second half of a weight with a decimal comma.
                (_, "weight") if word.parse::<f64>().is_err() => ("zone", word),
                _ => {
                    return Err(format!(
                        "expected weight=NUMBER or zone=NAME, found {word:?}"
                    ));
                }
            };
            let attribute = Self::canonical(attribute);
            if seen.contains(&attribute) && !matches!(attribute, "tokens" | "state") {
                return Err(format!("{attribute} is given twice: keep one"));
            }
            seen.push(attribute);
            node.set(attribute, value)?;
            on_attribute(attribute);
            previous = attribute;
        }
        Ok(node)
    }

    /// The names that [`Self::set`] accepts.
    pub(crate) const ATTRIBUTES: &[&str] = &[
        "name",
        "node",
        "address",
        "host",
        "hostname",
        "server",
        "ip",
        "weight",
        "zone",
        "rack",
        "az",
        "datacenter",
        "dc",
        "id",
        "token",
        "tokens",
        "replica-of",
        "state",
    ];

    pub(crate) fn canonical(attribute: &str) -> &str {
        match attribute {
            "node" => "name",
            "host" | "hostname" | "server" | "ip" => "address",
            "rack" | "az" => "zone",
            "dc" => "datacenter",
            "token" => "tokens",
            other => other,
        }
    }

    /// Sets an attribute by name.
    pub(crate) fn set(&mut self, attribute: &str, value: &str) -> Result<(), String> {
        let text = Some(value.to_owned()).filter(|text| !text.is_empty());
        let expected = |what: &str| format!("expected {what} for {attribute}, found {value:?}");
        match Self::canonical(attribute) {
            "name" => {
                let address = std::mem::replace(&mut self.name, value.to_owned());
                if !address.is_empty() {
                    self.address.get_or_insert(address);
                }
            }
            "address" => self.address = text,
            "weight" => self.weight = value.parse().map_err(|_| expected("a number"))?,
            "zone" => self.zone = text,
            "datacenter" => self.datacenter = text,
            "id" => self.id = text,
            "tokens" => self
                .tokens
                .push(value.parse().map_err(|_| expected("an integer"))?),
            "replica-of" => {
                self.role = Role::Replica {
                    of: value.to_owned(),
                }
            }
            "state" => match value {
                "up" => self.is_down = false,
                "down" | "disabled" => self.is_down = true,
                "backup" => self.role = Role::Backup,
                _ => return Err(expected("up, down or backup")),
            },
            _ => {
                return Err(format!(
                    "unknown node attribute {attribute:?}: expected name, address, weight, zone, \
                     state, id, dc, rack, tokens or replica-of"
                ));
            }
        }
        Ok(())
    }
}

/// Returns whether `word` is an IP address or has a port.
fn is_address(word: &str) -> bool {
    let has_port = word
        .split(':')
        .skip(1)
        .any(|port| port.parse::<u16>().is_ok());
    has_port || word.parse::<IpAddr>().is_ok()
}

impl From<&WeightedNode> for Node {
    fn from(node: &WeightedNode) -> Self {
        Self {
            id: node.id.map(|id| id.to_string()),
            ..Self::new(node.name.as_str()).with_weight(node.weight.into())
        }
    }
}

impl From<&NodeSpec> for Node {
    fn from(node: &NodeSpec) -> Self {
        Self::new(node.name.as_str())
            .with_weight(f64::from(node.weight.thousandths()) / 1_000.0)
            .with_zone(node.zone.as_str())
    }
}

/// Finds a node by its name, or else by an alias that only it has.
pub(super) fn find(nodes: &[Node], name: &str) -> Result<usize, PlacementError> {
    if let Some(index) = nodes.iter().position(|node| node.name == name) {
        return Ok(index);
    }
    let has_alias = |node: &Node| {
        let host = node.endpoint().rsplit_once(':').map(|(host, _)| host);
        [Some(node.endpoint()), host, node.id.as_deref()].contains(&Some(name))
    };
    let matches: Vec<usize> = (0..nodes.len())
        .filter(|&index| has_alias(&nodes[index]))
        .collect();
    match matches[..] {
        [index] => Ok(index),
        [] => {
            let known = list(nodes.iter().map(|node| &node.name));
            Err(invalid(format!(
                "no node is named {name:?}; the nodes are: {known}"
            )))
        }
        _ => {
            let known = list(matches.iter().map(|&index| &nodes[index].name));
            Err(invalid(format!(
                "{name:?} matches several nodes; choose one of: {known}"
            )))
        }
    }
}

/// Joins names for a message, abbreviating a long list.
pub(crate) fn list(names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let mut names = names
        .into_iter()
        .map(|name| name.as_ref().escape_debug().to_string());
    let shown = names
        .by_ref()
        .take(LISTED_MAX)
        .collect::<Vec<_>>()
        .join(", ");
    match names.count() {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}
