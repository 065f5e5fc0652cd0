//! Converts between the operations and results of a call and those of the core's API.
//!
//! A call has its deadlines in simulated time, so that a link does not depend on the date at which
//! the simulated wall clock starts.

use ringlab_core::internal::api;
use ringlab_core::internal::api::{
    ApiResult, Arguments, Bounds, Change, Entry, Increment, Listing, ListingArguments, Object,
    Quorum, Touch, Watch,
};
use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::store::ApiError;

use super::history::Success;
use crate::engine::Engine;
use crate::lab::protocol::{Operation, OperationError, OperationKind, OperationResult, Sibling};
use crate::server::Call;

/// Decodes and validates any operation but a listing.
pub(super) fn decode(operation: &Operation, engine: &Engine) -> ApiResult<Call> {
    let (key, quorum) = (operation.key.clone(), Quorum::new(operation.r, operation.w));
    Ok(match operation.op {
        OperationKind::Increment => {
            Call::Update(Increment::new(key, operation.by, operation.ttl, quorum?)?.into())
        }
        OperationKind::Touch => {
            let touch = Touch::new(key, operation.ttl.unwrap_or(0), quorum?)?;
            Call::Update(Change::Touch(touch))
        }
        OperationKind::Watch => {
            let watch = Watch::new(key, operation.after.as_deref())?;
            match operation.wait_ms {
                Some(0) => Call::Confirm(watch),
                wait_ms => Call::Poll(watch, Watch::wait(wait_ms)?),
            }
        }
        _ => Call::Single(decode_single(operation, engine)?),
    })
}

pub(super) fn decode_listing(operation: &Operation) -> ApiResult<Listing> {
    Listing::new(ListingArguments {
        prefix: operation.key.clone(),
        bounds: Bounds {
            start: operation.start.clone(),
            end: operation.end.clone(),
            reverse: operation.reverse,
        },
        ordered: false,
        values: operation.values,
        cursor: operation.cursor.clone(),
        limit: operation.limit,
        quorum: Quorum::new(operation.r, None)?,
    })
}

fn decode_single(operation: &Operation, engine: &Engine) -> ApiResult<api::Operation> {
    let kind = match operation.op {
        OperationKind::Put => RequestKind::Put,
        OperationKind::Delete => RequestKind::Delete,
        _ => RequestKind::Get,
    };
    let quorum = Quorum::new(operation.r, operation.w)?;
    let mut arguments = Arguments::new(kind, operation.key.clone(), quorum);
    if kind == RequestKind::Put {
        arguments.value = Some(operation.value.clone().into());
        arguments.content_type.clone_from(&operation.content_type);
    }
    arguments.ttl = operation.ttl;
    let to_unix = |deadline: u64| deadline.saturating_add(engine.start_millis());
    arguments.expires_at_ms = operation.expires_at_ms.map(to_unix);
    arguments.context.clone_from(&operation.context);
    arguments.if_match.clone_from(&operation.if_match);
    arguments.if_none_match.clone_from(&operation.if_none_match);
    arguments.validate()
}

pub(super) fn to_simulated_time(objects: &mut [Object], engine: &Engine) {
    let objects = objects.iter_mut();
    for deadline in objects.filter_map(|object| object.expires_at.as_mut()) {
        *deadline = deadline.saturating_sub(engine.start_millis());
    }
}

pub(super) fn to_unix_time(mut success: Success, engine: &Engine) -> Success {
    let shift = |objects: &mut [Object]| {
        for deadline in objects
            .iter_mut()
            .filter_map(|object| object.expires_at.as_mut())
        {
            *deadline += engine.start_millis();
        }
    };
    match &mut success {
        Success::Record(_, reply) => shift(&mut reply.objects),
        Success::Page(entries, _) => entries
            .iter_mut()
            .for_each(|entry| shift(&mut entry.objects)),
        Success::Unchanged => {}
    }
    success
}

pub(super) fn encode(outcome: &ApiResult<Success>) -> OperationResult {
    match outcome {
        Ok(Success::Record(_, reply)) => OperationResult {
            status: reply.status,
            context: reply.context.clone(),
            etag: reply.etag.clone(),
            siblings: reply.objects.iter().map(encode_sibling).collect(),
            ..OperationResult::default()
        },
        Ok(Success::Page(entries, cursor)) => OperationResult {
            status: 200,
            keys: Vec::from_iter(entries.iter().map(|entry| entry.key.clone().into())),
            entries: entries.iter().filter_map(encode_entry).collect(),
            cursor: cursor.clone(),
            ..OperationResult::default()
        },
        Ok(Success::Unchanged) => OperationResult {
            status: 304,
            ..OperationResult::default()
        },
        Err(error) => OperationResult {
            status: error.code.status(),
            error: Some(encode_error(error)),
            ..OperationResult::default()
        },
    }
}

/// Returns `None` if the listing has no values.
fn encode_entry(entry: &Entry) -> Option<OperationResult> {
    (!entry.objects.is_empty()).then(|| OperationResult {
        status: if entry.objects.len() == 1 { 200 } else { 300 },
        context: entry.context.clone(),
        etag: entry.etag.clone(),
        siblings: entry.objects.iter().map(encode_sibling).collect(),
        ..OperationResult::default()
    })
}

pub(super) fn encode_error(error: &ApiError) -> OperationError {
    OperationError {
        status: error.code.status(),
        code: error.code.name().to_owned(),
        message: error.to_string(),
        may_be_stored: error.may_be_stored,
    }
}

fn encode_sibling(object: &Object) -> Sibling {
    Sibling {
        value: object.bytes.to_vec(),
        content_type: object.content_type_or_default().to_owned(),
        expires_at_ms: object.expires_at,
    }
}
