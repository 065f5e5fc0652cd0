//! Incrementally counts each node's keys in an imported system and on a ring, and the keys that
//! move when one node is removed.

use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use ringlab::keyspace::{Census, Keyspace};
use ringlab::ring::movement::primary_moves;
use ringlab::ring::{Ring, RingError};

use super::placement::{PlacementConfig, SystemPlacement};
use crate::panels::comparison::model::fullest;
use crate::wire::{Comparison, ComparisonRequest, Moved, NodeCounts, Removal};
use crate::worker::topology::ImportedCluster;

#[cfg(test)]
mod tests;

/// The number of keys placed per step. It is small because a key can be 64 KiB long.
const KEYS_PER_STEP: u32 = 256;
/// The owner recorded for a key that the system assigns to no node.
const NO_OWNER: u16 = u16::MAX;

/// A comparison in progress.
pub(super) struct Counter {
    imported: Rc<ImportedCluster>,
    request: ComparisonRequest,
    keyspace: Arc<Keyspace>,
    system: SystemPlacement,
    /// The owner's index for each key. At 2 bytes per key, the largest dataset needs 10 MB.
    owners: Vec<u16>,
    comparison: Comparison,
    removal_pass: Option<RemovalPass>,
}

/// The second pass, which places the keys again with one node removed.
struct RemovalPass {
    leaving: usize,
    /// `None` if the system's operators reassign keys manually.
    system: Option<SystemPlacement>,
    rows: u32,
    moved: Moved,
}

impl Counter {
    /// Prepares a comparison. Call [`Self::step`] until it returns a result.
    pub(super) fn new(
        imported: Rc<ImportedCluster>,
        request: ComparisonRequest,
        keyspace: Arc<Keyspace>,
    ) -> Result<Self, String> {
        let system =
            SystemPlacement::new(&imported.placement).map_err(|error| error.to_string())?;
        let named = imported.cluster.nodes.iter().zip(&imported.weights);
        let nodes = named.map(|(node, &weight)| NodeCounts {
            name: node.name.clone(),
            weight,
            in_system: 0,
            on_ring: 0,
        });
        Ok(Self {
            comparison: Comparison {
                cluster: request.cluster,
                nodes: nodes.collect(),
                ..Comparison::default()
            },
            owners: Vec::with_capacity(keyspace.len() as usize),
            imported,
            request,
            keyspace,
            system,
            removal_pass: None,
        })
    }

    /// Places one batch of keys. Returns the comparison once all keys have been placed.
    pub(super) fn step(&mut self) -> Result<Option<Comparison>, String> {
        if self.owners.len() < self.keyspace.len() as usize {
            self.place_batch();
            return Ok(None);
        }
        let Some(removal_pass) = &mut self.removal_pass else {
            self.removal_pass = self.start_removal_pass()?;
            return match self.removal_pass {
                Some(_) => Ok(None),
                None => self.finish().map(Some),
            };
        };
        if removal_pass.system.is_some() && removal_pass.rows < self.keyspace.len() {
            removal_pass.place_batch(&self.keyspace, &self.owners);
            return Ok(None);
        }
        self.finish().map(Some)
    }

    /// Returns the number of placements computed so far and the total.
    pub(super) fn progress(&self) -> (u64, u64) {
        let second_pass = self
            .removal_pass
            .as_ref()
            .map_or(0, |removal_pass| removal_pass.rows);
        let passes = match self.imported.placement {
            PlacementConfig::Slots(_) => 1,
            PlacementConfig::Pool(_) | PlacementConfig::Tokens(_) => 2,
        };
        let done = self.owners.len() as u64 + u64::from(second_pass);
        (done, u64::from(self.keyspace.len()) * passes)
    }

    fn place_batch(&mut self) {
        for row in next_batch(self.owners.len() as u32, &self.keyspace) {
            let owner = self.system.primary(self.keyspace.key(row));
            let node = owner.and_then(|owner| self.comparison.nodes.get_mut(owner));
            match node {
                Some(node) => {
                    node.in_system += 1;
                    self.comparison.keys += 1;
                }
                None => self.comparison.unassigned += 1,
            }
            self.owners.push(pack_owner(owner));
        }
    }

    /// Starts the second pass, or returns `None` if no other node could take the keys.
    fn start_removal_pass(&self) -> Result<Option<RemovalPass>, String> {
        let nodes = &self.comparison.nodes;
        let named = self
            .request
            .leaving
            .filter(|&leaving| leaving < nodes.len());
        let fullest = || fullest(&self.comparison, |node| node.in_system).map(|(node, _)| node);
        let Some(leaving) = named.or_else(fullest) else {
            return Ok(None);
        };
        let stays = |(index, node): (usize, &NodeCounts)| index != leaving && node.weight > 0;
        if !nodes.iter().enumerate().any(stays) {
            return Ok(None);
        }
        let system = SystemPlacement::without(&self.imported.placement, leaving).transpose();
        Ok(Some(RemovalPass {
            leaving,
            system: system.map_err(|error| error.to_string())?,
            rows: 0,
            moved: Moved::default(),
        }))
    }

    fn finish(&mut self) -> Result<Comparison, String> {
        let mut comparison = std::mem::take(&mut self.comparison);
        let on_ring = self.count_ring(&mut comparison.nodes);
        let on_ring = on_ring.map_err(|error| error.to_string())?;
        comparison.removal = self.removal_pass.take().map(|removal_pass| Removal {
            leaving: removal_pass.leaving,
            in_system: removal_pass.system.is_some().then_some(removal_pass.moved),
            on_ring,
        });
        Ok(comparison)
    }

    /// Counts each node's keys on the ring, and the keys that the removal moves. O(virtual nodes).
    fn count_ring(&self, nodes: &mut [NodeCounts]) -> Result<Moved, RingError> {
        let specs = &self.imported.cluster.nodes;
        let ring = Ring::with_nodes(self.request.virtual_nodes, specs.iter().cloned())?;
        let census = Census::count(&ring, &self.keyspace);
        for (node, spec) in nodes.iter_mut().zip(specs) {
            node.on_ring = census.load_of(spec.id).keys;
        }
        let mut moved = Moved::default();
        let leaving = self
            .removal_pass
            .as_ref()
            .map(|removal_pass| removal_pass.leaving);
        if let Some(leaving) = leaving.and_then(|leaving| specs.get(leaving)) {
            let mut after = ring.clone();
            after.remove(leaving.id)?;
            for change in primary_moves(&ring, &after) {
                let keys = self.keyspace.load(change.range).keys;
                moved.keys += keys;
                if change.from != leaving.id {
                    moved.needless += keys;
                }
            }
        }
        Ok(moved)
    }
}

impl RemovalPass {
    fn place_batch(&mut self, keyspace: &Keyspace, owners: &[u16]) {
        let Some(system) = &self.system else {
            return;
        };
        for row in next_batch(self.rows, keyspace) {
            // Map indices after the removed node back to their original values.
            let owner = system.primary(keyspace.key(row));
            let new_owner =
                pack_owner(owner.map(|owner| owner + usize::from(owner >= self.leaving)));
            let old_owner = owners[row as usize];
            if old_owner != new_owner {
                self.moved.keys += 1;
                if usize::from(old_owner) != self.leaving
                    && old_owner != NO_OWNER
                    && new_owner != NO_OWNER
                {
                    self.moved.needless += 1;
                }
            }
            self.rows = row + 1;
        }
    }
}

fn next_batch(from: u32, keyspace: &Keyspace) -> Range<u32> {
    from..from.saturating_add(KEYS_PER_STEP).min(keyspace.len())
}

/// Packs an owner into two bytes. Node limits keep every index below [`NO_OWNER`].
fn pack_owner(owner: Option<usize>) -> u16 {
    owner.map_or(NO_OWNER, |owner| owner as u16)
}
