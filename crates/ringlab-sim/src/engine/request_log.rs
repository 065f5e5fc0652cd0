//! Numbers the users' requests, and follows each until it is answered.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::model::pair::{Key, Value};

use super::inbox::NodeEvent;
use super::{COORDINATOR, trace};
use crate::engine::protocol::{Request, Trace, User};
use crate::world::cluster::CompletedRequest;

/// A key and its new value, or `None` for a delete.
type Write = (Key, Option<Value>);

/// The unanswered requests, and the trace of the latest one. No number is used twice.
#[derive(Clone, Debug, Default)]
pub(super) struct RequestLog {
    last_number: u64,
    /// Unanswered requests by number, each with the write it makes, if any.
    pending: SortedMap<u64, Option<Write>>,
    trace: Option<Trace>,
}

impl RequestLog {
    /// Returns the number of unanswered requests.
    pub(super) fn pending(&self) -> usize {
        self.pending.len()
    }

    pub(super) const fn trace(&self) -> Option<&Trace> {
        self.trace.as_ref()
    }

    /// Starts to trace `request`, and returns its number.
    pub(super) fn begin(
        &mut self,
        user: User,
        request: Request,
        token: Token,
        write: Option<Write>,
    ) -> u64 {
        self.last_number += 1;
        self.pending.insert(self.last_number, write);
        self.trace = Some(Trace {
            id: self.last_number,
            user,
            token,
            coordinator: COORDINATOR,
            steps: Vec::new(),
            answer: None,
            fallbacks: Vec::new(),
            request,
        });
        self.last_number
    }

    /// Returns whether the event has changed the trace.
    pub(super) fn record_event(&mut self, observed: &NodeEvent) -> bool {
        let trace = self.trace.as_mut();
        trace.is_some_and(|trace| trace::record_event(trace, observed))
    }

    /// Ends a request. Returns its write, if any, and whether the trace has changed.
    pub(super) fn finish(&mut self, reply: &CompletedRequest) -> (Option<Write>, bool) {
        let write = self.pending.remove(&reply.number).flatten();
        let Some(trace) = self.trace.as_mut().filter(|trace| trace.id == reply.number) else {
            return (write, false);
        };
        trace::record_answer(trace, reply.at, reply.outcome.as_ref());
        (write, true)
    }

    /// Forgets all requests, which a new cluster will never answer.
    pub(super) fn clear(&mut self) {
        self.pending.clear();
        self.trace = None;
    }
}
