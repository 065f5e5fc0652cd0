//! Algorithms that need no virtual nodes: they number their nodes, hash each key several times, or compute a
//! score of every node for each key.

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hash};

use anchorhash::AnchorHash;
use consistent_choose_k::{ConsistentChooseKHasher, ConsistentHasher};
use hrw_hash::HrwNodes;
use jumphash::JumpHasher;
use rapidhash::fast::RapidHasher;

use super::{Keys, Rival};
use crate::draws::Draws;

/// For how many nodes an anchor has room: twice as many as it has. More room makes lookups slower.
pub(crate) fn anchor_room(nodes: usize) -> u16 {
    (2 * nodes) as u16
}

pub(crate) struct Anchor<H: BuildHasher = RandomState>(AnchorHash<&'static str, &'static str, H>);

impl<H: BuildHasher> Anchor<H> {
    pub(crate) fn new(names: &[&'static str], hasher: H) -> Self {
        let builder = anchorhash::Builder::with_hasher(hasher).with_resources(names.to_vec());
        Self(builder.build(anchor_room(names.len())))
    }
}

impl<H: BuildHasher> Rival for Anchor<H> {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.text.iter().filter_map(|key| self.0.get_resource(key));
        owners.map(|name| name.len()).sum()
    }

    fn owner(&self, key: &'static str) -> Option<&str> {
        self.0.get_resource(key).copied()
    }
}

/// Keeps only the number of nodes. The caller brings the hash, here SeaHash, and the random numbers that follow
/// from it.
pub(crate) struct JumpBack(pub(crate) u32);

impl Rival for JumpBack {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let bucket = |key: &&str| {
            let mut draws = Draws(seahash::hash(key.as_bytes()));
            jump_back_hash::bucket(&mut draws, self.0) as usize
        };
        keys.text.iter().map(bucket).sum()
    }
}

/// Keeps only the number of nodes. The caller brings the hash, here rapidhash.
pub(crate) struct ChooseK(pub(crate) usize);

fn begun(key: &str) -> RapidHasher<'static> {
    let mut hasher = RapidHasher::default();
    key.hash(&mut hasher);
    hasher
}

impl Rival for ChooseK {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owner = |key: &&str| ConsistentHasher::new(begun(key)).into_prev(self.0);
        keys.text.iter().filter_map(owner).sum()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let list = |key: &&str| ConsistentChooseKHasher::new_with_k(begun(key), self.0, 3);
        let lists = keys.text.iter().map(list);
        Some(lists.map(|list| list.samples().iter().sum::<usize>()).sum())
    }
}

/// Each instance has a hash function of its own.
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

impl Rival for Jump {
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

impl Rival for Mpchash {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.text.iter().filter_map(|key| self.0.node(key));
        owners.map(|token| token.node().len()).sum()
    }

    /// By one probe instead of 23, so the primary may be missing.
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

impl Rival for Hrw {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.text.iter().filter_map(|key| self.0.sorted(key).next());
        owners.map(|name| name.len()).sum()
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let lists = keys.text.iter().flat_map(|key| self.0.sorted(key).take(3));
        Some(lists.map(|name| name.len()).sum())
    }
}

/// Each instance has a hash function of its own.
pub(crate) struct Rendezvous(hrw::Rendezvous<&'static str>);

impl Rendezvous {
    pub(crate) fn new(names: &[&'static str]) -> Self {
        Self(hrw::Rendezvous::from_nodes(names.iter().copied()))
    }
}

impl Rival for Rendezvous {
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
