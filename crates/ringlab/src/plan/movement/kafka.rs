//! Turns a plan over a Kafka topic's partitions into Kafka's terms.

use std::collections::BTreeMap;

use super::Plan;
use crate::keyspace::Load;
use crate::placement::Topology;

/// The load on the partitions that a Kafka broker leads.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct BrokerLoad {
    /// The broker's id, or `unassigned` for partitions that are new or have no leader.
    pub name: String,
    /// Its load before the change.
    pub before: Load,
    /// Its load after the change.
    pub after: Load,
}

/// Removes the copies, since old records stay where they are, and totals the load by leader.
pub(super) fn adapt(plan: &mut Plan, before: &Topology, after: &Topology) {
    (plan.records_stay, plan.copied, plan.minimum_copies) = (true, Load::default(), 0);
    (plan.seconds, plan.peak_extra_bytes) = (None, None);
    let leader = |topology: &Topology, partition: &str| {
        let node = &topology.nodes()[topology.find(partition).ok()?];
        let leader = node
            .brokers
            .iter()
            .find_map(|brokers| brokers.in_sync.first());
        Some(leader.map_or("unassigned", String::as_str).to_owned())
    };
    let mut brokers = BTreeMap::<String, BrokerLoad>::new();
    for partition in &mut plan.nodes {
        (partition.sent, partition.received) = Default::default();
        if let Some(name) = leader(before, &partition.name) {
            brokers.entry(name).or_default().before += partition.before;
        }
        if let Some(name) = leader(after, &partition.name) {
            brokers.entry(name).or_default().after += partition.after;
        }
    }
    if before.nodes().iter().any(|node| node.brokers.is_some()) {
        plan.brokers = brokers
            .into_iter()
            .map(|(name, load)| BrokerLoad { name, ..load })
            .collect();
        plan.brokers.sort_by_key(|broker| broker.name.len());
    }
}
