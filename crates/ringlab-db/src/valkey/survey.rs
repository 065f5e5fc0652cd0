//! Reads the slots, keys and sizes of a live cluster.

use std::fmt;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use redis::{RedisResult, cmd, pipe};
use tokio::time::{Instant, sleep_until};

use super::Options;
use super::endpoint::{Address, Endpoint};
use super::monitor::{Monitor, Probing};
use super::scan::check_unchanged;
use super::topology::Topology;
use crate::Error;

const BATCH_KEYS_MAX: u32 = 500;
/// Batches shrink at low rates, to spread the load over each second.
const BATCHES_PER_SECOND_MIN: u32 = 10;

/// A rate-limited pass over every key of a cluster.
///
/// It uses only `INFO`, `CLUSTER NODES`, `SCAN` and `MEMORY USAGE`, and reads no values.
pub struct Survey {
    monitor: Monitor,
    topology: Arc<Topology>,
    keys_per_second: u32,
    next_batch: Instant,
    /// An index into the primaries, and the `SCAN` cursor on that node.
    node: usize,
    cursor: u64,
}

impl Survey {
    /// Connects and reads the topology.
    ///
    /// # Errors
    ///
    /// Fails if the node is unreachable or not in a cluster, or if a slot is migrating or has no
    /// working primary.
    pub async fn start(options: &Options, keys_per_second: NonZeroU32) -> Result<Self, Error> {
        let monitor = Monitor::connect(Endpoint::new(options)?, Probing::Off).await?;
        if !monitor.topology().clustered {
            let problem = "it is not in cluster mode, so it has no slots; name a node of a cluster";
            return Err(monitor.endpoint().error(problem));
        }
        let survey = Self {
            topology: monitor.topology(),
            monitor,
            keys_per_second: keys_per_second.get(),
            next_batch: Instant::now(),
            node: 0,
            cursor: 0,
        };
        survey.check_unchanged().await?;
        Ok(survey)
    }

    /// Returns the reply to `CLUSTER NODES`.
    #[must_use]
    pub fn cluster_nodes(&self) -> &str {
        &self.topology.description
    }

    /// Returns the number of keys when the survey started.
    #[must_use]
    pub fn estimated_keys(&self) -> u64 {
        self.topology.keys()
    }

    /// Returns the next keys, each with the memory it uses, or `None` at the end. A batch may be
    /// empty, and a key may appear twice.
    ///
    /// # Errors
    ///
    /// Fails if a node does, or if the primaries or their slots have changed.
    pub async fn next_batch(&mut self) -> Result<Option<Vec<(Vec<u8>, u64)>>, Error> {
        let topology = self.topology.clone();
        let Some(node) = topology.primaries().nth(self.node) else {
            return self.check_unchanged().await.map(|()| None);
        };
        let batch = self.read_batch(&node.address).await;
        let failed = |error| {
            self.monitor
                .endpoint()
                .error(format!("{}: {error}", node.address))
        };
        batch.map(Some).map_err(failed)
    }

    async fn read_batch(&mut self, address: &Address) -> RedisResult<Vec<(Vec<u8>, u64)>> {
        sleep_until(self.next_batch).await;
        let started = Instant::now();
        let count = (self.keys_per_second / BATCHES_PER_SECOND_MIN).clamp(1, BATCH_KEYS_MAX);
        let scan = cmd("SCAN").arg((self.cursor, "COUNT", count)).clone();
        let (cursor, keys): (u64, Vec<Vec<u8>>) =
            self.monitor.connections.query(address, &scan).await?;
        let examined = (keys.len() as u64).max(count.into());
        self.next_batch = started + Duration::from_secs(examined) / self.keys_per_second;
        self.cursor = cursor;
        self.node += usize::from(cursor == 0);
        measure(&self.monitor, address, keys).await
    }

    async fn check_unchanged(&self) -> Result<(), Error> {
        let result = check_unchanged(&self.monitor, &self.topology).await;
        result.map_err(|error| self.monitor.endpoint().error(error.to_string()))
    }
}

impl fmt::Debug for Survey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Survey")
            .field(&self.monitor.endpoint().seed)
            .finish()
    }
}

/// Returns the memory that each key uses, leaving out any that no longer exist.
pub(super) async fn measure(
    monitor: &Monitor,
    address: &Address,
    keys: Vec<Vec<u8>>,
) -> RedisResult<Vec<(Vec<u8>, u64)>> {
    let mut commands = pipe();
    for key in &keys {
        commands.cmd("MEMORY").arg("USAGE").arg(key);
    }
    let sizes: Vec<Option<u64>> = monitor.connections.query_all(address, &commands).await?;
    let sized = keys.into_iter().zip(sizes);
    Ok(sized.filter_map(|(key, size)| Some((key, size?))).collect())
}
