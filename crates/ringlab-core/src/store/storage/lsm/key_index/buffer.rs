//! Keys of a table, collected in ring order and then sorted in memory.

use std::ops::Range;

use crate::store::model::version::Siblings;
use crate::store::storage::KeyRange;
use crate::store::storage::key_range::has_value;

use super::KeyEntry;

/// The size of a [`Span`] on a 64-bit target. It decides where a sorted run ends, and so the disk
/// operations, which must be the same in WebAssembly.
const SPAN_BYTES: usize = 16;
const _: () = assert!(size_of::<Span>() <= SPAN_BYTES);

#[derive(Clone, Debug, Default)]
pub(super) struct KeyBuffer {
    bytes: Vec<u8>,
    spans: Vec<Span>,
}

/// Where a key is in the buffer.
#[derive(Clone, Copy, Debug)]
struct Span {
    start: usize,
    length: u32,
    has_value: bool,
}

impl Span {
    const fn range(self) -> Range<usize> {
        self.start..self.start + self.length as usize
    }
}

impl KeyBuffer {
    pub(super) fn push(&mut self, key: &[u8], has_value: bool) {
        self.spans.push(Span {
            start: self.bytes.len(),
            // The cast is safe: a key is part of a block, whose length has 32 bits.
            length: key.len() as u32,
            has_value,
        });
        self.bytes.extend_from_slice(key);
    }

    pub(super) fn memory_bytes(&self) -> usize {
        self.bytes.len() + self.spans.len() * SPAN_BYTES
    }

    pub(super) fn sort(&mut self) {
        let bytes = &self.bytes;
        self.spans.sort_unstable_by_key(|span| &bytes[span.range()]);
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], bool)> {
        let spans = self.spans.iter();
        spans.map(|span| (&self.bytes[span.range()], span.has_value))
    }

    /// Returns the positions of the keys in `range`. The buffer must be sorted.
    pub(super) fn positions(&self, range: &KeyRange) -> Range<usize> {
        let below = |bound: &[u8]| {
            let is_below = |span: &Span| self.bytes[span.range()] < *bound;
            self.spans.partition_point(is_below)
        };
        below(&range.start)..range.end.as_deref().map_or(self.spans.len(), below)
    }

    pub(super) fn get(&self, position: usize) -> KeyEntry {
        let span = self.spans[position];
        (self.bytes[span.range()].into(), span.has_value)
    }
}

/// Returns whether a table's entry has a value. A malformed one counts, so that reading it fails.
pub(super) fn encodes_value(entry: &[u8]) -> bool {
    !entry.is_empty() && Siblings::decode(entry).map_or(true, |record| has_value(&record))
}
