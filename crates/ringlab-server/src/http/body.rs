//! Bounds the size, duration and total memory of request and response bodies.

use std::time::Duration;

use axum::body::{Body, BodyDataStream, HttpBody};
use axum::http::request::Parts;
use bytes::Bytes;
use futures_util::{FutureExt, StreamExt};
use ringlab_core::ring::hash::{Token, token};
use ringlab_db::internal::backend::{KeyLimit, Limit, Permit, Usage, share_of};
use tokio::time::{Instant, timeout_at};

use super::limits::take_if;
use crate::Config;
use crate::access::Permission;
use crate::http_error::{ApiError, ApiResult, Code};

/// Bodies up to this size are bounded by the connection limit alone, so that small requests keep
/// working while large ones fill the budget.
pub(super) const UNCOUNTED_BYTES: usize = 4 << 10;
const FULL: &str = "too much data is in flight; try again later";

/// The memory budget for bodies, and the share of it that each kind of [`User`] may have.
pub(super) struct Buffers {
    all: Limit,
    read_token: Limit,
    watches: Limit,
    keys: KeyLimit,
    /// The most that one body is charged, which is a whole share. A key's siblings can exceed the
    /// budget and must still be readable, one such body at a time.
    charge_max: usize,
    timeout: Duration,
}

/// Whose share a body counts towards.
#[derive(Clone, Copy, Default)]
pub(super) struct User {
    pub(super) permission: Permission,
    pub(super) key: Option<Token>,
    pub(super) is_watch: bool,
}

/// A part of the budget, returned on drop.
#[derive(Default)]
pub(super) struct Reservation {
    user: User,
    bytes: usize,
    permits: [Option<Permit>; 4],
}

struct ReservedBytes {
    bytes: Bytes,
    _reservation: Reservation,
}

impl User {
    pub(super) fn of(request: &Parts) -> Self {
        Self {
            permission: Permission::of(&request.extensions),
            ..Self::default()
        }
    }

    pub(super) fn with_key(self, key: &[u8]) -> Self {
        let key = Some(token(key));
        Self { key, ..self }
    }
}

impl Buffers {
    pub(super) fn new(config: &Config) -> Self {
        let share = share_of(config.buffer_bytes_max);
        Self {
            all: Limit::new("buffer_bytes", config.buffer_bytes_max, FULL),
            read_token: Limit::new("read_token_buffer_bytes", share, FULL),
            watches: Limit::new("watch_buffer_bytes", share, FULL),
            keys: KeyLimit::new("key_buffer_bytes", share, FULL),
            charge_max: share,
            timeout: config.client_timeout,
        }
    }

    pub(super) fn usage(&self) -> [Usage; 4] {
        [
            self.all.usage(),
            self.read_token.usage(),
            self.watches.usage(),
            self.keys.usage(),
        ]
    }

    pub(super) fn reserve(&self, bytes: usize) -> ApiResult<Reservation> {
        self.reserve_for(User::default(), bytes)
    }

    pub(super) fn reserve_for(&self, user: User, bytes: usize) -> ApiResult<Reservation> {
        let mut reservation = Reservation {
            user,
            ..Reservation::default()
        };
        self.grow(&mut reservation, bytes)?;
        Ok(reservation)
    }

    /// Makes `reservation` cover at least `bytes`.
    pub(super) fn grow(&self, reservation: &mut Reservation, bytes: usize) -> ApiResult<()> {
        let missing = bytes.min(self.charge_max).saturating_sub(reservation.bytes);
        if bytes <= UNCOUNTED_BYTES || missing == 0 {
            return Ok(());
        }
        let user = reservation.user;
        let permits = [
            take_if(user.permission, &self.read_token, missing)?,
            user.is_watch
                .then(|| self.watches.try_take(missing))
                .transpose()?,
            user.key
                .map(|key| self.keys.try_take(key, missing))
                .transpose()?,
            Some(self.all.try_take(missing)?),
        ];
        for (held, permit) in reservation.permits.iter_mut().zip(permits) {
            match (held.as_mut(), permit) {
                (Some(held), Some(permit)) => held.merge(permit),
                (_, permit) => *held = permit,
            }
        }
        reservation.bytes += missing;
        Ok(())
    }

    /// Reads a whole body. Memory is reserved as data arrives, not as it is announced.
    pub(super) async fn read(&self, body: Body, limit: usize) -> ApiResult<Bytes> {
        let (bytes, reservation) = self.read_reserved(User::default(), body, limit).await?;
        Ok(reservation.attach(bytes))
    }

    /// Like [`read`](Self::read), for a caller that keeps the reservation for what it parses.
    pub(super) async fn read_reserved(
        &self,
        user: User,
        body: Body,
        limit: usize,
    ) -> ApiResult<(Vec<u8>, Reservation)> {
        let too_large = || {
            Code::TooLarge.error(format!(
                "the body exceeds {limit} bytes; send less, for example by dividing a value among \
                 several keys, or a list among several requests"
            ))
        };
        if body.size_hint().lower() > limit as u64 {
            return Err(too_large());
        }
        let started = Instant::now();
        let mut chunks = body.into_data_stream();
        let (mut bytes, mut reservation) = (Vec::new(), self.reserve_for(user, 0)?);
        while let Some(chunk) = self.next_chunk(&mut chunks, started).await? {
            if bytes.len() + chunk.len() > limit {
                return Err(too_large());
            }
            self.grow(&mut reservation, bytes.len() + chunk.len())?;
            bytes.extend_from_slice(&chunk);
        }
        Ok((bytes, reservation))
    }

    /// Waits for more of a body, until the client timeout has passed since `started`.
    pub(super) async fn next_chunk(
        &self,
        chunks: &mut BodyDataStream,
        started: Instant,
    ) -> ApiResult<Option<Bytes>> {
        // A small body arrives with its head, and needs no timer.
        let chunk = match chunks.next().now_or_never() {
            Some(chunk) => Ok(chunk),
            None => Box::pin(timeout_at(started + self.timeout, chunks.next())).await,
        };
        let Ok(chunk) = chunk else {
            let message = format!("the body did not arrive within {:?}", self.timeout);
            return Err(Code::RequestTimeout.error(message));
        };
        chunk
            .transpose()
            .map_err(|error| ApiError::bad_request(format!("the body is malformed: {error}")))
    }
}

impl Reservation {
    /// Holds the reservation for as long as `bytes` is in use.
    pub(super) fn attach(self, bytes: impl Into<Bytes>) -> Bytes {
        let bytes = bytes.into();
        if self.bytes == 0 {
            return bytes;
        }
        Bytes::from_owner(ReservedBytes {
            bytes,
            _reservation: self,
        })
    }
}

impl AsRef<[u8]> for ReservedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}
