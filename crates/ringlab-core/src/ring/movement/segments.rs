//! Selects the segments in which two rings may differ, so that a small change does not require a
//! scan of the whole ring.

use super::ReplicatedRing;
use super::changes::changed_tokens;
use crate::ring::hash::Token;
use crate::ring::{NodeId, Replication, Ring, Spread, TokenRange};

/// A full scan is faster once a local search would visit more than one in this many points.
const FULL_SCAN_RATIO: usize = 4;

/// Returns segments, sorted by end token, that cover every token whose preference list may have
/// changed. No segment has a point of either ring in its interior.
///
/// Covers the whole ring if many points changed or the replication settings differ, and otherwise
/// only the neighbourhood of the changed points.
pub(super) fn segments(before: ReplicatedRing<'_>, after: ReplicatedRing<'_>) -> Vec<TokenRange> {
    let replication = after.replication;
    (before.replication == replication)
        .then(|| changed_tokens(before.ring, after.ring, replication.spread))
        .flatten()
        .and_then(|changed| local_segments(&changed, before.ring, after.ring, replication))
        .unwrap_or_else(|| all_segments(before.ring, after.ring))
}

/// Calls `visit` with each segment whose primary may have changed, and with its new primary. Only
/// segments that end at a changed point can be affected.
pub(super) fn primary_segments(
    before: &Ring,
    after: &Ring,
    mut visit: impl FnMut(TokenRange, NodeId),
) {
    let changed = changed_tokens(before, after, Spread::Any);
    let Some(changed) =
        changed.filter(|changed| is_cheaper_than_scan(changed.len(), before, after))
    else {
        for range in all_segments(before, after) {
            if let Some(owner) = after.primary(range.to) {
                visit(range, owner);
            }
        }
        return;
    };
    let Some(mut last) = changed.last().copied() else {
        return;
    };
    for &to in &changed {
        if let Some((point, owner)) = after.token_before_and_owner(to) {
            // The segment starts at the nearest earlier point, which is either changed or on the
            // new ring.
            let distance = |from: Token| from.distance_to(to).wrapping_sub(1);
            let after = if distance(last) < distance(point) {
                last
            } else {
                point
            };
            visit(TokenRange { after, to }, owner);
        }
        last = to;
    }
}

/// Splits the whole ring at every point of either ring.
pub(super) fn all_segments(before: &Ring, after: &Ring) -> Vec<TokenRange> {
    let ends = merge_tokens(before.points(), after.points());
    let mut last = ends.last().copied();
    let ending = |to| TokenRange {
        after: last.replace(to).unwrap_or(to),
        to,
    };
    ends.into_iter().map(ending).collect()
}

/// Merges two sorted sequences of points into sorted, distinct tokens.
fn merge_tokens(
    mut before: impl Iterator<Item = (Token, NodeId)>,
    mut after: impl Iterator<Item = (Token, NodeId)>,
) -> Vec<Token> {
    let mut tokens = Vec::new();
    let (mut old, mut new) = (before.next(), after.next());
    while let Some((token, _)) = old.into_iter().chain(new).min() {
        tokens.push(token);
        if old.is_some_and(|(old, _)| old == token) {
            old = before.next();
        }
        if new.is_some_and(|(new, _)| new == token) {
            new = after.next();
        }
    }
    tokens
}

/// Returns the segments whose preference lists can reach a changed point, or `None` if a full scan
/// is needed.
///
/// Walks counter-clockwise from each changed point until the unchanged points passed would fill a
/// preference list on their own. Tokens further back cannot be affected.
fn local_segments(
    changed: &[Token],
    before: &Ring,
    after: &Ring,
    replication: Replication,
) -> Option<Vec<TokenRange>> {
    if changed.is_empty() {
        return Some(Vec::new());
    }
    let quota = Quota::new(before, after, replication);
    // Segment boundaries, each flagged if an affected segment ends there.
    let mut cuts: Vec<(Token, bool)> = changed.iter().map(|&token| (token, true)).collect();
    let mut visited = Visited::default();
    for (index, &token) in changed.iter().enumerate() {
        visited.clear();
        let (lower, higher) = (&changed[..index], &changed[index + 1..]);
        // The other changed points, in the order the walk reaches them.
        let mut other_changes = lower.iter().rev().chain(higher.iter().rev()).peekable();
        for (point, slot, zone) in after.counter_clockwise(token) {
            if !is_cheaper_than_scan(cuts.len(), before, after) {
                return None;
            }
            let distance = point.distance_to(token);
            while other_changes
                .next_if(|other| other.distance_to(token) < distance)
                .is_some()
            {}
            if other_changes.next_if(|&&other| other == point).is_some() {
                continue;
            }
            visited.add(slot, zone);
            let full = visited.meets(&quota);
            cuts.push((point, !full));
            if full {
                break;
            }
        }
        if !visited.meets(&quota) {
            return None;
        }
    }
    cuts.sort_unstable();
    // Among equal tokens a flagged boundary sorts last and takes precedence.
    let mut last = cuts.last()?.0;
    let mut segments = Vec::with_capacity(cuts.len());
    for (index, &(to, ends)) in cuts.iter().enumerate() {
        if cuts.get(index + 1).is_some_and(|next| next.0 == to) {
            continue;
        }
        if ends {
            segments.push(TokenRange { after: last, to });
        }
        last = to;
    }
    Some(segments)
}

fn is_cheaper_than_scan(steps: usize, before: &Ring, after: &Ring) -> bool {
    steps * FULL_SCAN_RATIO < before.point_count() + after.point_count()
}

/// The numbers of distinct nodes and zones that fill any preference list on either ring.
struct Quota {
    nodes: usize,
    zones: usize,
}

impl Quota {
    fn new(before: &Ring, after: &Ring, replication: Replication) -> Self {
        let replicas = replication.replica_count();
        let needed = |count: fn(&Ring) -> usize| replicas.min(count(before).max(count(after)));
        Self {
            nodes: needed(Ring::storage_nodes),
            zones: match replication.spread {
                Spread::Any => 0,
                Spread::Zones => needed(Ring::storage_zones),
            },
        }
    }
}

/// The distinct nodes and zones visited by a walk.
#[derive(Default)]
struct Visited {
    slots: Vec<u16>,
    zones: Vec<u16>,
}

impl Visited {
    fn clear(&mut self) {
        self.slots.clear();
        self.zones.clear();
    }

    fn add(&mut self, slot: u16, zone: u16) {
        if !self.slots.contains(&slot) {
            self.slots.push(slot);
        }
        if !self.zones.contains(&zone) {
            self.zones.push(zone);
        }
    }

    fn meets(&self, quota: &Quota) -> bool {
        self.slots.len() >= quota.nodes && self.zones.len() >= quota.zones
    }
}
