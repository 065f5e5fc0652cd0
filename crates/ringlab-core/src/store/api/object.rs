//! Values as clients see them, and their stored form, which is an [`envelope`].

use std::collections::BTreeMap;

use bytes::Bytes;

use super::{ApiError, ApiResult, Code, Remedy};
use crate::store::model::envelope;
use crate::store::model::pair::{VALUE_BYTES_MAX, Value};
use crate::store::protocol::Refusal;

/// The end of the year 9999, in Unix milliseconds. A later deadline is probably in another unit.
const DEADLINE_MAX: u64 = 253_402_300_799_999;
/// Roughly the size of a sibling's field names, punctuation and deadline in JSON.
const SIBLING_SYNTAX_BYTES: usize = 64;

/// A value with its content type and deadline.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Object {
    /// Empty if the writer gave none.
    pub content_type: String,
    /// The value.
    pub bytes: Bytes,
    /// The deadline in Unix milliseconds. A write's may have passed already: it then replaces the
    /// key's values like any other write, but is never read.
    pub expires_at: Option<u64>,
}

/// Lets [`Bytes`] share a value's allocation.
struct Shared(Value);

impl AsRef<[u8]> for Shared {
    fn as_ref(&self) -> &[u8] {
        self.0.bytes()
    }
}

impl Object {
    /// Creates an object from a client's input.
    ///
    /// # Errors
    ///
    /// Fails if the content type or the deadline is invalid.
    pub fn new(content_type: String, bytes: Bytes, expires_at: Option<u64>) -> ApiResult<Self> {
        if expires_at > Some(DEADLINE_MAX) {
            let error = ApiError::bad_request("the deadline is after the year 9999");
            return Err(error.advise(Remedy::LimitDeadline));
        }
        let object = Self {
            content_type,
            bytes,
            expires_at,
        };
        if !object.has_printable_type() {
            return Err(ApiError::bad_request(
                "the content type must be printable ASCII",
            ));
        }
        Ok(object)
    }

    /// Decodes a stored value.
    ///
    /// # Errors
    ///
    /// Fails if a later release wrote it.
    pub fn decode(stored: Bytes, expires_at: Option<u64>) -> ApiResult<Self> {
        let (content_type, bytes) = envelope::decode(&stored).ok_or_else(|| {
            Code::Internal.error("a stored value has an unknown format; upgrade Ringlab")
        })?;
        Ok(Self {
            content_type: content_type.to_owned(),
            bytes: stored.slice_ref(bytes),
            expires_at,
        })
    }

    /// Decodes the distinct ones among `values`.
    pub(crate) fn decode_all<'a>(values: impl Iterator<Item = &'a Value>) -> ApiResult<Vec<Self>> {
        let mut objects = Vec::new();
        for value in values {
            let stored = Bytes::from_owner(Shared(value.clone()));
            objects.push(Self::decode(stored, value.expires_at())?);
        }
        Ok(Self::distinct(objects))
    }

    /// Returns the value to store.
    ///
    /// # Errors
    ///
    /// Fails if the content type, or the value together with it, is too long.
    pub fn encode(&self) -> ApiResult<Value> {
        let stored = envelope::with_parts(&self.content_type, &self.bytes, Value::from_parts)
            .ok_or_else(|| {
                ApiError::bad_request("the content type exceeds 255 bytes; shorten it")
            })?;
        let value = stored.map_err(|error| Refusal::ValueTooLarge {
            bytes: error.bytes,
            limit: VALUE_BYTES_MAX as u64,
        })?;
        Ok(match self.expires_at {
            Some(deadline) => value.expiring_at(deadline),
            None => value,
        })
    }

    /// Returns the content type that a reader is given.
    #[must_use]
    pub fn content_type_or_default(&self) -> &str {
        envelope::or_default(&self.content_type)
    }

    /// Returns whether the content type can be sent in a header.
    #[must_use]
    pub(crate) fn has_printable_type(&self) -> bool {
        is_printable(&self.content_type)
    }

    /// Returns roughly the size of `objects` as JSON, with their values in base64.
    #[must_use]
    pub fn json_bytes(objects: &[Self]) -> usize {
        let bytes = |object: &Self| {
            SIBLING_SYNTAX_BYTES + object.content_type.len() + object.bytes.len() / 3 * 4
        };
        objects.iter().map(bytes).sum()
    }

    /// Merges values that differ at most in their deadline into one, with the latest deadline. A
    /// repeated write leaves such siblings, and they are no conflict.
    #[must_use]
    pub fn distinct(objects: Vec<Self>) -> Vec<Self> {
        if objects.len() < 2 {
            return objects;
        }
        let mut distinct = Vec::<Self>::new();
        let mut positions = BTreeMap::new();
        for object in objects {
            let value = (
                object.content_type_or_default().to_owned(),
                object.bytes.clone(),
            );
            let position = *positions.entry(value).or_insert(distinct.len());
            match distinct.get_mut(position) {
                Some(kept) => {
                    let deadlines = kept.expires_at.zip(object.expires_at);
                    kept.expires_at = deadlines.map(|(one, other)| one.max(other));
                }
                None => distinct.push(object),
            }
        }
        distinct
    }
}

fn is_printable(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b'\t' | b' '..=b'~'))
}
