//! Remembers ranges of keys in which a listing found only deleted ones, so that later listings can
//! jump over them. The head of a queue is such a range, until a compaction drops its keys.

use std::ops::Range;

use crate::store::storage::KeyRange;

/// The most ranges that are remembered.
const GAPS_MAX: usize = 64;
/// The fewest deleted keys in a row that are remembered as a gap.
const GAP_KEYS_MIN: u64 = 64;

#[derive(Clone, Debug, Default)]
pub(super) struct Gaps {
    /// In key order. No two overlap or touch.
    gaps: Vec<Gap>,
    /// Counts the insertions, to tell the oldest gap.
    insertions: u64,
}

#[derive(Clone, Debug)]
struct Gap {
    keys: Range<Vec<u8>>,
    inserted: u64,
}

impl Gaps {
    /// Returns the gap that contains `key`.
    pub(super) fn around(&self, key: &[u8]) -> Option<&Range<Vec<u8>>> {
        Some(&self.gaps[self.position(key)?].keys)
    }

    /// Records that no key in `keys` has a value.
    pub(super) fn insert(&mut self, mut keys: Range<Vec<u8>>) {
        if keys.is_empty() {
            return;
        }
        // The new gap absorbs every gap that it overlaps or touches.
        let first = self.gaps.partition_point(|gap| gap.keys.end < keys.start);
        let end = self.gaps.partition_point(|gap| gap.keys.start <= keys.end);
        for gap in self.gaps.drain(first..end) {
            keys = keys.start.min(gap.keys.start)..keys.end.max(gap.keys.end);
        }
        self.insertions += 1;
        let inserted = self.insertions;
        self.gaps.insert(first, Gap { keys, inserted });
        if self.gaps.len() > GAPS_MAX
            && let Some(oldest) =
                (0..self.gaps.len()).min_by_key(|&index| self.gaps[index].inserted)
        {
            self.gaps.remove(oldest);
        }
    }

    /// Records that `key` now has a value, by splitting any range of deleted keys that contains it.
    pub(super) fn remove(&mut self, key: &[u8]) {
        if let Some(position) = self.position(key) {
            let Range { start, end } = self.gaps.remove(position).keys;
            self.insert(start..key.to_vec());
            self.insert(successor(key)..end);
        }
    }

    fn position(&self, key: &[u8]) -> Option<usize> {
        let position = self.gaps.partition_point(|gap| *gap.keys.end <= *key);
        (*self.gaps.get(position)?.keys.start <= *key).then_some(position)
    }
}

/// The deleted keys that a listing has passed since the last key with a value.
pub(super) struct DeletedRun {
    /// Where the listing began, until it meets a key with a value.
    edge: Option<Vec<u8>>,
    /// The first and the last of the keys.
    first: Vec<u8>,
    last: Vec<u8>,
    keys: u64,
    reverse: bool,
}

impl DeletedRun {
    pub(super) fn at_first_edge(range: &KeyRange) -> Self {
        Self {
            edge: range.first_edge(),
            first: Vec::new(),
            last: Vec::new(),
            keys: 0,
            reverse: range.reverse,
        }
    }

    pub(super) fn add(&mut self, key: &[u8]) {
        if self.keys == 0 {
            key.clone_into(&mut self.first);
        }
        key.clone_into(&mut self.last);
        self.keys += 1;
    }

    /// Like [`Self::end_at`], for a run that is followed by `key`, which has a value.
    #[inline]
    pub(super) fn end_before(&mut self, key: &[u8]) -> Option<Range<Vec<u8>>> {
        let reverse = self.reverse;
        self.end_at(|| {
            Some(if reverse {
                successor(key)
            } else {
                key.to_vec()
            })
        })
    }

    /// Ends the run at `boundary`, or else at its last key. Returns its range if that is long enough to remember.
    #[inline]
    pub(super) fn end_at(
        &mut self,
        boundary: impl FnOnce() -> Option<Vec<u8>>,
    ) -> Option<Range<Vec<u8>>> {
        let edge = self.edge.take();
        if std::mem::take(&mut self.keys) < GAP_KEYS_MIN {
            return None;
        }
        let (start, lowest, end, highest) = match self.reverse {
            true => (boundary(), &self.last, edge, &self.first),
            false => (edge, &self.first, boundary(), &self.last),
        };
        Some(start.unwrap_or_else(|| lowest.clone())..end.unwrap_or_else(|| successor(highest)))
    }
}

/// Returns the lowest bytes that are above `key`.
fn successor(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}
