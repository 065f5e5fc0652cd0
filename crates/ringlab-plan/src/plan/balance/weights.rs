//! A local search over weights, which places the keys again for every candidate.
//!
//! Load is not proportional to weight: ranges differ in size and keys in popularity. So the search
//! nudges weights towards a fair load, keeps what helps, and takes smaller steps when nothing does.

use crate::placement::Topology;
use crate::placement::topology::{Edit, WeightRange};
use crate::plan::analysis::Context;
use crate::plan::capacity::capacity;
use crate::plan::shares::relative_loads;
use crate::plan::tally::Tally;

const TRIALS: usize = 72;
/// A peak this close to a fair share is not worth moving data for.
const GOOD_ENOUGH: f64 = 1.005;
/// Weights are scaled up, if the budget allows, until the average one has this many steps.
const RESOLUTION: f64 = 50.0;
/// The limit on one step's factor, and on the growth of a weight over the heaviest at the start.
const STEP_MAX: f64 = 2.0;
const GROWTH_MAX: f64 = 4.0;

pub(super) struct Search {
    /// The candidate with the lowest peak.
    pub(super) best: Tally,
    best_peak: f64,
    /// The lowest peak of any candidate that moved too many keys.
    unaffordable_peak: f64,
    current: Candidate,
    weight_max: f64,
    /// The step size of each kind of move: all nodes, the busiest, and the idlest.
    gains: [f64; 3],
    trial: usize,
    points_built: usize,
    points_max: usize,
}

struct Candidate {
    weights: Vec<f64>,
    /// Relative to a fair share.
    loads: Vec<f64>,
}

impl Search {
    pub(super) fn new(context: &Context) -> Self {
        let best = count(context, &context.topology);
        let original = Candidate::new(context, &best);
        let best_peak = original.peak();
        let current = original.refined(context);
        Self {
            best,
            best_peak,
            unaffordable_peak: best_peak,
            weight_max: GROWTH_MAX * current.weights.iter().copied().fold(0.0, f64::max),
            current,
            gains: [1.0; 3],
            trial: 0,
            points_built: 0,
            points_max: context.options.search_points,
        }
    }

    pub(super) fn is_limited_by_budget(&self) -> bool {
        self.unaffordable_peak * GOOD_ENOUGH < self.best_peak
    }

    pub(super) fn is_exhausted(&self) -> bool {
        self.points_built >= self.points_max
    }

    /// Tries one candidate and returns the progress, or `None` at the end.
    pub(super) fn step(&mut self, context: &Context) -> Option<f64> {
        let range = context.topology.weights().filter(|_| {
            self.trial < TRIALS && !self.is_exhausted() && self.best_peak > GOOD_ENOUGH
        })?;
        let kind = self.trial % self.gains.len();
        let weights = self.nudge(kind, range);
        if weights == self.current.weights || !self.attempt(context, &weights) {
            // Small steps may not reach past a hot key, so start over with large ones.
            let gain = &mut self.gains[kind];
            *gain *= if *gain > 0.05 { 0.6 } else { 40.0 };
        }
        self.trial += 1;
        Some(
            (self.trial as f64 / TRIALS as f64)
                .max(self.points_built as f64 / self.points_max as f64)
                .min(1.0),
        )
    }

    fn nudge(&self, kind: usize, range: WeightRange) -> Vec<f64> {
        let (mut weights, loads) = (self.current.weights.clone(), &self.current.loads);
        let mut nodes: Vec<_> = (0..weights.len())
            .filter(|&node| weights[node] > 0.0)
            .collect();
        nodes.sort_by(|&a, &b| loads[b].total_cmp(&loads[a]));
        for &node in [&nodes[..], &nodes[..1], &nodes[nodes.len() - 1..]][kind] {
            let factor =
                libm::pow(loads[node], -self.gains[kind]).clamp(STEP_MAX.recip(), STEP_MAX);
            let steps = ((weights[node] * factor).min(self.weight_max) / range.step).round();
            // Dividing gives the nearest float to a decimal such as 0.937; multiplying does not.
            weights[node] = (steps / range.step.recip()).clamp(range.min, range.max);
        }
        weights
    }

    /// Returns whether `weights` became the current candidate.
    fn attempt(&mut self, context: &Context, weights: &[f64]) -> bool {
        let Some(tally) = evaluate(context, weights) else {
            return false;
        };
        self.points_built += tally.diff.after.size();
        let candidate = Candidate::new(context, &tally);
        if tally.moved_share() > context.options.budget {
            self.unaffordable_peak = self.unaffordable_peak.min(candidate.peak());
            return false;
        }
        if candidate.peak() < self.best_peak {
            (self.best, self.best_peak) = (tally, candidate.peak());
        }
        let is_better = candidate.cost() < self.current.cost();
        if is_better {
            self.current = candidate;
        }
        is_better
    }
}

impl Candidate {
    fn new(context: &Context, tally: &Tally) -> Self {
        let options = &context.options;
        let loads = tally
            .nodes
            .iter()
            .map(|node| (options.measure().of(node.after), capacity(node, options)));
        Self {
            weights: tally.nodes.iter().map(|node| node.weight_after).collect(),
            loads: relative_loads(loads),
        }
    }

    fn peak(&self) -> f64 {
        self.loads.iter().copied().fold(1.0, f64::max)
    }

    /// Like the peak, but it also falls when the second busiest node is relieved.
    fn cost(&self) -> f64 {
        self.loads.iter().map(|&load| libm::pow(load, 16.0)).sum()
    }

    /// Scales small whole weights up. That is free where only their ratios matter, as in twemproxy,
    /// but adds points and so moves keys in nginx and HAProxy.
    fn refined(mut self, context: &Context) -> Self {
        let serving = self.weights.iter().filter(|&&weight| weight > 0.0).count() as f64;
        let step = context.topology.weights().map_or(0.0, |range| range.step);
        while self.weights.iter().sum::<f64>() / serving < RESOLUTION * step
            && context.topology.size() < context.options.search_points / TRIALS
        {
            let scaled: Vec<_> = self.weights.iter().map(|weight| weight * 10.0).collect();
            match evaluate(context, &scaled) {
                Some(tally) if tally.moved_share() <= context.options.budget => {
                    self = Self::new(context, &tally)
                }
                _ => break,
            }
        }
        self
    }
}

/// Returns `None` if the system refuses the weights, or they give keys to a node that is down.
fn evaluate(context: &Context, weights: &[f64]) -> Option<Tally> {
    let nodes = context.topology.nodes().iter().zip(weights);
    let edits: Vec<_> = nodes
        .filter(|&(node, &weight)| node.is_serving() && node.weight != weight)
        .map(|(node, &weight)| Edit::Reweight(node.name.clone(), weight))
        .collect();
    let mut after = context.topology.clone();
    after.apply(&edits).ok()?;
    Some(count(context, &after)).filter(|tally| tally.stranded.keys + tally.degraded.keys == 0)
}

fn count(context: &Context, after: &Topology) -> Tally {
    let mut tally = Tally::new(&context.topology, after);
    for row in &context.sample {
        tally.add(&row.key, row.load);
    }
    tally
}
