//! Says what a failure costs, why, and what helps.

use ringlab_sim::internal::engine::protocol::{Impact, Member};

use super::{Bar, Change, KEYS, Summary, bars};
use crate::format::numbers::percent_of;
use crate::format::text::{list, plural};
use crate::setup::COPIES_MAX;
use crate::ui::widgets::Tone;

/// The most nodes that a sentence names.
const NAMED_MAX: usize = 3;
const KEPT: &str = "a node that returns still has its keys";

impl Change<'_> {
    pub(super) fn lost(self, keys: u64) -> Summary {
        let left = self.after.total();
        let named = Vec::from_iter(self.named_losses());
        let share = named
            .is_empty()
            .then(|| format!(" of {} of the keys", percent_of(keys, keys + left)));
        Summary {
            named,
            sentence: format!(
                "{}: no other node had a copy{}. More copies guard against this.",
                self.label(),
                share.unwrap_or_default()
            ),
            bars: bars(keys + left, &[("Lost", keys), ("Left", left)]),
            repeated_bars: 0..1,
            tone: Tone::Bad,
            ..self.counting(keys, KEYS, "lost", "lost")
        }
    }

    pub(super) fn outage(self, impact: Impact) -> Summary {
        let is_absent = |it: &&Member| it.is_unreachable || it.is_recovering;
        let absent = Vec::from_iter(self.after.members.iter().filter(is_absent));
        let until = match absent[..] {
            [only] if only.is_recovering => format!("until {} has caught up", only.name),
            [only] if only.is_wiped => format!("until {} is restarted and refilled", only.name),
            [only] => format!("until {} is back", only.name),
            _ => "until enough nodes are back".to_owned(),
        };
        let (n, r, w) = self.after.quorum;
        let needs = |copies| match (copies, n) {
            (2, 2) => "both copies".to_owned(),
            _ if copies == n => format!("all {n} copies"),
            _ => format!("{copies} of {n} copies"),
        };
        let Impact {
            unreadable,
            unwritable,
            under_replicated,
            ..
        } = impact;
        let is_bad = unreadable + unwritable > 0;
        let effect = match (unreadable, unwritable) {
            (0, 0) if under_replicated == 0 => "no key has a copy there".to_owned(),
            (0, 0) => format!("other nodes serve their reads and writes {until}"),
            (0, _) => format!(
                "every key can still be read, but a write needs {}, so it fails {until}",
                needs(w)
            ),
            (_, 0) if n == 1 => format!(
                "their only copy is out of reach {until}, though other nodes take their writes"
            ),
            (_, 0) => format!(
                "every key can still be written, but a read needs {}, so it fails {until}",
                needs(r)
            ),
            _ if n == 1 => format!("their only copy cannot be read or written {until}"),
            _ if r == w && unreadable == unwritable => {
                format!("reads and writes need {}, so both fail {until}", needs(r))
            }
            _ => format!(
                "a read needs {} and a write {w}, so {} unwritable {until}",
                needs(r),
                keys_are(unwritable)
            ),
        };
        let remedy = self.remedy(absent.len() as u32).filter(|_| is_bad);
        let (keys, state) = match (unreadable, unwritable, under_replicated) {
            (1.., ..) => (unreadable, "unreadable"),
            (_, 1.., _) => (unwritable, "unwritable"),
            (.., 1..) => (under_replicated, "short of copies"),
            _ => (0, "affected"),
        };
        let label = self.label();
        // A write gets its version from one replica, and fails if that one does not answer.
        let promises_writes = unwritable == 0 && under_replicated > 0;
        let caveat = "But gossip has yet to detect this, so some writes fail.";
        Summary {
            sentence: format!(
                "{label}: {effect}. {}",
                remedy.as_deref().unwrap_or("No key changes its owner.")
            ),
            until_detected: promises_writes.then(|| format!("{label}: {effect}. {caveat}")),
            bars: self.impact_bars(impact),
            repeated_bars: match (unreadable, unwritable) {
                (1.., _) => 0..1,
                (_, 1..) => 1..2,
                _ => 0..0,
            },
            tone: match (unreadable, unwritable) {
                (1.., _) => Tone::Bad,
                (_, 1..) => Tone::Warn,
                _ => Tone::Neutral,
            },
            ..self.counting(keys, KEYS, state, state)
        }
    }

    /// Names the settings under which every key keeps its quorums with this many nodes `absent`.
    fn remedy(self, absent: u32) -> Option<String> {
        let (n, r, w) = self.after.quorum;
        let needed = 2 * absent + 1;
        if n >= needed {
            (r.max(w) > n - absent)
                .then(|| format!("R and W of {} would have prevented this.", n / 2 + 1))
        } else if needed > self.storing_nodes() {
            (needed <= COPIES_MAX)
                .then(|| format!("Surviving this takes {needed} copies on {needed} nodes."))
        } else {
            (needed <= COPIES_MAX)
                .then(|| format!("Keeping {needed} copies would have prevented this."))
        }
    }

    pub(super) fn recovery(self, before: Impact, after: Impact) -> Summary {
        let mut members = self.before.members.iter().zip(&self.after.members);
        let was_wiped = members.any(|(old, new)| old.is_wiped && !new.is_wiped);
        let has_missed_keys = !was_wiped && after == Impact::default() && self.has_missed_keys();
        let effect = match (after.unreadable, after.unwritable, after.under_replicated) {
            (left @ 1.., ..) => format!("{} still unreadable", keys_are(left)),
            (_, left @ 1.., _) => format!("{} still unwritable", keys_are(left)),
            (.., left @ 1..) => format!("{} still short of copies", keys_are(left)),
            _ if was_wiped && self.has_copies() => {
                format!(
                    "{} refilled the empty disk, as far as there were copies",
                    self.suppliers()
                )
            }
            _ if was_wiped => {
                "a wiped node gets back only what other nodes have a copy of".to_owned()
            }
            _ if has_missed_keys => format!("{KEPT}, and needs only those that were put meanwhile"),
            _ if self.has_copies() => format!("{KEPT}, and needs only the writes that it missed"),
            _ => format!("{KEPT}, so none changes its owner"),
        };
        let gains = [
            (
                before.unreadable.saturating_sub(after.unreadable),
                "readable again",
            ),
            (
                before.unwritable.saturating_sub(after.unwritable),
                "writable again",
            ),
            (
                before
                    .under_replicated
                    .saturating_sub(after.under_replicated),
                "fully copied again",
            ),
        ];
        let (keys, what) = gains
            .into_iter()
            .find(|&(keys, _)| keys > 0)
            .unwrap_or((0, "restored"));
        Summary {
            sentence: format!("{}: {effect}.", self.label()),
            once_caught_up: has_missed_keys.then(|| {
                let label = self.label();
                format!("{label}: {KEPT}. It has caught up on those that were put meanwhile.")
            }),
            bars: self.impact_bars(after),
            ..self.counting(keys, KEYS, what, "restored")
        }
    }

    /// Returns whether a node that has returned is a replica of more keys than at the fault before.
    fn has_missed_keys(self) -> bool {
        let [old, new] =
            [self.before, self.after].map(|it| it.members.iter().zip(&it.held.ring.after));
        old.zip(new)
            .any(|((old, had), (new, has))| old.is_unreachable && !new.is_unreachable && has > had)
    }

    /// Names the nodes that sent copies in a refill.
    fn suppliers(self) -> String {
        let supplied = &self.after.held.supplied;
        let members = self.after.members.iter();
        let suppliers = Vec::from_iter(
            members.filter(|it| supplied.iter().any(|&(sender, ..)| sender == it.id)),
        );
        match suppliers.len() {
            1..=NAMED_MAX => list(suppliers.iter().map(|member| member.name.to_string())),
            _ => "the other replicas".to_owned(),
        }
    }

    fn impact_bars(self, impact: Impact) -> Vec<Bar> {
        let total = self.after.total();
        let available = total.saturating_sub(impact.unreadable.max(impact.unwritable));
        bars(
            total,
            &[
                ("Unreadable", impact.unreadable),
                ("Unwritable", impact.unwritable),
                ("Fully usable", available),
            ],
        )
    }
}

fn keys_are(keys: u64) -> String {
    plural(keys, "key is", "keys are")
}
