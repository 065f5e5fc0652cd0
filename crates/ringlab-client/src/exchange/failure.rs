//! Turns a response that is no result into an error.

use std::time::{Duration, SystemTime};

use ringlab_core::kv::{Code, Error};
use serde::Deserialize;

use super::Response;
use crate::ApiError;

/// Returns the error in the body of a failed response, or `None` if something other than Ringlab wrote it.
#[must_use]
pub fn server_error(body: &[u8]) -> Option<ApiError> {
    #[derive(Deserialize)]
    struct Body {
        error: Fields,
    }
    #[derive(Deserialize)]
    struct Fields {
        code: String,
        message: String,
        may_be_stored: Option<bool>,
    }
    let error = serde_json::from_slice::<Body>(body).ok()?.error;
    // Another program's error may have a code and a message too.
    let is_ours = error.may_be_stored.is_some() || Code::from_name(&error.code).is_some();
    is_ours.then(|| ApiError {
        code: error.code,
        message: error.message,
        may_be_stored: error.may_be_stored.unwrap_or(true),
    })
}

/// Returns whether a proxy answers with `status` while it cannot pass a request on.
const fn is_transient_status(status: u16) -> bool {
    matches!(status, 408 | 429 | 502..=504)
}

/// Describes a response from `url` that is not Ringlab's.
#[must_use]
pub fn unexpected(url: &str, status: u16) -> Error {
    if status == 413 {
        let message = format!(
            "a proxy before {url} refused the request as too large; raise its limit, such as nginx's \
             client_max_body_size"
        );
        return Error::new(Code::TooLarge, message);
    }
    let message = match status {
        301..400 => format!(
            "{url} answered with a redirect, which the client does not follow; correct the URL"
        ),
        _ => format!(
            "{url} answered {status} with something other than a Ringlab result; check the URL, the \
             server's version and any proxy in between"
        ),
    };
    // A proxy's 4xx refuses a request, but its timeout or its 5xx can follow one that it has passed on.
    let is_refusal = (400..499).contains(&status) && status != 408;
    with_status(Error::new(Code::BadResponse, message), status).with_may_be_stored(!is_refusal)
}

pub(super) fn of(url: &str, response: &Response) -> Error {
    let status = response.status;
    // The server's own 404 here means an unknown route, which must not pass for a missing key.
    let error = match server_error(&response.body).filter(|_| status != 404) {
        Some(error) => with_status(error.into(), status),
        None => unexpected(url, status),
    };
    error.with_retry_after(response.retry_after.as_deref().and_then(parse_retry_after))
}

pub(super) fn with_status(error: Error, status: u16) -> Error {
    let is_transient = error.is_transient() || is_transient_status(status);
    error.with_transient(is_transient)
}

/// Withdraws the warning that a call may take effect, unless it is a write.
pub(super) fn of_call(error: Error, is_write: bool) -> Error {
    let may_be_stored = is_write && error.may_be_stored();
    error.with_may_be_stored(may_be_stored)
}

/// The header has seconds or a date. On wasm32, which has no `SystemTime::now`, a date is ignored.
fn parse_retry_after(header: &str) -> Option<Duration> {
    if let Ok(seconds) = header.parse() {
        return Some(Duration::from_secs(seconds));
    }
    if cfg!(target_family = "wasm") {
        return None;
    }
    let time = httpdate::parse_http_date(header).ok()?;
    Some(time.duration_since(SystemTime::now()).unwrap_or_default())
}
