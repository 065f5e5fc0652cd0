//! Builds the history of a cluster that no engine runs, from its rings.

use ringlab_core::internal::sorted;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{Replication, Ring};

use super::flows::{Change, Counter};
use super::members;
use crate::engine::protocol::{Cause, HistoryEntry, NAMED_KEYS_MAX};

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
        let layouts = rings.map(|ring| (ring, 1.into()));
        Self::observed_with_copies(previous, cause, layouts, tokens, total, &[])
    }

    /// Like [`observed`](Self::observed), for a store that may keep several copies of a key. If `keys` are
    /// all of its keys, and few, the entry names those that move.
    #[must_use]
    pub fn observed_with_copies(
        previous: Option<&Self>,
        cause: Cause,
        layouts: [(&Ring, Replication); 2],
        tokens: &[Token],
        total: u64,
        keys: &[Vec<u8>],
    ) -> Self {
        let (ring, replication) = layouts[1];
        let copies = replication.n.min(ring.storage_nodes() as u32);
        let old = previous.map(|entry| &entry.members[..]);
        let new = members::of(
            &Vec::from_iter(ring.nodes().cloned()),
            copies,
            old.unwrap_or_default(),
        );
        let down = old.into_iter().flatten().filter(|it| it.is_unreachable);
        let dead = Vec::from_iter(down.map(|it| it.id).filter(|&id| ring.node(id).is_none()));
        let change = Change {
            rings: layouts.map(|layout| layout.0),
            replication: layouts.map(|layout| layout.1),
            members: [old.unwrap_or(&new), &new],
            dead: &dead,
        };
        let mut ascending = tokens.to_vec();
        sorted::sort(&mut ascending);
        let mut counter = Counter::new(change);
        for token in ascending {
            counter.add(token, 1);
        }
        counter.scale_to(total);
        let mut entry = Self::following(previous, cause, change, counter.finish());
        entry.is_estimate = tokens.len() as u64 != total;
        if total <= NAMED_KEYS_MAX && keys.len() as u64 == total {
            entry.held.named = change.named(keys);
            entry.held.names = keys.to_vec();
        }
        entry
    }
}
