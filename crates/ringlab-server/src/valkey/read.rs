//! Reads a key's value and deadline.
//!
//! They take two commands, which run in a transaction. If the server refuses that, as a full Redis
//! does, the deadline is read before and after the value, until it is the same.

use std::sync::atomic::Ordering;
use std::time::{SystemTime, UNIX_EPOCH};

use redis::{Cmd, Value, cmd, pipe};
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

/// One read in progress.
struct Reader<'a> {
    gateway: &'a Gateway,
    request: Request<'a>,
    /// Whether the server reports a key's deadline, and not its remaining time.
    is_absolute: bool,
}

impl Gateway {
    pub(super) async fn get(&self, key: &[u8]) -> ApiResult<Option<Found>> {
        let is_absolute = self.topology().has_expire_time();
        let mut reader = Reader {
            gateway: self,
            request: Request::new(self, key),
            is_absolute,
        };
        let (bytes, millis) = reader.read().await?;
        let Some(bytes) = bytes.filter(|_| millis != MISSING) else {
            return Ok(None);
        };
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

impl Reader<'_> {
    /// Returns the stored string and its expiry.
    async fn read(&mut self) -> ApiResult<(Option<Vec<u8>>, i64)> {
        let key = self.request.key;
        // Other clients can store up to 512 MB, so fetch at most one byte more than the limit.
        let fetch = Cmd::getrange(key, 0, (HEADER_BYTES + VALUE_BYTES_MAX) as isize);
        let lacks_transactions = &self.gateway.lacks_transactions;
        if !lacks_transactions.load(Ordering::Relaxed) {
            let mut commands = pipe();
            commands.cmd("MULTI").add_command(fetch.clone());
            commands.add_command(self.expiry()).cmd("EXEC");
            let (commands, access) = (|| commands.clone(), Access::ReadTransaction);
            match self.request.execute(commands, access).await {
                Ok(mut replies) => return parse(replies.pop()),
                Err(failure) if failure.has_code("OOM") => {}
                Err(failure) if failure.lacks_transactions() => {
                    lacks_transactions.store(true, Ordering::Relaxed);
                }
                Err(failure) => return Err(api_error(failure)),
            }
        }
        match self.read_between_expiries(fetch).await? {
            // `GETRANGE` also answers this for a key that was missing for only that instant.
            (Some(bytes), millis) if bytes.is_empty() && millis != MISSING => {
                self.read_between_expiries(Cmd::get(key)).await
            }
            found => Ok(found),
        }
    }

    async fn read_between_expiries(&mut self, fetch: Cmd) -> ApiResult<(Option<Vec<u8>>, i64)> {
        let mut commands = pipe();
        for command in [self.expiry(), fetch, self.expiry()] {
            commands.add_command(command);
        }
        loop {
            let replies = self.request.execute(|| commands.clone(), Access::Read);
            let replies = replies.await.map_err(api_error)?;
            let (before, bytes, after): (i64, _, i64) = parse(Some(Value::Array(replies)))?;
            let has_counted_down = !self.is_absolute
                && after >= 0
                && (0..=COUNTDOWN_MILLIS_MAX).contains(&(before - after));
            if before == after || has_counted_down {
                return Ok((bytes, after));
            }
        }
    }

    fn expiry(&self) -> Cmd {
        let mut command = cmd(if self.is_absolute {
            "PEXPIRETIME"
        } else {
            "PTTL"
        });
        command.arg(self.request.key);
        command
    }
}

fn unix_millis() -> u64 {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH);
    elapsed.unwrap_or_default().as_millis() as u64
}
