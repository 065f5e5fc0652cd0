//! What a dump of Kafka records tells besides its keys.

mod check;
mod recorded;

use std::collections::{BTreeMap, BTreeSet};

use ringlab_core::internal::ring::spread;
use ringlab_core::ring::NODES_MAX;
use ringlab_core::ring::hash::token;

pub use self::check::PartitionCheck;
pub(super) use self::recorded::Recorded;

/// The limits on the sample of keys whose partitions are kept.
const SAMPLE_KEYS_MAX: usize = 50_000;
const SAMPLE_BYTES_MAX: usize = 8 << 20;

/// The records of a dump that have no ordinary key, and the partitions in which records were found.
/// Give it to [`Analysis::add_dump`](super::Analysis::add_dump) after the keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Dump {
    /// The number of records without a key.
    pub keyless: u64,
    /// The number of records whose key is empty.
    pub empty: u64,
    /// The number of records whose key cannot be read, because it is binary.
    #[cfg_attr(feature = "serde", serde(default))]
    pub unread: u64,
    #[cfg_attr(feature = "serde", serde(default))]
    partitions: BTreeMap<u32, Totals>,
    /// Each key's hash, its partition and the key. The lowest hashes stay, which makes a fair sample.
    sample: BTreeSet<(u64, u32, Vec<u8>)>,
    sample_bytes: usize,
    /// The lowest hash that had to be dropped, if any was.
    cutoff: Option<u64>,
}

/// The records of one partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Totals {
    with_key: u64,
    without_key: u64,
    /// The sizes that the dump gives for those with a key.
    bytes: u64,
}

impl Dump {
    /// Counts records that have a key, which may be empty, towards their partition. If every record
    /// of the dump is counted, these totals are today's load.
    pub fn count(&mut self, partition: u32, records: u64, bytes: u64) {
        let totals = self.totals(partition);
        totals.with_key = totals.with_key.saturating_add(records);
        totals.bytes = totals.bytes.saturating_add(bytes);
    }

    /// Like [`count`](Self::count), for records that are also in `keyless` or `unread`.
    pub fn count_without_key(&mut self, partition: u32, records: u64) {
        let totals = self.totals(partition);
        totals.without_key = totals.without_key.saturating_add(records);
    }

    /// Partitions that no topology can have share an entry, which bounds memory.
    fn totals(&mut self, partition: u32) -> &mut Totals {
        let partition = partition.min(NODES_MAX as u32);
        self.partitions.entry(partition).or_default()
    }

    /// Records that `key` was found in `partition`. Memory is bounded.
    pub fn observe(&mut self, key: &[u8], partition: u32) {
        let hash = spread(token(key).0);
        if self.cutoff.is_none_or(|cutoff| hash < cutoff)
            && self.sample.insert((hash, partition, key.to_vec()))
        {
            self.sample_bytes += key.len();
        }
        while (self.sample.len() > SAMPLE_KEYS_MAX || self.sample_bytes > SAMPLE_BYTES_MAX)
            && let Some((hash, _, key)) = self.sample.pop_last()
        {
            self.sample_bytes -= key.len();
            self.cutoff = Some(hash);
        }
    }
}
