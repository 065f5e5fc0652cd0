//! Says what a new number of virtual nodes or of copies has achieved.

use ringlab_sim::internal::engine::protocol::Cause;

use super::{Bar, Change, Progress, Summary};
use crate::format::numbers::ratio;
use crate::format::text::plural;
use crate::history::change::multiple;

impl Change<'_> {
    pub(super) fn balance(self, before: f64, after: f64, moved: u64) -> Summary {
        let [old, new] = [before, after].map(multiple);
        let (is_better, has_more) = (
            after < before,
            self.after.virtual_nodes > self.before.virtual_nodes,
        );
        let verdict = match () {
            () if old == new => "Just as even",
            () if is_better => "More even",
            () => "Less even",
        };
        let reason = match () {
            () if self.is_everywhere() => " Every node holds every key, wherever its points are.",
            () if old != new && is_better == has_more => "",

            () if self.after.held.spreads_over_zones && self.has_copies() => {
                " Zones and chance decide this too."
            }
            () => " That is chance: more points help only on average.",
        };
        let bar = |(label, peak): (_, f64)| Bar {
            label,
            part: peak / before.max(after),
            text: multiple(peak),
        };
        let [one, many] = self.unit();
        let label = self.label();
        let (sentence, [now, earlier]) = if self.after.ring_peaks.is_some() && !self.is_everywhere()
        {
            let luck = match self.after.total() {
                _ if !reason.is_empty() => reason.to_owned(),
                0 => String::new(),
                keys => format!(
                    " With only {}, chance can still leave the columns uneven.",
                    plural(keys, "key", "keys")
                ),
            };
            (
                format!(
                    "The largest share of the ring is {new} a fair one, with {label} per node.{luck}"
                ),
                ["Largest now", "Largest before"],
            )
        } else {
            let moved = plural(moved, one, many);
            (
                format!(
                    "The fullest node holds {new} its fair share with {label} per node.{reason} {moved} moved."
                ),
                ["Fullest now", "Fullest before"],
            )
        };
        Summary {
            headline: format!("{verdict}: {old} → {new}"),
            sentence,
            entry: (self.figure(moved), "moved"),
            bars: [(now, after), (earlier, before), ("Fair share", 1.0)]
                .map(bar)
                .into(),
            repeated_bars: 0..3,
            ..Summary::default()
        }
    }

    pub(super) fn copies(self, made: i64, progress: Progress) -> Summary {
        let (n, r, w) = self.after.quorum;
        let cap = match self.after.cause {
            Cause::Copies(wanted) if wanted > n => {
                format!("A node holds a key only once, so {wanted} copies need {wanted} nodes. ")
            }
            _ if self.after.total() == 0 => "There are no keys yet. ".to_owned(),
            _ => String::new(),
        };
        let effect = match (r < n, w < n) {
            (true, true) => "both go on if a node fails",
            (true, false) => "a failed node stops writes to its keys, but not reads",
            (false, true) => "a failed node stops reads of its keys, but not writes",
            (false, false) => "a failed node stops both for its keys",
        };
        let bar = |(label, needed): (_, u32)| {
            let spare = n.saturating_sub(needed).into();
            Bar {
                label,
                part: ratio(spare, self.storing_nodes().into()),
                text: plural(spare, "failure", "failures"),
            }
        };
        Summary {
            sentence: match n {
                1 => format!(
                    "{cap}With 1 copy, a key is out of reach while its node is down, and is lost with that node’s disk."
                ),
                _ => {
                    format!("{cap}With {n} copies, a read needs {r} and a write {w}, so {effect}.")
                }
            },
            bars: [
                ("Data survives", 1),
                ("Reads survive", r),
                ("Writes survive", w),
            ]
            .map(bar)
            .into(),
            ..self.counting_copies(made, progress)
        }
    }
}
