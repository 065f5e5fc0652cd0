//! The errors that clients see.

use std::ops::RangeInclusive;

use super::{Code, Remedy, Surface};
use crate::limits::Exceeded;

/// Maximum length of a message, which may quote the client's input.
const MESSAGE_BYTES_MAX: usize = 2048;

/// The result of a client's request.
pub type ApiResult<T> = Result<T, ApiError>;

/// The reason that a request failed. It displays as it is worded for HTTP.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.describe(Surface::Http))]
#[non_exhaustive]
pub struct ApiError {
    /// The kind of error.
    pub code: Code,
    /// The part of the explanation that is the same on every interface. Its wording may change.
    pub message: String,
    /// Whether the request may have taken effect, or still may. If false, it is safe to repeat.
    pub may_be_stored: bool,
    pub(crate) remedies: Vec<Remedy>,
}

impl Code {
    /// Creates an error for a request that had no effect.
    #[doc(hidden)]
    pub fn error(self, message: impl ToString) -> ApiError {
        let mut message = message.to_string();
        message.truncate(message.floor_char_boundary(MESSAGE_BYTES_MAX));
        ApiError {
            code: self,
            message,
            may_be_stored: false,
            remedies: Vec::new(),
        }
    }
}

impl From<Exceeded> for ApiError {
    fn from(Exceeded(code, message): Exceeded) -> Self {
        code.error(message)
    }
}

#[doc(hidden)]
impl ApiError {
    /// Creates the error for invalid input.
    pub fn bad_request(message: impl ToString) -> Self {
        Code::BadRequest.error(message)
    }

    /// Creates the error for a parameter that is not a number in `range`.
    #[must_use]
    pub fn out_of_range(name: &str, range: RangeInclusive<u32>) -> Self {
        let (min, max) = range.into_inner();
        Self::bad_request(format!(
            "`{name}` must be a whole number from {min} to {max}"
        ))
    }

    /// Adds a remedy, unless the error has it.
    #[must_use]
    pub fn advise(mut self, remedy: Remedy) -> Self {
        if !self.remedies.contains(&remedy) {
            self.remedies.push(remedy);
        }
        self
    }

    /// Returns the message and the remedies, in the terms of `surface`.
    #[must_use]
    pub fn describe(&self, surface: Surface) -> String {
        surface.advise(&self.message, &self.remedies)
    }

    /// Marks the request as one that may have taken effect.
    #[must_use]
    pub const fn uncertain_if(mut self, condition: bool) -> Self {
        self.may_be_stored |= condition;
        self
    }
}

/// Checks an optional numeric parameter.
pub(super) fn in_range(
    name: &str,
    number: Option<impl TryInto<u32>>,
    range: RangeInclusive<u32>,
) -> ApiResult<Option<u32>> {
    match number.map(TryInto::try_into) {
        None => Ok(None),
        Some(Ok(number)) if range.contains(&number) => Ok(Some(number)),
        Some(_) => Err(ApiError::out_of_range(name, range)),
    }
}
