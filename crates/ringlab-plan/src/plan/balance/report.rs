//! The result of balancing.

use crate::placement::topology::Edit;
use crate::plan::format::{factor, percent, plural};
use crate::plan::movement::{hot_key_table, node_table, slot_table};
use crate::plan::{
    Cell, Change, Document, HotKey, KeySummary, Measure, NodeLoad, Report, SlotMove, Table,
};

/// A proposal for a better balance. It has no weights or slot moves if none was found.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Balance {
    /// The answer in words.
    pub summary: String,
    /// The system and its settings.
    pub placement: String,
    /// The keys that were read.
    pub input: KeySummary,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
    /// The load that was balanced.
    pub by: Measure,
    /// The highest load of any node relative to its fair share.
    pub peak_before: f64,
    /// The same under the proposal.
    pub peak_after: f64,
    /// The share of keys that the proposal moves.
    pub moved_share: f64,
    /// Whether a better balance was found that moves too many keys.
    pub is_limited_by_budget: bool,
    /// A key whose load alone exceeds a node's fair share.
    pub limiting_key: Option<HotKey>,
    /// The weights to change.
    pub weights: Vec<WeightChange>,
    /// The Redis slots to move.
    pub slot_moves: Vec<SlotMove>,
    /// The nodes' loads.
    pub nodes: Vec<NodeLoad>,
    /// The hottest keys.
    pub hot_keys: Vec<HotKey>,
}

/// A proposed weight, in the configuration's units.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct WeightChange {
    /// The node.
    pub name: String,
    /// Its weight today.
    pub before: f64,
    /// The proposal.
    pub after: f64,
}

impl Balance {
    /// Returns the proposal as a change to plan or apply. Its plan has the same peaks if
    /// [`Options::machines`](crate::plan::Options::machines) is what the proposal assumed.
    #[must_use]
    pub fn change(&self) -> Change {
        let weights = self
            .weights
            .iter()
            .map(|weight| Edit::Reweight(weight.name.clone(), weight.after));
        Change::Edits(
            weights
                .chain(self.slot_moves.iter().flat_map(SlotMove::edits))
                .collect(),
        )
    }

    /// Returns the proposal in one sentence, and then what limits it.
    pub(super) fn sentences(&self) -> Vec<String> {
        let (by, before, after) = (self.by, factor(self.peak_before), factor(self.peak_after));
        let effect = format!(
            "lowers the peak from {before} to {after} a fair share of the {by}, and moves {} of the keys.",
            percent(self.moved_share)
        );
        let slots = self
            .slot_moves
            .iter()
            .map(|slots| u64::from(slots.slots))
            .sum();
        let proposal = match (self.weights.len() as u64, slots) {
            (0, 0) => format!(
                "No change within the budget was found that lowers the peak, which is {before} a fair share of the {by}."
            ),
            (0, slots) => format!("Moving {} {effect}", plural(slots, "slot")),
            (weights, _) => format!("Changing {} {effect}", plural(weights, "weight")),
        };
        let mut sentences = vec![proposal];
        if let Some(HotKey { key, load, .. }) = &self.limiting_key {
            let share = percent(by.share(*load, self.input.total));
            sentences.push(format!(
                "An even load is impossible, because the key \"{key}\" alone has {share} of the {by}; cache or split it."
            ));
        }
        if self.is_limited_by_budget {
            sentences.push("A larger budget would do better.".to_owned());
        }
        sentences
    }
}

impl Report for Balance {
    fn document(&self) -> Document {
        let input = &self.input;
        let weights = Table::of("weights", "Proposed weights", &self.weights)
            .column("Node", |row| Cell::text(&row.name))
            .column("Weight before", |row| Cell::Number(row.before))
            .column("Weight after", |row| Cell::Number(row.after));
        let tables = [
            weights.build(),
            slot_table(&self.slot_moves, input),
            node_table(&self.nodes, input),
            hot_key_table(&self.hot_keys, input),
        ];
        Document {
            notes: self.notes.clone(),
            ..Document::new("Balance proposal", &self.summary, tables)
                .placed_by(&self.placement, &input.hashed)
        }
    }
}
