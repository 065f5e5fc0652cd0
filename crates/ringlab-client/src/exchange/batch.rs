//! Gets, puts and deletes in one request.

use std::collections::BTreeMap;
use std::iter;

use base64::prelude::{BASE64_STANDARD, Engine};
use ringlab_core::kv::{self, Condition, Outcome, Result, WriteOptions, Written};

use super::text::{encode_key, versions};
use super::{Exchange, Quorum, Request, failure};
use crate::{Batch, BatchResults, Operation, OperationKind, OperationResult};

/// More than the field names and numbers of one operation take in JSON.
const OPERATION_OVERHEAD_BYTES: usize = 160;

impl Operation {
    /// Reads a key.
    pub fn get(key: impl AsRef<[u8]>) -> Self {
        Self {
            key: encode_key(key.as_ref()),
            ..Self::default()
        }
    }

    /// Stores a value.
    pub fn put(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Self {
        Self {
            op: OperationKind::Put,
            value: Some(BASE64_STANDARD.encode(value)),
            ..Self::get(key)
        }
    }

    /// Deletes a key.
    pub fn delete(key: impl AsRef<[u8]>) -> Self {
        Self {
            op: OperationKind::Delete,
            ..Self::get(key)
        }
    }

    /// Applies the options of a write, except its quorums, which belong to the whole batch.
    #[must_use]
    pub fn with(self, options: &WriteOptions) -> Self {
        let (if_match, if_none_match) = match options.get_condition() {
            Some(Condition::Matches(etag)) => (Some(etag.as_str()), None),
            Some(Condition::Exists) => (Some("*"), None),
            Some(Condition::Absent) => (None, Some("*")),
            None => (None, None),
        };
        Self {
            content_type: options.get_content_type().map(str::to_owned),
            ttl: options.get_ttl().map(kv::whole_seconds),
            expires_at_ms: options.get_expires_at().map(kv::unix_millis),
            context: options.get_context().map(str::to_owned),
            if_match: if_match.map(str::to_owned),
            if_none_match: if_none_match.map(str::to_owned),
            ..self
        }
    }
}

/// Runs `operations`, which must be a part from [`split`] or some of one.
#[must_use]
pub fn batch(operations: &[&kv::Operation]) -> Exchange<Vec<Result<Outcome>>> {
    let writes = Vec::from_iter(operations.iter().map(|one| one.is_write()));
    Exchange::new(request(operations), move |response| {
        let BatchResults { results } = response.json(200)?;
        let is_whole = results.len() == writes.len();
        let outcomes = results
            .into_iter()
            .zip(&writes)
            .map(|(result, &is_write)| outcome(result, is_write));
        is_whole.then(|| outcomes.collect::<Option<_>>())?.map(Ok)
    })
}

/// Runs a get, a put or a delete as a batch, which can name any key and keeps every option exact.
#[must_use]
pub fn in_batch(operation: &kv::Operation) -> Exchange<Outcome> {
    let is_write = operation.is_write();
    Exchange::new(request(&[operation]), move |response| {
        let [result] = response
            .json::<BatchResults>(200)?
            .results
            .try_into()
            .ok()?;
        outcome(result, is_write)
    })
}

fn request(operations: &[&kv::Operation]) -> Request {
    let encode = |operation: &&kv::Operation| match operation {
        kv::Operation::Get { key, .. } => Operation::get(key),
        kv::Operation::Put {
            key,
            value,
            options,
        } => Operation::put(key, value).with(options),
        kv::Operation::Delete { key, options } => Operation::delete(key).with(options),
        kv::Operation::Increment { .. } | kv::Operation::Touch { .. } => {
            unreachable!("a batch has only gets, puts and deletes")
        }
    };
    let write = operations.iter().find(|one| one.is_write());
    let quorum = write.or(operations.first()).map(|one| Quorum::of(one));
    let operations = operations.iter().map(encode).collect();
    Request::json("/v1/batch", &Batch { operations }, write.is_some())
        .quorum(quorum.unwrap_or_default())
}

/// Returns `None` if the result is malformed.
pub(super) fn outcome(result: OperationResult, is_write: bool) -> Option<Result<Outcome>> {
    let OperationResult {
        status,
        context,
        etag,
        siblings,
        error,
    } = result;
    Some(match error {
        Some(error) => Err(failure::of_call(
            failure::with_status(error.into(), status),
            is_write,
        )),
        None if is_write => Ok(Outcome::Written(Written::new(context, etag))),
        None => Ok(Outcome::Read(versions(siblings, context, etag)?)),
    })
}

/// Divides gets, puts and deletes into consecutive parts that each fit in one request, even through a
/// proxy. The operations of a part agree on R, and its writes on W.
pub fn split(mut operations: &[kv::Operation]) -> impl Iterator<Item = &[kv::Operation]> {
    iter::from_fn(move || {
        let (r, mut w, mut bytes) = (Quorum::of(operations.first()?).r, None, 0);
        let fits = |operation: &&kv::Operation| {
            let quorum = Quorum::of(operation);
            bytes += encoded_bytes(operation);
            let has_same_w = !operation.is_write() || *w.get_or_insert(quorum.w) == quorum.w;
            quorum.r == r && has_same_w && bytes <= Batch::PROXY_BYTES_MAX
        };
        let count = operations
            .iter()
            .take(Batch::OPERATIONS_MAX)
            .take_while(fits)
            .count();
        operations.split_off(..count.max(1))
    })
}

/// Returns an upper bound. Percent-encoding can triple a key, and base64 adds a third to a value.
fn encoded_bytes(operation: &kv::Operation) -> usize {
    let text_bytes = |options: &WriteOptions| {
        let etag = match options.get_condition() {
            Some(Condition::Matches(etag)) => Some(etag.as_str()),
            _ => None,
        };
        let texts = [options.get_content_type(), options.get_context(), etag];
        texts.into_iter().flatten().map(str::len).sum::<usize>()
    };
    let rest = match operation {
        kv::Operation::Put { value, options, .. } => value.len() * 4 / 3 + text_bytes(options),
        kv::Operation::Delete { options, .. } => text_bytes(options),
        _ => 0,
    };
    3 * operation.key().len() + rest + OPERATION_OVERHEAD_BYTES
}

/// Selects the operations to send again, by their indexes, so that those on one key still run in order.
/// A wanted operation brings the later ones on its key with it, and is left out if one of those may have run.
pub fn repeatable<K: Ord>(
    sent: &[usize],
    key: impl Fn(usize) -> K,
    had_no_effect: impl Fn(usize) -> bool,
    is_wanted: impl Fn(usize) -> bool,
) -> Vec<usize> {
    let mut by_key = BTreeMap::<K, Vec<usize>>::new();
    for &index in sent.iter().skip_while(|&&index| !is_wanted(index)) {
        let selected = by_key.entry(key(index)).or_default();
        if !had_no_effect(index) {
            selected.clear();
        } else if is_wanted(index) || !selected.is_empty() {
            selected.push(index);
        }
    }
    let mut indexes = Vec::from_iter(by_key.into_values().flatten());
    indexes.sort_unstable();
    indexes
}
