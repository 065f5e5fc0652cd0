//! Validates and decodes one operation of a batch.

use std::time::Duration;

use ringlab_client::{Operation, OperationKind};

use crate::api_error::{ApiError, ApiResult};
use crate::backend::{Object, Precondition, Quorum, TTL_SECONDS, Write};
use crate::http::conditions::precondition;
use crate::http::encoding::{decode_key, decode_object};
use crate::http::query::out_of_range;

pub(super) struct Command {
    pub(super) key: Vec<u8>,
    kind: OperationKind,
    object: Option<Object>,
    context: Option<String>,
    ttl: Option<Duration>,
    condition: Option<Precondition>,
}

impl Command {
    pub(super) fn parse(operation: Operation) -> ApiResult<Self> {
        check_fields(&operation)?;
        let content_type = operation.content_type.as_deref().unwrap_or_default();
        let object = operation.value.as_deref();
        let object =
            object.map(|value| decode_object(content_type, value, operation.expires_at_ms));
        let ttl = operation.ttl.map(|seconds| match u32::try_from(seconds) {
            Ok(checked) if TTL_SECONDS.contains(&checked) => Ok(Duration::from_secs(seconds)),
            _ => Err(out_of_range("ttl", TTL_SECONDS)),
        });
        Ok(Self {
            key: decode_key(&operation.key)?,
            kind: operation.op,
            object: object.transpose()?,
            ttl: ttl.transpose()?,
            condition: precondition(
                operation.if_match.as_deref(),
                operation.if_none_match.as_deref(),
                operation.context.as_deref(),
            )?,
            context: operation.context,
        })
    }

    /// Returns the write to make, or `None` for a get.
    pub(super) fn write(&self, quorum: Quorum) -> Option<Write<'_>> {
        (self.kind != OperationKind::Get).then(|| Write {
            key: &self.key,
            object: self.object.as_ref(),
            context: self.context.as_deref(),
            ttl: self.ttl,
            condition: self.condition.clone(),
            quorum,
        })
    }
}

/// Refuses a field that the operation would ignore, and a put without a value.
fn check_fields(operation: &Operation) -> ApiResult<()> {
    let is_put = operation.op == OperationKind::Put;
    let is_write = operation.op != OperationKind::Get;
    for (name, is_given, is_allowed) in [
        ("value", operation.value.is_some(), is_put),
        ("content_type", operation.content_type.is_some(), is_put),
        ("ttl", operation.ttl.is_some(), is_put),
        ("expires_at_ms", operation.expires_at_ms.is_some(), is_put),
        ("context", operation.context.is_some(), is_write),
        ("if_match", operation.if_match.is_some(), is_write),
        ("if_none_match", operation.if_none_match.is_some(), is_write),
    ] {
        if is_given && !is_allowed {
            let kind = if is_write { "delete" } else { "get" };
            return Err(ApiError::bad_request(format!("a {kind} takes no `{name}`")));
        }
    }
    if is_put && operation.value.is_none() {
        return Err(ApiError::bad_request("a put needs a `value`, in base64"));
    }
    if operation.ttl.is_some() && operation.expires_at_ms.is_some() {
        return Err(ApiError::bad_request(
            "a put takes `ttl` or `expires_at_ms`, but not both",
        ));
    }
    Ok(())
}
