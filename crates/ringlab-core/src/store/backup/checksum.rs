//! A record's checksum. It covers the fields rather than the line, so that a backup can be reformatted.

use xxhash_rust::xxh64::Xxh64;

use super::Record;
use crate::store::api::{ApiError, ApiResult};

impl Record<'_> {
    /// Gives the record its checksum.
    #[must_use]
    pub fn with_checksum(mut self) -> Self {
        self.checksum = Some(self.compute_checksum());
        self
    }

    /// Removes the record's checksum.
    #[must_use]
    pub fn without_checksum(mut self) -> Self {
        self.checksum = None;
        self
    }

    /// Returns whether the record has a checksum. Older and hand-written ones have none.
    #[must_use]
    pub const fn has_checksum(&self) -> bool {
        self.checksum.is_some()
    }

    pub(super) fn verify_checksum(&self) -> ApiResult<()> {
        if self
            .checksum
            .as_deref()
            .is_none_or(|checksum| checksum == self.compute_checksum())
        {
            return Ok(());
        }
        Err(ApiError::bad_request(format!(
            "the record of key {:?} does not match its checksum; use an intact copy of the backup, or \
             remove the record's `checksum` field if you have edited it on purpose",
            &self.key[..self.key.floor_char_boundary(200)]
        )))
    }

    /// Hashes the key, and then each sibling's content type, value and deadline. Each is followed by a
    /// newline, which no valid field contains.
    fn compute_checksum(&self) -> String {
        let mut hasher = Xxh64::new(0);
        let mut add = |field: &str| {
            hasher.update(field.as_bytes());
            hasher.update(b"\n");
        };
        add(&self.key);
        for sibling in &self.siblings {
            add(&sibling.content_type);
            add(&sibling.value);
            add(&sibling
                .expires_at_ms
                .map(|at| at.to_string())
                .unwrap_or_default());
        }
        format!("{:016x}", hasher.digest())
    }
}
