//! Translates between operations and the core's requests, with the server's limits, statuses and
//! error codes. The npm package's contract tests hold both to the same behaviour.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ringlab::ring::hash::token;
use ringlab::store::model::envelope;
use ringlab::store::model::pair::{Key, VALUE_BYTES_MAX, Value};
use ringlab::store::model::version::{ClusterId, Siblings, VersionVector};
use ringlab::store::protocol::Options;
use ringlab::store::{Condition, Outcome, Refusal, Request};

use crate::lab::protocol::{Operation, OperationError, OperationKind, OperationResult, Sibling};
use crate::lab::run::content::content;

const KEY_BYTES_MAX: usize = 16 << 10;
/// Ten years.
const TTL_SECONDS_MAX: u64 = 315_360_000;

/// An HTTP status and its error code.
pub(super) type Code = (u16, &'static str);
pub(super) const BAD_REQUEST: Code = (400, "bad_request");
const TOO_MANY_SIBLINGS: Code = (409, "too_many_siblings");
const PRECONDITION_FAILED: Code = (412, "precondition_failed");
const TOO_LARGE: Code = (413, "too_large");
const KEY_TOO_LONG: Code = (414, "key_too_long");
const INTERNAL: Code = (500, "internal");
const UNSUPPORTED: Code = (501, "unsupported");
const OVERLOADED: Code = (503, "overloaded");
pub(super) const QUORUM_UNREACHABLE: Code = (503, "quorum_unreachable");
pub(super) const TIMEOUT: Code = (504, "timeout");

/// What a successful operation found or stored.
#[derive(Clone, Debug)]
pub(super) enum Success {
    Record(Siblings),
    Page(Vec<Key>, Option<String>),
}

/// Creates the error of an operation that had no effect.
pub(super) fn error((status, code): Code, message: impl ToString) -> OperationError {
    OperationError {
        status,
        code: code.to_owned(),
        message: message.to_string(),
        may_be_stored: false,
    }
}

/// Builds the request of a get, put or delete. `processes` is [`Call::processes`].
///
/// [`Call::processes`]: crate::lab::protocol::Call::processes
pub(super) fn to_request(
    operation: &Operation,
    processes: bool,
) -> Result<Request, OperationError> {
    if operation.key.len() > KEY_BYTES_MAX {
        let bytes = operation.key.len();
        let message = format!("the key has {bytes} bytes; the limit is {KEY_BYTES_MAX}");
        return Err(error(KEY_TOO_LONG, message));
    }
    let key = Key::new(&operation.key).map_err(|cause| error(BAD_REQUEST, cause))?;
    let request = match (operation.op, operation.ttl) {
        (OperationKind::Put, None) => Request::put(key, value(operation)?),
        (OperationKind::Put, Some(seconds @ 1..=TTL_SECONDS_MAX)) => {
            Request::put(key, value(operation)?).with_ttl(Duration::from_secs(seconds))
        }
        (_, Some(_)) => {
            let message =
                format!("ttl applies to puts, and must be 1 to {TTL_SECONDS_MAX} seconds");
            return Err(error(BAD_REQUEST, message));
        }
        (OperationKind::Delete, None) => Request::delete(key),
        (_, None) => return Ok(Request::get(key).with_options(options(operation))),
    };
    let request = match (condition(operation)?, &operation.context) {
        (None, None) => request.replacing(),
        (None, Some(context)) => request.with_context(&decode_context(&operation.key, context)?),
        (Some(_), Some(_)) => {
            return Err(error(
                BAD_REQUEST,
                "a write takes a condition or a context, not both",
            ));
        }
        (Some(_), None) if processes => {
            let message = "a cluster of processes has no conditional writes; write with the context of a read, and merge siblings";
            return Err(error(UNSUPPORTED, message));
        }
        (Some(condition), None) => request.with_condition(condition),
    };
    Ok(request.with_options(options(operation)))
}

pub(super) fn options(operation: &Operation) -> Options {
    Options {
        r: operation.r,
        w: operation.w,
        ..Options::default()
    }
}

fn value(operation: &Operation) -> Result<Value, OperationError> {
    let content_type = operation.content_type.as_deref().unwrap_or_default();
    let is_printable = content_type
        .bytes()
        .all(|byte| matches!(byte, b'\t' | b' '..=b'~'));
    let Some(stored) = envelope::encode(content_type, &operation.value).filter(|_| is_printable)
    else {
        let message = "the content type must be at most 255 bytes of printable ASCII";
        return Err(error(BAD_REQUEST, message));
    };
    let value = Value::new(&stored).map_err(|cause| {
        refused(Refusal::ValueTooLarge {
            bytes: cause.bytes,
            limit: VALUE_BYTES_MAX as u64,
        })
    })?;
    match (operation.expires_at_ms, operation.ttl) {
        (None, _) => Ok(value),
        (Some(deadline), None) => Ok(value.expiring_at(deadline)),
        (Some(_), Some(_)) => Err(error(
            BAD_REQUEST,
            "a put takes ttl or expires_at_ms, not both",
        )),
    }
}

fn condition(operation: &Operation) -> Result<Option<Condition>, OperationError> {
    match (
        operation.if_match.as_deref(),
        operation.if_none_match.as_deref(),
    ) {
        (None, None) => Ok(None),
        (Some("*"), None) => Ok(Some(Condition::Exists)),
        (None, Some("*")) => Ok(Some(Condition::Absent)),
        (Some(tags), None) if tags.trim().ends_with('"') => {
            // A weak tag, or one that the store did not issue, is valid but matches nothing.
            let parse = |tag: &str| {
                tag.trim()
                    .strip_prefix('"')?
                    .strip_suffix('"')?
                    .parse()
                    .ok()
            };
            Ok(Some(Condition::Matches(
                tags.split(',').filter_map(parse).collect(),
            )))
        }
        _ => Err(error(
            BAD_REQUEST,
            "the condition must be either If-Match with quoted ETags or *, or If-None-Match: *",
        )),
    }
}

/// Ties a context to its key, so that it cannot replace versions of another.
fn context_scope(key: &[u8]) -> ClusterId {
    ClusterId(token(key).0)
}

fn decode_context(key: &[u8], text: &str) -> Result<VersionVector, OperationError> {
    let bytes = URL_SAFE_NO_PAD.decode(text).unwrap_or_default();
    let message = "the context is corrupt or belongs to another key; read the key again";
    VersionVector::decode(&bytes, context_scope(key)).map_err(|_| error(BAD_REQUEST, message))
}

pub(super) fn from_outcome(outcome: Outcome) -> Result<Success, OperationError> {
    match outcome {
        Outcome::Stored(answer) | Outcome::Values(answer) => Ok(Success::Record(answer.siblings)),
        Outcome::Refused(refusal) => Err(refused(refusal)),
        Outcome::QuorumUnreachable {
            needed,
            answered,
            may_be_stored,
            ..
        } => {
            let message = format!("{answered} of the {needed} required replicas answered");
            Err(OperationError {
                may_be_stored,
                ..error(QUORUM_UNREACHABLE, message)
            })
        }
        _ => Err(OperationError {
            may_be_stored: true,
            ..error(INTERNAL, "unknown outcome")
        }),
    }
}

fn refused(refusal: Refusal) -> OperationError {
    let code = match refusal {
        Refusal::Overloaded => OVERLOADED,
        Refusal::TooFewReplicasUp => QUORUM_UNREACHABLE,
        Refusal::Quorum(_) => BAD_REQUEST,
        Refusal::ValueTooLarge { .. } => TOO_LARGE,
        Refusal::TooManySiblings { .. } | Refusal::SiblingsTooLarge { .. } => TOO_MANY_SIBLINGS,
        Refusal::ConditionFailed => PRECONDITION_FAILED,
        Refusal::ConditionUnsupported | Refusal::ExpiryUnsupported => UNSUPPORTED,
        _ => INTERNAL,
    };
    error(code, refusal)
}

pub(super) fn to_result(
    operation: &Operation,
    outcome: &Result<Success, OperationError>,
) -> OperationResult {
    let mut result = OperationResult::default();
    match outcome {
        Err(error) => (result.status, result.error) = (error.status, Some(error.clone())),
        Ok(Success::Page(keys, cursor)) => {
            (result.status, result.cursor) = (200, cursor.clone());
            result.keys = keys.iter().map(|key| key.bytes().to_vec().into()).collect();
        }
        Ok(Success::Record(record)) => {
            let is_write = operation.op.is_write();
            if !is_write {
                result.siblings = distinct_values(record);
            }
            result.status = match result.siblings.len() {
                _ if is_write => 204,
                0 => 404,
                1 => 200,
                _ => 300,
            };
            // A writer has not read the siblings of its write, so it gets no means to replace them.
            let written = usize::from(operation.op == OperationKind::Put);
            if !is_write || record.values().count() <= written {
                let context = record.context().encode(context_scope(&operation.key));
                result.context = Some(URL_SAFE_NO_PAD.encode(context));
                result.etag = record.etag().map(|tag| format!("\"{tag}\""));
            }
        }
    }
    result
}

/// A repeated write leaves equal siblings. They count as one, which lasts as long as any of them.
fn distinct_values(record: &Siblings) -> Vec<Sibling> {
    let mut siblings: Vec<Sibling> = Vec::new();
    for value in record.values() {
        let (content_type, bytes) = content(value);
        let is_equal =
            |other: &&mut Sibling| other.content_type == content_type && other.value == bytes;
        match siblings.iter_mut().find(is_equal) {
            Some(equal) => {
                let deadlines = equal.expires_at_ms.zip(value.expires_at());
                equal.expires_at_ms = deadlines.map(|(one, other)| one.max(other));
            }
            None => siblings.push(Sibling {
                value: bytes.to_vec(),
                content_type: content_type.to_owned(),
                expires_at_ms: value.expires_at(),
            }),
        }
    }
    siblings
}
