//! What the calls of a client share: its connections, its limits and the address that works.

use std::time::Duration;

use ringlab_core::kv::{Code, Error, Result};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::attempts::Attempts;
use super::slots::{Lane, Slot, Slots};
use super::transport::Transport;
use crate::exchange::Exchange;

/// How long a poll stays at an address that the client has left. It may be about to be answered.
const FAILOVER_GRACE: Duration = Duration::from_millis(500);

pub(super) struct Sender {
    pub(super) transport: Transport,
    pub(super) timeout: Duration,
    retries: u32,
    slots: Slots,
    /// The index of the address for the next call. It changes only after a failure.
    address: watch::Sender<usize>,
}

impl Sender {
    pub(super) fn new(transport: Transport, slots: Slots, timeout: Duration, retries: u32) -> Self {
        let address = watch::Sender::new(0);
        Self {
            transport,
            timeout,
            retries,
            slots,
            address,
        }
    }

    /// Sends a request, and repeats it while it fails for a transient reason and without effect.
    pub(super) async fn call<T>(&self, lane: Lane, exchange: &Exchange<T>) -> Result<T> {
        let (_slot, mut attempts) = self.begin(lane).await?;
        loop {
            let error = match attempts.send(exchange).await {
                Err(error) if error.is_transient() => error,
                result => return result,
            };
            if !attempts.advance(&error, !error.may_be_stored()).await {
                return Err(error);
            }
        }
    }

    /// Waits until there is room for a call. The wait counts towards the timeout of its first attempt.
    pub(super) async fn begin(&self, lane: Lane) -> Result<(Slot<'_>, Attempts<'_>)> {
        let started = Instant::now();
        let slot = timeout(self.timeout, self.slots.acquire(lane)).await.map_err(|_| {
            let message = "the timeout passed while the call waited behind this client's earlier calls; \
                           make fewer at once, or raise the timeout";
            Error::new(Code::Timeout, message)
        })?;
        let left = self.timeout.saturating_sub(started.elapsed());
        Ok((
            slot,
            Attempts::new(self, self.retries, self.timeout).with_first_timeout(left),
        ))
    }

    pub(super) fn address(&self) -> usize {
        *self.address.borrow()
    }

    /// Returns the address after one that has failed, and sends later calls there.
    pub(super) fn leave(&self, failed: usize) -> usize {
        let next = (failed + 1) % self.transport.urls().len();
        self.address.send_if_modified(|current| {
            // A concurrent call may have moved on already.
            let moves = *current == failed && next != failed;
            if moves {
                *current = next;
            }
            moves
        });
        next
    }

    /// Waits until the client has moved from `address` to another, and stayed away for a while.
    pub(super) async fn has_left(&self, address: usize) {
        let mut changes = self.address.subscribe();
        while changes.changed().await.is_ok() {
            sleep(FAILOVER_GRACE).await;
            if self.address() != address {
                return;
            }
        }
    }
}
