//! The error of every operation.

use std::fmt;

use super::Code;
use crate::ring::RingError;
use crate::store::api::{ApiError, Surface};

/// The result of an operation on a store.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The reason that an operation failed. Its message gives the cause and the remedy.
///
/// | [Code](Self::code) | Cause |
/// |---|---|
/// | [`PreconditionFailed`](Code::PreconditionFailed) | the key does not meet the write's condition |
/// | [`QuorumUnreachable`](Code::QuorumUnreachable), [`Unavailable`](Code::Unavailable) | too few nodes are running |
/// | [`Conflict`](Code::Conflict) | a key has siblings, a node's name is taken, or a node must stay |
/// | [`ChangeBlocked`](Code::ChangeBlocked) | adding or removing a node needs one that is down |
/// | [`NotFound`](Code::NotFound) | no node has the name; a missing key is no error |
/// | [`TooLarge`](Code::TooLarge), [`KeyTooLong`](Code::KeyTooLong), [`TooManySiblings`](Code::TooManySiblings) | a [limit](super) is exceeded |
/// | [`BadRequest`](Code::BadRequest) | an argument is invalid |
///
/// The other codes mean what they do in the server's HTTP API.
#[derive(Clone, PartialEq, Eq)]
pub struct Error(ApiError);

impl Error {
    /// Returns the kind of error. Unlike the message, it stays the same in later releases.
    #[must_use]
    pub const fn code(&self) -> Code {
        self.0.code
    }

    /// Returns whether a failed write may have taken effect, or still may. If not, it is safe to
    /// repeat.
    #[must_use]
    pub const fn may_be_stored(&self) -> bool {
        self.0.may_be_stored
    }

    /// Words the error for a binding to another language.
    #[doc(hidden)]
    #[must_use]
    pub fn describe(&self, surface: Surface) -> String {
        self.0.describe(surface)
    }
}

impl From<ApiError> for Error {
    fn from(error: ApiError) -> Self {
        Self(error)
    }
}

impl From<RingError> for Error {
    fn from(error: RingError) -> Self {
        Self(error.into())
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(Surface::Rust))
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
