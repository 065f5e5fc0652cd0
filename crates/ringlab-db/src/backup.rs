//! Exports and imports a [backup](ringlab_core::store::backup) of a running store, a part at a time.
//!
//! The callers move the bytes. They also pass the store to each step, so that a transfer that has
//! stalled does not keep it open.

mod export;
mod import;
mod batch;

use std::time::Duration;

pub use self::batch::Destination;
pub use self::export::{Export, ExportPage};
pub use self::import::{Import, ImportOptions};
use crate::api_error::{ApiError, ApiResult};

const RETRIES_MAX: u32 = 3;
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Repeats a step that has failed without effect, so that a brief overload does not end a long transfer.
async fn with_retries<T, F: Future<Output = ApiResult<T>>>(step: impl Fn() -> F) -> ApiResult<T> {
    retry_if(|error| !error.may_be_stored, step).await
}

/// Repeats a step after each transient error for which that `is_safe`.
async fn retry_if<T, F: Future<Output = ApiResult<T>>>(
    is_safe: impl Fn(&ApiError) -> bool,
    step: impl Fn() -> F,
) -> ApiResult<T> {
    for retry in 0..RETRIES_MAX {
        match step().await {
            Err(error) if error.code.status() == 503 && is_safe(&error) => {}
            result => return result,
        }
        tokio::time::sleep(RETRY_PAUSE * (1 << retry)).await;
    }
    step().await
}
