//! Reads a key's value and deadline.
//!
//! They take separate commands, which run in a transaction. If the server refuses that, as a full Redis
//! does, the deadline is read before and after the value, until it is the same.

use std::sync::atomic::Ordering;

use redis::{Cmd, Value, pipe};
use ringlab_core::internal::api::{Object, Versions};
use ringlab_core::store::model::pair::VALUE_BYTES_MAX;

use super::address_check::check_not_left_behind;
use super::expiry::{ExpiryCommand, MISSING, deadline};
use super::keys::CONTEXT;
use super::routing::{Access, Request};
use super::stamp::{HEADER_BYTES, Stored, plain_etag};
use super::{Gateway, api_error, parse};
use crate::api_error::{ApiResult, Code};
use crate::backend::KeyState;

/// How much of a string is fetched to tell its ETag. It holds both headers.
const STATE_BYTES: usize = 320;

/// A key's value, not yet decoded.
pub(super) struct Found {
    stored: Stored,
    expires_at: Option<u64>,
}

impl Found {
    /// `expiry` is what `PEXPIRETIME` answers for the key.
    pub(super) fn new(stored: Stored, expiry: i64) -> Self {
        Self {
            stored,
            expires_at: deadline(expiry),
        }
    }

    pub(super) fn etag(&self) -> String {
        self.stored.etag(self.expires_at)
    }

    pub(super) fn decode(self) -> ApiResult<Object> {
        Object::decode(self.stored.value, self.expires_at)
    }
}

/// One read in progress.
struct Reader<'a> {
    gateway: &'a Gateway,
    request: Request<'a>,
    expiry: ExpiryCommand,
}

impl Gateway {
    pub(super) async fn get(&self, key: &[u8]) -> ApiResult<Option<Found>> {
        // Other clients can store up to 512 MB, so fetch at most one byte more than the limit.
        let found = self.get_start(key, HEADER_BYTES + VALUE_BYTES_MAX + 1);
        within_limit(found.await?)
    }

    /// Reads a key's ETag and deadline without fetching a long value, unless there are no scripts.
    pub(super) async fn state(&self, key: &[u8]) -> ApiResult<KeyState> {
        let start = self.get_start(key, STATE_BYTES).await?;
        let is_cut =
            |found: &Found| found.stored.is_plain() && found.stored.value.len() >= STATE_BYTES;
        let needs_digest = start.as_ref().is_some_and(is_cut);
        let deadline = start.as_ref().and_then(|found| found.expires_at);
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
        let topology = self.topology();
        check_not_left_behind(&topology)?;
        let mut reader = Reader {
            gateway: self,
            request: Request::new(self, key),
            expiry: topology.expiry_command(),
        };
        let (bytes, millis) = reader.read(bytes).await?;
        let stored = bytes.filter(|_| millis != MISSING);
        Ok(stored.map(|bytes| Found::new(Stored::parse(bytes.into()), millis)))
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

/// Fails if another client has stored more than a value may have.
pub(super) fn within_limit(found: Option<Found>) -> ApiResult<Option<Found>> {
    match found {
        Some(found) if found.stored.value.len() > VALUE_BYTES_MAX => Err(Code::Conflict.error(
            format!("the stored value exceeds {VALUE_BYTES_MAX} bytes; use a Valkey client for it"),
        )),
        found => Ok(found),
    }
}

impl Reader<'_> {
    /// Returns the first `bytes` of the stored string, and its expiry.
    async fn read(&mut self, bytes: usize) -> ApiResult<(Option<Vec<u8>>, i64)> {
        let key = self.request.key;
        let fetch = Cmd::getrange(key, 0, bytes as isize - 1);
        let lacks_transactions = &self.gateway.lacks_transactions;
        while !lacks_transactions.load(Ordering::Relaxed) {
            let mut commands = pipe();
            commands.cmd("MULTI").add_command(fetch.clone());
            self.expiry.add_to(&mut commands, key);
            commands.cmd("EXEC");
            let (commands, access) = (|| commands.clone(), Access::ReadTransaction);
            match self.request.execute(commands, access).await {
                Ok(mut replies) => {
                    let mut replies = parse::<Vec<Value>>(replies.pop())?.into_iter();
                    let bytes = parse(replies.next())?;
                    if let Some(expiry) = self.expiry.parse(&mut replies)? {
                        return Ok((bytes, expiry));
                    }
                }
                Err(failure) if failure.has_code("OOM") => break,
                Err(failure) if failure.lacks_transactions() => {
                    lacks_transactions.store(true, Ordering::Relaxed);
                    break;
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
        self.expiry.add_to(&mut commands, self.request.key);
        commands.add_command(fetch);
        self.expiry.add_to(&mut commands, self.request.key);
        loop {
            let replies = self.request.execute(|| commands.clone(), Access::Read);
            let mut replies = replies.await.map_err(api_error)?.into_iter();
            let before = self.expiry.parse(&mut replies)?;
            let bytes = parse(replies.next())?;
            if let Some(after) = self.expiry.parse(&mut replies)?
                && before == Some(after)
            {
                return Ok((bytes, after));
            }
        }
    }
}
