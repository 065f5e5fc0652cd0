//! Detects the input format from keywords that are unique to one system.

use super::strip_bom;
use super::text::without_terminal_noise;

/// A supported input format. See [`Self::detect`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// twemproxy YAML, parsed by [`twemproxy_pools`](super::twemproxy_pools).
    Twemproxy,
    /// nginx configuration, parsed by [`nginx_upstreams`](super::nginx_upstreams).
    Nginx,
    /// HAProxy configuration, parsed by [`haproxy_backends`](super::haproxy_backends).
    Haproxy,
    /// `CLUSTER NODES` output, parsed by [`redis_nodes`](super::redis_nodes).
    RedisNodes,
    /// `CLUSTER SHARDS` output, parsed by [`redis_groups`](super::redis_groups).
    RedisGroups,
    /// `nodetool ring` output, parsed by [`cassandra_ring`](super::cassandra_ring).
    Cassandra,
    /// `nodetool describering` output, parsed by [`cassandra_ranges`](super::cassandra_ranges).
    CassandraRanges,
}

impl Format {
    /// All supported formats.
    pub const ALL: [Self; 7] = [
        Self::Twemproxy,
        Self::Nginx,
        Self::Haproxy,
        Self::RedisNodes,
        Self::RedisGroups,
        Self::Cassandra,
        Self::CassandraRanges,
    ];

    /// Guesses the format of `text` without validating it. Returns `None` if no format matches.
    /// O(length).
    ///
    /// ```
    /// # use ringlab_plan as ringlab;
    /// use ringlab::placement::import::Format;
    ///
    /// let text = "upstream cache {\n  hash $uri consistent;\n  server a:80;\n}\n";
    /// assert_eq!(Format::detect(text), Some(Format::Nginx));
    /// assert_eq!(Format::detect("what is this"), None);
    /// ```
    #[must_use]
    pub fn detect(text: &str) -> Option<Self> {
        without_terminal_noise(strip_bom(text))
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
