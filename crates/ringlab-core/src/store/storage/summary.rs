//! What the index of keys says about each record, so that a listing need not read the record.

use crate::codec::{Malformed, Reader};
use crate::store::model::version::Siblings;

/// Enough of a record to tell whether replicas agree on it, and usually whether a reader sees a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Summary {
    /// See [`Siblings::digest`]. It is 0 for a record without a value.
    digest: u64,
    /// When the record's only value expires, in Unix milliseconds, or one of the constants below.
    deadline: u64,
}

/// The deadline of a record without a value. No value has it.
const NO_VALUE: u64 = 0;
/// The deadline of a record whose versions must be read, because one can end or hide another.
const UNKNOWN: u64 = u64::MAX - 1;
const NEVER: u64 = u64::MAX;

impl Summary {
    const DELETED: Self = Self {
        digest: 0,
        deadline: NO_VALUE,
    };

    pub(crate) fn of(record: &Siblings) -> Self {
        let Some(value) = record.values().next() else {
            return Self::DELETED;
        };
        let deadline = match record.versions() {
            [_] => value.expires_at().unwrap_or(NEVER),
            _ => UNKNOWN,
        };
        let digest = record.digest();
        Self { digest, deadline }
    }

    /// Summarizes a table's entry, which is empty for a deletion marker.
    pub(super) fn of_encoded(entry: &[u8]) -> Self {
        match Siblings::decode(entry) {
            Ok(record) => Self::of(&record),
            Err(_) if entry.is_empty() => Self::DELETED,
            // A listing then reads the record, and reports that it is malformed.
            Err(_) => Self {
                digest: 0,
                deadline: UNKNOWN,
            },
        }
    }

    /// Returns whether the record has a value, which may have expired.
    pub(crate) const fn has_value(self) -> bool {
        self.deadline != NO_VALUE
    }

    /// Returns the time from which a reader sees no value, unless only the record can tell that.
    pub(crate) fn deadline(self) -> Option<u64> {
        (self.deadline != UNKNOWN).then_some(self.deadline)
    }

    /// Returns how many 64-bit words the encoding has: none without a value, and else the digest and
    /// any deadline.
    pub(super) const fn words(self) -> usize {
        match self.deadline {
            NO_VALUE => 0,
            NEVER => 1,
            _ => 2,
        }
    }

    pub(super) fn encode(self, out: &mut Vec<u8>) {
        for word in &[self.digest, self.deadline][..self.words()] {
            out.extend_from_slice(&word.to_le_bytes());
        }
    }

    /// Decodes all of `bytes`.
    #[inline]
    pub(super) fn decode(bytes: &[u8]) -> Result<Self, Malformed> {
        if bytes.is_empty() {
            return Ok(Self::DELETED);
        }
        let mut reader = Reader::new(bytes);
        let digest = reader.fixed_u64()?;
        let deadline = match reader.rest() {
            [] => NEVER,
            _ => reader.fixed_u64()?,
        };
        reader.end()?;
        Ok(Self { digest, deadline })
    }
}
