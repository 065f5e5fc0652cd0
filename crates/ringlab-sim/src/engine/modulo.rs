//! Counts the keys that `hash mod n` placement would have moved. The figure is only for comparison,
//! so it is computed incrementally and never delays a change.

use ringlab_core::internal::keyspace::moved_by_modulo;
use ringlab_core::keyspace::Load;
use ringlab_core::ring::Ring;
use ringlab_core::ring::hash::Token;

use super::contents::Contents;

/// Rows counted per call, which take a few milliseconds in a browser.
pub(super) const ROWS_PER_CALL: u32 = 250_000;

/// The state of an incremental count.
#[derive(Clone, Copy, Debug)]
pub(super) struct ModuloCounter {
    before: u32,
    after: u32,
    next_row: u32,
    moved: Load,
}

impl ModuloCounter {
    /// Starts a count for the change from `before` to `after`.
    pub(super) fn between(before: &Ring, after: &Ring) -> Self {
        let nodes = |ring: &Ring| u32::try_from(ring.storage_nodes()).unwrap_or(u32::MAX);
        Self {
            before: nodes(before),
            after: nodes(after),
            next_row: 0,
            moved: Load::default(),
        }
    }

    /// Counts up to `rows` more rows. After the last row, returns the total including client
    /// writes.
    ///
    /// Takes O(rows), plus O(written and lost keys) on the final call.
    pub(super) fn count(&mut self, contents: &Contents, rows: u32) -> Option<Load> {
        let keyspace = contents.keyspace();
        let end = self.next_row.saturating_add(rows).min(keyspace.len());
        self.moved += moved_by_modulo(keyspace, self.next_row..end, self.before, self.after);
        self.next_row = end;
        if end < keyspace.len() {
            return None;
        }
        let mut moved = self.moved;
        let lost = contents.lost().ranges();
        for rows in lost.flat_map(|range| keyspace.rows(range).runs()) {
            moved -= moved_by_modulo(keyspace, rows, self.before, self.after);
        }
        contents.for_each_write(&mut |token, added, shadowed| {
            if self.moves(token) {
                moved = moved + added - shadowed;
            }
        });
        Some(moved)
    }

    fn moves(&self, token: Token) -> bool {
        let node = |nodes: u32| token.0.checked_rem(nodes.into());
        self.before > 0 && self.after > 0 && node(self.before) != node(self.after)
    }
}
