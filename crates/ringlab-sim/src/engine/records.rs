//! Collects the cluster's written records, so that a rebuild can place them on their new owners.

use std::collections::BTreeMap;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;

use super::Engine;
use crate::world::cluster::Node;
use crate::world::fault::Fault as WorldFault;

/// The siblings and tombstones of every written key.
pub(super) type Records = BTreeMap<Key, Siblings>;

impl Engine {
    /// Merges the records and hints on all disks. This restarts crashed nodes to read their disks,
    /// so the cluster must be discarded afterwards. O(records x replicas x log records).
    pub(super) fn collect_records(&mut self) -> Records {
        // Where the rows were destroyed, a hint or a message may hold a key's only copy.
        let destroyed = self.contents.losses.destroyed_rows();
        let mut records = self.stray_records();
        records.retain(|key, _| destroyed.contains(key.token()));

        let mut readable: Vec<NodeId> = self.cluster.nodes().map(Node::id).collect();
        readable.retain(|&id| self.cluster.apply(WorldFault::Restart(id)).is_ok());
        let nodes = || readable.iter().filter_map(|&id| self.cluster.node(id));

        // A user's key may exist only in hints.
        for (key, _) in self.contents.records() {
            records.entry(key.clone()).or_default();
        }
        for (key, record) in nodes()
            .flat_map(|node| node.storage().try_records())
            .flatten()
        {
            records.entry(key).or_default().join(&record);
        }
        for holder in nodes().filter(|node| node.hints() > 0) {
            for (key, record) in &mut records {
                record.join(&holder.hinted_versions(key));
            }
        }
        records.retain(|_, record| !record.is_empty());
        records
    }

    /// Returns whether `nodes` hold the only copy of a preloaded row or an acknowledged write.
    pub(super) fn holds_last_copy(&self, nodes: &[NodeId]) -> bool {
        let placement = self.layout().placement();
        let survivors = |token| {
            let owners = placement.replicas(token).to_vec().into_iter();
            let owners = owners.filter(|&id| !nodes.contains(&id) && !self.faults.is_wiped(id));
            owners.filter_map(|id| self.cluster.node(id))
        };
        let is_affected = |token| {
            placement
                .replicas(token)
                .iter()
                .any(|id| nodes.contains(id))
        };
        let loses_range = placement.ring.ranges().any(|(range, _)| {
            is_affected(range.to)
                && survivors(range.to).next().is_none()
                && self.contents.load(range).keys > 0
        });
        let loses_write = |(key, _): (&Key, _)| {
            let mut kept = Siblings::default();
            for record in survivors(key.token()).filter_map(|node| node.cell(key)) {
                kept.join(&record);
            }
            let held = nodes
                .iter()
                .filter_map(|&id| self.cluster.node(id)?.cell(key));
            let mut all = kept.clone();
            held.for_each(|record| all.join(&record));
            all != kept
        };
        loses_range || self.contents.records().any(loses_write)
    }
}
