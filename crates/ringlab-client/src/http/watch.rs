//! Follows the changes of a key.

use std::thread;
use std::time::Duration;

use ringlab_core::kv::{Result, Versions};

use super::Client;
use crate::{WatchedKey, exchange};

/// How long the server holds one request. Some proxies end a request after 15 seconds.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// The pause before the request that follows a failure.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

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
    /// # fn example(client: &ringlab_client::http::Client) -> ringlab_client::kv::Result<()> {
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
            watched: exchange::watched(key.as_ref(), None),
            has_failed: false,
        }
    }
}

impl Watch<'_> {
    /// Returns `None` if the key did not change during one request.
    fn poll(&mut self) -> Result<Option<Versions>> {
        let wait = WAIT_MAX.min(self.client.timeout / 2);
        let exchange = exchange::watch(vec![self.watched.clone()], wait);
        let Some((_, state)) = self.client.exchange(&exchange)?.pop() else {
            return Ok(None);
        };
        let versions = state?;
        self.watched.after = Some(versions.state().to_owned());
        Ok(Some(versions))
    }
}

impl Iterator for Watch<'_> {
    type Item = Result<Versions>;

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
