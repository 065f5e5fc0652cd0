//! Baselines: the minimum cost of a lookup, and the obvious implementation of a ring.

use ringlab::ring::hash::token;

use super::{Competitor, Keys, VIRTUAL_NODES, dependent_lookup};

/// One hash and one load from a table the size of Ringlab's ring.
pub(crate) struct Floor<H> {
    table: Vec<u64>,
    hash: H,
}

impl<H: Fn(&[u8]) -> u64> Floor<H> {
    pub(crate) fn new(nodes: &[&'static str], hash: H) -> Self {
        // Ringlab's ring uses a 64-byte line per 8 points, or one word per point.
        let words = nodes.len() * VIRTUAL_NODES;
        Self {
            table: (0..words as u64).collect(),
            hash,
        }
    }

    /// Forced inline, because the compiler may not inline it into both lookup loops.
    #[inline(always)]
    fn load(&self, key: &str) -> usize {
        let hash = (self.hash)(key.as_bytes());
        let position = ((hash >> 32) * self.table.len() as u64) >> 32;
        self.table[position as usize] as usize
    }
}

impl<H: Fn(&[u8]) -> u64> Competitor for Floor<H> {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        keys.iter().map(|key| self.load(key)).sum()
    }

    fn dependent_lookup(&self, keys: Keys<'_>) -> Option<usize> {
        Some(dependent_lookup(keys, |key| self.load(key)))
    }
}

/// Hashes keys without looking them up.
pub(crate) struct Hash<H>(pub(crate) H);

impl<H: Fn(&[u8]) -> u64> Competitor for Hash<H> {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let hashes = keys.iter().map(|key| (self.0)(key.as_bytes()));
        hashes.fold(0, u64::wrapping_add) as usize
    }
}

/// A sorted vector of points with binary search.
pub(crate) struct Sorted {
    points: Vec<u64>,
    owners: Vec<u16>,
}

impl Sorted {
    pub(crate) fn new(nodes: &[&'static str]) -> Self {
        let points = (0..).zip(nodes).flat_map(|(owner, name)| {
            let point = move |index| seahash::hash(format!("{name}-{index}").as_bytes());
            (0..VIRTUAL_NODES).map(move |index| (point(index), owner))
        });
        let mut points: Vec<(u64, u16)> = points.collect();
        points.sort_unstable();
        let (points, owners) = points.into_iter().unzip();
        Self { points, owners }
    }

    fn start(&self, key: &str) -> usize {
        let hash = token(key.as_bytes()).0;
        let position = self.points.partition_point(|&point| point < hash);
        if position == self.points.len() {
            0
        } else {
            position
        }
    }
}

impl Competitor for Sorted {
    fn lookup(&self, keys: Keys<'_>) -> usize {
        let owners = keys.iter().map(|key| self.owners[self.start(key)]);
        owners.fold(0, |sum, owner| sum + usize::from(owner))
    }

    fn dependent_lookup(&self, keys: Keys<'_>) -> Option<usize> {
        let owner = |key: &str| usize::from(self.owners[self.start(key)]);
        Some(dependent_lookup(keys, owner))
    }

    fn first_three(&self, keys: Keys<'_>) -> Option<usize> {
        let sum = keys.iter().fold(0, |sum, key| {
            let (wrapped, ahead) = self.owners.split_at(self.start(key));
            let mut list = [u16::MAX; 3];
            let mut len = 0;
            for &owner in ahead.iter().chain(wrapped) {
                if !list[..len].contains(&owner) {
                    list[len] = owner;
                    len += 1;
                    if len == 3 {
                        break;
                    }
                }
            }
            sum + list.iter().map(|&owner| usize::from(owner)).sum::<usize>()
        });
        Some(sum)
    }
}
