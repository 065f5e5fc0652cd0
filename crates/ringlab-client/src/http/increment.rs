//! Adds to counters.

use super::{Client, Method, Quorum, encode_key, read_json, unsupported_if_unknown};
use crate::{ApiError, Count, IncrementRequest};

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
        let request = self.request(Method::POST, "/v1/increment");
        let request = request.quorum(options.quorum).json(&IncrementRequest {
            key: encode_key(key.as_ref()),
            by: Some(by),
            ttl: options.ttl,
        });
        let response = request.send().map_err(unsupported_if_unknown)?;
        let count: Count = read_json(response).map_err(|error| ApiError {
            may_be_stored: true,
            ..error
        })?;
        Ok(count.value)
    }
}
