//! What a dump of Kafka records tells besides its keys.

mod check;

use std::collections::BTreeSet;

pub use self::check::PartitionCheck;
use crate::ring::hash::token;

/// The limits on the sample of keys whose partitions are kept.
const SAMPLE_KEYS_MAX: usize = 50_000;
const SAMPLE_BYTES_MAX: usize = 8 << 20;

/// The records of a dump that have no ordinary key, and the partitions in which keys were found.
/// Give it to [`Analysis::add_dump`](super::Analysis::add_dump) after the keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub struct Dump {
    /// The number of records without a key.
    pub keyless: u64,
    /// The number of records whose key is empty.
    pub empty: u64,
    /// Each key's hash, its partition and the key. The lowest hashes stay, which makes a fair sample.
    sample: BTreeSet<(u64, u32, Vec<u8>)>,
    sample_bytes: usize,
    /// The lowest hash that had to be dropped, if any was.
    cutoff: Option<u64>,
}

impl Dump {
    /// Records that `key` was found in `partition`. Memory is bounded.
    pub fn observe(&mut self, key: &[u8], partition: u32) {
        let hash = token(key).0;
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
