//! Scans a cluster's keys in token order. Every node reads a slice of its ranges from the cursor on,
//! and the page is the merge of those slices up to the end of the shortest.

use super::reply::quoted_text;
use super::{ApiError, ApiResult, Code, Content, Deployment, Entry, Object, Page, Remedy, Scan};
use crate::ring::hash::Token;
use crate::ring::{NodeId, TokenRange};
use crate::sorted;
use crate::store::model::pair::Key;
use crate::store::model::settings::Merge;
use crate::store::model::version::Siblings;
use crate::store::node::{Node, held_ranges};
use crate::store::protocol::layout::Placement;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

/// How much a node reads for one page.
pub(super) const SLICE_BYTES: u64 = 256 << 10;

/// The reading of one page under one placement.
#[derive(Debug)]
pub struct ScanPlan<'a> {
    placement: &'a Placement,
    remaining: RangeSet,
    /// The number of slices that must cover each token.
    needed: u32,
    limit: usize,
    content: Content,
}

/// What it takes to turn a key's merged record into the entry that a client sees.
#[derive(Clone, Copy, Debug)]
pub struct Presentation {
    /// Encodes contexts.
    pub deployment: Deployment,
    /// The cluster's policy for siblings.
    pub merge: Merge,
    /// The time by which values expire.
    pub unix_millis: u64,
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
        let start = u64::from_str_radix(scan.cursor.as_deref().unwrap_or("0"), 16);
        Ok(Self {
            placement,
            remaining: tokens_from(Token(start.map_err(|_| invalid_cursor())?)),
            needed: scan.replicas_needed(placement)?,
            limit: scan.limit,
            content: scan.content,
        })
    }

    /// Leaves out the keys that are not in `tokens`.
    #[must_use]
    pub fn within(mut self, tokens: &RangeSet) -> Self {
        self.remaining = self.remaining.intersection(tokens);
        self
    }

    /// Returns the cursor of a scan that starts at `token`.
    #[must_use]
    pub(crate) fn cursor_at(token: Token) -> String {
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
    pub fn merge(&self, slices: Vec<Slice>, presentation: Presentation) -> ApiResult<Page> {
        let mut next = slices.iter().filter_map(|slice| slice.next).min();
        let unread = next.map(tokens_from).unwrap_or_default();
        let tokens = self.remaining.difference(&unread);
        let complete = slices.iter().map(|slice| slice.complete.clone());
        check_coverage(&tokens, self.needed, complete)?;
        let mut records = Vec::from_iter(slices.into_iter().flat_map(|slice| slice.records));
        records.retain(|(key, _)| next.is_none_or(|next| key.token() < next));
        // Each slice is sorted already, so this only merges them.
        sorted::sort_by(&mut records, |left, right| left.0.cmp(&right.0));
        records.dedup_by(|(key, record), (kept_key, kept)| {
            let is_copy = key == kept_key;
            if is_copy {
                kept.join(record);
            }
            is_copy
        });
        let mut entries = Vec::new();
        let mut last_token = None;
        for (key, record) in records {
            let Some(entry) = presentation.entry(&key, record, self.content)? else {
                continue;
            };
            if entries.len() >= self.limit && last_token != Some(key.token()) {
                next = Some(key.token());
                break;
            }
            last_token = Some(key.token());
            entries.push(entry);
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
        let Some(intact) = intact_tokens(node, version, placement, tokens) else {
            return Ok(None);
        };
        let mut unread = intact.clone();
        let mut budget = SLICE_BYTES;
        let mut records = Vec::new();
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

impl Presentation {
    /// Returns the record as a reader sees it, or `None` if the key is deleted or has expired.
    pub(crate) fn visible(self, mut record: Siblings) -> Option<Siblings> {
        record.expire(self.unix_millis);
        if self.merge == Merge::LastWriterWins {
            record = record.last_writer_wins();
        }
        let has_value = record.values().next().is_some();
        has_value.then_some(record)
    }

    /// Returns `None` if the key is deleted or has expired.
    ///
    /// # Errors
    ///
    /// Fails if a value cannot be decoded.
    pub fn entry(self, key: &Key, record: Siblings, content: Content) -> ApiResult<Option<Entry>> {
        let Some(record) = self.visible(record) else {
            return Ok(None);
        };
        let mut entry = Entry {
            key: key.bytes().to_vec(),
            ..Entry::default()
        };
        if content != Content::Keys {
            entry.objects = Object::decode_all(record.values())?;
        }
        if content == Content::Entries {
            entry.context = Some(self.deployment.encode_context(key.token(), &record));
            entry.etag = record.etag().map(quoted_text);
        }
        Ok(Some(entry))
    }
}

/// Returns the part of `tokens` that `node` can answer for. It owns them under the `placement` of the
/// caller's layout `version`. Returns `None` if its own layout means that it may not have them.
pub(crate) fn intact_tokens<D: Disk>(
    node: &Node<D>,
    version: u64,
    placement: &Placement,
    tokens: &RangeSet,
) -> Option<RangeSet> {
    let layout = node.layout()?;
    let is_same_change = layout.change().is_some() && layout.stage().version == version;
    let has_tokens = is_same_change || layout.last_settled().1 == placement;
    has_tokens.then(|| node.damage().intact_part(tokens))
}

/// Checks that each of the `tokens` is in at least `needed` of the `answered` sets.
pub(crate) fn check_coverage(
    tokens: &RangeSet,
    needed: u32,
    answered: impl Iterator<Item = RangeSet>,
) -> ApiResult<()> {
    let covered = RangeSet::in_at_least(needed, answered);
    if tokens.difference(&covered).is_empty() {
        return Ok(());
    }
    let message = "too few replicas answered for some keys";
    Err(Code::QuorumUnreachable
        .error(message)
        .advise(Remedy::SeeStatus))
}

pub(super) fn invalid_cursor() -> ApiError {
    ApiError::bad_request("invalid cursor; use the one from the last page")
}

/// Returns `first` and all higher tokens.
fn tokens_from(first: Token) -> RangeSet {
    RangeSet::from(TokenRange {
        after: Token(first.0.wrapping_sub(1)),
        to: Token(u64::MAX),
    })
}
