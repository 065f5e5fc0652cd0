//! Sends a key's commands to its primary, through redirects and failovers.
//!
//! Most requests share one multiplexed connection per node. Two kinds borrow an exclusive one:
//!
//! - `WAIT` and `WAITAOF` block their connection, and cover only the writes made on it.
//! - After an `ASK` redirect, the client sends `ASKING` and then the command. On a shared
//!   connection, another request could come between them and use up the permission.

use std::sync::Arc;
use std::time::Duration;

use redis::aio::{ConnectionLike, ConnectionManager, ConnectionManagerConfig};
use redis::cluster_async::ClusterConnection;
use redis::cluster_routing::{Route, SingleNodeRoutingInfo, SlotAddr};
use redis::{Pipeline, RedisError, RedisResult, RetryMethod, Value};
use tokio::sync::{Mutex, Semaphore, watch};
use tokio::time::{Instant, sleep, timeout_at};

use super::endpoint::{Endpoint, NODE_TIMEOUT};
use super::topology::Topology;
use crate::api_error::{ApiError, ApiResult, Code};

/// How long a request keeps trying.
const DEADLINE: Duration = Duration::from_secs(10);
const RETRY_PAUSE: Duration = Duration::from_millis(100);
const EXCLUSIVE_MAX: usize = 32;
/// Enough for a stale slot map, a slot in migration, and that migration ending meanwhile.
const REDIRECTS_MAX: u32 = 3;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Access {
    Read,
    Write,
    WriteAndWait,
}

pub(super) struct Connections {
    endpoint: Endpoint,
    pool: watch::Sender<Arc<Pool>>,
}

/// The connections made for one set of primaries.
struct Pool {
    topology: Arc<Topology>,
    shared: Connection,
    idle: Mutex<Vec<Connection>>,
    exclusive: Semaphore,
}

#[derive(Clone)]
enum Connection {
    Single(ConnectionManager),
    Cluster(ClusterConnection),
}

impl Connections {
    pub(super) async fn open(endpoint: Endpoint, topology: Arc<Topology>) -> RedisResult<Self> {
        let pool = watch::Sender::new(Pool::open(&endpoint, topology).await?);
        Ok(Self { endpoint, pool })
    }

    /// Reconnects if the primaries have changed. The cluster client follows redirects and closed
    /// connections by itself, but keeps sending to a primary that has gone silent.
    pub(super) async fn follow(&self, topology: Arc<Topology>) -> RedisResult<()> {
        let processes = |topology: &Topology| -> Vec<_> {
            topology
                .primaries()
                .map(|node| node.run_id.clone())
                .collect()
        };
        let known = processes(&self.pool.borrow().topology);
        let is_new = |run_id: &String| !run_id.is_empty() && !known.contains(run_id);
        if processes(&topology).iter().any(is_new) {
            self.pool
                .send_replace(Pool::open(&self.endpoint, topology).await?);
        }
        Ok(())
    }

    /// Runs `commands` on one connection to the primary of `key`. They may run more than once.
    pub(super) async fn execute(
        &self,
        key: &[u8],
        commands: &Pipeline,
        access: Access,
    ) -> ApiResult<Vec<Value>> {
        let deadline = Instant::now() + DEADLINE;
        let mut is_exclusive = access == Access::WriteAndWait;
        let mut may_have_run = false;
        let error = loop {
            let pool = self.pool.borrow().clone();
            let attempt = async {
                if is_exclusive {
                    Box::pin(pool.send_exclusively(&self.endpoint, key, commands)).await
                } else {
                    pool.shared.clone().send(key, commands).await
                }
            };
            let error = match timeout_at(deadline, attempt).await {
                Ok(Ok(replies)) => return Ok(replies),
                Ok(Err(error)) => error,
                Err(_) => {
                    may_have_run = true;
                    break Code::Timeout.error("Valkey did not answer; see /v1/admin/status");
                }
            };
            // An error reply proves nothing on an exclusive connection, which retries by itself.
            may_have_run |= is_exclusive || error.code().is_none();
            if !is_transient(&error) || Instant::now() + 2 * RETRY_PAUSE >= deadline {
                break ApiError::from(error);
            }
            if is_exclusive || error.redirect_node().is_none() {
                sleep(RETRY_PAUSE).await;
            }
            is_exclusive = access == Access::WriteAndWait || error.redirect_node().is_some();
        };
        Err(error.uncertain_if(may_have_run && access != Access::Read))
    }
}

impl Pool {
    async fn open(endpoint: &Endpoint, topology: Arc<Topology>) -> RedisResult<Arc<Self>> {
        Ok(Arc::new(Self {
            shared: Connection::open(endpoint, &topology, 0).await?,
            topology,
            idle: Mutex::default(),
            exclusive: Semaphore::new(EXCLUSIVE_MAX),
        }))
    }

    async fn send_exclusively(
        &self,
        endpoint: &Endpoint,
        key: &[u8],
        commands: &Pipeline,
    ) -> RedisResult<Vec<Value>> {
        let _permit = self.exclusive.acquire().await;
        let idle = self.idle.lock().await.pop();
        let mut connection = match idle {
            Some(connection) => connection,
            None => Connection::open(endpoint, &self.topology, REDIRECTS_MAX).await?,
        };
        let result = connection.send(key, commands).await;
        // After a timeout, or if this future is dropped, the connection may still be blocked.
        if !result.as_ref().is_err_and(RedisError::is_timeout) {
            self.idle.lock().await.push(connection);
        }
        result
    }
}

impl Connection {
    async fn open(endpoint: &Endpoint, topology: &Topology, retries: u32) -> RedisResult<Self> {
        if topology.clustered {
            let running = topology.nodes.iter().filter(|node| node.is_up());
            let client = endpoint
                .cluster_client(running.map(|node| &node.address))
                .retries(retries)
                .min_retry_wait(1)
                .max_retry_wait(10)
                .build()?;
            return Ok(Self::Cluster(client.get_async_connection().await?));
        }
        let config = ConnectionManagerConfig::new()
            .set_number_of_retries(0)
            .set_connection_timeout(Some(NODE_TIMEOUT))
            .set_response_timeout(Some(NODE_TIMEOUT));
        let client = endpoint.client(&endpoint.seed)?;
        Ok(Self::Single(
            client.get_connection_manager_with_config(config).await?,
        ))
    }

    async fn send(&mut self, key: &[u8], commands: &Pipeline) -> RedisResult<Vec<Value>> {
        let count = commands.len();
        let replies = match self {
            Self::Single(connection) => connection.req_packed_commands(commands, 0, count).await,
            Self::Cluster(connection) => {
                // Without an explicit route, the client treats WAIT as a command for any primary.
                let route = Route::with_key(key, SlotAddr::Master);
                let route = SingleNodeRoutingInfo::SpecificNode(route);
                connection
                    .route_pipeline(commands.clone(), 0, count, route)
                    .await
            }
        };
        replies?.into_iter().map(Value::extract_error).collect()
    }
}

fn is_transient(error: &RedisError) -> bool {
    // UNBLOCKED ends a WAIT on a primary that has just been demoted.
    error.is_io_error()
        || error.code() == Some("UNBLOCKED")
        || !matches!(error.retry_method(), RetryMethod::NoRetry)
}
