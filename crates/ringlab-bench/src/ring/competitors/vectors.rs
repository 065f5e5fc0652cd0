//! Adapters for rings stored in a sorted vector.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use hashring::DefaultHashBuilder;

use super::{Competitor, Keys, Metric, Plan, VIRTUAL_NODES};
use crate::ring::key_set::node_name;

pub(crate) struct Hashring<H: BuildHasher = DefaultHashBuilder>(
    hashring::HashRing<(&'static str, u32), H>,
);

impl<H: BuildHasher> Hashring<H> {
    pub(crate) fn new(nodes: &[&'static str], hasher: H) -> Self {
        let mut ring = hashring::HashRing::with_hasher(hasher);
        ring.batch_add(nodes.iter().flat_map(|name| points(name)).collect());
        Self(ring)
    }
}

/// Emulates virtual nodes with `(name, index)` pairs, as the `hashring` documentation suggests.
fn points(name: &'static str) -> impl Iterator<Item = (&'static str, u32)> {
    (0..VIRTUAL_NODES as u32).map(move |index| (name, index))
}

impl<H: BuildHasher> Competitor for Hashring<H> {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.text.iter().filter_map(|key| self.0.get(key));
        owners.map(|(name, _)| name.len()).sum()
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        self.0.get(&key).map(|(name, _)| *name)
    }

    /// Takes the next three points, which may belong to the same node.
    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let list = |key| self.0.get_with_replicas(key, 2);
        let lists = keys.text.iter().filter_map(list);
        Some(lists.flatten().map(|(name, _)| name.len()).sum())
    }

    fn add(&mut self, name: &'static str) -> bool {
        self.0.batch_add(points(name).collect());
        true
    }

    fn remove(&mut self, name: &'static str) {
        for point in points(name) {
            self.0.remove(&point);
        }
    }
}

pub(crate) struct ConsistentHashRing(consistent_hash_ring::Ring<&'static str>);

impl ConsistentHashRing {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        let builder = consistent_hash_ring::RingBuilder::default();
        let nodes = nodes.iter().copied();
        Self(builder.vnodes(VIRTUAL_NODES).nodes_iter(nodes).build())
    }
}

impl Competitor for ConsistentHashRing {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        keys.text.iter().map(|key| self.0.get(key).len()).sum()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let lists = keys
            .text
            .iter()
            .flat_map(|key| self.0.replicas(key).take(3));
        Some(lists.map(|name| name.len()).sum())
    }

    fn add(&mut self, name: &'static str) -> bool {
        self.0.insert(name)
    }

    fn remove(&mut self, name: &'static str) {
        self.0.remove(name);
    }

    fn plans(&self, name: &'static str) -> Vec<(Metric, Plan<'_>)> {
        let with_node = || {
            let mut with_node = self.0.clone();
            with_node.insert(name);
            with_node
        };
        let (after, before) = (with_node(), with_node());
        let joining = move || consistent_hash_ring::migrated_ranges(&self.0, &after).count();
        let leaving = move || consistent_hash_ring::migrated_ranges(&before, &self.0).count();
        vec![
            (Metric::PlanJoin, Box::new(joining)),
            (Metric::PlanLeave, Box::new(leaving)),
        ]
    }
}

pub(crate) struct Static(
    consistent_hash::StaticHashRing<'static, &'static str, (), consistent_hash::DefaultHash>,
);

impl Static {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        let node = |&name| consistent_hash::Node::new(name).quantity(VIRTUAL_NODES);
        let nodes: Vec<_> = nodes.iter().map(node).collect();
        Self(consistent_hash::StaticHashRing::new(
            consistent_hash::DefaultHash,
            nodes.into_iter(),
        ))
    }
}

impl Competitor for Static {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owner = |key| self.0.calc_candidates(key).next();
        keys.text
            .iter()
            .filter_map(owner)
            .map(|node| node.key.len())
            .sum()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let lists = keys
            .text
            .iter()
            .flat_map(|key| self.0.calc_candidates(key).take(3));
        Some(lists.map(|node| node.key.len()).sum())
    }
}

pub(crate) struct HashRing(hash_ring::HashRing<String>);

impl HashRing {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        let nodes = nodes.iter().map(|&name| name.to_owned()).collect();
        Self(hash_ring::HashRing::new(nodes, VIRTUAL_NODES as isize))
    }
}

impl Competitor for HashRing {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys
            .text
            .iter()
            .filter_map(|&key| self.0.get_node(key.to_owned()));
        owners.map(String::len).sum()
    }
}

/// The hasher from the crate's documentation. It is stable within a run, which is enough here.
type Hasher = BuildHasherDefault<DefaultHasher>;

pub(crate) struct Ringlet(ringlet_hash::ConsistentRing<'static, &'static str, Hasher>);

impl Ringlet {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        let config = ringlet_hash::RingConfig {
            virtual_node_base_count: VIRTUAL_NODES,
            build_hasher: Hasher::default(),
        };
        let ring = ringlet_hash::ConsistentRing::try_new(config);
        let mut ringlet = Self(ring.expect("there are virtual nodes"));
        for name in nodes {
            ringlet.add(name);
        }
        ringlet
    }
}

impl Competitor for Ringlet {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.text.iter().filter_map(|key| self.0.get_node(key));
        owners.map(|name| name.len()).sum()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let lists = keys.text.iter().flat_map(|key| self.0.get_nodes(key, 3));
        Some(lists.map(|name| name.len()).sum())
    }

    fn add(&mut self, name: &'static str) -> bool {
        self.0.add_node(Box::leak(Box::new(name)), name, 1).is_ok()
    }

    fn remove(&mut self, name: &'static str) {
        self.0.remove_node(name);
    }

    /// The crate clones and modifies its ring for each plan.
    fn plans(&self, name: &'static str) -> Vec<(Metric, Plan<'_>)> {
        let leaked: &'static &'static str = Box::leak(Box::new(name));
        let joining = move || {
            let plan = self.0.calculate_migration_on_add(leaked, name, 1);
            plan.map_or(0, |plan| plan.len())
        };
        let leaving = || self.0.calculate_migration_on_remove(node_name(0)).len();
        vec![
            (Metric::PreviewAdd, Box::new(joining)),
            (Metric::PreviewRemove, Box::new(leaving)),
        ]
    }
}

pub(crate) struct Coordinator(hashring_coordinator::HashRing<&'static str>);

/// Largest ring for which movement is planned, because the time is quadratic in the node count.
const PLAN_NODES_MAX: usize = 10;

impl Coordinator {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        // Replicas in addition to the primary.
        let mut ring = hashring_coordinator::HashRing::new(2, VIRTUAL_NODES);
        ring.batch_add(nodes.to_vec());
        Self(ring)
    }
}

impl Competitor for Coordinator {
    /// The crate always looks up all three replicas.
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owner = |key| self.0.get(key).first().map_or(0, |name| name.len());
        keys.text.iter().map(owner).sum()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let lists = keys.text.iter().flat_map(|key| self.0.get(key));
        Some(lists.map(str::len).sum())
    }

    fn add(&mut self, name: &'static str) -> bool {
        self.0.add(name);
        true
    }

    fn remove(&mut self, name: &'static str) {
        self.0.remove(&name);
    }

    fn plans(&self, name: &'static str) -> Vec<(Metric, Plan<'_>)> {
        if self.0.len() > PLAN_NODES_MAX {
            return Vec::new();
        }
        let nodes = self.0.nodes();
        let mut after = self.0.clone();
        after.add(name);
        let joining = move || after.find_sources(&name, &self.0, &nodes).len();
        vec![(Metric::PlanJoinReplicas, Box::new(joining))]
    }
}
