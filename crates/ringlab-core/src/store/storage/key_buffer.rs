//! Keys with their summaries, stored together so that adding one rarely allocates.

use std::ops::Range;

use super::{KeyRange, Summary};

/// The size of a [`Span`] on a 64-bit target. It decides where a sorted run ends, and so the disk
/// operations, which must be the same in WebAssembly.
const SPAN_BYTES: usize = 32;
const _: () = assert!(size_of::<Span>() <= SPAN_BYTES);

/// Two buffers are equal if the same keys and summaries were added to them in the same order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct KeyBuffer {
    bytes: Vec<u8>,
    spans: Vec<Span>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Span {
    /// Where the key is in the buffer.
    key: Range<usize>,
    summary: Summary,
}

impl KeyBuffer {
    /// Creates a buffer with room for this many keys of a usual length.
    pub(super) fn with_capacity(keys: usize) -> Self {
        Self {
            bytes: Vec::with_capacity(keys * SPAN_BYTES),
            spans: Vec::with_capacity(keys),
        }
    }

    #[inline]
    pub(crate) fn push(&mut self, key: &[u8], summary: Summary) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(key);
        let key = start..self.bytes.len();
        self.spans.push(Span { key, summary });
    }

    pub(super) fn clear(&mut self) {
        self.bytes.clear();
        self.spans.clear();
    }

    pub(crate) const fn len(&self) -> usize {
        self.spans.len()
    }

    pub(super) const fn memory_bytes(&self) -> usize {
        self.bytes.len() + self.spans.len() * SPAN_BYTES
    }

    pub(super) fn sort(&mut self) {
        let bytes = &self.bytes;
        self.spans
            .sort_unstable_by_key(|span| &bytes[span.key.clone()]);
    }

    pub(super) fn reverse(&mut self) {
        self.spans.reverse();
    }

    #[inline]
    pub(super) fn get(&self, position: usize) -> Option<(&[u8], Summary)> {
        self.spans.get(position).map(|span| self.entry(span))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&[u8], Summary)> {
        self.spans.iter().map(|span| self.entry(span))
    }

    /// Returns the keys in `range`, in ascending order. The buffer must be sorted.
    pub(super) fn within<'a>(
        &'a self,
        range: &KeyRange,
    ) -> impl DoubleEndedIterator<Item = (&'a [u8], Summary)> + use<'a> {
        let below = |bound: &[u8]| {
            let is_below = |span: &Span| self.entry(span).0 < bound;
            self.spans.partition_point(is_below)
        };
        let positions = below(&range.start)..range.end.as_deref().map_or(self.len(), below);
        positions.map(|position| self.entry(&self.spans[position]))
    }

    #[inline]
    fn entry(&self, span: &Span) -> (&[u8], Summary) {
        (&self.bytes[span.key.clone()], span.summary)
    }
}
