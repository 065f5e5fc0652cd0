//! A long poll on some keys.

use std::time::Duration;

use ringlab_core::kv::{Outcome, Result, Versions};

use super::batch::outcome;
use super::text::encode_key;
use super::{Exchange, Request};
use crate::{KeyChange, KeyChanges, WatchRequest, WatchedKey};

/// The keys that have changed or cannot be read, by their positions in the request.
pub type Changes = Vec<(usize, Result<Versions>)>;

/// Names a key, and the [state](Versions::state) in which it was last seen.
#[must_use]
pub fn watched(key: &[u8], after: Option<&str>) -> WatchedKey {
    WatchedKey {
        key: encode_key(key),
        after: after.map(str::to_owned),
    }
}

/// Waits until one of `keys` has changed, for at most `wait`.
#[must_use]
pub fn watch(keys: Vec<WatchedKey>, wait: Duration) -> Exchange<Changes> {
    let count = keys.len();
    let body = WatchRequest {
        keys,
        wait_ms: Some(wait.as_millis() as u64),
        confirm: false,
    };
    Exchange::new(Request::json("/v1/watch", &body, false), move |response| {
        let change = |KeyChange { index, result }| {
            let state = outcome(result, false)?.and_then(Outcome::into_versions);
            (index < count).then_some((index, state))
        };
        let KeyChanges { changes } = response.json(200)?;
        changes
            .into_iter()
            .map(change)
            .collect::<Option<_>>()
            .map(Ok)
    })
}

/// Reads a state that a quorum has.
pub(super) fn confirmed(key: &[u8]) -> Exchange<Outcome> {
    let body = WatchRequest {
        keys: vec![watched(key, None)],
        wait_ms: Some(0),
        confirm: true,
    };
    Exchange::new(Request::json("/v1/watch", &body, false), |response| {
        outcome(
            response.json::<KeyChanges>(200)?.changes.pop()?.result,
            false,
        )
    })
}
