//! Keys grouped by their list of owners, which is all that an outage depends on.

use std::collections::BTreeMap;

use hashbrown::HashTable;
use ringlab_core::keyspace::Load;

use crate::placement::topology::{Node, Process, Topology};
use crate::plan::Measure;

/// The keys with no copy, no write quorum and no read quorum. Worse outages compare greater.
pub(super) type Losses = [i64; 3];

pub(super) struct Groups {
    /// What losses count.
    by: Measure,
    /// The copies that a key needs to avoid each kind of loss.
    needed: [usize; 3],
    /// Whether each node's copies count.
    is_counted: Vec<bool>,
    /// For each node, the one that stands for its process. Empty if no process has several.
    stand_ins: Vec<usize>,
    groups: Vec<Group>,
    /// Indices into `groups`.
    by_owners: HashTable<usize>,
    by_node: Vec<Vec<usize>>,
    /// The losses with no further node down, and those that each node adds.
    base: Losses,
    added_by: Vec<Losses>,
    buffer: Vec<usize>,
}

struct Group {
    /// A process appears once for each of its copies, in adjacent places.
    owners: Box<[usize]>,
    needed: [usize; 3],
    load: Load,
}

impl Groups {
    pub(super) fn new(
        topology: &Topology,
        needed: [usize; 3],
        counts: impl Fn(&Node) -> bool,
    ) -> Self {
        let nodes = topology.nodes().len();
        Self {
            by: Measure::Keys,
            needed,
            is_counted: topology
                .nodes()
                .iter()
                .map(|node| !node.is_down && counts(node))
                .collect(),
            stand_ins: Vec::new(),
            groups: Vec::new(),
            by_owners: HashTable::new(),
            by_node: vec![Vec::new(); nodes],
            base: Losses::default(),
            added_by: vec![Losses::default(); nodes],
            buffer: Vec::new(),
        }
    }

    /// Lets the first node of each process stand for the others. Call it before the first key.
    pub(super) fn merge(&mut self, processes: &[Process]) {
        for Process { nodes, .. } in processes.iter().filter(|process| process.nodes.len() > 1) {
            self.stand_ins
                .extend(self.stand_ins.len()..self.by_node.len());
            for &node in nodes {
                self.stand_ins[node] = nodes[0];
            }
        }
    }

    /// Forgets all that was added, and counts losses `by` another measure.
    pub(super) fn restart(&mut self, by: Measure) {
        self.by = by;
        self.groups.clear();
        self.by_owners.clear();
    }

    pub(super) fn add(&mut self, topology: &Topology, key: &[u8], load: Load) {
        let mut owners = std::mem::take(&mut self.buffer);
        owners.resize(topology.replicas(), 0);
        let found = topology.owners(key, &mut owners);
        owners.truncate(found);
        owners.retain(|&node| self.is_counted[node]);
        if !self.stand_ins.is_empty() {
            for index in 0..owners.len() {
                owners[index] = self.stand_ins[owners[index]];
                if let Some(earlier) = owners[..index]
                    .iter()
                    .position(|&node| node == owners[index])
                {
                    owners[earlier..=index].rotate_right(1);
                }
            }
        }
        self.add_owned(&owners, self.needed, load);
        self.buffer = owners;
    }

    /// Adds a load whose live owners are known, and that has its own quorums.
    pub(super) fn add_owned(&mut self, owners: &[usize], needed: [usize; 3], load: Load) {
        let groups = &mut self.groups;
        let entry = self.by_owners.entry(
            hash(owners),
            |&index| *groups[index].owners == *owners && groups[index].needed == needed,
            |&index| hash(&groups[index].owners),
        );
        let index = *entry.or_insert(groups.len()).get();
        match groups.get_mut(index) {
            Some(group) => group.load += load,
            None => groups.push(Group {
                owners: owners.into(),
                needed,
                load,
            }),
        }
    }

    /// Prepares for queries. Call it once, after the last key.
    pub(super) fn index(&mut self) {
        for (index, group) in self.groups.iter().enumerate() {
            let none = group.lost(self.by, 0);
            self.base = plus(self.base, none);
            for (node, copies) in group.holders() {
                let one = group.lost(self.by, copies);
                self.by_node[node].push(index);
                self.added_by[node] = plus(self.added_by[node], minus(one, none));
            }
        }
    }

    /// `down` is in ascending order.
    pub(super) fn losses(&self, down: &[usize]) -> Losses {
        let mut losses = self.base;
        for node in down {
            for group in self.of(*node) {
                let mut failed = group
                    .owners
                    .iter()
                    .filter(|owner| down.binary_search(owner).is_ok());
                // Count each group once, at its first failed owner.
                if failed.next() == Some(node) {
                    let [now, before] =
                        [1 + failed.count(), 0].map(|down| group.lost(self.by, down));
                    losses = plus(losses, minus(now, before));
                }
            }
        }
        losses
    }

    /// Returns the losses of `first` together with each other node. Two nodes' losses add up,
    /// except in the groups that they share, so only those need a visit.
    pub(super) fn pair_losses(&self, first: usize) -> Vec<Losses> {
        let alone = plus(self.base, self.added_by[first]);
        let mut losses: Vec<_> = self
            .added_by
            .iter()
            .map(|&added| plus(alone, added))
            .collect();
        for group in self.of(first) {
            let own = group.owners.iter().filter(|&&node| node == first).count();
            for (second, copies) in group.holders() {
                let [neither, one, other, both] =
                    [0, own, copies, own + copies].map(|down| group.lost(self.by, down));
                losses[second] = plus(
                    losses[second],
                    minus(minus(both, one), minus(other, neither)),
                );
            }
        }
        losses
    }

    /// Gives the keys that the `down` nodes served to the first surviving copies that can take over.
    pub(super) fn heirs(&self, nodes: &[Node], down: &[usize]) -> BTreeMap<usize, Load> {
        let mut heirs = BTreeMap::<_, Load>::new();
        for &node in down {
            for group in self.of(node).filter(|group| group.owners[0] == node) {
                if let Some(&heir) = group.owners.iter().find(|&&owner| {
                    down.binary_search(&owner).is_err() && !nodes[owner].no_failover
                }) {
                    *heirs.entry(heir).or_default() += group.load;
                }
            }
        }
        heirs
    }

    fn of(&self, node: usize) -> impl Iterator<Item = &Group> {
        self.by_node[node].iter().map(|&index| &self.groups[index])
    }
}

impl Group {
    /// Iterates over the distinct owners, each with its number of copies.
    fn holders(&self) -> impl Iterator<Item = (usize, usize)> {
        let runs = self.owners.chunk_by(|a, b| a == b);
        runs.map(|run| (run[0], run.len()))
    }

    fn lost(&self, by: Measure, down: usize) -> Losses {
        self.needed.map(|needed| {
            if self.owners.len() < needed.saturating_add(down) {
                by.of(self.load) as i64
            } else {
                0
            }
        })
    }
}

fn hash(owners: &[usize]) -> u64 {
    let hash = |hash: u64, &node: &usize| seahash::hash(&(hash ^ node as u64).to_le_bytes());
    owners.iter().fold(0, hash)
}

fn plus(a: Losses, b: Losses) -> Losses {
    std::array::from_fn(|kind| a[kind] + b[kind])
}

fn minus(a: Losses, b: Losses) -> Losses {
    std::array::from_fn(|kind| a[kind] - b[kind])
}
