//! Tells waiting requests when a watched key has probably changed.
//!
//! Each watched key is read once for all who watch it: when the store reports a write, when a value
//! expires, and now and then in case a report was lost. Only the key's state is kept, not its value.
//! That state is just a hint. A request reads the key itself before it answers, as [`Watch`] requires.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::{AbortHandle, AbortRegistration, Abortable};
use futures_util::stream::FuturesUnordered;
use ringlab_core::internal::api::{Versions, Watch};
use ringlab_core::ring::hash::{Token, token};
use tokio::sync::{Notify, watch};
use tokio::time::{interval, sleep, timeout};

use crate::api_error::{ApiResult, Remedy};
use crate::backend::{Backend, KeyLimit, KeyState, Limit, Permit, Usage, Writes, share_of};

/// Maximum number of reads that all watches together have in progress on one shard.
const READS_MAX: usize = 64;
/// Maximum number of those for one key, which may have thousands of watchers to answer.
const KEY_READS_MAX: usize = 32;
/// The longest time between two reads of a watched key.
const RECHECK_INTERVAL: Duration = Duration::from_secs(30);
/// The shortest, which bounds the cost of a key that is written all the time.
const READ_INTERVAL_MIN: Duration = Duration::from_millis(5);
/// The time between reads of a key that cannot be read.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The shortest time between two rounds of reading every key, and what each key adds to a round.
const POLL_INTERVAL_MIN: Duration = Duration::from_millis(250);
const POLL_INTERVAL_PER_KEY: Duration = Duration::from_micros(500);
/// What each KiB that the store must hash adds. Such keys have rounds of their own, so that they do
/// not delay the others.
const POLL_INTERVAL_PER_KIB: Duration = Duration::from_micros(50);
/// A key is dropped when two sweeps in a row find it unwatched. It thus outlasts the gap between two
/// requests of one client.
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);

pub struct Watches {
    table: Mutex<Table>,
    /// One permit for each key of each waiting request.
    capacity: Limit,
    key_capacity: KeyLimit,
    reads: KeyLimit,
    key_reads: KeyLimit,
    has_new_keys: Notify,
    needs_poll: Notify,
    needs_hashing_poll: Notify,
    has_keys: watch::Sender<bool>,
}

#[derive(Default)]
struct Table {
    keys: BTreeMap<(Token, Arc<[u8]>), Row>,
    /// The keys that nothing reads yet.
    new: Vec<(Arc<WatchedKey>, AbortRegistration)>,
}

struct Row {
    key: Arc<WatchedKey>,
    reading: AbortHandle,
    was_unwatched: bool,
}

struct WatchedKey {
    bytes: Arc<[u8]>,
    hint: watch::Sender<Hint>,
    needs_read: Notify,
    /// That of the last [`KeyState`].
    hashed_bytes: AtomicUsize,
}

enum Hint {
    Unread,
    State(String),
    Unreadable,
}

/// One request's interest in one key.
pub struct Subscription {
    key: Arc<WatchedKey>,
    hint: watch::Receiver<Hint>,
    _permits: [Permit; 2],
}

impl Watches {
    pub fn new(capacity: usize) -> Self {
        let full = "too many watches";
        let busy = "too many watches of this key are being answered; try again later";
        Self {
            table: Mutex::default(),
            capacity: Limit::new("watches", capacity, full).advising(Remedy::RaiseWatchLimit),
            key_capacity: KeyLimit::new("key_watches", share_of(capacity), full)
                .advising(Remedy::RaiseWatchLimit),
            key_reads: KeyLimit::new("key_watch_reads", KEY_READS_MAX, busy),
            reads: KeyLimit::new("watch_reads", READS_MAX, busy),
            has_new_keys: Notify::new(),
            needs_poll: Notify::new(),
            needs_hashing_poll: Notify::new(),
            has_keys: watch::Sender::new(false),
        }
    }

    pub fn subscribe(&self, key: &[u8]) -> ApiResult<Subscription> {
        let permits = [
            self.key_capacity.try_take(token(key), 1)?,
            self.capacity.try_take(1)?,
        ];
        let Table { keys, new } = &mut *self.table();
        let row = keys.entry((token(key), key.into()));
        let row = row.or_insert_with_key(|(_, bytes)| {
            let key = Arc::new(WatchedKey {
                bytes: bytes.clone(),
                hint: watch::Sender::new(Hint::Unread),
                needs_read: Notify::new(),
                hashed_bytes: AtomicUsize::new(0),
            });
            let (reading, registration) = AbortHandle::new_pair();
            new.push((key.clone(), registration));
            self.has_new_keys.notify_one();
            Row {
                key,
                reading,
                was_unwatched: false,
            }
        });
        row.was_unwatched = false;
        let mut hint = row.key.hint.subscribe();
        hint.mark_changed();
        Ok(Subscription {
            key: row.key.clone(),
            hint,
            _permits: permits,
        })
    }

    /// Reads a key for a watch. A burst of such reads cannot crowd out other requests.
    pub async fn read(&self, backend: &dyn Backend, key: &[u8]) -> ApiResult<Versions> {
        let _slots = self.wait_to_read(backend, key).await?;
        backend.read_monotonic(key).await
    }

    /// Like [`read`](Self::read), for an update that has nothing to write.
    pub async fn read_confirmed(&self, backend: &dyn Backend, key: &[u8]) -> ApiResult<Versions> {
        // It may wait for replicas, and must not hold up the watches of other keys meanwhile.
        let _share = self.key_reads.wait(token(key)).await?;
        backend.read_confirmed(key).await
    }

    /// Like [`read`](Self::read), for a caller that needs no values.
    pub async fn read_state(&self, backend: &dyn Backend, key: &[u8]) -> ApiResult<KeyState> {
        let _slots = self.wait_to_read(backend, key).await?;
        backend.read_state(key).await
    }

    async fn wait_to_read(&self, backend: &dyn Backend, key: &[u8]) -> ApiResult<[Permit; 2]> {
        let share = self.key_reads.wait(token(key)).await?;
        Ok([share, self.reads.acquire(backend.shard_of(key), 1).await])
    }

    /// Returns whether `key` is watched, but has no hint yet.
    pub fn is_unread(&self, key: &[u8]) -> bool {
        let table = self.table();
        let row = table.keys.get(&(token(key), key.into()));
        row.is_some_and(|row| matches!(*row.key.hint.borrow(), Hint::Unread))
    }

    pub fn usage(&self) -> [Usage; 4] {
        [
            self.capacity.usage(),
            self.key_capacity.usage(),
            self.reads.usage(),
            self.key_reads.usage(),
        ]
    }

    /// Keeps the hints current. Never returns.
    pub async fn run(&self, backend: Arc<dyn Backend>) {
        self.restart_reading();
        tokio::join!(
            self.read_keys(&*backend),
            self.follow_writes(&*backend),
            self.poll_on_request(&self.needs_poll, false),
            self.poll_on_request(&self.needs_hashing_poll, true),
        );
    }

    /// Takes over the keys whose reading ended with an earlier call of [`Self::run`].
    fn restart_reading(&self) {
        let Table { keys, new } = &mut *self.table();
        new.clear();
        for row in keys.values_mut() {
            let registration;
            (row.reading, registration) = AbortHandle::new_pair();
            new.push((row.key.clone(), registration));
        }
        self.has_new_keys.notify_one();
    }

    async fn read_keys(&self, backend: &dyn Backend) {
        let mut reading = FuturesUnordered::new();
        let mut sweeps = interval(SWEEP_INTERVAL);
        loop {
            tokio::select! {
                Some(_) = reading.next() => {}
                _ = sweeps.tick(), if *self.has_keys.borrow() => {
                    self.sweep();
                    sweeps.reset();
                }
                () = self.has_new_keys.notified() => {
                    for (key, registration) in std::mem::take(&mut self.table().new) {
                        reading.push(Abortable::new(self.keep_reading(backend, key), registration));
                    }
                    self.has_keys.send_replace(!reading.is_empty());
                }
            }
        }
    }

    async fn keep_reading(&self, backend: &dyn Backend, key: Arc<WatchedKey>) {
        loop {
            let (hint, pause) = match self.read_state(backend, &key.bytes).await {
                Ok(KeyState {
                    versions,
                    hashed_bytes,
                }) => {
                    key.hashed_bytes.store(hashed_bytes, Relaxed);
                    let now = backend.unix_millis(&key.bytes);
                    let expiry = versions.time_to_expiry(now).unwrap_or(Duration::MAX);
                    (Hint::State(versions.state().to_owned()), expiry)
                }
                Err(_) => (Hint::Unreadable, RETRY_INTERVAL),
            };
            key.hint.send_replace(hint);
            let pause = pause.min(RECHECK_INTERVAL);
            let next = async { timeout(pause, key.needs_read.notified()).await.ok() };
            tokio::join!(next, sleep(READ_INTERVAL_MIN));
        }
    }

    fn sweep(&self) {
        let keys = &mut self.table().keys;
        keys.retain(|_, row| {
            let is_unwatched = row.key.hint.receiver_count() == 0;
            let is_over = std::mem::replace(&mut row.was_unwatched, is_unwatched) && is_unwatched;
            if is_over {
                row.reading.abort();
            }
            !is_over
        });
        self.has_keys.send_replace(!keys.is_empty());
    }

    /// Follows the store's writes, but only while some key is watched.
    async fn follow_writes(&self, backend: &dyn Backend) {
        let mut has_keys = self.has_keys.subscribe();
        let report = |writes| self.report(writes);
        while has_keys.wait_for(|&has_keys| has_keys).await.is_ok() {
            tokio::select! {
                () = backend.follow_writes(&report) => {}
                _ = async { has_keys.wait_for(|&has_keys| !has_keys).await.is_ok() } => {}
            }
        }
    }

    fn report(&self, writes: Writes) {
        let Writes::To(tokens) = writes else {
            self.needs_hashing_poll.notify_one();
            return self.needs_poll.notify_one();
        };
        let keys = &self.table().keys;
        for token in tokens {
            let rows = keys.range((token, Arc::default())..);
            for (_, row) in rows.take_while(|((other, _), _)| *other == token) {
                row.key.needs_read.notify_one();
            }
        }
    }

    /// Has every key read when the store cannot say which were written, at a limited rate.
    async fn poll_on_request(&self, request: &Notify, are_hashed: bool) {
        loop {
            request.notified().await;
            let mut pause = Duration::ZERO;
            for row in self.table().keys.values() {
                let kib = row.key.hashed_bytes.load(Relaxed) >> 10;
                if (kib > 0) == are_hashed {
                    row.key.needs_read.notify_one();
                    pause += POLL_INTERVAL_PER_KEY + POLL_INTERVAL_PER_KIB * kib as u32;
                }
            }
            sleep(pause.max(POLL_INTERVAL_MIN)).await;
        }
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Subscription {
    /// Waits for a new hint that the key is not in the state that `watch` has seen.
    pub async fn changed(&mut self, watch: &Watch) {
        // The sender is in `self.key`, so it cannot be dropped.
        while self.hint.changed().await.is_ok() {
            match &*self.hint.borrow_and_update() {
                Hint::Unread => {}
                Hint::State(state) if watch.has_seen(state) => {}
                Hint::State(_) | Hint::Unreadable => return,
            }
        }
    }

    /// Asks for a new hint, because the last one turned out to be outdated.
    pub fn refresh(&self) {
        self.key.needs_read.notify_one();
    }
}
