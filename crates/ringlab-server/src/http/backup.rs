//! The backup format: lines of JSON, with a [`Header`], a [`Record`] per key and a [`Trailer`].
//!
//! A backup holds no version vectors, so it can be imported into any cluster. A value that expires
//! has its absolute deadline in `expires_at_ms`. An import refuses a field that it does not know,
//! so a release without expiry refuses such a record, and reads every other.

pub(crate) mod export;
mod import;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use utoipa_axum::routes;

use super::Routes;
use crate::api_error::ApiResult;

const FORMAT: &str = "ringlab-export";
const VERSION: u32 = 1;
/// Maximum length of a line. It fits 100 siblings of 1 MiB, the default limits, in base64.
const LINE_BYTES_MAX: usize = 144 << 20;
const RETRIES_MAX: u32 = 3;
const RETRY_PAUSE: Duration = Duration::from_millis(100);

#[derive(Serialize, Deserialize)]
struct Header {
    format: String,
    version: u32,
    #[serde(default)]
    estimated_keys: u64,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Record<S> {
    /// Percent-encoded.
    key: String,
    siblings: Vec<S>,
}

/// Distinguishes a complete backup from a truncated one.
#[derive(Serialize, Deserialize)]
struct Trailer {
    end: bool,
    keys: u64,
}

pub(super) fn routes() -> Routes {
    Routes::default()
        .routes(routes!(export::export_keys))
        .routes(routes!(import::import_keys))
}

/// Repeats an idempotent step, so that a brief overload does not end a long transfer.
async fn with_retries<T, F: Future<Output = ApiResult<T>>>(step: impl Fn() -> F) -> ApiResult<T> {
    for retry in 0..RETRIES_MAX {
        match step().await {
            Err(error) if error.code.is_transient() => {}
            result => return result,
        }
        tokio::time::sleep(RETRY_PAUSE * (1 << retry)).await;
    }
    step().await
}
