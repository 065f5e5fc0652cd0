//! The result of evaluating outages.

use std::cmp::Ordering;

use crate::keyspace::Load;
use crate::placement::topology::Failover;
use crate::plan::analysis::Context;
use crate::plan::format::{count, percent};
use crate::plan::{Cell, Document, Input, Measure, Report, Table};

/// The effects of outages. Each list has the worst first.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Failures {
    /// The answer in words.
    pub summary: String,
    /// The system and its settings.
    pub placement: String,
    /// The keys that were read.
    pub input: Input,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
    /// The most copies of any key.
    pub copies: usize,
    /// The copies that a read needs.
    pub read_quorum: usize,
    /// The copies that a write needs.
    pub write_quorum: usize,
    /// Every node.
    pub nodes: Vec<Outage>,
    /// The worst pairs.
    pub pairs: Vec<Outage>,
    /// Every zone and datacenter.
    pub zones: Vec<Outage>,
    /// The number of pairs.
    pub pairs_evaluated: u64,
    /// The number of pairs that leave some key without a quorum.
    pub pairs_with_losses: u64,
}

/// The effect of some nodes being down together.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Outage {
    /// The zone, or the nodes' names.
    pub name: String,
    /// The nodes.
    pub nodes: Vec<String>,
    /// The share of keys with too few copies for a read.
    pub no_read_quorum: f64,
    /// The share of keys with too few copies for a write.
    pub no_write_quorum: f64,
    /// The share of keys with no copy left.
    pub no_copy: f64,
    /// The keys that these nodes served and others take over.
    pub inherited: Load,
    /// The number of nodes that take over keys.
    pub heir_count: usize,
    /// The ten that take over the most requests.
    pub heirs: Vec<Heir>,
}

/// A node that takes over from a failed one.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Heir {
    /// The node.
    pub name: String,
    /// The keys that it takes over.
    pub load: Load,
}

impl Outage {
    fn severity(&self) -> [f64; 3] {
        [self.no_copy, self.no_write_quorum, self.no_read_quorum]
    }

    fn describe(&self, kind: &str) -> String {
        let mut losses =
            self.severity()
                .into_iter()
                .zip(["a copy", "a write quorum", "a read quorum"]);
        match losses.find(|&(share, _)| share > 0.0) {
            Some((share, what)) => format!(
                "Losing the worst {kind}, {}, leaves {} of the keys without {what}.",
                self.name,
                percent(share)
            ),
            None => format!("Every key keeps its quorums if any one {kind} fails."),
        }
    }
}

impl Failures {
    pub(super) fn complete(mut self, context: &Context) -> Self {
        let mut sentences = Vec::new();
        for (kind, outages) in [
            ("node", &mut self.nodes),
            ("pair", &mut self.pairs),
            ("zone", &mut self.zones),
        ] {
            outages.sort_by(|a, b| {
                b.severity()
                    .partial_cmp(&a.severity())
                    .unwrap_or(Ordering::Equal)
                    .then(a.name.cmp(&b.name))
            });
            sentences.extend(outages.first().map(|worst| worst.describe(kind)));
        }
        let topology = &context.topology;
        let model = match topology.failover() {
            _ if topology.slots().is_some() => {
                "This counts copies. Promoting a replica also needs a majority of the masters."
            }
            Failover::Replicas => {
                "Quorums are strict, and a key's first surviving copy takes over its requests."
            }
            Failover::Unavailable => {
                "This configuration does not reroute, so requests for a failed node's keys fail."
            }
            Failover::NextNode => "A failed node's keys go to nodes that have no copy of them.",
            Failover::Rehash => {
                "The table is rebuilt without a failed node, which can move other nodes' keys too; plan its removal to count those."
            }
        };
        let mut notes = context.notes(&[topology]);
        notes.push(model.to_owned());
        Self {
            summary: sentences.join(" "),
            placement: topology.description(),
            input: context.input.clone(),
            notes,
            ..self
        }
    }

    fn table(&self, id: &str, title: &str, outages: &[Outage]) -> Table {
        let share = |heir: &Heir| Cell::Share(Measure::Requests.share(heir.load, self.input.total));
        Table::of(id, title, outages)
            .column("Down", |row| Cell::text(&row.name))
            .column("No read quorum", |row| Cell::Share(row.no_read_quorum))
            .column("No write quorum", |row| Cell::Share(row.no_write_quorum))
            .column("No copy", |row| Cell::Share(row.no_copy))
            .column("Heirs", |row| Cell::Count(row.heir_count as u64))
            .column("Main heir", |row| {
                row.heirs
                    .first()
                    .map_or(Cell::Empty, |heir| Cell::text(&heir.name))
            })
            .column("Requests it gains", |row| {
                row.heirs.first().map_or(Cell::Empty, share)
            })
            .build()
    }
}

impl Report for Failures {
    fn document(&self) -> Document {
        let tables = [
            self.table("nodes", "One node", &self.nodes),
            self.table("pairs", "Two nodes", &self.pairs),
            self.table("zones", "One zone", &self.zones),
        ];
        let details = vec![
            format!("Placement: {}", self.placement),
            format!(
                "Copies: {}; a read needs {} and a write {}",
                self.copies, self.read_quorum, self.write_quorum
            ),
            format!(
                "Pairs that cost some key its quorum: {} of {}",
                count(self.pairs_with_losses),
                count(self.pairs_evaluated)
            ),
        ];
        Document {
            details,
            notes: self.notes.clone(),
            ..Document::new("Failure impact", &self.summary, tables)
        }
    }
}
