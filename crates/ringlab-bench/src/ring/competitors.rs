//! Every ring under measurement behind one trait; one file a family.

mod baseline;
pub(crate) mod ketama;
pub(crate) mod maglev;
mod ours;
pub(crate) mod ringless;
mod shared;
mod trees;
mod vectors;

use std::collections::hash_map::RandomState;

use hashring::DefaultHashBuilder;
use ringlab::ring::hash::token;

use super::population::Keys;
use super::quantity::Quantity;

use ours::OursAtOnce;
pub(crate) use ours::{Ours, THREE};

/// Virtual nodes of each node, wherever there are any.
pub(crate) const VIRTUAL_NODES: usize = 160;

/// Computes what moves each time it is called; returns how many ranges.
pub(crate) type Plan<'a> = Box<dyn FnMut() -> usize + 'a>;

/// A way from keys to nodes. The loops over keys are the rival's own, so that its lookup is
/// inlined; what they return keeps the compiler from leaving the work out.
pub(crate) trait Rival {
    /// The primary of each key.
    fn lookup(&self, keys: Keys<'_>) -> usize;

    /// The same, where each answer decides which key comes next, so that no two lookups overlap. `None`
    /// where that is not measured.
    fn in_turn(&self, _keys: Keys<'_>) -> Option<usize> {
        None
    }

    /// The name of a key's primary; `None` where that is not measured.
    fn owner(&self, _key: &'static str) -> Option<&str> {
        None
    }

    /// The first three different nodes of each key; `None` if it has no such thing.
    fn first_three(&self, _keys: Keys<'_>) -> Option<usize> {
        None
    }

    /// Puts a node on; false if it has to be built anew.
    fn add(&mut self, _name: &'static str) -> bool {
        false
    }

    /// Takes a node off that was put on by [`Self::add`].
    fn remove(&mut self, _name: &'static str) {}

    /// Its ways to compute the ranges that change hands when this node joins, and when one leaves.
    fn plans(&self, _name: &'static str) -> Vec<(Quantity, Plan<'_>)> {
        Vec::new()
    }
}

/// For [`Rival::in_turn`]: the last answer chooses between each key and its neighbour.
fn in_turn(keys: Keys<'_>, node: impl Fn(&str) -> usize) -> usize {
    (0..keys.text.len()).fold(0, |last, at| {
        let key = keys.text.get(at ^ last & 1).unwrap_or(&keys.text[at]);
        node(key)
    })
}

/// What a rival is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Ours.
    Ours,
    /// The hash of the crate seahash and one load: the unit of several promises.
    Floor,
    /// No crate: a variant of ours or a baseline.
    Reference,
    /// A ring of crates.io.
    Ring,
    /// Another algorithm of crates.io.
    Other,
}

/// A rival and how to build it.
pub(crate) struct Entry {
    pub(crate) name: &'static str,
    pub(crate) kind: Kind,
    pub(crate) build: fn(&[&'static str]) -> Box<dyn Rival>,
}

/// The rows that promises name and that are no crates of others.
pub(crate) const OURS: &str = "ringlab";
pub(crate) const MANY: &str = "ringlab, 32 keys at once";
/// These three look up 32 keys at once, too.
pub(crate) const OF_40: &str = "ringlab of 40 virtual nodes";
pub(crate) const OF_512: &str = "ringlab of 512 virtual nodes";
pub(crate) const OF_1024: &str = "ringlab of 1024 virtual nodes";
pub(crate) const FLOOR: &str = "floor (seahash + one load)";
pub(crate) const HASH: &str = "seahash alone";
pub(crate) const OUR_HASH: &str = "our seahash alone";
pub(crate) const SORTED: &str = "sorted Vec + binary search";

/// All of them, with the versions of the lock file.
pub(crate) const ENTRIES: &[Entry] = &[
    entry(OURS, Kind::Ours, |nodes| Box::new(Ours::new(nodes))),
    entry(MANY, Kind::Reference, |nodes| {
        Box::new(OursAtOnce(Ours::new(nodes)))
    }),
    entry(OF_40, Kind::Reference, |nodes| {
        Box::new(OursAtOnce(Ours::of(nodes, 40)))
    }),
    entry(OF_512, Kind::Reference, |nodes| {
        Box::new(OursAtOnce(Ours::of(nodes, 512)))
    }),
    entry(OF_1024, Kind::Reference, |nodes| {
        Box::new(OursAtOnce(Ours::of(nodes, 1_024)))
    }),
    entry(FLOOR, Kind::Floor, |nodes| {
        Box::new(baseline::Floor::new(nodes, seahash::hash))
    }),
    entry("the same with our seahash", Kind::Reference, |nodes| {
        Box::new(baseline::Floor::new(nodes, |key: &[u8]| token(key).0))
    }),
    entry(HASH, Kind::Reference, |_| {
        Box::new(baseline::Hash(seahash::hash))
    }),
    entry(OUR_HASH, Kind::Reference, |_| {
        Box::new(baseline::Hash(|key: &[u8]| token(key).0))
    }),
    entry("rapidhash alone", Kind::Reference, |_| {
        Box::new(baseline::Hash(rapidhash::v3::rapidhash_v3))
    }),
    entry(SORTED, Kind::Reference, |nodes| {
        Box::new(baseline::Sorted::new(nodes))
    }),
    entry("consistent_hash_ring", Kind::Ring, |nodes| {
        Box::new(vectors::ConsistentHashRing::new(nodes))
    }),
    entry("pingora-ketama", Kind::Ring, |nodes| {
        Box::new(ketama::Pingora::new(nodes))
    }),
    entry("hashring", Kind::Ring, |nodes| {
        Box::new(vectors::Hashring::new(nodes, DefaultHashBuilder))
    }),
    entry("hashring with rapidhash", Kind::Reference, |nodes| {
        let hasher = rapidhash::fast::RandomState::new();
        Box::new(vectors::Hashring::new(nodes, hasher))
    }),
    entry("consistent_hash", Kind::Ring, |nodes| {
        Box::new(vectors::Static::new(nodes))
    }),
    entry("hash-rings", Kind::Ring, |nodes| {
        Box::new(trees::HashRings::new(nodes))
    }),
    entry("ringhash", Kind::Ring, |nodes| {
        Box::new(shared::Ringhash::new(nodes))
    }),
    entry("rsbalancer", Kind::Ring, |nodes| {
        Box::new(trees::Rsbalancer::new(nodes))
    }),
    entry("ringlet-hash", Kind::Ring, |nodes| {
        Box::new(vectors::Ringlet::new(nodes))
    }),
    entry("rustyhash", Kind::Ring, |nodes| {
        Box::new(shared::Rustyhash::new(nodes))
    }),
    entry("ketama", Kind::Ring, |nodes| {
        Box::new(ketama::Ketama::new(nodes))
    }),
    entry("lfchring", Kind::Ring, |nodes| {
        Box::new(shared::Lfchring::new(nodes))
    }),
    entry("conhash", Kind::Ring, |nodes| {
        Box::new(trees::Conhash::new(nodes))
    }),
    entry("hash_ring", Kind::Ring, |nodes| {
        Box::new(vectors::HashRing::new(nodes))
    }),
    entry("consistent_hasher", Kind::Ring, |nodes| {
        Box::new(trees::ConsistentHasher::new(nodes))
    }),
    entry("hashring_coordinator", Kind::Ring, |nodes| {
        Box::new(vectors::Coordinator::new(nodes))
    }),
    entry("maglev-hash", Kind::Other, |nodes| {
        Box::new(maglev::Maglev::new(nodes))
    }),
    entry("anchorhash", Kind::Other, |nodes| {
        Box::new(ringless::Anchor::new(nodes, RandomState::new()))
    }),
    entry("anchorhash with rapidhash", Kind::Other, |nodes| {
        let hasher = rapidhash::fast::RandomState::new();
        Box::new(ringless::Anchor::new(nodes, hasher))
    }),
    entry("jump-back-hash", Kind::Other, |nodes| {
        Box::new(ringless::JumpBack(nodes.len() as u32))
    }),
    entry("consistent-choose-k", Kind::Other, |nodes| {
        Box::new(ringless::ChooseK(nodes.len()))
    }),
    entry("jumphash", Kind::Other, |nodes| {
        Box::new(ringless::Jump::new(nodes))
    }),
    entry("mpchash", Kind::Other, |nodes| {
        Box::new(ringless::Mpchash::new(nodes))
    }),
    entry("hrw-hash", Kind::Other, |nodes| {
        Box::new(ringless::Hrw::new(nodes))
    }),
    entry("hrw", Kind::Other, |nodes| {
        Box::new(ringless::Rendezvous::new(nodes))
    }),
];

const fn entry(
    name: &'static str,
    kind: Kind,
    build: fn(&[&'static str]) -> Box<dyn Rival>,
) -> Entry {
    Entry { name, kind, build }
}
