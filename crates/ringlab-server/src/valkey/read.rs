//! Reads a key's value and deadline.

use std::time::{SystemTime, UNIX_EPOCH};

use redis::{Value, pipe};
use ringlab::store::api::Object;
use ringlab::store::model::pair::VALUE_BYTES_MAX;

use super::routing::{Access, Request};
use super::stamp::{HEADER_BYTES, Stored};
use super::{Gateway, api_error, parse};
use crate::api_error::{ApiResult, Code};

/// What `PTTL` and `PEXPIRETIME` answer for a missing key. For one that never expires, it is -1.
const MISSING: i64 = -2;
/// How far `PTTL` may count down during a read before the key is taken to have been rewritten.
const COUNTDOWN_MILLIS_MAX: i64 = 50;

/// A key's value, not yet decoded.
pub(super) struct Found {
    pub(super) stored: Stored,
    expires_at: Option<u64>,
}

impl Found {
    pub(super) fn decode(self) -> ApiResult<Object> {
        Object::decode(self.stored.value, self.expires_at)
    }
}

impl Gateway {
    pub(super) async fn get(&self, key: &[u8]) -> ApiResult<Option<Found>> {
        let is_absolute = self.topology().has_expire_time();
        let expiry = if is_absolute { "PEXPIRETIME" } else { "PTTL" };
        // A full server refuses every command in a transaction. So the expiry is read before and
        // after the value, and the read is repeated if a write has changed it in between.
        let mut commands = pipe();
        commands.cmd(expiry).arg(key);
        // Other clients can store up to 512 MB, so fetch at most one byte more than the limit.
        commands.getrange(key, 0, (HEADER_BYTES + VALUE_BYTES_MAX) as isize);
        commands.cmd(expiry).arg(key);
        let mut request = Request::new(self, key);
        let (bytes, millis) = loop {
            let replies = request
                .execute(|| commands.clone(), Access::Read)
                .await
                .map_err(api_error)?;
            let (before, bytes, after): (i64, Vec<u8>, i64) = parse(Some(Value::Array(replies)))?;
            let has_counted_down = !is_absolute
                && after >= 0
                && (0..=COUNTDOWN_MILLIS_MAX).contains(&(before - after));
            if before == after || has_counted_down {
                break (bytes, after);
            }
        };
        if millis == MISSING {
            return Ok(None);
        }
        let stored = Stored::parse(bytes.into());
        if stored.value.len() > VALUE_BYTES_MAX {
            return Err(Code::Conflict.error(format!(
                "the stored value exceeds {VALUE_BYTES_MAX} bytes; read it with a Valkey client"
            )));
        }
        let origin = if is_absolute { 0 } else { unix_millis() };
        let expires_at = u64::try_from(millis).ok().map(|millis| origin + millis);
        Ok(Some(Found { stored, expires_at }))
    }
}

fn unix_millis() -> u64 {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH);
    elapsed.unwrap_or_default().as_millis() as u64
}
