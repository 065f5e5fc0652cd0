//! Opens the connections of each node's [`Pool`], lends them out, and replaces them when they fail.
//!
//! Each new connection asks for the server's [`Identity`] before it is used.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt;
use redis::{Cmd, FromRedisValue, InfoDict, Pipeline, RedisResult, Value, cmd, pipe};
use tokio::sync::OwnedMutexGuard;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, timeout};

use super::endpoint::{Address, Endpoint, NODE_TIMEOUT, WAIT_TIME};
use super::identity::Identity;
use super::pool::{Candidate, Connection, Lane, Pool, lock};

/// A connection that has been silent for longer must answer a command before it carries a write.
const SILENCE_MAX: Duration = Duration::from_secs(1);
/// How many further connections look for a primary that the gateway has lost, and for how long. A
/// proxy that alternates between two servers may lead them back to it.
const SEARCH_ATTEMPTS: u32 = 4;
const SEARCH_TIME: Duration = Duration::from_secs(1);

pub(super) struct Connections {
    pub(super) endpoint: Endpoint,
    pools: Mutex<BTreeMap<Address, Pool>>,
}

/// A connection in use. An exclusive one is reused only after [`Self::release`].
pub(super) struct Lease<'a> {
    connections: &'a Connections,
    address: &'a Address,
    connection: Arc<Connection>,
    wait_turn: Option<OwnedMutexGuard<()>>,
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
            // Without the box, every request's future would have room for a TLS handshake. Callers
            // take turns to connect, so the wait needs a limit of its own.
            None => Box::pin(timeout(NODE_TIMEOUT, self.open(address, lane)))
                .await
                .map_err(|_| io::Error::from(ErrorKind::TimedOut))??,
        };
        Ok(self.lend(address, connection))
    }

    /// Moves to a new primary if `address` now leads to one. Otherwise the new connection is kept if the
    /// pool has none for writes, so that they need not share that for reads once the address has moved.
    pub(super) async fn follow(&self, address: &Address) -> RedisResult<()> {
        if self.connect(address, Lane::Writes).await?.is_some() {
            return Ok(());
        }
        // A proxy that alternates between two servers may lead every check to the same one.
        if let Some(own) = self.with_pool(address, |pool| pool.server().cloned())
            && let Ok(Some(found)) = timeout(SEARCH_TIME, self.search(address, &own)).await
        {
            self.with_pool(address, |pool| pool.add(found, Lane::Writes));
        }
        Ok(())
    }

    /// Returns whether `address` has long led only to another primary than its pool's.
    pub(super) fn is_left_behind(&self, address: &Address) -> bool {
        let pools = lock(&self.pools);
        pools
            .get(address)
            .is_some_and(|pool| pool.absence.is_left_behind())
    }

    /// Returns the addresses that lead new connections to another server than their pool's.
    pub(super) fn diverted_addresses(&self) -> BTreeSet<Address> {
        let pools = lock(&self.pools);
        let diverted = pools.iter().filter(|(_, pool)| pool.is_diverted());
        diverted.map(|(address, _)| address.clone()).collect()
    }

    fn lend<'a>(&'a self, address: &'a Address, connection: Arc<Connection>) -> Lease<'a> {
        Lease {
            connections: self,
            address,
            connection,
            wait_turn: None,
        }
    }

    fn take(&self, address: &Address, lane: Lane) -> Option<Arc<Connection>> {
        lock(&self.pools).get_mut(address)?.take(lane)
    }

    async fn open(&self, address: &Address, lane: Lane) -> RedisResult<Arc<Connection>> {
        let openings = self.with_pool(address, |pool| pool.openings());
        let _turn = match lane {
            Lane::Reads => return self.open_reads(address).await,
            Lane::Writes => Some(openings.writes.lock().await),
            Lane::Exclusive => None,
        };
        loop {
            if let Some(connection) = self.take(address, lane) {
                return Ok(connection);
            }
            if let Some(connection) = self.connect(address, lane).await? {
                return Ok(connection);
            }
        }
    }

    /// Returns the connection for reads, and opens it if necessary.
    async fn open_reads(&self, address: &Address) -> RedisResult<Arc<Connection>> {
        let openings = self.with_pool(address, |pool| pool.openings());
        let _turn = openings.reads.lock().await;
        if let Some(connection) = self.take(address, Lane::Reads) {
            return Ok(connection);
        }
        let mut candidate = self.dial(address).await?;
        if let Some(lost) = self.with_pool(address, |pool| pool.server().cloned())
            && lost.outranks(&candidate.server)
            && let Ok(Some(better)) = timeout(SEARCH_TIME, self.search(address, &lost)).await
        {
            candidate = better;
        }
        Ok(self.with_pool(address, |pool| pool.bind(address, candidate))?)
    }

    /// Looks for the primary `lost` or its successor.
    async fn search(&self, address: &Address, lost: &Identity) -> Option<Candidate> {
        for _ in 0..SEARCH_ATTEMPTS {
            let candidate = self.dial(address).await.ok()?;
            if candidate.server.continues(lost) {
                return Some(candidate);
            }
        }
        None
    }

    /// Opens a connection for writes. Returns `None` if it has reached another server than the pool's,
    /// in which case the pool has either moved there or begun to share its connections.
    async fn connect(&self, address: &Address, lane: Lane) -> RedisResult<Option<Arc<Connection>>> {
        let reads = self.lend(address, self.open_reads(address).await?);
        let candidate = self.dial(address).await?;
        if candidate.server.is_same_server(&reads.connection.server) {
            return Ok(self.with_pool(address, |pool| pool.add(candidate, lane)));
        }
        let current = reads.identify().await?;
        self.with_pool(address, |pool| {
            pool.consider(address, candidate, &reads.connection, &current)
        })?;
        Ok(None)
    }

    async fn dial(&self, address: &Address) -> RedisResult<Candidate> {
        let (inner, info) = self.endpoint.connect(address).await?;
        let server = Identity::from_info(&info);
        Ok(Candidate { inner, server })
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

impl Lease<'_> {
    pub(super) const fn address(&self) -> &Address {
        self.address
    }

    pub(super) fn server(&self) -> &Identity {
        &self.connection.server
    }

    /// Makes sure that a write of `lane` can be sent. On a borrowed connection, the batches that wait
    /// for copies take turns, so that any other command is behind one wait at most.
    pub(super) async fn prepare_write(&mut self, lane: Lane) -> RedisResult<()> {
        if lane == Lane::Exclusive && self.connection.lane != Lane::Exclusive {
            let turn = self.connection.wait_turn.clone().lock_owned();
            self.wait_turn = Some(Box::pin(turn).await);
        }
        self.check_alive().await
    }

    /// Returns whether the server has shown that it allows waits for copies on this connection.
    pub(super) fn may_wait(&self) -> bool {
        self.connection.may_wait.load(Ordering::Relaxed)
    }

    pub(super) fn allow_waits(&self) {
        self.connection.may_wait.store(true, Ordering::Relaxed);
    }

    /// Announces commands of `lane`. If that has borrowed the connection, they may block its other users
    /// until `deadline`, or for as long as a wait for copies that begins just before then.
    pub(super) fn expect_blocking(&self, lane: Lane, deadline: Instant) {
        if lane != self.connection.lane {
            let blocked_until = deadline.max(Instant::now() + WAIT_TIME);
            self.connection.expect_blocking_until(blocked_until);
        }
    }

    /// Fails if the connection broke while it was idle. A write must find that out beforehand, because
    /// its own error would not tell whether it has been sent.
    async fn check_alive(&self) -> RedisResult<()> {
        let result = if self.connection.silence() > SILENCE_MAX {
            self.ping().await
        } else if self.has_other_users() {
            // They discard the connection as soon as it closes.
            Ok(())
        } else {
            // redis-rs has no `is_closed`, but a command on a closed connection fails at its first
            // poll. On an open one, a command that is dropped this early is usually not even sent.
            let ping = unconstrained(self.ping());
            ping.now_or_never().unwrap_or(Ok(()))
        };
        result.inspect_err(|_| self.discard())
    }

    /// Returns a reply, which may be an error, for each command.
    pub(super) async fn send(
        &self,
        commands: &Pipeline,
        timeout: Duration,
    ) -> RedisResult<Vec<Value>> {
        let mut inner = self.connection.inner.clone();
        inner.set_response_timeout(self.connection.reply_timeout(timeout));
        let result = inner
            .send_packed_commands(commands, 0, commands.len())
            .await;
        let replies = result.inspect_err(|_| self.discard())?;
        self.connection.note_reply();
        if replies.iter().any(is_from_replica) {
            // After a failover, the same address may lead new connections to the new primary.
            self.discard();
        }
        Ok(replies)
    }

    /// Returns the reply to `command`, which may be an error.
    pub(super) async fn send_one(&self, command: Cmd, timeout: Duration) -> RedisResult<Value> {
        let mut replies = self.send(pipe().add_command(command), timeout).await?;
        Ok(replies.remove(0))
    }

    /// Returns whether the pool has moved to another server since this connection was opened.
    pub(super) fn is_superseded(&self) -> bool {
        let pools = lock(&self.connections.pools);
        let server = pools.get(self.address).and_then(Pool::server);
        server.is_some_and(|server| !server.is_same_server(&self.connection.server))
    }

    /// Lets another request use the connection.
    pub(super) fn release(self) {
        if self.connection.lane == Lane::Exclusive
            && let Some(pool) = lock(&self.connections.pools).get_mut(self.address)
        {
            pool.put_back(self.connection);
        }
    }

    /// Asks the server to describe itself again.
    async fn identify(&self) -> RedisResult<Identity> {
        let reply = self.send_one(cmd("INFO"), NODE_TIMEOUT).await?;
        let info = InfoDict::from_redis_value(reply.extract_error()?)?;
        Ok(Identity::from_info(&info))
    }

    /// Makes a round trip. The documented ACL has no `PING`, so this asks for a short section of `INFO`.
    pub(super) async fn ping(&self) -> RedisResult<()> {
        let mut inner = self.connection.inner.clone();
        inner.set_response_timeout(self.connection.reply_timeout(NODE_TIMEOUT));
        inner
            .send_packed_command(cmd("INFO").arg("cluster"))
            .await?;
        Ok(())
    }

    fn has_other_users(&self) -> bool {
        // This lease has one reference, and the pool has another to a shared connection.
        Arc::strong_count(&self.connection) > 2
    }

    fn discard(&self) {
        if let Some(pool) = lock(&self.connections.pools).get_mut(self.address) {
            pool.discard_with(&self.connection);
        }
    }
}

fn is_from_replica(reply: &Value) -> bool {
    matches!(reply, Value::ServerError(error) if matches!(error.code(), "READONLY" | "UNBLOCKED"))
}
