//! The timers for the deadlines of requests. Requests that start in one batch expire at the same
//! time, so they share a timer.

use crate::sorted::SortedMap;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{RequestId, TimerId};
use crate::time::Instant;

#[derive(Clone, Debug, Default)]
pub(super) struct Deadlines {
    shared: SortedMap<Instant, SharedDeadline>,
}

#[derive(Clone, Debug, Default)]
struct SharedDeadline {
    /// All requests that were started with this deadline. Finished ones are not removed.
    requests: Vec<RequestId>,
    unfinished: usize,
}

impl Deadlines {
    /// Schedules the timeout of request `id` for the time `at`, and returns the ID of its timer.
    pub(super) fn start(&mut self, id: RequestId, at: Instant, out: &mut Outbox<'_>) -> TimerId {
        if !out.is_batch {
            out.set_timer(TimerId::Request(id), at);
            return TimerId::Request(id);
        }
        let timer = TimerId::SharedDeadline(at);
        let shared = self.shared.entry(at).or_insert_with(|| {
            out.set_timer(timer, at);
            SharedDeadline::default()
        });
        shared.requests.push(id);
        shared.unfinished += 1;
        timer
    }

    /// Records that a request has finished, and cancels its `timer` unless others still need it.
    pub(super) fn finish(&mut self, timer: TimerId, out: &mut Outbox<'_>) {
        if let TimerId::SharedDeadline(at) = timer
            && let Some(shared) = self.shared.get_mut(&at)
        {
            shared.unfinished -= 1;
            if shared.unfinished > 0 {
                return;
            }
            self.shared.remove(&at);
        }
        out.cancel_timer(timer);
    }

    /// Returns the requests that were started with the shared deadline `at`.
    pub(super) fn sharing(&self, at: Instant) -> Vec<RequestId> {
        let shared = self.shared.get(&at);
        shared.map_or_else(Vec::new, |shared| shared.requests.clone())
    }
}
