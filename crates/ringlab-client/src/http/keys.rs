//! Reads, writes and deletes single keys.
//!
//! Proxies normalize paths, and resend a `PUT` or `DELETE` whose response was lost. So a write is a
//! `POST` with its key in the query, and a read has its key in the path only if no proxy changes it.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde::Deserialize;

use super::{Client, Method, Request, Response, StatusCode, failure, read_json};
use crate::{ApiError, Batch, Operation, OperationKind, OperationResult, Sibling};

const CONTEXT: &str = "ringlab-context";
/// Longer keys go in a request's body, because proxies limit the length of a URL.
const URL_KEY_BYTES_MAX: usize = 2000;
const DEFAULT_TYPE: &str = "application/octet-stream";

/// A request's overrides of the cluster's R and W.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Quorum {
    /// Replicas that must answer a read.
    pub r: Option<u32>,
    /// Replicas that must store a write.
    pub w: Option<u32>,
}

impl Quorum {
    /// Uses the cluster's setting for each size that is `None`.
    pub fn new(r: Option<u32>, w: Option<u32>) -> Self {
        Self { r, w }
    }
}

/// The current values of a key, with their causal context and ETag.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Versions {
    /// The key's values. Empty if the key is missing; concurrent writes can leave more than one.
    pub values: Vec<Value>,
    /// The context of a write that replaces exactly these values.
    pub context: String,
    /// The entity tag of all the values, with its quotes. `None` if the key is missing.
    pub etag: Option<String>,
}

/// One value of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Value {
    /// The content.
    pub bytes: Vec<u8>,
    /// `application/octet-stream` if the writer gave none.
    pub content_type: String,
    /// When the value expires, in milliseconds since 1970.
    pub expires_at_ms: Option<u64>,
}

/// What must be true of a key for a write to be stored. If it is not, the write fails with
/// [`ApiError::PRECONDITION_FAILED`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Condition {
    /// The key has this entity tag, which includes its quotes.
    Matches(String),
    /// The key has a value.
    Exists,
    /// The key has no value.
    Absent,
}

/// The options of a put or a delete. By default it replaces whatever the key holds.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct WriteOptions {
    /// The content type of a put.
    pub content_type: Option<String>,
    /// The seconds after which a put's value expires.
    pub ttl: Option<u64>,
    /// Replaces only the values that were read with this context. Others remain as siblings.
    pub context: Option<String>,
    /// Makes the write conditional. The server refuses it together with a context.
    pub condition: Option<Condition>,
    /// The replicas to wait for.
    pub quorum: Quorum,
}

/// What a further write of the key can send. Both are `None` if siblings remain.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Written {
    /// The key's context. The Valkey backend gives none.
    pub context: Option<String>,
    /// The new entity tag, with its quotes. `None` after a delete.
    pub etag: Option<String>,
}

/// The body of a response with status 300.
#[derive(Deserialize)]
struct Siblings {
    siblings: Vec<Sibling>,
}

impl Client {
    /// Reads a key. A missing key is no error.
    ///
    /// # Errors
    ///
    /// Fails if the server refuses the request or does not answer.
    pub fn get(&self, key: impl AsRef<[u8]>, quorum: Quorum) -> Result<Versions, ApiError> {
        let key = non_empty(key.as_ref())?;
        let Some(path) = str::from_utf8(key).ok().filter(|key| is_safe_in_path(key)) else {
            return Versions::from_result(self.run_as_batch(Operation::get(key), quorum)?);
        };
        let request = self.request(Method::GET, &format!("/v1/keys/{path}"));
        let request = request.quorum(quorum);
        let mut response = request.send_unchecked()?;
        // Without a context, a 404 comes from some other server.
        let Some(context) = header(&response, CONTEXT) else {
            return Err(response.into());
        };
        let etag = etag(&response);
        let values = match response.status() {
            StatusCode::OK => vec![read_value(&mut response)?],
            StatusCode::NOT_FOUND => Vec::new(),
            StatusCode::MULTIPLE_CHOICES => decode_all(&read_json::<Siblings>(response)?.siblings)?,
            _ => return Err(response.into()),
        };
        Ok(Versions {
            values,
            context,
            etag,
        })
    }

    /// Stores a value.
    ///
    /// # Errors
    ///
    /// Fails if the server refuses the write or does not answer. The write is never repeated:
    /// check [`ApiError::may_be_stored`] before you repeat it.
    pub fn put(
        &self,
        key: impl AsRef<[u8]>,
        value: impl Into<Vec<u8>>,
        options: &WriteOptions,
    ) -> Result<Written, ApiError> {
        self.write(key.as_ref(), Some(value.into()), options)
    }

    /// Deletes a key. Without a condition, it succeeds even if the key is missing.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::put`].
    pub fn delete(
        &self,
        key: impl AsRef<[u8]>,
        options: &WriteOptions,
    ) -> Result<Written, ApiError> {
        self.write(key.as_ref(), None, options)
    }

    fn write(
        &self,
        key: &[u8],
        value: Option<Vec<u8>>,
        options: &WriteOptions,
    ) -> Result<Written, ApiError> {
        let mut operation = Operation::delete(non_empty(key)?);
        if value.is_some() {
            operation = Operation::put(key, "");
        }
        operation = operation.with(options);
        let body = value.as_deref().unwrap_or_default();
        if let Some(written) = self.post_write(&operation, body, options.quorum)? {
            return Ok(written);
        }
        operation.value = value.map(|value| BASE64_STANDARD.encode(value));
        let result = self.run_as_batch(operation, options.quorum)?;
        Ok(Written {
            context: result.context,
            etag: result.etag,
        })
    }

    /// Sends a write with `body` in place of its value. Returns `None` if only a batch can carry it,
    /// because its key is too long.
    pub(super) fn post_write(
        &self,
        write: &Operation,
        body: &[u8],
        quorum: Quorum,
    ) -> Result<Option<Written>, ApiError> {
        if write.key.len() > URL_KEY_BYTES_MAX {
            return Ok(None);
        }
        let is_put = write.op == OperationKind::Put;
        let content_type = write.content_type.as_deref().unwrap_or(DEFAULT_TYPE);
        let response = self
            .request(Method::POST, "/v1/keys")
            .query("op", Some(if is_put { "put" } else { "delete" }))
            .query("key", Some(&write.key))
            .query("ttl", write.ttl)
            .query("expires_at_ms", write.expires_at_ms)
            .quorum(quorum)
            .header(CONTEXT, write.context.clone())
            .header("if-match", write.if_match.clone())
            .header("if-none-match", write.if_none_match.clone())
            .body(content_type, body.to_vec())
            .send()?;
        Ok(Some(Written {
            context: header(&response, CONTEXT),
            etag: etag(&response),
        }))
    }

    fn run_as_batch(
        &self,
        operation: Operation,
        quorum: Quorum,
    ) -> Result<OperationResult, ApiError> {
        let operations = vec![operation];
        let mut result = self
            .post_batch(&Batch { operations }, quorum)?
            .swap_remove(0);
        result.error.take().map_or(Ok(result), Err)
    }
}

impl Versions {
    pub(super) fn from_result(result: OperationResult) -> Result<Self, ApiError> {
        result.error.map_or(Ok(()), Err)?;
        Self::decode(&result.siblings, result.context, result.etag)
    }

    pub(super) fn decode(
        siblings: &[Sibling],
        context: Option<String>,
        etag: Option<String>,
    ) -> Result<Self, ApiError> {
        Ok(Self {
            values: decode_all(siblings)?,
            context: context.unwrap_or_default(),
            etag,
        })
    }
}

impl Request<'_> {
    pub(super) fn quorum(self, quorum: Quorum) -> Self {
        self.query("r", quorum.r).query("w", quorum.w)
    }
}

impl WriteOptions {
    pub(super) fn if_match(&self) -> Option<String> {
        match self.condition.as_ref()? {
            Condition::Matches(etag) => Some(etag.clone()),
            Condition::Exists => Some("*".to_owned()),
            Condition::Absent => None,
        }
    }

    pub(super) fn if_none_match(&self) -> Option<String> {
        (self.condition == Some(Condition::Absent)).then(|| "*".to_owned())
    }
}

impl TryFrom<&Sibling> for Value {
    type Error = ApiError;

    fn try_from(sibling: &Sibling) -> Result<Self, ApiError> {
        let bytes = BASE64_STANDARD.decode(&sibling.value);
        Ok(Self {
            bytes: bytes.map_err(|error| failure("a value is not base64", error))?,
            content_type: sibling.content_type.clone(),
            expires_at_ms: sibling.expires_at_ms,
        })
    }
}

impl From<&Value> for Sibling {
    fn from(value: &Value) -> Self {
        Self {
            content_type: value.content_type.clone(),
            value: BASE64_STANDARD.encode(&value.bytes),
            expires_at_ms: value.expires_at_ms,
        }
    }
}

fn non_empty(key: &[u8]) -> Result<&[u8], ApiError> {
    if key.is_empty() {
        return Err(ApiError::new(ApiError::FAILED, "the key must not be empty"));
    }
    Ok(key)
}

/// Returns whether a key is a path that needs no escapes, and that normalization leaves as it is.
fn is_safe_in_path(key: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~:@".contains(&byte);
    let is_safe =
        |segment: &str| !matches!(segment, "" | "." | "..") && segment.bytes().all(is_plain);
    key.len() <= URL_KEY_BYTES_MAX && key.split('/').all(is_safe)
}

/// Prefers the copy that a compressing proxy leaves alone.
fn etag(response: &Response) -> Option<String> {
    header(response, "ringlab-etag").or_else(|| header(response, "etag"))
}

fn decode_all(siblings: &[Sibling]) -> Result<Vec<Value>, ApiError> {
    siblings.iter().map(Value::try_from).collect()
}

fn read_value(response: &mut Response) -> Result<Value, ApiError> {
    let bytes = response.body_mut().read_to_vec();
    Ok(Value {
        bytes: bytes.map_err(|error| failure("cannot read the value", error))?,
        content_type: header(response, "content-type").unwrap_or_else(|| DEFAULT_TYPE.to_owned()),
        expires_at_ms: header(response, "ringlab-expires-at").and_then(|text| text.parse().ok()),
    })
}

fn header(response: &Response, name: &str) -> Option<String> {
    let value = response.headers().get(name)?;
    Some(String::from_utf8_lossy(value.as_bytes()).into_owned())
}
