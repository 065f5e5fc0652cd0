//! Warnings about attributes and edits that a system ignores, or uses otherwise than they suggest.

use super::{Edit, Node, Role, Topology, list, software};
use crate::placement::registry::Family;

/// Describes the attributes of a node list that do not affect its placement.
pub(super) fn in_list(topology: &Topology) -> Vec<String> {
    let mut warnings = ids_and_addresses(topology, &topology.nodes);
    let ends_in_weight = |node: &&Node| {
        let numbers = node
            .name
            .split(':')
            .skip(1)
            .map(|part| part.parse::<u16>().is_ok());
        numbers.eq([true, true])
    };
    let weighted = topology.nodes.iter().find(ends_in_weight);
    if let Some(node) = weighted.filter(|_| topology.family() != Some(Family::Graphite)) {
        warnings.push(format!(
            "all of {} is taken as a name; if it ends in a weight, write that as weight=",
            node.name
        ));
    }
    // With one copy there is nothing to spread, so a zone can only be meant for `failures`.
    if topology.replicas() > 1 {
        warnings.extend(locations(topology, &topology.nodes));
    }
    warnings
}

/// Describes the parts of an edit that have no effect on `topology`.
pub(super) fn in_edit(topology: &Topology, edit: &Edit) -> Vec<String> {
    let existing = |name: &str| topology.find(name).ok().map(|node| &topology.nodes[node]);
    let warning = match edit {
        Edit::Add(node) => {
            let added = std::slice::from_ref(node);
            let mut warnings = ids_and_addresses(topology, added);
            let is_located = |node: &Node| node.zone.is_some() || node.datacenter.is_some();
            if !topology.nodes.iter().any(is_located) {
                warnings.extend(locations(topology, added));
            }
            return warnings;
        }
        Edit::Reweight(name, _) => existing(name)
            .filter(|node| matches!(node.role, Role::Replica { .. }))
            .map(|_| format!("{name} is a replica, so its weight has no effect")),
        Edit::Enable(name) => existing(name)
            .filter(|node| node.is_live())
            .map(|_| format!("{name} is already up, so enable has no effect")),
        Edit::Disable(name) => existing(name)
            .filter(|node| node.is_down)
            .map(|_| format!("{name} is already out of service, so disable has no effect")),
        _ => None,
    };
    Vec::from_iter(warning)
}

/// Names the attributes of a new Kafka broker, none of which matter until it gets partitions.
pub(super) fn of_broker(node: &Node) -> Option<String> {
    let given = names([
        ("address", node.address.is_some()),
        ("weight", node.weight != 1.0),
        ("zone", node.zone.is_some()),
        ("dc", node.datacenter.is_some()),
        ("id", node.id.is_some()),
        ("tokens", !node.tokens.is_empty()),
        ("state", node.is_down || node.role == Role::Backup),
        ("replica-of", matches!(node.role, Role::Replica { .. })),
    ])?;
    Some(format!(
        "ignored the {given} of broker {}, which has no partitions yet",
        node.name
    ))
}

pub(super) fn replicas_of_proxy(pool: &Topology) -> Option<String> {
    (pool.replicas > 1).then(|| {
        format!(
            "{} sends a key to only one server; its other replicas are taken to be on the next \
             servers in the table, where something else would have to put them",
            software(pool.name())
        )
    })
}

fn locations(topology: &Topology, nodes: &[Node]) -> Option<String> {
    let is_cassandra = topology.replication_factor(None).is_some();
    let spreads_copies = topology.ring().is_some() && topology.replicas() > 1;
    let given = names([
        (
            "zone",
            !spreads_copies && nodes.iter().any(|node| node.zone.is_some()),
        ),
        ("dc", nodes.iter().any(|node| node.datacenter.is_some())),
    ]);
    given.filter(|_| !is_cassandra).map(|given| {
        format!(
            "the {given} of a {} does not affect where {} puts keys here; it only groups failures",
            topology.profile().node,
            topology.name()
        )
    })
}

fn ids_and_addresses(topology: &Topology, nodes: &[Node]) -> Vec<String> {
    let (system, mut warnings) = (software(topology.name()), Vec::new());
    if nodes.iter().any(|node| node.id.is_some()) && system != "haproxy" {
        warnings.push(format!(
            "an id does not affect where {system} puts keys; it is only another name"
        ));
    }
    // These systems have a name for a server besides its address.
    let has_names = matches!(system, "twemproxy" | "haproxy" | "envoy" | "redis")
        || topology.family() == Some(Family::General);
    let named = nodes.iter().find(|node| node.endpoint() != node.name);
    if let Some(node) = named.filter(|_| !has_names) {
        warnings.push(format!(
            "the address {} does not affect where {system} puts keys here, since the node goes by \
             its name, {}",
            node.endpoint(),
            node.name
        ));
    }
    warnings
}

/// Lists the attributes that are given, unless there are none.
fn names<const N: usize>(attributes: [(&str, bool); N]) -> Option<String> {
    let given = attributes.into_iter().filter(|&(_, is_given)| is_given);
    Some(list(given.map(|(name, _)| name))).filter(|names| !names.is_empty())
}
