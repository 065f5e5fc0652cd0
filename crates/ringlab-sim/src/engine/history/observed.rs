//! Builds the history of a cluster that no engine runs, from its rings.

use ringlab_core::keyspace::Load;
use ringlab_core::ring::Ring;
use ringlab_core::ring::hash::Token;

use super::flows::{empty_matrix, index_of, summarize};
use super::{members, modulo_owners};
use crate::engine::protocol::{Cause, HistoryEntry};
use crate::engine::report::balance;

impl HistoryEntry {
    /// Describes the step between two `rings` in a store of `total` keys, for which `tokens` stand. It is an
    /// estimate unless there is a token for each key. The caller fills in the quorum and any faults.
    #[must_use]
    pub fn observed(
        previous: Option<&Self>,
        cause: Cause,
        rings: [&Ring; 2],
        tokens: &[Token],
        total: u64,
    ) -> Self {
        let old = previous.map(|entry| &entry.members[..]);
        let new = members::of(
            &Vec::from_iter(rings[1].nodes().cloned()),
            old.unwrap_or_default(),
        );
        let sides = [old.unwrap_or(&new), &new];
        let owners = modulo_owners(rings[0], rings[1]);
        let [ring, modulo] = [true, false].map(|is_ring| {
            let owner = |side: usize, token: Token| {
                let remainder = token.0.checked_rem(owners[side].len() as u64)?;
                let id = if is_ring {
                    rings[side].primary(token)?
                } else {
                    owners[side][remainder as usize]
                };
                index_of(sides[side], id)
            };
            let mut matrix = empty_matrix(sides);
            for (from, to) in tokens
                .iter()
                .filter_map(|&it| owner(0, it).zip(owner(1, it)))
            {
                matrix[from][to] += 1;
            }
            // Rounding the running sum keeps the total exact.
            let scale = |count: u64| count * total / tokens.len().max(1) as u64;
            let mut sum = 0;
            for cell in matrix.iter_mut().flatten() {
                sum += *cell;
                *cell = scale(sum) - scale(sum - *cell);
            }
            summarize(sides, matrix)
        });
        let keys = Load {
            keys: total,
            ..Load::default()
        };
        Self {
            ideal: balance(rings[0], rings[1], keys).keys,
            virtual_nodes: rings[1].virtual_nodes(),
            is_estimate: tokens.len() as u64 != total,
            ..Self::following(previous, cause, new, [ring, modulo])
        }
    }
}
