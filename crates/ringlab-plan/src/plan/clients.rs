//! The other placements that a system's users could be running, or could switch to.

use super::PlanError;
use super::options::invalid;
use crate::placement::registry::{self, Descriptor, Family};
use crate::placement::topology::{Topology, software};

/// Parses the names of placements. `all` stands for every rival and every offered placement.
pub(super) fn parse(names: &[String], topology: &Topology) -> Result<Vec<Descriptor>, PlanError> {
    let mut placements = Vec::new();
    for name in names {
        if name == "all" {
            let fits =
                |&entry: &Descriptor| is_rival(entry, topology) || is_offered(entry, topology);
            placements.extend(others(topology).filter(fits));
        } else {
            let placement = name.parse::<Descriptor>();
            placements.push(placement.map_err(|error| invalid("algorithms", error.to_string()))?);
        }
    }
    Ok(placements)
}

/// Iterates over the registry, without the topology's own placement.
pub(super) fn others(topology: &Topology) -> impl Iterator<Item = Descriptor> {
    registry::all().filter(|entry| entry.name() != topology.name())
}

/// Returns whether another client of the same servers could be using `placement`.
pub(super) fn is_rival(placement: Descriptor, topology: &Topology) -> bool {
    topology.family() == Some(placement.family())
        && match placement.family() {
            Family::Kafka => topology.algorithm().is_some(),
            Family::Graphite | Family::Library => true,
            Family::Memcached => topology.pool().is_none(),
            Family::General | Family::Proxy => false,
        }
}

/// Returns whether the topology's own software can be set to use `placement`.
pub(super) fn is_offered(placement: Descriptor, topology: &Topology) -> bool {
    match topology.family() {
        Some(Family::General) => placement.family() == Family::General,
        _ => software(placement.name()) == software(topology.name()),
    }
}

/// Returns whether two topologies over the same servers send `key` to the same one.
pub(super) fn agree(one: &Topology, other: &Topology, key: &[u8]) -> bool {
    fn server<'a>(topology: &'a Topology, key: &[u8]) -> Option<&'a str> {
        Some(topology.nodes()[topology.owner(key)?].endpoint())
    }
    server(one, key) == server(other, key)
}
