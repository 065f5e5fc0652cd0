//! Remembers the users' latest requests, and what came of each.

use std::collections::VecDeque;

use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Event, Outcome};

use super::read_checker::misses;
use super::tracer::VALUE_BYTES_SHOWN;
use crate::engine::protocol::{Answer, Request, Trace};
use crate::engine::{Engine, answer_to};
use crate::lab::protocol::{USER_REQUESTS_MAX, UserRequest};

/// The number of keys that a picture can name.
const KEYS_MAX: usize = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct Users {
    /// The keys of the latest puts, the latest first.
    pub(crate) keys: VecDeque<Key>,
    /// Oldest first.
    pub(crate) requests: VecDeque<UserRequest>,
    pub(crate) stale_reads: u64,
    /// The latest get that returned several values.
    pub(crate) siblings: Option<(Key, Siblings)>,
    /// The unanswered gets, each with its number, its key and the writes acknowledged before it.
    reads: Vec<(u64, Key, Siblings)>,
}

impl Users {
    /// Notes the request for `key` that `engine` has just been given, after `action` other actions.
    pub(super) fn record_request(
        &mut self,
        (trace, key): (&Trace, Key),
        action: u32,
        is_held: bool,
        engine: &Engine,
    ) {
        let shown = cut(key.bytes());
        let request = match &trace.request {
            Request::Put { value, .. } => {
                self.keys.retain(|other| *other != key);
                self.keys.push_front(key);
                self.keys.truncate(KEYS_MAX);
                let (key, value) = (shown, cut(value));
                Request::Put { key, value }
            }
            Request::Get { .. } => {
                let expected = engine.acknowledged(&key).cloned().unwrap_or_default();
                self.reads.push((trace.id, key, expected));
                Request::Get { key: shown }
            }
            Request::Delete { .. } => Request::Delete { key: shown },
        };
        if self.requests.len() == USER_REQUESTS_MAX {
            self.requests.pop_front();
        }
        self.requests.push_back(UserRequest {
            id: trace.id,
            action,
            user: trace.user,
            request,
            is_held,
            needed: 0,
            counted: Vec::new(),
            repaired: Vec::new(),
            answer: None,
            answered: None,
            is_stale: false,
        });
    }

    pub(super) fn record_event(&mut self, event: &Event) -> Option<()> {
        let (Event::Asked { request: id, .. }
        | Event::Replied { request: id, .. }
        | Event::Repaired { request: id, .. }) = event
        else {
            return None;
        };
        let request = self.request(id.number)?;
        // Even legs read. The one that fetches a write's context does not count towards W.
        let is_own_leg = matches!(request.request, Request::Get { .. }) == (id.leg % 2 == 0);
        match event {
            Event::Repaired { replicas, .. } => request.repaired.extend(replicas),
            Event::Asked { needed, .. } if is_own_leg => request.needed = *needed,
            Event::Replied { from, .. } if is_own_leg => request.counted.push(*from),
            _ => {}
        }
        Some(())
    }

    pub(super) fn record_answer(&mut self, number: u64, outcome: Option<&Outcome>, actions: u32) {
        let read = self.reads.extract_if(.., |read| read.0 == number).next();
        let mut is_stale = false;
        if let (Some((_, key, expected)), Some(Outcome::Values(answer))) = (read, outcome) {
            is_stale = misses(&answer.siblings, &expected);
            self.stale_reads += u64::from(is_stale);
            if answer.siblings.values().count() > 1 {
                self.siblings = Some((key, answer.siblings.clone()));
            }
        }
        if let Some(request) = self.request(number) {
            let answer = match answer_to(&request.request, outcome) {
                Answer::Values(values) => Answer::Values(values.iter().map(|it| cut(it)).collect()),
                other => other,
            };
            (request.answer, request.is_stale) = (Some(answer), is_stale);
            request.answered = Some(actions);
        }
    }

    /// Ends the unanswered requests, because their cluster has been replaced.
    pub(super) fn abandon_requests(&mut self) {
        self.reads.clear();
        for request in &mut self.requests {
            request.answer.get_or_insert(Answer::NoAnswer);
        }
    }

    pub(super) fn request(&mut self, number: u64) -> Option<&mut UserRequest> {
        // Users' requests are numbered consecutively.
        let index = number.checked_sub(self.requests.front()?.id)?;
        self.requests.get_mut(usize::try_from(index).ok()?)
    }
}

fn cut(bytes: &[u8]) -> Vec<u8> {
    bytes[..bytes.len().min(VALUE_BYTES_SHOWN)].to_vec()
}
