//! A system's ring, slots or buckets as ranges of one 64-bit scale, for drawing.

/// Who owns which positions. See [`Topology::layout`](super::Topology::layout).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RangeLayout {
    /// What the ranges stand for.
    pub kind: LayoutKind,
    /// Ascending ranges that cover `0..=u64::MAX`.
    pub ranges: Vec<OwnedRange>,
}

/// The structure that a [`RangeLayout`] describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LayoutKind {
    /// Each range belongs to one point or token. The range that wraps around is split in two.
    Ring,
    /// Each range is a run of Redis hash slots.
    Slots,
    /// Each range is a run of entries in a lookup table.
    Buckets,
}

/// Consecutive positions with one owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OwnedRange {
    /// The first position.
    pub first: u64,
    /// The last position, inclusive.
    pub last: u64,
    /// The owner's node index.
    pub owner: Option<usize>,
}

impl RangeLayout {
    /// Cuts the ring after each of `ends`.
    pub(super) fn ring(
        ends: impl Iterator<Item = u64>,
        owner: impl Fn(u64) -> Option<usize>,
    ) -> Self {
        let mut ends: Vec<u64> = ends.chain([u64::MAX]).collect();
        ends.sort_unstable();
        ends.dedup();
        let mut next = 0;
        let range = |last: u64| OwnedRange {
            first: std::mem::replace(&mut next, last.wrapping_add(1)),
            last,
            owner: owner(last),
        };
        Self {
            kind: LayoutKind::Ring,
            ranges: ends.into_iter().map(range).collect(),
        }
    }

    /// Spreads `count` table entries evenly, merging neighbours that have the same owner.
    pub(super) fn table(
        kind: LayoutKind,
        count: usize,
        owner: impl Fn(usize) -> Option<usize>,
    ) -> Self {
        let mut open = OwnedRange {
            first: 0,
            last: u64::MAX,
            owner: None,
        };
        let mut ranges = Vec::new();
        for entry in 0..count {
            let owner = owner(entry);
            if entry > 0 && owner != open.owner {
                let first = entry_position(entry, count);
                ranges.push(OwnedRange {
                    last: first - 1,
                    ..open
                });
                open.first = first;
            }
            open.owner = owner;
        }
        ranges.push(open);
        Self { kind, ranges }
    }
}

/// Returns the first position of an entry in a table of `count`.
pub(super) fn entry_position(entry: usize, count: usize) -> u64 {
    ((entry as u128) << 64).div_ceil(count as u128) as u64
}
