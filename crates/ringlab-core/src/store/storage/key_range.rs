//! Ranges of keys in byte order, for ordered listings.

use std::ops::Bound;

use super::KeyBuffer;
use crate::store::model::version::Siblings;

/// The keys from `start` up to `end`, in one direction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct KeyRange {
    /// The lower bound, inclusive.
    pub(crate) start: Vec<u8>,
    /// The upper bound, exclusive. `None` means that there is none.
    pub(crate) end: Option<Vec<u8>>,
    pub(crate) reverse: bool,
}

/// The first keys of a [`KeyRange`], in its direction.
#[derive(Debug, Default)]
pub(crate) struct KeyPage {
    pub(crate) keys: KeyBuffer,
    /// The [`boundary`] after the last key that was examined, or `None` at the end of the range.
    pub(crate) boundary: Option<Vec<u8>>,
}

impl KeyRange {
    pub(crate) fn contains(&self, key: &[u8]) -> bool {
        *self.start <= *key && self.end.as_deref().is_none_or(|end| key < end)
    }

    /// Returns the bounds for `BTreeMap::range`, which panics if the end is below the start.
    pub(super) fn bounds(&self) -> (Bound<&[u8]>, Bound<&[u8]>) {
        let start = &self.start[..];
        let end = self.end.as_deref().map(|end| end.max(start));
        (
            Bound::Included(start),
            end.map_or(Bound::Unbounded, Bound::Excluded),
        )
    }

    /// Returns the bound at which a listing of the range begins, if it has one there.
    pub(super) fn first_edge(&self) -> Option<Vec<u8>> {
        match self.reverse {
            true => self.end.clone(),
            false => Some(self.start.clone()),
        }
    }

    /// Removes the keys that lie before `boundary` in the range's direction.
    pub(crate) fn skip_to(&mut self, boundary: Vec<u8>) {
        if self.reverse {
            self.lower_end(boundary);
        } else {
            self.raise_start(boundary);
        }
    }

    /// Removes the keys that lie beyond `boundary` in the range's direction.
    pub(crate) fn stop_at(&mut self, boundary: Vec<u8>) {
        if self.reverse {
            self.raise_start(boundary);
        } else {
            self.lower_end(boundary);
        }
    }

    pub(crate) fn raise_start(&mut self, start: Vec<u8>) {
        self.start = start.max(std::mem::take(&mut self.start));
    }

    pub(crate) fn lower_end(&mut self, end: Vec<u8>) {
        self.end = self.end.take().into_iter().chain([end]).min();
    }
}

/// Returns the shortest bytes that are above the lower of two different keys, and not above the other.
pub(crate) fn boundary(one: &[u8], other: &[u8]) -> Vec<u8> {
    // The higher key is longer than the common prefix, and its next byte sets it apart.
    one.max(other)[..=common_prefix(one, other)].to_vec()
}

#[inline]
pub(super) fn common_prefix(one: &[u8], other: &[u8]) -> usize {
    one.iter().zip(other).take_while(|(a, b)| a == b).count()
}

pub(super) fn has_value(record: &Siblings) -> bool {
    record.values().next().is_some()
}
