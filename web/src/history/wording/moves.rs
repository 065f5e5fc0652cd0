//! Says what a change of nodes moves, and why if that is surprising.

use std::ops::RangeInclusive;

use ringlab_sim::internal::engine::protocol::{Cause, Member, UndoAction};

use super::{Change, Progress, Summary, bars};
use crate::format::numbers::{percent_of, ratio};
use crate::format::text::plural;

/// The multiples of its fair share within which a node's part counts as fair.
const FAIR: RangeInclusive<f64> = 0.75..=1.3;
/// The multiples outside which it is far from fair.
const NEARLY_FAIR: RangeInclusive<f64> = 0.6..=1.6;
/// From this many virtual nodes, more of them are no remedy.
const VIRTUAL_NODES_ENOUGH: u32 = 64;

impl Change<'_> {
    /// `node` is the one that joined or left, if there is just one.
    pub(super) fn moved(self, copies: u64, node: Option<&Member>, progress: Progress) -> Summary {
        let (held, subject) = (&self.after.held, self.subject());
        let growth = held.ring.growth();
        // A live cluster's history also counts the keys that no replica was left to supply.
        let from_dead = if held.supplied.is_empty() {
            0
        } else {
            self.copies_from_dead()
        };
        let mut summary = if from_dead > 0 && from_dead == held.ring.moved() {
            self.counting_copies(copies as i64, progress)
        } else if growth != 0 && held.ring.moved() == 0 && held.dead.is_empty() {
            self.counting_copies(growth, progress)
        } else {
            self.counting(
                copies,
                self.unit(),
                progress.tense("to move", "moved"),
                progress.word("to move", "moved"),
            )
        };
        let (primaries, changed) = (
            self.after.ring.moved(),
            progress.tense("will change", "changed"),
        );
        let second = match primaries {
            0 => "no key’s primary".to_owned(),
            _ if self.has_copies() => {
                format!("the primary of {}", plural(primaries, "key", "keys"))
            }
            _ => format!(
                "the primary of {} of the keys",
                percent_of(primaries, self.after.total())
            ),
        };
        summary.named = self.named(progress);
        summary.merged = self.merged(progress);
        let unfairness = node.and_then(|node| self.unfairness(node, copies, progress));
        let scatter = node.and_then(|node| self.scatter(node, progress));
        summary.sentence = if copies == 0 {
            let rerouted = (primaries > 0).then(|| format!(" It {changed} {second}."));
            format!(
                "{subject} {} nothing: {}.{}",
                progress.tense("copies", "copied"),
                self.why_nothing(node),
                rerouted.unwrap_or_default()
            )
        } else if from_dead > 0 {
            let primaries = summary
                .named
                .is_empty()
                .then(|| format!(" {subject} {changed} {second}."));
            self.supply(from_dead, progress) + &primaries.unwrap_or_default()
        } else if let Some(scatter) = scatter.as_ref().filter(|_| !summary.named.is_empty()) {
            scatter.clone()
        } else if !self.has_copies() {
            let first = match unfairness {
                Some(sentence) => sentence,
                None if summary.named.is_empty() => format!("{subject} {changed} {second}."),
                None => format!(
                    "{subject} {} no other key.",
                    progress.tense("moves", "moved")
                ),
            };
            first + &scatter.map(|it| format!(" {it}")).unwrap_or_default()
        } else {
            let first = node.filter(|_| summary.named.is_empty()).map(|node| {
                let reasons = Vec::from_iter(unfairness.into_iter().chain(scatter));
                if reasons.is_empty() {
                    self.holding(node, copies, progress) + " "
                } else {
                    reasons.join(" ") + " "
                }
            });
            format!("{}{subject} {changed} {second}.", first.unwrap_or_default())
        };
        let mut rows = vec![
            ("This ring", copies),
            (node.map_or("Ideal", |_| "Fair share"), held.ideal),
        ];
        // `hash mod n` has no weights or zones, so it says nothing about other changes.
        if self.after.has_other_members(self.before) {
            rows.push(("hash mod n", held.modulo.received()));
        }
        if rows.iter().any(|&(_, copies)| copies > 0) {
            summary.bars = bars(held.ring.after.iter().sum(), &rows);
            // If the change only deletes copies, the headline counts those instead.
            let (headline_figure, _) = &summary.entry;
            let is_repeated = *headline_figure == self.figure(copies);
            summary.repeated_bars = 0..usize::from(is_repeated);
        }
        summary
    }

    fn verb(self, node: &Member, progress: Progress) -> &'static str {
        match self.after.index_of(node.id) {
            Some(_) => progress.tense("will get", "got"),
            None => progress.tense("has", "had"),
        }
    }

    fn holding(self, node: &Member, copies: u64, progress: Progress) -> String {
        let keys = match self.after.total() {
            total if copies >= total => "every key".to_owned(),
            total => format!("{} of the keys", percent_of(copies, total)),
        };
        format!(
            "{} {} a copy of {keys}.",
            node.name,
            self.verb(node, progress)
        )
    }

    /// Says who sent the `copies` that dead nodes could not.
    fn supply(self, copies: u64, progress: Progress) -> String {
        let dead = self.before.members.iter().filter(|it| self.is_dead(it));
        let (nodes, its) = match Vec::from_iter(dead)[..] {
            [only] => {
                let is_replaced = self.after.members.iter().any(|it| it.name == only.name);
                let state = if only.is_wiped { "empty" } else { "down" };
                let old = if is_replaced { "The old " } else { "" };
                (
                    format!("{old}{} {} {state}", only.name, progress.tense("is", "was")),
                    "its",
                )
            }
            ref all => (
                format!("{} nodes {} down", all.len(), progress.tense("are", "were")),
                "their",
            ),
        };
        format!(
            "{nodes}, so {} for {its} share {} from the surviving replicas.",
            if copies == 1 {
                "the copy"
            } else {
                "the copies"
            },
            progress.tense("will come", "came")
        )
    }

    /// Explains a join or a removal that involves several other nodes because of its virtual nodes.
    fn scatter(self, node: &Member, progress: Progress) -> Option<String> {
        // With one virtual node, all primaries come from one neighbour or go to one.
        if self.after.ring.flows.len() < 2 || !self.after.held.dead.is_empty() {
            return None;
        }
        let (verb, others) = match self.after.index_of(node.id) {
            Some(_) => (progress.tense("takes from", "took from"), self.before),
            None => (progress.tense("gives to", "gave to"), self.after),
        };
        let nodes = match self.after.held.ring.flows.len() {
            0 | 1 => return None,
            2 if others.members.len() == 2 => "both nodes".to_owned(),
            nodes if nodes == others.members.len() => format!("all {nodes} nodes"),
            nodes => format!("{nodes} nodes"),
        };
        let are = if self.after.index_of(node.id).is_some() {
            "are"
        } else {
            progress.tense("are", "were")
        };
        Some(format!(
            "{} {verb} {nodes}, because its virtual nodes {are} scattered.",
            node.name
        ))
    }

    /// Explains a join or a removal that moved far fewer or more copies than the node's weight calls for.
    fn unfairness(self, node: &Member, copies: u64, progress: Progress) -> Option<String> {
        let amount = match ratio(copies, self.after.held.ideal) {
            _ if self.after.has_few_keys() || self.after.held.ideal == 0 => return None,
            share if share < *NEARLY_FAIR.start() => "far less",
            share if share > *NEARLY_FAIR.end() => "far more",
            share if share < *FAIR.start() => "less",
            share if share > *FAIR.end() => "more",
            _ => return None,
        };
        let reason = if self.after.held.spreads_over_zones && self.has_copies() {
            ", which does not allow for zones"
        } else if self.after.virtual_nodes < VIRTUAL_NODES_ENOUGH {
            ", by chance. More virtual nodes even this out"
        } else {
            return None;
        };
        Some(format!(
            "{} {} {amount} than its fair share{reason}.",
            node.name,
            self.verb(node, progress)
        ))
    }

    fn why_nothing(self, node: Option<&Member>) -> &'static str {
        let action = match &self.after.cause {
            Cause::Actions(actions) => actions.last(),
            _ => None,
        };
        match action {
            _ if self.after.total() == 0 => "there are no keys",
            _ if node.is_some_and(|node| node.fair == 0.0) => "a node of weight 0 holds no keys",
            _ if self.is_everywhere() => "every node already has every key",
            _ if (self.before.members.iter()).any(|it| it.is_wiped && self.is_dead(it)) => {
                "a wiped disk has nothing to give"
            }
            Some(UndoAction::Add(..)) => "no key hashes into the new ranges",
            Some(UndoAction::Remove(..) | UndoAction::Replace(..)) => "no key was stored there",
            Some(UndoAction::Reweight(_)) => {
                "a weight adds or removes whole virtual nodes, and none with keys came or went"
            }
            Some(UndoAction::Rezone(_))
                if !self.after.held.spreads_over_zones || !self.has_copies() =>
            {
                "zones matter only if several copies are spread over them"
            }
            _ => "every key stays on the same nodes",
        }
    }
}
