//! Scans a cluster's keys in token order. Every node reads a slice of its ranges from the cursor on,
//! and the page is the merge of those slices up to the end of the shortest.

use std::collections::BTreeMap;

use super::{ApiError, ApiResult, Code, Entry, Object, Page, Scan};
use crate::ring::hash::Token;
use crate::ring::{NodeId, TokenRange};
use crate::store::model::pair::Key;
use crate::store::model::settings::Merge;
use crate::store::model::version::Siblings;
use crate::store::node::{Node, held_ranges};
use crate::store::protocol::layout::Placement;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

/// How much a node reads for one page.
const SLICE_BYTES: u64 = 256 << 10;

/// The reading of one page under one placement.
#[derive(Debug)]
pub struct ScanPlan<'a> {
    placement: &'a Placement,
    remaining: RangeSet,
    /// The number of slices that must cover each token.
    needed: u32,
    limit: usize,
}

/// A bounded part of a node's records.
#[derive(Debug)]
pub struct Slice {
    /// The records, in token order.
    pub records: Vec<(Key, Siblings)>,
    /// The tokens for which `records` is all that the node should have.
    pub complete: RangeSet,
    /// The first token that the node did not get to.
    pub next: Option<Token>,
}

impl<'a> ScanPlan<'a> {
    /// Plans the next page of `scan`.
    ///
    /// # Errors
    ///
    /// Fails if the cursor or the quorum is invalid.
    pub fn new(scan: &Scan, placement: &'a Placement) -> ApiResult<Self> {
        let start = u64::from_str_radix(scan.cursor.as_deref().unwrap_or("0"), 16)
            .map_err(|_| ApiError::bad_request("invalid cursor; use the one from the last page"))?;
        let quorum = scan.quorum.options().quorum_config(placement.sizes);
        let quorum = quorum.map_err(ApiError::bad_request)?;
        Ok(Self {
            placement,
            remaining: tokens_from(Token(start)),
            needed: quorum.limited_to(placement.ring.storage_nodes()).r,
            limit: scan.limit,
        })
    }

    /// Returns the cursor of a scan that starts at `token`.
    #[must_use]
    pub fn cursor_at(token: Token) -> String {
        format!("{:016x}", token.0)
    }

    /// Returns the nodes to ask for a [`Slice`], each with the tokens to read.
    pub fn sources(&self) -> impl Iterator<Item = (NodeId, RangeSet)> {
        let owners = held_ranges(&self.placement.ring, self.placement.sizes.replication);
        let unread = |(id, owned): (NodeId, RangeSet)| (id, owned.intersection(&self.remaining));
        owners.into_iter().map(unread)
    }

    /// Merges the slices of the nodes that answered, and leaves out deleted and expired keys.
    ///
    /// # Errors
    ///
    /// Fails with [`Code::QuorumUnreachable`] if too few slices cover some token, or with another
    /// code if a value cannot be decoded.
    pub fn merge(&self, slices: Vec<Slice>, policy: Merge, unix_millis: u64) -> ApiResult<Page> {
        let mut next = slices.iter().filter_map(|slice| slice.next).min();
        let unread = next.map(tokens_from).unwrap_or_default();
        let tokens = self.remaining.difference(&unread);
        let complete = slices.iter().map(|slice| slice.complete.clone());
        let covered = RangeSet::in_at_least(self.needed, complete);
        if !tokens.difference(&covered).is_empty() {
            let message = "too few replicas answered for some keys; see /v1/admin/status";
            return Err(Code::QuorumUnreachable.error(message));
        }
        let mut records = BTreeMap::<Key, Siblings>::new();
        for (key, record) in slices.into_iter().flat_map(|slice| slice.records) {
            if next.is_none_or(|next| key.token() < next) {
                records.entry(key).or_default().join(&record);
            }
        }
        let (mut entries, mut last_token) = (Vec::new(), None);
        for (key, mut record) in records {
            record.expire(unix_millis);
            if policy == Merge::LastWriterWins {
                record = record.last_writer_wins();
            }
            let objects = Object::decode_all(&record)?;
            if objects.is_empty() {
                continue;
            }
            if entries.len() >= self.limit && last_token != Some(key.token()) {
                next = Some(key.token());
                break;
            }
            last_token = Some(key.token());
            entries.push(Entry {
                key: key.bytes().to_vec(),
                objects,
            });
        }
        let cursor = next.map(Self::cursor_at);
        Ok(Page { entries, cursor })
    }
}

impl Slice {
    /// Reads the first keys with `prefix` in `tokens`, which `node` owns under the `placement` of
    /// the caller's layout `version`.
    ///
    /// Returns `None` if the node's own layout means that it may not have the tokens.
    ///
    /// # Errors
    ///
    /// Fails if the node cannot read its storage.
    pub fn read<D: Disk>(
        node: &Node<D>,
        version: u64,
        placement: &Placement,
        tokens: &RangeSet,
        prefix: &[u8],
    ) -> ApiResult<Option<Self>> {
        let has_tokens = node.layout().is_some_and(|layout| {
            let is_same_change = layout.change().is_some() && layout.stage().version == version;
            is_same_change || layout.last_settled().1 == placement
        });
        if !has_tokens {
            return Ok(None);
        }
        let intact = tokens.difference(node.corrupt_ranges());
        let (mut unread, mut budget, mut records) = (intact.clone(), SLICE_BYTES, Vec::new());
        node.storage()
            .try_scan(&mut unread, &mut budget, &mut |key, record| {
                if key.bytes().starts_with(prefix) {
                    records.push((key.clone(), record.clone()));
                }
            })
            .map_err(|error| Code::Internal.error(error))?;
        Ok(Some(Self {
            records,
            complete: intact.difference(&unread),
            next: unread.first(),
        }))
    }
}

/// Returns `first` and all higher tokens.
fn tokens_from(first: Token) -> RangeSet {
    RangeSet::from(TokenRange {
        after: Token(first.0.wrapping_sub(1)),
        to: Token(u64::MAX),
    })
}
