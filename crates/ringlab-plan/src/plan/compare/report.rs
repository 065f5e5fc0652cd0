//! The result of comparing algorithms.

use ringlab_core::ring::hash::Token;

use super::curve::RINGS;
use crate::plan::format::{factor, percent};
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
    /// The placement to use, if the system has a choice and there are enough keys to tell. It is the
    /// current one unless another is much more even, or moves much less.
    #[cfg_attr(feature = "serde", serde(default))]
    pub recommended: Option<String>,
    /// The topology's own placement, then each algorithm with its default settings.
    pub contenders: Vec<Contender>,
    /// The ring's peak load on the nodes after the change, by number of virtual nodes.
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
    /// The highest load of any node relative to its fair share.
    pub peak_before: Option<f64>,
    /// The same after the change.
    pub peak_after: Option<f64>,
    /// For another client of the same servers, the share of keys that it sends elsewhere today.
    #[cfg_attr(feature = "serde", serde(default))]
    pub disputed_share: Option<f64>,
    /// For another placement that the system offers, the share of keys that switching to it moves.
    #[cfg_attr(feature = "serde", serde(default))]
    pub switch_share: Option<f64>,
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
    /// The nodes before the change and then the added ones, each with its size after the change.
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
/// A peak above this is more than the noise of a sample.
const UNEVEN_PEAK: f64 = 1.1;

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
}

impl Comparison {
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
    fn subject(&self, is_example: bool) -> String {
        if is_example {
            format!("If one {} is added, the", self.input.terms.node)
        } else {
            "The".to_owned()
        }
    }

    /// Returns the current placement's peak, if being uneven is why it moves less than an ideal one.
    fn uneven_peak(&self) -> Option<f64> {
        let current = &self.contenders[0];
        let peaks = [current.peak_before, current.peak_after];
        let peak = peaks.into_iter().flatten().fold(1.0, f64::max);
        let moved = current.moved_share.unwrap_or_default();
        (SIMILAR_MOVEMENT * moved < self.ideal_share && peak > UNEVEN_PEAK).then_some(peak)
    }

    /// Says what the current placement moves. `is_example` means that the change is the default one, of
    /// adding a node.
    pub(super) fn describe_movement(&self, is_example: bool, headline: &mut Headline) {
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
    }

    /// Like [`Self::describe_movement`], for a reader who has the current figure in a chart.
    pub(super) fn charted_movement(&self, is_example: bool) -> String {
        let moved = self.contenders[0].moved_share.unwrap_or_default();
        let (subject, ideal) = (self.subject(is_example), percent(self.ideal_share));
        let amount = if self.uneven_peak().is_some() {
            format!("less than the ideal {ideal} of the keys, but only because it is uneven")
        } else if moved > SIMILAR_MOVEMENT * self.ideal_share {
            format!("more than the ideal {ideal} of the keys")
        } else if SIMILAR_MOVEMENT * moved < self.ideal_share {
            format!("less than the ideal {ideal} of the keys")
        } else {
            format!("about the ideal {ideal} of the keys")
        };
        format!("{subject} current placement moves {amount}.")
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
            &format!("Peak by virtual nodes after the change, over {RINGS} rings"),
            &self.curve,
        )
        .column("Virtual nodes", |row| Cell::Count(row.virtual_nodes.into()))
        .column("5th percentile", |row| Cell::Factor(row.low))
        .column("Median", |row| Cell::Factor(row.median))
        .column("95th percentile", |row| Cell::Factor(row.high));
        let details = vec![format!(
            "Peak: the busiest {}'s {} relative to its fair share, counting primaries",
            self.input.terms.node, self.by
        )];
        Document {
            details,
            notes: self.notes.clone(),
            ..Document::new(
                "Algorithm comparison",
                &self.summary,
                [algorithms.build(), curve.build()],
            )
            .placed_by(&self.placement, &self.input.hashed)
        }
    }
}
