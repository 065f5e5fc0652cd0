//! Chooses the Redis slots to move, so that the masters' loads follow their weights.
//!
//! Heavy slots are placed first, largest first. Light slots follow in slot order and fill one master
//! at a time, and empty slots go with their neighbours, which keeps the ranges contiguous.

use std::collections::BTreeMap;

use ringlab_core::keyspace::Load;

use super::Measure;
use super::shares::serving_weight;
use crate::placement::redis_slot;
use crate::placement::topology::{Edit, Node, Role, Topology};

const SLOTS: usize = 16_384;
/// A slot is heavy above this share of an average master's load.
const HEAVY_SHARE: f64 = 0.02;

/// The slots that one master hands to another.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct SlotMove {
    /// The source.
    pub from: String,
    /// The target.
    pub to: String,
    /// The first and last slot of each range, in ascending order.
    pub ranges: Vec<(u16, u16)>,
    /// The number of slots.
    pub slots: u32,
    /// The keys in those slots.
    pub load: Load,
}

impl SlotMove {
    pub(super) fn edits(&self) -> impl Iterator<Item = Edit> {
        self.ranges.iter().map(|&(first, last)| Edit::MoveSlots {
            slots: first..=last,
            to: self.to.clone(),
        })
    }

    fn push(&mut self, slot: u16, load: Load) {
        match self.ranges.last_mut() {
            Some((_, last)) if *last + 1 == slot => *last = slot,
            _ => self.ranges.push((slot, slot)),
        }
        self.slots += 1;
        self.load += load;
    }
}

/// The load of each slot.
pub(super) struct SlotLoads(pub(super) Vec<Load>);

impl SlotLoads {
    pub(super) fn new() -> Self {
        Self(vec![Load::default(); SLOTS])
    }

    pub(super) fn add(&mut self, key: &[u8], load: Load) {
        self.0[usize::from(redis_slot(key))] += load;
    }

    /// Empties the masters with weight 0, and relieves those above `tolerance` times their share.
    /// A master that is down neither sends nor receives.
    pub(super) fn propose(&self, cluster: &Topology, by: Measure, tolerance: f64) -> Vec<SlotMove> {
        let mut proposal = Proposal::new(cluster, self.costs(by));
        if proposal.masters().next().is_none() {
            return Vec::new();
        }
        let before = proposal.owners.clone();
        let (heavy, light) = proposal.partition();
        proposal.reserve_masters(&heavy);
        for slot in heavy {
            proposal.consider(slot, proposal.neediest(), tolerance);
        }
        let mut receiver = proposal.neediest();
        // A master that overshoots its share by a light slot is not worth a second transfer.
        let mut has_received = vec![false; cluster.nodes().len()];
        for slot in light {
            if proposal.surplus(receiver) > -proposal.costs[slot] / 2.0 {
                receiver = proposal.neediest();
            }
            if proposal.owners[slot].is_some_and(|owner| !has_received[owner]) {
                has_received[receiver] |= proposal.consider(slot, receiver, tolerance);
            }
        }
        proposal.place_empty_slots(&before);
        let name = |slot: usize| Some(cluster.nodes()[proposal.owners[slot]?].name.as_str());
        self.moves(cluster, name)
    }

    /// Lists the slots whose master differs between two clusters.
    pub(super) fn moves_between(&self, before: &Topology, after: &Topology) -> Vec<SlotMove> {
        self.moves(before, |slot| master(after, slot))
    }

    fn moves<'a>(
        &self,
        before: &Topology,
        after: impl Fn(usize) -> Option<&'a str>,
    ) -> Vec<SlotMove> {
        let mut moves = BTreeMap::new();
        for (slot, &load) in self.0.iter().enumerate() {
            if let (Some(from), Some(to)) = (master(before, slot), after(slot))
                && from != to
            {
                let empty = || SlotMove {
                    from: from.into(),
                    to: to.into(),
                    ..SlotMove::default()
                };
                moves
                    .entry((from, to))
                    .or_insert_with(empty)
                    .push(slot as u16, load);
            }
        }
        moves.into_values().collect()
    }

    /// Returns each slot's load. Without any load, all slots count the same.
    fn costs(&self, by: Measure) -> Vec<f64> {
        if self.0.iter().all(|&load| by.of(load) == 0) {
            return vec![1.0; SLOTS];
        }
        self.0.iter().map(|&load| by.of(load) as f64).collect()
    }
}

/// Explains why each master that is down has no part in a proposal.
pub(super) fn notes_on_down_masters(cluster: &Topology) -> impl Iterator<Item = String> {
    let masters = cluster
        .nodes()
        .iter()
        .filter(|node| node.role == Role::Active);
    masters
        .filter(|node| !node.is_live())
        .map(|node| format!("{} is down, so no slots move to or from it.", node.name))
}

fn master(cluster: &Topology, slot: usize) -> Option<&str> {
    Some(&cluster.nodes()[usize::from(cluster.slots()?[slot]?)].name)
}

struct Proposal {
    /// By slot.
    costs: Vec<f64>,
    /// `None` for a slot that cannot move, because it has no live master.
    owners: Vec<Option<usize>>,
    /// By node.
    weights: Vec<f64>,
    loads: Vec<f64>,
    /// The load that a master should have per unit of weight.
    unit_load: f64,
}

impl Proposal {
    fn new(cluster: &Topology, mut costs: Vec<f64>) -> Self {
        let slots = cluster.slots().unwrap_or_default();
        let is_live = |&node: &usize| cluster.nodes()[node].is_live();
        let owners: Vec<_> = slots
            .iter()
            .map(|owner| owner.map(usize::from).filter(is_live))
            .collect();
        let weight = |node: &Node| {
            if node.is_live() {
                serving_weight(node)
            } else {
                0.0
            }
        };
        let weights: Vec<_> = cluster.nodes().iter().map(weight).collect();
        let mut loads = vec![0.0; weights.len()];
        for (owner, cost) in owners.iter().zip(&mut costs) {
            match *owner {
                Some(owner) => loads[owner] += *cost,
                None => *cost = 0.0,
            }
        }
        let unit_load = loads.iter().sum::<f64>() / weights.iter().sum::<f64>();
        Self {
            costs,
            owners,
            weights,
            loads,
            unit_load,
        }
    }

    fn masters(&self) -> impl Iterator<Item = usize> {
        (0..self.weights.len()).filter(|&node| self.weights[node] > 0.0)
    }

    /// Returns the heavy slots, largest first, and the light ones, those that must move first.
    fn partition(&self) -> (Vec<usize>, Vec<usize>) {
        let threshold =
            HEAVY_SHARE * self.loads.iter().sum::<f64>() / self.masters().count() as f64;
        let (mut heavy, mut light): (Vec<_>, Vec<_>) = (0..SLOTS)
            .filter(|&slot| self.costs[slot] > 0.0)
            .partition(|&slot| self.costs[slot] > threshold);
        heavy.sort_by(|&a, &b| self.costs[b].total_cmp(&self.costs[a]));
        light.sort_by_key(|&slot| self.owners[slot].is_some_and(|owner| self.weights[owner] > 0.0));
        (heavy, light)
    }

    /// A slot larger than a fair share fills a master by itself, and leaves less for the others.
    fn reserve_masters(&mut self, heavy: &[usize]) {
        let masters = self.masters().count();
        let (mut load, mut weight) = (
            self.loads.iter().sum::<f64>(),
            self.weights.iter().sum::<f64>(),
        );
        let mean_weight = weight / masters as f64;
        for &slot in heavy.iter().take(masters - 1) {
            if self.costs[slot] > mean_weight * load / weight {
                (load, weight) = (load - self.costs[slot], weight - mean_weight);
            }
        }
        self.unit_load = load / weight;
    }

    fn surplus(&self, node: usize) -> f64 {
        self.loads[node] - self.weights[node] * self.unit_load
    }

    fn neediest(&self) -> usize {
        let neediest = self
            .masters()
            .min_by(|&a, &b| self.surplus(a).total_cmp(&self.surplus(b)));
        neediest.expect("some master has a weight")
    }

    /// Moves `slot` if its master is leaving, or if that brings both nodes nearer their shares.
    /// Returns whether it moved.
    fn consider(&mut self, slot: usize, to: usize, tolerance: f64) -> bool {
        let Some(from) = self.owners[slot] else {
            return false;
        };
        let cost = self.costs[slot];
        let excess = self.loads[from] - tolerance * self.weights[from] * self.unit_load;
        let helps = excess > cost / 2.0 && self.surplus(from) - self.surplus(to) > cost;
        let moves = helps || self.weights[from] == 0.0;
        if moves {
            self.owners[slot] = Some(to);
            self.loads[from] -= cost;
            self.loads[to] += cost;
        }
        moves
    }

    /// Assigns each run of empty slots according to the slots on either side of it.
    ///
    /// The keys may be a sample, so an empty slot is not free to move. A run moves only if its
    /// master is leaving, if it joins two slots with the same target, or to give a new master its
    /// share of the slots.
    fn place_empty_slots(&mut self, before: &[Option<usize>]) {
        let is_new: Vec<_> = (0..self.weights.len())
            .map(|node| !before.contains(&Some(node)))
            .collect();
        let slots: Vec<_> = (0..SLOTS).collect();
        let kind = |slot: usize| (before[slot], self.costs[slot] == 0.0);
        for run in slots.chunk_by(|&a, &b| kind(a) == kind(b)) {
            let (first, last) = (run[0], run[run.len() - 1]);
            let (Some(master), true) = kind(first) else {
                continue;
            };
            // The new master of each adjacent slot that had the same master as the run.
            let neighbours: Vec<usize> = [first.wrapping_sub(1), last + 1]
                .into_iter()
                .filter(|&slot| before.get(slot) == Some(&Some(master)))
                .filter_map(|slot| self.owners[slot])
                .collect();
            let target = match *neighbours.as_slice() {
                [previous, next] if previous == next => Some(next),
                [previous, ..] if is_new[previous] => Some(previous),
                _ if self.weights[master] > 0.0 => None,
                [previous, ..] => Some(previous),
                [] => Some(self.neediest()),
            };
            if target.is_some() {
                self.owners[first..=last].fill(target);
            }
        }
    }
}
