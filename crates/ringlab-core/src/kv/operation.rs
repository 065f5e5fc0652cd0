//! A call on one key as a value, and its result.

use std::time::{Duration, SystemTime};

use super::{
    Bytes, Code, Count, Error, IncrementOptions, ReadOptions, Result, TouchOptions, Versions,
    WriteOptions, Written,
};
use crate::limits;

/// What a [batch](super::Store::batch) consists of, and what a store [executes](super::Store::execute).
#[derive(Clone, Debug)]
pub enum Operation {
    /// Gives [`Outcome::Read`].
    Get {
        /// The key.
        key: Bytes,
        /// The options.
        options: ReadOptions,
    },
    /// Gives [`Outcome::Written`].
    Put {
        /// The key.
        key: Bytes,
        /// The value to store.
        value: Bytes,
        /// The options.
        options: WriteOptions,
    },
    /// Gives [`Outcome::Written`].
    Delete {
        /// The key.
        key: Bytes,
        /// The options.
        options: WriteOptions,
    },
    /// Gives [`Outcome::Counted`].
    Increment {
        /// The counter's key.
        key: Bytes,
        /// The amount to add.
        by: i64,
        /// The options.
        options: IncrementOptions,
    },
    /// Gives [`Outcome::Touched`].
    Touch {
        /// The key.
        key: Bytes,
        /// The value's new lifetime.
        ttl: Duration,
        /// The options.
        options: TouchOptions,
    },
}

/// The result of an [`Operation`] that has succeeded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// What a get has found.
    Read(Versions),
    /// The result of a put or a delete.
    Written(Written),
    /// The result of an increment.
    Counted(Count),
    /// The deadline that a touch has set, or `None` if the key is missing.
    Touched(Option<SystemTime>),
}

impl Operation {
    /// Reads a key.
    pub fn get(key: impl AsRef<[u8]>) -> Self {
        Self::Get {
            key: copy(key),
            options: ReadOptions::new(),
        }
    }

    /// Stores a value in place of whatever the key holds.
    pub fn put(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Self {
        Self::put_with(key, value, WriteOptions::new())
    }

    /// Like [`Self::put`], with an expiry, a condition or a context.
    pub fn put_with(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>, options: WriteOptions) -> Self {
        Self::Put {
            key: copy(key),
            value: copy(value),
            options,
        }
    }

    /// Deletes a key.
    pub fn delete(key: impl AsRef<[u8]>) -> Self {
        Self::delete_with(key, WriteOptions::new())
    }

    /// Like [`Self::delete`], with a condition or a context.
    pub fn delete_with(key: impl AsRef<[u8]>, options: WriteOptions) -> Self {
        let key = copy(key);
        Self::Delete { key, options }
    }

    /// Returns the key.
    #[must_use]
    pub const fn key(&self) -> &Bytes {
        match self {
            Self::Get { key, .. }
            | Self::Put { key, .. }
            | Self::Delete { key, .. }
            | Self::Increment { key, .. }
            | Self::Touch { key, .. } => key,
        }
    }

    /// Returns whether the operation can change its key.
    #[must_use]
    pub const fn is_write(&self) -> bool {
        !matches!(self, Self::Get { .. })
    }

    /// Checks the sizes of the key and the value.
    ///
    /// # Errors
    ///
    /// Fails if one is beyond its [limit](super).
    pub fn check(&self) -> Result<()> {
        limits::check_key(self.key())?;
        if let Self::Put { value, .. } = self {
            limits::check_value(value)?;
        }
        Ok(())
    }
}

impl Outcome {
    /// Returns the result of a get.
    ///
    /// # Errors
    ///
    /// Fails if this is the outcome of another operation.
    pub fn into_versions(self) -> Result<Versions> {
        match self {
            Self::Read(versions) => Ok(versions),
            _ => Err(mismatch("a get")),
        }
    }

    /// Returns the result of a put or a delete.
    ///
    /// # Errors
    ///
    /// Fails if this is the outcome of another operation.
    pub fn into_written(self) -> Result<Written> {
        match self {
            Self::Written(written) => Ok(written),
            _ => Err(mismatch("a put or a delete").with_may_be_stored(true)),
        }
    }

    /// Returns the result of an increment.
    ///
    /// # Errors
    ///
    /// Fails if this is the outcome of another operation.
    pub fn into_count(self) -> Result<Count> {
        match self {
            Self::Counted(count) => Ok(count),
            _ => Err(mismatch("an increment").with_may_be_stored(true)),
        }
    }

    /// Returns the result of a touch.
    ///
    /// # Errors
    ///
    /// Fails if this is the outcome of another operation.
    pub fn into_deadline(self) -> Result<Option<SystemTime>> {
        match self {
            Self::Touched(deadline) => Ok(deadline),
            _ => Err(mismatch("a touch").with_may_be_stored(true)),
        }
    }
}

pub(super) fn copy(bytes: impl AsRef<[u8]>) -> Bytes {
    Bytes::copy_from_slice(bytes.as_ref())
}

fn mismatch(expected: &str) -> Error {
    let message = ["the outcome is not that of ", expected].concat();
    Error::new(Code::Internal, message)
}
