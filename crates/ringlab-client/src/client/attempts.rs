//! Where and when a call is tried again: at one address after another, with a pause after each round.

use std::hash::{BuildHasher, RandomState};
use std::mem;
use std::time::Duration;

use ringlab_core::kv::{Code, Error, Result};
use tokio::time::sleep;

use super::sender::Sender;
use crate::exchange::Exchange;
use crate::request_id;

/// The longest pause after the first round. It doubles with each further one.
const BACKOFF_FIRST: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(2);
/// If the server asks for a longer pause than this, the call fails instead of waiting.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(30);

pub(super) struct Attempts<'a> {
    sender: &'a Sender,
    address: usize,
    rounds_left: u32,
    /// The attempts of this round that have failed.
    failures: usize,
    /// The longest pause that they have asked for.
    retry_after: Duration,
    backoff: Duration,
    timeout: Duration,
    first_timeout: Option<Duration>,
    /// A proxy can copy a write, and report only the failure of one copy. So a repeat keeps its id until a
    /// server has answered, and that server then runs at most one of the copies.
    unanswered_id: Option<String>,
}

impl<'a> Attempts<'a> {
    pub(super) fn new(sender: &'a Sender, retries: u32, timeout: Duration) -> Self {
        Self {
            sender,
            address: sender.address(),
            rounds_left: retries,
            failures: 0,
            retry_after: Duration::ZERO,
            backoff: BACKOFF_FIRST,
            timeout,
            first_timeout: None,
            unanswered_id: None,
        }
    }

    pub(super) const fn with_first_timeout(mut self, timeout: Duration) -> Self {
        self.first_timeout = Some(timeout);
        self
    }

    pub(super) const fn address(&self) -> usize {
        self.address
    }

    /// Makes one attempt.
    pub(super) async fn send<T>(&mut self, exchange: &Exchange<T>) -> Result<T> {
        let (transport, request) = (&self.sender.transport, &exchange.request);
        let url = &transport.urls()[self.address];
        let id = request.is_write.then(|| {
            self.unanswered_id
                .take()
                .unwrap_or_else(request_id::generate)
        });
        let timeout = self.first_timeout.take().unwrap_or(self.timeout);
        let response = transport.send(url, request, id.as_deref(), timeout).await;
        exchange.finish(url, response).inspect_err(|error| {
            if matches!(error.code(), Code::Network | Code::BadResponse) {
                self.unanswered_id = id;
            }
        })
    }

    /// Leaves the address at which a transient `failure` has happened. Returns whether to try again, once
    /// it is time for that.
    pub(super) async fn advance(&mut self, failure: &Error, may_repeat: bool) -> bool {
        self.address = self.sender.leave(self.address);
        self.retry_after = self
            .retry_after
            .max(failure.retry_after().unwrap_or_default());
        self.failures += 1;
        if !may_repeat || self.failures < self.sender.transport.urls().len() {
            return may_repeat;
        }
        if self.rounds_left == 0 || self.retry_after > RETRY_AFTER_MAX {
            return false;
        }
        sleep(mem::take(&mut self.retry_after) + jitter(self.backoff)).await;
        (self.rounds_left, self.failures) = (self.rounds_left - 1, 0);
        self.backoff = (2 * self.backoff).min(BACKOFF_MAX);
        true
    }
}

/// Returns a random time of at most `limit`.
pub(super) fn jitter(limit: Duration) -> Duration {
    limit / u32::from(u16::MAX) * u32::from(RandomState::new().hash_one(()) as u16)
}
