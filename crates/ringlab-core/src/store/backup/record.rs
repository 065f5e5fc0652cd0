//! A key's line in a backup, with its values still in base64.

use std::borrow::Cow;
use std::fmt;

use serde::de::{IgnoredAny, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::store::api::{ApiError, ApiResult, Code, KEY_BYTES_MAX, Object};
use crate::store::model::envelope;
use crate::store::model::settings::Setting;
use crate::store::text::{decode_key, decode_value, encode_key, encode_value};

const SIBLINGS_MAX: usize = Setting::SiblingsMax.maximum() as usize;
/// Enough for the names, punctuation and numbers of a record, or of one sibling.
const SYNTAX_BYTES: usize = 64;

/// A key and its values, as text. A record that was parsed borrows from its line.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Record<'a> {
    /// The key, percent-encoded.
    #[serde(borrow)]
    pub key: Cow<'a, str>,
    #[serde(borrow, deserialize_with = "bounded_siblings")]
    pub(super) siblings: Vec<Sibling<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) checksum: Option<String>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Sibling<'a> {
    #[serde(borrow, default, skip_serializing_if = "str::is_empty")]
    pub(super) content_type: Cow<'a, str>,
    /// In base64.
    #[serde(borrow)]
    pub(super) value: Cow<'a, str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) expires_at_ms: Option<u64>,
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
            checksum: None,
        }
    }

    /// Checks the limits that hold for every store, and the checksum.
    pub(super) fn check(&self) -> ApiResult<()> {
        if self.siblings.is_empty() {
            return Err(ApiError::bad_request("the record has no value"));
        }
        if self.siblings.len() > SIBLINGS_MAX {
            return Err(Code::TooManySiblings.error(format!(
                "the record has more than {SIBLINGS_MAX} siblings, which no store can hold; shorten it"
            )));
        }
        // An escape takes three bytes.
        if self.key.len() > 3 * KEY_BYTES_MAX {
            return Err(Code::KeyTooLong.error(format!(
                "the key has more than {KEY_BYTES_MAX} bytes; use a shorter one"
            )));
        }
        self.verify_checksum()
    }

    /// Appends the record to `out`, as one line.
    pub fn write_line(&self, out: &mut Vec<u8>) {
        let sibling_bytes =
            |sibling: &Sibling<'_>| sibling.content_type.len() + sibling.value.len() + SYNTAX_BYTES;
        out.reserve(
            self.key.len() + SYNTAX_BYTES + self.siblings.iter().map(sibling_bytes).sum::<usize>(),
        );
        serde_json::to_writer(&mut *out, self).expect("a record has only string keys");
        out.push(b'\n');
    }

    /// Validates and decodes the key.
    pub fn decode_key(&self) -> ApiResult<Vec<u8>> {
        decode_key(&self.key)
    }
}

impl Sibling<'_> {
    /// Returns the size that the limits apply to, which includes the content type.
    pub(super) fn stored_bytes(&self) -> ApiResult<u64> {
        // Only a value's first three bytes affect its envelope. Invalid base64 is reported later.
        let start = self
            .value
            .get(..4)
            .and_then(|start| decode_value(start).ok());
        let start = start.unwrap_or_default();
        let length = |parts: &[&[u8]]| parts.iter().map(|part| part.len()).sum::<usize>();
        let stored = envelope::with_parts(&self.content_type, &start, length).ok_or_else(|| {
            ApiError::bad_request("the content type exceeds 255 bytes; shorten it")
        })?;
        let value_bytes = self.value.trim_end_matches('=').len() as u64 * 3 / 4;
        Ok((stored - start.len()) as u64 + value_bytes)
    }

    pub(super) fn decode(&self) -> ApiResult<Object> {
        let bytes = decode_value(&self.value)?;
        Object::new(self.content_type.to_string(), bytes, self.expires_at_ms)
    }
}

/// Decodes a line that was kept by itself, under its percent-encoded key. Returns its key and values.
pub(crate) fn decode_saved(encoded_key: &str, line: &[u8]) -> ApiResult<(Vec<u8>, Vec<Object>)> {
    let record: Record<'_> = serde_json::from_slice(line)
        .map_err(|_| ApiError::bad_request("it is not in the format of a backup"))?;
    if record.key != encoded_key {
        return Err(ApiError::bad_request("it holds another key"));
    }
    record.check()?;
    let objects = record.siblings.iter().map(Sibling::decode);
    let objects = Object::distinct(objects.collect::<ApiResult<_>>()?);
    Ok((record.decode_key()?, objects))
}

/// Keeps at most one sibling more than [`Record::check`] allows. A line has room for millions.
fn bounded_siblings<'de: 'a, 'a, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<Sibling<'a>>, D::Error> {
    struct Siblings;

    impl<'de> Visitor<'de> for Siblings {
        type Value = Vec<Sibling<'de>>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a list of siblings")
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
            let mut siblings = Vec::new();
            while let Some(sibling) = list.next_element()? {
                siblings.push(sibling);
                if siblings.len() > SIBLINGS_MAX {
                    IgnoredAny.visit_seq(list)?;
                    break;
                }
            }
            Ok(siblings)
        }
    }

    deserializer.deserialize_seq(Siblings)
}
