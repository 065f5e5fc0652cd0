//! Reads a key's value and deadline.
//!
//! They take two commands, which run in a transaction. If the server refuses that, as a full Redis
//! does, the deadline is read before and after the value, until it is the same.

use std::sync::atomic::Ordering;

use redis::{Cmd, Value, cmd, pipe};
use ringlab_core::store::api::{Object, Versions};
use ringlab_core::store::model::pair::VALUE_BYTES_MAX;

use super::clock::Clock;
use super::keys::CONTEXT;
use super::routing::{Access, Request};
use super::stamp::{HEADER_BYTES, Stored, plain_etag};
use super::{Gateway, api_error, parse};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::KeyState;

/// What `PTTL` and `PEXPIRETIME` answer for a missing key. For one that never expires, it is -1.
pub(super) const MISSING: i64 = -2;
/// How far `PTTL` may count down during a read before the key is taken to have been rewritten.
const COUNTDOWN_MILLIS_MAX: i64 = 50;
/// How much of a string is fetched to tell its ETag. It holds both headers.
const STATE_BYTES: usize = 320;

/// A key's value, not yet decoded.
pub(super) struct Found {
    stored: Stored,
    expires_at: Option<u64>,
    exact_deadline: Option<u64>,
}

impl Found {
    /// `reply` is the answer to `expiry`.
    pub(super) fn new(stored: Stored, expiry: ExpiryCommand, reply: i64) -> Self {
        let expires_at = expiry.deadline(reply);
        Self {
            stored,
            expires_at,
            exact_deadline: expires_at.filter(|_| expiry.is_exact()),
        }
    }

    pub(super) fn etag(&self) -> String {
        self.stored.etag(self.exact_deadline)
    }

    pub(super) fn decode(self) -> ApiResult<Object> {
        Object::decode(self.stored.value, self.expires_at)
    }
}

/// The command that reports a key's expiry.
#[derive(Clone, Copy)]
pub(super) enum ExpiryCommand {
    /// It reports the deadline.
    Absolute,
    /// It reports the time that remains on this clock.
    Relative(Clock),
}

impl ExpiryCommand {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Absolute => "PEXPIRETIME",
            Self::Relative(_) => "PTTL",
        }
    }

    /// Returns whether every read gives the same deadline, so that it can be part of an ETag.
    pub(super) const fn is_exact(self) -> bool {
        matches!(self, Self::Absolute)
    }

    /// Converts a reply that has just arrived to Unix milliseconds.
    pub(super) fn deadline(self, reply: i64) -> Option<u64> {
        let origin = match self {
            Self::Absolute => 0,
            Self::Relative(clock) => clock.unix_millis(),
        };
        u64::try_from(reply).ok().map(|millis| origin + millis)
    }
}

/// One read in progress.
struct Reader<'a> {
    gateway: &'a Gateway,
    request: Request<'a>,
    expiry: ExpiryCommand,
}

impl Gateway {
    pub(super) fn expiry_command(&self, key: &[u8]) -> ExpiryCommand {
        let topology = self.topology();
        if topology.has_expire_time() {
            ExpiryCommand::Absolute
        } else {
            ExpiryCommand::Relative(topology.clock_of(key))
        }
    }

    pub(super) async fn get(&self, key: &[u8]) -> ApiResult<Option<Found>> {
        // Other clients can store up to 512 MB, so fetch at most one byte more than the limit.
        match self
            .get_start(key, HEADER_BYTES + VALUE_BYTES_MAX + 1)
            .await?
        {
            Some(found) if found.stored.value.len() > VALUE_BYTES_MAX => Err(too_large()),
            found => Ok(found),
        }
    }

    /// Reads a key's ETag and deadline without fetching a long value, unless there are no scripts.
    pub(super) async fn state(&self, key: &[u8]) -> ApiResult<KeyState> {
        let start = self.get_start(key, STATE_BYTES).await?;
        let is_cut =
            |found: &Found| found.stored.is_plain() && found.stored.value.len() >= STATE_BYTES;
        let needs_digest = start.as_ref().is_some_and(is_cut);
        let deadline = start.as_ref().and_then(|found| found.exact_deadline);
        let (mut versions, mut hashed_bytes) = (versions(start)?, 0);
        if needs_digest {
            match self.digest(key).await? {
                Some((digest, bytes)) => {
                    versions.etag = Some(plain_etag(digest, deadline));
                    hashed_bytes = bytes;
                }
                None => {
                    versions = self::versions(self.get(key).await?)?;
                    hashed_bytes = Object::json_bytes(&versions.objects);
                }
            }
        }
        Ok(KeyState {
            versions,
            hashed_bytes,
        })
    }

    async fn get_start(&self, key: &[u8], bytes: usize) -> ApiResult<Option<Found>> {
        let expiry = self.expiry_command(key);
        let mut reader = Reader {
            gateway: self,
            request: Request::new(self, key),
            expiry,
        };
        let (bytes, millis) = reader.read(bytes).await?;
        let stored = bytes.filter(|_| millis != MISSING);
        Ok(stored.map(|bytes| Found::new(Stored::parse(bytes.into()), expiry, millis)))
    }
}

/// Returns the result of a read that `found` this.
pub(super) fn versions(found: Option<Found>) -> ApiResult<Versions> {
    Ok(Versions {
        etag: found.as_ref().map(|found| found.etag()),
        objects: Vec::from_iter(found.map(Found::decode).transpose()?),
        context: CONTEXT.to_owned(),
        newest: None,
    })
}

fn too_large() -> ApiError {
    Code::Conflict.error(format!(
        "the stored value exceeds {VALUE_BYTES_MAX} bytes; use a Valkey client for it"
    ))
}

impl Reader<'_> {
    /// Returns the first `bytes` of the stored string, and its expiry.
    async fn read(&mut self, bytes: usize) -> ApiResult<(Option<Vec<u8>>, i64)> {
        let key = self.request.key;
        let fetch = Cmd::getrange(key, 0, bytes as isize - 1);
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
            let has_counted_down = !self.expiry.is_exact()
                && after >= 0
                && (0..=COUNTDOWN_MILLIS_MAX).contains(&(before - after));
            if before == after || has_counted_down {
                return Ok((bytes, after));
            }
        }
    }

    fn expiry(&self) -> Cmd {
        let mut command = cmd(self.expiry.name());
        command.arg(self.request.key);
        command
    }
}
