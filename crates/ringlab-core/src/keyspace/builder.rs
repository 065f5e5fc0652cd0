//! Collects unsorted keys and merges duplicates.

mod slots;
#[cfg(test)]
mod tests;

pub(super) use self::slots::Slot;

use self::slots::{Probe, Slots};
use super::arena::{ARENA_BYTES_MAX, Arena};
use super::column::Column;
use super::load::{KEY_BYTES_MAX, KeyError, LOAD_MAX, Load};
use super::{Keyspace, Sorting};
use crate::ring::hash::{Token, token};

/// Builds a [`Keyspace`] from keys in any order.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::keyspace::{KeyError, KeyspaceBuilder};
///
/// let mut builder = KeyspaceBuilder::new(1_000_000);
/// for key in ["left-pad", "is-odd", "left-pad"] {
///     builder.push(key.as_bytes(), 1, None)?;
/// }
/// assert_eq!((builder.pushed(), builder.keys()), (3, 2));
/// assert_eq!(builder.finish().total().requests, 3);
/// # Ok::<(), KeyError>(())
/// ```
pub struct KeyspaceBuilder {
    limit_keys: u64,
    pushed: u64,
    total: Load,
    slots: Slots,
    columns: Columns,
}

/// Per-key data, in order of first appearance.
pub(super) struct Columns {
    pub(super) tokens: Column<Token>,
    pub(super) offsets: Column<u32>,
    pub(super) requests: Column<u64>,
    /// The sum of the key's explicit sizes, or [`NO_SIZE`] if it had none.
    pub(super) bytes: Column<u64>,
    pub(super) keys: Arena,
}

/// Marks a key with no explicit size. It exceeds [`LOAD_MAX`], so no real sum can equal it.
pub(super) const NO_SIZE: u64 = u64::MAX;

impl KeyspaceBuilder {
    /// Creates a builder that accepts up to `limit_keys` distinct keys, capped at 2^32 - 2. O(1).
    #[must_use]
    pub fn new(limit_keys: u64) -> Self {
        Self {
            // Exclude the largest row number, whose slot could be mistaken for a free one.
            limit_keys: limit_keys.min(u64::from(u32::MAX - 1)),
            pushed: 0,
            total: Load::default(),
            slots: Slots::new(),
            columns: Columns::new(),
        }
    }

    /// Adds a row in amortised O(1).
    ///
    /// Requests and sizes of duplicate keys are summed. If a key is never given a size, its size is
    /// the length of the key plus that of its [value](Keyspace::value).
    ///
    /// # Errors
    ///
    /// The builder is unchanged on error.
    ///
    /// - [`KeyError::Empty`] or [`KeyError::TooLong`] if the key is invalid.
    /// - [`KeyError::TooMany`] or [`KeyError::TooManyBytes`] if there is no room for a new key.
    /// - [`KeyError::TooMuchLoad`] if total requests or bytes would exceed [`LOAD_MAX`].
    pub fn push(&mut self, key: &[u8], requests: u64, bytes: Option<u64>) -> Result<(), KeyError> {
        if key.is_empty() {
            return Err(KeyError::Empty);
        }
        if key.len() > KEY_BYTES_MAX {
            return Err(KeyError::TooLong {
                bytes: key.len() as u64,
            });
        }
        let mut total = Load {
            keys: self.total.keys,
            requests: checked_load(self.total.requests, requests)?,
            bytes: checked_load(self.total.bytes, bytes.unwrap_or(0))?,
        };
        let token = token(key);
        match self
            .slots
            .find(token, |row| self.columns.row_has_key(row, token, key))
        {
            Probe::Taken(row) => self.columns.add(row, requests, bytes),
            Probe::Free(slot) => {
                let row = self.next_row()?;
                self.columns.push(token, key, requests, bytes)?;
                self.slots.occupy(slot, token, row);
                total.keys += 1;
            }
        }
        self.total = total;
        self.pushed += 1;
        Ok(())
    }

    /// Returns the number of rows accepted, including duplicates. O(1).
    #[must_use]
    pub const fn pushed(&self) -> u64 {
        self.pushed
    }

    /// Returns the number of distinct keys. O(1).
    #[must_use]
    pub const fn keys(&self) -> u64 {
        self.total.keys
    }

    /// Starts an incremental sort, so the caller can do other work between steps. This call is
    /// O(1), and the steps total O(keys log keys).
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::keyspace::KeyspaceBuilder;
    /// let mut builder = KeyspaceBuilder::new(10);
    /// builder.push(b"left-pad", 1, None)?;
    /// let mut sorting = builder.sort();
    /// let keyspace = loop {
    ///     let (done, total) = sorting.progress();
    ///     assert!(done < total);
    ///     if let Some(keyspace) = sorting.step() {
    ///         break keyspace;
    ///     }
    /// };
    /// assert_eq!(keyspace.len(), 1);
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    #[doc(hidden)]
    pub fn sort(self) -> Sorting {
        Sorting::new(self.slots.into_buffer(), self.columns, self.total.keys)
    }

    /// Sorts the keys and returns the keyspace. O(keys log keys).
    #[must_use]
    pub fn finish(self) -> Keyspace {
        let mut sorting = self.sort();
        loop {
            if let Some(keyspace) = sorting.step() {
                return keyspace;
            }
        }
    }

    fn next_row(&self) -> Result<u32, KeyError> {
        if self.total.keys >= self.limit_keys {
            return Err(KeyError::TooMany {
                limit: self.limit_keys,
            });
        }
        Ok(u32::try_from(self.total.keys).expect("the limit is below 2^32"))
    }
}

impl Columns {
    const fn new() -> Self {
        Self {
            tokens: Column::new(),
            offsets: Column::new(),
            requests: Column::new(),
            bytes: Column::new(),
            keys: Arena::new(),
        }
    }

    fn row_has_key(&self, row: u32, token: Token, key: &[u8]) -> bool {
        self.tokens.get(row) == token && self.key(row) == key
    }

    pub(super) fn key(&self, row: u32) -> &[u8] {
        self.keys.get(self.offsets.get(row))
    }

    fn add(&mut self, row: u32, requests: u64, bytes: Option<u64>) {
        *self.requests.get_mut(row) += requests;
        if let Some(bytes) = bytes {
            let sum = self.bytes.get_mut(row);
            *sum = if *sum == NO_SIZE { bytes } else { *sum + bytes };
        }
    }

    fn push(
        &mut self,
        token: Token,
        key: &[u8],
        requests: u64,
        bytes: Option<u64>,
    ) -> Result<(), KeyError> {
        let offset = self.keys.push(key).ok_or(KeyError::TooManyBytes {
            limit: ARENA_BYTES_MAX,
        })?;
        self.tokens.push(token);
        self.offsets.push(offset);
        self.requests.push(requests);
        self.bytes.push(bytes.unwrap_or(NO_SIZE));
        Ok(())
    }
}

fn checked_load(total: u64, amount: u64) -> Result<u64, KeyError> {
    match total.checked_add(amount) {
        Some(sum) if sum <= LOAD_MAX => Ok(sum),
        _ => Err(KeyError::TooMuchLoad { limit: LOAD_MAX }),
    }
}
