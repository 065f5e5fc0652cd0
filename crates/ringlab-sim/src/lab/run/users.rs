//! Remembers which keys the users have put, and what was unusual about their gets.

use std::collections::VecDeque;

use ringlab::store::model::pair::Key;
use ringlab::store::model::version::Siblings;
use ringlab::store::protocol::Outcome;

use super::read_checker::misses;
use crate::engine::Engine;
use crate::engine::protocol::Request;
use crate::world::cluster::tap::{Packet, Payload};

/// The number of keys that a picture can name.
const KEYS_MAX: usize = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct Users {
    /// The keys of the latest puts, the latest first.
    pub(crate) keys: VecDeque<Key>,
    pub(crate) stale_reads: u64,
    /// The latest get that returned several values.
    pub(crate) siblings: Option<(Key, Siblings)>,
    /// The latest get until it is answered: its number, its key and the writes acknowledged before.
    read: Option<(u64, Key, Siblings)>,
}

impl Users {
    /// Notes the request that `engine` has just been given.
    pub(super) fn record_request(&mut self, engine: &Engine) {
        let Some(trace) = engine.trace() else {
            return;
        };
        let Ok(key) = Key::new(trace.request.key()) else {
            return;
        };
        match trace.request {
            Request::Put { .. } => {
                self.keys.retain(|other| *other != key);
                self.keys.push_front(key);
                self.keys.truncate(KEYS_MAX);
            }
            Request::Get { .. } => {
                let expected = engine.acknowledged(&key).cloned().unwrap_or_default();
                self.read = Some((trace.id, key, expected));
            }
            Request::Delete { .. } => {}
        }
    }

    pub(super) fn record_packet(&mut self, packet: &Packet) {
        if let Payload::Reply(id, Outcome::Values(answer)) = &packet.payload
            && let Some((_, key, expected)) = self.read.take_if(|read| read.0 == id.number)
        {
            self.stale_reads += u64::from(misses(&answer.siblings, &expected));
            if answer.siblings.values().count() > 1 {
                self.siblings = Some((key, answer.siblings.clone()));
            }
        }
    }
}
