//! Proposes weights or slot moves that lower the busiest node's load within a movement budget.

mod report;
mod weights;

use ringlab_core::keyspace::Load;

pub use self::report::{Balance, WeightChange};
use self::weights::Search;
use super::analysis::{Context, Task};
use super::capacity::capacity;
use super::headline::{Headline, Rank};
use super::shares::peak;
use super::slots::{SlotLoads, notes_on_down_masters};
use super::tally::Tally;
use super::{Analysis, Change, Measure, Options, PlanError, SlotMove, Step, format, health};
use crate::placement::Topology;

/// Bisection steps in the search for the tightest balance that the budget allows.
const BISECTIONS: u32 = 24;

const STOPPED_EARLY: &str = "The search stopped early, because this ring has so many points. \
                             Smaller weights or a smaller ring allow a full search.";

/// Looks for a better balance. The search is a heuristic, but its result is counted like any plan.
///
/// # Errors
///
/// Fails if an option is invalid.
pub fn balance(topology: &Topology, options: &Options) -> Result<Analysis<Balance>, PlanError> {
    let options = Options {
        hot_keys: options.hot_keys.max(1),
        ..options.clone()
    };
    let task = match topology.slots() {
        Some(_) => Balancing::Slots(SlotLoads::new()),
        None => Balancing::Weights(None),
    };
    Ok(Analysis::new(topology, &options, task)?.by_default(Measure::Requests))
}

enum Balancing {
    Slots(SlotLoads),
    Weights(Option<Box<Search>>),
}

impl Task<Balance> for Balancing {
    fn needs_sample(&self) -> bool {
        matches!(self, Self::Weights(_))
    }

    fn count(&mut self, _: &Topology, key: &[u8], load: Load) {
        if let Self::Slots(slots) = self {
            slots.add(key, load);
        }
    }

    fn step(&mut self, context: &Context) -> Result<Step<Balance>, PlanError> {
        context.require_keys()?;
        match self {
            Self::Slots(slots) => balance_slots(context, slots).map(Step::Done),
            Self::Weights(search) => {
                let search = search.get_or_insert_with(|| Box::new(Search::new(context)));
                if let Some(done) = search.step(context) {
                    return Ok(Step::Working(done));
                }
                let is_limited = search.is_limited_by_budget();
                let mut balance = report(context, &search.best, Vec::new(), is_limited);
                summarize(context, &mut balance, None);
                balance
                    .notes
                    .extend(search.is_exhausted().then(|| STOPPED_EARLY.to_owned()));
                Ok(Step::Done(balance))
            }
        }
    }
}

fn balance_slots(context: &Context, slots: &SlotLoads) -> Result<Balance, PlanError> {
    let (cluster, by, total) = (
        &context.topology,
        context.options.measure(),
        context.input.total,
    );
    let affordable = |tolerance| {
        let moves = slots.propose(cluster, by, tolerance);
        let moved = moves.iter().map(|slots| slots.load).sum();
        (Measure::Keys.share(moved, total) <= context.options.budget).then_some(moves)
    };
    let mut best = affordable(1.0);
    let is_limited = best.is_none();
    let (mut low, mut high) = (1.0_f64, cluster.nodes().len() as f64);
    for _ in (0..BISECTIONS).filter(|_| is_limited) {
        match affordable(low.midpoint(high)) {
            Some(moves) => (best, high) = (Some(moves), low.midpoint(high)),
            None => low = low.midpoint(high),
        }
    }
    let evaluate = |moves: Vec<SlotMove>| -> Result<Balance, PlanError> {
        let tally = Tally::of_slots(
            cluster,
            &Change::default().apply(cluster, &moves)?,
            &slots.0,
        );
        Ok(report(context, &tally, moves, is_limited))
    };
    let mut balance = evaluate(best.unwrap_or_default())?;
    if balance.peak_after >= balance.peak_before {
        balance = evaluate(Vec::new())?;
    }
    let fair_share = 1.0 / balance.nodes.len() as f64;
    let hot_slot = slots
        .0
        .iter()
        .position(|&load| by.share(load, total) > fair_share);
    let obstacle = hot_slot.filter(|_| balance.limiting_key.is_none()).map(|slot| {
        let share = format::percent(by.share(slots.0[slot], total));
        format!(
            "Slot {slot} alone has {share} of the {by} and cannot be split; look for a shared hash tag."
        )
    });
    balance.notes.extend(notes_on_down_masters(cluster));
    summarize(context, &mut balance, obstacle);
    Ok(balance)
}

fn report(
    context: &Context,
    tally: &Tally,
    slot_moves: Vec<SlotMove>,
    is_limited_by_budget: bool,
) -> Balance {
    let Context {
        topology, options, ..
    } = context;
    let (by, mut nodes) = (options.measure(), tally.active_nodes());
    if let Some(recorded) = context.caveats.recorded() {
        recorded.correct(&mut nodes, false);
    }
    let capacities = || nodes.iter().map(|node| capacity(node, options));
    let total: f64 = nodes.iter().map(|node| by.of(node.before) as f64).sum();
    let largest_share = total * capacities().fold(0.0, f64::max) / capacities().sum::<f64>();
    let changed = nodes
        .iter()
        .filter(|node| node.weight_after != node.weight_before);
    let mut notes = context.notes(&[topology]);
    if topology.weights().is_none() && topology.slots().is_none() {
        notes.push(format!(
            "{} has no weights to adjust, so the options budget and weights-are-capacity propose \
             nothing; plan {} instead.",
            topology.name(),
            topology.profile().instead_of_weights
        ));
    }
    Balance {
        summary: String::new(),
        placement: topology.description(),
        input: context.input.clone(),
        notes,
        by,
        peak_before: peak(
            nodes
                .iter()
                .map(|node| by.of(node.before))
                .zip(capacities()),
        ),
        peak_after: peak(nodes.iter().map(|node| by.of(node.after)).zip(capacities())),
        moved_share: tally.moved_share(),
        is_limited_by_budget,
        limiting_key: context
            .hot_keys
            .first()
            .filter(|key| by.of(key.load) as f64 > largest_share)
            .cloned(),
        weights: changed
            .map(|node| WeightChange {
                name: node.name.clone(),
                before: node.weight_before,
                after: node.weight_after,
            })
            .collect(),
        slot_moves,
        nodes,
        hot_keys: context.hot_keys.clone(),
    }
}

/// Fills in the summary. `obstacle` is a further reason that the load stays uneven.
fn summarize(context: &Context, balance: &mut Balance, obstacle: Option<String>) {
    let mut headline = Headline::default();
    headline.extend(Rank::Context, health::partitions(&context.topology));
    let sentences = balance.sentences().into_iter().chain(obstacle);
    headline.extend_led(Rank::Answer, Rank::Finding, sentences);
    balance.summary = context.summarize(headline, &mut balance.notes);
}
