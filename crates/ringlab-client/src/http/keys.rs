//! The operations on single keys.

use std::time::{Duration, SystemTime};

use ringlab_core::kv::{
    Bytes, Count, IncrementOptions, Operation, Outcome, ReadOptions, Result, TouchOptions,
    Versions, WriteOptions, Written,
};

use super::Client;
use crate::exchange;

/// # Keys
///
/// These methods block, and are otherwise those of [`Store`](crate::kv::Store).
///
/// # Errors
///
/// Each fails if the server refuses the request or does not answer. None repeats a request: check
/// [`may_be_stored`](crate::kv::Error::may_be_stored) before you repeat a write.
#[allow(clippy::missing_errors_doc, reason = "all fail alike")]
impl Client {
    /// Returns a key's value, or `None` if it is missing. Fails if it has siblings.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<Bytes>> {
        self.read(key)?.value()
    }

    /// Returns all of a key's values, with their context and ETag.
    pub fn read(&self, key: impl AsRef<[u8]>) -> Result<Versions> {
        self.read_with(key, ReadOptions::new())
    }

    /// Like [`Self::read`], with another R.
    pub fn read_with(&self, key: impl AsRef<[u8]>, options: ReadOptions) -> Result<Versions> {
        let key = Bytes::copy_from_slice(key.as_ref());
        self.execute(&Operation::Get { key, options })?
            .into_versions()
    }

    /// Stores a value in place of whatever the key holds.
    pub fn put(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<Written> {
        self.put_with(key, value, WriteOptions::new())
    }

    /// Like [`Self::put`], with an expiry, a condition, a context or other options.
    pub fn put_with(
        &self,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
        options: WriteOptions,
    ) -> Result<Written> {
        self.execute(&Operation::put_with(key, value, options))?
            .into_written()
    }

    /// Deletes a key. It is no error if the key is missing.
    pub fn delete(&self, key: impl AsRef<[u8]>) -> Result<Written> {
        self.delete_with(key, WriteOptions::new())
    }

    /// Like [`Self::delete`], with a condition, a context or other quorums.
    pub fn delete_with(&self, key: impl AsRef<[u8]>, options: WriteOptions) -> Result<Written> {
        self.execute(&Operation::delete_with(key, options))?
            .into_written()
    }

    /// Atomically adds `by` to a decimal integer, and returns the sum. A missing key counts as 0.
    pub fn increment(&self, key: impl AsRef<[u8]>, by: i64) -> Result<i64> {
        Ok(self.increment_with(key, by, IncrementOptions::new())?.value)
    }

    /// Like [`Self::increment`], but can make a new counter expire, and also returns the deadline.
    pub fn increment_with(
        &self,
        key: impl AsRef<[u8]>,
        by: i64,
        options: IncrementOptions,
    ) -> Result<Count> {
        let key = Bytes::copy_from_slice(key.as_ref());
        self.execute(&Operation::Increment { key, by, options })?
            .into_count()
    }

    /// Makes a key's value expire after `ttl`. Returns the new deadline, or `None` if the key is missing.
    pub fn touch(&self, key: impl AsRef<[u8]>, ttl: Duration) -> Result<Option<SystemTime>> {
        self.touch_with(key, ttl, TouchOptions::new())
    }

    /// Like [`Self::touch`], with other quorums.
    pub fn touch_with(
        &self,
        key: impl AsRef<[u8]>,
        ttl: Duration,
        options: TouchOptions,
    ) -> Result<Option<SystemTime>> {
        let key = Bytes::copy_from_slice(key.as_ref());
        self.execute(&Operation::Touch { key, ttl, options })?
            .into_deadline()
    }

    fn execute(&self, operation: &Operation) -> Result<Outcome> {
        operation.check()?;
        self.exchange(&exchange::operation(operation))
    }
}
