//! The unit of data transfer between replicas.

use std::ops::ControlFlow;
use std::sync::Arc;

use crate::keyspace::{Keyspace, Load};
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::{RangeSet, Storage, StorageEngine};

/// All of a replica's data in a set of token ranges.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct Batch {
    /// The layout version in which the receiver owns the ranges.
    pub version: u64,
    /// The batch's index among those from this sender to this receiver, starting at 0.
    pub number: u64,
    /// The ranges covered. Small ranges are grouped into one batch.
    pub ranges: RangeSet,
    /// A reference to the preloaded dataset, and the part of `ranges` whose rows the sender holds.
    #[cfg_attr(feature = "wire", serde(skip))]
    pub loaded: Option<(Arc<Keyspace>, RangeSet)>,
    /// Copies of the written records, including tombstones.
    pub records: Vec<(Key, Siblings)>,
    /// The total load of the rows and records.
    pub load: Load,
}

impl Batch {
    /// Reads all data in `ranges` from `storage`. O(ranges x log keys + records in them).
    ///
    /// # Errors
    ///
    /// Returns any error from [`Storage::visit`].
    pub(crate) fn from_storage<C: StorageEngine>(
        version: u64,
        number: u64,
        ranges: RangeSet,
        storage: &Storage<C>,
    ) -> Result<Self, C::Error> {
        let held = ranges.intersection(storage.held());
        let mut records = Vec::new();
        let mut load = Load::default();
        for range in ranges.ranges() {
            storage.visit(range, &mut |key, record| {
                records.push((key.clone(), record.clone()));
                ControlFlow::Continue(())
            })?;
            load += storage.try_load_in(range)?;
        }
        Ok(Self {
            version,
            number,
            loaded: storage.keyspace().map(|keyspace| (keyspace.clone(), held)),
            records,
            load,
            ranges,
        })
    }

    /// Returns the lowest token covered, or token 0 if the batch has no ranges.
    #[must_use]
    pub(crate) fn first_token(&self) -> Token {
        self.ranges.first().unwrap_or_default()
    }
}
