//! A key's line in a backup, with its values still in base64.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::store::api::{ApiError, ApiResult, Object};
use crate::store::text::{decode_key, decode_value, encode_key, encode_value};

/// A key and its values, as text. A record that was parsed borrows from its line.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Record<'a> {
    /// The key, percent-encoded.
    #[serde(borrow)]
    pub key: Cow<'a, str>,
    #[serde(borrow)]
    pub(super) siblings: Vec<Sibling<'a>>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Sibling<'a> {
    #[serde(borrow, default)]
    pub(super) content_type: Cow<'a, str>,
    /// In base64.
    #[serde(borrow)]
    pub(super) value: Cow<'a, str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) expires_at_ms: Option<u64>,
}

/// What a key holds after an import.
#[derive(Debug)]
pub struct Restored {
    /// The key.
    pub key: Vec<u8>,
    /// The key's distinct values, including those that have expired.
    pub objects: Vec<Object>,
}

impl<'a> Record<'a> {
    pub(super) fn of(key: &[u8], objects: &'a [Object]) -> Self {
        let sibling = |object: &'a Object| Sibling {
            content_type: object.content_type_or_default().into(),
            value: encode_value(&object.bytes).into(),
            expires_at_ms: object.expires_at,
        };
        Self {
            key: encode_key(key).into(),
            siblings: objects.iter().map(sibling).collect(),
        }
    }

    pub(super) fn decode(&self) -> ApiResult<Restored> {
        if self.siblings.is_empty() {
            return Err(ApiError::bad_request("the record has no value"));
        }
        let decode = |sibling: &Sibling<'_>| {
            let bytes = decode_value(&sibling.value)?;
            Object::new(
                sibling.content_type.to_string(),
                bytes,
                sibling.expires_at_ms,
            )
        };
        let objects = self.siblings.iter().map(decode).collect::<ApiResult<_>>()?;
        Ok(Restored {
            key: decode_key(&self.key)?,
            objects: Object::distinct(objects),
        })
    }
}

impl Restored {
    /// Decodes a line that was kept by itself, under its percent-encoded key.
    pub(crate) fn from_line(encoded_key: &str, line: &[u8]) -> ApiResult<Self> {
        match serde_json::from_slice::<Record<'_>>(line) {
            Ok(record) if record.key == encoded_key => record.decode(),
            Ok(_) => Err(ApiError::bad_request("it holds another key")),
            Err(_) => Err(ApiError::bad_request("it is not in the format of a backup")),
        }
    }

    /// Returns whether every value has expired at `unix_millis`.
    #[must_use]
    pub fn has_expired(&self, unix_millis: u64) -> bool {
        let mut deadlines = self.objects.iter().map(|object| object.expires_at);
        deadlines.all(|deadline| deadline.is_some_and(|at| at <= unix_millis))
    }
}
