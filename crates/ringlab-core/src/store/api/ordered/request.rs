//! What a listing asks of one node, and how the node answers.

use super::super::scan::{SLICE_BYTES, intact_tokens};
use super::super::{ApiResult, Code};
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::node::Node;
use crate::store::protocol::layout::Placement;
use crate::store::storage::disk::Disk;
use crate::store::storage::engine::ENTRY_COST_BYTES;
use crate::store::storage::{
    KeyBuffer, KeyPage, KeyRange, RangeSet, StorageEngine, Summary, Wait, boundary,
};

/// A request to one node. It is part of the protocol between processes, so its encoding is frozen.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct IndexRequest {
    /// The caller's layout version.
    pub(super) version: u64,
    /// The placement in which the node owns `tokens`.
    pub(super) placement: Placement,
    pub(super) tokens: RangeSet,
    pub(super) selection: Selection,
}

#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub(super) enum Selection {
    /// Up to this many of the range's first keys that have a value.
    First(KeyRange, u32),
    /// The records of these keys, even if they are deleted. The keys come in the listing's order.
    Keys(Vec<Key>),
}

/// A node's answer to an [`IndexRequest`].
#[derive(Debug, Default)]
pub struct IndexAnswer {
    /// The first keys, if those were asked for.
    pub(super) keys: KeyBuffer,
    /// The records that were asked for and exist. A peer also sends one for each of the first keys.
    pub(super) records: Vec<(Key, Siblings)>,
    /// The tokens that the node answers for.
    pub(super) complete: RangeSet,
    /// Where the node stopped, unless it reached the end.
    pub(super) boundary: Option<Vec<u8>>,
}

/// The answer that a node sends to another process. Its encoding is frozen too.
///
/// It has the records of the first keys, so that a page of values takes one round trip.
#[derive(Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct IndexSlice {
    records: Vec<(Key, Siblings)>,
    complete: RangeSet,
    boundary: Option<Vec<u8>>,
}

impl IndexRequest {
    /// Answers a listing in the node's own process.
    ///
    /// Returns `None` instead of a wait that is not allowed, if the node may not have the tokens, or while it
    /// rebuilds a part of its index that was corrupt.
    ///
    /// # Errors
    ///
    /// Fails if the node cannot read its storage.
    pub fn read<D: Disk>(&self, node: &Node<D>, wait: Wait) -> ApiResult<Option<IndexAnswer>> {
        // The replicas share the reading of a page's records.
        let replicas = self
            .placement
            .effective_quorum()
            .replication
            .replica_count();
        self.answer(node, SLICE_BYTES / replicas.max(1) as u64, wait)
    }

    /// Like [`Self::read`], for a listing in another process.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::read`].
    pub fn read_for_peer<D: Disk>(&self, node: &Node<D>) -> ApiResult<Option<IndexSlice>> {
        // A peer asks only for keys that it expects to be deleted, and takes a missing record for an absent one.
        let Some(mut answer) = self.answer(node, u64::MAX, Wait::Allowed)? else {
            return Ok(None);
        };
        let first = Vec::from_iter(answer.keys.iter().flat_map(|(key, _)| Key::new(key)));
        let is_read = answer.read_records(node, &first, SLICE_BYTES, Wait::Allowed)?;
        Ok(is_read.then_some(IndexSlice {
            records: answer.records,
            complete: answer.complete,
            boundary: answer.boundary,
        }))
    }

    fn answer<D: Disk>(
        &self,
        node: &Node<D>,
        record_bytes: u64,
        wait: Wait,
    ) -> ApiResult<Option<IndexAnswer>> {
        let Some(complete) = intact_tokens(node, self.version, &self.placement, &self.tokens)
        else {
            return Ok(None);
        };
        let mut answer = IndexAnswer {
            complete,
            ..IndexAnswer::default()
        };
        match &self.selection {
            Selection::First(range, limit) => {
                let (engine, limit) = (node.storage().engine(), *limit as usize);
                let page = engine.first_keys(range, &answer.complete, limit, SLICE_BYTES, wait);
                Ok(page.map(|KeyPage { keys, boundary }| IndexAnswer {
                    keys,
                    boundary,
                    ..answer
                }))
            }
            Selection::Keys(keys) => {
                let is_read = answer.read_records(node, keys, record_bytes, wait)?;
                Ok(is_read.then_some(answer))
            }
        }
    }
}

impl IndexAnswer {
    /// Adds the records of the first `keys`, up to about `budget` bytes. Returns `false` instead of a wait
    /// that is not allowed.
    fn read_records<D: Disk>(
        &mut self,
        node: &Node<D>,
        keys: &[Key],
        mut budget: u64,
        wait: Wait,
    ) -> ApiResult<bool> {
        let engine = node.storage().engine();
        self.records.reserve(keys.len());
        for (position, key) in keys.iter().enumerate() {
            if budget == 0 {
                self.boundary = Some(boundary(keys[position - 1].bytes(), key.bytes()));
                break;
            }
            if !self.complete.contains(key.token()) {
                continue;
            }
            let record = match wait {
                Wait::Allowed => engine.get(key).map_err(|it| Code::Internal.error(it))?,
                Wait::Never => match engine.get_cached(key) {
                    None => return Ok(false),
                    cached => cached.filter(|record| !record.is_empty()),
                },
            };
            if let Some(record) = record {
                let cost = ENTRY_COST_BYTES + key.bytes().len() as u64 + record.bytes();
                budget = budget.saturating_sub(cost);
                self.records.push((key.clone(), record.into_owned()));
            }
        }
        Ok(true)
    }

    /// Fills in the first keys from the records that a peer has sent in their place.
    pub(super) fn summarize_records(&mut self) {
        for (key, record) in &self.records {
            self.keys.push(key.bytes(), Summary::of(record));
        }
    }
}

impl From<IndexSlice> for IndexAnswer {
    fn from(slice: IndexSlice) -> Self {
        Self {
            keys: KeyBuffer::default(),
            records: slice.records,
            complete: slice.complete,
            boundary: slice.boundary,
        }
    }
}
