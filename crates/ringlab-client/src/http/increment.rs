//! Adds to counters, and moves deadlines.

use super::{Client, Method, Quorum, encode_key, unsupported_if_unknown};
use crate::{ApiError, Count, IncrementRequest, TouchRequest, Touched};

/// The options of [`Client::increment`].
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct IncrementOptions {
    /// The seconds after which a new counter expires. An existing one keeps its deadline.
    pub ttl: Option<u64>,
    /// The replicas to wait for.
    pub quorum: Quorum,
}

impl Client {
    /// Atomically adds `by` to a decimal integer, and returns the sum. A missing key counts as 0.
    ///
    /// # Errors
    ///
    /// Fails if the value is no integer, the sum is beyond ±(2^53 − 1), or the store has no
    /// conditional writes. The increment is never repeated: if [`ApiError::may_be_stored`] is set,
    /// repeating it may count it twice.
    pub fn increment(
        &self,
        key: impl AsRef<[u8]>,
        by: i64,
        options: &IncrementOptions,
    ) -> Result<i64, ApiError> {
        Ok(self.increment_with_expiry(key, by, options)?.value)
    }

    /// Like [`Self::increment`], but also returns the counter's deadline.
    ///
    /// # Errors
    ///
    /// Fails in the same cases.
    pub fn increment_with_expiry(
        &self,
        key: impl AsRef<[u8]>,
        by: i64,
        options: &IncrementOptions,
    ) -> Result<Count, ApiError> {
        let request = self.request(Method::POST, "/v1/increment");
        let request = request.quorum(options.quorum).json(&IncrementRequest {
            key: encode_key(key.as_ref()),
            by: Some(by),
            ttl: options.ttl,
        });
        request.fetch().map_err(unsupported_if_unknown)
    }

    /// Makes a value expire `ttl` seconds from now, without sending it. A missing key stays missing.
    ///
    /// # Errors
    ///
    /// Fails if the key has siblings, or the store has no conditional writes.
    pub fn touch(
        &self,
        key: impl AsRef<[u8]>,
        ttl: u64,
        quorum: Quorum,
    ) -> Result<Touched, ApiError> {
        let key = encode_key(key.as_ref());
        let request = self.request(Method::POST, "/v1/touch").quorum(quorum);
        let request = request.json(&TouchRequest { key, ttl });
        request.fetch().map_err(unsupported_if_unknown)
    }
}
