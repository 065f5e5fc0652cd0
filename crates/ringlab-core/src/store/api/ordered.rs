//! Lists a cluster's keys in byte order. One page takes up to two rounds:
//!
//! 1. Every node reads the first keys of the range from its index. The page ends where the first of
//!    them stopped, because only up to there has every node been heard.
//! 2. An index omits deleted keys. So a replica that did not report a key of the page is asked for
//!    its record, which may be a tombstone that the others have missed. Replicas that agree need no
//!    second round.

use std::collections::BTreeMap;
use std::mem::take;

use smallvec::{SmallVec, smallvec};

use super::scan::{Presentation, SLICE_BYTES, check_coverage, intact_tokens};
use super::{ApiResult, Code, Page, Scan};
use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::node::{Node, held_ranges};
use crate::store::protocol::layout::Placement;
use crate::store::storage::disk::Disk;
use crate::store::storage::{KeyRange, OrderedRecords, RangeSet, StorageEngine, boundary};

/// The reading of one page under one placement.
#[derive(Debug)]
pub struct OrderedPlan<'a> {
    scan: &'a Scan,
    version: u64,
    placement: &'a Placement,
    /// The number of nodes that must answer for each token.
    needed: u32,
    /// The keys that the page can still hold.
    range: KeyRange,
    /// Whether keys may follow `range`.
    has_more: bool,
    /// The tokens that each node has answered for.
    answered: SortedMap<NodeId, RangeSet>,
    /// The page's keys, in byte order.
    candidates: BTreeMap<SmallVec<[u8; 24]>, Candidate>,
}

#[derive(Debug)]
struct Candidate {
    key: Key,
    record: Siblings,
    reporters: SmallVec<[NodeId; 4]>,
}

/// A request to one node. It is part of the protocol between processes, so its encoding is frozen.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct IndexRequest {
    /// The caller's layout version.
    version: u64,
    /// The placement in which the node owns `tokens`.
    placement: Placement,
    tokens: RangeSet,
    selection: Selection,
}

#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
enum Selection {
    /// Up to this many of the range's first keys that have a value.
    First(KeyRange, u32),
    /// These keys, even if they are deleted.
    Keys(Vec<Key>),
}

/// A node's answer to an [`IndexRequest`]. Its encoding is frozen too.
#[derive(Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct IndexSlice {
    records: Vec<(Key, Siblings)>,
    /// The tokens that the node answers for.
    complete: RangeSet,
    /// Where the node stopped, unless it reached the end of the range.
    boundary: Option<Vec<u8>>,
}

impl<'a> OrderedPlan<'a> {
    /// Plans the next page of `scan`, under the placement of layout `version`.
    ///
    /// # Errors
    ///
    /// Fails if the cursor or the quorum is invalid.
    pub fn new(scan: &'a Scan, version: u64, placement: &'a Placement) -> ApiResult<Self> {
        Ok(Self {
            scan,
            version,
            placement,
            needed: scan.replicas_needed(placement)?,
            range: scan.range()?,
            has_more: false,
            answered: SortedMap::new(),
            candidates: BTreeMap::new(),
        })
    }

    /// Returns the requests of the first round. Pass each answer to [`Self::add_slice`].
    #[must_use]
    pub fn requests(&self) -> Vec<(NodeId, IndexRequest)> {
        let limit = u32::try_from(self.scan.window()).unwrap_or(u32::MAX);
        let selection = Selection::First(self.range.clone(), limit);
        let owners = held_ranges(&self.placement.ring, self.placement.sizes.replication);
        let request = |(id, tokens)| (id, self.request(tokens, selection.clone()));
        owners.into_iter().map(request).collect()
    }

    /// Adds a node's answer in the first round.
    pub fn add_slice(&mut self, node: NodeId, slice: IndexSlice) {
        self.answered.insert(node, slice.complete);
        if let Some(boundary) = slice.boundary {
            self.stop_at(boundary);
        }
        for (key, record) in slice.records {
            if let Some(candidate) = self.candidates.get_mut(key.bytes()) {
                candidate.record.join(&record);
                candidate.reporters.push(node);
            } else {
                let (bytes, reporters) = (key.bytes().into(), smallvec![node]);
                let candidate = Candidate {
                    key,
                    record,
                    reporters,
                };
                self.candidates.insert(bytes, candidate);
            }
        }
    }

    /// Ends the first round, and returns the requests of the second. Pass the outcome of each to
    /// [`Self::add_lookup`].
    pub fn lookups(&mut self) -> Vec<(NodeId, IndexRequest)> {
        self.cut_to_page();
        let lookup = |(&id, tokens): (&NodeId, &RangeSet)| {
            let unreported = self.candidates.values().filter(|candidate| {
                tokens.contains(candidate.key.token()) && !candidate.reporters.contains(&id)
            });
            let keys: Vec<Key> = unreported.map(|candidate| candidate.key.clone()).collect();
            (!keys.is_empty()).then(|| (id, self.request(tokens.clone(), Selection::Keys(keys))))
        };
        self.answered.iter().filter_map(lookup).collect()
    }

    /// Adds a node's answer in the second round. Without one, the node no longer counts towards the
    /// quorum.
    pub fn add_lookup(&mut self, node: NodeId, slice: Option<IndexSlice>) {
        let Some(slice) = slice else {
            self.answered.remove(&node);
            return;
        };
        self.answered.insert(node, slice.complete);
        for (key, record) in slice.records {
            if let Some(candidate) = self.candidates.get_mut(key.bytes()) {
                candidate.record.join(&record);
            }
        }
    }

    /// Returns the page, without deleted and expired keys.
    ///
    /// # Errors
    ///
    /// Fails with [`Code::QuorumUnreachable`] if too few nodes answered for some token, or with
    /// another code if a value cannot be decoded.
    pub fn finish(mut self, presentation: Presentation) -> ApiResult<Page> {
        let all = RangeSet::default().complement();
        check_coverage(&all, self.needed, take(&mut self.answered).into_values())?;
        let mut entries = Vec::new();
        for Candidate { key, record, .. } in take(&mut self.candidates).into_values() {
            entries.extend(presentation.entry(&key, record, self.scan.content)?);
        }
        if self.range.reverse {
            entries.reverse();
        }
        if let Some([last, next, ..]) = entries.get(self.scan.limit.saturating_sub(1)..) {
            self.stop_at(boundary(&last.key, &next.key));
            entries.truncate(self.scan.limit);
        }
        let stop = match self.range.reverse {
            true => self.range.start,
            false => self.range.end.unwrap_or_default(),
        };
        let has_checksum = presentation.deployment.is_one_process();
        let cursor = (self.has_more && stop.starts_with(&self.scan.prefix))
            .then(|| self.scan.cursor_at(Some(&stop), has_checksum));
        Ok(Page { entries, cursor })
    }

    /// Drops the keys beyond the page's end or its window.
    fn cut_to_page(&mut self) {
        let mut keys = Vec::from_iter(self.candidates.keys());
        keys.retain(|key| self.range.contains(key));
        if self.range.reverse {
            keys.reverse();
        }
        if let Some([last, next, ..]) = keys.get(self.scan.window().saturating_sub(1)..) {
            self.stop_at(boundary(last, next));
        }
        self.candidates.retain(|key, _| self.range.contains(key));
    }

    fn stop_at(&mut self, boundary: Vec<u8>) {
        self.range.stop_at(boundary);
        self.has_more = true;
    }

    fn request(&self, tokens: RangeSet, selection: Selection) -> IndexRequest {
        IndexRequest {
            version: self.version,
            placement: self.placement.clone(),
            tokens,
            selection,
        }
    }
}

impl IndexSlice {
    /// Returns the records that the node sent.
    #[must_use]
    pub fn records(&self) -> &[(Key, Siblings)] {
        &self.records
    }
}

impl IndexRequest {
    /// Answers the request. Returns `None` if the node may not have the tokens, or is rebuilding
    /// a part of its index that was corrupt.
    ///
    /// # Errors
    ///
    /// Fails if the node cannot read its storage.
    pub fn read<D: Disk>(&self, node: &Node<D>) -> ApiResult<Option<IndexSlice>> {
        let engine = node.storage().engine();
        let intact = intact_tokens(node, self.version, &self.placement, &self.tokens);
        let Some(complete) = intact else {
            return Ok(None);
        };
        let found = match &self.selection {
            Selection::First(range, limit) => {
                engine.scan_ordered(range, &complete, *limit as usize, SLICE_BYTES)
            }
            Selection::Keys(keys) => {
                let read = |key: &Key| {
                    let record = engine.get(key).transpose()?;
                    Some(record.map(|record| (key.clone(), record.into_owned())))
                };
                let intact = keys.iter().filter(|key| complete.contains(key.token()));
                let records: Result<_, _> = intact.filter_map(read).collect();
                let boundary = None;
                records.map(|records| Some(OrderedRecords { records, boundary }))
            }
        };
        let found = found.map_err(|error| Code::Internal.error(error))?;
        Ok(found.map(|found| IndexSlice {
            records: found.records,
            complete,
            boundary: found.boundary,
        }))
    }
}
