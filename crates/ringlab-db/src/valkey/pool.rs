//! The connections to one address. They all lead to one server, so that a read sees the writes before it.
//!
//! The connection for reads decides which server that is. The monitor uses it every second, so it is
//! never idle, and while it reaches a primary, the pool moves only to that primary's successor.

use std::io;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use tokio::time::Instant;

use super::diversion::{Absence, Diversion};
use super::endpoint::{Address, NODE_TIMEOUT};
use super::identity::Identity;

/// An exclusive connection that has been idle for longer is closed, before a NAT can forget it.
const IDLE_MAX: Duration = Duration::from_secs(20);
/// How long requests make do with the open connections after a new one has reached the wrong server.
const SHARING_TIME: Duration = Duration::from_secs(1);

/// Which of a node's connections a command uses.
///
/// Valkey answers each connection in order, so commands that can block are kept apart.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Lane {
    /// One connection for all reads and the monitor.
    Reads,
    /// One connection for all writes, which Valkey pauses during a planned failover.
    Writes,
    /// A connection for each batch of writes that is followed by `WAIT`.
    Exclusive,
}

#[derive(Default)]
pub(super) struct Pool {
    /// The server that every connection leads to. It is remembered when they are discarded.
    server: Option<Identity>,
    reads: Option<Arc<Connection>>,
    writes: Option<Arc<Connection>>,
    /// The exclusive connections that are not in use.
    idle: Vec<Arc<Connection>>,
    /// Shared by the connections for writes that are discarded together, and compared as a pointer.
    generation: Arc<()>,
    /// The last server that the pool has declined to move to, since it last moved.
    declined: Option<Diversion>,
    pub(super) absence: Absence,
    openings: Arc<Openings>,
}

/// Locks that are held while a shared connection is opened, so that only one request does that.
#[derive(Default)]
pub(super) struct Openings {
    pub(super) reads: tokio::sync::Mutex<()>,
    pub(super) writes: tokio::sync::Mutex<()>,
}

/// A connection that belongs to no pool yet.
pub(super) struct Candidate {
    pub(super) inner: MultiplexedConnection,
    pub(super) server: Identity,
}

pub(super) struct Connection {
    /// Unlike redis-rs's other connection types, this never reconnects or repeats a command.
    pub(super) inner: MultiplexedConnection,
    pub(super) server: Identity,
    /// The lane that it was opened for.
    pub(super) lane: Lane,
    generation: Arc<()>,
    last_reply: Mutex<Instant>,
    /// Until when a write that has borrowed this connection may block it.
    blocked_until: Mutex<Option<Instant>>,
    /// Whether the server has accepted a wait for copies on it.
    pub(super) may_wait: AtomicBool,
    /// Held by a borrower while it waits for copies.
    pub(super) wait_turn: Arc<tokio::sync::Mutex<()>>,
}

impl Pool {
    pub(super) const fn server(&self) -> Option<&Identity> {
        self.server.as_ref()
    }

    /// Returns whether an operator should know that new connections reach another server.
    pub(super) fn is_diverted(&self) -> bool {
        self.declined.as_ref().is_some_and(Diversion::needs_warning)
    }

    pub(super) fn openings(&self) -> Arc<Openings> {
        self.openings.clone()
    }

    /// Returns the lane's shared connection, or removes an idle exclusive one. While new connections
    /// reach the wrong server, a lane that has none gets another lane's.
    pub(super) fn take(&mut self, lane: Lane) -> Option<Arc<Connection>> {
        let own = match lane {
            Lane::Reads => return self.reads.clone(),
            Lane::Writes => self.writes.clone(),
            Lane::Exclusive => {
                self.idle
                    .retain(|connection| connection.silence() < IDLE_MAX);
                self.idle.pop()
            }
        };
        own.or_else(|| {
            if self.declined.as_ref()?.age() >= SHARING_TIME {
                return None;
            }
            self.writes.as_ref().or(self.reads.as_ref()).cloned()
        })
    }

    /// Takes back an exclusive connection, unless its generation has been discarded.
    pub(super) fn put_back(&mut self, connection: Arc<Connection>) {
        if Arc::ptr_eq(&self.generation, &connection.generation) {
            self.idle.push(connection);
        }
    }

    /// Adds a connection, unless it leads to another server than the pool's. Returns the connection
    /// to use, which is an earlier one if the lane already shares one.
    pub(super) fn add(&mut self, candidate: Candidate, lane: Lane) -> Option<Arc<Connection>> {
        let server = self.server.as_mut()?;
        if !server.is_same_server(&candidate.server) {
            return None;
        }
        server.update(&candidate.server);
        self.absence = Absence::default();
        Some(self.insert(candidate, lane))
    }

    /// Makes `candidate` the connection for reads, and its server the pool's.
    pub(super) fn bind(
        &mut self,
        address: &Address,
        candidate: Candidate,
    ) -> io::Result<Arc<Connection>> {
        let found = &candidate.server;
        match &mut self.server {
            None => self.server = Some(found.clone()),
            Some(current) if current.is_same_server(found) => current.update(found),
            Some(current) if !found.may_replace(current) => {
                return Err(io::Error::other(
                    "its address leads to a replica, which may lack the latest writes; point it at \
                     the primary",
                ));
            }
            Some(_) => {
                tracing::info!(%address, "the address leads to another server; reconnecting");
                self.discard();
                self.server = Some(found.clone());
                self.declined = None;
            }
        }
        self.absence = Absence::default();
        Ok(self.insert(candidate, Lane::Reads))
    }

    /// Decides whether to move to the server of `candidate`, which is not the pool's. `current` is how
    /// the pool's server has described itself since, on the connection `reads`.
    pub(super) fn consider(
        &mut self,
        address: &Address,
        candidate: Candidate,
        reads: &Arc<Connection>,
        current: &Identity,
    ) -> io::Result<()> {
        // Another request may have decided meanwhile, on newer answers.
        if !self.reads_on(reads) {
            return Ok(());
        }
        if let Some(server) = &mut self.server {
            server.update(current);
        }
        if !current.outranks(&candidate.server) {
            return self.bind(address, candidate).map(drop);
        }
        let last = self.declined.as_ref();
        if !last.is_some_and(|last| last.server.is_same_server(&candidate.server)) {
            tracing::warn!(
                %address,
                "the address also leads to a server that has not taken over from the current \
                 primary, so the gateway stays; to move it, stop or demote that primary"
            );
        }
        if candidate.server.is_primary() {
            self.absence.extend();
        }
        self.declined = Some(Diversion::after(last, candidate.server));
        Ok(())
    }

    /// Drops a connection that has failed, with those that have probably failed too. That spares the
    /// connection for reads, which would soon fail by itself.
    pub(super) fn discard_with(&mut self, failed: &Arc<Connection>) {
        if self.reads_on(failed) {
            self.discard();
        } else if Arc::ptr_eq(&self.generation, &failed.generation) {
            self.discard_writers();
        }
    }

    /// Drops the connections. They close once their requests have finished.
    pub(super) fn discard(&mut self) {
        self.reads = None;
        self.discard_writers();
    }

    fn discard_writers(&mut self) {
        self.writes = None;
        self.idle.clear();
        self.generation = Arc::default();
    }

    fn reads_on(&self, connection: &Arc<Connection>) -> bool {
        let reads = self.reads.as_ref();
        reads.is_some_and(|reads| Arc::ptr_eq(reads, connection))
    }

    fn insert(&mut self, candidate: Candidate, lane: Lane) -> Arc<Connection> {
        let connection = Arc::new(Connection {
            inner: candidate.inner,
            server: candidate.server,
            lane,
            generation: self.generation.clone(),
            last_reply: Mutex::new(Instant::now()),
            blocked_until: Mutex::default(),
            may_wait: AtomicBool::new(false),
            wait_turn: Arc::default(),
        });
        match lane {
            Lane::Reads => self.reads.get_or_insert(connection).clone(),
            Lane::Writes => self.writes.get_or_insert(connection).clone(),
            Lane::Exclusive => connection,
        }
    }
}

impl Connection {
    /// Returns the time since the last reply.
    pub(super) fn silence(&self) -> Duration {
        lock(&self.last_reply).elapsed()
    }

    pub(super) fn note_reply(&self) {
        *lock(&self.last_reply) = Instant::now();
    }

    /// Records that a write may block this connection until `time`, even if its request is cancelled.
    pub(super) fn expect_blocking_until(&self, time: Instant) {
        let mut blocked_until = lock(&self.blocked_until);
        *blocked_until = (*blocked_until).max(Some(time));
    }

    /// Returns how long to wait for a reply that would usually take `timeout` at most. A server that is
    /// blocked by the gateway's own write must not be taken for dead.
    pub(super) fn reply_timeout(&self, timeout: Duration) -> Duration {
        let Some(blocked_until) = *lock(&self.blocked_until) else {
            return timeout;
        };
        let blocked_for = blocked_until.saturating_duration_since(Instant::now());
        timeout.max(blocked_for + NODE_TIMEOUT)
    }
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
