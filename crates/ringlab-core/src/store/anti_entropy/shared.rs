//! Chooses anti-entropy peers and finds the ranges that two nodes both replicate.
//!
//! A node's ranges lie directly counter-clockwise of its virtual nodes. Walking backwards from one,
//! the node moves down the preference list until it drops out, and it does not return before its
//! previous virtual node. The walks therefore visit few ranges: about 1,000 of 256,000 in a ring of
//! 1,000 nodes with 256 virtual nodes each. Two nodes share 1.1 ranges on average in that ring, and
//! 107 in a ring of 5 nodes. A Merkle tree covers only those.

use std::sync::Arc;

use crate::ring::hash::{Token, virtual_token};
use crate::ring::{NodeId, TokenRange};
use crate::sorted::{SortedMap, SortedSet};
use crate::store::protocol::layout::Placement;
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::RangeSet;

/// Caches, for each peer, the token ranges that both it and this node replicate. The cache is rebuilt
/// when the placement changes, and is cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedRanges(Option<Arc<(Placement, SortedMap<NodeId, RangeSet>)>>);

impl SharedRanges {
    /// Returns what [`ranges`] does. `local` must be the same in every call.
    pub(super) fn get(&mut self, placement: &Placement, local: NodeId, peer: NodeId) -> RangeSet {
        self.0.take_if(|cached| {
            !Arc::ptr_eq(&cached.0.ring, &placement.ring) || cached.0.sizes != placement.sizes
        });
        let cached = self.0.get_or_insert_with(|| {
            let mut shared = SortedMap::<NodeId, Vec<TokenRange>>::new();
            visit_ranges(placement, local, |range, replicas| {
                for &replica in replicas.iter().filter(|&&replica| replica != local) {
                    shared.entry(replica).or_default().push(range);
                }
            });
            let sets = shared.into_iter();
            let sets = sets.map(|(peer, ranges)| (peer, ranges.into_iter().collect()));
            Arc::new((placement.clone(), sets.collect()))
        });
        cached.1.get(&peer).cloned().unwrap_or_default()
    }
}

/// Picks another replica of a random range that this node owns. Peers that share more ranges are
/// picked more often.
pub(super) fn random_peer(placement: &Placement, out: &mut Outbox<'_>) -> Option<NodeId> {
    let ring = &placement.ring;
    let local = ring.node(out.id)?;
    let count = ring.virtual_nodes_of(local.id);
    if count == 0 {
        return None;
    }
    let index = out.random_below(count.into()) as u32;
    let token = virtual_token(local.name.as_str().as_bytes(), index);
    let list = placement.replicas(token);
    let others: Vec<NodeId> = list.iter().copied().filter(|&id| id != local.id).collect();
    if others.is_empty() {
        return None;
    }
    let chosen = out.random_below(others.len() as u64) as usize;
    others.get(chosen).copied()
}

/// Returns the tokens that both nodes replicate. O(N x ranges held by `one`).
pub(crate) fn ranges(placement: &Placement, one: NodeId, other: NodeId) -> RangeSet {
    let mut ranges = Vec::new();
    visit_ranges(placement, one, |range, replicas| {
        if replicas.contains(&other) {
            ranges.push(range);
        }
    });
    ranges.into_iter().collect()
}

/// Returns the nodes that share a range with `node`.
pub(crate) fn peers(placement: &Placement, node: NodeId) -> SortedSet<NodeId> {
    let mut peers = SortedSet::new();
    visit_ranges(placement, node, |_, replicas| {
        peers.extend(replicas.iter().copied())
    });
    peers.remove(&node);
    peers
}

/// Calls `visit` with each range that `one` replicates, and that range's replicas.
fn visit_ranges(placement: &Placement, one: NodeId, mut visit: impl FnMut(TokenRange, &[NodeId])) {
    let ring = &placement.ring;
    let Some(node) = ring.node(one) else {
        return;
    };
    for index in 0..ring.virtual_nodes_of(one) {
        let from = virtual_token(node.name.as_str().as_bytes(), index);
        let mut token = from;
        while let Some((after, owner)) = ring.token_before_and_owner(token) {
            // All tokens in a range have the same replicas. Use the midpoint, because lookups are
            // slowest exactly at a virtual node.
            let list =
                placement.replicas(Token(token.0.wrapping_sub(after.distance_to(token) / 2)));
            if !list.contains(&one) || owner == one && token != from {
                break;
            }
            visit(TokenRange { after, to: token }, &list);
            token = after;
            if token == from {
                break;
            }
        }
    }
}
