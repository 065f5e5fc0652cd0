//! The result of comparing algorithms.

use super::curve::RINGS;
use crate::plan::format::{factor, percent};
use crate::plan::{Cell, Document, Input, Measure, Report, Table};
use crate::ring::hash::Token;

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
    pub input: Input,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
    /// The measure of the peaks.
    pub by: Measure,
    /// The share of keys that a perfectly even placement would move.
    pub ideal_share: f64,
    /// The most even placement that the system offers and that moves little more, if it has a choice.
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
/// as the current placement.
const SIMILAR_MOVEMENT: f64 = 1.25;
/// The current placement counts as moving at most this many times what is necessary.
const WASTEFUL_MOVEMENT: f64 = 1.5;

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
    /// Returns the contender to recommend.
    pub(super) fn best(&self) -> Option<&Contender> {
        let offered = self.contenders.iter().filter(|row| row.is_offered);
        let figures = offered
            .clone()
            .filter_map(|row| Some((row.moved_share?, row.peak_after?, row)));
        let least = figures.clone().map(|(moved, ..)| moved).reduce(f64::min)?;
        let current = self.contenders.first()?.moved_share?;
        // A placement that moves nearly everything is no yardstick for the others.
        let limit = SIMILAR_MOVEMENT * current.min(WASTEFUL_MOVEMENT * least.max(self.ideal_share));
        let similar = figures.filter(|&(moved, ..)| moved <= limit);
        let (.., best) = similar.min_by(|a, b| a.1.total_cmp(&b.1))?;
        (offered.count() > 1).then_some(best)
    }

    /// `is_example` means that the change is the default one, of adding a node.
    pub(super) fn summarize(&self, is_example: bool) -> String {
        let moved = self
            .contenders
            .first()
            .and_then(|current| current.moved_share);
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
        let mut summary = String::new();
        if !verdicts.is_empty() {
            summary = format!(
                "Compared with {} today, {}. ",
                self.contenders[0].name,
                verdicts.join("; ")
            );
        }
        let has_only_rivals = verdicts.len() + 1 >= self.contenders.len().max(2);
        if is_example && has_only_rivals {
            return summary.trim_end().to_owned();
        }
        let subject = if is_example {
            format!("If one {} is added, the", self.input.terms.node)
        } else {
            "The".to_owned()
        };
        summary += &format!(
            "{subject} current placement moves {} of the keys; an ideal one moves {}.",
            percent(moved.unwrap_or_default()),
            percent(self.ideal_share)
        );
        match self.best() {
            Some(row) => {
                summary += &format!(
                    " The most even without much more movement is {}, which peaks at {} a fair share and moves {}.",
                    row.label(),
                    factor(row.peak_after.unwrap_or_default()),
                    percent(row.moved_share.unwrap_or_default())
                );
            }
            None if !has_only_rivals => {
                summary += " This system offers none of the other placements listed."
            }
            None => {}
        }
        summary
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
