//! Selects the dot issuers and fallbacks for a request, taking peer health into account.

use smallvec::SmallVec;

use crate::ring::hash::Token;
use crate::ring::{NodeId, REPLICAS_MAX};
use crate::sorted;
use crate::store::model::health::Health;
use crate::store::model::pair::Key;
use crate::store::model::quorum::{Quorum, State};
use crate::store::protocol::layout::Layout;

use super::ClusterView;

/// Number of fallback candidates considered beyond the maximum replica count.
pub(crate) const FALLBACKS_MAX: usize = 8;
/// Maximum number of ranges scanned for fallbacks. It is generous because a node with a hundred
/// times its neighbours' weight owns long runs of ranges.
const FALLBACK_STEPS_MAX: usize = 1_024;

/// Returns whether the quorum cannot be reached without nodes that are marked down.
pub(super) fn is_quorum_impossible(quorum: &Quorum, view: ClusterView<'_>) -> bool {
    let is_down = |&node: &NodeId| (view.health)(node) == Health::Down;
    let down: Vec<NodeId> = quorum.voters().filter(is_down).collect();
    if down.is_empty() {
        return false;
    }
    let mut quorum = quorum.clone();
    for node in down {
        quorum.vote(node, false);
    }
    quorum.state() == State::Impossible
}

/// Returns the nodes that may assign a write's dot, best first, each with the replica it stands in
/// for if it is a fallback.
///
/// Candidates are the owners in the ring used for reads, ordered by `rank` and then by health. New
/// owners are excluded during a change because their data is incomplete. Fallbacks are used only if
/// the quorum is sloppy and all owners are down.
pub(super) fn dot_issuers<K: Ord>(
    quorum: &Quorum,
    view: ClusterView<'_>,
    key: &Key,
    is_sloppy: bool,
    rank: impl Fn(NodeId) -> K,
) -> SmallVec<(NodeId, Option<NodeId>), 4> {
    let owners = || quorum.first_list().map(|node| (node, None));
    let mut available = SmallVec::<_, 4>::new();
    available.extend(owners().filter(|&(node, _)| (view.health)(node) != Health::Down));
    sorted::sort_by_key(&mut available, |&(node, _)| {
        (rank(node), (view.health)(node))
    });
    if !available.is_empty() {
        return available;
    }
    let intended = match quorum.first_list().next() {
        Some(first) if is_sloppy => first,
        // The failure detector can be wrong, so try the owners even if all are marked down.
        _ => return owners().collect(),
    };
    let fallbacks = fallbacks_up(view, key).filter(|&node| !quorum.has_voter(node));
    fallbacks.map(|node| (node, Some(intended))).collect()
}

/// Returns the [`fallbacks`] that are not marked down.
pub(super) fn fallbacks_up<'a>(
    view: ClusterView<'a>,
    key: &Key,
) -> impl Iterator<Item = NodeId> + use<'a> {
    let is_down = |node: &NodeId| (view.health)(*node) == Health::Down;
    let nodes = fallbacks(view.layout, key);
    nodes.into_iter().filter(move |node| !is_down(node))
}

/// Returns up to [`REPLICAS_MAX`] + [`FALLBACKS_MAX`] distinct nodes clockwise from `key`,
/// including its replicas. Skips nodes declared lost, whose hints might never be delivered.
pub(crate) fn fallbacks(layout: &Layout, key: &Key) -> Vec<NodeId> {
    let ring = layout.reads();
    let limit = (REPLICAS_MAX + FALLBACKS_MAX).min(ring.storage_nodes());
    let mut nodes = Vec::with_capacity(limit);
    let mut token = key.token();
    for _ in 0..FALLBACK_STEPS_MAX {
        if nodes.len() >= limit {
            break;
        }
        let Some((range, owner)) = ring.range_at(token) else {
            break;
        };
        if !nodes.contains(&owner) && !layout.has_lost(owner) {
            nodes.push(owner);
        }
        token = Token(range.to.0.wrapping_add(1));
    }
    nodes
}
