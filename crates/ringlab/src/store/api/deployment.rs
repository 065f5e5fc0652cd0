//! Translates operations into requests to a coordinator, and its records into their results.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::refusals::conditions_unsupported;
use super::{ApiError, ApiResult, Object, Quorum, Versions, Write, Written};
use crate::ring::hash::token;
use crate::store::model::pair::Key;
use crate::store::model::version::{ClusterId, ContextError, Siblings, VersionVector};
use crate::store::protocol::Request;

/// What the API needs to know about a cluster of Ringlab's own nodes.
#[derive(Clone, Copy, Debug)]
pub struct Deployment {
    cluster: ClusterId,
    has_sequencer: bool,
}

impl Deployment {
    /// Describes a cluster. It has conditional writes only if all its writes pass through one
    /// [`Sequencer`](crate::store::Sequencer).
    #[must_use]
    pub const fn new(cluster: ClusterId, has_sequencer: bool) -> Self {
        Self {
            cluster,
            has_sequencer,
        }
    }

    /// Builds the request of a read.
    ///
    /// # Errors
    ///
    /// Fails if the key is invalid.
    pub fn read_request(self, key: &[u8], quorum: Quorum) -> ApiResult<Request> {
        let key = Key::new(key).map_err(ApiError::bad_request)?;
        Ok(Request::get(key).with_options(quorum.options()))
    }

    /// Builds the request of a write.
    ///
    /// # Errors
    ///
    /// Fails if the key, the value or the context is invalid, or the condition is unsupported.
    pub fn write_request(self, write: &Write) -> ApiResult<Request> {
        let key = Key::new(&write.key).map_err(ApiError::bad_request)?;
        let mut request = match &write.object {
            Some(object) => Request::put(key, object.encode()?),
            None => Request::delete(key),
        };
        if let Some(ttl) = write.ttl {
            request = request.with_ttl(ttl);
        }
        request = match (&write.condition, &write.context) {
            (Some(_), _) if !self.has_sequencer => {
                return Err(conditions_unsupported(
                    "a cluster of processes cannot order conditional writes",
                ));
            }
            (Some(precondition), _) => request.with_condition(precondition.into()),
            (None, Some(text)) => request.with_context(&self.decode_context(&write.key, text)?),
            (None, None) => request.replacing(),
        };
        Ok(request.with_options(write.quorum.options()))
    }

    /// Returns the result of a read that found `record`.
    ///
    /// # Errors
    ///
    /// Fails if a value cannot be decoded.
    pub fn versions(self, key: &[u8], record: &Siblings) -> ApiResult<Versions> {
        Ok(Versions {
            objects: Object::decode_all(record)?,
            context: self.encode_context(key, record),
            etag: record.etag().map(|etag| etag.to_string()),
        })
    }

    /// Returns the result of a write that left `record`.
    #[must_use]
    pub fn written(self, write: &Write, record: &Siblings) -> Written {
        if record.values().count() > usize::from(write.object.is_some()) {
            return Written::default();
        }
        Written {
            context: Some(self.encode_context(&write.key, record)),
            etag: record.etag().map(|etag| etag.to_string()),
        }
    }

    fn encode_context(self, key: &[u8], record: &Siblings) -> String {
        URL_SAFE_NO_PAD.encode(record.context().encode(self.context_scope(key)))
    }

    fn decode_context(self, key: &[u8], text: &str) -> ApiResult<VersionVector> {
        let bytes = URL_SAFE_NO_PAD.decode(text).unwrap_or_default();
        VersionVector::decode(&bytes, self.context_scope(key)).map_err(|error| {
            let problem = match error {
                ContextError::Corrupt => "is corrupt",
                ContextError::OtherCluster { .. } => "belongs to another key or cluster",
            };
            ApiError::bad_request(format!("the context {problem}; read the key again"))
        })
    }

    /// Ties a context to its key. All keys share a node's counter, so another key's context could
    /// replace versions that the client never saw.
    fn context_scope(self, key: &[u8]) -> ClusterId {
        ClusterId(self.cluster.0 ^ token(key).0)
    }
}
