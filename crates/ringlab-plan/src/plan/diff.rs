//! Compares the nodes that hold a key in two topologies.

use std::collections::BTreeMap;

use crate::placement::topology::{Node, Role, Topology};

/// Two topologies whose nodes share one numbering: those before the change, then the new ones.
#[derive(Debug)]
pub(super) struct Diff {
    pub(super) before: Topology,
    pub(super) after: Topology,
    /// The shared number of each node of `after`.
    pub(super) numbers: Vec<usize>,
    pub(super) names: Vec<String>,
    /// The holders of the key that was located last.
    pub(super) old: Vec<usize>,
    pub(super) new: Vec<usize>,
    /// Its live copies before and after, including Redis replicas.
    pub(super) copy_counts: [usize; 2],
    /// The [`live_copies`] before and after.
    live_copies: [Vec<usize>; 2],
    /// By shared number, whether a node has failed and the change does not bring it back.
    has_failed: Vec<bool>,
}

impl Diff {
    pub(super) fn new(before: &Topology, after: &Topology) -> Self {
        let mut names: Vec<_> = before
            .nodes()
            .iter()
            .map(|node| node.name.clone())
            .collect();
        let mut number = |(node, known): (&Node, Option<usize>)| {
            known.unwrap_or_else(|| {
                names.push(match &node.address {
                    Some(address) if names.contains(&node.name) => {
                        format!("{} ({address})", node.name)
                    }
                    _ => node.name.clone(),
                });
                names.len() - 1
            })
        };
        let machine = |node: &Node| {
            if before.family() == after.family() {
                before.identity(node)
            } else {
                node.endpoint().to_owned()
            }
        };
        let numbers: Vec<_> = after
            .nodes()
            .iter()
            .zip(match_nodes(before.nodes(), after.nodes(), machine))
            .map(&mut number)
            .collect();
        let mut has_failed = Vec::from_iter(before.nodes().iter().map(|node| node.has_failed));
        has_failed.resize(names.len(), false);
        for (node, &number) in after.nodes().iter().zip(&numbers) {
            has_failed[number] = node.has_failed;
        }
        Self {
            before: before.clone(),
            after: after.clone(),
            numbers,
            names,
            old: Vec::new(),
            new: Vec::new(),
            copy_counts: [0; 2],
            live_copies: [before, after].map(live_copies),
            has_failed,
        }
    }

    pub(super) fn locate(&mut self, key: &[u8]) {
        holders(&self.before, key, &mut self.old);
        holders(&self.after, key, &mut self.new);
        self.finish_locating();
    }

    fn finish_locating(&mut self) {
        let count =
            |holders: &[usize], live: &[usize]| holders.iter().map(|&node| live[node]).sum();
        self.copy_counts = [
            count(&self.old, &self.live_copies[0]),
            count(&self.new, &self.live_copies[1]),
        ];
        for node in &mut self.new {
            *node = self.numbers[*node];
        }
    }

    pub(super) fn locate_slot(&mut self, slot: usize) {
        let master = |topology: &Topology| topology.slots()?[slot].map(usize::from);
        self.old = Vec::from_iter(master(&self.before));
        self.new = Vec::from_iter(master(&self.after));
        self.finish_locating();
    }

    /// Returns whether any node holds the key before the change but not after it.
    pub(super) fn drops_copy(&self) -> bool {
        self.old.iter().any(|node| !self.new.contains(node))
    }

    /// Returns the nodes that hold the key after the change but not before it, unless none held it.
    pub(super) fn new_holders(&self) -> impl Iterator<Item = usize> {
        let is_new = |node: &usize| !self.old.is_empty() && !self.old.contains(node);
        self.new.iter().copied().filter(is_new)
    }

    /// Returns the source and target of each new copy that live nodes can make. The source is a node
    /// that no longer holds the key after the change or, if none is left, its first previous holder.
    pub(super) fn copies(&self) -> impl Iterator<Item = (usize, usize)> {
        let is_live = |node: &usize| !self.has_failed[*node];
        let holders = self.old.iter().copied().filter(is_live);
        let leaving = holders.clone().filter(|node| !self.new.contains(node));
        let sources = leaving.chain(holders.take(1).cycle());
        sources.zip(self.new_holders().filter(is_live))
    }
}

/// Finds each new node among the old. Data stays with a machine, so a name that now has another
/// address is a new node, and an address that now has another name is not.
pub(super) fn match_nodes(
    old: &[Node],
    new: &[Node],
    machine: impl Fn(&Node) -> String,
) -> Vec<Option<usize>> {
    let mut by_name: BTreeMap<_, _> = old.iter().map(|node| &node.name).zip(0..).collect();
    let mut same_name = |node: &Node| {
        let known: &Node = &old[*by_name.get(&node.name)?];
        match (&known.address, &node.address) {
            (Some(old), Some(new)) if old != new => None,
            _ => by_name.remove(&node.name),
        }
    };
    let matches: Vec<_> = new.iter().map(&mut same_name).collect();
    let mut by_address: BTreeMap<_, _> = by_name
        .into_values()
        .map(|index| (machine(&old[index]), index))
        .collect();
    new.iter()
        .zip(matches)
        .map(|(node, found)| found.or_else(|| by_address.remove(&machine(node))))
        .collect()
}

/// Lists the nodes whose load includes `key`. A Redis replica only mirrors its master.
pub(super) fn holders(topology: &Topology, key: &[u8], nodes: &mut Vec<usize>) {
    let copies = if topology.slots().is_some() {
        1
    } else {
        topology.replicas()
    };
    nodes.resize(copies, 0);
    let found = topology.owners(key, nodes);
    nodes.truncate(found);
    nodes.retain(|&node| !topology.nodes()[node].is_down);
}

/// Returns the live copies that each holder stands for: its own, or in Redis those of its shard.
fn live_copies(topology: &Topology) -> Vec<usize> {
    fn shard(node: &Node) -> &String {
        match &node.role {
            Role::Replica { of } => of,
            _ => &node.name,
        }
    }
    let mut sizes = BTreeMap::<_, usize>::new();
    for node in topology.nodes() {
        *sizes.entry(shard(node)).or_default() += usize::from(node.is_live());
    }
    let nodes = topology.nodes().iter();
    nodes.map(|node| sizes[shard(node)]).collect()
}
