//! Streams ranges from an old owner to new owners, with one batch in flight per target.
//!
//! A batch can carry hundreds of small ranges, so joining a large cluster does not cost a round
//! trip per range. Each batch is read just before it is first sent. Later writes reach the target
//! directly, because all writes go to both old and new owners after the announcement.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use crate::ring::hash::Token;
use crate::ring::{NodeId, TokenRange};
use crate::sorted::SortedMap;
use crate::store::protocol::layout::Change;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Event, MembershipMessage, Message, TimerId};
use crate::store::storage::{Batch, PAGE_BYTES, RangeSet, Storage, StorageEngine};
use crate::time::doubled;

/// The maximum number of preloaded rows, and of written records, in a batch. Small batches let
/// requests interleave with the transfer and make its progress visible.
pub(crate) const BATCH_KEYS_MAX: u64 = 256;
/// The maximum size of a batch in bytes, unless the keys of a single token exceed it.
pub(crate) const BATCH_BYTES_MAX: u64 = 4 << 20;
/// The maximum number of ranges in a batch.
pub(crate) const BATCH_RANGES_MAX: usize = 4_096;
/// The maximum number of targets that a source streams to at once.
pub(crate) const STREAMS_MAX: usize = 4;
/// How long a source waits for a batch to be acknowledged before resending it.
pub(crate) const BATCH_TIMEOUT: Duration = Duration::from_secs(10);
/// The number of resends before the change is reported as stuck. Resends then continue with
/// backoff, so that a target that comes back can resume.
pub(crate) const BATCH_RETRIES_MAX: u32 = 5;
/// Caps the resend backoff at 5 minutes and 20 seconds.
const BATCH_DOUBLINGS_MAX: u32 = 5;

/// The data that one source has to send for one change.
#[derive(Clone, Debug)]
pub(crate) struct Transfer {
    version: u64,
    leader: NodeId,
    /// The unfinished streams, by target.
    streams: SortedMap<NodeId, Stream>,
}

/// The progress of the stream to one target.
#[derive(Clone, Debug)]
struct Stream {
    remaining: VecDeque<TokenRange>,
    /// The number of the next batch.
    next: u64,
    in_flight: Option<Arc<Batch>>,
    retries: u32,
}

impl Transfer {
    /// Prepares the streams that `change` assigns to this node, without sending anything. If there
    /// are none, the transfer is already done.
    pub(crate) fn new(change: &Change, generation: u64, out: &Outbox<'_>) -> Self {
        let targets = change.copies.get(&out.id).into_iter().flatten();
        let streams = targets.map(|(&target, ranges)| (target, Stream::new(ranges, generation)));
        Self {
            version: change.version,
            leader: change.leader,
            streams: streams.collect(),
        }
    }

    pub(crate) const fn version(&self) -> u64 {
        self.version
    }

    /// Returns whether every target has acknowledged all of its batches.
    pub(crate) fn is_done(&self) -> bool {
        self.streams.is_empty()
    }

    /// Handles `target`'s acknowledgement of a batch. Returns whether the next batch may be sent.
    pub(crate) fn handle_ack(&mut self, target: NodeId, number: u64, out: &mut Outbox<'_>) -> bool {
        let Some(stream) = self.streams.get_mut(&target) else {
            return false;
        };
        // A resent batch can be acknowledged twice, and the second must not count for the next
        // batch.
        let Some(batch) = stream.in_flight.take_if(|batch| batch.number == number) else {
            return false;
        };
        stream.retries = 0;
        out.cancel_timer(TimerId::Batch(target));
        out.observe(Event::BatchConfirmed {
            to: target,
            load: batch.load,
            at: batch.first_token(),
        });
        if stream.remaining.is_empty() {
            self.streams.remove(&target);
        }
        true
    }

    /// Resends the unacknowledged batch. Returns `true` if none is in flight, in which case the
    /// caller should try to send the next one.
    pub(crate) fn handle_timeout(&mut self, target: NodeId, out: &mut Outbox<'_>) -> bool {
        let Some(stream) = self.streams.get_mut(&target) else {
            return false;
        };
        // The timer also runs while the next batch could not be read.
        let Some(batch) = stream.in_flight.clone() else {
            return true;
        };
        if stream.retries == BATCH_RETRIES_MAX {
            out.observe(Event::ChangeStuck {
                version: self.version,
                waiting: vec![target],
            });
        }
        let doublings = stream.retries.saturating_sub(BATCH_RETRIES_MAX - 1);
        stream.retries = stream.retries.saturating_add(1);
        let timeout = doubled(BATCH_TIMEOUT, doublings.min(BATCH_DOUBLINGS_MAX));
        send(target, batch, timeout, out);
        false
    }

    /// Sends a batch on each idle stream among the first [`STREAMS_MAX`], or notifies the leader if
    /// all have finished. After a read error, the batch timer triggers a retry.
    pub(crate) fn send_batches<C: StorageEngine>(
        &mut self,
        storage: &Storage<C>,
        out: &mut Outbox<'_>,
    ) -> Result<(), C::Error> {
        for (&target, stream) in self.streams.iter_mut().take(STREAMS_MAX) {
            if stream.in_flight.is_some() {
                continue;
            }
            // Set the timer first so that a failed read is retried. Sending resets it.
            out.set_timer_with_jitter(TimerId::Batch(target), BATCH_TIMEOUT);
            let batch = Arc::new(stream.next_batch(self.version, storage)?);
            stream.in_flight = Some(batch.clone());
            out.observe(Event::BatchSent {
                to: target,
                load: batch.load,
                at: batch.first_token(),
            });
            send(target, batch, BATCH_TIMEOUT, out);
        }
        if self.streams.is_empty() {
            let version = self.version;
            let streamed = Message::Membership(MembershipMessage::Streamed { version });
            out.send(self.leader, streamed);
        }
        Ok(())
    }
}

fn send(target: NodeId, batch: Arc<Batch>, timeout: Duration, out: &mut Outbox<'_>) {
    out.set_timer_with_jitter(TimerId::Batch(target), timeout);
    out.send(target, Message::Membership(MembershipMessage::Batch(batch)));
}

impl Stream {
    fn new(ranges: &RangeSet, generation: u64) -> Self {
        Self {
            remaining: ranges.ranges().collect(),
            // Acknowledgements addressed to an earlier generation must not match.
            next: generation << 32,
            in_flight: None,
            retries: 0,
        }
    }

    /// Reads the next batch, splitting its last range if needed. On error, no range is consumed.
    fn next_batch<C: StorageEngine>(
        &mut self,
        version: u64,
        storage: &Storage<C>,
    ) -> Result<Batch, C::Error> {
        let mut ranges = Vec::new();
        let result = self.take_ranges(storage, &mut ranges);
        let set = ranges.iter().copied().collect();
        match result.and_then(|()| Batch::from_storage(version, self.next, set, storage)) {
            Ok(batch) => {
                self.next += 1;
                Ok(batch)
            }
            Err(error) => {
                // A range that was dropped here would never be copied, and its source deletes it
                // later.
                for range in ranges.into_iter().rev() {
                    self.remaining.push_front(range);
                }
                Err(error)
            }
        }
    }

    /// Returns the last token that the next batch may cover. The load alone does not bound the
    /// reading: it omits tombstones and obsolete entries, and is known only afterwards.
    fn read_limit<C: StorageEngine>(&self, storage: &Storage<C>) -> Result<Token, C::Error> {
        if storage.fits_in(PAGE_BYTES) {
            return Ok(Token(u64::MAX));
        }
        let mut budget = PAGE_BYTES;
        let mut records = 0;
        let mut last = None;
        let ranges = self.remaining.iter().copied().take(BATCH_RANGES_MAX);
        let next = storage.scan_ranges(ranges, &mut budget, &mut |key, _| {
            records += 1;
            // A batch ends at a token, so keys that share one must go together.
            let is_new_token = last.replace(key.token()) != Some(key.token());
            if records > BATCH_KEYS_MAX && is_new_token {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        })?;
        Ok(Token(next.map_or(u64::MAX, |next| next.0.wrapping_sub(1))))
    }

    /// Moves as many of the remaining ranges into `ranges` as fit in one batch.
    fn take_ranges<C: StorageEngine>(
        &mut self,
        storage: &Storage<C>,
        ranges: &mut Vec<TokenRange>,
    ) -> Result<(), C::Error> {
        let mut keys = BATCH_KEYS_MAX;
        let mut bytes = BATCH_BYTES_MAX;
        let limit = self.read_limit(storage)?;
        while let Some(&range) = self.remaining.front() {
            if Token(range.after.0.wrapping_add(1)) > limit {
                break;
            }
            let readable = TokenRange {
                to: range.to.min(limit),
                ..range
            };
            let mut prefix = storage.try_range_prefix(readable, keys, bytes)?;
            if prefix.is_none() && ranges.is_empty() {
                // Always send at least one key, however large.
                prefix = storage
                    .try_range_prefix(readable, 1, u64::MAX)?
                    .or(Some(readable));
            }
            let Some(part) = prefix else {
                break;
            };
            let load = storage.try_load_in(part)?;
            ranges.push(part);
            self.remaining.pop_front();
            // The batch is full in the middle of this range, and the next one starts with the rest.
            if part.to != range.to {
                let after = part.to;
                self.remaining.push_front(TokenRange { after, ..range });
                break;
            }
            keys = keys.saturating_sub(load.keys);
            bytes = bytes.saturating_sub(load.bytes);
            if ranges.len() == BATCH_RANGES_MAX {
                break;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
