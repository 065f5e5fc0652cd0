//! What the provided methods of a [`Store`](super::Store) remember between calls.

pub(super) mod turns;
pub(super) mod writes;

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use self::turns::Turns;
use self::writes::Writes;

/// A handle's updates, writes and watches in progress. An implementation of [`Store`](super::Store) only
/// keeps one, and clones it with the handle.
///
/// Through it, updates of a key take turns, and a watch holds back a state that may be older than a write
/// of its own client.
#[derive(Default)]
pub struct Session {
    shared: Arc<Shared>,
    client: u64,
}

#[derive(Default)]
struct Shared {
    /// The latest client's number, if each clone is one.
    clients: Option<AtomicU64>,
    turns: Mutex<Turns>,
    writes: Mutex<Writes>,
}

impl Session {
    /// Creates a session whose clones are all one client, like the components of a page.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates a session of which each clone is another client, like the requests of a server. Their
    /// updates still take turns, but the writes of one never hold back the watch of another.
    #[must_use]
    pub fn with_client_per_clone() -> Self {
        let shared = Shared {
            clients: Some(AtomicU64::new(0)),
            ..Shared::default()
        };
        Self {
            shared: Arc::new(shared),
            client: 0,
        }
    }
}

impl Clone for Session {
    fn clone(&self) -> Self {
        let clients = self.shared.clients.as_ref();
        Self {
            shared: self.shared.clone(),
            client: clients.map_or(0, |latest| latest.fetch_add(1, Relaxed) + 1),
        }
    }
}

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Session").finish_non_exhaustive()
    }
}
