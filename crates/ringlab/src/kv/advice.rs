//! Words the API's errors for a Rust program, whose options are methods rather than headers.

use crate::ring::NodeId;
use crate::ring::hash::token;
use crate::store::api::{ApiError, Code, Operation};
use crate::store::protocol::layout::Placement;

/// Phrases of the HTTP API, and what they are in Rust.
const PHRASES: [(&str, &str); 9] = [
    (
        "If-Match must be * or a list of entity tags; send the ETag of a read with its",
        "`Condition::Matches` has no entity tag; give it the `etag` of a read or a write, with its",
    ),
    (
        "send If-Match instead, or omit Ringlab-Context",
        "set a `condition` instead, or omit the `context`",
    ),
    ("send either the condition", "set either the condition"),
    ("ETag", "`etag`"),
    ("`expires_at_ms`", "`expires_at`"),
    (
        "it must be in milliseconds since 1970",
        "choose an earlier time, or omit it",
    ),
    (
        "`ttl` must be a whole number from 1 to 315360000",
        "`ttl` must be above zero and at most ten years of 365 days",
    ),
    (
        "in the settings or the request",
        "in the settings or the write's options",
    ),
    (
        "or list by prefix alone",
        "or call `list` instead of `list_page`",
    ),
];

pub(super) fn reword(mut error: ApiError) -> ApiError {
    for (http, rust) in PHRASES {
        error.message = error.message.replace(http, rust);
    }
    error.message += match error.code {
        Code::TooLarge => "; split the value across several keys",
        Code::KeyTooLong => "; use a shorter key, such as a hash of this one",
        _ => "",
    };
    error
}

/// If `operation` has lost its quorum, adds the options with which the replicas that are ready
/// would suffice. This is for the stores in this crate and in `ringlab-server`.
pub fn suggest_quorum(
    mut error: ApiError,
    operation: &Operation,
    placement: &Placement,
    is_ready: impl Fn(NodeId) -> bool,
) -> ApiError {
    let replicas = placement.replicas(token(operation.key()));
    let ready = replicas.iter().filter(|&&id| is_ready(id)).count() as u32;
    if error.code != Code::QuorumUnreachable || ready == 0 {
        return error;
    }
    let (quorum, write) = match operation {
        Operation::Read(_, quorum) => (quorum, None),
        Operation::Write(write) => (&write.quorum, Some(write)),
    };
    let mut sizes = placement.sizes;
    (sizes.r, sizes.w) = (quorum.r.unwrap_or(sizes.r), quorum.w.unwrap_or(sizes.w));
    let mut sizes = sizes.limited_to(placement.ring.storage_nodes());
    let lacks_r = sizes.r > ready && write.is_none_or(|write| write.context.is_none());
    let lacks_w = sizes.w > ready && write.is_some();
    (sizes.r, sizes.w) = (sizes.r.min(ready), sizes.w.min(ready));
    if write.is_some_and(|write| write.condition.is_some()) && !sizes.intersect() {
        return error;
    }
    let method = match write {
        None => "read_with",
        Some(write) if write.object.is_some() => "put_with",
        Some(_) => "delete_with",
    };
    let options = match (lacks_r, lacks_w) {
        (false, false) => return error,
        (true, false) => format!(".r({ready})"),
        (false, true) => format!(".w({ready})"),
        (true, true) => format!(".r({ready}).w({ready})"),
    };
    let advice = format!("call `{method}` with `{options}` among its options");
    error.message = if write.is_some() && !lacks_w {
        format!(
            "a write without a context reads the key first, so it needs R replicas as well as W; \
             {advice} ({error})"
        )
    } else {
        format!("{error}; or, to make do with fewer replicas, {advice}")
    };
    error
}
