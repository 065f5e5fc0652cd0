//! The result of comparing algorithms.

use ringlab_core::ring::hash::Token;

use super::curve::RINGS;
use crate::plan::format::{count, factor, percent};
use crate::plan::headline::{Headline, Rank};
use crate::plan::{Cell, Document, KeySummary, Measure, Report, Table};

/// The same keys and change under several algorithms.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Comparison {
    /// The answer in words.
    pub summary: String,
    /// The system and its settings.
    pub placement: String,
    /// The keys that were read.
    pub input: KeySummary,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
    /// The measure of the peaks.
    pub by: Measure,
    /// The share of keys that a perfectly even placement would move.
    pub ideal_share: f64,
    /// The most even placement that the system offers and that moves little more than the current
    /// or an ideal one, if it has a choice and there are enough keys to tell.
    #[cfg_attr(feature = "serde", serde(default))]
    pub recommended: Option<String>,
    /// The topology's own placement, then each algorithm with its default settings.
    pub contenders: Vec<Contender>,
    /// The ring's peak load on today's nodes, by number of virtual nodes.
    pub curve: Vec<CurvePoint>,
}

/// One algorithm's figures. They are `None` if it cannot place keys on these nodes.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Contender {
    /// The algorithm or system.
    pub name: String,
    /// Whether this is the topology's own placement.
    pub is_current: bool,
    /// Whether the topology's own software can be set to use it.
    #[cfg_attr(feature = "serde", serde(default))]
    pub is_offered: bool,
    /// The share of keys whose owner changes.
    pub moved_share: Option<f64>,
    /// The highest load of any node relative to its share by weight.
    pub peak_before: Option<f64>,
    /// The same after the change.
    pub peak_after: Option<f64>,
    /// For another client of the same servers, the share of keys that it sends elsewhere today.
    #[cfg_attr(feature = "serde", serde(default))]
    pub disputed_share: Option<f64>,
    /// A caveat, or the reason that there are no figures.
    pub note: Option<String>,
    /// The owners of some keys. Reports leave them out.
    #[cfg_attr(feature = "serde", serde(skip))]
    pub trace: KeyTrace,
}

/// Where an algorithm puts a random sample of the keys, before and after the change. Its size is
/// [`Options::traced_keys`](crate::plan::Options::traced_keys).
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct KeyTrace {
    /// The nodes before the change and then the added ones, each with its weight after the change.
    pub nodes: Vec<(String, f64)>,
    /// Each key's token, and the indices in `nodes` of its old and its new owner.
    pub keys: Vec<(Token, usize, usize)>,
}

/// The peak load of many rings with the same number of virtual nodes.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct CurvePoint {
    /// Virtual nodes for a node of median weight.
    pub virtual_nodes: u32,
    /// The 5th percentile.
    pub low: f64,
    /// The median.
    pub median: f64,
    /// The 95th percentile.
    pub high: f64,
}

/// The summary does not recommend an algorithm that moves more than this many times as many keys
/// as the current placement, or as an ideal one if that moves more.
pub(super) const SIMILAR_MOVEMENT: f64 = 1.25;
/// The current placement counts as moving at most this many times what is necessary.
const WASTEFUL_MOVEMENT: f64 = 1.5;
/// A peak above this is more than the noise of a sample.
const UNEVEN_PEAK: f64 = 1.1;
/// With fewer keys than this for each node, chance decides which placement is most even.
const KEYS_PER_NODE_MIN: u64 = 30;

impl Contender {
    /// Returns the name, marked if this is the topology's own placement.
    #[must_use]
    pub fn label(&self) -> String {
        format!(
            "{}{}",
            self.name,
            if self.is_current { " (current)" } else { "" }
        )
    }

    /// `current` is the share of keys that the current placement moves.
    fn recommendation(&self, current: f64) -> String {
        let moved = self.moved_share.unwrap_or_default();
        let condition = if moved <= SIMILAR_MOVEMENT * current {
            "without much more movement"
        } else {
            "with about the ideal movement"
        };
        format!(
            "The most even {condition} is {}, which peaks at {} a fair share and moves {}.",
            self.label(),
            factor(self.peak_after.unwrap_or_default()),
            percent(moved)
        )
    }
}

impl Comparison {
    /// Returns the minimum number of keys for a recommendation on this many nodes, or `None` if the input
    /// already has enough.
    pub(super) fn keys_needed(&self, nodes: usize) -> Option<u64> {
        let needed = KEYS_PER_NODE_MIN * nodes as u64;
        (!self.input.is_hash_space && self.input.total.keys < needed).then_some(needed)
    }

    /// Returns the best algorithm. It is recommended only if [`Self::keys_needed`] returns `None`.
    pub(super) fn best(&self) -> Option<&Contender> {
        let offered = self.contenders.iter().filter(|row| row.is_offered);
        let figures = offered
            .clone()
            .filter_map(|row| Some((row.moved_share?, row.peak_after?, row)));
        let least = figures.clone().map(|(moved, ..)| moved).reduce(f64::min)?;
        let current = self.contenders.first()?.moved_share?;
        // A placement that moves nearly everything is no yardstick for the others. Nor is one that
        // moves less than the ideal, which it can only do by being uneven.
        let wasteful = WASTEFUL_MOVEMENT * least.max(self.ideal_share);
        let limit = SIMILAR_MOVEMENT * current.max(self.ideal_share).min(wasteful);
        let similar = figures.filter(|&(moved, ..)| moved <= limit);
        let (.., best) = similar.min_by(|a, b| a.1.total_cmp(&b.1))?;
        (offered.count() > 1).then_some(best)
    }

    /// Starts a headline with the keys on which other clients of the same servers disagree.
    pub(super) fn disputes(&self) -> Headline {
        let (current, mut headline) = (&self.contenders[0], Headline::default());
        let rivals = self
            .contenders
            .iter()
            .filter_map(|row| Some((&row.name, row.disputed_share?)));
        let verdicts: Vec<_> = rivals
            .map(|(name, share)| match share {
                0.0 => format!("{name} agrees on every key"),
                _ => format!("{name} disagrees on {} of the keys", percent(share)),
            })
            .collect();
        if !verdicts.is_empty() {
            let verdicts = verdicts.join("; ");
            let sentence = format!("Compared with {} today, {verdicts}.", current.name);
            headline.push(Rank::Answer, sentence);
        }
        headline
    }

    /// Returns whether the other contenders are all other clients of the same servers.
    pub(super) fn has_only_rivals(&self) -> bool {
        let rivals = self
            .contenders
            .iter()
            .filter(|row| row.disputed_share.is_some());
        rivals.count() + 1 >= self.contenders.len().max(2)
    }

    /// Returns the words before "current placement".
    pub(super) fn subject(&self, is_example: bool) -> String {
        if is_example {
            format!("If one {} is added, the", self.input.terms.node)
        } else {
            "The".to_owned()
        }
    }

    /// Returns the current placement's peak, if being uneven is why it moves less than an ideal one.
    pub(super) fn uneven_peak(&self) -> Option<f64> {
        let current = &self.contenders[0];
        let peaks = [current.peak_before, current.peak_after];
        let peak = peaks.into_iter().flatten().fold(1.0, f64::max);
        let moved = current.moved_share.unwrap_or_default();
        (SIMILAR_MOVEMENT * moved < self.ideal_share && peak > UNEVEN_PEAK).then_some(peak)
    }

    /// `is_example` means that the change is the default one, of adding a node.
    pub(super) fn headline(&self, is_example: bool, keys_needed: Option<u64>) -> Headline {
        let mut headline = self.disputes();
        if is_example && self.has_only_rivals() {
            return headline;
        }
        let moved = self.contenders[0].moved_share.unwrap_or_default();
        let subject = self.subject(is_example);
        let sentence = format!(
            "{subject} current placement moves {} of the keys; an ideal one moves {}.",
            percent(moved),
            percent(self.ideal_share)
        );
        headline.lead_or_follow(sentence);
        if let Some(peak) = self.uneven_peak() {
            let sentence = format!(
                "The current one moves fewer only by being uneven, with a peak of {} a fair share.",
                factor(peak)
            );
            headline.push(Rank::Context, sentence);
        }
        self.conclude(&mut headline, keys_needed, |best| {
            best.recommendation(moved)
        });
        headline
    }

    /// Adds the sentence that `recommend` makes of the best algorithm, or says why there is none.
    pub(super) fn conclude(
        &self,
        headline: &mut Headline,
        keys_needed: Option<u64>,
        recommend: impl FnOnce(&Contender) -> String,
    ) {
        match (self.best(), keys_needed) {
            (Some(best), None) => headline.push(Rank::Answer, recommend(best)),
            (Some(_), Some(needed)) => headline.push(
                Rank::Answer,
                format!(
                    "With so few keys, chance decides which placement comes out best. Use at least {} to compare them.",
                    count(needed)
                ),
            ),
            (None, _) if self.has_only_rivals() => {}
            (None, _) => headline.push(
                Rank::Context,
                "This system offers none of the other placements listed.",
            ),
        }
    }
}

impl Report for Comparison {
    fn document(&self) -> Document {
        let algorithms = Table::of("algorithms", "Algorithms", &self.contenders)
            .column("Algorithm", |row| Cell::text(&row.label()))
            .column("Placed elsewhere today", |row| {
                row.disputed_share.map_or(Cell::Empty, Cell::Share)
            })
            .column("Keys moved", |row| {
                row.moved_share.map_or(Cell::Empty, Cell::Share)
            })
            .column("Peak before", |row| {
                row.peak_before.map_or(Cell::Empty, Cell::Factor)
            })
            .column("Peak after", |row| {
                row.peak_after.map_or(Cell::Empty, Cell::Factor)
            })
            .column("Note", |row| Cell::list(row.note.as_slice()));
        let curve = Table::of(
            "virtual-nodes",
            &format!("Peak by virtual nodes, over {RINGS} rings"),
            &self.curve,
        )
        .column("Virtual nodes", |row| Cell::Count(row.virtual_nodes.into()))
        .column("5th percentile", |row| Cell::Factor(row.low))
        .column("Median", |row| Cell::Factor(row.median))
        .column("95th percentile", |row| Cell::Factor(row.high));
        let details = vec![
            format!(
                "Placement: {}, which hashes {}",
                self.placement, self.input.hashed
            ),
            format!(
                "Peak: the busiest {}'s {} relative to its share by weight, counting primaries",
                self.input.terms.node, self.by
            ),
        ];
        Document {
            details,
            notes: self.notes.clone(),
            ..Document::new(
                "Algorithm comparison",
                &self.summary,
                [algorithms.build(), curve.build()],
            )
        }
    }
}
