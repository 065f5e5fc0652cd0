//! The load generator. Each connection has one request in flight, and every read is verified.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use fastrand::Rng;
use tokio::task::JoinSet;

use crate::protocol::{Connection, Endpoint};
use crate::usage::{Snapshot, Usage};

pub(crate) const CONNECTIONS: usize = 64;
pub(crate) const KEY_BYTES: usize = 16;
pub(crate) const VALUE_BYTES: usize = 100;
pub(crate) const BATCH_KEYS: usize = 100;
const BATCH_CONNECTIONS: usize = 16;
/// Attempts to load a key before the benchmark gives up.
const FILL_ATTEMPTS: usize = 5;

#[derive(Clone, Copy)]
pub(crate) enum Workload {
    Put,
    Get,
    /// Half puts and half gets.
    Mixed,
    /// Puts of [`BATCH_KEYS`] keys in each request.
    Batch,
}

impl Workload {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Put => "put",
            Self::Get => "get",
            Self::Mixed => "mixed",
            Self::Batch => "batch of 100 puts",
        }
    }
}

/// A store under test.
pub(crate) struct System {
    /// The connections are spread over these.
    pub(crate) endpoints: Vec<Endpoint>,
    /// The IDs of all processes that work on its requests.
    pub(crate) processes: Vec<u32>,
}

#[derive(Default)]
pub(crate) struct Measurement {
    /// The latency of every request, including failed ones, in ascending order.
    latencies: Vec<Duration>,
    pub(crate) failures: usize,
    pub(crate) elapsed: Duration,
    /// What the system's processes used meanwhile.
    usage: Option<Usage>,
}

impl Measurement {
    pub(crate) const fn requests(&self) -> usize {
        self.latencies.len()
    }

    /// Returns the successful requests per second.
    pub(crate) fn rate(&self) -> f64 {
        (self.latencies.len() - self.failures) as f64 / self.elapsed.as_secs_f64()
    }

    /// Returns a nearest-rank percentile of the latency, in milliseconds.
    pub(crate) fn percentile(&self, percent: usize) -> f64 {
        let rank = (self.latencies.len() * percent).div_ceil(100);
        let latency = self.latencies.get(rank.saturating_sub(1));
        latency.map_or(f64::NAN, |latency| latency.as_secs_f64() * 1000.0)
    }

    /// Returns the system's microseconds of CPU time and its context switches, per request.
    pub(crate) fn cost(&self) -> [f64; 2] {
        let totals = |usage: Usage| [usage.cpu.as_secs_f64() * 1e6, usage.switches as f64];
        let totals = self.usage.map_or([f64::NAN; 2], totals);
        totals.map(|total| total / self.latencies.len() as f64)
    }

    /// Returns the round with the median rate.
    pub(crate) fn median(mut rounds: Vec<Self>) -> Self {
        rounds.sort_by(|a, b| a.rate().total_cmp(&b.rate()));
        rounds.swap_remove(rounds.len() / 2)
    }
}

/// One connection and its results so far.
struct Worker {
    endpoint: Endpoint,
    connection: Connection,
    latencies: Vec<Duration>,
    failures: usize,
    last_error: Option<anyhow::Error>,
}

impl Worker {
    /// Sends one request for keys that `pick` numbers, and returns whether it succeeded.
    async fn request(&mut self, workload: Workload, pick: impl Fn() -> u64) -> Result<bool> {
        let (key, value) = pair(pick());
        let start = Instant::now();
        let result = match workload {
            Workload::Put => self.connection.put(&key, &value).await,
            Workload::Mixed if fastrand::bool() => self.connection.put(&key, &value).await,
            Workload::Get | Workload::Mixed => self.connection.verify(&key, &value).await,
            Workload::Batch => {
                let mut pairs = vec![(key, value)];
                pairs.resize_with(BATCH_KEYS, || pair(pick()));
                self.connection.put_all(&pairs).await
            }
        };
        self.latencies.push(start.elapsed());
        let Err(error) = result else { return Ok(true) };
        self.failures += 1;
        self.last_error = Some(error);
        self.connection = self.endpoint.connect().await?;
        Ok(false)
    }
}

/// A key and its value.
pub(crate) type Pair = (String, [u8; VALUE_BYTES]);

/// Returns the key numbered `index`, with the value that it always has.
pub(crate) fn pair(index: u64) -> Pair {
    let mut value = [0; VALUE_BYTES];
    Rng::with_seed(index).fill(&mut value);
    (format!("{index:0KEY_BYTES$}"), value)
}

/// Writes each of `keys` once.
pub(crate) async fn fill(system: &System, keys: Range<u64>) -> Result<Measurement> {
    let mut tasks = JoinSet::new();
    for (offset, mut worker) in connect(&system.endpoints, CONNECTIONS)
        .await?
        .into_iter()
        .enumerate()
    {
        let keys = keys.clone().skip(offset).step_by(CONNECTIONS);
        tasks.spawn(async move {
            for index in keys {
                let mut attempts = 1;
                while !worker.request(Workload::Put, || index).await? {
                    ensure!(
                        attempts < FILL_ATTEMPTS,
                        "cannot load the keys: {:?}",
                        worker.last_error
                    );
                    attempts += 1;
                }
            }
            Ok(worker)
        });
    }
    let before = Snapshot::take(&system.processes);
    collect(tasks, system, &before, Instant::now()).await
}

/// Writes each key numbered in `keys` once, in concurrent batch requests. Only Ringlab supports them.
pub(crate) async fn fill_in_batches(endpoint: Endpoint, keys: Range<u64>) -> Result<()> {
    let mut tasks = JoinSet::new();
    for offset in 0..BATCH_CONNECTIONS {
        let (mut connection, end) = (endpoint.connect().await?, keys.end);
        let starts = keys.clone().step_by(BATCH_KEYS);
        let starts = starts.skip(offset).step_by(BATCH_CONNECTIONS);
        tasks.spawn(async move {
            for start in starts {
                let pairs: Vec<_> = (start..end).take(BATCH_KEYS).map(pair).collect();
                connection.put_all(&pairs).await?;
            }
            Ok(())
        });
    }
    tasks.join_all().await.into_iter().collect()
}

/// Sends requests for uniformly random keys below `keys` until `activity` completes.
pub(crate) async fn during(
    system: &System,
    workload: Workload,
    keys: u64,
    activity: impl Future<Output = Result<()>>,
) -> Result<Measurement> {
    over(CONNECTIONS, system, workload, keys, activity).await
}

/// Like [`during`], with another number of connections.
pub(crate) async fn over(
    connections: usize,
    system: &System,
    workload: Workload,
    keys: u64,
    activity: impl Future<Output = Result<()>>,
) -> Result<Measurement> {
    let stop = Arc::new(AtomicBool::new(false));
    let mut tasks = JoinSet::new();
    for mut worker in connect(&system.endpoints, connections).await? {
        let stop = Arc::clone(&stop);
        tasks.spawn(async move {
            while !stop.load(Ordering::Relaxed) {
                worker.request(workload, || fastrand::u64(..keys)).await?;
            }
            Ok(worker)
        });
    }
    let (before, start) = (Snapshot::take(&system.processes), Instant::now());
    activity.await?;
    stop.store(true, Ordering::Relaxed);
    collect(tasks, system, &before, start).await
}

/// Sends about `rate` requests a second, at random times. Most connections are idle, so a stalled server
/// delays as many requests as independent clients would send it.
pub(crate) async fn paced(
    system: &System,
    workload: Workload,
    keys: Range<u64>,
    rate: f64,
    duration: Duration,
) -> Result<Measurement> {
    let mut workers = connect(&system.endpoints, CONNECTIONS).await?;
    // The server soon closes a connection that has yet to send its first request.
    let (key, value) = pair(keys.start);
    for worker in &mut workers {
        worker.connection.verify(&key, &value).await?;
    }
    let (before, start) = (Snapshot::take(&system.processes), Instant::now());
    let mean_pause = Duration::from_secs_f64(CONNECTIONS as f64 / rate);
    let mut tasks = JoinSet::new();
    for mut worker in workers {
        let keys = keys.clone();
        tasks.spawn(async move {
            loop {
                let pause = mean_pause.mul_f64(-(1.0 - fastrand::f64()).ln());
                if start.elapsed() + pause > duration {
                    return Ok(worker);
                }
                tokio::time::sleep(pause).await;
                worker
                    .request(workload, || fastrand::u64(keys.clone()))
                    .await?;
            }
        });
    }
    collect(tasks, system, &before, start).await
}

/// An activity for [`during`] that only lets time pass.
pub(crate) async fn wait(duration: Duration) -> Result<()> {
    tokio::time::sleep(duration).await;
    Ok(())
}

async fn connect(endpoints: &[Endpoint], connections: usize) -> Result<Vec<Worker>> {
    let mut workers = Vec::new();
    for &endpoint in endpoints.iter().cycle().take(connections) {
        let connection = endpoint.connect().await?;
        workers.push(Worker {
            endpoint,
            connection,
            latencies: Vec::new(),
            failures: 0,
            last_error: None,
        });
    }
    Ok(workers)
}

async fn collect(
    tasks: JoinSet<Result<Worker>>,
    system: &System,
    before: &Snapshot,
    start: Instant,
) -> Result<Measurement> {
    let workers = tasks.join_all().await;
    let mut total = Measurement {
        elapsed: start.elapsed(),
        usage: Snapshot::take(&system.processes).since(before),
        ..Measurement::default()
    };
    let mut example = None;
    for worker in workers {
        let worker = worker?;
        total.latencies.extend(worker.latencies);
        total.failures += worker.failures;
        example = example.or(worker.last_error);
    }
    if let Some(error) = example {
        eprintln!("{} requests failed, for example: {error:#}", total.failures);
    }
    total.latencies.sort_unstable();
    Ok(total)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_count_towards_latency_but_not_rate() {
        let measurement = Measurement {
            latencies: (1..=150).map(Duration::from_secs).collect(),
            failures: 50,
            elapsed: Duration::from_secs(4),
            usage: Some(Usage {
                cpu: Duration::from_secs(3),
                switches: 75,
            }),
        };
        assert_eq!(measurement.rate(), 25.0);
        assert_eq!(measurement.cost(), [20e3, 0.5]);
        let percentiles = [50, 99, 100].map(|percent| measurement.percentile(percent));
        assert_eq!(percentiles, [75e3, 149e3, 150e3]);
    }
}
