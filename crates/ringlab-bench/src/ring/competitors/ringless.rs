//! Adapters for algorithms without virtual nodes: numbered buckets, multi-probe and rendezvous.

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hash};

use anchorhash::AnchorHash;
use consistent_choose_k::{ConsistentChooseKHasher, ConsistentHasher};
use hrw_hash::HrwNodes;
use jumphash::JumpHasher;
use rapidhash::fast::RapidHasher;

use super::{Competitor, Keys};
use crate::split_mix::SplitMix64;

/// Returns an AnchorHash capacity of twice the node count. More capacity makes lookups slower.
pub(crate) fn anchor_capacity(nodes: usize) -> u16 {
    (2 * nodes) as u16
}

pub(crate) struct Anchor<H: BuildHasher = RandomState>(AnchorHash<&'static str, &'static str, H>);

impl<H: BuildHasher> Anchor<H> {
    pub(crate) fn new(names: &[&'static str], hasher: H) -> Self {
        let builder = anchorhash::Builder::with_hasher(hasher).with_resources(names.to_vec());
        Self(builder.build(anchor_capacity(names.len())))
    }
}

impl<H: BuildHasher> Competitor for Anchor<H> {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.text.iter().filter_map(|key| self.0.get_resource(key));
        owners.map(|name| name.len()).sum()
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        self.0.get_resource(key).copied()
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
        keys.text.iter().map(bucket).sum()
    }
}

/// Stores only the node count. The crate takes a hasher, here rapidhash.
pub(crate) struct ChooseK(pub(crate) usize);

fn key_hasher(key: &str) -> RapidHasher<'static> {
    let mut hasher = RapidHasher::default();
    key.hash(&mut hasher);
    hasher
}

impl Competitor for ChooseK {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owner = |key: &&str| ConsistentHasher::new(key_hasher(key)).into_prev(self.0);
        keys.text.iter().filter_map(owner).sum()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let list = |key: &&str| ConsistentChooseKHasher::new_with_k(key_hasher(key), self.0, 3);
        let lists = keys.text.iter().map(list);
        Some(lists.map(|list| list.samples().iter().sum::<usize>()).sum())
    }
}

/// The `jumphash` crate, which seeds its hash randomly for each instance.
pub(crate) struct Jump {
    hasher: JumpHasher,
    names: Vec<&'static str>,
}

impl Jump {
    pub(crate) fn new(names: &[&'static str]) -> Self {
        Self {
            hasher: JumpHasher::new(),
            names: names.to_vec(),
        }
    }
}

impl Competitor for Jump {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let slot = |key| self.hasher.slot(key, self.names.len() as u32) as usize;
        keys.text.iter().map(slot).sum()
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        let slot = self.hasher.slot(&key, self.names.len() as u32);
        self.names.get(slot as usize).copied()
    }
}

pub(crate) struct Mpchash(mpchash::HashRing<&'static str>);

impl Mpchash {
    pub(crate) fn new(names: &[&'static str]) -> Self {
        let ring = mpchash::HashRing::new();
        names.iter().for_each(|name| ring.add(*name));
        Self(ring)
    }
}

impl Competitor for Mpchash {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.text.iter().filter_map(|key| self.0.node(key));
        owners.map(|token| token.node().len()).sum()
    }

    /// The crate uses one probe here instead of 23, so the list may omit the primary.
    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let lists = keys.text.iter().flat_map(|key| self.0.replicas(key, 3));
        Some(lists.map(|token| token.node().len()).sum())
    }
}

pub(crate) struct Hrw(HrwNodes<&'static str>);

impl Hrw {
    pub(crate) fn new(names: &[&'static str]) -> Self {
        Self(HrwNodes::new(names.to_vec()))
    }
}

impl Competitor for Hrw {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.text.iter().filter_map(|key| self.0.sorted(key).next());
        owners.map(|name| name.len()).sum()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let lists = keys.text.iter().flat_map(|key| self.0.sorted(key).take(3));
        Some(lists.map(|name| name.len()).sum())
    }
}

/// The `hrw` crate, which seeds its hash randomly for each instance.
pub(crate) struct Rendezvous(hrw::Rendezvous<&'static str>);

impl Rendezvous {
    pub(crate) fn new(names: &[&'static str]) -> Self {
        Self(hrw::Rendezvous::from_nodes(names.iter().copied()))
    }
}

impl Competitor for Rendezvous {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.text.iter().filter_map(|key| self.0.pick_top(key));
        owners.map(|name| name.len()).sum()
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        self.0.pick_top(&key).copied()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let lists = keys.text.iter().flat_map(|key| self.0.pick_top_k(key, 3));
        Some(lists.map(|name| name.len()).sum())
    }
}
