//! Keeps the connections to each node, and replaces them when they fail.
//!
//! Valkey answers each connection in order, so commands that can block are kept apart. Reads and the
//! monitor share one multiplexed connection per node. Writes share another, because Valkey pauses them
//! during a planned failover. `WAIT` and `WAITAOF` block their connection and cover only the writes
//! made on it, so such requests borrow an exclusive one.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::FutureExt;
use redis::aio::MultiplexedConnection;
use redis::{Cmd, FromRedisValue, Pipeline, RedisResult, Value, cmd};
use tokio::sync::OnceCell;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, timeout};

use super::endpoint::{Address, Endpoint, NODE_TIMEOUT};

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
    nodes: Mutex<BTreeMap<Address, Arc<Pool>>>,
}

/// The connections to one address. Whatever breaks one of them is likely to have broken all.
#[derive(Default)]
struct Pool {
    reads: OnceCell<Arc<Connection>>,
    writes: OnceCell<Arc<Connection>>,
    /// The exclusive connections that are not in use.
    idle: Mutex<Vec<Arc<Connection>>>,
}

struct Connection {
    /// Unlike redis-rs's other connection types, this never reconnects or repeats a command.
    inner: MultiplexedConnection,
    last_reply: Mutex<Instant>,
}

/// A connection in use. An exclusive one that is dropped in mid-request may still be blocked, and is
/// not reused.
pub(super) struct Lease<'a> {
    connections: &'a Connections,
    pool: Arc<Pool>,
    connection: Arc<Connection>,
    lane: Lane,
}

impl Connections {
    pub(super) fn new(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            nodes: Mutex::default(),
        }
    }

    pub(super) async fn lease(&self, address: &Address, lane: Lane) -> RedisResult<Lease<'_>> {
        let pool = self.pool(address);
        let connection = match lane {
            Lane::Reads => self.shared(address, &pool.reads).await?,
            Lane::Writes => self.shared(address, &pool.writes).await?,
            Lane::Exclusive => match pool.take_idle() {
                Some(connection) => connection,
                None => self.connect(address).await?,
            },
        };
        Ok(Lease {
            connections: self,
            pool,
            connection,
            lane,
        })
    }

    async fn shared(
        &self,
        address: &Address,
        cell: &OnceCell<Arc<Connection>>,
    ) -> RedisResult<Arc<Connection>> {
        if let Some(connection) = cell.get() {
            return Ok(connection.clone());
        }
        // Callers take turns to connect, so the wait needs a limit of its own.
        timeout(NODE_TIMEOUT, cell.get_or_try_init(|| self.connect(address)))
            .await
            .map_err(|_| io::Error::from(ErrorKind::TimedOut))?
            .cloned()
    }

    async fn connect(&self, address: &Address) -> RedisResult<Arc<Connection>> {
        Ok(Arc::new(Connection {
            // Without the box, every request's future would have room for a TLS handshake.
            inner: Box::pin(self.endpoint.connect(address)).await?,
            last_reply: Mutex::new(Instant::now()),
        }))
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
        lock(&self.nodes).retain(|address, _| is_wanted(address));
    }

    fn pool(&self, address: &Address) -> Arc<Pool> {
        lock(&self.nodes)
            .entry(address.clone())
            .or_default()
            .clone()
    }
}

impl Pool {
    fn take_idle(&self) -> Option<Arc<Connection>> {
        let mut idle = lock(&self.idle);
        idle.retain(|connection| connection.silence() < IDLE_MAX);
        idle.pop()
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
        self,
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
        } else if self.lane == Lane::Exclusive {
            lock(&self.pool.idle).push(self.connection);
        }
        Ok(replies)
    }

    fn has_other_users(&self) -> bool {
        // This lease has one reference, and the pool has another to a shared connection.
        Arc::strong_count(&self.connection) > 2
    }

    /// Gives later requests new connections. The old ones close once their requests have finished.
    fn discard_pool(&self) {
        lock(&self.connections.nodes).retain(|_, pool| !Arc::ptr_eq(pool, &self.pool));
    }
}

fn is_from_replica(reply: &Value) -> bool {
    matches!(reply, Value::ServerError(error) if matches!(error.code(), "READONLY" | "UNBLOCKED"))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
