//! What end users ask of a cluster, and the clients that ask it for them.

use ringlab::store::client::{Client, Wish};
use ringlab::store::model::pair::{Key, Value};
use ringlab::store::model::version::ClusterId;

use super::{COORDINATOR, Engine};
use crate::engine::protocol::{Refused, Request, Trace, User};
use crate::engine::spec::WRITES_MAX;

impl Engine {
    /// The client of an end user and the name of its cluster: for contexts that are carried elsewhere.
    pub fn client(&mut self, user: User) -> (&mut Client, ClusterId) {
        let client = self.cluster.client(user as usize);
        // One that is made anew gives the same names to other writes.
        let cluster = self.situation.seed ^ u64::from(self.worlds) << u32::BITS;
        (client, ClusterId(cluster))
    }

    pub(super) fn request(&mut self, user: User, request: Request) -> Result<(), Refused> {
        let (key, value) = match &request {
            Request::Get { key } => (key, None),
            Request::Put { key, value } => (key, Some(value)),
            Request::Delete { key } => (key, None),
        };
        let key = Key::new(key).map_err(Refused::Key)?;
        let value = value.map(|value| Value::new(value)).transpose();
        let value = value.map_err(|error| Refused::ValueTooLong {
            bytes: error.bytes,
            limit: ringlab::store::model::pair::VALUE_BYTES_MAX as u64,
        })?;
        let write = (!matches!(request, Request::Get { .. })).then(|| {
            let value = value.as_ref().map(|value| value.bytes().into());
            (key.bytes().into(), value)
        });
        let room = self.contents.writes_len() + self.asked.len() < WRITES_MAX;
        if write.is_some() && !room && !self.contents.is_written(key.bytes()) {
            return Err(Refused::TooManyWrites);
        }
        self.requests += 1;
        self.asked.insert(self.requests, write);
        self.trace = Some(Trace {
            id: self.requests,
            user,
            token: key.token(),
            coordinator: COORDINATOR,
            steps: Vec::new(),
            answer: None,
            fallbacks: Vec::new(),
            request: request.clone(),
        });
        self.revisions.trace += 1;
        let wish = match (request, value) {
            (Request::Put { .. }, Some(value)) => Wish::Put(key, value),
            (Request::Delete { .. }, _) => Wish::Delete(key),
            _ => Wish::Get(key),
        };
        self.cluster.ask(user as usize, self.requests, wish);
        Ok(())
    }
}
