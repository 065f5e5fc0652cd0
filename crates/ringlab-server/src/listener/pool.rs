//! A limited number of slots for connections. When all are taken, the longest idle one is evicted.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ringlab_db::internal::backend::{Refusals, Usage, share_of};
use tokio::sync::Notify;
use tokio::time::sleep;

/// A connection that was in use more recently is not evicted. Its client may be sending a write,
/// and could not tell whether that had been stored.
const IDLE_MIN: Duration = Duration::from_millis(250);
/// How many times a new connection tries to get a slot. The attempts span more than [`IDLE_MIN`],
/// so a connection that has just become idle can be evicted before the last one.
const ATTEMPTS: u32 = 7;
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(50);

/// A pool, and the share of it that connections with the read token may have.
pub(super) struct SharedPool {
    pub(super) all: Arc<Pool>,
    pub(super) read_token: Arc<Pool>,
}

/// The pools of a listener.
pub(super) struct Pools {
    pub(super) ordinary: SharedPool,
    /// A connection moves here when it first waits for a watched key.
    pub(super) watching: SharedPool,
}

pub(super) struct Pool {
    name: &'static str,
    capacity: usize,
    refusals: Refusals,
    occupants: Mutex<Occupants>,
}

#[derive(Default)]
struct Occupants {
    by_number: HashMap<u64, Arc<Activity>>,
    last_number: u64,
}

/// What a connection and its pool know of each other.
#[derive(Default)]
pub(super) struct Activity {
    /// Set while the connection waits between two requests.
    idle_since: Mutex<Option<Instant>>,
    pub(super) evicted: Notify,
}

/// A connection's place in a pool, which it leaves on drop.
pub(super) struct Slot {
    pool: Arc<Pool>,
    number: u64,
}

impl Pools {
    pub(super) fn new(ordinary: usize, watching: usize) -> Arc<Self> {
        Arc::new(Self {
            ordinary: SharedPool {
                all: Pool::new("connections", ordinary),
                read_token: Pool::new("read_token_connections", share_of(ordinary)),
            },
            watching: SharedPool {
                all: Pool::new("watch_connections", watching),
                read_token: Pool::new("read_token_watch_connections", share_of(watching)),
            },
        })
    }
}

impl Pool {
    fn new(name: &'static str, capacity: usize) -> Arc<Self> {
        Arc::new(Self {
            name,
            capacity,
            refusals: Refusals::default(),
            occupants: Mutex::default(),
        })
    }

    pub(super) fn usage(&self) -> Usage {
        let used = lock(&self.occupants).by_number.len();
        self.refusals.usage(self.name, Some(used), self.capacity)
    }

    /// Like [`try_enter`](Self::try_enter), for a connection that does not try again.
    pub(super) fn enter_now(self: &Arc<Self>, activity: &Arc<Activity>) -> Option<Slot> {
        let slot = self.try_enter(activity);
        if slot.is_none() {
            self.refusals.count();
        }
        slot
    }

    pub(super) fn try_enter(self: &Arc<Self>, activity: &Arc<Activity>) -> Option<Slot> {
        let Occupants {
            by_number,
            last_number,
        } = &mut *lock(&self.occupants);
        if by_number.len() >= self.capacity {
            let idle = by_number.iter().filter_map(|(&number, occupant)| {
                lock(&occupant.idle_since).map(|since| (since, number))
            });
            let oldest = idle.min().filter(|(since, _)| since.elapsed() >= IDLE_MIN);
            by_number.remove(&oldest?.1)?.evicted.notify_one();
        }
        *last_number += 1;
        by_number.insert(*last_number, activity.clone());
        Some(Slot {
            pool: self.clone(),
            number: *last_number,
        })
    }

    /// Waits briefly for a connection to end, or to have been idle long enough.
    pub(super) async fn enter(self: &Arc<Self>, activity: &Arc<Activity>) -> Option<Slot> {
        for _ in 0..ATTEMPTS {
            sleep(ATTEMPT_INTERVAL).await;
            if let Some(slot) = self.try_enter(activity) {
                return Some(slot);
            }
        }
        self.refusals.count();
        None
    }
}

impl Activity {
    pub(super) fn set_idle_since(&self, since: Option<Instant>) {
        *lock(&self.idle_since) = since;
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        lock(&self.pool.occupants).by_number.remove(&self.number);
    }
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
