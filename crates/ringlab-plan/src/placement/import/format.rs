//! Detects the input format from keywords that are unique to one system.

use super::text::without_terminal_noise;

/// A supported input format. See [`Self::detect`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    /// twemproxy YAML.
    Twemproxy,
    /// nginx configuration.
    Nginx,
    /// HAProxy configuration.
    Haproxy,
    /// `CLUSTER NODES` output.
    RedisNodes,
    /// `CLUSTER SHARDS` output.
    RedisGroups,
    /// `nodetool ring` output.
    Cassandra,
    /// `nodetool describering` output.
    CassandraRanges,
}

impl Format {
    /// Guesses the format of `text` without validating it. Returns `None` if no format matches.
    pub(super) fn detect(text: &str) -> Option<Self> {
        without_terminal_noise(text)
            .lines()
            .find_map(Self::detect_line)
    }

    /// Returns the format that this line identifies, if any.
    fn detect_line(line: &str) -> Option<Self> {
        let mut words = line.split_whitespace();
        let first = words.next()?;
        let second = words.next().unwrap_or_default();
        let is_id = first.len() == 40 && first.bytes().all(|byte| byte.is_ascii_hexdigit());
        // Match Redis's `ip:port@port` but not HAProxy's `quic4@:443`.
        let is_node = |(address, _): (&str, &str)| address.contains(':');
        match first {
            _ if first.starts_with('#') => None,
            "Datacenter:" => Some(Self::Cassandra),
            "upstream" if !second.is_empty() => Some(Self::Nginx),
            // nginx also has `listen`, but ends it with a semicolon.
            "backend" | "listen" if !second.is_empty() && !line.contains(';') => {
                Some(Self::Haproxy)
            }
            "slots" | "1)" => Some(Self::RedisGroups),
            "servers:" | "distribution:" => Some(Self::Twemproxy),
            _ if first.starts_with("TokenRange") => Some(Self::CassandraRanges),
            _ if first.starts_with('[') || first.starts_with("\"slots\",") => {
                Some(Self::RedisGroups)
            }
            _ if is_id || second.split_once('@').is_some_and(is_node) => Some(Self::RedisNodes),
            _ => None,
        }
    }
}
