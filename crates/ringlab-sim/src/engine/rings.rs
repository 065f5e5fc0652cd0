//! The engine's ring and the one before it, each with the loads that are counted on it.

use std::sync::Arc;

use ringlab_core::keyspace::Load;
use ringlab_core::ring::Ring;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::movement::Move;

use super::contents::Contents;
use super::picture::Bins;
use super::primaries::Primaries;

/// A ring and the load of its primaries.
pub(super) type CountedRing = (Arc<Ring>, Primaries);

/// Keeps what is derived from a ring in step with it.
#[derive(Clone, Debug)]
pub(super) struct Rings {
    /// The ring described by the spec, plus the coordinator.
    current: Arc<Ring>,
    primaries: Primaries,
    bins: Bins,
    /// The ring before the last membership change.
    previous: Option<CountedRing>,
}

impl Rings {
    /// Counts `contents` on `ring`, which has no previous ring.
    pub(super) fn new(ring: Arc<Ring>, contents: &Contents) -> Self {
        Self {
            primaries: Primaries::count(&ring, contents),
            bins: Bins::new(&ring),
            current: ring,
            previous: None,
        }
    }

    pub(super) const fn current(&self) -> &Arc<Ring> {
        &self.current
    }

    pub(super) const fn primaries(&self) -> &Primaries {
        &self.primaries
    }

    pub(super) const fn bins(&self) -> &Bins {
        &self.bins
    }

    pub(super) const fn previous(&self) -> Option<&CountedRing> {
        self.previous.as_ref()
    }

    /// Switches to the `ring` that `moves` lead to, and returns the one that it replaces.
    pub(super) fn advance(
        &mut self,
        ring: Arc<Ring>,
        moves: &[Move],
        contents: &Contents,
    ) -> CountedRing {
        let primaries = self.primaries.after(moves, &ring, contents);
        self.bins = self.bins.after(moves, &ring);
        (
            std::mem::replace(&mut self.current, ring),
            std::mem::replace(&mut self.primaries, primaries),
        )
    }

    /// Keeps a ring that [`Self::advance`] has returned, to compare the current one with.
    pub(super) fn set_previous(&mut self, previous: CountedRing) {
        self.previous = Some(previous);
    }

    /// Counts a write that changed the load of the key at `token` from `old` to `new`.
    pub(super) fn count_write(&mut self, token: Token, old: Load, new: Load) {
        self.primaries.count_write(&self.current, token, old, new);
        // Count a new key on the previous ring too, so that it does not appear to have moved.
        if let Some((ring, primaries)) = &mut self.previous {
            primaries.count_write(ring, token, old, new);
        }
    }

    /// Counts all written and lost keys again.
    pub(super) fn count_written(&mut self, contents: &Contents) {
        self.primaries.count_written(&self.current, contents);
        if let Some((ring, primaries)) = &mut self.previous {
            primaries.count_written(ring, contents);
        }
    }
}
