//! Validates user requests and submits them to the simulated clients.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::store;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::ClusterId;

use super::{COORDINATOR, Engine};
use crate::engine::protocol::{CommandError, Request, User};
use crate::spec::WRITES_MAX;
use crate::world::session::Session;

/// Identifies a client of one engine: a [`User`], or the result of [`Engine::client_named`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientId(usize);

impl From<User> for ClientId {
    fn from(user: User) -> Self {
        Self(user as usize)
    }
}

pub(super) fn user_names() -> SortedMap<String, ClientId> {
    let users = [("ada", User::Ada), ("ben", User::Ben)];
    users.map(|(name, user)| (name.into(), user.into())).into()
}

pub(super) fn new_client() -> Session {
    let mut client = Session::default();
    client.set_coordinators([COORDINATOR]);
    client
}

impl Engine {
    /// Returns the client with this name, creating it on first use. Each client has its own causal
    /// contexts. `ada` and `ben` are the two [`User`]s.
    pub fn client_named(&mut self, name: &str) -> ClientId {
        let clients = self.cluster.clients_mut();
        *self.client_names.entry(name.into()).or_insert_with(|| {
            clients.push(new_client());
            ClientId(clients.len() - 1)
        })
    }

    /// Returns a user's client and the cluster id, for exporting and importing causal contexts.
    pub fn client(&mut self, user: User) -> (&mut Session, ClusterId) {
        self.client_by_id(user.into())
    }

    /// Returns any client, like [`client`](Self::client). Contexts stay valid until other data is
    /// loaded or opened.
    ///
    /// # Panics
    ///
    /// May panic if `client` belongs to another engine.
    pub fn client_by_id(&mut self, client: ClientId) -> (&mut Session, ClusterId) {
        let cluster = self.spec.seed ^ u64::from(self.data_generation) << u32::BITS;
        (self.cluster.client(client.0), ClusterId(cluster))
    }

    /// Sends a request through any client. For one that is not a [`User`], the
    /// [`trace`](Self::trace) shows the default user.
    ///
    /// # Errors
    ///
    /// Fails if the key or value is invalid, or [`WRITES_MAX`] other keys have been written.
    ///
    /// # Panics
    ///
    /// May panic if `client` belongs to another engine.
    pub fn submit(&mut self, client: ClientId, request: Request) -> Result<(), CommandError> {
        let (key, value) = match &request {
            Request::Get { key } => (key, None),
            Request::Put { key, value } => (key, Some(value)),
            Request::Delete { key } => (key, None),
        };
        let key = Key::new(key).map_err(CommandError::Key)?;
        let value = value.map(|value| Value::new(value)).transpose();
        let value = value.map_err(|error| CommandError::ValueTooLong {
            bytes: error.bytes,
            limit: ringlab_core::store::model::pair::VALUE_BYTES_MAX as u64,
        })?;
        let write = (!matches!(request, Request::Get { .. })).then(|| (key.clone(), value.clone()));
        let has_capacity = self.contents.writes_len() + self.requests.pending() < WRITES_MAX;
        if write.is_some() && !has_capacity && !self.contents.is_written(key.bytes()) {
            return Err(CommandError::TooManyWrites);
        }
        let user = if client == User::Ben.into() {
            User::Ben
        } else {
            User::Ada
        };
        let number = self
            .requests
            .begin(user, request.clone(), key.token(), write);
        self.revisions.trace += 1;
        let client_request = match (request, value) {
            (Request::Put { .. }, Some(value)) => store::Request::put(key, value),
            (Request::Delete { .. }, _) => store::Request::delete(key),
            _ => store::Request::get(key),
        };
        self.cluster.submit(client.0, number, client_request);
        Ok(())
    }
}
