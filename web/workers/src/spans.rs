//! Ranges of a hash space, as fractions of the whole.

use ringlab_core::ring::TokenRange;
use ringlab_core::ring::hash::Token;
use serde::{Deserialize, Serialize};

/// A range that does not wrap, and its owner.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Span {
    /// The start, from 0 to 1.
    pub start: f64,
    /// The end, which is greater than the start.
    pub end: f64,
    /// The owner's index.
    pub owner: usize,
}

impl Span {
    pub fn width(&self) -> f64 {
        self.end - self.start
    }
}

/// Returns how far round the ring `token` is, from 0 to 1.
#[must_use]
pub fn position(token: Token) -> f64 {
    token.0 as f64 / TokenRange::RING_WIDTH as f64
}

/// Converts ascending points to spans. Each point owns the span that ends at it, so the first one
/// also owns what follows the last.
pub fn spans_from_points(points: impl IntoIterator<Item = (f64, usize)>) -> Vec<Span> {
    let mut points = points.into_iter().peekable();
    let wrapped = points.peek().map(|&(_, owner)| (1.0, owner));
    let (mut spans, mut start) = (Vec::new(), 0.0);
    for (end, owner) in points.chain(wrapped) {
        if end > start {
            spans.push(Span { start, end, owner });
            start = end;
        }
    }
    spans
}

/// Returns the parts of `after` that had another owner in `before`. Both must be ascending.
#[must_use]
pub fn changed_spans(mut before: &[Span], mut after: &[Span]) -> Vec<Span> {
    let mut changed = Vec::new();
    while let ([old, older @ ..], [new, newer @ ..]) = (before, after) {
        let (start, end) = (old.start.max(new.start), old.end.min(new.end));
        if start < end && old.owner != new.owner {
            changed.push(Span { start, end, ..*new });
        }
        if old.end < new.end {
            before = older;
        } else {
            after = newer;
        }
    }
    changed
}
