//! Lets only one gateway run a request that a browser has sent to several.
//!
//! The first gateway *claims* the request's id with a short-lived key, which listings leave out.

use std::time::Duration;

use futures_util::future::BoxFuture;
use redis::{Value, pipe};

use super::routing::{Access, Request};
use super::stamp::sha1_hex;
use super::{Gateway, api_error};
use crate::api_error::{ApiResult, Code};

/// The probes have the same start, so a Valkey user whose keys are restricted needs no further rule.
const PREFIX: &str = "ringlab-probe-request-";
/// A browser resends a request as soon as its connection breaks, long before this has passed.
const LIFETIME: Duration = Duration::from_mins(2);

impl Gateway {
    /// Returns whether this is the first request with this id that any gateway has seen.
    ///
    /// # Errors
    ///
    /// Fails if Valkey does not tell. An earlier copy of the request may then have been stored.
    pub fn claim_request(&self, id: &[u8]) -> BoxFuture<'_, ApiResult<bool>> {
        Box::pin(self.claim(format!("{PREFIX}{}", sha1_hex(id))))
    }

    async fn claim(&self, key: String) -> ApiResult<bool> {
        // Deletes and touches must go on working where nothing may be added.
        if self.check_keeps_keys(key.as_bytes()).is_err() {
            return Ok(true);
        }
        let lifetime = LIFETIME.as_millis() as u64;
        let commands = || pipe().set(&key, "").arg(("NX", "PX", lifetime)).clone();
        let claim = async {
            // A replica that gets the request's write has got this before, so it needs no wait.
            let mut request = Request::for_write(self, key.as_bytes(), Some(1)).await?;
            match request.execute(commands, Access::Write).await {
                Ok(replies) => Ok(replies != [Value::Nil]),
                Err(failure) if failure.has_code("OOM") => Ok(true),
                Err(failure) => Err(api_error(failure)),
            }
        };
        claim.await.map_err(|error| {
            // Any other gateway has been forbidden the same.
            let may_have_run = error.code != Code::Forbidden;
            error.uncertain_if(may_have_run)
        })
    }
}

/// Returns whether a key is a claim, and so no part of the user's data.
pub(super) fn is_claim(key: &[u8]) -> bool {
    let digest = key.strip_prefix(PREFIX.as_bytes());
    digest.is_some_and(|digest| digest.len() == 40 && digest.iter().all(u8::is_ascii_hexdigit))
}
