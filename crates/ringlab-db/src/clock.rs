//! The wall clock of this machine, which may be wrong.
//!
//! To tell whether a value has expired, use [`Backend::unix_millis`](crate::backend::Backend::unix_millis)
//! instead. Each caller of this module says why the store's clock will not do.

use std::time::{Duration, UNIX_EPOCH};

/// Returns the time since the Unix epoch.
pub(crate) fn local_time() -> Duration {
    UNIX_EPOCH.elapsed().unwrap_or_default()
}

/// Returns the same in milliseconds.
pub(crate) fn local_millis() -> u64 {
    local_time().as_millis() as u64
}
