//! Validates user requests and submits them to the simulated clients.

use ringlab::store::client::{Client, ClientRequest};
use ringlab::store::model::pair::{Key, Value};
use ringlab::store::model::version::ClusterId;

use super::{COORDINATOR, Engine};
use crate::engine::protocol::{CommandError, Request, Trace, User};
use crate::spec::WRITES_MAX;

impl Engine {
    /// Returns a user's client and the cluster id, for exporting and importing causal contexts.
    pub fn client(&mut self, user: User) -> (&mut Client, ClusterId) {
        let client = self.cluster.client(user as usize);
        // A rebuilt cluster reuses dots, so it needs a new id to invalidate old contexts.
        let cluster = self.spec.seed ^ u64::from(self.rebuilds) << u32::BITS;
        (client, ClusterId(cluster))
    }

    pub(super) fn request(&mut self, user: User, request: Request) -> Result<(), CommandError> {
        let (key, value) = match &request {
            Request::Get { key } => (key, None),
            Request::Put { key, value } => (key, Some(value)),
            Request::Delete { key } => (key, None),
        };
        let key = Key::new(key).map_err(CommandError::Key)?;
        let value = value.map(|value| Value::new(value)).transpose();
        let value = value.map_err(|error| CommandError::ValueTooLong {
            bytes: error.bytes,
            limit: ringlab::store::model::pair::VALUE_BYTES_MAX as u64,
        })?;
        let write = (!matches!(request, Request::Get { .. })).then(|| {
            let value = value.as_ref().map(|value| value.bytes().into());
            (key.bytes().into(), value)
        });
        let has_capacity = self.contents.writes_len() + self.pending_requests.len() < WRITES_MAX;
        if write.is_some() && !has_capacity && !self.contents.is_written(key.bytes()) {
            return Err(CommandError::TooManyWrites);
        }
        self.requests += 1;
        self.pending_requests.insert(self.requests, write);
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
        let client_request = match (request, value) {
            (Request::Put { .. }, Some(value)) => ClientRequest::Put(key, value),
            (Request::Delete { .. }, _) => ClientRequest::Delete(key),
            _ => ClientRequest::Get(key),
        };
        self.cluster
            .submit(user as usize, self.requests, client_request);
        Ok(())
    }
}
