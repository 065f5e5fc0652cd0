//! Puts the worst outages into words.

use super::kafka::Topics;
use super::{Failures, Outage};
use crate::placement::topology::{Failover, Topology, list};
use crate::plan::analysis::Context;
use crate::plan::format::{percent, verb};
use crate::plan::health;

/// `report` has its worst outages first, and `today` is the outage of no further node.
pub(super) fn summary(
    context: &Context,
    report: &Failures,
    today: &Outage,
    topics: Option<&Topics>,
) -> String {
    let (machine, unit) = (report.input.terms.machine.as_str(), report.unit());
    let effect = |outage| effect(outage, unit);
    let mut sentences = topics
        .map(|topics| topics.damage.clone())
        .unwrap_or_default();
    let damage = health::down_nodes(&report.already_down, machine);
    sentences.extend(match (damage, effect(today)) {
        (Some(damage), Some(effect)) => Some(format!("{damage}, which {effect}.")),
        (Some(damage), None) => Some(format!("{damage}.")),
        (None, Some(effect)) if topics.is_some() => {
            Some(format!("With no further failure, the cluster {effect}."))
        }
        (None, effect) => {
            effect.map(|effect| format!("Even with every node up, the cluster {effect}."))
        }
    });
    sentences.extend(premise(context, report));
    let nodes = context.topology.nodes();
    let has_racks = nodes.iter().any(|node| node.datacenter.is_some());
    let zone = |is_datacenter| {
        let mut zones = report.zones.iter();
        zones.find(|zone| zone.is_datacenter == is_datacenter)
    };
    let worst = [
        (machine, report.nodes.first()),
        ("pair", report.pairs.first()),
        (if has_racks { "rack" } else { "zone" }, zone(false)),
        ("datacenter", zone(true)),
    ];
    for (kind, outage) in worst {
        sentences.extend(outage.map(|outage| match effect(outage) {
            Some(effect) if outage.severity() == today.severity() => format!(
                "Losing the worst {kind}, {}, {effect}. That is no worse than without this failure.",
                outage.name
            ),
            Some(effect) => format!("Losing the worst {kind}, {}, {effect}.", outage.name),
            None => format!("Every {unit} keeps its quorums if any one {kind} fails."),
        }));
    }
    sentences.join(" ")
}

/// States the choice that the figures depend on, where Cassandra offers one.
fn premise(context: &Context, report: &Failures) -> Option<String> {
    let (topology, options) = (&context.topology, &context.options);
    let is_simple =
        topology.replication_factor(None).is_some() && topology.datacenters().is_empty();
    let premise = match &options.datacenter {
        Some(name) => return Some(format!("Quorums are local to {name}.")),
        None if options.local_quorum => {
            "Quorums are local, and each figure is for the datacenter that suffers most."
        }
        None if topology.datacenters().len() > 1 => {
            "Quorums span all datacenters, unlike LOCAL_QUORUM."
        }
        None if is_simple && report.zones.len() > 1 => {
            "Replicas follow SimpleStrategy, which ignores racks."
        }
        None => return None,
    };
    Some(premise.to_owned())
}

/// Completes a sentence about the outage, unless it is harmless.
fn effect(outage: &Outage, unit: &str) -> Option<String> {
    if outage.stops_cluster {
        return Some("stops the whole cluster, which needs a majority of its masters".to_owned());
    }
    let (mut most, mut losses) = (0.0, Vec::new());
    for (share, what) in [
        (outage.no_copy, "a copy"),
        (outage.no_write_quorum, "a write quorum"),
        (outage.no_read_quorum, "a read quorum"),
    ] {
        if share > most {
            losses.push(format!("{} of the {unit}s without {what}", percent(share)));
            most = share;
        }
    }
    let topics = match outage.topics.len() as u64 {
        0 => String::new(),
        number => format!(
            ", in {} {}",
            verb(number, "topic", "topics"),
            list(&outage.topics)
        ),
    };
    (most > 0.0).then(|| format!("leaves {}{topics}", losses.join(", and ")))
}

/// Describes how the system is taken to react to a failure.
pub(super) fn model(topology: &Topology) -> &'static str {
    match topology.failover() {
        _ if topology.profile().has_partitions => {
            "Only in-sync replicas count as copies. Unless you give a write quorum, it is the \
             topic's min.insync.replicas, as for acks=all. The controllers are assumed to stay up."
        }
        _ if topology.slots().is_some() => {
            "Unless cluster-require-full-coverage is off, Redis refuses every request while any \
             slot has no master."
        }
        Failover::Replicas => {
            "Quorums are strict, and a key's first surviving copy takes over its requests."
        }
        Failover::Unavailable => {
            "This configuration does not reroute, so requests for a failed node's keys fail."
        }
        Failover::NextNode => "A failed node's keys go to nodes that have no copy of them.",
        Failover::Rehash => {
            "The table is rebuilt without a failed node, which can move other nodes' keys too; \
             plan its removal to count those."
        }
    }
}
