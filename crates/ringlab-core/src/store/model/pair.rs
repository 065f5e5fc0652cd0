//! Keys and values: byte strings with size limits.

use std::fmt;
use std::num::NonZeroU64;
use std::sync::Arc;

use crate::keyspace::{KEY_BYTES_MAX, KeyError};
use crate::ring::hash::{Token, token};

pub use crate::limits::VALUE_BYTES_MAX;

/// A key of 1 byte to 64 KiB. Cheap to clone.
///
/// Keys compare by token first, so a sorted map of keys is in ring order.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::model::pair::Key;
/// let key = Key::new(b"left-pad")?;
/// assert_eq!(key.token(), ringlab::ring::hash::token(b"left-pad"));
/// assert!(Key::new(b"").is_err());
/// # Ok::<(), ringlab::keyspace::KeyError>(())
/// ```
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    token: Token,
    bytes: Arc<[u8]>,
}

impl Key {
    /// Creates a key by copying and hashing `bytes`. O(length).
    ///
    /// # Errors
    ///
    /// Returns [`KeyError::Empty`] if `bytes` is empty, or [`KeyError::TooLong`] if it exceeds
    /// [`KEY_BYTES_MAX`].
    pub fn new(bytes: &[u8]) -> Result<Self, KeyError> {
        if bytes.is_empty() {
            return Err(KeyError::Empty);
        }
        if bytes.len() > KEY_BYTES_MAX {
            return Err(KeyError::TooLong {
                bytes: bytes.len() as u64,
            });
        }
        Ok(Self {
            token: token(bytes),
            bytes: bytes.into(),
        })
    }

    /// Returns a range bound that sorts before every key at `token`. It is not a valid key.
    pub(crate) fn lowest_at(token: Token) -> Self {
        Self {
            token,
            bytes: Arc::default(),
        }
    }

    /// Returns the key's position on the ring.
    #[must_use]
    pub const fn token(&self) -> Token {
        self.token
    }

    /// Returns the key's bytes.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", String::from_utf8_lossy(&self.bytes))
    }
}

/// A value of up to 1 MiB, possibly empty, with an optional deadline. Cheap to clone.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Value {
    bytes: Arc<[u8]>,
    expires_at: Option<NonZeroU64>,
}

impl Value {
    /// Creates a value by copying `bytes`. O(length).
    ///
    /// # Errors
    ///
    /// Returns [`ValueTooLong`] if `bytes` exceeds [`VALUE_BYTES_MAX`].
    pub fn new(bytes: &[u8]) -> Result<Self, ValueTooLong> {
        Self::check_length(bytes.len())?;
        Ok(Self {
            bytes: bytes.into(),
            expires_at: None,
        })
    }

    /// Like [`Self::new`] with the concatenation of `parts`, which it copies only once.
    pub(crate) fn from_parts(parts: &[&[u8]]) -> Result<Self, ValueTooLong> {
        let length = parts.iter().map(|part| part.len()).sum();
        Self::check_length(length)?;
        let mut bytes = Arc::from_iter(std::iter::repeat_n(0, length));
        let mut rest = Arc::get_mut(&mut bytes).expect("the bytes are not shared yet");
        for part in parts {
            let (filled, after) = rest.split_at_mut(part.len());
            filled.copy_from_slice(part);
            rest = after;
        }
        Ok(Self {
            bytes,
            expires_at: None,
        })
    }

    const fn check_length(length: usize) -> Result<(), ValueTooLong> {
        if length > VALUE_BYTES_MAX {
            return Err(ValueTooLong {
                bytes: length as u64,
            });
        }
        Ok(())
    }

    /// Sets the deadline, in milliseconds since the Unix epoch, from which reads treat the value as
    /// deleted. See also [`Request::with_ttl`](crate::store::Request::with_ttl).
    #[must_use]
    pub fn expiring_at(mut self, unix_millis: u64) -> Self {
        self.expires_at = NonZeroU64::new(unix_millis.max(1));
        self
    }

    /// Returns the deadline, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn expires_at(&self) -> Option<u64> {
        self.expires_at.map(NonZeroU64::get)
    }

    /// Returns the value's bytes.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", String::from_utf8_lossy(&self.bytes))?;
        self.expires_at
            .map_or(Ok(()), |deadline| write!(f, " until {deadline}"))
    }
}

/// The error for a value that exceeds [`VALUE_BYTES_MAX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the value has {bytes} bytes; the limit is {VALUE_BYTES_MAX}")]
pub struct ValueTooLong {
    /// Length of the rejected value.
    pub bytes: u64,
}

#[cfg(test)]
mod tests;
