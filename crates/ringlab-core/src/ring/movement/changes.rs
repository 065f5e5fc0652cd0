//! Finds the points that differ between two rings by comparing their node lists.

use std::cmp::Ordering;
use std::ops::Range;

use crate::ring::hash::{Token, virtual_token_of};
use crate::ring::{NodePoints, Ring, Spread, Zone};

/// Returns the sorted tokens of all points that were added, removed or reassigned. With
/// [`Spread::Zones`], this includes the points of nodes that changed zone.
///
/// Returns `None` if either ring has colliding points, because a node's own points then do not
/// determine what it owns. O(nodes + c log c) for c changed points.
pub(super) fn changed_tokens(before: &Ring, after: &Ring, spread: Spread) -> Option<Vec<Token>> {
    if before.has_collisions() || after.has_collisions() {
        return None;
    }
    let zone_matches = |old, new| spread == Spread::Any || zone(before, old) == zone(after, new);
    let mut changed = Vec::new();
    let skipped = match spread {
        Spread::Any => before.unchanged_prefix(after),
        Spread::Zones => 0,
    };
    let (mut old_cursor, mut new_cursor) = (skipped, skipped);
    loop {
        let (mut old_nodes, mut new_nodes) = (
            before.node_points(old_cursor),
            after.node_points(new_cursor),
        );
        // Most nodes are unchanged, so skip a whole run of them at once.
        let pairs = old_nodes.clone().zip(new_nodes.clone());
        let unchanged = pairs
            .take_while(|&(old, new)| old == new && zone_matches(old, new))
            .count();
        let (old, new) = match (old_nodes.nth(unchanged), new_nodes.nth(unchanged)) {
            (None, None) => break,
            // Both lists are sorted by id, so the smaller id is missing from the other ring.
            (Some(old), Some(new)) => match old.id.cmp(&new.id) {
                Ordering::Less => (Some(old), None),
                Ordering::Equal => (Some(old), Some(new)),
                Ordering::Greater => (None, Some(new)),
            },
            only => only,
        };
        let kept = old.zip(new).filter(|&(old, new)| zone_matches(old, new));
        let common = kept.map_or(0, |(old, new)| common_points(old, new));
        for node in [old, new].into_iter().flatten() {
            push_tokens(&mut changed, node, common..node.points);
        }
        old_cursor += unchanged + usize::from(old.is_some());
        new_cursor += unchanged + usize::from(new.is_some());
    }
    changed.sort_unstable();
    changed.dedup();
    Some(changed)
}

/// Counts the points a node keeps. Reweighting only adds or removes its highest-numbered points.
fn common_points(old: NodePoints, new: NodePoints) -> u32 {
    if old.name == new.name {
        old.points.min(new.points)
    } else {
        0
    }
}

fn push_tokens(changed: &mut Vec<Token>, node: NodePoints, indices: Range<u32>) {
    changed.extend(indices.map(|index| virtual_token_of(node.name, index)));
}

fn zone(ring: &Ring, node: NodePoints) -> Option<&Zone> {
    ring.node(node.id).map(|node| &node.zone)
}
