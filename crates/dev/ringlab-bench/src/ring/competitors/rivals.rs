//! Adapters for the five crates that come closest to Ringlab's ring in some measurement.

use std::collections::hash_map::RandomState;
use std::hash::BuildHasher;
use std::net::SocketAddr;

use hashring::DefaultHashBuilder;

use super::{Competitor, Keys, Metric, Plan, VIRTUAL_NODES};
use crate::split_mix::SplitMix64;

pub(crate) struct Pingora(pingora_ketama::Continuum);

impl Pingora {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        let bucket = |name: &&str| {
            let address: SocketAddr = name.parse().expect("the names are addresses");
            pingora_ketama::Bucket::new(address, 1)
        };
        let buckets: Vec<_> = nodes.iter().map(bucket).collect();
        Self(pingora_ketama::Continuum::new(&buckets))
    }
}

impl Competitor for Pingora {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let node = |key: &&str| self.0.node(key.as_bytes());
        let ports = keys.iter().filter_map(node);
        ports.fold(0, |sum, address| sum + usize::from(address.port()))
    }

    /// Deduplicates the crate's iterator, which repeats nodes.
    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let sum = keys.iter().fold(0, |sum, key| {
            let mut list: [Option<&SocketAddr>; 3] = [None; 3];
            let mut len = 0;
            for address in self.0.node_iter(key.as_bytes()) {
                if !list[..len].contains(&Some(address)) {
                    list[len] = Some(address);
                    len += 1;
                    if len == 3 {
                        break;
                    }
                }
            }
            sum + list
                .iter()
                .flatten()
                .map(|address| usize::from(address.port()))
                .sum::<usize>()
        });
        Some(sum)
    }
}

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
        let owners = keys.iter().filter_map(|key| self.0.get(key));
        owners.map(|(name, _)| name.len()).sum()
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        self.0.get(&key).map(|(name, _)| *name)
    }

    /// Takes the next three points, which may belong to the same node.
    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let list = |key| self.0.get_with_replicas(key, 2);
        let lists = keys.iter().filter_map(list);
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
        keys.iter().map(|key| self.0.get(key).len()).sum()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let lists = keys.iter().flat_map(|key| self.0.replicas(key).take(3));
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

pub(crate) struct HashRings(hash_rings::consistent::Ring<'static, &'static str, RandomState>);

impl HashRings {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        let mut ring = hash_rings::consistent::Ring::new();
        for &name in nodes {
            ring.insert_node(leak(name), VIRTUAL_NODES);
        }
        Self(ring)
    }
}

/// Leaks a name, because `hash-rings` borrows its nodes.
fn leak(name: &'static str) -> &'static &'static str {
    Box::leak(Box::new(name))
}

impl Competitor for HashRings {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        keys.iter().map(|key| self.0.get_node(key).len()).sum()
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        Some(self.0.get_node(&key))
    }

    fn add(&mut self, name: &'static str) -> bool {
        self.0.insert_node(leak(name), VIRTUAL_NODES);
        true
    }

    fn remove(&mut self, name: &'static str) {
        self.0.remove_node(&name);
    }
}

/// Stores only the node count. The crate takes a random generator, seeded here with SeaHash.
pub(crate) struct JumpBack(pub(crate) u32);

impl Competitor for JumpBack {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let bucket = |key: &&str| {
            let mut rng = SplitMix64(seahash::hash(key.as_bytes()));
            jump_back_hash::bucket(&mut rng, self.0) as usize
        };
        keys.iter().map(bucket).sum()
    }
}
