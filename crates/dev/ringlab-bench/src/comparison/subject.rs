//! Drives one placement through lookups and membership changes.

use ringlab::placement::{Placement, WeightedNode};

use super::contender::Contender;

/// A placement under test, with its current node list.
pub(super) struct Subject {
    contender: Contender,
    members: Vec<WeightedNode>,
    placement: Box<dyn Placement>,
    /// Retained heap bytes, including node names.
    pub(super) bytes: i64,
}

/// A membership change.
#[derive(Clone, Copy, Debug)]
pub(super) enum Change {
    /// Appends the node that [`node`] generates for this number.
    Add(usize),
    /// Removes the node at this index.
    Remove(usize),
}

impl Subject {
    /// Builds a placement over `nodes` generated nodes.
    pub(super) fn new(contender: Contender, nodes: usize) -> Self {
        let members: Vec<WeightedNode> = (0..nodes).map(node).collect();
        let mut placement = None;
        let memory = allocation_counter::measure(|| {
            placement = Some(contender.place(members.clone()));
        });
        Self {
            contender,
            members,
            placement: placement.expect("the closure built the placement"),
            bytes: memory.bytes_current,
        }
    }

    pub(super) fn nodes(&self) -> usize {
        self.members.len()
    }

    /// Assigns all keys on a copy of the placement and returns their owners' indices.
    pub(super) fn owners(&self, keys: &[&str]) -> Vec<usize> {
        let mut placement = self.placement.clone();
        let owners = keys.iter().map(|key| placement.assign(key.as_bytes()));
        let owners = owners.collect::<Option<Vec<_>>>();
        owners.expect("nodes of weight 1 own every key")
    }

    /// Assigns all keys and returns a checksum of the owners.
    pub(super) fn look_up(&mut self, keys: &[&str]) -> usize {
        let keys = keys.iter().map(|key| key.as_bytes());
        keys.filter_map(|key| self.placement.assign(key)).sum()
    }

    /// Adds a node and removes it again.
    pub(super) fn resize(&mut self, added: WeightedNode) {
        let name = added.name.clone();
        let placement = &mut self.placement;
        let added = placement.add(added);
        added
            .and_then(|()| placement.remove(name.as_str()))
            .expect("a node can be appended and removed");
    }

    /// Rebuilds the placement, which includes cloning the node names.
    pub(super) fn rebuild(&mut self) {
        self.placement = self.contender.place(self.members.clone());
    }

    /// Applies `changes` in order, with a single rebuild where that is equivalent.
    pub(super) fn change(&mut self, changes: &[Change]) {
        if !self.contender.rebuilds_on_change() {
            return changes
                .iter()
                .for_each(|&change| self.change_in_place(change));
        }
        for &change in changes {
            match change {
                Change::Add(number) => self.members.push(node(number)),
                Change::Remove(index) => drop(self.members.remove(index)),
            }
        }
        self.rebuild();
    }

    /// Applies one change through the [`Placement`] trait.
    pub(super) fn change_in_place(&mut self, change: Change) {
        let placement = &mut self.placement;
        let changed = match change {
            Change::Add(number) => {
                self.members.push(node(number));
                placement.add(node(number))
            }
            Change::Remove(index) => {
                let removed = self.members.remove(index);
                placement.remove(removed.name.as_str())
            }
        };
        changed.expect("the change is valid");
    }
}

/// Generates four deterministic rounds of random additions and removals, keeping the size between
/// about 50% and 150% of `nodes`. Removes from the end if the algorithm requires it.
pub(super) fn resizing(contender: Contender, nodes: usize) -> Vec<Change> {
    let mut rng = Lcg(1);
    let mut spare: Vec<usize> = (nodes..2 * nodes).collect();
    let mut active: Vec<usize> = (0..nodes).collect();
    let mut changes = Vec::new();
    for _ in 0..4 {
        for _ in 0..=rng.below(nodes * 3 / 2 - active.len()) {
            let number = spare.swap_remove(rng.below(spare.len()));
            active.push(number);
            changes.push(Change::Add(number));
        }
        for _ in 0..=rng.below(active.len() - nodes / 2) {
            let last = active.len() - 1;
            let index = if contender.removes_last_only() {
                last
            } else {
                rng.below(last + 1)
            };
            spare.push(active.remove(index));
            changes.push(Change::Remove(index));
        }
    }
    changes
}

/// A portable linear congruential generator (Knuth, MMIX).
struct Lcg(u64);

impl Lcg {
    /// Returns a number in `0..end`, or 0 if `end` is 0.
    fn below(&mut self, end: usize) -> usize {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end.max(1)
    }
}

/// Generates a node with a distinct address for each `number`.
pub(super) fn node(number: usize) -> WeightedNode {
    WeightedNode::named(&format!("10.0.{}.{}:6379", number / 250, number % 250))
        .expect("the names are valid")
}
