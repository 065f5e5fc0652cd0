//! Clients that each put a new key twice a second, and read it back.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crate::support::{Http, wait_until};

/// How long each client pauses between its rounds.
const PERIOD: Duration = Duration::from_millis(500);

/// How many clients write to the shard that has the fault.
pub(super) const WRITERS: u32 = 8;
/// How many write to another shard of a cluster.
const WRITERS_ELSEWHERE: u32 = 4;

/// What went wrong in a run.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    /// The acknowledged writes that no primary has at the end.
    pub(super) lost_writes: u32,
    /// The reads that missed an acknowledged write.
    pub(super) stale_reads: u32,
    /// The writes that failed on the shard that has the fault.
    pub(super) failed_writes: u32,
    pub(super) failed_reads: u32,
    /// The writes that failed on another shard.
    pub(super) failed_elsewhere: u32,
    /// The longest time for which no write succeeded on the shard that has the fault.
    pub(super) longest_stall: Duration,
}

pub(super) struct Load {
    flags: Arc<Flags>,
    clients: Vec<JoinHandle<Vec<Round>>>,
}

/// The state that the clients' threads share with the test.
#[derive(Default)]
struct Flags {
    /// Whether a put has succeeded on the shard that has the fault.
    has_written: AtomicBool,
    is_over: AtomicBool,
}

/// One put, and the get that follows if it succeeds. A status is `None` if the connection failed.
struct Round {
    key: String,
    is_affected: bool,
    put: Option<u16>,
    get: Option<u16>,
    ended: Instant,
}

impl Load {
    /// Starts the clients, and returns once a put has succeeded.
    pub(super) fn start(url: &str, is_cluster: bool) -> Self {
        let flags = Arc::<Flags>::default();
        let count = WRITERS + if is_cluster { WRITERS_ELSEWHERE } else { 0 };
        let spawn = |client: u32| {
            let (http, flags) = (Http::new(url), flags.clone());
            thread::spawn(move || {
                thread::sleep(PERIOD * client / count);
                let mut rounds = Vec::new();
                while !flags.is_over.load(Relaxed) {
                    let name = format!("{client}-{}", rounds.len());
                    let round = Round::run(&http, &name, client < WRITERS);
                    let has_written = round.is_affected && round.put == Some(204);
                    flags.has_written.fetch_or(has_written, Relaxed);
                    rounds.push(round);
                    thread::sleep(PERIOD);
                }
                rounds
            })
        };
        let clients = (0..count).map(spawn).collect();
        let load = Self { flags, clients };
        load.await_writes();
        load
    }

    /// Returns once another put has succeeded on the shard that has the fault.
    pub(super) fn await_writes(&self) {
        self.flags.has_written.store(false, Relaxed);
        wait_until("a put succeeds", || self.flags.has_written.load(Relaxed));
    }

    /// Stops the clients, and then compares what they were told with the `stored_keys`.
    pub(super) fn finish(mut self, stored_keys: impl FnOnce() -> BTreeSet<String>) -> Counts {
        self.flags.is_over.store(true, Relaxed);
        let clients = self.clients.drain(..);
        let rounds = Vec::from_iter(clients.flat_map(|client| client.join().unwrap()));
        let (stored, mut counts) = (stored_keys(), Counts::default());
        let written = rounds
            .iter()
            .filter(|it| it.is_affected && it.put == Some(204));
        let times = Vec::from_iter(BTreeSet::from_iter(written.map(|round| round.ended)));
        let gaps = times.array_windows().map(|&[before, after]| after - before);
        counts.longest_stall = gaps.max().unwrap_or_default();
        for round in rounds {
            if round.put == Some(204) {
                counts.lost_writes += u32::from(!stored.contains(&round.key));
                counts.stale_reads += u32::from(round.get == Some(404));
                counts.failed_reads += u32::from(!matches!(round.get, Some(200 | 404)));
            } else if round.is_affected {
                counts.failed_writes += 1;
            } else {
                counts.failed_elsewhere += 1;
            }
        }
        counts
    }
}

impl Drop for Load {
    fn drop(&mut self) {
        self.flags.is_over.store(true, Relaxed);
    }
}

impl Round {
    fn run(http: &Http, name: &str, is_affected: bool) -> Self {
        // These hash tags belong to a cluster's first and third primary.
        let tag = if is_affected { 'b' } else { 'a' };
        let path = format!("/v1/keys/%7B{tag}%7D{name}");
        let put = http.status("PUT", &path, "tea");
        let get = (put == Some(204)).then(|| http.status("GET", &path, ""));
        Self {
            key: format!("{{{tag}}}{name}"),
            is_affected,
            put,
            get: get.flatten(),
            ended: Instant::now(),
        }
    }
}
