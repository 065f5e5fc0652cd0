//! The losses that the status named and the operator accepted, which excuse missing writes (D5).

use ringlab_core::ring::hash::Token;
use ringlab_core::store::storage::RangeSet;
use ringlab_core::time::Instant;

/// Ranges, each with the time before which its writes may be lost.
#[derive(Clone, Debug, Default)]
pub(crate) struct AcceptedLosses(Vec<(RangeSet, Instant)>);

impl AcceptedLosses {
    pub(crate) fn add(&mut self, ranges: &RangeSet, before: Instant) {
        if !ranges.is_empty() {
            self.0.push((ranges.clone(), before));
        }
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the time before which writes at `token` may be lost, if any may.
    pub(crate) fn before(&self, token: Token) -> Option<Instant> {
        let losses = self.0.iter().filter(|(ranges, _)| ranges.contains(token));
        losses.map(|(_, before)| *before).max()
    }
}
