//! Counts what a change moves.

mod headline;
mod kafka;
mod report;

use ringlab_core::keyspace::Load;

pub use self::kafka::BrokerLoad;
pub use self::report::Plan;
pub(super) use self::report::{hot_key_table, node_table, slot_table};
use super::analysis::{Context, Task};
use super::capacity::share_by_size;
use super::majority::Masters;
use super::options::no_effect;
use super::shares::peak;
use super::slots::{SlotLoads, notes_on_down_masters};
use super::tally::Tally;
use super::{Analysis, Change, Machines, NodeLoad, Options, PlanError, SlotMove, Step, format};
use crate::placement::Topology;

/// Plans `change`. With no edits, the plan shows today's balance and hot keys.
///
/// # Errors
///
/// Fails if an option is invalid, or the system cannot make the change.
pub fn plan(
    topology: &Topology,
    change: &Change,
    options: &Options,
) -> Result<Analysis<Plan>, PlanError> {
    let target = if change.needs_slot_moves(topology) {
        change.stage(topology)?
    } else {
        change.apply(topology, &[])?
    };
    let counts = match (topology.slots(), target.slots()) {
        (Some(_), Some(_)) => Counts::BySlot(SlotLoads::new()),
        _ => Counts::ByKey(Box::new(Tally::new(topology, &target))),
    };
    Analysis::new(
        topology,
        options,
        Planning {
            change: change.clone(),
            target,
            counts,
        },
    )
}

struct Planning {
    change: Change,
    /// The topology after the change, but before any slot moves that are still to be chosen.
    target: Topology,
    counts: Counts,
}

enum Counts {
    ByKey(Box<Tally>),
    BySlot(SlotLoads),
}

impl Task<Plan> for Planning {
    fn needs_sample(&self) -> bool {
        false
    }

    fn target(&self) -> Option<&Topology> {
        Some(&self.target)
    }

    fn computes_owners(&self, context: &Context) -> bool {
        !context.input.is_recorded || kafka::moves_keys([&context.topology, &self.target])
    }

    fn count(&mut self, _: &Topology, key: &[u8], load: Load) {
        match &mut self.counts {
            Counts::ByKey(tally) => tally.add(key, load),
            Counts::BySlot(slots) => slots.add(key, load),
        }
    }

    fn step(&mut self, context: &Context) -> Result<Step<Plan>, PlanError> {
        let (before, input) = (&context.topology, &context.input);
        if input.unread_records > 0 && input.rows == 0 && kafka::moves_keys([before, &self.target])
        {
            return Err(context.no_hashed_keys());
        }
        let slots = match &self.counts {
            Counts::ByKey(tally) => return Ok(Step::Done(self.report(context, tally, Vec::new()))),
            Counts::BySlot(slots) => slots,
        };
        let moves = if self.change.needs_slot_moves(before) {
            slots.propose(&self.target, context.options.measure(), 1.0)
        } else {
            slots.moves_between(before, &self.target)
        };
        let tally = Tally::of_slots(before, &self.change.apply(before, &moves)?, &slots.0);
        Ok(Step::Done(self.report(context, &tally, moves)))
    }
}

impl Planning {
    fn report(&self, context: &Context, tally: &Tally, slot_moves: Vec<SlotMove>) -> Plan {
        let (by, mut nodes) = (context.options.measure(), tally.active_nodes());
        let sides = [&context.topology, &tally.diff.after];
        let recorded = context.caveats.recorded();
        if let Some(recorded) = recorded {
            recorded.correct(&mut nodes, kafka::moves_keys(sides));
        }
        let Options {
            machines,
            machine_sizes,
            ..
        } = &context.options;
        share_by_size(&mut nodes, *machines, machine_sizes);
        let is_resized = |node: &NodeLoad| {
            let weights = [node.weight_before, node.weight_after];
            weights[0] != weights[1] && !weights.contains(&0.0)
        };
        let resizes_machines = *machines == Machines::Resized
            && machine_sizes.is_empty()
            && nodes.iter().any(is_resized);
        let has_sizes = context.input.total.bytes > 0;
        let most =
            |bytes: fn(&NodeLoad) -> u64| nodes.iter().map(bytes).max().filter(|_| has_sizes);
        let mut notes = context.notes(&[&context.topology, &tally.diff.after]);
        let amount = |keys: u64| {
            if context.input.is_hash_space {
                let share = keys as f64 / context.input.total.keys as f64;
                format!("{} of the hash space", format::percent(share))
            } else {
                format::plural(keys, "key")
            }
        };
        if tally.unserved > 0 {
            let keys = amount(tally.unserved);
            let node = context.topology.profile().node;
            notes.push(format!(
                "No {node} serves {keys} today, so no transfer includes those keys."
            ));
        }
        if tally.blocked > 0 {
            notes.push(format!(
                "A node that is down would have to send or receive {}. The transfers and the keys \
                 to migrate leave those copies out, so plan again once it is up.",
                amount(tally.blocked)
            ));
        }
        if self.change.needs_slot_moves(&context.topology) {
            notes.extend(notes_on_down_masters(&tally.diff.after));
        }
        if tally.unhashed > 0 {
            let (keys, hashed) = (
                amount(tally.unhashed),
                tally.diff.after.hashed().description,
            );
            let owner = tally.diff.after.profile().owner;
            notes.push(format!(
                "The new system hashes {hashed}, and has no fixed {owner} for {keys}."
            ));
        }
        let is_stopped = |topology| Masters::new(topology).stoppage(&[]).is_some();
        let mut plan = Plan {
            summary: String::new(),
            placement: context.topology.description(),
            input: context.input.clone(),
            has_change: !self.change.is_empty(),
            by,
            peak_before: peak(
                nodes
                    .iter()
                    .map(|node| (by.of(node.before), node.share_before)),
            ),
            peak_after: peak(
                nodes
                    .iter()
                    .map(|node| (by.of(node.after), node.share_after)),
            ),
            resizes_machines,
            moved: tally.moved,
            gained: tally.gained,
            lost_quorum: tally.lost_quorum,
            stops_cluster: !is_stopped(&context.topology) && is_stopped(&tally.diff.after),
            stranded: tally.stranded,
            degraded: tally.degraded,
            records_stay: false,
            brokers: Vec::new(),
            copied: nodes.iter().map(|node| node.received).sum(),
            minimum_copies: nodes
                .iter()
                .map(|node| node.after.keys.saturating_sub(node.before.keys))
                .sum(),
            ideal_share: tally.ideal_share(),
            bandwidth: context.options.bandwidth,
            seconds: most(|node| node.sent.bytes.max(node.received.bytes))
                .map(|bytes| bytes as f64 / context.options.bandwidth),
            peak_extra_bytes: most(|node| node.received.bytes),
            nodes,
            transfers: tally.transfers(),
            slot_moves,
            hot_keys: context.hot_keys.clone(),
            notes,
        };
        if sides.iter().all(|side| !side.profile().moves_data) {
            kafka::adapt(&mut plan, sides);
        }
        plan.notes.extend(unused_bandwidth(&plan));
        let answer = headline::summary(&plan, tally, sides, recorded);
        plan.summary = context.summarize(answer, &mut plan.notes);
        plan
    }
}

fn unused_bandwidth(plan: &Plan) -> Option<String> {
    let reason = if plan.records_stay || !plan.has_change {
        "nothing is copied"
    } else if plan.seconds.is_none() {
        "the keys have no sizes"
    } else {
        return None;
    };
    (plan.bandwidth != Options::default().bandwidth).then(|| no_effect("bandwidth", reason))
}
