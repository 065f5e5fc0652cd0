//! The result of evaluating outages.

use std::cmp::Ordering;

use ringlab_core::keyspace::Load;

use crate::placement::topology::list;
use crate::plan::format::count;
use crate::plan::majority::Stoppage;
use crate::plan::{Cell, Document, KeySummary, Measure, Report, Table};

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
    pub input: KeySummary,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
    /// The most copies of any key.
    pub copies: usize,
    /// The copies that a read needs.
    pub read_quorum: usize,
    /// The copies that a write needs.
    pub write_quorum: usize,
    /// The nodes that are down today, and stay down in every outage.
    #[cfg_attr(feature = "serde", serde(default))]
    pub already_down: Vec<String>,
    /// Whether the nodes are a Kafka topic's brokers.
    #[cfg_attr(feature = "serde", serde(default))]
    pub has_brokers: bool,
    /// The Kafka topics, if there are several. Shares and loads are then of partitions, not of keys.
    #[cfg_attr(feature = "serde", serde(default))]
    pub topics: Vec<String>,
    /// Every other node. Those that share an address are one process, and have one entry.
    pub nodes: Vec<Outage>,
    /// The worst pairs.
    pub pairs: Vec<Outage>,
    /// Every host, if some have several nodes.
    #[cfg_attr(feature = "serde", serde(default))]
    pub hosts: Vec<Outage>,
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
    /// The host or zone, or the nodes' names. A process with several has its address before them.
    pub name: String,
    /// The nodes.
    pub nodes: Vec<String>,
    /// The share of keys with too few copies for a read.
    pub no_read_quorum: f64,
    /// The share of keys with too few copies for a write.
    pub no_write_quorum: f64,
    /// The share of keys with no copy left.
    pub no_copy: f64,
    /// Whether a Redis Cluster serves nothing, for want of most masters or of one for some slot.
    #[cfg_attr(feature = "serde", serde(default))]
    pub stops_cluster: bool,
    /// Whether it loses its majority of masters, and so stops even with
    /// `cluster-require-full-coverage` off.
    #[cfg_attr(feature = "serde", serde(default))]
    pub loses_majority: bool,
    /// Whether the zone is a whole datacenter.
    #[cfg_attr(feature = "serde", serde(default))]
    pub is_datacenter: bool,
    /// Among several Kafka topics, those with a partition that lacks a quorum.
    #[cfg_attr(feature = "serde", serde(default))]
    pub topics: Vec<String>,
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
    pub(super) const fn stoppage(&self) -> Option<Stoppage> {
        match (self.stops_cluster, self.loses_majority) {
            (false, _) => None,
            (true, true) => Some(Stoppage::Majority),
            (true, false) => Some(Stoppage::Coverage),
        }
    }

    pub(super) fn severity(&self) -> (bool, [f64; 3]) {
        (
            self.stops_cluster,
            [self.no_copy, self.no_write_quorum, self.no_read_quorum],
        )
    }
}

impl Failures {
    /// Returns the noun for what the shares count: `key`; `partition` among several Kafka topics; or
    /// `record` for a dump with partitions in which some records have no key.
    #[must_use]
    pub const fn unit(&self) -> &'static str {
        if self.input.counts_records() {
            "record"
        } else if self.topics.is_empty() {
            "key"
        } else {
            "partition"
        }
    }

    /// Puts the worst outage of each kind first.
    pub(super) fn sort(&mut self) {
        for outages in [
            &mut self.nodes,
            &mut self.pairs,
            &mut self.hosts,
            &mut self.zones,
        ] {
            outages.sort_by(|a, b| {
                b.severity()
                    .partial_cmp(&a.severity())
                    .unwrap_or(Ordering::Equal)
                    .then(a.name.cmp(&b.name))
            });
        }
    }

    fn table(&self, id: &str, title: &str, outages: &[Outage]) -> Table {
        let share = |heir: &Heir| Cell::Share(Measure::Requests.share(heir.load, self.input.total));
        let gain = if self.topics.is_empty() {
            "Requests it gains"
        } else {
            "Partitions it gains"
        };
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
            .column(gain, |row| row.heirs.first().map_or(Cell::Empty, share))
            .column("Topics", |row| Cell::text(&list(&row.topics)))
            .column("Cluster stops", |row| match row.stoppage() {
                Some(Stoppage::Majority) => Cell::text("no majority"),
                Some(Stoppage::Coverage) => Cell::text("slots uncovered"),
                None => Cell::Empty,
            })
            .build()
    }
}

impl Report for Failures {
    fn document(&self) -> Document {
        let node = &self.input.terms.machine;
        let tables = [
            self.table("nodes", &format!("One {node}"), &self.nodes),
            self.table("pairs", &format!("Two {node}s"), &self.pairs),
            self.table("zones", "One zone", &self.zones),
            self.table("hosts", "One host", &self.hosts),
        ];
        let mut details = if self.topics.is_empty() {
            vec![format!(
                "Copies: {}; a read needs {} and a write {}",
                self.copies, self.read_quorum, self.write_quorum
            )]
        } else {
            vec![format!("Topics: {}", list(&self.topics))]
        };
        details.push(format!(
            "Pairs that cost some {} its quorum: {} of {}",
            self.unit(),
            count(self.pairs_with_losses),
            count(self.pairs_evaluated)
        ));
        let document = Document {
            details,
            notes: self.notes.clone(),
            ..Document::new("Failure impact", &self.summary, tables)
        };
        // A report on several topics places no keys.
        if self.topics.is_empty() {
            document.placed_by(&self.placement, &self.input.hashed)
        } else {
            document
        }
    }
}
