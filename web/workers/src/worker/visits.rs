//! The runs that this tab has shown. A reload, Back, and leaving or resuming the course all return to
//! one of them.

#[cfg(test)]
mod tests;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::course::named;
use super::packing::{pack, unpack};
use super::saved_run::SavedRun;
use crate::curriculum::address::{Address, PLAY, RESUME};
use crate::linked::LinkedView;
use crate::route::Route;
use crate::setup::{NEW, first_visit};
use crate::wire::link::Difference;
use crate::wire::{decode, encode};

/// How much of the time after a run's last action is replayed on returning to it.
const IDLE_MAX: Duration = Duration::from_secs(120);
/// The most runs that are kept beside the open one.
const LEFT_MAX: usize = 8;
/// The longest line that the tab stores for such a run, unless it is the user's latest own one.
const LEFT_LINE_BYTES_MAX: usize = 128 << 10;
/// Maximum size of a visit before compression.
const VISIT_BYTES_MAX: usize = 512 << 20;
/// Another release may encode a visit differently, and replay it to other metrics.
const RELEASE: &str = concat!(env!("CARGO_PKG_VERSION"), "/1 ");
/// Marks the line of a visit that has more than its address holds.
const BRANCHED: &str = "branched";

/// A run as one entry of the browser's history showed it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Visit {
    pub entry: u64,
    pub run: SavedRun,
    /// The packed keys that came in its link.
    pub linked_keys: Option<String>,
    /// The run of a link that still waits for its keys, and how those of `run` differ from them.
    pub waiting: Option<(SavedRun, Option<Difference>)>,
}

impl Visit {
    pub(super) fn new(run: impl Into<SavedRun>) -> Self {
        let mut run = run.into();
        Self {
            entry: 0,
            linked_keys: run.link.keys.take(),
            run,
            waiting: None,
        }
    }

    /// Returns the step or the challenge that the run belongs to.
    pub(super) fn lesson(&self) -> Option<Address> {
        Some(LinkedView::parse(&self.run.link.view).course?.address())
    }

    /// Encodes the visit. Every release can read the first two words.
    fn to_line(&self) -> String {
        let mark = self.run.timeline.as_ref().map_or("linked", |_| BRANCHED);
        format!("{} {mark} {RELEASE}{}", self.entry, pack(&encode(self)))
    }
}

#[derive(Default)]
pub(super) struct Visits {
    /// The visits that were left, each with its line. The latest is last.
    left: Vec<(Visit, String)>,
    /// The entries whose branches another release has saved.
    unreadable: Vec<u64>,
}

impl Visits {
    /// Reverses [`Self::save`]. The visit that was open counts as left.
    pub(super) fn restore(text: &str) -> Self {
        let mut visits = Self::default();
        for line in text.lines() {
            let mut words = line.splitn(3, ' ');
            let (entry, mark) = (words.next(), words.next());
            let packed = words.next().and_then(|rest| rest.strip_prefix(RELEASE));
            match packed.and_then(|packed| decode(&unpack(packed, VISIT_BYTES_MAX)?)) {
                Some(visit) => visits.keep(visit, line.to_owned()),
                None if mark == Some(BRANCHED) => {
                    visits
                        .unreadable
                        .extend(entry.and_then(|it| it.parse::<u64>().ok()));
                }
                None => {}
            }
        }
        visits
    }

    /// Returns the text that the tab keeps while `open` is shown.
    pub(super) fn save(&self, open: &Visit) -> String {
        let (own, mut text) = (self.latest_own(), String::new());
        for (index, (_, line)) in self.left.iter().enumerate() {
            if line.len() <= LEFT_LINE_BYTES_MAX || Some(index) == own {
                text.extend([line, "\n"]);
            }
        }
        text + &open.to_line()
    }

    pub(super) fn leave(&mut self, mut visit: Visit) {
        let SavedRun { link, timeline } = &mut visit.run;
        if timeline.is_none() {
            let last_action = link.actions.last().map(|it| it.at).unwrap_or_default();
            link.at = link.at.min(last_action + IDLE_MAX);
        }
        let line = visit.to_line();
        self.keep(visit, line);
    }

    /// Beyond the limit, this drops the oldest visit that its address can stand in for, or else the oldest.
    fn keep(&mut self, visit: Visit, line: String) {
        self.take(visit.entry);
        self.left.push((visit, line));
        if self.left.len() > LEFT_MAX {
            let own = self.latest_own();
            let mut older = (0..LEFT_MAX).filter(|&index| Some(index) != own);
            let is_linked = |&index: &usize| self.left[index].0.run.timeline.is_none();
            let index = older.clone().find(is_linked).or_else(|| older.next());
            self.left.remove(index.unwrap_or(0));
        }
    }

    fn latest_own(&self) -> Option<usize> {
        (self.left.iter()).rposition(|(visit, _)| visit.lesson().is_none())
    }

    /// Takes the visit of a history entry, to open it again.
    pub(super) fn take(&mut self, entry: u64) -> Option<Visit> {
        let index = self.left.iter().position(|(it, _)| it.entry == entry)?;
        Some(self.left.remove(index).0)
    }

    /// Returns whether an entry had branches that this release cannot read. It does so only once.
    pub(super) fn has_lost(&mut self, entry: u64) -> bool {
        let count = self.unreadable.len();
        self.unreadable.retain(|&other| other != entry);
        self.unreadable.len() < count
    }

    /// Returns the run to show for a URL fragment that starts over, leaves the course or resumes it.
    /// Returns `None` for any other fragment.
    pub(super) fn find(&self, fragment: &str) -> Option<Visit> {
        let (left, fresh) = if fragment == PLAY || fragment == NEW {
            let mut fresh = first_visit().0;
            fresh.view = LinkedView::default().to_string();
            let own = self.latest_own().filter(|_| fragment == PLAY);
            (own.map(|index| &self.left[index].0), fresh)
        } else {
            let address = Address::parse(fragment.strip_prefix(RESUME)?)?;
            let mut visits = self.left.iter().map(|(visit, _)| visit);
            let latest = visits.rfind(|visit| visit.lesson().is_some());
            let latest = latest.filter(|visit| visit.lesson().as_ref() == Some(&address));
            (latest, named(address))
        };
        let mut visit = left.cloned().unwrap_or_else(|| Visit::new(fresh));
        let view = LinkedView {
            route: Route::default(),
            ..LinkedView::parse(&visit.run.link.view)
        };
        visit.run.link.view = view.to_string();
        Some(visit)
    }
}
