//! Valkey or Redis as a backend, single or clustered.
//!
//! With [`Config::backend`](crate::Config::backend) set, a database or server is a stateless gateway. A
//! [`Survey`] reads a cluster's slots, keys and sizes for planning.

mod endpoint;
mod rejection;
mod clock;
mod replica;
mod required;
mod shard;
mod shards;
mod addressing;
mod topology;
mod requirements;
mod audit;
mod identity;
mod diversion;
mod pool;
mod connections;
mod read_probe;
mod monitor;
mod server_check;
mod failure;
mod line;
mod routing;
mod claim;
mod keys;
mod expiry;
mod read;
mod digest;
mod script;
mod write;
mod update;
mod confirm;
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

use ringlab_core::internal::api::Surface;

use self::audit::{Audit, check_usable};
use self::batches::Batches;
use self::diversion::Diversion;
use self::endpoint::Endpoint;
use self::failure::api_error;
use self::line::Lines;
use self::listings::Listings;
use self::monitor::{Monitor, Probing};
use self::pool::lock;
#[doc(hidden)]
pub use self::routing::REQUEST_TIME_MAX;
pub use self::survey::Survey;
use self::topology::Topology;
use crate::Error;
use crate::api_error::ApiResult;
use crate::backend::WriteLog;
use crate::cluster::RequestGate;
pub use crate::config::valkey::Options;

const REFRESH_INTERVAL: Duration = Duration::from_secs(1);
/// How often a new connection checks where the address in the URL leads.
const REDIAL_INTERVAL: Duration = Duration::from_secs(4);
const AUDIT_INTERVAL: Duration = Duration::from_secs(3);

/// The [`Backend`](crate::backend::Backend) that keeps keys in Valkey.
#[doc(hidden)]
pub struct Gateway {
    options: Options,
    monitor: Arc<Monitor>,
    /// In a cluster, the last time that the address in the URL has led to a server outside it.
    seed_diversion: Mutex<Option<Diversion>>,
    /// What the latest audit of Valkey's settings has found.
    findings: Mutex<Vec<String>>,
    /// The writes that cannot be sent yet.
    lines: Lines,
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
    /// Connects to Valkey and checks its settings. An error uses the terms of `surface`.
    pub(crate) async fn connect(
        options: &Options,
        gate: &dyn RequestGate,
        surface: Surface,
    ) -> Result<Self, Error> {
        let monitor = Monitor::connect(Endpoint::new(options)?, Probing::Reads).await?;
        let endpoint = monitor.endpoint();
        let audit = loop {
            check_usable(&monitor.topology()).map_err(|problem| endpoint.error(problem))?;
            let audit = Audit::run(&monitor).await;
            if let Some(problem) = audit.findings.refusal(surface) {
                return Err(endpoint.error(problem));
            }
            let Some(address) = &audit.pending else {
                break audit;
            };
            gate.refuse(format!(
                "waiting until {address} answers and has loaded its data, to check its settings"
            ));
            sleep(REFRESH_INTERVAL).await;
            monitor.refresh().await;
        };
        monitor.shards.start(&monitor, audit.replicas_max).await;
        let nodes = monitor.topology().nodes.len();
        tracing::info!(address = %endpoint.seed, nodes, "using Valkey");
        let monitor = Arc::new(monitor);
        Ok(Self {
            options: options.clone(),
            batches: Batches::new(monitor.clone()),
            monitor,
            seed_diversion: Mutex::default(),
            findings: Mutex::default(),
            lines: Lines::default(),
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

    /// Describes what an operator should mend, with the remedies.
    pub fn warnings(&self) -> Vec<String> {
        [self.address_warnings(), self.safety_warnings()].concat()
    }

    /// Describes what leaves acknowledged writes with less protection than they had at the start.
    fn safety_warnings(&self) -> Vec<String> {
        let mut warnings = lock(&self.findings).clone();
        if self.options.w == Options::ALL_COPIES {
            warnings.extend(self.monitor.shards.warnings());
        }
        warnings
    }

    /// Keeps the topology, the connections and the warnings current. Never returns.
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
        let audit = async {
            let mut logged = Vec::new();
            loop {
                sleep(AUDIT_INTERVAL).await;
                let audit = Audit::run(&self.monitor).await;
                *lock(&self.findings) = audit.findings.warnings();
                let warnings = self.safety_warnings();
                for warning in warnings.iter().filter(|it| !logged.contains(*it)) {
                    tracing::warn!("{warning}");
                }
                logged = warnings;
            }
        };
        let shards = self.monitor.shards.follow(&self.monitor);
        tokio::join!(refresh, redial, audit, shards);
    }
}

fn parse<T: FromRedisValue>(reply: Option<Value>) -> ApiResult<T> {
    T::from_redis_value(reply.unwrap_or(Value::Nil))
        .map_err(|error| api_error(RedisError::from(error)))
}
