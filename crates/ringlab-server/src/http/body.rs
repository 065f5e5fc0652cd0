//! Bounds the size, duration and total memory of request and response bodies.

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, BodyDataStream, HttpBody};
use bytes::Bytes;
use futures_util::StreamExt;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

use crate::Config;
use crate::api_error::{ApiError, ApiResult, Code};

/// Bodies up to this size are bounded by the connection limit alone, so that small requests keep
/// working while large ones fill the budget.
const UNCOUNTED_BYTES: usize = 4 << 10;

/// The memory budget for bodies.
pub(super) struct Buffers {
    free: Arc<Semaphore>,
    /// The most that one body is charged. A key's siblings can exceed the whole budget and must
    /// still be readable. This is over half the budget, so there is only one such body at a time.
    charge_max: usize,
    timeout: Duration,
}

/// A share of the budget, returned on drop.
#[derive(Default)]
pub(super) struct Reservation(Option<OwnedSemaphorePermit>);

struct ReservedBytes {
    bytes: Bytes,
    _reservation: Reservation,
}

impl Buffers {
    pub(super) fn new(config: &Config) -> Self {
        let capacity = config.buffer_bytes_max.min(Semaphore::MAX_PERMITS);
        Self {
            free: Arc::new(Semaphore::new(capacity)),
            charge_max: capacity / 4 * 3,
            timeout: config.client_timeout,
        }
    }

    pub(super) fn reserve(&self, bytes: usize) -> ApiResult<Reservation> {
        let mut reservation = Reservation::default();
        self.grow(&mut reservation, bytes)?;
        Ok(reservation)
    }

    /// Makes `reservation` cover at least `bytes`.
    pub(super) fn grow(&self, reservation: &mut Reservation, bytes: usize) -> ApiResult<()> {
        if bytes <= UNCOUNTED_BYTES {
            return Ok(());
        }
        let held = reservation
            .0
            .as_ref()
            .map_or(0, OwnedSemaphorePermit::num_permits);
        let missing = bytes.min(self.charge_max).saturating_sub(held);
        let missing = u32::try_from(missing).unwrap_or(u32::MAX);
        let Ok(mut permit) = self.free.clone().try_acquire_many_owned(missing) else {
            return Err(Code::Overloaded.error("too much data is in flight; try again later"));
        };
        if let Some(held) = reservation.0.take() {
            permit.merge(held);
        }
        reservation.0 = Some(permit);
        Ok(())
    }

    /// Reads a whole body. Memory is reserved as data arrives, not as it is announced.
    pub(super) async fn read(&self, body: Body, limit: usize) -> ApiResult<Bytes> {
        let (bytes, reservation) = self.read_reserved(body, limit).await?;
        Ok(reservation.attach(bytes))
    }

    /// Like [`read`](Self::read), for a caller that keeps the reservation for what it parses.
    pub(super) async fn read_reserved(
        &self,
        body: Body,
        limit: usize,
    ) -> ApiResult<(Vec<u8>, Reservation)> {
        let too_large = || Code::TooLarge.error(format!("the body exceeds {limit} bytes"));
        if body.size_hint().lower() > limit as u64 {
            return Err(too_large());
        }
        let started = Instant::now();
        let mut chunks = body.into_data_stream();
        let (mut bytes, mut reservation) = (Vec::new(), Reservation::default());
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
        let Ok(chunk) = timeout_at(started + self.timeout, chunks.next()).await else {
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
        match self.0 {
            Some(_) => Bytes::from_owner(ReservedBytes {
                bytes,
                _reservation: self,
            }),
            None => bytes,
        }
    }
}

impl AsRef<[u8]> for ReservedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}
