//! Computes the cost of a membership change and the ideal cost under perfect balance.

use ringlab_core::internal::model::QuorumConfig;
use ringlab_core::internal::sorted;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::keyspace::Load;
use ringlab_core::ring::movement::{Movement, Transfer, exchanges};
use ringlab_core::ring::{NodeId, Ring, TokenRange};
use ringlab_core::store::storage::RangeSet;
use ringlab_core::time::Instant;

use super::contents::Contents;
use super::primaries::Primaries;
use crate::engine::protocol::{ChangeReport, LINKS_MAX, UndoAction};

/// A ring and its primary loads, before or after a change.
#[derive(Clone, Copy)]
pub(super) struct Side<'a> {
    pub(super) ring: &'a Ring,
    pub(super) primaries: &'a Primaries,
}

/// A ring with its N, R and W.
#[derive(Clone, Copy)]
pub(super) struct ReplicatedRing<'a> {
    pub(super) ring: &'a Ring,
    pub(super) quorum: QuorumConfig,
}

/// The ranges that move when the ring or the quorum config changes.
pub(super) struct Moved {
    pub(super) movement: Movement,
    /// The required transfers. Normally these fill new owners. If the new read quorum could miss
    /// earlier writes, every old owner sends to every new owner.
    copies: Vec<Transfer>,
    /// Number of owners per range after the change.
    owners: u32,
}

impl Moved {
    /// Compares two rings in O(points x replicas), using only live nodes as sources.
    pub(super) fn between<'a>(
        before: ReplicatedRing<'a>,
        after: ReplicatedRing<'a>,
        is_alive: impl Fn(NodeId) -> bool,
    ) -> Self {
        let placement = |side: ReplicatedRing<'a>| (side.ring, side.quorum.replication);
        let effective =
            |side: ReplicatedRing<'a>| side.quorum.limited_to(side.ring.storage_nodes());
        let movement = Movement::between(placement(before), placement(after), &is_alive);
        let mut copies = if effective(after).sees_writes_of(&effective(before)) {
            movement.copies().to_vec()
        } else {
            exchanges(placement(before), placement(after))
        };
        copies.retain(|copy| is_alive(copy.from));
        Self {
            movement,
            copies,
            owners: effective(after).replication.n,
        }
    }
}

/// Builds the report for a change, in O(changed ranges x log keys). The `hash mod n` figure is
/// filled in [later](super::modulo).
pub(super) fn report(
    action: UndoAction,
    began: Instant,
    before: Side<'_>,
    after: Side<'_>,
    moved: &Moved,
    contents: &Contents,
) -> ChangeReport {
    let Moved {
        movement,
        copies,
        owners,
    } = moved;
    let sum = |ranges: &[TokenRange]| ranges.iter().map(|range| contents.load(*range)).sum();
    let sent = sent(copies, contents);
    let (links, links_left_out) = links(&sent);
    let lost = sum(movement.lost());
    // Wiping the nodes has already taken their keys out of the contents.
    let lost_earlier = contents.lost_in(movement.lost());
    let gained = movement.gains().iter();
    let gained: Load = gained.map(|gained| contents.load(gained.range)).sum();
    // Every new owner gains the lost ranges, but no source can send them.
    let to_copy = (0..*owners).fold(gained, |left, _| left - lost);
    ChangeReport {
        possible_loss: None,
        action,
        began,
        ended: None,
        total: contents.total(),
        moved: movement
            .primaries()
            .iter()
            .map(|moved| contents.load(moved.range))
            .sum(),
        rerouted: sum(movement.rerouted()),
        to_copy,
        sent_again: saturating_sub(received(copies, contents), to_copy),
        sent: sent.iter().map(|(_, load)| *load).sum(),
        lost: lost + lost_earlier,
        share_moved: TokenRange::share_of(movement.moved_width()),
        balance: balance(before.ring, after.ring, contents.total()),
        modulo: None,
        keys: (
            before.primaries.keys(before.ring),
            after.primaries.keys(after.ring),
        ),
        requests: (
            before.primaries.requests(before.ring),
            after.primaries.requests(after.ring),
        ),
        hottest: after.primaries.hottest(after.ring, contents),
        links,
        links_left_out,
    }
}

/// Sums the transferred load, counting each key once per target regardless of the number of
/// sources.
fn received(copies: &[Transfer], contents: &Contents) -> Load {
    let mut received = SortedMap::<_, Vec<_>>::new();
    for copy in copies {
        received.entry(copy.to).or_default().push(copy.range);
    }
    let sets = received
        .into_values()
        .map(|ranges| ranges.into_iter().collect::<RangeSet>());
    sets.map(|set| load_of(&set, contents)).sum()
}

fn load_of(ranges: &RangeSet, contents: &Contents) -> Load {
    ranges.ranges().map(|range| contents.load(range)).sum()
}

fn saturating_sub(all: Load, part: Load) -> Load {
    Load {
        keys: all.keys.saturating_sub(part.keys),
        requests: all.requests.saturating_sub(part.requests),
        bytes: all.bytes.saturating_sub(part.bytes),
    }
}

/// Sums the transferred load for each source and target.
fn sent(copies: &[Transfer], contents: &Contents) -> SortedMap<(NodeId, NodeId), Load> {
    let mut loads = SortedMap::<_, Load>::new();
    for copy in copies {
        *loads.entry((copy.from, copy.to)).or_default() += contents.load(copy.range);
    }
    loads
}

/// Returns the [`LINKS_MAX`] largest transfers by bytes, and the number omitted.
fn links(sent: &SortedMap<(NodeId, NodeId), Load>) -> (Vec<(NodeId, NodeId, Load)>, u32) {
    let mut links: Vec<_> = sent
        .iter()
        .map(|(&(from, to), &load)| (from, to, load))
        .collect();
    sorted::sort_by_key(&mut links, |&(from, to, load)| {
        (std::cmp::Reverse(load.bytes), from, to)
    });
    let left_out = links.len().saturating_sub(LINKS_MAX) as u32;
    links.truncate(LINKS_MAX);
    (links, left_out)
}

/// Returns the load that would move if every node owned exactly its fair share before and after.
pub(super) fn balance(before: &Ring, after: &Ring, total: Load) -> Load {
    let total_weight = |ring: &Ring| -> u128 {
        ring.nodes()
            .map(|node| u128::from(node.weight.thousandths()))
            .sum()
    };
    let (weight_before, weight_after) = (total_weight(before), total_weight(after));
    let grown: u128 = after
        .nodes()
        .map(|node| {
            let old_weight = before
                .node(node.id)
                .map_or(0, |node| node.weight.thousandths());
            let fair_after = u128::from(node.weight.thousandths()) * weight_before;
            fair_after.saturating_sub(u128::from(old_weight) * weight_after)
        })
        .sum();
    let scale = |amount: u64| {
        let denominator = weight_before * weight_after;
        // Round to nearest. A ring's total weight is below 2^27, so this cannot overflow.
        u64::try_from((u128::from(amount) * grown + denominator / 2) / denominator.max(1))
            .unwrap_or(u64::MAX)
    };
    Load {
        keys: scale(total.keys),
        requests: scale(total.requests),
        bytes: scale(total.bytes),
    }
}
