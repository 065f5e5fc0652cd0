//! The terms and abilities in which systems differ. Reports and the dashboard read them from here.

/// How to speak of a system, and what it can do. See [`Topology::profile`](super::Topology::profile).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Profile {
    /// The noun for one of the topology's nodes. Its plural adds an "s".
    pub node: &'static str,
    /// The noun for the node that has a key.
    pub owner: &'static str,
    /// The noun for what can fail.
    pub machine: &'static str,
    /// Whether the nodes are numbered from 0, and grow only by [`Edit::Partitions`](super::Edit::Partitions).
    pub has_partitions: bool,
    /// Whether a key's data follows it to a new node.
    pub moves_data: bool,
    /// Whether a request needs a majority of a key's copies by default, instead of one.
    pub needs_majority: bool,
    /// What to plan instead, if the nodes have no weights.
    pub instead_of_weights: &'static str,
}

impl Profile {
    pub(crate) const GENERAL: Self = Self {
        node: "node",
        owner: "owner",
        machine: "node",
        has_partitions: false,
        moves_data: true,
        needs_majority: true,
        instead_of_weights: "a change of nodes or tokens",
    };

    /// Redis and Graphite.
    pub(super) const WITHOUT_QUORUMS: Self = Self {
        needs_majority: false,
        ..Self::GENERAL
    };

    pub(super) const KAFKA: Self = Self {
        node: "partition",
        owner: "partition",
        machine: "broker",
        has_partitions: true,
        moves_data: false,
        needs_majority: false,
        instead_of_weights: "more partitions",
    };
}

/// Names the software that offers a placement. Its users can switch between those with the same
/// answer by changing a setting.
pub(crate) fn software(placement: &str) -> &str {
    const WITH_VARIANTS: [&str; 6] = [
        "libmemcached",
        "twemproxy",
        "haproxy",
        "envoy",
        "uhashring",
        "c-relay",
    ];
    match placement {
        "carbon_ch" | "fnv1a_ch" => "carbon-relay",
        _ => {
            let mut prefixes = WITH_VARIANTS.into_iter();
            let prefix = prefixes.find(|prefix| placement.starts_with(prefix));
            prefix.unwrap_or(placement)
        }
    }
}
