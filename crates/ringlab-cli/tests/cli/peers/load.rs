//! Clients that keep updating keys, and whose history is checked at the end.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use fastrand::Rng;
use ringlab_campaign::history_checker::check_history;
use ringlab_campaign::operation_history::OperationHistory;
use ringlab_campaign::workload::{OperationData, OperationRecord, OperationStatus};

use super::client::Client;
use super::processes::Urls;
use crate::support::wait_until;

pub(super) struct Load {
    /// The clients stop when this is dropped.
    acknowledged: Arc<AtomicU64>,
    clients: Vec<JoinHandle<Vec<OperationRecord>>>,
    reader: Client,
}

impl Load {
    /// Starts a few clients that hardly pause.
    pub(super) fn heavy(urls: &Urls) -> Self {
        Self::start(urls, 4, Duration::from_millis(10), &mut Rng::with_seed(0))
    }

    pub(super) fn start(urls: &Urls, clients: usize, pause: Duration, rng: &mut Rng) -> Self {
        let (acknowledged, epoch) = (Arc::<AtomicU64>::default(), Instant::now());
        let mut client = |user| Client::new(user, urls.clone(), rng.fork(), epoch);
        let spawn = |mut client: Client| {
            let acknowledged = Arc::downgrade(&acknowledged);
            thread::spawn(move || {
                loop {
                    let is_acknowledged = client.update();
                    match acknowledged.upgrade() {
                        Some(count) => count.fetch_add(is_acknowledged.into(), Ordering::Relaxed),
                        None => return client.history,
                    };
                    thread::sleep(pause);
                }
            })
        };
        Self {
            reader: client(clients),
            clients: (0..clients).map(client).map(spawn).collect(),
            acknowledged,
        }
    }

    pub(super) fn acknowledged(&self) -> u64 {
        self.acknowledged.load(Ordering::Relaxed)
    }

    pub(super) fn await_writes(&self, count: u64) {
        let target = self.acknowledged() + count;
        wait_until("writes are acknowledged", || self.acknowledged() >= target);
    }

    /// Stops the clients, and checks that every read saw the writes acknowledged before it.
    pub(super) fn check(mut self) {
        drop(self.acknowledged);
        let histories = self.clients.into_iter();
        let operations: Vec<_> = histories
            .flat_map(|client| client.join().unwrap())
            .collect();
        for key in BTreeSet::from_iter(operations.iter().map(|operation| &operation.key)) {
            wait_until("the final read succeeds", || {
                self.reader.read(key).is_some()
            });
        }
        check(operations, self.reader.history);
    }
}

fn check(operations: Vec<OperationRecord>, final_reads: Vec<OperationRecord>) {
    let writes = |end| {
        operations
            .iter()
            .filter(|write| write.writes > 0 && write.end == end)
            .count()
    };
    let ends = [
        OperationStatus::Done,
        OperationStatus::Refused,
        OperationStatus::Unknown,
    ];
    let (count, keys) = (operations.len(), final_reads.len());
    println!(
        "{count} operations on {keys} keys; writes: {:?}",
        ends.map(|end| (end, writes(end)))
    );

    let mut history = OperationHistory {
        operations: [operations, final_reads].concat(),
        ..OperationHistory::default()
    };
    (history.promises.regular, history.promises.exact) = (true, true);
    let violations = check_history(&history);
    if !violations.is_empty() {
        let path = tempfile::tempdir().unwrap().keep().join("history.jsonl");
        fs::write(&path, history.write().unwrap()).unwrap();
        panic!("{}: {violations:#?}", path.display());
    }
    for read in &mut history.operations[count..] {
        read.what = OperationData::Read(Vec::new());
    }
    assert_ne!(
        check_history(&history),
        [],
        "the checker would notice a loss"
    );
}
