//! Follows the changes of a key.

use std::thread;
use std::time::Duration;

use super::{Client, Method, Versions, encode_key, unsupported_if_unknown};
use crate::{ApiError, KeyChanges, WatchRequest, WatchedKey};

/// How long the server holds one request. Some proxies end a request after 15 seconds.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// The pause before the request that follows a failure.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// What stands for the entity tag of a key without a value.
const MISSING: &str = "none";

/// The iterator of [`Client::watch`]. It never ends, and may be resumed after an error.
#[must_use]
pub struct Watch<'a> {
    client: &'a Client,
    watched: WatchedKey,
    has_failed: bool,
}

impl Client {
    /// Returns a key's current state, and then its latest state after each change, deletion or expiry.
    /// It may skip intermediate states, but never returns an older one or misses the last.
    ///
    /// ```no_run
    /// # fn example(client: &ringlab_client::http::Client) -> Result<(), ringlab_client::ApiError> {
    /// for state in client.watch("config") {
    ///     match state {
    ///         Err(error) if error.is_transient() => eprintln!("reconnecting: {error}"),
    ///         state => println!("{:?}", state?.values),
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn watch(&self, key: impl AsRef<[u8]>) -> Watch<'_> {
        Watch {
            client: self,
            watched: WatchedKey {
                key: encode_key(key.as_ref()),
                after: None,
            },
            has_failed: false,
        }
    }
}

impl Watch<'_> {
    /// Returns `None` if the key did not change during one request.
    fn poll(&mut self) -> Result<Option<Versions>, ApiError> {
        let wait = WAIT_MAX.min(self.client.timeout / 2);
        let request = self.client.request(Method::POST, "/v1/watch").read_only();
        let request = request.json(&WatchRequest {
            confirm: false,
            keys: vec![self.watched.clone()],
            wait_ms: Some(wait.as_millis() as u64),
        });
        let mut response: KeyChanges = request.fetch().map_err(unsupported_if_unknown)?;
        let Some(change) = response.changes.pop() else {
            return Ok(None);
        };
        let versions = Versions::from_result(change.result)?;
        self.watched.after = Some(versions.etag.as_deref().unwrap_or(MISSING).to_owned());
        Ok(Some(versions))
    }
}

impl Iterator for Watch<'_> {
    type Item = Result<Versions, ApiError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            thread::sleep(RETRY_PAUSE);
        }
        loop {
            if let Some(state) = self.poll().transpose() {
                self.has_failed = state.is_err();
                return Some(state);
            }
        }
    }
}
