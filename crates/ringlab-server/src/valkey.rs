//! Valkey or Redis as a backend, single or clustered.
//!
//! With [`Config::backend`](crate::Config::backend) set, the server is a stateless gateway. A
//! [`Survey`] reads a cluster's slots, keys and sizes for planning.

mod endpoint;
mod topology;
mod monitor;
mod connections;
mod keys;
mod scan;
mod overview;
mod survey;

use std::sync::Arc;
use std::time::Duration;

use redis::RedisError;

use self::connections::Connections;
use self::endpoint::Endpoint;
pub use self::endpoint::Options;
use self::monitor::Monitor;
pub use self::survey::Survey;
use self::topology::Topology;
use crate::Error;
use crate::api_error::{ApiError, Code};

const REFRESH_INTERVAL: Duration = Duration::from_secs(1);

/// The [`Backend`](crate::backend::Backend) that keeps keys in Valkey.
pub(crate) struct Gateway {
    options: Options,
    monitor: Monitor,
    connections: Connections,
}

impl Gateway {
    pub(crate) async fn connect(options: &Options) -> Result<Self, Error> {
        let endpoint = Endpoint::new(options)?;
        let monitor = Monitor::connect(endpoint.clone()).await?;
        let topology = monitor.topology();
        topology
            .check_supports(options)
            .map_err(|problem| endpoint.error(problem))?;
        let connections = Connections::open(endpoint.clone(), topology.clone()).await;
        tracing::info!(address = %endpoint.seed, nodes = topology.nodes.len(), "using Valkey");
        Ok(Self {
            options: options.clone(),
            monitor,
            connections: connections.map_err(|error| endpoint.error(error))?,
        })
    }

    pub(crate) fn topology(&self) -> Arc<Topology> {
        self.monitor.topology()
    }

    /// Keeps the topology and the connections current. Never returns.
    pub(crate) async fn supervise(&self) {
        loop {
            tokio::time::sleep(REFRESH_INTERVAL).await;
            let topology = self.monitor.refresh().await;
            if let Err(error) = self.connections.follow(topology).await {
                tracing::warn!(%error, "cannot connect to the new primaries");
            }
        }
    }
}

impl From<RedisError> for ApiError {
    fn from(error: RedisError) -> Self {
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
            _ if error.is_timeout() => (Code::Timeout, "Valkey did not answer in time"),
            _ => (
                Code::Unavailable,
                "Valkey is unavailable; see /v1/admin/status",
            ),
        };
        code.error(format!("{explanation} ({error})"))
    }
}
