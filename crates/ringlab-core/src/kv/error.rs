//! The error of every operation.

use std::fmt;
use std::time::Duration;

use super::Code;
use crate::limits::Exceeded;
#[cfg(feature = "store")]
use crate::{
    ring::RingError,
    store::api::{ApiError, Remedy, Surface},
};

/// The result of an operation on a store.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The reason that an operation failed. Its message gives the cause and the remedy.
///
/// | [Code](Self::code) | Cause |
/// |---|---|
/// | [`PreconditionFailed`](Code::PreconditionFailed) | the key does not meet the write's condition |
/// | [`QuorumUnreachable`](Code::QuorumUnreachable), [`Unavailable`](Code::Unavailable) | too few nodes are running |
/// | [`Siblings`](Code::Siblings) | a get or an update has found concurrent values |
/// | [`Conflict`](Code::Conflict) | a touch or an increment has found those, a node's name is taken, or a node must stay |
/// | [`ChangeBlocked`](Code::ChangeBlocked) | adding or removing a node needs one that is down |
/// | [`NotFound`](Code::NotFound) | no node has the name; a missing key is no error |
/// | [`TooLarge`](Code::TooLarge), [`KeyTooLong`](Code::KeyTooLong), [`TooManySiblings`](Code::TooManySiblings) | a [limit](super) is exceeded |
/// | [`BadRequest`](Code::BadRequest) | an argument is invalid |
///
/// The other codes mean what they do in the server's HTTP API and in the JavaScript client.
#[derive(Clone, PartialEq, Eq)]
pub struct Error(Box<Details>);

#[derive(Clone, PartialEq, Eq)]
struct Details {
    code: Code,
    message: String,
    may_be_stored: bool,
    /// Overrides what the code says.
    is_transient: Option<bool>,
    retry_after: Option<Duration>,
    key: Option<Vec<u8>>,
    #[cfg(feature = "store")]
    remedies: Vec<Remedy>,
}

impl Error {
    /// Creates the error of an operation that had no effect.
    pub fn new(code: Code, message: impl Into<String>) -> Self {
        Self(Box::new(Details {
            code,
            message: message.into(),
            may_be_stored: false,
            is_transient: None,
            retry_after: None,
            key: None,
            #[cfg(feature = "store")]
            remedies: Vec::new(),
        }))
    }

    /// Sets [`Self::may_be_stored`].
    #[must_use]
    pub fn with_may_be_stored(mut self, may_be_stored: bool) -> Self {
        self.0.may_be_stored = may_be_stored;
        self
    }

    /// Sets [`Self::is_transient`], for a failure whose code does not tell, such as a proxy's 503.
    #[must_use]
    pub fn with_transient(mut self, is_transient: bool) -> Self {
        self.0.is_transient = Some(is_transient);
        self
    }

    /// Sets [`Self::retry_after`].
    #[must_use]
    pub fn with_retry_after(mut self, pause: Option<Duration>) -> Self {
        self.0.retry_after = pause;
        self
    }

    /// Sets [`Self::key`], and names the key in the message.
    #[cfg(feature = "serde")]
    pub(super) fn of_key(mut self, key: &[u8]) -> Self {
        self.0.message = format!("{:?}: {}", String::from_utf8_lossy(key), self.0.message);
        self.0.key = Some(key.to_vec());
        self
    }

    /// Returns the kind of error. Unlike the message, it stays the same in later releases.
    #[must_use]
    pub const fn code(&self) -> Code {
        self.0.code
    }

    /// Returns whether a failed write may have taken effect, or still may. If not, it is safe to
    /// repeat.
    ///
    /// If so, no read can tell whether it will. Repeat the write until it succeeds, in a form that is
    /// harmless twice: a plain put, or an [update](super::Store::update) that recognizes its own change.
    #[must_use]
    pub const fn may_be_stored(&self) -> bool {
        self.0.may_be_stored
    }

    /// Returns whether the same operation may succeed shortly.
    #[must_use]
    pub fn is_transient(&self) -> bool {
        self.0.is_transient.unwrap_or(self.0.code.is_transient())
    }

    /// Returns how long the server has asked its client to wait.
    #[must_use]
    pub const fn retry_after(&self) -> Option<Duration> {
        self.0.retry_after
    }

    /// Returns the key whose typed value could not be read or written.
    #[must_use]
    pub fn key(&self) -> Option<&[u8]> {
        self.0.key.as_deref()
    }

    /// Words the error for a binding to another language.
    #[cfg(feature = "store")]
    #[doc(hidden)]
    #[must_use]
    pub fn describe(&self, surface: Surface) -> String {
        surface.advise(&self.0.message, &self.0.remedies)
    }
}

impl From<Exceeded> for Error {
    fn from(Exceeded(code, message): Exceeded) -> Self {
        Self::new(code, message)
    }
}

#[cfg(feature = "store")]
impl From<ApiError> for Error {
    fn from(error: ApiError) -> Self {
        let mut converted = Self::new(error.code, error.message);
        converted.0.remedies = error.remedies;
        converted.with_may_be_stored(error.may_be_stored)
    }
}

#[cfg(feature = "store")]
impl From<RingError> for Error {
    fn from(error: RingError) -> Self {
        ApiError::from(error).into()
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        cfg_select! {
            feature = "store" => f.write_str(&self.describe(Surface::Rust)),
            _ => f.write_str(&self.0.message),
        }
    }
}

impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Error")
            .field("code", &self.0.code)
            .field("message", &self.to_string())
            .field("may_be_stored", &self.0.may_be_stored)
            .finish()
    }
}

impl std::error::Error for Error {}
