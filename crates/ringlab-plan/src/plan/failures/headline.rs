//! Puts the worst outages into words.

use super::kafka::Topics;
use super::{Failures, Outage};
use crate::placement::registry::Family;
use crate::placement::topology::{Failover, Topology, list};
use crate::plan::analysis::Context;
use crate::plan::format::{percent, plural, verb};
use crate::plan::headline::{Headline, Rank};
use crate::plan::health;
use crate::plan::majority::Stoppage;

/// `report` has its worst outages first, and `today` is the outage of no further node.
pub(super) fn summary(
    context: &Context,
    report: &Failures,
    today: &Outage,
    topics: Option<&Topics>,
) -> Headline {
    let (machine, unit) = (report.input.terms.machine.as_str(), report.unit());
    let mut headline = Headline::default();
    let mut damage = topics
        .map(|topics| topics.damage.clone())
        .unwrap_or_default();
    let down = health::down_nodes(&report.already_down, machine);
    damage.extend(match (down, effect(today, unit)) {
        (Some(down), Some(effect)) => Some(format!("{down}, which {effect}.")),
        (Some(down), None) => Some(format!("{down}.")),
        (None, Some(_)) if today.stops_cluster => {
            Some("Some slots have no master, which by default stops the whole cluster.".to_owned())
        }
        (None, Some(effect)) if topics.is_some() => {
            Some(format!("With no further failure, the cluster {effect}."))
        }
        (None, effect) => {
            effect.map(|effect| format!("Even with every node up, the cluster {effect}."))
        }
    });
    headline.extend_led(Rank::Warning, Rank::Context, damage);
    headline.extend(Rank::Warning, premise(context, report));
    headline.append(outages(&context.topology, report, today));
    if let [only] = &report.hosts[..] {
        let nodes = plural(only.nodes.len() as u64, &format!("live {machine}"));
        let sentence = format!(
            "All {nodes} are on one host, {}, and fail with it.",
            only.name
        );
        headline.push(Rank::Finding, sentence);
    }
    headline
}

/// Leads with the smallest single failure that does harm. A pair takes two, so it comes after those.
fn outages(topology: &Topology, report: &Failures, today: &Outage) -> Headline {
    let (machine, unit) = (report.input.terms.machine.as_str(), report.unit());
    let has_racks = topology.family() != Some(Family::Proxy)
        && topology
            .nodes()
            .iter()
            .any(|node| node.datacenter.is_some());
    let zone = |is_datacenter| {
        let mut zones = report.zones.iter();
        zones.find(|zone| zone.is_datacenter == is_datacenter)
    };
    let singles = [
        (machine, report.nodes.first()),
        (
            "host",
            report.hosts.first().filter(|_| report.hosts.len() > 1),
        ),
        (if has_racks { "rack" } else { "zone" }, zone(false)),
        ("datacenter", zone(true)),
    ];
    let does_harm = |outage: &Outage| outage.severity() != today.severity();
    let singles = singles
        .into_iter()
        .filter_map(|(kind, outage)| Some((kind, outage?)));
    let (harmful, mut harmless): (Vec<_>, Vec<_>) =
        singles.partition(|(_, outage)| does_harm(outage));
    if harmful.iter().any(|&(kind, _)| kind == "host") {
        // That a node may fail is false comfort if its machine may not.
        harmless.retain(|&(kind, _)| kind != machine);
    }
    let describe = |(kind, outage): (&str, &Outage)| match effect(outage, unit) {
        None => format!("Every {unit} keeps its quorums if any one {kind} fails."),
        Some(effect) if !does_harm(outage) => format!(
            "Losing the worst {kind}, {}, {effect}, which is no worse than without this failure.",
            outage.name
        ),
        Some(effect) => match stoppage_by_any(&report.nodes).filter(|_| kind == machine) {
            Some(stoppage) => format!("Losing any one {kind} {}.", stoppage.predicate()),
            None => format!("Losing the worst {kind}, {}, {effect}.", outage.name),
        },
    };
    let pair = report
        .pairs
        .first()
        .map(|outage| describe(("pair", outage)));
    let mut headline = Headline::default();
    if harmful.is_empty() {
        headline.extend_led(
            Rank::Answer,
            Rank::Context,
            harmless.into_iter().map(describe),
        );
        headline.extend(Rank::Finding, pair);
    } else {
        headline.extend_led(
            Rank::Answer,
            Rank::Finding,
            harmful.into_iter().map(describe),
        );
        headline.extend(
            Rank::Context,
            pair.into_iter().chain(harmless.into_iter().map(describe)),
        );
    }
    headline
}

/// Returns the reason if each of several `outages` stops the cluster for the same one.
fn stoppage_by_any(outages: &[Outage]) -> Option<Stoppage> {
    let [first, others @ ..] = outages else {
        return None;
    };
    let is_shared = !others.is_empty()
        && others
            .iter()
            .all(|other| other.stoppage() == first.stoppage());
    first.stoppage().filter(|_| is_shared)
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
    if outage.stoppage() == Some(Stoppage::Coverage) && outage.no_copy > 0.0 {
        return Some(format!(
            "leaves {} of the keys without a copy, and so by default stops the whole cluster",
            percent(outage.no_copy)
        ));
    } else if let Some(stoppage) = outage.stoppage() {
        return Some(stoppage.predicate().to_owned());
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
            "By default, Redis refuses every request while any slot has no master. With \
             cluster-require-full-coverage off, only that slot's keys fail, as long as most \
             masters are up."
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
