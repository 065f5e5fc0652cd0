//! Keeps the connections to each node, and replaces them when they fail.
//!
//! Valkey answers each connection in order, so commands that can block are kept apart. Reads and the
//! monitor share one multiplexed connection per node. Writes share another, because Valkey pauses them
//! during a planned failover. `WAIT` and `WAITAOF` block their connection and cover only the writes
//! made on it, so such requests borrow an exclusive one.
//!
//! All the connections to one address lead to the same server, so that a read sees the writes before
//! it. Each new connection asks for the server's [`Identity`] before it is used.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::FutureExt;
use redis::aio::MultiplexedConnection;
use redis::{Cmd, FromRedisValue, Pipeline, RedisResult, Value, cmd};
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, timeout};

use super::endpoint::{Address, Endpoint, NODE_TIMEOUT};
use super::identity::Identity;

/// An exclusive connection that has been idle for longer is closed, before a NAT can forget it.
const IDLE_MAX: Duration = Duration::from_secs(20);
/// A connection that has been silent for longer must answer a command before it carries a write.
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// Which of a node's connections a command uses.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Lane {
    Reads,
    Writes,
    Exclusive,
}

pub(super) struct Connections {
    pub(super) endpoint: Endpoint,
    pools: Mutex<BTreeMap<Address, Pool>>,
}

/// The connections to one address. Whatever breaks one of them is likely to have broken all.
#[derive(Default)]
struct Pool {
    /// The server that every connection leads to. It is remembered when they are discarded.
    server: Option<Identity>,
    generation: Arc<Generation>,
    reads: Option<Arc<Connection>>,
    writes: Option<Arc<Connection>>,
    /// The exclusive connections that are not in use.
    idle: Vec<Arc<Connection>>,
}

/// Shared by the connections that a pool will discard together. Generations are compared as pointers.
#[derive(Default)]
struct Generation {
    /// Held while the shared connection for reads is opened, so that only one request does that.
    opening_reads: tokio::sync::Mutex<()>,
    opening_writes: tokio::sync::Mutex<()>,
}

struct Connection {
    /// Unlike redis-rs's other connection types, this never reconnects or repeats a command.
    inner: MultiplexedConnection,
    generation: Arc<Generation>,
    last_reply: Mutex<Instant>,
}

/// A connection in use. An exclusive one may still be blocked if its request is cancelled, so it is
/// reused only after [`Self::release`].
pub(super) struct Lease<'a> {
    connections: &'a Connections,
    address: &'a Address,
    connection: Arc<Connection>,
    lane: Lane,
}

impl Connections {
    pub(super) fn new(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            pools: Mutex::default(),
        }
    }

    pub(super) async fn lease<'a>(
        &'a self,
        address: &'a Address,
        lane: Lane,
    ) -> RedisResult<Lease<'a>> {
        let connection = match self.take(address, lane) {
            Some(connection) => connection,
            // Without the box, every request's future would have room for a TLS handshake.
            None => Box::pin(self.open(address, lane)).await?,
        };
        Ok(Lease {
            connections: self,
            address,
            connection,
            lane,
        })
    }

    /// Moves to another primary if `address` now leads to one. Established connections do not notice
    /// when a DNS name or a virtual IP moves.
    pub(super) async fn follow(&self, address: &Address) -> RedisResult<()> {
        self.connect(address, Lane::Exclusive).await.map(drop)
    }

    fn take(&self, address: &Address, lane: Lane) -> Option<Arc<Connection>> {
        lock(&self.pools).get_mut(address)?.take(lane)
    }

    async fn open(&self, address: &Address, lane: Lane) -> RedisResult<Arc<Connection>> {
        let generation = self.with_pool(address, |pool| pool.generation.clone());
        let turn = match lane {
            Lane::Reads => &generation.opening_reads,
            Lane::Writes => &generation.opening_writes,
            Lane::Exclusive => return self.connect(address, lane).await,
        };
        let open_in_turn = async {
            let _turn = turn.lock().await;
            match self.take(address, lane) {
                Some(connection) => Ok(connection),
                None => self.connect(address, lane).await,
            }
        };
        // Callers take turns to connect, so the wait needs a limit of its own.
        let result = timeout(NODE_TIMEOUT, open_in_turn).await;
        result.map_err(|_| io::Error::from(ErrorKind::TimedOut))?
    }

    async fn connect(&self, address: &Address, lane: Lane) -> RedisResult<Arc<Connection>> {
        let before = self.with_pool(address, |pool| pool.server.clone());
        let (inner, info) = self.endpoint.connect(address).await?;
        let found = Identity::from_info(&info);
        self.with_pool(address, |pool| {
            pool.bind(address, found, before.as_ref())?;
            Ok(pool.add(inner, lane))
        })
    }

    fn with_pool<T>(&self, address: &Address, action: impl FnOnce(&mut Pool) -> T) -> T {
        action(lock(&self.pools).entry(address.clone()).or_default())
    }

    /// Runs a read-only command on one node.
    pub(super) async fn query<T: FromRedisValue>(
        &self,
        address: &Address,
        command: &Cmd,
    ) -> RedisResult<T> {
        let mut commands = Pipeline::new();
        commands.add_command(command.clone());
        let mut replies = self.query_all(address, &commands).await?;
        Ok(replies.swap_remove(0))
    }

    /// Runs read-only commands on one node, and returns a reply for each.
    pub(super) async fn query_all<T: FromRedisValue>(
        &self,
        address: &Address,
        commands: &Pipeline,
    ) -> RedisResult<Vec<T>> {
        if commands.is_empty() {
            return Ok(Vec::new());
        }
        let lease = || self.lease(address, Lane::Reads);
        let replies = match lease().await?.send(commands, NODE_TIMEOUT).await {
            // The node may have closed the connection long ago, and be well now.
            Err(error) if !error.is_timeout() => lease().await?.send(commands, NODE_TIMEOUT).await,
            result => result,
        };
        let parse = |reply: Value| Ok(T::from_redis_value(reply.extract_error()?)?);
        replies?.into_iter().map(parse).collect()
    }

    /// Closes the connections to every other address, once their requests have finished.
    pub(super) fn retain(&self, is_wanted: impl Fn(&Address) -> bool) {
        lock(&self.pools).retain(|address, _| is_wanted(address));
    }

    /// Gives later requests new connections to `address`.
    pub(super) fn discard(&self, address: &Address) {
        self.with_pool(address, Pool::discard);
    }
}

impl Pool {
    /// Returns the lane's shared connection, or removes an idle exclusive one.
    fn take(&mut self, lane: Lane) -> Option<Arc<Connection>> {
        match lane {
            Lane::Reads => self.reads.clone(),
            Lane::Writes => self.writes.clone(),
            Lane::Exclusive => {
                self.idle
                    .retain(|connection| connection.silence() < IDLE_MAX);
                self.idle.pop()
            }
        }
    }

    /// Makes `found` the pool's server, or fails if a connection to it must not be used. `before` was
    /// the pool's server when that connection was begun.
    fn bind(
        &mut self,
        address: &Address,
        found: Identity,
        before: Option<&Identity>,
    ) -> io::Result<()> {
        match &mut self.server {
            None => self.server = Some(found),
            Some(current) if current.is_same_server(&found) => current.update(&found),
            // The answer on this connection may be older than the one that moved the pool.
            Some(current) if !before.is_some_and(|before| before.is_same_server(current)) => {
                return Err(io::Error::other("its address leads to several servers"));
            }
            Some(current) if !found.may_replace(current) => {
                return Err(io::Error::other(
                    "its address leads to a replica, which may lack the latest writes; point it at \
                     the primary",
                ));
            }
            Some(_) => {
                tracing::info!(%address, "the address leads to another server; reconnecting");
                self.discard();
                self.server = Some(found);
            }
        }
        Ok(())
    }

    /// Returns the connection to use, which is an earlier one if the lane already shares one.
    fn add(&mut self, inner: MultiplexedConnection, lane: Lane) -> Arc<Connection> {
        let connection = Arc::new(Connection {
            inner,
            generation: self.generation.clone(),
            last_reply: Mutex::new(Instant::now()),
        });
        match lane {
            Lane::Reads => self.reads.get_or_insert(connection).clone(),
            Lane::Writes => self.writes.get_or_insert(connection).clone(),
            Lane::Exclusive => connection,
        }
    }

    /// Drops the connections. They close once their requests have finished.
    fn discard(&mut self) {
        *self = Self {
            server: self.server.take(),
            ..Self::default()
        };
    }
}

impl Connection {
    fn silence(&self) -> Duration {
        lock(&self.last_reply).elapsed()
    }

    /// Makes a round trip. The documented ACL has no `PING`, so this asks for a short section of `INFO`.
    async fn ping(&self) -> RedisResult<()> {
        let mut inner = self.inner.clone();
        inner
            .send_packed_command(cmd("INFO").arg("cluster"))
            .await?;
        Ok(())
    }
}

impl Lease<'_> {
    /// Fails if the connection broke while it was idle. A write must find that out beforehand, because
    /// its own error would not tell whether it has been sent.
    pub(super) async fn check_alive(&self) -> RedisResult<()> {
        let result = if self.connection.silence() > SILENCE_MAX {
            self.connection.ping().await
        } else if self.has_other_users() {
            // They discard the connection as soon as it closes.
            Ok(())
        } else {
            // redis-rs has no `is_closed`, but a command on a closed connection fails at its first
            // poll. On an open one, a command that is dropped this early is usually not even sent.
            let ping = unconstrained(self.connection.ping());
            ping.now_or_never().unwrap_or(Ok(()))
        };
        result.inspect_err(|_| self.discard_pool())
    }

    /// Returns a reply, which may be an error, for each command.
    pub(super) async fn send(
        &self,
        commands: &Pipeline,
        timeout: Duration,
    ) -> RedisResult<Vec<Value>> {
        let mut inner = self.connection.inner.clone();
        inner.set_response_timeout(timeout);
        let result = inner
            .send_packed_commands(commands, 0, commands.len())
            .await;
        let replies = result.inspect_err(|_| self.discard_pool())?;
        *lock(&self.connection.last_reply) = Instant::now();
        if replies.iter().any(is_from_replica) {
            // After a failover, the same address may lead new connections to the new primary.
            self.discard_pool();
        }
        Ok(replies)
    }

    /// Lets another request use the connection.
    pub(super) fn release(self) {
        if self.lane == Lane::Exclusive {
            self.unless_discarded(|pool| pool.idle.push(self.connection.clone()));
        }
    }

    fn has_other_users(&self) -> bool {
        // This lease has one reference, and the pool has another to a shared connection.
        Arc::strong_count(&self.connection) > 2
    }

    fn discard_pool(&self) {
        self.unless_discarded(Pool::discard);
    }

    /// Applies `action` to the pool, if this connection still belongs to it.
    fn unless_discarded(&self, action: impl FnOnce(&mut Pool)) {
        if let Some(pool) = lock(&self.connections.pools).get_mut(self.address)
            && Arc::ptr_eq(&pool.generation, &self.connection.generation)
        {
            action(pool);
        }
    }
}

fn is_from_replica(reply: &Value) -> bool {
    matches!(reply, Value::ServerError(error) if matches!(error.code(), "READONLY" | "UNBLOCKED"))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
