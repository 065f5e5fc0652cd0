//! Refuses a request that arrives twice with the same `Ringlab-Request-Id`.
//!
//! When a reused connection breaks, a browser or a proxy may send a request again without telling the
//! application. An increment would then count twice, and a conditional write that was stored the first
//! time would answer 412, as if it had not been.
//!
//! Each process remembers the ids that it has seen. A load balancer may give a browser's second copy to
//! another process, so gateways also share the ids of browsers through Valkey.

use std::collections::HashSet;
use std::hash::{BuildHasher, RandomState};
use std::sync::{Mutex, PoisonError};

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use ringlab_db::internal::store::Store;

use crate::http_error::{ApiError, ApiResult, Code};

const REQUEST_ID: HeaderName = HeaderName::from_static("ringlab-request-id");
const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");
/// The number of latest ids that are always remembered. Up to twice as many are.
const REMEMBERED_MIN: usize = 100_000;

#[derive(Default)]
pub(super) struct RecentRequests {
    hasher: RandomState,
    ids: Mutex<Generations>,
}

/// Hashes of ids. When `current` is full, it replaces `previous`.
#[derive(Default)]
struct Generations {
    current: HashSet<u64>,
    previous: HashSet<u64>,
}

impl RecentRequests {
    /// Records the request's id, if it has one. Fails if that has been seen before.
    pub(super) fn check(&self, headers: &HeaderMap) -> ApiResult<()> {
        let Some(id) = headers.get(REQUEST_ID) else {
            return Ok(());
        };
        let id = self.hasher.hash_one(id);
        let mut ids = self.ids.lock().unwrap_or_else(PoisonError::into_inner);
        if ids.current.len() >= REMEMBERED_MIN {
            ids.previous = std::mem::take(&mut ids.current);
        }
        if !ids.previous.contains(&id) && ids.current.insert(id) {
            return Ok(());
        }
        Err(duplicate())
    }
}

/// Returns the id of a write that a browser has sent. Other clients never resend a write by themselves,
/// so theirs are spared the cost of [`check_other_processes`].
pub(super) fn id_from_browser(request: &Request) -> Option<HeaderValue> {
    let headers = request.headers();
    let id = headers.get(REQUEST_ID)?;
    let is_from_browser = headers.contains_key(header::ORIGIN) || headers.contains_key(FETCH_SITE);
    is_from_browser.then(|| id.clone())
}

/// Fails if another gateway has seen the id.
pub(super) async fn check_other_processes(store: &Store, id: HeaderValue) -> ApiResult<()> {
    match store {
        Store::Valkey(gateway) if !gateway.claim_request(id.as_bytes()).await? => Err(duplicate()),
        _ => Ok(()),
    }
}

fn duplicate() -> ApiError {
    let message = "a request with this Ringlab-Request-Id has already arrived, and may have been \
                   stored; repeat the write with a new id if storing it twice is harmless";
    Code::Conflict.error(message).uncertain_if(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn remembers_only_the_latest_ids() {
        let requests = RecentRequests::default();
        let check = |id: usize| requests.check(&HeaderMap::from_iter([(REQUEST_ID, id.into())]));
        let last = 2 * REMEMBERED_MIN;
        assert!((0..=last).all(|id| check(id).is_ok()));
        assert!(check(last - REMEMBERED_MIN).unwrap_err().may_be_stored);
        assert!(check(0).is_ok());
    }
}
