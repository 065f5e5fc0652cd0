//! Converts operations, results and errors between `kv` and the JavaScript client.

use std::time::{Duration, SystemTime};

use js_sys::{Array, Uint8Array};
use ringlab_core::kv::{
    self, Bytes, Code, Condition, Count, Entry, Error, ListOptions, Operation, Outcome, Value,
    Versions, WriteOptions, Written,
};
use wasm_bindgen::prelude::*;

use crate::js::{self, Reply};

/// The R and the W of a call.
pub(crate) type Quorum = (Option<u32>, Option<u32>);

/// The numbers are those of `OPERATIONS` in `js/connection.mjs`.
#[derive(Clone, Copy, Default)]
enum Kind {
    #[default]
    Get = 0,
    Put = 1,
    Delete = 2,
    Increment = 3,
    Touch = 4,
}

#[derive(Default)]
struct Fields<'a> {
    kind: Kind,
    value: Option<&'a [u8]>,
    write: Option<&'a WriteOptions>,
    ttl: Option<Duration>,
    by: Option<i64>,
    is_confirmed: bool,
}

/// Validates an operation, and returns JavaScript's form of it.
pub(crate) fn operation(operation: &Operation) -> kv::Result<JsValue> {
    let mut fields = Fields::default();
    match operation {
        Operation::Get { options, .. } => fields.is_confirmed = options.is_confirmed(),
        Operation::Put { value, options, .. } => {
            (fields.kind, fields.value, fields.write) = (Kind::Put, Some(&**value), Some(options));
        }
        Operation::Delete { options, .. } => {
            (fields.kind, fields.write) = (Kind::Delete, Some(options));
        }
        Operation::Increment { by, options, .. } => {
            (fields.kind, fields.by, fields.ttl) = (Kind::Increment, Some(*by), options.get_ttl());
        }
        Operation::Touch { ttl, .. } => (fields.kind, fields.ttl) = (Kind::Touch, Some(*ttl)),
    }
    let write = fields.write;
    let condition = write.and_then(WriteOptions::get_condition);
    let if_match = match condition {
        Some(Condition::Matches(etag)) => Some(&**etag),
        Some(Condition::Exists) => Some("*"),
        Some(Condition::Absent) | None => None,
    };
    js::create_operation(
        fields.kind as u8,
        operation.key(),
        fields.value,
        write.and_then(WriteOptions::get_content_type),
        write.map_or(fields.ttl, WriteOptions::get_ttl).map(seconds),
        (write.and_then(WriteOptions::get_expires_at)).map(|time| kv::unix_millis(time) as f64),
        write.and_then(WriteOptions::get_context),
        if_match,
        matches!(condition, Some(Condition::Absent)),
        fields.by.map(|by| by as f64),
        fields.is_confirmed,
    )
    .map_err(error)
}

pub(crate) const fn quorum(operation: &Operation) -> Quorum {
    match operation {
        Operation::Get { options, .. } => (options.get_r(), None),
        Operation::Put { options, .. } | Operation::Delete { options, .. } => {
            (options.get_r(), options.get_w())
        }
        Operation::Increment { options, .. } => (options.get_r(), options.get_w()),
        Operation::Touch { options, .. } => (options.get_r(), options.get_w()),
    }
}

pub(crate) fn range(range: &ListOptions, limit: Option<u32>) -> JsValue {
    let (start, end) = (range.get_start(), range.get_end());
    let (prefix, reverse) = (range.get_prefix(), range.is_reverse());
    js::create_range(prefix, start, end, reverse, limit, range.get_r())
}

pub(crate) fn seconds(ttl: Duration) -> f64 {
    kv::whole_seconds(ttl) as f64
}

/// Converts a timeout. One that is too long for a timer becomes infinite.
pub(crate) fn timeout_ms(timeout: Duration) -> f64 {
    i32::try_from(timeout.as_millis()).map_or(f64::INFINITY, f64::from)
}

pub(crate) fn outcome(operation: &Operation, reply: &Reply) -> Outcome {
    match operation {
        Operation::Get { .. } => Outcome::Read(versions(reply)),
        Operation::Put { .. } | Operation::Delete { .. } => {
            Outcome::Written(Written::new(reply.context(), reply.etag()))
        }
        Operation::Increment { .. } => {
            Outcome::Counted(Count::new(reply.count() as i64, deadline(reply)))
        }
        Operation::Touch { .. } => Outcome::Touched(deadline(reply)),
    }
}

/// Converts an entry, or any number of siblings.
pub(crate) fn versions(reply: &Reply) -> Versions {
    let values = match reply.values() {
        Some(siblings) => each(&siblings, |sibling| value(sibling.unchecked_ref())),
        None => vec![value(reply)],
    };
    Versions::new(values, reply.context().unwrap_or_default(), reply.etag())
}

pub(crate) fn value(reply: &Reply) -> Value {
    Value::new(reply.bytes(), reply.content_type(), deadline(reply))
}

pub(crate) fn entries(array: &JsValue) -> Vec<Entry> {
    each(array, |entry| {
        let entry: &Reply = entry.unchecked_ref();
        Entry::new(key(&entry.key()), versions(entry))
    })
}

/// Converts a key, which is a string if it is valid UTF-8.
pub(crate) fn key(key: &JsValue) -> Bytes {
    let bytes = || key.unchecked_ref::<Uint8Array>().to_vec();
    key.as_string().map_or_else(bytes, Vec::from).into()
}

pub(crate) fn each<T>(array: &JsValue, convert: impl Fn(&JsValue) -> T) -> Vec<T> {
    let items = array.unchecked_ref::<Array>().iter();
    items.map(|item| convert(&item)).collect()
}

pub(crate) fn error(thrown: JsValue) -> Error {
    let failure = js::to_failure(&thrown);
    let code = Code::from_name(&failure.code()).unwrap_or(Code::Internal);
    let retry_after = failure.retry_after_ms();
    Error::new(code, failure.message())
        .with_may_be_stored(failure.may_be_stored())
        .with_transient(failure.is_transient())
        .with_retry_after(retry_after.map(|ms| Duration::from_millis(ms as u64)))
}

/// Fails if a result in a batch, or a step of a watch, is a failure.
pub(crate) fn check(reply: &Reply) -> kv::Result<()> {
    match reply.error() {
        thrown if thrown.is_undefined() => Ok(()),
        thrown => Err(error(thrown)),
    }
}

fn deadline(reply: &Reply) -> Option<SystemTime> {
    kv::system_time(reply.expires_at()? as u64)
}
