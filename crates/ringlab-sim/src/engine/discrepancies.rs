//! Finds the keys whose existence on the disks differs from what clients were told.
//!
//! A put that fails can still store a new key, and a delete can miss a replica. A lab draws what the
//! disks hold, so it reports their writes here. Without that, an engine counts only acknowledged writes.

use ringlab_core::keyspace::Load;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;

use super::Engine;

/// The most keys that are tracked at once. Further ones count as clients were told.
const DISCREPANCIES_MAX: usize = 256;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Discrepancy {
    /// Only an unacknowledged put gives the key a value. It counts, with this load.
    Created(Load),
    /// An unacknowledged delete has reached every copy. The key does not count.
    Erased,
    /// Some replicas have deleted the key, and others have a value. It still counts.
    PartlyErased,
    /// These nodes have missed an acknowledged delete. The key does not count.
    Leftover(Vec<NodeId>),
}

impl Discrepancy {
    /// Returns the key's load according to the disks, or `None` if the load according to its acknowledged
    /// writes is still the one to count.
    pub(super) fn load(&self) -> Option<Load> {
        match self {
            Self::Created(load) => Some(*load),
            Self::Erased => Some(Load::default()),
            Self::PartlyErased | Self::Leftover(_) => None,
        }
    }
}

impl Engine {
    /// Notes that a node has stored `record`.
    pub(crate) fn observe_write(&mut self, key: &Key, record: &Siblings) {
        let has_value = record.values().next().is_some();
        let should_have_value = self.contents.acknowledged_load(key).keys > 0;
        let has_room = self.contents.discrepancies.len() < DISCREPANCIES_MAX;
        if self.has_discrepancy(key) || has_value != should_have_value && has_room {
            self.compare_disks(key);
        }
    }

    /// Looks at the tracked keys again, after an event that can remove copies without a write.
    pub(crate) fn review_discrepancies(&mut self) {
        for (key, _) in self.contents.discrepancies.clone() {
            self.compare_disks(&key);
        }
    }

    pub(crate) fn has_discrepancy(&self, key: &Key) -> bool {
        self.contents.discrepancy(key.bytes()).is_some()
    }

    /// Iterates over the deleted keys that some disks still hold, each with those nodes.
    pub(crate) fn leftovers(&self) -> impl Iterator<Item = (&Key, &[NodeId])> {
        let discrepancies = self.contents.discrepancies.iter();
        discrepancies.filter_map(|(key, discrepancy)| match discrepancy {
            Discrepancy::Leftover(holders) => Some((key, &holders[..])),
            _ => None,
        })
    }

    pub(super) fn compare_disks(&mut self, key: &Key) {
        let discrepancy = self.find_discrepancy(key);
        if self.contents.discrepancy(key.bytes()) == discrepancy.as_ref() {
            return;
        }
        let old = self.contents.counted_load(key);
        let discrepancies = &mut self.contents.discrepancies;
        discrepancies.retain(|(other, _)| other != key);
        discrepancies.extend(discrepancy.map(|discrepancy| (key.clone(), discrepancy)));
        self.count_write(key, old, self.contents.counted_load(key));
    }

    fn find_discrepancy(&self, key: &Key) -> Option<Discrepancy> {
        let mut merged = self.acknowledged(key).cloned().unwrap_or_default();
        let mut holders = Vec::new();
        let mut has_tombstone = false;
        for &node in &*self.layout().placement().replicas(key.token()) {
            let record = self.intact_node(node).and_then(|node| node.cell(key));
            let record = record.unwrap_or_default();
            if record.values().next().is_some() {
                holders.push(node);
            } else {
                has_tombstone |= !record.is_empty();
            }
            merged.join(&record);
        }
        if self.contents.acknowledged_load(key).keys == 0 {
            return match merged.values().next() {
                // The key is neither acknowledged nor on a disk, so the two agree.
                _ if holders.is_empty() => None,
                Some(value) => Some(Discrepancy::Created(self.contents.load_with(key, value))),
                None => Some(Discrepancy::Leftover(holders)),
            };
        }
        if !holders.is_empty() {
            return has_tombstone.then_some(Discrepancy::PartlyErased);
        }
        // Tombstones are purged in time. A key that never had one is in a hint, or is about to be
        // reported as lost.
        let was_erased = self.contents.discrepancy(key.bytes()) == Some(&Discrepancy::Erased);
        (has_tombstone || was_erased).then_some(Discrepancy::Erased)
    }
}
