//! The result of planning a change.

use crate::keyspace::Load;
use crate::plan::document::Builder;
use crate::plan::format::{bytes, count, duration, factor, percent, plural};
use crate::plan::{
    BrokerLoad, Cell, Document, HotKey, Input, Measure, NodeLoad, Report, SlotMove, Table, Transfer,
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
    pub input: Input,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
    /// If false, the plan describes today's cluster.
    pub has_change: bool,
    /// The measure of the peaks, and the one that slot moves even out.
    pub by: Measure,
    /// The highest load of any node relative to its share by weight.
    pub peak_before: f64,
    /// The same after the change.
    pub peak_after: f64,
    /// The keys that get at least one new copy.
    pub moved: Load,
    /// Whether the change takes a Redis Cluster's majority of masters away.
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
    pub transfers: Vec<Transfer>,
    /// The Redis slots to move.
    pub slot_moves: Vec<SlotMove>,
    /// The hottest keys.
    pub hot_keys: Vec<HotKey>,
}

impl Plan {
    pub(super) fn summarize(&self) -> String {
        let total = self.input.total;
        if total.keys == 0 {
            let slots = self.slot_moves.iter().map(|slots| u64::from(slots.slots));
            return match slots.sum() {
                0 => "There are no keys to place.".to_owned(),
                slots => format!("The change moves {}.", plural(slots, "slot")),
            };
        }
        if self.input.unhashed == total {
            // The caveats in front of the summary say why.
            return String::new();
        }
        let is_empty = |node: &NodeLoad| node.before.keys + node.after.keys == 0;
        if self.nodes.iter().all(is_empty) {
            return "None of these keys has an owner; check that they are what this placement hashes.".to_owned();
        }
        let mut sentences = if self.has_change {
            [self.losses(), self.movement()].concat()
        } else {
            Vec::from_iter(self.busiest())
        };
        if self.has_replicas() {
            sentences.push("Replicas are included.".to_owned());
        }
        sentences.join(" ")
    }

    /// Returns whether keys have several copies, so that the nodes' loads add up to more than the input.
    fn has_replicas(&self) -> bool {
        self.nodes.iter().map(|node| node.before.keys).sum::<u64>() > self.input.total.keys
    }

    fn busiest(&self) -> Option<String> {
        let by = self.by;
        let busiest = self.nodes.iter().max_by_key(|node| by.of(node.before))?;
        let noun = if self.records_stay {
            "partition"
        } else {
            "node"
        };
        let whole = if self.input.is_hash_space {
            "hash space".to_owned()
        } else {
            by.to_string()
        };
        let copy = if by != Measure::Requests && self.has_replicas() {
            "a copy of "
        } else {
            ""
        };
        Some(format!(
            "The busiest of {} is {}, with {copy}{} of the {whole}.",
            plural(self.nodes.len() as u64, noun),
            busiest.name,
            percent(by.share(busiest.before, self.input.total))
        ))
    }

    fn losses(&self) -> Vec<String> {
        let outage = "The change stops the whole cluster, which needs a majority of its masters, \
                      unless you fail them over first.";
        let mut sentences = Vec::from_iter(self.stops_cluster.then(|| outage.to_owned()));
        for (load, loss) in [
            (self.stranded, "without a server"),
            (self.degraded, "with fewer copies than today"),
        ] {
            if load.keys > 0 {
                sentences.push(format!("The change leaves {} {loss}.", self.amount(load)));
            }
        }
        sentences
    }

    fn movement(&self) -> Vec<String> {
        let total = self.input.total;
        let verb = if self.records_stay {
            "gives another partition to"
        } else {
            "moves"
        };
        let mut sentence = format!("The change {verb} {}", self.amount(self.moved));
        if total.requests != total.keys && !self.input.is_hash_space {
            let share = percent(Measure::Requests.share(self.moved, total));
            sentence += &format!(", which get {share} of the requests");
        }
        let mut sentences = vec![sentence + "."];
        if self.records_stay && self.moved.keys > 0 {
            let order = "Their old records stay where they are, so those keys lose their order \
                         across the change.";
            sentences.push(order.to_owned());
        }
        sentences
    }

    fn amount(&self, load: Load) -> String {
        let total = self.input.total;
        let share = percent(Measure::Keys.share(load, total));
        if self.input.is_hash_space {
            format!("{share} of the hash space")
        } else {
            format!(
                "{} of {} ({share})",
                count(load.keys),
                plural(total.keys, "key")
            )
        }
    }

    fn details(&self) -> Vec<String> {
        let (before, after) = (factor(self.peak_before), factor(self.peak_after));
        let mut details = vec![format!(
            "Placement: {}, which hashes {}",
            self.placement, self.input.hashed
        )];
        if !self.has_change {
            details.push(format!(
                "Peak load: {before} a fair share of the {}",
                self.by
            ));
            return details;
        }
        details.push(format!(
            "Peak load: {before} a fair share of the {} before, {after} after",
            self.by
        ));
        if self.records_stay {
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
        let (title, nodes) = if self.has_change {
            ("Migration plan", node_table(&self.nodes, input))
        } else {
            let nodes = Table::of("nodes", "Nodes", &self.nodes)
                .column("Node", |row| Cell::text(&row.name))
                .column("Weight", |row| Cell::Number(row.weight_before))
                .loads(input, |row| row.before);
            ("Current balance", nodes.build())
        };
        let brokers = Table::of("brokers", "Load by leader", &self.brokers)
            .column("Broker", |row| Cell::text(&row.name));
        let brokers = if self.has_change {
            before_and_after(brokers, input, |row| [row.before, row.after])
        } else {
            brokers.loads(input, |row| row.before)
        };
        let mut tables = vec![
            nodes,
            transfers.build(),
            slot_table(&self.slot_moves, input),
            hot_key_table(&self.hot_keys, input),
        ];
        if self.records_stay {
            (tables[0].title, tables[0].columns[0]) = ("Partitions".into(), "Partition".into());
            tables[1].title = "Keys that change partition".into();
            tables.insert(1, brokers.build());
        }
        Document {
            details: self.details(),
            notes: self.notes.clone(),
            ..Document::new(title, &self.summary, tables)
        }
    }
}

pub(crate) fn node_table(nodes: &[NodeLoad], input: &Input) -> Table {
    let table = Table::of("nodes", "Nodes", nodes).column("Node", |row| Cell::text(&row.name));
    before_and_after(table, input, |row| [row.before, row.after]).build()
}

fn before_and_after<'a, T>(
    mut table: Builder<'a, T>,
    input: &Input,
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

pub(crate) fn slot_table(moves: &[SlotMove], input: &Input) -> Table {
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

pub(crate) fn hot_key_table(keys: &[HotKey], input: &Input) -> Table {
    Table::of("hot-keys", "Hot keys", keys)
        .column("Key", |row| Cell::text(&row.key))
        .column("Owner", |row| Cell::list(row.owner.as_slice()))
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
