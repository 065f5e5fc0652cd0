//! Summarizes the ring for drawing: as arcs, or as equal-width bins if arcs would be thinner than a
//! pixel.

use std::cmp::Reverse;

use ringlab_core::internal::sorted;
use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::movement::Move;
use ringlab_core::ring::{NodeId, Ring, TokenRange};

use crate::engine::protocol::{ARCS_MAX, Owners, RingPicture};

/// Number of bins in the key density histogram. A power of two, so all bins have equal width.
const DENSITY_BINS: u32 = 512;
/// Number of ownership bins: one pixel each at a radius of 320.
const OWNER_BINS: u32 = 2_048;

/// The largest owner of each bin and its share out of 255, cached between changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Bins(Vec<(NodeId, u8)>);

impl Bins {
    /// Computes all bins in O(virtual nodes). The result is empty if the ring is drawn as arcs.
    pub(super) fn new(ring: &Ring) -> Self {
        if ring.point_count() <= ARCS_MAX {
            return Self::default();
        }
        let bins = (0..OWNER_BINS).filter_map(|bin| largest_owner(ring, bin));
        Self(bins.collect())
    }

    /// Returns the bins after `moves` produced `ring`, in O(virtual nodes in the affected bins).
    pub(super) fn after(&self, moves: &[Move], ring: &Ring) -> Self {
        if ring.point_count() <= ARCS_MAX || self.0.is_empty() {
            return Self::new(ring);
        }
        let mut bins = self.0.clone();
        for bin in moves
            .iter()
            .flat_map(affected_bins)
            .collect::<SortedSet<u32>>()
        {
            if let Some(largest_owner) = largest_owner(ring, bin) {
                bins[bin as usize] = largest_owner;
            }
        }
        Self(bins)
    }
}

/// Builds the picture of `ring`, which `bins` must match. Takes O(arcs + bins x log keys).
pub(super) fn picture(ring: &Ring, bins: &Bins, keyspace: &Keyspace) -> RingPicture {
    let owners = match &*bins.0 {
        [] => Owners::Arcs(ring.points().collect()),
        bins => Owners::Bins(bins.to_vec()),
    };
    RingPicture {
        virtual_nodes: ring.point_count() as u64,
        owners,
        density: density(keyspace),
    }
}

fn density(keyspace: &Keyspace) -> Vec<u32> {
    let count = |bin| {
        let (first, last) = bin_bounds(bin, DENSITY_BINS);
        let after = Token(first.wrapping_sub(1));
        let to = Token(last);
        keyspace.load(TokenRange { after, to }).keys
    };
    (0..DENSITY_BINS)
        .map(|bin| u32::try_from(count(bin)).unwrap_or(u32::MAX))
        .collect()
}

/// Returns the first and last token of a bin.
const fn bin_bounds(bin: u32, bins: u32) -> (u64, u64) {
    let width = 1 << (u64::BITS - bins.ilog2());
    let first = bin as u64 * width;
    (first, first + (width - 1))
}

/// Returns the bins that overlap a moved range.
fn affected_bins(moved: &Move) -> impl Iterator<Item = u32> + use<> {
    let bin = |token: u64| (token >> (u64::BITS - OWNER_BINS.ilog2())) as u32;
    let TokenRange { after, to } = moved.range;
    let first = bin(after.0.wrapping_add(1));
    let offset = match bin(to.0).wrapping_sub(first) % OWNER_BINS {
        // The range wraps around the ring and ends in its starting bin.
        0 if moved.range.width() >= TokenRange::RING_WIDTH / 2 => OWNER_BINS - 1,
        offset => offset,
    };
    (0..=offset).map(move |offset| (first + offset) % OWNER_BINS)
}

/// Returns the largest owner of a bin (lowest id on a tie) and its share out of 255, or `None` if
/// the ring is empty.
fn largest_owner(ring: &Ring, bin: u32) -> Option<(NodeId, u8)> {
    let (first, last) = bin_bounds(bin, OWNER_BINS);
    let mut parts = Vec::<(NodeId, u64)>::new();
    let mut start = first;
    // Walk the ring twice: a bin that contains every point may start and end in the same range.
    for (range, owner) in ring
        .ranges_from(Token(first))
        .chain(ring.ranges_from(Token(first)))
    {
        // A range that wraps past token 0 extends beyond the last bin.
        let end = if range.to.0 < start {
            last
        } else {
            range.to.0.min(last)
        };
        parts.push((owner, end - start + 1));
        if end == last {
            break;
        }
        start = end + 1;
    }
    sorted::sort_by_key(&mut parts, |(owner, _)| *owner);
    let same_owner = parts.chunk_by(|(one, _), (other, _)| one == other);
    let (owner, part) = same_owner
        .map(|parts| (parts[0].0, parts.iter().map(|(_, part)| part).sum::<u64>()))
        .max_by_key(|(owner, part)| (*part, Reverse(*owner)))?;
    let share = u128::from(part) * 255 / (u128::from(last - first) + 1);
    Some((owner, share as u8))
}
