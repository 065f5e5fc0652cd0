//! What the engine reports about its latest layout change, which may still be in progress.

use ringlab_core::ring::NodeSpec;
use ringlab_core::time::Instant;

use super::contents::Contents;
use super::modulo::ModuloCounter;
use crate::engine::protocol::{ChangeReport, PossibleDataLoss, UndoAction};

/// A change's report, and the figures that are added to it later.
///
/// A change that takes over a blocked one continues it: they count as one, and share a report.
#[derive(Clone, Debug, Default)]
pub(super) struct LastChange {
    /// Number of layout changes begun, up to and including this one.
    number: u32,
    report: Option<ChangeReport>,
    /// The unfinished count of what `hash mod n` would have moved.
    modulo: Option<ModuloCounter>,
    /// The blocked changes that this one took over, and whose cost it includes.
    merged: Vec<UndoAction>,
    /// Nodes that the last change of nodes removed.
    departed: Vec<NodeSpec>,
}

impl LastChange {
    pub(super) const fn number(&self) -> u32 {
        self.number
    }

    pub(super) const fn report(&self) -> Option<&ChangeReport> {
        self.report.as_ref()
    }

    pub(super) fn merged(&self) -> &[UndoAction] {
        &self.merged
    }

    pub(super) fn departed(&self) -> &[NodeSpec] {
        &self.departed
    }

    pub(super) const fn is_counting_modulo(&self) -> bool {
        self.modulo.is_some()
    }

    /// Begins the next change, or continues this one if it `is_takeover`.
    pub(super) fn begin(&mut self, is_takeover: bool) {
        if is_takeover {
            self.merged
                .extend(self.report.take().map(|blocked| blocked.action));
        } else {
            self.merged.clear();
            self.number += 1;
        }
    }

    /// Records the nodes that the change removes, which add to the blocked one's if it `is_takeover`.
    pub(super) fn record_departures(&mut self, nodes: Vec<NodeSpec>, is_takeover: bool) {
        if !is_takeover {
            self.departed.clear();
        }
        self.departed.extend(nodes);
    }

    /// Records that the blocked changes were committed, so that this one no longer includes them.
    pub(super) fn exclude_merged(&mut self) {
        self.merged.clear();
    }

    /// Replaces the report, which `modulo` is to complete.
    pub(super) fn set_report(&mut self, report: ChangeReport, modulo: ModuloCounter) {
        (self.report, self.modulo) = (Some(report), Some(modulo));
    }

    /// Counts up to `rows` more rows, and returns whether that has completed the count.
    pub(super) fn count_modulo(&mut self, contents: &Contents, rows: u32) -> bool {
        let Some(moved) = self.modulo.as_mut().and_then(|it| it.count(contents, rows)) else {
            return false;
        };
        self.modulo = None;
        if let Some(report) = &mut self.report {
            report.modulo = Some(moved);
        }
        true
    }

    /// Adds `loss` to the report, and returns `false` if there is none.
    pub(super) fn record_possible_loss(&mut self, loss: PossibleDataLoss) -> bool {
        let Some(report) = &mut self.report else {
            return false;
        };
        report.possible_loss = Some(loss);
        true
    }

    pub(super) const fn record_end(&mut self, at: Instant) {
        if let Some(report) = &mut self.report {
            report.ended = Some(at);
        }
    }

    /// Forgets the change, but not how many there have been.
    pub(super) fn clear(&mut self) {
        *self = Self {
            number: self.number,
            ..Self::default()
        };
    }
}
