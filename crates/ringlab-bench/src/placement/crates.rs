//! Adapters for the crates that implement the same algorithm as one of Ringlab's placements.

use std::collections::hash_map::RandomState;

use anchorhash::AnchorHash;
use hrw_hash::HrwNodes;
use maglev_hash::MaglevTable;

use crate::ring::competitors::Competitor;
use crate::ring::key_set::Keys;

pub(super) struct Ketama(ketama::Ring);

impl Ketama {
    pub(super) fn new(nodes: &[&'static str]) -> Self {
        Self(ketama::Ring::build(nodes))
    }
}

impl Competitor for Ketama {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        keys.iter().map(|key| self.0.route(key.as_bytes())).sum()
    }
}

pub(super) struct Maglev(MaglevTable<&'static str>);

impl Maglev {
    pub(super) fn new(nodes: &[&'static str]) -> Self {
        Self(MaglevTable::new(nodes.to_vec()))
    }
}

impl Competitor for Maglev {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.iter().filter_map(|key| self.0.get(key));
        owners.fold(0, |sum, name| sum + name.len())
    }
}

/// Returns an AnchorHash capacity of twice the node count. More capacity makes lookups slower.
pub(super) fn anchor_capacity(nodes: usize) -> u16 {
    (2 * nodes) as u16
}

pub(super) struct Anchor(AnchorHash<&'static str, &'static str, RandomState>);

impl Anchor {
    pub(super) fn new(names: &[&'static str]) -> Self {
        let builder = anchorhash::Builder::default().with_resources(names.to_vec());
        Self(builder.build(anchor_capacity(names.len())))
    }
}

impl Competitor for Anchor {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.iter().filter_map(|key| self.0.get_resource(key));
        owners.map(|name| name.len()).sum()
    }
}

pub(super) struct Mpchash(mpchash::HashRing<&'static str>);

impl Mpchash {
    pub(super) fn new(names: &[&'static str]) -> Self {
        let ring = mpchash::HashRing::new();
        names.iter().for_each(|name| ring.add(*name));
        Self(ring)
    }
}

impl Competitor for Mpchash {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.iter().filter_map(|key| self.0.node(key));
        owners.map(|token| token.node().len()).sum()
    }
}

pub(super) struct Hrw(HrwNodes<&'static str>);

impl Hrw {
    pub(super) fn new(names: &[&'static str]) -> Self {
        Self(HrwNodes::new(names.to_vec()))
    }
}

impl Competitor for Hrw {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.iter().filter_map(|key| self.0.sorted(key).next());
        owners.map(|name| name.len()).sum()
    }
}

/// `jumpch` takes a precomputed hash. It gets SeaHash, which Ringlab also uses.
pub(super) struct Jumpch(pub(super) u32);

impl Competitor for Jumpch {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let bucket = |key: &&str| jumpch::hash(seahash::hash(key.as_bytes()), self.0) as usize;
        keys.iter().map(bucket).sum()
    }
}
