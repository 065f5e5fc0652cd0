//! The records that every storage engine writes and reads.

use ringlab::ring::hash::virtual_token;
use ringlab::store::model::pair::{Key, Value};
use ringlab::store::model::version::Siblings;

use crate::split_mix::SplitMix64;

/// Number of keys.
pub(crate) const KEYS: usize = 1_000_000;
/// Key size in bytes.
pub(crate) const KEY_BYTES: usize = 16;
/// Value size in bytes.
pub(crate) const VALUE_BYTES: usize = 100;
/// Writes per sync.
pub(crate) const BATCH_SIZE: usize = 1_000;

/// The order in which keys are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    /// Byte order. This is the best case for an engine sorted by key, but looks random to one
    /// sorted by hash.
    Ascending,
    /// An order unrelated to any engine's sort order.
    Random,
}

impl Order {
    pub(crate) const ALL: [Self; 2] = [Self::Ascending, Self::Random];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Ascending => "ascending",
            Self::Random => "random",
        }
    }
}

/// The records in write order, and a permutation for reading them.
pub(crate) struct Workload {
    records: Vec<(Key, Siblings)>,
    shuffled: Vec<u32>,
}

impl Workload {
    /// Generates a deterministic workload with incompressible values.
    pub(crate) fn new(order: Order) -> Self {
        let mut numbers: Vec<u32> = (0..KEYS as u32).collect();
        if order == Order::Random {
            numbers.sort_by_key(|number| virtual_token(&number.to_be_bytes(), 1));
        }
        let records = numbers.into_iter().map(|number| {
            let words =
                (1..).flat_map(|word| virtual_token(&number.to_le_bytes(), word).0.to_le_bytes());
            let value: Vec<u8> = words.take(VALUE_BYTES).collect();
            let value = Value::new(&value).expect("the value is within the size limit");
            (numbered_key(number.into()), Siblings::preloaded(value))
        });
        let mut shuffled: Vec<u32> = (0..KEYS as u32).collect();
        shuffled.sort_by_key(|number| virtual_token(&number.to_be_bytes(), 0));
        Self {
            records: records.collect(),
            shuffled,
        }
    }

    /// Iterates over the write batches.
    pub(crate) fn batches(&self) -> impl Iterator<Item = &[(Key, Siblings)]> {
        self.records.chunks(BATCH_SIZE)
    }

    /// Iterates over all records in an order unrelated to both write order and token order.
    pub(crate) fn shuffled(&self) -> impl Iterator<Item = &(Key, Siblings)> {
        self.shuffled
            .iter()
            .map(|&index| &self.records[index as usize])
    }
}

pub(crate) fn numbered_key(number: u64) -> Key {
    let key = Key::new(format!("{number:0KEY_BYTES$}").as_bytes());
    key.expect("the key is within the size limit")
}

/// Returns an incompressible value.
pub(crate) fn random_value(random: &mut SplitMix64, bytes: usize) -> Value {
    let words = std::iter::repeat_with(|| random.draw().to_le_bytes());
    let value: Vec<u8> = words.flatten().take(bytes).collect();
    Value::new(&value).expect("the value is within the size limit")
}
