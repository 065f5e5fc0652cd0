//! Valkey or Redis as a backend, single or clustered.
//!
//! With [`Config::backend`](crate::Config::backend) set, the server is a stateless gateway. A
//! [`Survey`] reads a cluster's slots, keys and sizes for planning.

mod endpoint;
mod topology;
mod connections;
mod monitor;
mod routing;
mod keys;
mod read;
mod write;
mod wait;
mod stamp;
mod scan;
mod overview;
mod survey;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use redis::{FromRedisValue, RedisError, Value};
use tokio::sync::Semaphore;
use tokio::time::sleep;

use self::endpoint::Endpoint;
pub use self::endpoint::Options;
use self::monitor::Monitor;
pub use self::survey::Survey;
use self::topology::Topology;
use crate::Error;
use crate::api_error::{ApiError, ApiResult, Code};

const REFRESH_INTERVAL: Duration = Duration::from_secs(1);
/// How often a new connection checks where a single server's address leads.
const REDIAL_INTERVAL: Duration = Duration::from_secs(4);

/// The [`Backend`](crate::backend::Backend) that keeps keys in Valkey.
pub(crate) struct Gateway {
    options: Options,
    monitor: Monitor,
    waits: Semaphore,
    /// Whether the last attempt to run the write script succeeded.
    has_run_script: AtomicBool,
}

impl Gateway {
    pub(crate) async fn connect(options: &Options) -> Result<Self, Error> {
        let monitor = Monitor::connect(Endpoint::new(options)?).await?;
        let (endpoint, topology) = (monitor.endpoint(), monitor.topology());
        topology
            .check_supports(options)
            .map_err(|problem| endpoint.error(problem))?;
        tracing::info!(address = %endpoint.seed, nodes = topology.nodes.len(), "using Valkey");
        Ok(Self {
            options: options.clone(),
            monitor,
            waits: Semaphore::new(routing::WAITS_MAX),
            has_run_script: AtomicBool::new(false),
        })
    }

    pub(crate) fn topology(&self) -> Arc<Topology> {
        self.monitor.topology()
    }

    /// Keeps the topology and the connections current. Never returns.
    pub(crate) async fn supervise(&self) {
        let refresh = async {
            loop {
                sleep(REFRESH_INTERVAL).await;
                self.monitor.refresh().await;
            }
        };
        let redial = async {
            loop {
                sleep(REDIAL_INTERVAL).await;
                if !self.topology().clustered
                    && let Err(error) = self.monitor.follow_address().await
                {
                    tracing::debug!(%error, "cannot open a new connection to Valkey");
                }
            }
        };
        tokio::join!(refresh, redial);
    }
}

fn parse<T: FromRedisValue>(reply: Option<Value>) -> ApiResult<T> {
    T::from_redis_value(reply.unwrap_or(Value::Nil)).map_err(|error| api_error(error.into()))
}

/// Translates a failure of Valkey for the gateway's client.
fn api_error(error: RedisError) -> ApiError {
    let (code, explanation) = match error.code() {
        Some("WRONGTYPE") => (
            Code::Conflict,
            "the key is not a string in Valkey; use another key or a Valkey client",
        ),
        Some("OOM") => (
            Code::DiskFull,
            "Valkey is full; delete keys or raise maxmemory",
        ),
        Some("MISCONF") => (Code::DiskFull, "Valkey cannot save; check its disk"),
        Some("NOREPLICAS") => (Code::QuorumUnreachable, "too few replicas are connected"),
        Some("NOPERM") => (Code::Forbidden, "the gateway's Valkey user lacks access"),
        Some("ERR") => (Code::Internal, "Valkey refused the command"),
        _ if error.is_timeout() => (
            Code::Timeout,
            "Valkey did not answer in time; see /v1/admin/status",
        ),
        _ => (
            Code::Unavailable,
            "Valkey is unavailable; see /v1/admin/status",
        ),
    };
    code.error(format!("{explanation} ({error})"))
}
