//! Translates operations into requests to a coordinator, and its records into their results.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::{ApiError, ApiResult, Code, Object, Operation, Quorum, Versions, Write, Written};
use crate::ring::hash::{Token, token};
use crate::store::model::envelope;
use crate::store::model::pair::{Key, Value};
use crate::store::model::quorum::QuorumConfig;
use crate::store::model::settings::{ReadRepair, Strictness};
use crate::store::model::version::{ClusterId, ContextError, Siblings, VersionVector};
use crate::store::protocol::{Options, Request};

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

    /// Builds the request of a read or a write.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::read_request`] or [`Self::write_request`].
    pub fn request(self, operation: &Operation) -> ApiResult<Request> {
        match operation {
            Operation::Read(key, quorum) => self.read_request(key, *quorum),
            Operation::Write(write) => self.write_request(write),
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

    /// Builds the read of a [`Watch`](super::Watch), in a cluster with these `sizes`.
    ///
    /// It stores its result on a majority of the replicas before it answers, and the next one reads
    /// a majority. So unlike a plain read, it never returns an older state than an earlier one did.
    /// While data moves, it needs a majority of both the old and the new replicas.
    ///
    /// # Errors
    ///
    /// Fails if the key is invalid.
    pub fn watch_request(self, key: &[u8], sizes: QuorumConfig) -> ApiResult<Request> {
        let options = Options {
            r: Some(sizes.r.max(sizes.replication.n / 2 + 1)),
            strictness: Some(Strictness::Strict),
            read_repair: Some(ReadRepair::Blocking),
            ..Options::default()
        };
        let mut request = self.read_request(key, Quorum::default())?;
        request.is_monotonic = true;
        Ok(request.with_options(options))
    }

    /// Builds a read whose result is as safe as an acknowledged write: that of a watch, on at least W replicas.
    ///
    /// # Errors
    ///
    /// Fails if the key is invalid.
    pub fn confirm_request(self, key: &[u8], sizes: QuorumConfig) -> ApiResult<Request> {
        let mut request = self.watch_request(key, sizes)?;
        // Only the coordinator knows W, which may be changing.
        request.has_write_quorum = true;
        Ok(request)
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
        request.is_renewal = write.is_renewal;
        if let Some(ttl) = write.ttl {
            request = request.with_ttl(ttl);
        }
        request = match (&write.condition, &write.context) {
            (Some(_), _) if !self.has_sequencer => {
                return Err(Code::Unsupported.error(
                    "a cluster of processes has no conditional writes, which counters, locks \
                     and touch need; run the store as one process, or as a gateway to Valkey",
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
            context: self.encode_context(token(key), record),
            ..Versions::without_context(record)?
        })
    }

    /// Returns the result of a write that left `record`.
    #[must_use]
    pub fn written(self, write: &Write, record: &Siblings) -> Written {
        let mut written = Written::deadline_only(write, record);
        if !leaves_siblings(record, write.object.is_some()) {
            written.context = Some(self.encode_context(token(&write.key), record));
            written.etag = record.etag().map(|etag| etag.to_string());
        }
        written
    }

    /// Returns whether all nodes share a process, and so one sequencer.
    #[must_use]
    pub const fn is_one_process(self) -> bool {
        self.has_sequencer
    }

    pub(crate) fn encode_context(self, key: Token, record: &Siblings) -> String {
        URL_SAFE_NO_PAD.encode(record.context().encode(self.context_scope(key)))
    }

    /// Like [`Self::encode_context`], but appends the text to `out`.
    pub(crate) fn append_context(self, key: Token, record: &Siblings, out: &mut Vec<u8>) {
        let bytes = record.context().encode(self.context_scope(key));
        let start = out.len();
        out.resize(start + (4 * bytes.len()).div_ceil(3), 0);
        let encoded = URL_SAFE_NO_PAD.encode_slice(bytes, &mut out[start..]);
        encoded.expect("the text has room");
    }

    fn decode_context(self, key: &[u8], text: &str) -> ApiResult<VersionVector> {
        let bytes = URL_SAFE_NO_PAD.decode(text).unwrap_or_default();
        VersionVector::decode(&bytes, self.context_scope(token(key))).map_err(|error| {
            let problem = match error {
                ContextError::Corrupt => "is corrupt",
                ContextError::OtherCluster { .. } => "belongs to another key or cluster",
            };
            ApiError::bad_request(format!("the context {problem}; read the key again"))
        })
    }

    /// Ties a context to its key. All keys share a node's counter, so another key's context could
    /// replace versions that the client never saw.
    const fn context_scope(self, key: Token) -> ClusterId {
        ClusterId(self.cluster.0 ^ key.0)
    }
}

impl Versions {
    /// Like [`Deployment::versions`], but leaves the context empty.
    pub(crate) fn without_context(record: &Siblings) -> ApiResult<Self> {
        let objects = Object::decode_all(record.values())?;
        Ok(Self {
            newest: if objects.len() > 1 {
                newest(record)?
            } else {
                None
            },
            objects,
            context: String::new(),
            etag: record.etag().map(|etag| etag.to_string()),
        })
    }
}

impl Written {
    /// Like [`Deployment::written`], without the context and the entity tag.
    pub(crate) fn deadline_only(write: &Write, record: &Siblings) -> Self {
        let is_own = |value: &&Value| {
            let stored = envelope::decode(value.bytes()).map(|(_, bytes)| bytes);
            stored == write.object.as_ref().map(|object| &*object.bytes)
        };
        let expiring = record.values().filter(|value| value.expires_at().is_some());
        let expires_at = expiring.filter(is_own).filter_map(Value::expires_at).max();
        // A value that brought its deadline may have expired while it was written.
        let expires_at = expires_at.or(write.object.as_ref().and_then(|object| object.expires_at));
        Self {
            expires_at,
            ..Self::default()
        }
    }
}

/// Returns whether the `record` that a put or a delete has left has values besides that write's own.
pub(crate) fn leaves_siblings(record: &Siblings, is_put: bool) -> bool {
    record.values().count() > usize::from(is_put)
}

/// Returns the value whose context covers those of all other values, if there is exactly one.
fn newest(record: &Siblings) -> ApiResult<Option<Object>> {
    let versions = || record.versions().iter().filter(|v| v.value.is_some());
    let mut seen = VersionVector::default();
    versions().for_each(|version| seen.join(&version.superseded()));
    let newest = versions().filter(|version| version.superseded() == seen);
    let mut objects = Object::decode_all(newest.filter_map(|version| version.value.as_ref()))?;
    Ok(if objects.len() == 1 {
        objects.pop()
    } else {
        None
    })
}
