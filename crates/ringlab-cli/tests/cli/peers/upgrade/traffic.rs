//! Keeps several applications running, and compares the servers with their ledger.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use fastrand::Rng;

use super::application::{Application, Ledger, Reading};
use crate::peers::processes::Urls;
use crate::support::{Http, Server, wait_until};

const CLIENTS: u64 = 3;
const ROUNDS_PER_STEP: u64 = 30;
const PAUSE: Duration = Duration::from_millis(10);
const PREFIX: &str = "rounds/";

pub(super) struct Traffic {
    /// The clients stop when this is dropped.
    running: Arc<()>,
    clients: Vec<JoinHandle<()>>,
    ledger: Arc<Mutex<Ledger>>,
    urls: Urls,
}

impl Traffic {
    pub(super) fn start(urls: &Urls) -> Self {
        let (running, ledger) = (Arc::new(()), Arc::<Mutex<Ledger>>::default());
        let spawn = |client| {
            let running = Arc::downgrade(&running);
            let mut application = Application {
                urls: urls.clone(),
                ledger: ledger.clone(),
                rng: Rng::with_seed(client),
            };
            thread::spawn(move || {
                for round in (0_u64..).take_while(|_| running.strong_count() > 0) {
                    application.round(&format!("{PREFIX}{client}/{round}"));
                    thread::sleep(PAUSE);
                }
            })
        };
        Self {
            clients: (0..CLIENTS).map(spawn).collect(),
            running,
            ledger,
            urls: urls.clone(),
        }
    }

    /// Waits for more writes, and then reads all keys so far through every server.
    pub(super) fn run_and_check(&self) {
        let rounds = || self.ledger.lock().unwrap().rounds;
        let target = rounds() + ROUNDS_PER_STEP;
        wait_until("writes are acknowledged", || {
            assert!(
                !self.clients.iter().any(JoinHandle::is_finished),
                "a client has failed"
            );
            rounds() >= target
        });
        let urls = self.urls.lock().unwrap().clone();
        let keys = self.ledger.lock().unwrap().keys.clone();
        for (id, url) in urls {
            let http = Http::new(&url);
            for (key, expected) in &keys {
                assert_eq!(
                    Reading::fetch(&http, key),
                    *expected,
                    "{key} on server {id}"
                );
            }
        }
    }

    /// Stops the clients, and checks that each counter includes every acknowledged increment, and
    /// that an export and a key listing match what the clients wrote.
    pub(super) fn finish(self, server: &Server) {
        drop(self.running);
        for client in self.clients {
            client.join().unwrap();
        }
        let ledger = self.ledger.lock().unwrap();
        println!("{} keys", ledger.keys.len());
        for (key, sum) in &ledger.sums {
            let total = Reading::fetch(&server.http(), key).number();
            let acknowledged = sum.results.len() as u64;
            println!("{key} is {total} after {acknowledged} acknowledged additions");
            let possible = *sum.results.last().unwrap()..=acknowledged + sum.unknown;
            assert!(possible.contains(&total), "{key}: {sum:?}");
        }
        let (exported, listing) = (server.contents(), server.ok(&["list", PREFIX]));
        let listed: BTreeSet<_> = listing.lines().collect();
        for (key, Reading { value, .. }) in &ledger.keys {
            let values = exported.get(key).map_or(&[][..], Vec::as_slice);
            assert_eq!(values, value.as_slice(), "{key}");
            assert_eq!(listed.contains(key.as_str()), value.is_some(), "{key}");
        }
    }
}
