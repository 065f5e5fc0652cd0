//! The result of planning a change.

use std::collections::BTreeMap;

use ringlab_core::keyspace::Load;

use super::kafka::UNASSIGNED;
use crate::plan::capacity::share_by_size;
use crate::plan::document::Builder;
use crate::plan::format::{bytes, capitalized, count, duration, factor, percent};
use crate::plan::shares::peak;
use crate::plan::{
    BrokerLoad, Cell, Document, HotKey, KeySummary, Machines, Measure, NodeLoad, NodeTransfer,
    Report, SlotMove, Table,
};

/// The cost and effect of a change.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Plan {
    /// The answer in words.
    pub summary: String,
    /// The system and its settings.
    pub placement: String,
    /// The keys that were read.
    pub input: KeySummary,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
    /// If false, the plan describes today's cluster.
    pub has_change: bool,
    /// The measure of the peaks, and the one that slot moves even out.
    pub by: Measure,
    /// The highest load of any node relative to its fair share.
    pub peak_before: f64,
    /// The same after the change.
    pub peak_after: f64,
    /// Whether the fair shares after the change take new weights for resized machines.
    #[cfg_attr(feature = "serde", serde(default))]
    pub resizes_machines: bool,
    /// The keys that one node gives up and another gets.
    pub moved: Load,
    /// The keys that get a new copy, and stay on all their nodes.
    #[cfg_attr(feature = "serde", serde(default))]
    pub gained: Load,
    /// The keys that keep some copies, but no longer a majority, or Kafka's `min.insync.replicas`.
    #[cfg_attr(feature = "serde", serde(default))]
    pub lost_quorum: Load,
    /// Whether the change leaves a Redis Cluster without most masters, or without one for some slot.
    #[cfg_attr(feature = "serde", serde(default))]
    pub stops_cluster: bool,
    /// The keys that have a server before the change, and none after.
    #[cfg_attr(feature = "serde", serde(default))]
    pub stranded: Load,
    /// The keys that keep some of their copies, but not as many.
    #[cfg_attr(feature = "serde", serde(default))]
    pub degraded: Load,
    /// Whether the nodes are Kafka partitions, so that keys move but nothing is copied.
    #[cfg_attr(feature = "serde", serde(default))]
    pub records_stay: bool,
    /// The Kafka brokers, if the topology names them.
    #[cfg_attr(feature = "serde", serde(default))]
    pub brokers: Vec<BrokerLoad>,
    /// All new copies. Its bytes are the cluster's extra disk space until old copies are deleted.
    pub copied: Load,
    /// The fewest copies that could give the same key counts: the sum of the nodes' net gains.
    pub minimum_copies: u64,
    /// The share of all copies that a perfectly even placement would move.
    pub ideal_share: f64,
    /// Bytes per second and node.
    pub bandwidth: f64,
    /// The time of the node that sends or receives most. `None` if the keys have no sizes.
    pub seconds: Option<f64>,
    /// The most extra disk space on one node, if all copies are made before any is deleted.
    pub peak_extra_bytes: Option<u64>,
    /// The nodes, with new ones last.
    pub nodes: Vec<NodeLoad>,
    /// The transfers, largest first.
    pub transfers: Vec<NodeTransfer>,
    /// The Redis slots to move.
    pub slot_moves: Vec<SlotMove>,
    /// The hottest keys.
    pub hot_keys: Vec<HotKey>,
}

impl Plan {
    /// Returns whether the input counts requests, instead of one for each key.
    pub(super) const fn has_requests(&self) -> bool {
        let Load { keys, requests, .. } = self.input.total;
        requests != keys && requests > 0 && !self.input.is_hash_space
    }

    /// Returns whether requests are reported besides the measure that was asked for.
    pub(super) fn adds_requests(&self) -> bool {
        self.by == Measure::Keys && self.has_requests()
    }

    /// Returns whether the new system hashes none of the keys, so that their owners are unknown.
    pub(super) fn lacks_new_owners(&self) -> bool {
        let nodes = || self.nodes.iter();
        nodes().any(|node| node.before.keys > 0)
            && nodes().all(|node| node.after.keys == 0)
            && self.stranded.keys == 0
    }

    /// Returns whether the input tells the nodes' loads, both before and after the change.
    fn has_loads(&self) -> bool {
        self.input.unhashed != self.input.total && !self.lacks_new_owners()
    }

    /// Lists the nodes with their loads or, if those are unknown, with their fair shares.
    fn nodes_table(&self) -> Table {
        let table = named_nodes(&self.nodes, &self.input);
        if self.has_change && self.has_loads() {
            return node_table(&self.nodes, &self.input);
        } else if self.has_change {
            return with_leaders(table)
                .column("Fair share before", |row| Cell::Share(row.share_before))
                .column("Fair share after", |row| Cell::Share(row.share_after))
                .build();
        }
        let weight = |row: &NodeLoad| match self.records_stay {
            true => Cell::Empty,
            false => Cell::Number(row.weight_before),
        };
        let table = table
            .column("Leader", |row| Cell::list(row.leader_before.as_slice()))
            .column("Weight", weight);
        if self.has_loads() {
            table.loads(&self.input, |row| row.before).build()
        } else {
            let share = |row: &NodeLoad| Cell::Share(row.share_before);
            table.column("Fair share", share).build()
        }
    }

    /// Describes a peak before the change and, if there is one, after it.
    fn peak_line(&self, label: &str, by: Measure, [before, after]: [f64; 2]) -> String {
        let today = format!("{label}: {} a fair share of the {by}", factor(before));
        let after = factor(after);
        match self.peak_on_same_machines(by).map(factor) {
            _ if !self.has_change => today,
            Some(same) if same != after => format!(
                "{today} before, {same} after on the same machines, or {after} if they are \
                 resized to their new weights"
            ),
            _ => format!("{today} before, {after} after"),
        }
    }

    /// Returns the peak after a change of weights, if that were to resize no machine.
    fn peak_on_same_machines(&self, by: Measure) -> Option<f64> {
        self.resizes_machines.then(|| {
            let mut nodes = self.nodes.clone();
            share_by_size(&mut nodes, Machines::Unchanged, &BTreeMap::new());
            peak(nodes.iter().map(|it| (by.of(it.after), it.share_after)))
        })
    }

    fn peaks(&self) -> Vec<String> {
        let mut lines =
            vec![self.peak_line("Peak load", self.by, [self.peak_before, self.peak_after])];
        let by = if self.adds_requests() {
            Measure::Requests
        } else {
            self.by
        };
        if by != self.by {
            let nodes = self.nodes.iter();
            let before = peak(
                nodes
                    .clone()
                    .map(|node| (by.of(node.before), node.share_before)),
            );
            let after = peak(nodes.map(|node| (by.of(node.after), node.share_after)));
            lines.push(self.peak_line("Peak traffic", by, [before, after]));
        }
        if !self.brokers.is_empty() && !self.has_change {
            let leaders = self
                .brokers
                .iter()
                .filter(|broker| broker.name != UNASSIGNED);
            let today = peak(leaders.map(|broker| (by.of(broker.before), 1.0)));
            lines.push(self.peak_line("Peak load of a broker", by, [today; 2]));
        }
        lines
    }

    fn details(&self) -> Vec<String> {
        let mut details = Vec::new();
        if !self.has_loads() {
            return details;
        }
        details.extend(self.peaks());
        if self.records_stay || !self.has_change {
            return details;
        } else if self.input.is_hash_space {
            details.push(format!(
                "An ideal placement moves {} of the data",
                percent(self.ideal_share)
            ));
            return details;
        }
        details.push(format!(
            "Copies to make: {}; the minimum for the same key counts is {}, and an ideal placement moves {} of the data",
            count(self.copied.keys), count(self.minimum_copies), percent(self.ideal_share)
        ));
        if let (Some(seconds), Some(extra)) = (self.seconds, self.peak_extra_bytes) {
            details.push(format!(
                "Duration: {} at {}/s per node, with all transfers in parallel",
                duration(seconds),
                bytes(self.bandwidth as u64)
            ));
            details.push(format!(
                "Peak extra disk: {} in all, and at most {} on one node",
                bytes(self.copied.bytes),
                bytes(extra)
            ));
        } else {
            details.push(
                "Duration and extra disk: unknown until the keys have sizes or a default size"
                    .into(),
            );
        }
        details
    }
}

impl Report for Plan {
    fn document(&self) -> Document {
        let input = &self.input;
        let transfers = Table::of("transfers", "Transfers", &self.transfers)
            .column("From", |row| Cell::text(&row.from))
            .column("To", |row| Cell::text(&row.to))
            .loads(input, |row| row.load);
        let title = if self.has_change {
            "Migration plan"
        } else {
            "Current balance"
        };
        let leaders: &[_] = if self.has_loads() { &self.brokers } else { &[] };
        let brokers = Table::of("brokers", "Load by leader", leaders)
            .column("Broker", |row| Cell::text(&row.name));
        let brokers = if self.has_change {
            before_and_after(brokers, input, |row| [row.before, row.after])
        } else {
            brokers.loads(input, |row| row.before)
        };
        let mut tables = vec![
            self.nodes_table(),
            transfers.build(),
            slot_table(&self.slot_moves, input),
            hot_key_table(&self.hot_keys, input),
        ];
        if self.records_stay {
            tables[1].title = "Keys that change partition".into();
            tables.insert(1, brokers.build());
        }
        Document {
            details: self.details(),
            notes: self.notes.clone(),
            ..Document::new(title, &self.summary, tables).placed_by(&self.placement, &input.hashed)
        }
    }
}

pub(crate) fn node_table(nodes: &[NodeLoad], input: &KeySummary) -> Table {
    let table = with_leaders(named_nodes(nodes, input));
    before_and_after(table, input, |row| [row.before, row.after]).build()
}

fn with_leaders(table: Builder<'_, NodeLoad>) -> Builder<'_, NodeLoad> {
    table
        .column("Leader before", |row| {
            Cell::list(row.leader_before.as_slice())
        })
        .column("Leader after", |row| {
            Cell::list(row.leader_after.as_slice())
        })
}

fn named_nodes<'a>(nodes: &'a [NodeLoad], input: &KeySummary) -> Builder<'a, NodeLoad> {
    let noun = capitalized(&input.terms.node);
    Table::of("nodes", &format!("{noun}s"), nodes).column(&noun, |row| Cell::text(&row.name))
}

fn before_and_after<'a, T>(
    mut table: Builder<'a, T>,
    input: &KeySummary,
    loads: fn(&T) -> [Load; 2],
) -> Builder<'a, T> {
    for (name, by) in Table::MEASURES {
        for (side, when) in ["before", "after"].into_iter().enumerate() {
            table = table.column(&format!("{name} {when}"), |row| {
                Cell::load(by, loads(row)[side], input)
            });
        }
    }
    table
}

pub(crate) fn slot_table(moves: &[SlotMove], input: &KeySummary) -> Table {
    let range = |&(first, last): &(u16, u16)| {
        if first == last {
            first.to_string()
        } else {
            format!("{first}-{last}")
        }
    };
    Table::of("slots", "Slots to move", moves)
        .column("From", |row| Cell::text(&row.from))
        .column("To", |row| Cell::text(&row.to))
        .column("Slots", |row| Cell::Count(row.slots.into()))
        .loads(input, |row| row.load)
        .column("Ranges", |row| {
            Cell::list(&row.ranges.iter().map(range).collect::<Vec<_>>())
        })
        .build()
}

pub(crate) fn hot_key_table(keys: &[HotKey], input: &KeySummary) -> Table {
    Table::of("hot-keys", "Hot keys", keys)
        .column("Key", |row| Cell::key(&row.key))
        .column(&capitalized(&input.terms.owner), |row| {
            Cell::list(row.owner.as_slice())
        })
        .column("Bytes", |row| Cell::load(Measure::Bytes, row.load, input))
        .column("Requests", |row| Cell::Count(row.load.requests))
        .column("Share of requests", |row| {
            Cell::Share(Measure::Requests.share(row.load, input.total))
        })
        .column("Note", |row| {
            Cell::text(if row.is_exact { "" } else { "at least" })
        })
        .build()
}
