//! What `hash mod n` would have moved, counted key by key, some keys at a time: it is for showing
//! only, and nobody waits for it.

use ringlab::keyspace::{Load, moved_by_modulo};
use ringlab::ring::Ring;
use ringlab::ring::hash::Token;

use super::contents::Contents;

/// Keys counted in one call: a few milliseconds in a browser.
pub(super) const ROWS_PER_CALL: u32 = 250_000;

/// A count under way.
#[derive(Clone, Copy, Debug)]
pub(super) struct Modulo {
    before: u32,
    after: u32,
    next_row: u32,
    moved: Load,
}

impl Modulo {
    /// The count for a change from one ring to another.
    pub(super) fn between(before: &Ring, after: &Ring) -> Self {
        let nodes = |ring: &Ring| u32::try_from(ring.storage_nodes()).unwrap_or(u32::MAX);
        Self {
            before: nodes(before),
            after: nodes(after),
            next_row: 0,
            moved: Load::default(),
        }
    }

    /// Counts on for at most `rows` keys; gives the sum once all are counted, those that were written
    /// with them. O(rows, and in the end written keys).
    pub(super) fn count(&mut self, contents: &Contents, rows: u32) -> Option<Load> {
        let keyspace = contents.keyspace();
        let end = self.next_row.saturating_add(rows).min(keyspace.len());
        self.moved += moved_by_modulo(keyspace, self.next_row..end, self.before, self.after);
        self.next_row = end;
        if end < keyspace.len() {
            return None;
        }
        let mut moved = self.moved;
        contents.each_change(&mut |token, adds, hides| {
            if self.moves(token) {
                moved = moved + adds - hides;
            }
        });
        Some(moved)
    }

    fn moves(&self, token: Token) -> bool {
        let node = |nodes: u32| token.0.checked_rem(nodes.into());
        self.before > 0 && self.after > 0 && node(self.before) != node(self.after)
    }
}
