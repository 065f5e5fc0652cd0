//! Coalesces adjacent segments that have the same label. [`Chain`] takes one label per segment, and
//! [`Merger`] takes several.

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::sorted;

/// Merges adjacent ranges with equal labels, given at most one label per segment.
pub(super) struct Chain<L> {
    ranges: Vec<(TokenRange, L)>,
    /// The start of the first segment, where the ring wraps around.
    seam: Option<Token>,
}

impl<L> Default for Chain<L> {
    fn default() -> Self {
        Self {
            ranges: Vec::new(),
            seam: None,
        }
    }
}

impl<L: Copy + Ord> Chain<L> {
    /// Adds a segment. Segments must be added in clockwise order.
    #[inline]
    pub(super) fn push(&mut self, segment: TokenRange, label: L) {
        match self.ranges.last_mut() {
            Some((last, last_label)) if last.to == segment.after && *last_label == label => {
                last.to = segment.to;
            }
            _ => {
                self.seam.get_or_insert(segment.after);
                self.ranges.push((segment, label));
            }
        }
    }

    /// Merges across the wrap-around and returns the ranges, sorted by end token.
    pub(super) fn finish(mut self) -> impl Iterator<Item = (TokenRange, L)> {
        if let Some(seam) = self.seam {
            close_circle(&mut self.ranges, seam);
        }
        self.ranges.into_iter()
    }
}

/// Merges adjacent ranges with equal labels, given any number of labels per segment.
pub(super) struct Merger<L> {
    /// Ranges that can no longer be extended.
    closed: Vec<(TokenRange, L)>,
    /// Ranges that end with the latest segment and may be extended by the next.
    open: Vec<(TokenRange, L)>,
    /// Scratch buffer for the next `open`, reused to avoid an allocation per segment.
    spare: Vec<(TokenRange, L)>,
    /// The start of the first segment, where the ring wraps around.
    seam: Option<Token>,
}

impl<L> Default for Merger<L> {
    fn default() -> Self {
        Self {
            closed: Vec::new(),
            open: Vec::new(),
            spare: Vec::new(),
            seam: None,
        }
    }
}

impl<L: Copy + Ord> Merger<L> {
    /// Adds a segment with its labels, which must be distinct. Segments must be added in clockwise
    /// order.
    pub(super) fn push(&mut self, segment: TokenRange, labels: impl IntoIterator<Item = L>) {
        self.seam.get_or_insert(segment.after);
        let is_adjacent = |open: &(TokenRange, L)| open.0.to == segment.after;
        for label in labels {
            let previous = self
                .open
                .iter()
                .position(|open| is_adjacent(open) && open.1 == label)
                .map(|index| self.open.swap_remove(index));
            let after = previous.map_or(segment.after, |(range, _)| range.after);
            let to = segment.to;
            self.spare.push((TokenRange { after, to }, label));
        }
        self.closed.append(&mut self.open);
        std::mem::swap(&mut self.open, &mut self.spare);
    }

    /// Merges across the wrap-around and returns the ranges, sorted by end token and then by label.
    pub(super) fn finish(mut self) -> impl Iterator<Item = (TokenRange, L)> {
        self.closed.append(&mut self.open);
        let mut merged = self.closed;
        if let Some(seam) = self.seam {
            close_circle(&mut merged, seam);
        }
        sorted::sort_by_key(&mut merged, |&(range, label)| (range.to, label));
        merged.into_iter()
    }
}

/// Joins ranges that end at `seam` with those that start there. A range that does both already
/// covers the whole ring.
fn close_circle<L: Copy + Ord>(merged: &mut Vec<(TokenRange, L)>, seam: Token) {
    let is_tail = |(range, _): &mut (TokenRange, L)| range.to == seam && range.after != seam;
    let tails: Vec<_> = merged.extract_if(.., is_tail).collect();
    for (tail, label) in tails {
        let head = merged
            .iter_mut()
            .find(|(range, other)| range.after == seam && *other == label);
        match head {
            Some((head, _)) => head.after = tail.after,
            None => merged.push((tail, label)),
        }
    }
}
