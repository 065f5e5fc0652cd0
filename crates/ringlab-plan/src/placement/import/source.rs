//! The systems whose files can be imported, and how to recognise them.

use std::fmt;
use std::str::FromStr;

use super::{Format, graphite, node_list, redis};
use crate::placement::PlacementError;

/// The system that a configuration file or command output comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Source {
    /// twemproxy (nutcracker) YAML.
    Twemproxy,
    /// An nginx configuration.
    Nginx,
    /// An HAProxy configuration.
    Haproxy,
    /// An Envoy configuration in YAML or JSON.
    Envoy,
    /// The slot assignment of a Redis or Valkey cluster.
    Redis,
    /// The output of `nodetool ring` or `nodetool describering`.
    Cassandra,
    /// A list of nodes as lines, CSV, JSON or YAML.
    Nodes,
    /// A configuration of carbon-relay or carbon-c-relay.
    Graphite,
    /// The output of `kafka-topics --describe` or `kcat -L`.
    Kafka,
}

impl Source {
    /// All sources.
    pub const ALL: &[Self] = &[
        Self::Twemproxy,
        Self::Nginx,
        Self::Haproxy,
        Self::Envoy,
        Self::Redis,
        Self::Cassandra,
        Self::Kafka,
        Self::Graphite,
        Self::Nodes,
    ];

    /// Returns the lowercase name that [`FromStr`] accepts.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Twemproxy => "twemproxy",
            Self::Nginx => "nginx",
            Self::Haproxy => "haproxy",
            Self::Envoy => "envoy",
            Self::Redis => "redis",
            Self::Cassandra => "cassandra",
            Self::Kafka => "kafka",
            Self::Graphite => "graphite",
            Self::Nodes => "nodes",
        }
    }

    pub(crate) fn names() -> String {
        let names: Vec<_> = Self::ALL.iter().map(|source| source.name()).collect();
        names.join(", ")
    }

    /// Recognizes the systems that [`Format`] does not name.
    pub(super) fn detect_by_markers(text: &str) -> Option<Self> {
        if has_any(
            text,
            &[
                "lb_policy",
                "lb_endpoints",
                "lbPolicy",
                "lbEndpoints",
                "static_resources",
                "type.googleapis.com/envoy.",
            ],
        ) {
            Some(Self::Envoy)
        } else if has_any(text, &["PartitionCount:", "Partition: "]) && has_any(text, &["Topic:"])
            || has_any(text, &[", isrs:", "\"isrs\""])
        {
            Some(Self::Kafka)
        } else {
            graphite::matches(text).then_some(Self::Graphite)
        }
    }

    /// Guesses the source without validating the text.
    pub(crate) fn detect(text: &str) -> Option<Self> {
        let has_any = |markers: &[&str]| has_any(text, markers);
        if let Some(source) = Self::detect_by_markers(text) {
            return Some(source);
        }
        if redis::is_other_form(text) {
            return Some(Self::Redis);
        }
        if node_list::is_spreadsheet(text) {
            return Some(Self::Nodes);
        }
        Some(match Format::detect(text) {
            Some(Format::Twemproxy) => Self::Twemproxy,
            Some(Format::Nginx) => Self::Nginx,
            Some(Format::Haproxy) => Self::Haproxy,
            Some(Format::Cassandra | Format::CassandraRanges) => Self::Cassandra,
            // A node list in JSON starts with a bracket too.
            Some(Format::RedisGroups) if node_list::is_json_list(text) => Self::Nodes,
            Some(Format::RedisNodes | Format::RedisGroups) => Self::Redis,
            // Excerpts and one-line files lack the lines that `Format` looks for.
            None if has_any(&["upstream ", "proxy_pass ", "http {", " consistent;"]) => Self::Nginx,
            None if has_any(&["servers:", "listen:", "\"servers\":", "'servers':"]) => {
                Self::Twemproxy
            }
            None if has_any(&["hash-type ", "balance ", "timeout ", "maxconn "])
                || text.trim() == "global" =>
            {
                Self::Haproxy
            }
            None if has_any(&[" Normal "]) => Self::Cassandra,
            None if node_list::is_plausible(text) => Self::Nodes,
            None => return None,
        })
    }
}

fn has_any(text: &str, markers: &[&str]) -> bool {
    let mut lines = text
        .lines()
        .filter(|line| !line.trim_start().starts_with('#'));
    lines.any(|line| markers.iter().any(|marker| line.contains(marker)))
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Source {
    type Err = PlacementError;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let source = match name.to_ascii_lowercase().as_str() {
            "valkey" => Some(Self::Redis),
            "nutcracker" => Some(Self::Twemproxy),
            name => Self::ALL
                .iter()
                .copied()
                .find(|source| source.name() == name),
        };
        source.ok_or_else(|| {
            PlacementError::Topology(format!(
                "unknown system {name:?}: expected one of {}",
                Self::names()
            ))
        })
    }
}
