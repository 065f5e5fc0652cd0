//! The operations on one key, and the validation of their arguments.

use std::ops::RangeInclusive;
use std::time::Duration;

use bytes::Bytes;

use super::error::in_range;
use super::{ApiError, ApiResult, Conditions, Object, Precondition, Remedy};
use crate::limits;
use crate::ring::REPLICAS_MAX;
use crate::store::protocol::{Options, RequestKind};

/// The lifetimes that a put may ask for: up to ten years.
pub const TTL_SECONDS: RangeInclusive<u32> = 1..=315_360_000;

/// An operation as a client sent it, decoded but not yet checked.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Arguments {
    kind: RequestKind,
    key: Vec<u8>,
    quorum: Quorum,
    /// The bytes of a put.
    pub value: Option<Bytes>,
    /// The content type of a put.
    pub content_type: Option<String>,
    /// The seconds after which a put's value expires.
    pub ttl: Option<u64>,
    /// Instead of `ttl`, when a put's value expires, in Unix milliseconds.
    pub expires_at_ms: Option<u64>,
    /// The context of an earlier read.
    pub context: Option<String>,
    /// The `If-Match` field of a write.
    pub if_match: Option<String>,
    /// The `If-None-Match` field of a write.
    pub if_none_match: Option<String>,
}

/// A valid operation. Drivers match it exhaustively, so that none can lack a new one.
#[derive(Clone, Debug)]
pub enum Operation {
    /// Reads a key.
    Read(Vec<u8>, Quorum),
    /// Puts or deletes a key.
    Write(Write),
}

/// A put or a delete.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Write {
    /// The key.
    pub key: Vec<u8>,
    /// `None` deletes the key.
    pub object: Option<Object>,
    /// The versions to replace. `None` replaces whatever a read finds.
    pub context: Option<String>,
    /// How long the value lives. Never set on a delete, or with [`Object::expires_at`].
    pub ttl: Option<Duration>,
    /// Whether the object has the deadline of the value that it replaces. A store that cannot report
    /// deadlines exactly should then keep its own.
    pub keeps_deadline: bool,
    /// Whether the write only moves a deadline, as that of a [`Touch`](super::Touch) does.
    pub(super) is_renewal: bool,
    /// Never set with `context`: a conditional write replaces all the versions that it checked.
    pub condition: Option<Precondition>,
    /// The quorums of the write, and of its read.
    pub quorum: Quorum,
}

/// Per-request overrides of the cluster's R and W.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Quorum {
    /// Replicas that must answer a read, from 1 to N.
    pub r: Option<u32>,
    /// Replicas that must store a write, from 1 to N.
    pub w: Option<u32>,
}

impl Arguments {
    /// Starts with none of the optional arguments.
    #[must_use]
    pub const fn new(kind: RequestKind, key: Vec<u8>, quorum: Quorum) -> Self {
        Self {
            kind,
            key,
            quorum,
            value: None,
            content_type: None,
            ttl: None,
            expires_at_ms: None,
            context: None,
            if_match: None,
            if_none_match: None,
        }
    }

    /// Checks everything that does not depend on the store.
    ///
    /// # Errors
    ///
    /// Fails if an argument is invalid, is missing or does not apply to the operation.
    pub fn validate(self) -> ApiResult<Operation> {
        self.check_presence()?;
        check_key(&self.key)?;
        if self.kind == RequestKind::Get {
            return Ok(Operation::Read(self.key, self.quorum));
        }
        let conditions = Conditions {
            if_match: self.if_match,
            if_none_match: self.if_none_match,
        };
        let content_type = self.content_type.unwrap_or_default();
        let object = |bytes| Object::new(content_type, bytes, self.expires_at_ms);
        Ok(Operation::Write(Write {
            key: self.key,
            object: self.value.map(object).transpose()?,
            ttl: lifetime(self.ttl)?,
            keeps_deadline: false,
            is_renewal: false,
            condition: conditions.of_write(self.context.as_deref())?,
            context: self.context,
            quorum: self.quorum,
        }))
    }

    /// Refuses an argument that the operation would ignore, and a put without a value.
    fn check_presence(&self) -> ApiResult<()> {
        let is_put = self.kind == RequestKind::Put;
        let is_write = self.kind != RequestKind::Get;
        for (name, is_given, is_allowed) in [
            ("value", self.value.is_some(), is_put),
            ("content_type", self.content_type.is_some(), is_put),
            ("ttl", self.ttl.is_some(), is_put),
            ("context", self.context.is_some(), is_write),
            ("if_match", self.if_match.is_some(), is_write),
            ("if_none_match", self.if_none_match.is_some(), is_write),
        ] {
            if is_given && !is_allowed {
                let kind = if is_write { "delete" } else { "get" };
                return Err(ApiError::bad_request(format!("a {kind} takes no `{name}`")));
            }
        }
        if !is_put && self.expires_at_ms.is_some() {
            let error = ApiError::bad_request("only a put takes a deadline");
            return Err(error.advise(Remedy::OmitDeadline));
        }
        if is_put && self.value.is_none() {
            return Err(ApiError::bad_request("a put needs a `value`, in base64"));
        }
        if self.ttl.is_some() && self.expires_at_ms.is_some() {
            let error = ApiError::bad_request("the put has a lifetime and a deadline");
            return Err(error.advise(Remedy::ChooseOneExpiry));
        }
        Ok(())
    }
}

impl Operation {
    /// Returns the key.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        match self {
            Self::Read(key, _) | Self::Write(Write { key, .. }) => key,
        }
    }
}

impl Write {
    /// Creates a write that replaces whatever a read finds.
    #[must_use]
    pub const fn replacing(key: Vec<u8>, object: Option<Object>, quorum: Quorum) -> Self {
        Self {
            key,
            object,
            context: None,
            ttl: None,
            keeps_deadline: false,
            is_renewal: false,
            condition: None,
            quorum,
        }
    }
}

impl Quorum {
    /// The values that some cluster accepts. The coordinator checks them against its own N.
    pub const RANGE: RangeInclusive<u32> = 1..=REPLICAS_MAX as u32;

    /// Validates the per-request overrides that a client sent.
    ///
    /// # Errors
    ///
    /// Fails if one is outside [`Self::RANGE`].
    pub fn new(r: Option<u32>, w: Option<u32>) -> ApiResult<Self> {
        Ok(Self {
            r: in_range("r", r, Self::RANGE)?,
            w: in_range("w", w, Self::RANGE)?,
        })
    }

    pub(super) fn options(self) -> Options {
        Options {
            r: self.r,
            w: self.w,
            ..Options::default()
        }
    }
}

/// Checks a time to live, in seconds.
pub(super) fn lifetime(ttl: Option<u64>) -> ApiResult<Option<Duration>> {
    let seconds = in_range("ttl", ttl, TTL_SECONDS).map_err(|_| {
        let error = ApiError::bad_request("the lifetime is out of range");
        error.advise(Remedy::LimitTtl(*TTL_SECONDS.end()))
    })?;
    Ok(seconds.map(|seconds| Duration::from_secs(seconds.into())))
}

/// Checks that a request can name `key`. Other clients of a store may have other limits.
///
/// # Errors
///
/// Fails if the key is empty or too long.
pub(crate) fn check_key(key: &[u8]) -> ApiResult<()> {
    Ok(limits::check_key(key)?)
}
