//! The error of an export or import, which also says how far it got.

use std::{error, fmt, io};

use ringlab_core::internal::backup::Stored;
use ringlab_core::kv;

use crate::api_error::ApiError;

/// The reason that [`Database::export`](super::Database::export) or
/// [`import`](super::Database::import) failed, and what it has left behind.
///
/// Its message includes that of its source, which is a [`kv::Error`] or an [`io::Error`].
#[derive(Debug)]
pub struct BackupError {
    cause: Cause,
    /// `None` for an export.
    stored: Option<Stored>,
}

#[derive(Debug)]
pub(super) enum Cause {
    Store(kv::Error),
    Io(io::Error),
}

impl BackupError {
    /// Returns the kind of error, or `None` if the caller's writer or reader has failed. For a malformed
    /// or cut-off backup, it is [`BadRequest`](kv::Code::BadRequest).
    #[must_use]
    pub const fn code(&self) -> Option<kv::Code> {
        match &self.cause {
            Cause::Store(error) => Some(error.code()),
            Cause::Io(_) => None,
        }
    }

    /// Returns how many records an import has certainly stored, from the start of the backup.
    #[must_use]
    pub fn records_stored(&self) -> u64 {
        self.stored.map_or(0, |stored| stored.records)
    }

    /// Returns whether an import may have changed any key.
    #[must_use]
    pub fn may_be_stored(&self) -> bool {
        self.stored.is_some_and(Stored::may_have_any)
    }

    pub(super) fn export(cause: impl Into<Cause>) -> Self {
        Self {
            cause: cause.into(),
            stored: None,
        }
    }

    pub(super) fn import(cause: impl Into<Cause>, stored: Stored) -> Self {
        Self {
            cause: cause.into(),
            stored: Some(stored),
        }
    }
}

impl From<ApiError> for Cause {
    fn from(error: ApiError) -> Self {
        Self::Store(error.into())
    }
}

impl From<io::Error> for Cause {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl fmt::Display for BackupError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.cause, self.stored) {
            (Cause::Store(error), None) => write!(f, "cannot export: {error}"),
            (Cause::Store(error), Some(_)) => write!(f, "cannot import: {error}"),
            (Cause::Io(error), None) => write!(f, "cannot write the backup: {error}"),
            (Cause::Io(error), Some(_)) => write!(f, "cannot read the backup: {error}"),
        }?;
        match self.stored {
            Some(stored) => write!(f, "; {stored}"),
            None => f.write_str("; the backup is incomplete"),
        }
    }
}

impl error::Error for BackupError {
    fn source(&self) -> Option<&(dyn error::Error + 'static)> {
        match &self.cause {
            Cause::Store(error) => Some(error),
            Cause::Io(error) => Some(error),
        }
    }
}
