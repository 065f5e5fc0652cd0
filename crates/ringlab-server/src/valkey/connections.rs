//! Keeps the connections to each node, and replaces them when they fail.
//!
//! Requests and the monitor share one multiplexed connection per node, so the status describes the
//! connections that serve. `WAIT` and `WAITAOF` block their connection and cover only the writes
//! made on it, so such requests borrow an exclusive one.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{Cmd, FromRedisValue, Pipeline, RedisResult, Value};
use tokio::sync::OnceCell;
use tokio::time::{Instant, timeout};

use super::endpoint::{Address, Endpoint, NODE_TIMEOUT};

/// An exclusive connection that has been idle for longer is closed, before a NAT can forget it.
const IDLE_MAX: Duration = Duration::from_secs(20);

pub(super) struct Connections {
    pub(super) endpoint: Endpoint,
    nodes: Mutex<BTreeMap<Address, Arc<Pool>>>,
}

/// The connections to one address. Whatever breaks one of them is likely to have broken all.
#[derive(Default)]
struct Pool {
    shared: OnceCell<MultiplexedConnection>,
    idle: Mutex<Vec<(MultiplexedConnection, Instant)>>,
}

/// A connection in use. If it is dropped in mid-request, it may still be blocked, and is not reused.
pub(super) struct Lease<'a> {
    connections: &'a Connections,
    pool: Arc<Pool>,
    connection: MultiplexedConnection,
    is_exclusive: bool,
}

impl Connections {
    pub(super) fn new(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            nodes: Mutex::default(),
        }
    }

    pub(super) async fn shared(&self, address: &Address) -> RedisResult<Lease<'_>> {
        let pool = self.pool(address);
        // Callers take turns to connect, so the wait needs a limit of its own.
        let connecting = pool
            .shared
            .get_or_try_init(|| self.endpoint.connect(address));
        let connection = timeout(NODE_TIMEOUT, connecting)
            .await
            .map_err(|_| io::Error::from(ErrorKind::TimedOut))??
            .clone();
        Ok(Lease {
            connections: self,
            pool,
            connection,
            is_exclusive: false,
        })
    }

    pub(super) async fn exclusive(&self, address: &Address) -> RedisResult<Lease<'_>> {
        let pool = self.pool(address);
        let idle = {
            let mut idle = lock(&pool.idle);
            idle.retain(|(_, since)| since.elapsed() < IDLE_MAX);
            idle.pop()
        };
        let connection = match idle {
            Some((connection, _)) => connection,
            None => self.endpoint.connect(address).await?,
        };
        Ok(Lease {
            connections: self,
            pool,
            connection,
            is_exclusive: true,
        })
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
        let replies = match self.shared(address).await?.send(commands).await {
            // The node may have closed the connection long ago, and be well now.
            Err(error) if !error.is_timeout() => self.shared(address).await?.send(commands).await,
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

impl Lease<'_> {
    /// Returns a reply, which may be an error, for each command.
    pub(super) async fn send(mut self, commands: &Pipeline) -> RedisResult<Vec<Value>> {
        let result = self
            .connection
            .send_packed_commands(commands, 0, commands.len())
            .await;
        // After a failover, the same address may lead new connections to the new primary.
        let is_from_replica = |reply: &Value| matches!(reply, Value::ServerError(error) if error.code() == "READONLY");
        let is_usable = |replies: &Vec<Value>| !replies.iter().any(is_from_replica);
        if !result.as_ref().is_ok_and(is_usable) {
            lock(&self.connections.nodes).retain(|_, pool| !Arc::ptr_eq(pool, &self.pool));
        } else if self.is_exclusive {
            lock(&self.pool.idle).push((self.connection, Instant::now()));
        }
        result
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
