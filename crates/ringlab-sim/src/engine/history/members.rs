//! Describes the nodes of a layout, and gives each a slot.

use ringlab_core::internal::sorted;
use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::ring::NodeSpec;

use crate::engine::protocol::{Member, fair_shares};

/// The slots that are used in turn before any higher one, because their colours differ most.
const PREFERRED_SLOTS: u32 = 12;

/// Describes running nodes. Those among the `previous` members keep their slots.
pub(super) fn of(nodes: &[NodeSpec], copies: u32, previous: &[Member]) -> Vec<Member> {
    let weight = |node: &NodeSpec| f64::from(node.weight.thousandths());
    let total_weight: f64 = nodes.iter().map(weight).sum();
    let mut nodes = Vec::from_iter(nodes);
    sorted::sort_by_key(&mut nodes, |node| node.id);
    let mut taken: SortedSet<u32> = previous.iter().map(|member| member.slot).collect();
    let mut higher = PREFERRED_SLOTS + 1..;
    let shares = fair_shares(
        &Vec::from_iter(nodes.iter().map(|node| weight(node))),
        copies,
    );
    let members = nodes.into_iter().zip(shares).map(|(node, fair_held)| {
        let known = previous.binary_search_by_key(&node.id, |member| member.id);
        let slot = known.ok().map(|index| previous[index].slot).or_else(|| {
            let first = node.id.0 % PREFERRED_SLOTS + PREFERRED_SLOTS - 1;
            let preferred = (first..first + PREFERRED_SLOTS).map(|it| it % PREFERRED_SLOTS + 1);
            preferred
                .chain(&mut higher)
                .find(|&slot| taken.insert(slot))
        });
        Member {
            id: node.id,
            name: node.name.clone(),
            fair: weight(node) / total_weight,
            fair_held,
            is_unreachable: false,
            is_wiped: false,
            is_recovering: false,
            slot: slot.unwrap_or_default(),
        }
    });
    members.collect()
}
