//! The result of locating keys.

use crate::placement::{Topology, redis_slot};
use crate::plan::format::{self, capitalized};
use crate::plan::{Cell, Document, PartitionCheck, Report, Table, Terms};

const NONE: &str = "(none)";

/// The result of `locate`: the nodes or partitions that hold each requested key.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Locations {
    /// A sentence that summarizes the result.
    #[cfg_attr(feature = "serde", serde(default))]
    pub summary: String,
    /// What the system hashes.
    #[cfg_attr(feature = "serde", serde(default))]
    pub hashed: String,
    /// The system and its settings.
    pub placement: String,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
    /// The words that the system uses in reports, such as "partition" for Kafka.
    #[cfg_attr(feature = "serde", serde(default))]
    pub terms: Terms,
    /// The largest number of owners that any one key has.
    #[cfg_attr(feature = "serde", serde(default))]
    pub copies: usize,
    /// Whether the owners are Kafka partitions whose brokers are known.
    #[cfg_attr(feature = "serde", serde(default))]
    pub has_brokers: bool,
    /// The other placements under which the keys are shown.
    #[cfg_attr(feature = "serde", serde(default))]
    pub algorithms: Vec<String>,
    /// How the partitions in a dump of Kafka records compare with the computed ones.
    #[cfg_attr(feature = "serde", serde(default))]
    pub partition_check: Option<PartitionCheck>,
    /// The keys, in the order given.
    pub keys: Vec<Location>,
}

/// The owners of one key.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Location {
    /// The key, in printable form.
    pub key: String,
    /// The node that serves it, then those with other copies. Empty if none does.
    pub owners: Vec<String>,
    /// Its slot in a Redis Cluster.
    pub slot: Option<u16>,
    /// The Kafka broker that leads its partition, if one is known to.
    #[cfg_attr(feature = "serde", serde(default))]
    pub leader: Option<String>,
    /// Its owner under each of [`Locations::algorithms`].
    #[cfg_attr(feature = "serde", serde(default))]
    pub alternatives: Vec<Option<String>>,
}

impl Location {
    /// Finds the owners of `key`.
    #[must_use]
    pub fn new(topology: &Topology, key: &[u8]) -> Self {
        let mut owners = vec![0; topology.replicas()];
        let found = topology.owners(key, &mut owners);
        let nodes = owners[..found].iter().map(|&node| &topology.nodes()[node]);
        let leader = nodes
            .clone()
            .find_map(|node| node.brokers.as_ref()?.leader());
        Self {
            key: format::key(key),
            owners: nodes.map(|node| node.name.clone()).collect(),
            slot: topology.slots().map(|_| redis_slot(key)),
            leader: leader.map(str::to_owned),
            alternatives: Vec::new(),
        }
    }
}

impl Locations {
    /// Returns the row that `location` would have in the table of keys.
    #[must_use]
    pub fn row(&self, location: &Location) -> Vec<Cell> {
        let name = |name: Option<&String>| Cell::text(name.map_or(NONE, String::as_str));
        let mut row = vec![Cell::key(&location.key)];
        row.extend(location.slot.map(|slot| Cell::Number(slot.into())));
        row.push(name(location.owners.first()));
        row.extend(
            (self.copies > 1).then(|| Cell::list(location.owners.get(1..).unwrap_or_default())),
        );
        row.extend(self.has_brokers.then(|| name(location.leader.as_ref())));
        row.extend(
            location
                .alternatives
                .iter()
                .map(|owner| name(owner.as_ref())),
        );
        row
    }
}

impl Report for Locations {
    fn document(&self) -> Document {
        let owner = capitalized(&self.terms.owner);
        let has_slots = self.keys.iter().any(|key| key.slot.is_some());
        let columns = [
            Some("Key"),
            has_slots.then_some("Slot"),
            Some(&owner),
            (self.copies > 1).then_some("Other copies"),
            self.has_brokers.then_some("Leader"),
        ];
        let columns = columns.into_iter().flatten().map(str::to_owned);
        let table = Table {
            id: "keys".to_owned(),
            title: format!("{owner}s"),
            columns: columns.chain(self.algorithms.clone()).collect(),
            rows: self.keys.iter().map(|key| self.row(key)).collect(),
        };
        Document {
            notes: self.notes.clone(),
            ..Document::new("Key locations", &self.summary, [table])
                .placed_by(&self.placement, &self.hashed)
        }
    }
}
