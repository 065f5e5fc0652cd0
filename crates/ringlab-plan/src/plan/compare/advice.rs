//! Decides whether another placement is worth the keys that switching to it moves.

use super::report::SIMILAR_MOVEMENT;
use super::{Comparison, Contender};
use crate::placement::VIRTUAL_NODES;
use crate::placement::topology::Topology;
use crate::plan::format::{count, factor, percent};
use crate::plan::headline::{Headline, Rank};

/// A placement is nearly as even as another if its peak is at most this many times the other's.
const SIMILAR_PEAK: f64 = 1.15;
/// The current placement counts as moving at most this many times what is necessary.
const WASTEFUL_MOVEMENT: f64 = 1.5;
/// A switch that only saves movement must make up for its own within this many such changes.
const PAYBACK_CHANGES: f64 = 10.0;
/// With fewer keys than this for each node, chance decides which placement is most even.
const KEYS_PER_NODE_MIN: u64 = 30;
/// The most choices that the advice names.
const NAMED_MAX: usize = 3;

/// A placement that the system offers, with its figures for the change.
#[derive(Clone, Copy)]
struct Choice<'a> {
    name: &'a str,
    is_current: bool,
    moved: f64,
    peak: f64,
    switch: f64,
}

impl<'a> Choice<'a> {
    fn of(row: &'a Contender) -> Option<Self> {
        row.is_offered.then_some(Self {
            name: &row.name,
            is_current: row.is_current,
            moved: row.moved_share?,
            peak: row.peak_after?,
            switch: row.switch_share.unwrap_or_default(),
        })
    }

    fn describe_peak(&self, current: &Self) -> String {
        let (own, today) = (factor(self.peak), factor(current.peak));
        format!("would peak at {own} a fair share instead of {today}")
    }
}

/// The name of the contender that is a ring with the default number of virtual nodes.
pub(super) fn default_ring_name() -> String {
    format!("ring ({VIRTUAL_NODES} virtual nodes)")
}

impl Comparison {
    /// Adds the advice to `headline`, and returns the placement that it recommends. `nodes` is their
    /// number after the change.
    pub(super) fn advise(
        &self,
        topology: &Topology,
        nodes: usize,
        headline: &mut Headline,
    ) -> Option<String> {
        let choices: Vec<_> = self.contenders.iter().filter_map(Choice::of).collect();
        let [current, _, ..] = choices[..] else {
            if !self.has_only_rivals() {
                let sentence = "This system offers none of the other placements listed.";
                headline.push(Rank::Context, sentence);
            }
            return None;
        };
        let needed = KEYS_PER_NODE_MIN * nodes as u64;
        if !self.input.is_hash_space && self.input.total.keys < needed {
            let sentence = format!(
                "With so few keys, chance decides which placement comes out best. Use at least {} to compare them.",
                count(needed)
            );
            headline.push(Rank::Answer, sentence);
            return None;
        }
        let (best, saves_movement) = self.best(&choices)?;
        // Few keys make a node's load vary by about this much, whatever the placement.
        let chance = 2.0 * (nodes as f64 / self.input.total.keys as f64).sqrt();
        let is_nearly_as_even =
            |choice: &Choice<'_>| choice.peak <= SIMILAR_PEAK.max(1.0 + chance) * best.peak;
        let virtual_nodes = topology.ring().map(|ring| ring.virtual_nodes());
        let has_few = virtual_nodes.is_some_and(|number| number < VIRTUAL_NODES);
        let default_ring = default_ring_name();
        let larger_ring = choices.iter().find(|it| has_few && it.name == default_ring);
        let (peak, switch) = (best.describe_peak(&current), percent(best.switch));
        let (advice, choice) = if best.is_current {
            let advice = "keep the current one: no other is more even without moving much more";
            (advice.to_owned(), current)
        } else if !saves_movement && is_nearly_as_even(&current) {
            let advice = format!(
                "keep the current one: {} {peak}, which is not worth a switch that moves {switch} of the keys",
                best.name
            );
            (advice, current)
        } else if let Some(ring) = larger_ring.filter(|ring| is_nearly_as_even(ring)) {
            let advice = format!(
                "keep the ring. More virtual nodes are enough: with {VIRTUAL_NODES} it {}, and setting that moves {} of the keys once",
                ring.describe_peak(&current),
                percent(ring.switch)
            );
            (advice, current)
        } else if saves_movement {
            let advice = format!(
                "switch to {}: it would move {} of the keys in this change, and the switch moves {switch} once",
                best.name,
                percent(best.moved)
            );
            (advice, best)
        } else {
            let advice = format!(
                "switch to {}: it {peak}, and the switch moves {switch} of the keys once",
                best.name
            );
            (advice, best)
        };
        headline.push(Rank::Answer, format!("{}, {advice}.", among(&choices)));
        if let Some(number) = virtual_nodes.filter(|_| !choice.is_current) {
            headline.extend(Rank::Finding, self.more_virtual_nodes(number, best.peak));
        }
        Some(choice.name.to_owned())
    }

    /// Returns the most even of the choices that move little, and whether it moves so much less than
    /// the current one, the first, that this alone repays a switch.
    fn best<'a>(&self, choices: &[Choice<'a>]) -> Option<(Choice<'a>, bool)> {
        let least = choices.iter().map(|it| it.moved).reduce(f64::min)?;
        let current = choices.first()?.moved;
        // A placement that moves nearly everything is no yardstick for the others. Nor is one that
        // moves less than the ideal, which it can only do by being uneven.
        let wasteful = WASTEFUL_MOVEMENT * least.max(self.ideal_share);
        let limit = SIMILAR_MOVEMENT * current.max(self.ideal_share).min(wasteful);
        let similar = choices.iter().filter(|it| it.moved <= limit);
        let best = *similar.min_by(|a, b| a.peak.total_cmp(&b.peak))?;
        let repays = PAYBACK_CHANGES * (current - best.moved) >= best.switch;
        Some((best, current > limit && repays))
    }

    /// Names the fewest virtual nodes above `today` that make most rings nearly as even as `peak`.
    fn more_virtual_nodes(&self, today: u32, peak: f64) -> Option<String> {
        let mut larger = self
            .curve
            .iter()
            .filter(|point| point.virtual_nodes > today);
        let point = larger.find(|point| point.high <= SIMILAR_PEAK * peak)?;
        Some(format!(
            "Or set {} virtual nodes, with which 95% of rings peak at {} or less after the change.",
            point.virtual_nodes,
            factor(point.high)
        ))
    }
}

/// Starts a sentence with what the advice chooses from.
fn among(choices: &[Choice<'_>]) -> String {
    let names: Vec<_> = choices.iter().map(|choice| choice.name).collect();
    match &names[..] {
        [others @ .., last] if names.len() <= NAMED_MAX => {
            let others = others.join(", ");
            format!("Of {others} and {last}, which this system offers")
        }
        _ => format!("Of {} placements that this system offers", names.len()),
    }
}
