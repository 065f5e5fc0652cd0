//! Puts an [`Outcome`] into words and bars.

use ringlab_sim::engine::protocol::{Cause, Impact, Member};

use super::change::{Change, multiple};
use super::outcome::Outcome;
use crate::ui::numbers::{count, percent_of, ratio, short_count};
use crate::ui::text::plural;

/// The multiples of its fair share outside which a node's part is called unfair, and far from fair.
const FAIR: [f64; 2] = [0.75, 1.3];
const FAR: [f64; 2] = [0.6, 1.6];
/// Below this many keys in a fair share, or from this many virtual nodes, chance or weights are the cause.
const FAIR_KEYS_MIN: u64 = 30;
const VIRTUAL_NODES_ENOUGH: u32 = 64;

const KEYS: [&str; 2] = ["key", "keys"];
const COPIES: [&str; 2] = ["copy", "copies"];

#[derive(Debug, Default)]
pub(super) struct Summary {
    /// The large line of the result.
    pub headline: String,
    pub sentence: String,
    /// The figure and the word of the history's entry.
    pub entry: (String, &'static str),
    pub bars: Vec<Bar>,
    /// Whether keys are lost or unavailable.
    pub is_bad: bool,
}

#[derive(Debug)]
pub(super) struct Bar {
    pub label: &'static str,
    /// Its length, from 0 to 1.
    pub part: f64,
    pub text: String,
}

impl Change<'_> {
    pub(super) fn summary(self, is_pending: bool) -> Summary {
        let mut summary = match self.outcome() {
            Outcome::Lost(keys) => self.lost(keys),
            Outcome::Outage(impact) => self.outage(impact),
            Outcome::Recovery { before, after } => self.recovery(before, after),
            Outcome::Balance {
                before,
                after,
                moved,
            } => self.balance(before, after, moved),
            Outcome::Copies(made) => self.copies(made, is_pending),
            Outcome::Moved { keys, node } => self.moved(keys, node, is_pending),
        };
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

    fn lost(self, keys: u64) -> Summary {
        let left = self.after.total();
        Summary {
            sentence: format!(
                "{}: no other node had a copy of {} of the keys. More copies guard against this.",
                self.label(),
                percent_of(keys, keys + left)
            ),
            bars: bars(keys + left, &[("Lost", keys), ("Left", left)]),
            is_bad: true,
            ..self.counting(keys, KEYS, "lost", "lost")
        }
    }

    fn outage(self, impact: Impact) -> Summary {
        let absent = self
            .after
            .members
            .iter()
            .filter(|it| it.is_unreachable || it.is_recovering);
        let absent = Vec::from_iter(absent);
        let until = match absent[..] {
            [only] if only.is_recovering => format!("until {} has caught up", only.name),
            [only] if only.is_wiped => format!("until {} is restarted and refilled", only.name),
            [only] => format!("until {} is back", only.name),
            _ => "until enough nodes are back".to_owned(),
        };
        let short = if absent.len() > 1 {
            "short of copies"
        } else {
            "a copy short"
        };
        let (keys, what, word, effect) = match impact {
            Impact {
                unreadable: keys @ 1..,
                ..
            } => (
                keys,
                "cannot be read",
                "unreadable",
                format!("they are unavailable {until}"),
            ),
            Impact {
                unwritable: keys @ 1..,
                ..
            } => (
                keys,
                "cannot be written",
                "read-only",
                format!("they can only be read {until}"),
            ),
            Impact {
                under_replicated: keys @ 1..,
                ..
            } => (
                keys,
                short,
                "degraded",
                format!("their other copies serve them {until}"),
            ),
            _ => (
                0,
                "affected",
                "affected",
                "every key still has all its copies".to_owned(),
            ),
        };
        Summary {
            sentence: format!("{}: {effect}. No key changes its owner.", self.label()),
            bars: self.impact_bars(impact),
            is_bad: impact.unreadable + impact.unwritable > 0,
            ..self.counting(keys, KEYS, what, word)
        }
    }

    fn recovery(self, before: Impact, after: Impact) -> Summary {
        let readable = before.unreadable.saturating_sub(after.unreadable);
        let whole = before
            .under_replicated
            .saturating_sub(after.under_replicated);
        let mut members = self.before.members.iter().zip(&self.after.members);
        let was_wiped = members.any(|(old, new)| old.is_wiped && !new.is_wiped);
        let effect = match after {
            Impact {
                unreadable: keys @ 1..,
                ..
            } => format!("{} still cannot be read", plural(keys, "key", "keys")),
            Impact {
                under_replicated: keys @ 1..,
                ..
            } => format!("a copy of {} is still missing", plural(keys, "key", "keys")),
            _ if was_wiped => {
                "a wiped node gets back only what other nodes have a copy of".to_owned()
            }
            _ => "a node that returns still has its keys, so none had to move".to_owned(),
        };
        let (keys, what) = match (readable, whole) {
            (1.., _) => (readable, "readable again"),
            (0, 1..) => (whole, "fully copied again"),
            (0, 0) => (0, "restored"),
        };
        Summary {
            sentence: format!("{}: {effect}.", self.label()),
            bars: self.impact_bars(after),
            ..self.counting(keys, KEYS, what, "restored")
        }
    }

    fn impact_bars(
        self,
        Impact {
            unreadable,
            under_replicated,
            ..
        }: Impact,
    ) -> Vec<Bar> {
        let total = self.after.total();
        bars(
            total,
            &[
                ("Unreadable", unreadable),
                ("Fewer copies", under_replicated.saturating_sub(unreadable)),
                (
                    "All copies",
                    total.saturating_sub(under_replicated.max(unreadable)),
                ),
            ],
        )
    }

    fn balance(self, before: f64, after: f64, moved: u64) -> Summary {
        let [old, new] = [before, after].map(multiple);
        let verdict = match () {
            () if old == new => "As even",
            () if after < before => "More even",
            () => "Less even",
        };
        let bar = |(label, peak): (_, f64)| Bar {
            label,
            part: peak / before.max(after),
            text: multiple(peak),
        };
        Summary {
            headline: format!("{verdict}: {old} → {new}"),
            sentence: format!(
                "The fullest node holds {new} its fair share with {} per node. {} moved.",
                self.label(),
                plural(moved, "key", "keys")
            ),
            entry: (new, "fullest"),
            bars: [
                ("Fullest now", after),
                ("Fullest before", before),
                ("Fair share", 1.0),
            ]
            .map(bar)
            .into(),
            is_bad: false,
        }
    }

    fn copies(self, made: i64, is_pending: bool) -> Summary {
        let (what, word) = match (made, is_pending) {
            (0.., true) => ("to make", "copied"),
            (0.., false) => ("made", "copied"),
            (_, true) => ("to delete", "deleted"),
            (_, false) => ("deleted", "deleted"),
        };
        let (n, r, w) = self.after.quorum;
        let [n, spare, down] = [n, n.saturating_sub(1), n.saturating_sub(r.max(w))].map(u64::from);
        let nodes = |number| plural(number, "node", "nodes");
        let effect = match (spare, down) {
            (0, _) => "is lost with its node’s disk".to_owned(),
            (_, 0) => format!(
                "survives the loss of {}, but its quorums need every copy",
                nodes(spare)
            ),
            _ => format!(
                "survives the loss of {}, and keeps its quorums with {down} down",
                nodes(spare)
            ),
        };
        let is_capped = matches!(self.after.cause, Cause::Copies(wanted) if u64::from(wanted) > n);
        let cap = if is_capped { ", one on every node" } else { "" };
        let before = self.before.quorum.0.saturating_sub(1).into();
        Summary {
            sentence: format!(
                "With {}{cap}, each key {effect}.",
                plural(n, "copy", "copies")
            ),
            bars: bars(
                self.after.members.len() as u64,
                &[("Failures survived", spare), ("Before", before)],
            ),
            ..self.counting(made.unsigned_abs(), COPIES, what, word)
        }
    }

    fn moved(self, keys: u64, node: Option<&Member>, is_pending: bool) -> Summary {
        let (entry, subject) = (self.after, self.subject());
        let [moved, changed, made] = if is_pending {
            ["to move", "will change", "to make"]
        } else {
            ["moved", "changed", "made"]
        };
        let copies = entry.copies.filter(|&copies| copies != keys && copies > 0);
        let mut summary = match copies {
            Some(copies) if keys == 0 => self.counting(copies, COPIES, made, "copied"),
            _ => self.counting(keys, KEYS, moved, "moved"),
        };
        let copies =
            copies.map(|copies| format!(", with {} {made}", plural(copies, "copy", "copies")));
        summary.sentence = match node.and_then(|node| self.unfairness(node, keys, is_pending)) {
            Some(sentence) => sentence,
            None if keys == 0 => format!("{subject} {changed} no key’s primary."),
            None => format!(
                "{subject} {changed} the primary of {} of the keys{}.",
                percent_of(keys, entry.total()),
                copies.unwrap_or_default()
            ),
        };
        let mut rows = vec![
            ("This ring", keys),
            (node.map_or("Ideal", |_| "Fair share"), entry.ideal),
        ];
        // `hash mod n` has no weights, zones or copies, so it says nothing about other changes.
        rows.extend(
            entry
                .has_other_members(self.before)
                .then(|| ("hash mod n", entry.modulo.moved())),
        );
        if rows.iter().any(|&(_, keys)| keys > 0) {
            summary.bars = bars(entry.total(), &rows);
        }
        summary
    }

    /// Explains a join or a removal that moved far fewer or more keys than the node's weight calls for.
    fn unfairness(self, node: &Member, keys: u64, is_pending: bool) -> Option<String> {
        let fair = self.after.ideal;
        let amount = match ratio(keys, fair) {
            _ if fair < FAIR_KEYS_MIN || self.after.virtual_nodes >= VIRTUAL_NODES_ENOUGH => {
                return None;
            }
            share if share < FAR[0] => "far less",
            share if share > FAR[1] => "far more",
            share if share < FAIR[0] => "less",
            share if share > FAIR[1] => "more",
            _ => return None,
        };
        let (changed, got) = match (self.after.index_of(node.id), is_pending) {
            (Some(_), true) => ("changes", "gets"),
            (Some(_), false) => ("changed", "got"),
            (None, true) => ("changes", "has"),
            (None, false) => ("changed", "had"),
        };
        Some(format!(
            "{} {changed} too {}: it {got} {amount} than its fair share. More virtual nodes fix this.",
            self.subject(),
            if keys < fair { "little" } else { "much" }
        ))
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
