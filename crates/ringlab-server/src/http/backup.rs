//! The routes that export and import a [backup](ringlab_core::store::backup).

mod export;
mod import;

use std::time::Duration;

use utoipa_axum::routes;

use super::Routes;
use crate::http_error::{ApiError, ApiResult};

const RETRIES_MAX: u32 = 3;
const RETRY_PAUSE: Duration = Duration::from_millis(100);

pub(super) fn routes() -> Routes {
    Routes::default()
        .routes(routes!(export::export_keys))
        .routes(routes!(import::import_keys))
}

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
            Err(error) if error.code.is_transient() && is_safe(&error) => {}
            result => return result,
        }
        tokio::time::sleep(RETRY_PAUSE * (1 << retry)).await;
    }
    step().await
}
