//! Valkey or Redis as a backend, single or clustered.
//!
//! With [`Config::backend`](crate::Config::backend) set, a database or server is a stateless gateway. A
//! [`Survey`] reads a cluster's slots, keys and sizes for planning.

mod endpoint;
mod rejection;
mod clock;
mod replicas;
mod addressing;
mod topology;
mod requirements;
mod identity;
mod diversion;
mod pool;
mod connections;
mod read_probe;
mod monitor;
mod server_check;
mod failure;
mod routing;
mod keys;
mod expiry;
mod read;
mod digest;
mod script;
mod write;
mod update;
mod wait;
mod batches;
mod stamp;
mod scan;
mod slot;
mod sorted;
mod listings;
mod overview;
mod write_probe;
mod address_check;
mod survey;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use redis::{FromRedisValue, RedisError, Value};
use tokio::time::sleep;

use self::batches::Batches;
use self::diversion::Diversion;
use self::endpoint::Endpoint;
use self::failure::api_error;
use self::listings::Listings;
use self::monitor::{Monitor, Probing};
pub use self::survey::Survey;
use self::topology::Topology;
use crate::Error;
use crate::api_error::ApiResult;
use crate::backend::WriteLog;
pub use crate::config::valkey::Options;

const REFRESH_INTERVAL: Duration = Duration::from_secs(1);
/// How often a new connection checks where the address in the URL leads.
const REDIAL_INTERVAL: Duration = Duration::from_secs(4);

/// The [`Backend`](crate::backend::Backend) that keeps keys in Valkey.
#[doc(hidden)]
pub struct Gateway {
    options: Options,
    monitor: Arc<Monitor>,
    /// In a cluster, the last time that the address in the URL has led to a server outside it.
    seed_diversion: Mutex<Option<Diversion>>,
    /// The writes that wait for copies.
    batches: Batches,
    listings: Listings,
    /// The writes that went through this gateway.
    write_log: WriteLog,
    /// Whether the last attempt to run a script succeeded.
    has_run_script: AtomicBool,
    /// Whether the last attempt to run a script was refused, because Valkey runs none for the gateway.
    lacks_scripts: AtomicBool,
    /// Whether transactions were refused since the last refresh.
    lacks_transactions: AtomicBool,
}

impl Gateway {
    pub(crate) async fn connect(options: &Options) -> Result<Self, Error> {
        let monitor = Monitor::connect(Endpoint::new(options)?, Probing::Reads).await?;
        let (endpoint, topology) = (monitor.endpoint(), monitor.topology());
        requirements::check(&topology, options).map_err(|problem| endpoint.error(problem))?;
        tracing::info!(address = %endpoint.seed, nodes = topology.nodes.len(), "using Valkey");
        let monitor = Arc::new(monitor);
        Ok(Self {
            options: options.clone(),
            batches: Batches::new(monitor.clone()),
            monitor,
            seed_diversion: Mutex::default(),
            listings: Listings::default(),
            write_log: WriteLog::new(),
            has_run_script: AtomicBool::new(false),
            lacks_scripts: AtomicBool::new(false),
            lacks_transactions: AtomicBool::new(false),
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
                self.listings.sweep();
                self.batches.sweep();
                self.lacks_transactions.store(false, Ordering::Relaxed);
            }
        };
        let redial = async {
            loop {
                sleep(REDIAL_INTERVAL).await;
                if let Err(error) = self.check_address().await {
                    tracing::debug!(%error, "cannot open a new connection to Valkey");
                }
            }
        };
        tokio::join!(refresh, redial);
    }
}

fn parse<T: FromRedisValue>(reply: Option<Value>) -> ApiResult<T> {
    T::from_redis_value(reply.unwrap_or(Value::Nil))
        .map_err(|error| api_error(RedisError::from(error)))
}
