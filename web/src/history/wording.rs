//! Puts an [`Outcome`] into words and bars.

mod faults;
mod moves;
mod named;
mod settings;

use std::ops::Range;

pub(super) use self::named::Named;
use super::change::{Change, Progress};
use super::outcome::Outcome;
use crate::format::numbers::{count, ratio, short_count};
use crate::format::text::plural;
use crate::ui::widgets::Tone;

const KEYS: [&str; 2] = ["key", "keys"];
const COPIES: [&str; 2] = ["copy", "copies"];

#[derive(Debug, Default)]
pub(super) struct Summary {
    /// The large line of the result.
    pub headline: String,
    /// What single keys did, which comes before the sentence.
    pub named: Vec<Named>,
    /// The same in one group, for when there is no room for `named`.
    pub merged: Option<Named>,
    pub sentence: String,
    /// What takes the place of `sentence` until the coordinator has detected a failure.
    pub until_detected: Option<String>,
    /// What takes its place once the nodes that returned have the keys that they missed.
    pub once_caught_up: Option<String>,
    /// The figure and the word of the history's entry.
    pub entry: (String, &'static str),
    pub bars: Vec<Bar>,
    /// The indices of the bars whose figures are in the headline too.
    pub repeated_bars: Range<usize>,
    /// Bad if keys are lost or unreadable, and a warning if they are only unwritable.
    pub tone: Tone,
}

#[derive(Debug)]
pub(super) struct Bar {
    pub label: &'static str,
    /// Its length, from 0 to 1.
    pub part: f64,
    pub text: String,
}

impl Progress {
    fn tense(self, future: &'static str, past: &'static str) -> &'static str {
        match self {
            Self::Blocked | Self::Running => future,
            Self::BlockedAfterMoving | Self::Done => past,
        }
    }

    const fn is_blocked(self) -> bool {
        matches!(self, Self::Blocked | Self::BlockedAfterMoving)
    }

    /// Chooses the word of the history's entry.
    pub(super) fn word(self, running: &'static str, done: &'static str) -> &'static str {
        if self.is_blocked() {
            "waiting"
        } else {
            self.tense(running, done)
        }
    }
}

impl Change<'_> {
    pub(super) fn summary(self, progress: Progress) -> Summary {
        let mut summary = match self.outcome() {
            Outcome::Lost(keys) => self.lost(keys),
            Outcome::Outage(impact) => self.outage(impact),
            Outcome::Recovery { before, after } => self.recovery(before, after),
            Outcome::Balance {
                before,
                after,
                moved,
            } => self.balance(before, after, moved),
            Outcome::Copies(made) => self.copies(made, progress),
            Outcome::Moved { copies, node } => self.moved(copies, node, progress),
        };
        if progress.is_blocked() {
            // The names say what will move, and need the room.
            if summary.merged.is_some() {
                summary.sentence.clear();
            }
            summary.sentence += " This change is waiting for an unreachable node.";
        }
        if self.after.is_estimate {
            summary.sentence += " These figures are estimates.";
        }
        summary
    }

    /// Writes a number for the history, where there is little room.
    pub(super) fn figure(self, number: u64) -> String {
        let about = if self.after.is_estimate { "≈" } else { "" };
        format!(
            "{about}{}",
            if number < 100_000 {
                count(number)
            } else {
                short_count(number)
            }
        )
    }

    /// Starts a summary whose headline is a number of keys or copies, followed by `what`.
    fn counting(
        self,
        number: u64,
        [one, many]: [&str; 2],
        what: &str,
        word: &'static str,
    ) -> Summary {
        let about = if self.after.is_estimate { "About " } else { "" };
        Summary {
            headline: match number {
                0 => format!("No {many} {what}"),
                _ => format!("{about}{} {what}", plural(number, one, many)),
            },
            entry: (self.figure(number), word),
            ..Summary::default()
        }
    }

    /// Starts a summary of the copies that were `made`, or deleted if that is negative.
    fn counting_copies(self, made: i64, progress: Progress) -> Summary {
        let (what, word) = if made < 0 {
            (
                progress.tense("to delete", "deleted"),
                progress.word("to delete", "deleted"),
            )
        } else {
            (
                progress.tense("to make", "made"),
                progress.word("to copy", "copied"),
            )
        };
        self.counting(made.unsigned_abs(), COPIES, what, word)
    }

    /// Returns what the nodes hold, in the singular and the plural.
    fn unit(self) -> [&'static str; 2] {
        if self.has_copies() { COPIES } else { KEYS }
    }

    fn storing_nodes(self) -> u32 {
        self.after.members.iter().filter(|it| it.fair > 0.0).count() as u32
    }

    fn is_everywhere(self) -> bool {
        self.after.copies() >= self.storing_nodes()
    }
}

fn bars(total: u64, rows: &[(&'static str, u64)]) -> Vec<Bar> {
    let bar = |&(label, keys): &_| Bar {
        label,
        part: ratio(keys, total),
        text: count(keys),
    };
    rows.iter().map(bar).collect()
}
