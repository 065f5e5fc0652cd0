//! The data that a trial's nodes start with.

use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::{Dot, Siblings, VersionVector};

use crate::trial::Trial;
use crate::workload::key_name;

/// The number and size of the records that fill a tight disk. No user accesses them. With much less
/// data, a node's fixed reserve and ballast would take more than the fifth of the disk that is free.
const FILLER_RECORDS: u32 = 512;
const FILLER_BYTES: usize = 8_000;
/// The size of the data on a tight disk.
pub(super) const TIGHT_DATA_BYTES: u64 = FILLER_RECORDS as u64 * FILLER_BYTES as u64;

impl Trial {
    pub(super) fn initial_records(&self) -> impl Iterator<Item = (Key, Siblings)> {
        // A server stores rows as ordinary records. Anti-entropy would skip them if they had the dot
        // of the shared dataset, which it expects every node to hold.
        let counter = Dot::PRELOADED.counter + 1;
        let dot = Dot {
            counter,
            ..Dot::PRELOADED
        };
        let rows =
            (0..self.setup.rows).map(|row| (row_key(row), row_value(row).to_string().into_bytes()));
        let count = if self.has_tight_disks {
            FILLER_RECORDS
        } else {
            0
        };
        let filler = (0..count).map(|number| {
            (
                key(&format!("filler-{number}")),
                vec![number as u8; FILLER_BYTES],
            )
        });
        rows.chain(filler).map(move |(key, bytes)| {
            let value = Value::new(&bytes).expect("the value is within the limit");
            let mut record = Siblings::default();
            record.write(dot, VersionVector::default(), Some(value));
            (key, record)
        })
    }

    /// Returns the size of each node's disk.
    pub(super) const fn disk_bytes(&self) -> u64 {
        if self.has_tight_disks {
            TIGHT_DATA_BYTES * 5 / 4
        } else {
            u64::MAX
        }
    }
}

pub(super) fn row_key(row: u32) -> Key {
    key(&key_name(row))
}

/// Returns the request count of a preloaded row, which is also its value.
pub(super) fn row_value(row: u32) -> u64 {
    u64::from(row) + 1
}

fn key(name: &str) -> Key {
    Key::new(name.as_bytes()).expect("generated key names are valid")
}
