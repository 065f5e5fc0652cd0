//! Moving a value's deadline. Like an increment, it is a read and a conditional write, which an
//! [`Update`](super::Update) repeats until the condition holds.
//!
//! A put or a delete may never see a touch: its context is older, or the touch fails and surfaces
//! later. So a touch is stored as a renewal, which [ends](crate::store::model::version::Siblings::expire)
//! with the value that it renews.

use std::time::Duration;

use super::operation::lifetime;
use super::{ApiResult, Code, Object, Precondition, Quorum, Versions, Write, check_key};

/// A valid request to give a value a new lifetime.
#[derive(Clone, Debug)]
pub struct Touch {
    key: Vec<u8>,
    /// The value's new lifetime.
    pub ttl: Duration,
    /// The quorums of its reads and writes.
    pub quorum: Quorum,
}

impl Touch {
    /// Validates a client's input. `ttl` is in seconds.
    ///
    /// # Errors
    ///
    /// Fails if the key or `ttl` is out of range.
    pub fn new(key: Vec<u8>, ttl: u64, quorum: Quorum) -> ApiResult<Self> {
        check_key(&key)?;
        let ttl = lifetime(Some(ttl))?.unwrap_or_default();
        Ok(Self { key, ttl, quorum })
    }

    /// Returns the key.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        &self.key
    }

    /// Returns the value's new lifetime.
    #[must_use]
    pub const fn ttl(&self) -> Duration {
        self.ttl
    }

    /// Returns the quorums of the write.
    #[must_use]
    pub const fn quorum(&self) -> Quorum {
        self.quorum
    }

    /// Returns the write that follows a read with the default quorum, or `None` if the key is missing.
    ///
    /// # Errors
    ///
    /// Fails if the key has siblings, which one write cannot keep.
    pub(super) fn apply(&self, found: &Versions) -> ApiResult<Option<Write>> {
        let object = match &found.objects[..] {
            [] => return Ok(None),
            [object] => Object {
                expires_at: None,
                ..object.clone()
            },
            _ => {
                return Err(Code::Conflict.error(
                    "the key has concurrent values (siblings); merge them, and put the result with \
                     a ttl",
                ));
            }
        };
        Ok(Some(Write {
            ttl: Some(self.ttl),
            is_renewal: true,
            condition: Some(Precondition::Matches(Vec::from_iter(found.etag.clone()))),
            ..Write::replacing(self.key.clone(), Some(object), self.quorum)
        }))
    }
}
