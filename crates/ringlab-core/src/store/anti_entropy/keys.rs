//! Reads keys and records in pages that fit into one anti-entropy message.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::Difference;
use crate::store::protocol::merkle::record_digest;
use crate::store::storage::{PAGE_BYTES, RangeSet, Storage, StorageEngine};

use super::{BYTES_MAX, KEYS_MAX, RANGES_MAX};

/// Returns the tokens from 0 through `token`.
pub(crate) fn up_to(token: Token) -> RangeSet {
    let after = Token(u64::MAX);
    TokenRange { after, to: token }.into()
}

/// A set of tokens, and the written keys in it with their digests.
type Page = (RangeSet, Vec<(Key, u64)>);

/// Returns the first page of key digests in `tokens`. Keys that share a token stay on one page.
pub(super) fn page<C: StorageEngine>(
    storage: &Storage<C>,
    tokens: &RangeSet,
) -> Result<Page, C::Error> {
    let ranges: Vec<TokenRange> = tokens.ranges().take(RANGES_MAX).collect();
    let mut keys = Vec::<(Key, u64)>::new();
    let until = fill(storage, ranges.iter().copied(), |budget, key, siblings| {
        let digest = record_digest(key, siblings);
        if digest != 0 {
            budget.charge(key.bytes().len() as u64);
            keys.push((key.clone(), digest));
        }
    })?;
    let tokens = match until {
        Some(until) => tokens.intersection(&up_to(until)),
        None => ranges.into_iter().collect(),
    };
    Ok((tokens, keys))
}

/// Compares the local records in `tokens` with a peer's key digests, until the result fills a
/// message.
pub(super) fn compare<C: StorageEngine>(
    storage: &Storage<C>,
    tokens: &RangeSet,
    remote: &[(Key, u64)],
) -> Result<Difference, C::Error> {
    // A key's digest is taken once the key has been found here.
    let mut digests = SortedMap::from_iter(remote.iter().map(|(key, digest)| (key, Some(*digest))));
    let mut records = Vec::new();
    let until = fill(storage, tokens.ranges(), |budget, key, siblings| {
        let digest = record_digest(key, siblings);
        if digest != 0 && digests.get_mut(key).and_then(Option::take) != Some(digest) {
            budget.charge(key.bytes().len() as u64 + siblings.bytes());
            records.push((key.clone(), siblings.clone()));
        }
    })?;
    digests.retain(|_, digest| digest.is_some());
    let compared = |key: &&Key| until.is_none_or(|until| key.token() <= until);
    Ok(Difference {
        until,
        lacking: digests.into_keys().filter(compared).cloned().collect(),
        records,
    })
}

/// Visits records until `visitor` has filled a message or [`PAGE_BYTES`] have been read. Returns the
/// last token covered, or `None` if all ranges were visited.
pub(super) fn fill<C: StorageEngine>(
    storage: &Storage<C>,
    ranges: impl Iterator<Item = TokenRange>,
    mut visitor: impl FnMut(&mut MessageBudget, &Key, &Siblings),
) -> Result<Option<Token>, C::Error> {
    let mut budget = MessageBudget::default();
    let mut until = None;
    let mut read_budget = PAGE_BYTES;
    let next = storage.scan_ranges(ranges, &mut read_budget, &mut |key, siblings| {
        until = budget.ends_before(key);
        if until.is_some() {
            return ControlFlow::Break(());
        }
        visitor(&mut budget, key, &storage.merge_preloaded(key, siblings));
        ControlFlow::Continue(())
    })?;
    Ok(until.or(next.map(|next| Token(next.0.wrapping_sub(1)))))
}

/// Pops keys from the front of `keys` and returns their records, until they fill a message.
pub(super) fn take_records<C: StorageEngine>(
    storage: &Storage<C>,
    keys: &mut VecDeque<Key>,
) -> Result<Arc<[(Key, Siblings)]>, C::Error> {
    let mut budget = MessageBudget::default();
    let mut records = Vec::new();
    while !budget.is_full()
        && let Some(key) = keys.pop_front()
    {
        let siblings = storage.try_get(&key)?;
        budget.charge(key.bytes().len() as u64 + siblings.bytes());
        records.push((key, siblings));
    }
    Ok(records.into())
}

/// Tracks how much of a message's capacity is used.
#[derive(Default)]
pub(super) struct MessageBudget {
    keys: usize,
    bytes: u64,
    /// The token of the last key visited.
    last: Option<Token>,
}

impl MessageBudget {
    pub(super) fn charge(&mut self, bytes: u64) {
        self.keys += 1;
        self.bytes += bytes;
    }

    const fn is_full(&self) -> bool {
        self.keys >= KEYS_MAX || self.bytes >= BYTES_MAX
    }

    /// Returns the page's last token if `key` must start a new page.
    fn ends_before(&mut self, key: &Key) -> Option<Token> {
        let last = self.last.replace(key.token());
        last.filter(|&last| self.is_full() && last != key.token())
    }
}
