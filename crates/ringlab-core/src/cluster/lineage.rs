//! Keeps the ETags and contexts of related clusters apart.
//!
//! Both are made of dots, and deterministic nodes assign the same dots in every cluster. A clone, or
//! a cluster that has imported a backup, would reuse them for other values. So it switches to new
//! actors, which it derives from where it came from.

use std::cell::Cell;

use super::Cluster;
use crate::ring::hash::token;

#[derive(Debug, Default)]
pub(super) struct Lineage {
    id: u64,
    /// The `id` that the running nodes' actors reflect.
    applied: u64,
    clones: Cell<u64>,
}

impl Lineage {
    pub(super) const fn id(&self) -> u64 {
        self.id
    }
}

impl Clone for Lineage {
    fn clone(&self) -> Self {
        self.clones.set(self.clones.get() + 1);
        Self {
            id: mix(!self.id, self.clones.get()),
            applied: self.applied,
            clones: Cell::new(0),
        }
    }
}

impl Cluster {
    /// Makes the ETags and contexts of later writes depend on `seed`.
    ///
    /// A cluster is deterministic, so each run of a program issues the same ones. If they outlive a
    /// run, pass the time or a random number at its start. A clone and an import need no such call.
    pub fn reseed(&mut self, seed: u64) {
        self.lineage.id = mix(self.lineage.id, seed);
    }

    /// Must precede every write.
    pub(super) fn apply_lineage(&mut self) {
        let id = self.lineage.id;
        if std::mem::replace(&mut self.lineage.applied, id) != id {
            (self.driver.nodes_mut()).for_each(|node| node.replace_actors(id));
        }
    }
}

fn mix(one: u64, other: u64) -> u64 {
    token([one, other].map(u64::to_le_bytes).as_flattened()).0
}
