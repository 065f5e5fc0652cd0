//! Derives the figures of a history entry from what its change moves.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::keyspace::Load;
use ringlab_core::ring::{NodeId, Spread};

use super::flows::{Change, Moves, index_of};
use crate::engine::protocol::{Cause, HistoryEntry, Holdings, Redistribution};
use crate::engine::report::balance;

/// The most nodes for which every entry measures the shares of the ring.
const MEASURED_NODES_MAX: usize = 32;

impl HistoryEntry {
    /// Creates the entry after `previous`, without its quorum, faults or named keys.
    pub(super) fn following(
        previous: Option<&Self>,
        cause: Cause,
        change: Change<'_>,
        moves: Moves,
    ) -> Self {
        let Moves {
            primaries: [ring, modulo],
            copies: [held, held_by_modulo],
            supplied,
        } = moves;
        let total = Load {
            keys: ring.after.iter().sum(),
            ..Load::default()
        };
        let mut entry = Self {
            id: previous.map_or(0, |entry| entry.id + 1),
            cause,
            members: change.members[1].to_vec(),
            ideal: balance(change.rings[0], change.rings[1], total).keys,
            copies: None,
            lost: Vec::new(),
            impact: Default::default(),
            quorum: Default::default(),
            virtual_nodes: change.rings[1].virtual_nodes(),
            other_copies: other_copies(change, &ring, &held),
            running_totals: previous.map_or([0; 2], |entry| entry.running_totals),
            is_estimate: false,
            ring_peaks: None,
            ring_shares: Vec::new(),
            ring,
            modulo,
            held: Holdings {
                ideal: ideal(change, &held),
                ring: held,
                modulo: held_by_modulo,
                running_totals: previous.map_or([0; 2], |entry| entry.held.running_totals),
                spreads_over_zones: change.replication[1].spread == Spread::Zones,
                dead: change.dead.to_vec(),
                supplied,
                ..Holdings::default()
            },
        };
        if matches!(entry.cause, Cause::VirtualNodes(_)) && entry.has_few_keys() {
            entry.ring_peaks = Some([0, 1].map(|side| ring_peak(change, side)));
        }
        if entry.has_few_keys() && entry.members.len() <= MEASURED_NODES_MAX {
            entry.ring_shares = ring_shares(change, 1);
        }
        if previous.is_some_and(|previous| entry.has_other_members(previous)) {
            entry.running_totals[0] += entry.ring.moved();
            entry.running_totals[1] += entry.modulo.moved();
            entry.held.running_totals[0] += entry.held.ring.received();
            entry.held.running_totals[1] += entry.held.modulo.received();
        }
        entry
    }

    /// Returns the moves that leave every copy where this entry put it.
    pub(super) fn unchanged(&self) -> Moves {
        let still = |previous: &Redistribution| Redistribution {
            before: previous.after.clone(),
            after: previous.after.clone(),
            flows: Vec::new(),
        };
        Moves {
            primaries: [still(&self.ring), still(&self.modulo)],
            copies: [still(&self.held.ring), still(&self.held.modulo)],
            supplied: Vec::new(),
        }
    }
}

/// Returns each member's part of the ring, counting every replica of a range. O(points).
fn ring_shares(change: Change<'_>, side: usize) -> Vec<f64> {
    let (ring, members) = (change.rings[side], change.members[side]);
    let mut shares = vec![0.0; members.len()];
    for (range, _) in ring.ranges() {
        let replicas = ring.preference_list(range.to, change.replication[side]);
        for index in replicas.iter().filter_map(|&node| index_of(members, node)) {
            shares[index] += range.share() / replicas.len() as f64;
        }
    }
    shares
}

/// Returns the largest part of the ring that a node stores, as a multiple of its fair share.
fn ring_peak(change: Change<'_>, side: usize) -> f64 {
    let storing = change.members[side]
        .iter()
        .zip(ring_shares(change, side))
        .filter(|(member, _)| member.fair_held > 0.0);
    storing
        .map(|(member, share)| share / member.fair_held)
        .fold(1.0, f64::max)
}

/// Adds up the growth of the nodes' fair shares, in copies.
fn ideal(change: Change<'_>, held: &Redistribution) -> u64 {
    let [old, new] = change.members;
    let total = |copies: &[u64]| copies.iter().sum::<u64>() as f64;
    let (before, after) = (total(&held.before), total(&held.after));
    let growth = new.iter().map(|member| {
        let was = index_of(old, member.id).map_or(0.0, |index| old[index].fair_held);
        (member.fair_held * after - was * before).max(0.0)
    });
    growth.sum::<f64>().round() as u64
}

fn other_copies(
    change: Change<'_>,
    primaries: &Redistribution,
    held: &Redistribution,
) -> Vec<(NodeId, u64, u64)> {
    let mut copies = SortedMap::<NodeId, [u64; 2]>::new();
    let sides = [
        (&held.before, &primaries.before),
        (&held.after, &primaries.after),
    ];
    for (side, (held, primaries)) in sides.into_iter().enumerate() {
        for (index, member) in change.members[side].iter().enumerate() {
            if held[index] > primaries[index] {
                copies.entry(member.id).or_default()[side] = held[index] - primaries[index];
            }
        }
    }
    copies
        .into_iter()
        .map(|(node, [old, new])| (node, old, new))
        .collect()
}
