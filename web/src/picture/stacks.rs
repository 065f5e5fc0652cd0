//! Decides the order of the copies in each node's column.

use ringlab_core::internal::sorted;

use super::scene::Scene;

/// A copy's node index and its height in that column, before and after the change.
pub(super) type Slots = [Option<(usize, usize)>; 2];

/// Stacks the copies that stay at the bottom of each column, primaries first. Above them are those that
/// leave, and later those that arrive, grouped by where they come from.
pub(super) fn stack(scene: &Scene) -> Vec<Slots> {
    let replicas = &scene.dots.replicas;
    let ranks = Vec::from_iter(replicas.iter().map(|replica| {
        let dot = &scene.dots.all[replica.dot];
        let leaves = replica.from.is_some() && replica.from != replica.to;
        let is_other = [replica.to != Some(dot.to), replica.from != Some(dot.from)];
        (
            leaves,
            is_other,
            replica.from.or(replica.to),
            leaves || !dot.state.lacks_quorum,
            dot.token,
        )
    }));
    let mut order = Vec::from_iter(0..replicas.len());
    sorted::sort_by_key(&mut order, |&index| ranks[index]);
    let mut heights = vec![[0; 2]; scene.nodes.len()];
    let mut slots = vec![[None; 2]; replicas.len()];
    for index in order {
        let replica = &replicas[index];
        // A copy that is made has its slot from the start, so that its neighbours do not shift.
        for (side, node) in [replica.from.or(replica.to), replica.to]
            .into_iter()
            .enumerate()
        {
            if let Some(column) = node.and_then(|node| scene.index_of(node)) {
                slots[index][side] = Some((column, heights[column][side]));
                heights[column][side] += 1;
            }
        }
    }
    slots
}

pub(super) fn tallest(slots: &[Slots]) -> usize {
    let heights = slots.iter().flatten().flatten().map(|(_, slot)| slot + 1);
    heights.max().unwrap_or(0)
}

/// Gives the scenes' columns one scale.
pub(super) fn share_scale(scenes: &mut [Scene]) {
    let capacity = scenes.iter().map(|scene| tallest(&stack(scene))).max();
    for scene in scenes {
        scene.capacity = capacity.unwrap_or(0);
    }
}
