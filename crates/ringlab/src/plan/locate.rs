//! Finds the owners of given keys.

use super::analysis::Caveats;
use super::{Cell, Document, Report, Table, format};
use crate::keyspace::Load;
use crate::placement::{Topology, redis_slot};

pub(super) const PANIC_NOTE: &str = "With so few healthy hosts Envoy is in panic mode, and sends requests to the unhealthy ones too.";

/// The owners of some keys.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Locations {
    /// The answer in words.
    #[cfg_attr(feature = "serde", serde(default))]
    pub summary: String,
    /// What the system hashes.
    #[cfg_attr(feature = "serde", serde(default))]
    pub hashed: String,
    /// The system and its settings.
    pub placement: String,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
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
}

/// Finds the owners of `keys`.
pub fn locate(topology: &Topology, keys: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Locations {
    let mut caveats = Caveats::default();
    let mut locate = |key: &[u8]| {
        caveats.check(
            topology,
            key,
            Load {
                keys: 1,
                requests: 1,
                bytes: 0,
            },
        );
        Location::new(topology, key)
    };
    let keys: Vec<_> = keys.into_iter().map(|key| locate(key.as_ref())).collect();
    let (placement, hashed) = (topology.description(), topology.hashed().description);
    let summary = format!(
        "{} under {placement}, which hashes {hashed}.",
        format::plural(keys.len() as u64, "key")
    );
    let mut notes = topology.warnings().to_vec();
    notes.extend(topology.ignores_health().then(|| PANIC_NOTE.to_owned()));
    Locations {
        summary: caveats.before(topology, summary),
        hashed,
        placement,
        notes,
        keys,
    }
}

impl Location {
    /// Finds the owners of `key`.
    #[must_use]
    pub fn new(topology: &Topology, key: &[u8]) -> Self {
        let mut owners = vec![0; topology.replicas()];
        let found = topology.owners(key, &mut owners);
        Self {
            key: format::key(key),
            owners: owners[..found]
                .iter()
                .map(|&node| topology.nodes()[node].name.clone())
                .collect(),
            slot: topology.slots().map(|_| redis_slot(key)),
        }
    }
}

impl Report for Locations {
    fn document(&self) -> Document {
        let table = Table::of("keys", "Owners", &self.keys)
            .column("Key", |row| Cell::text(&row.key))
            .column("Slot", |row| {
                row.slot
                    .map_or(Cell::Empty, |slot| Cell::Number(slot.into()))
            })
            .column("Owner", |row| {
                Cell::text(row.owners.first().map_or("(none)", String::as_str))
            })
            .column("Other copies", |row| {
                Cell::list(row.owners.get(1..).unwrap_or_default())
            });

        Document {
            notes: self.notes.clone(),
            ..Document::new("Key locations", &self.summary, [table.build()])
        }
    }
}
