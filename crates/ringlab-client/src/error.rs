//! Errors as a client sees them.

use std::fmt;

use ringlab_core::kv::{self, Code};
use serde::{Deserialize, Serialize};

/// The `error` member of a failed response, or a client's own failure in the same form.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = OperationError))]
pub struct ApiError {
    /// The kind of error. It is text, because a newer server may have more kinds.
    pub code: String,
    /// An explanation for people.
    pub message: String,
    /// Whether the request may have taken effect, or still may.
    #[serde(default)]
    pub may_be_stored: bool,
}

impl ApiError {
    /// The code of a client's failures that have no more specific one.
    pub const FAILED: &str = "failed";
    /// The code of a conditional write whose condition did not hold. It was not stored.
    pub const PRECONDITION_FAILED: &str = "precondition_failed";

    /// Creates an error for a request that had no effect.
    pub fn new(code: &str, message: impl Into<String>) -> Self {
        Self {
            code: code.to_owned(),
            message: message.into(),
            may_be_stored: false,
        }
    }

    /// Returns whether the same request may succeed later. Repeat a write only if it also cannot
    /// have been [stored](Self::may_be_stored).
    #[must_use]
    pub fn is_transient(&self) -> bool {
        Code::from_name(&self.code).is_some_and(Code::is_transient)
    }

    /// Withdraws the warning that the request may take effect, unless it was a write.
    #[cfg(feature = "http")]
    pub(crate) const fn uncertain_only_if(mut self, is_write: bool) -> Self {
        self.may_be_stored &= is_write;
        self
    }
}

impl From<kv::Error> for ApiError {
    fn from(error: kv::Error) -> Self {
        Self {
            may_be_stored: error.may_be_stored(),
            ..Self::new(error.code().name(), error.to_string())
        }
    }
}

/// A code that only a later release knows becomes [`Code::Internal`].
impl From<ApiError> for kv::Error {
    fn from(error: ApiError) -> Self {
        let code = Code::from_name(&error.code).unwrap_or(Code::Internal);
        Self::new(code, error.message).with_may_be_stored(error.may_be_stored)
    }
}

impl fmt::Display for ApiError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for ApiError {}
