//! The reports of possible data loss that the members of a cluster share.
//!
//! The log is a two-phase set: a report is open until its ID is closed, and a closed ID never opens
//! again. So nodes can merge their logs in any order, and an accepted loss stays accepted.
//!
//! A node stores its log as text, with IDs, tokens and the checksum in hexadecimal:
//!
//! ```text
//! closed 2a
//! open 7f before 1800000000 ranges 10-ff 1000-2000
//! checksum of the lines above
//! ```

use std::fmt::Write;

use crate::ring::TokenRange;
use crate::ring::hash::{Token, token};
use crate::store::storage::RangeSet;

/// The number of closed IDs that a log remembers. A node that was away for longer can reopen a
/// report, which the operator then has to accept again.
const CLOSED_MAX: usize = 256;

/// The open reports, and the IDs of the latest closed ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct LossLog {
    open: Vec<Report>,
    /// Oldest first.
    closed: Vec<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
struct Report {
    id: u64,
    ranges: RangeSet,
    /// The Unix time in seconds before which the writes were made, or `u64::MAX` if it is unknown.
    before: u64,
}

impl LossLog {
    pub(crate) fn has_open_reports(&self) -> bool {
        !self.open.is_empty()
    }

    /// Returns the ranges of all open reports.
    pub(crate) fn ranges(&self) -> RangeSet {
        let ranges = self.open.iter().map(|report| &report.ranges);
        ranges.fold(RangeSet::default(), |all, ranges| all.union(ranges))
    }

    /// Returns the latest time of the open reports, unless one has none.
    pub(crate) fn before(&self) -> Option<u64> {
        let latest = self.open.iter().map(|report| report.before).max();
        latest.filter(|&seconds| seconds != u64::MAX)
    }

    /// Opens a report with a new, random `id`. It absorbs the open ones, to keep the log short.
    pub(crate) fn report(&mut self, id: u64, ranges: &RangeSet, before: Option<u64>) {
        let times = self.open.iter().map(|report| report.before);
        let report = Report {
            id,
            ranges: self.ranges().union(ranges),
            before: times.fold(before.unwrap_or(u64::MAX), u64::max),
        };
        self.close_all();
        self.open.push(report);
    }

    /// Opens a report that several nodes make alike, unless its `id` is known. Returns whether it did.
    pub(crate) fn report_once(&mut self, id: u64, ranges: RangeSet, before: u64) -> bool {
        let is_new = !self.knows(id);
        if is_new {
            self.open.push(Report { id, ranges, before });
        }
        is_new
    }

    pub(crate) fn close_all(&mut self) {
        for report in std::mem::take(&mut self.open) {
            self.close(report.id);
        }
    }

    /// Adds what `other` knows, and returns whether any of it was new.
    pub(crate) fn merge(&mut self, other: &Self) -> bool {
        let before = self.clone();
        for &id in &other.closed {
            let was_open = self.open.extract_if(.., |open| open.id == id).count() > 0;
            // Two full logs must not keep displacing each other's IDs.
            if was_open || !self.knows(id) && self.closed.len() < CLOSED_MAX {
                self.close(id);
            }
        }
        for report in &other.open {
            if !self.knows(report.id) {
                self.open.push(report.clone());
            }
        }
        *self != before
    }

    /// Returns whether this log has every open report of `other`, as open or as closed.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        other.open.iter().all(|report| self.knows(report.id))
    }

    pub(crate) fn encode(&self) -> String {
        let mut text = String::new();
        // Writing to a string cannot fail.
        for id in &self.closed {
            let _ = writeln!(text, "closed {id:x}");
        }
        for Report { id, ranges, before } in &self.open {
            let _ = write!(text, "open {id:x} before {before} ranges");
            for TokenRange { after, to } in ranges.ranges() {
                let _ = write!(text, " {:x}-{:x}", after.0, to.0);
            }
            text.push('\n');
        }
        format!("{text}checksum {:x}\n", token(text.as_bytes()).0)
    }

    /// Returns `None` unless `text` is exactly what [`Self::encode`] produces.
    pub(crate) fn decode(text: &str) -> Option<Self> {
        let hex = |digits| u64::from_str_radix(digits, 16).ok();
        let mut log = Self::default();
        for line in text.lines() {
            match *line.split(' ').collect::<Vec<_>>() {
                ["closed", id] => log.closed.push(hex(id)?),
                ["open", id, "before", before, "ranges", ref ranges @ ..] => {
                    let ranges = ranges.iter().map(|range| {
                        let (after, to) = range.split_once('-')?;
                        let (after, to) = (Token(hex(after)?), Token(hex(to)?));
                        Some(TokenRange { after, to })
                    });
                    log.open.push(Report {
                        id: hex(id)?,
                        ranges: ranges.collect::<Option<_>>()?,
                        before: before.parse().ok()?,
                    });
                }
                _ => {}
            }
        }
        (log.encode() == text).then_some(log)
    }

    fn knows(&self, id: u64) -> bool {
        self.closed.contains(&id) || self.open.iter().any(|report| report.id == id)
    }

    fn close(&mut self, id: u64) {
        if self.closed.len() >= CLOSED_MAX {
            self.closed.remove(0);
        }
        self.closed.push(id);
    }
}
