//! Checks that each node ends up holding only what it owns, with accurate load counters (M3).

use std::collections::{BTreeMap, BTreeSet};

use ringlab_core::internal::node::held_ranges;
use ringlab_core::keyspace::Load;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::storage::RangeSet;
use ringlab_sim::internal::world::cluster::Node;

use super::{Check, CheckContext, Invariant, Violations};

pub(super) struct Ownership;

impl Invariant for Ownership {
    fn finish(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        let Some(placement) = context.placement() else {
            return;
        };
        let mut held = held_ranges(&placement.ring, placement.sizes.replication);
        for node in context.cluster.nodes() {
            let owned = held.remove(&node.id()).unwrap_or_default();
            if let Some(message) = ownership_violation(node, &owned) {
                violations.report(Check::HeldIsOwned, context.now(), message);
            }
        }
        for (node, _) in held {
            let NodeId(id) = node;
            violations.report(
                Check::HeldIsOwned,
                context.now(),
                format!("node {id} owns ranges but no longer exists"),
            );
        }
    }
}

/// Describes how a node's data or load counters differ from what it owns, if they do.
pub fn ownership_violation(node: &Node, owned: &RangeSet) -> Option<String> {
    let (id, storage) = (node.id(), node.storage());
    if storage.keyspace().is_some() && storage.held() != owned {
        return Some(format!("{id:?} holds {:?}, owns {owned:?}", storage.held()));
    }
    let records = storage.try_records().unwrap_or_default();
    let foreign = records.iter().find(|(key, _)| !owned.contains(key.token()));
    if let Some((key, _)) = foreign {
        return Some(format!("{id:?} still stores unowned key {key:?}"));
    }
    let recounted = recount(node);
    (storage.load() != recounted).then(|| {
        format!(
            "{id:?} reports {:?} but stores {recounted:?}",
            storage.load()
        )
    })
}

/// Recomputes a node's load key by key.
fn recount(node: &Node) -> Load {
    let storage = node.storage();
    let mut load = Load::default();
    let keyspace = storage.keyspace();
    let rows = keyspace.into_iter().flat_map(|keyspace| {
        (0..keyspace.len()).filter_map(|row| {
            let key = Key::new(keyspace.key(row)).ok()?;
            Some((key, keyspace.load_of(row)))
        })
    });
    let held = rows.filter(|(key, _)| storage.held().contains(key.token()));
    let rows: BTreeMap<Key, Load> = held.collect();
    let records = storage.try_records().unwrap_or_default();
    let written = records.iter().map(|(key, _)| key);
    for key in written.chain(rows.keys()).collect::<BTreeSet<_>>() {
        let record = node.cell(key).unwrap_or_default();
        if record.values().next().is_none() {
            continue;
        }
        load.keys += 1;
        load.requests += rows.get(key).map_or(0, |row| row.requests);
        load.bytes += key.bytes().len() as u64 + record.bytes();
    }
    load
}
