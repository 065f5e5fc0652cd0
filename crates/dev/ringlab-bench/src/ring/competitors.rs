//! A common interface to every implementation under test.

mod baseline;
mod ours;
mod rivals;

use hashring::DefaultHashBuilder;
use ringlab::ring::hash::token;

use super::key_set::Keys;
use super::metric::Metric;

use ours::RinglabBatched;
pub(crate) use ours::{Ringlab, THREE_REPLICAS};
pub(crate) use rivals::Pingora;

/// Virtual nodes per node, for implementations that have them.
pub(crate) const VIRTUAL_NODES: usize = 160;

/// Computes a movement plan on each call and returns the number of ranges in it.
pub(crate) type Plan<'a> = Box<dyn FnMut() -> usize + 'a>;

/// An implementation under test.
///
/// Each adapter has its own loop over the keys so that the lookup is inlined. The loops return a
/// checksum to keep the compiler from removing the work.
pub(crate) trait Competitor {
    /// Looks up the primary of each key.
    fn lookup(&self, keys: Keys<'_>) -> usize;

    /// Looks up keys so that each result selects the next key, which keeps the CPU from overlapping
    /// lookups. Returns `None` if this is not measured.
    fn dependent_lookup(&self, _keys: Keys<'_>) -> Option<usize> {
        None
    }

    /// Returns the name of the key's primary, or `None` if this is not measured.
    fn owner(&self, _key: &'static str) -> Option<&str> {
        None
    }

    /// Looks up the first three distinct owners of each key. Returns `None` if unsupported.
    fn first_three(&self, _keys: Keys<'_>) -> Option<usize> {
        None
    }

    /// Adds a node in place. Returns `false` if that is unsupported.
    fn add(&mut self, _name: &'static str) -> bool {
        false
    }

    /// Removes the node last added by [`Self::add`].
    fn remove(&mut self, _name: &'static str) {}

    /// Returns the supported movement plans for the named node joining and for a node leaving.
    fn plans(&self, _name: &'static str) -> Vec<(Metric, Plan<'_>)> {
        Vec::new()
    }
}

/// Implements [`Competitor::dependent_lookup`]: the previous result selects between a key and its neighbour.
fn dependent_lookup(keys: Keys<'_>, node: impl Fn(&str) -> usize) -> usize {
    (0..keys.len()).fold(0, |last, index| {
        let key = keys.get(index ^ last & 1).unwrap_or(&keys[index]);
        node(key)
    })
}

/// The role of an entry in the results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Ringlab's ring.
    Ringlab,
    /// One SeaHash plus one memory load, the baseline for the lookup target.
    Floor,
    /// A variant of Ringlab's ring or a simple baseline.
    Reference,
    /// A hash ring from crates.io.
    Ring,
    /// A crate that implements a different algorithm.
    Other,
}

/// A competitor's name, role and constructor.
pub(crate) struct Entry {
    pub(crate) name: &'static str,
    pub(crate) kind: Kind,
    pub(crate) build: fn(&[&'static str]) -> Box<dyn Competitor>,
}

/// The name of Ringlab's row.
pub(crate) const RINGLAB: &str = "ringlab";
pub(crate) const FLOOR: &str = "floor (seahash + one load)";

/// All competitors. `Cargo.lock` pins their versions.
pub(crate) const ENTRIES: &[Entry] = &[
    entry(RINGLAB, Kind::Ringlab, |nodes| {
        Box::new(Ringlab::new(nodes))
    }),
    entry("ringlab, batches of 32", Kind::Reference, |nodes| {
        Box::new(RinglabBatched(Ringlab::new(nodes)))
    }),
    entry("ringlab, batched, 40 vnodes", Kind::Reference, |nodes| {
        Box::new(RinglabBatched(Ringlab::with_virtual_nodes(nodes, 40)))
    }),
    entry("ringlab, batched, 512 vnodes", Kind::Reference, |nodes| {
        Box::new(RinglabBatched(Ringlab::with_virtual_nodes(nodes, 512)))
    }),
    entry("ringlab, batched, 1024 vnodes", Kind::Reference, |nodes| {
        Box::new(RinglabBatched(Ringlab::with_virtual_nodes(nodes, 1_024)))
    }),
    entry(FLOOR, Kind::Floor, |nodes| {
        Box::new(baseline::Floor::new(nodes, seahash::hash))
    }),
    entry("floor with ringlab's token()", Kind::Reference, |nodes| {
        Box::new(baseline::Floor::new(nodes, |key: &[u8]| token(key).0))
    }),
    entry("seahash alone", Kind::Reference, |_| {
        Box::new(baseline::Hash(seahash::hash))
    }),
    entry("ringlab's token() alone", Kind::Reference, |_| {
        Box::new(baseline::Hash(|key: &[u8]| token(key).0))
    }),
    entry("rapidhash alone", Kind::Reference, |_| {
        Box::new(baseline::Hash(rapidhash::v3::rapidhash_v3))
    }),
    entry("sorted Vec + binary search", Kind::Reference, |nodes| {
        Box::new(baseline::Sorted::new(nodes))
    }),
    entry("consistent_hash_ring", Kind::Ring, |nodes| {
        Box::new(rivals::ConsistentHashRing::new(nodes))
    }),
    entry("pingora-ketama", Kind::Ring, |nodes| {
        Box::new(Pingora::new(nodes))
    }),
    entry("hashring", Kind::Ring, |nodes| {
        Box::new(rivals::Hashring::new(nodes, DefaultHashBuilder))
    }),
    entry("hashring with rapidhash", Kind::Ring, |nodes| {
        let hasher = rapidhash::fast::RandomState::new();
        Box::new(rivals::Hashring::new(nodes, hasher))
    }),
    entry("hash-rings", Kind::Ring, |nodes| {
        Box::new(rivals::HashRings::new(nodes))
    }),
    entry("jump-back-hash", Kind::Other, |nodes| {
        Box::new(rivals::JumpBack(nodes.len() as u32))
    }),
];

const fn entry(
    name: &'static str,
    kind: Kind,
    build: fn(&[&'static str]) -> Box<dyn Competitor>,
) -> Entry {
    Entry { name, kind, build }
}
