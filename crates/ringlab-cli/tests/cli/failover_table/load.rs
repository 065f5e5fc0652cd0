//! Clients that each put a new key twice a second, and read it back.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use super::results::Counts;
use crate::support::{Http, wait_until};

/// How often each client puts a new key and reads it back.
const PERIOD: Duration = Duration::from_millis(500);

/// How many clients write to the shard that has the fault, and to another one.
#[derive(Clone, Copy)]
pub(super) struct Writers {
    pub(super) affected: u32,
    pub(super) elsewhere: u32,
}

pub(super) struct Load {
    flags: Arc<Flags>,
    clients: Vec<JoinHandle<Vec<Round>>>,
}

/// The state that the clients' threads share with the test.
#[derive(Default)]
struct Flags {
    has_written: AtomicBool,
    is_paused: AtomicBool,
    is_over: AtomicBool,
}

/// One put, and the get that follows if it succeeds. A status is `None` if the connection failed.
struct Round {
    key: String,
    is_affected: bool,
    put: Option<u16>,
    get: Option<u16>,
}

impl Load {
    /// Starts the clients, and returns once a put has succeeded.
    pub(super) fn start(url: &str, writers: Writers) -> Self {
        let flags = Arc::<Flags>::default();
        let count = writers.affected + writers.elsewhere;
        let spawn = |client: u32| {
            let (http, flags) = (Http::new(url), flags.clone());
            thread::spawn(move || {
                thread::sleep(PERIOD * client / count);
                let (started, mut rounds) = (Instant::now(), Vec::new());
                while !flags.is_over.load(Relaxed) {
                    if !flags.is_paused.load(Relaxed) {
                        let name = format!("{client}-{}", rounds.len());
                        let round = Round::run(&http, &name, client < writers.affected);
                        flags.has_written.fetch_or(round.put == Some(204), Relaxed);
                        rounds.push(round);
                    }
                    sleep_until_next_period(started);
                }
                rounds
            })
        };
        let clients = (0..count).map(spawn).collect();
        let load = Self { flags, clients };
        wait_until("a put succeeds", || load.flags.has_written.load(Relaxed));
        load
    }

    /// Keeps the clients from starting new puts while `action` runs. This does not interrupt or wait for a
    /// client that is already putting a key or reading it back.
    pub(super) fn pause_during(&self, action: impl FnOnce()) {
        self.flags.is_paused.store(true, Relaxed);
        action();
        self.flags.is_paused.store(false, Relaxed);
    }

    /// Stops the clients, and then compares what they were told with the `stored_keys`.
    pub(super) fn finish(mut self, stored_keys: impl FnOnce() -> BTreeSet<String>) -> Counts {
        self.flags.is_over.store(true, Relaxed);
        let clients = self.clients.drain(..);
        let rounds = Vec::from_iter(clients.flat_map(|client| client.join().unwrap()));
        let (stored, mut counts) = (stored_keys(), Counts::default());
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
        }
    }
}

/// Sleeps until the next multiple of `PERIOD` after `started`, so that every build receives puts at the same
/// rate. If clients slept for a fixed time instead, a faster build would receive more puts during a fault,
/// and so fail or lose more of them.
fn sleep_until_next_period(started: Instant) {
    let periods = started.elapsed().div_duration_f64(PERIOD).ceil();
    thread::sleep(PERIOD.mul_f64(periods).saturating_sub(started.elapsed()));
}
