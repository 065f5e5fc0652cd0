//! Counted resources that requests share, and the part of one that a single user may take.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use foldhash::HashMap;
use ringlab_core::ring::hash::Token;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};
use tokio::time::timeout;

use crate::api_error::{ApiError, ApiResult, Code, Remedy};

/// How long a request waits for a permit by default.
const WAIT_MAX: Duration = Duration::from_secs(5);
/// The number of keys below which a [`KeyLimit`] does not look for unused ones.
const SWEEP_KEYS_MIN: usize = 256;

/// Some units of a limit, which are returned on drop.
pub type Permit = OwnedSemaphorePermit;

/// Returns how much of `capacity` one key, or the read token, may use: three quarters.
pub const fn share_of(capacity: usize) -> usize {
    match capacity {
        0 | 1 => capacity,
        _ => capacity - capacity.div_ceil(4),
    }
}

/// The state of a limit, for the metrics.
pub struct Usage {
    pub name: &'static str,
    /// `None` if this process does not know it.
    pub used: Option<usize>,
    pub capacity: usize,
    pub refusals: u64,
}

/// Counts the requests that a limit has refused.
#[derive(Default)]
pub struct Refusals(AtomicU64);

impl Refusals {
    pub fn count(&self) {
        self.0.fetch_add(1, Relaxed);
    }

    /// Counts a refusal, and returns its error. `message` has the cause and the remedy.
    pub fn refuse(&self, message: &str) -> ApiError {
        self.count();
        Code::Overloaded.error(message)
    }

    pub fn usage(&self, name: &'static str, used: Option<usize>, capacity: usize) -> Usage {
        Usage {
            name,
            used,
            capacity,
            refusals: self.0.load(Relaxed),
        }
    }
}

/// What [`Limit`] and [`KeyLimit`] have in common.
struct Rule {
    name: &'static str,
    capacity: usize,
    /// The cause and the remedy of a refusal.
    message: &'static str,
    remedy: Option<Remedy>,
    wait_max: Duration,
    refusals: Refusals,
}

/// A number of units for all requests together.
pub struct Limit {
    rule: Rule,
    free: Arc<Semaphore>,
}

/// The same number of units for each key, or for each [`Shard`](super::Shard).
pub struct KeyLimit {
    rule: Rule,
    keys: Mutex<Keys>,
}

#[derive(Default)]
struct Keys {
    /// A semaphore is in use while a permit or a waiter also refers to it.
    free: HashMap<Token, Arc<Semaphore>>,
    /// The size at which the unused ones are next removed.
    sweep_at: usize,
    /// Removed semaphores, for other keys to use.
    spare: Vec<Arc<Semaphore>>,
}

impl Rule {
    fn new(name: &'static str, capacity: usize, message: &'static str) -> Self {
        Self {
            name,
            capacity: capacity.min(Semaphore::MAX_PERMITS),
            message,
            remedy: None,
            wait_max: WAIT_MAX,
            refusals: Refusals::default(),
        }
    }

    fn try_take(&self, free: Arc<Semaphore>, units: usize) -> ApiResult<Permit> {
        let permit = free.try_acquire_many_owned(u32::try_from(units).unwrap_or(u32::MAX));
        permit.map_err(|_| self.refuse())
    }

    async fn wait(&self, free: Arc<Semaphore>) -> ApiResult<Permit> {
        if let Ok(permit) = free.clone().try_acquire_owned() {
            return Ok(permit);
        }
        match Box::pin(timeout(self.wait_max, free.acquire_owned())).await {
            Ok(Ok(permit)) => Ok(permit),
            _ => Err(self.refuse()),
        }
    }

    fn refuse(&self) -> ApiError {
        let error = self.refusals.refuse(self.message);
        self.remedy.into_iter().fold(error, ApiError::advise)
    }

    fn usage(&self, free: usize) -> Usage {
        let used = Some(self.capacity - free);
        self.refusals.usage(self.name, used, self.capacity)
    }
}

impl Limit {
    pub fn new(name: &'static str, capacity: usize, message: &'static str) -> Self {
        let rule = Rule::new(name, capacity, message);
        let free = Arc::new(Semaphore::new(rule.capacity));
        Self { rule, free }
    }

    /// Adds a remedy to the message of a refusal.
    pub(crate) fn advising(mut self, remedy: Remedy) -> Self {
        self.rule.remedy = Some(remedy);
        self
    }

    pub fn try_take(&self, units: usize) -> ApiResult<Permit> {
        self.rule.try_take(self.free.clone(), units)
    }

    /// Returns whether a unit is free, in which case nothing is waiting for one either.
    pub(crate) fn has_room(&self) -> bool {
        self.free.available_permits() > 0
    }

    /// Waits a while for one unit. Requests get theirs in the order in which they asked.
    pub async fn wait(&self) -> ApiResult<Permit> {
        self.rule.wait(self.free.clone()).await
    }

    /// Like [`wait`](Self::wait), for any number of units. A borrowed permit is cheaper.
    pub async fn borrow(&self, units: usize) -> ApiResult<SemaphorePermit<'_>> {
        if let Ok(permit) = self.free.try_acquire_many(units as u32) {
            return Ok(permit);
        }
        match Box::pin(timeout(WAIT_MAX, self.free.acquire_many(units as u32))).await {
            Ok(Ok(permit)) => Ok(permit),
            _ => Err(self.rule.refuse()),
        }
    }

    pub fn usage(&self) -> Usage {
        self.rule.usage(self.free.available_permits())
    }
}

impl KeyLimit {
    pub fn new(name: &'static str, capacity: usize, message: &'static str) -> Self {
        Self {
            rule: Rule::new(name, capacity, message),
            keys: Mutex::default(),
        }
    }

    /// Adds a remedy to the message of a refusal.
    pub(crate) fn advising(mut self, remedy: Remedy) -> Self {
        self.rule.remedy = Some(remedy);
        self
    }

    /// Changes how long a request waits for a permit.
    pub(crate) const fn waiting(mut self, wait_max: Duration) -> Self {
        self.rule.wait_max = wait_max;
        self
    }

    pub fn try_take(&self, key: Token, units: usize) -> ApiResult<Permit> {
        self.rule.try_take(self.free(key), units)
    }

    /// Like [`Limit::wait`].
    pub async fn wait(&self, key: Token) -> ApiResult<Permit> {
        self.rule.wait(self.free(key)).await
    }

    /// Waits for some units, for as long as that takes.
    pub(crate) async fn acquire(&self, key: Token, units: usize) -> Permit {
        let permit = self.free(key).acquire_many_owned(units as u32).await;
        permit.expect("the semaphore is never closed")
    }

    /// Counts a refusal that the caller has decided on, and returns its error.
    pub fn refuse(&self) -> ApiError {
        self.rule.refuse()
    }

    /// Returns the usage of the busiest key.
    pub fn usage(&self) -> Usage {
        let keys = self.keys();
        let least = keys
            .free
            .values()
            .map(|free| free.available_permits())
            .min();
        self.rule.usage(least.unwrap_or(self.rule.capacity))
    }

    fn free(&self, key: Token) -> Arc<Semaphore> {
        let Keys {
            free,
            sweep_at,
            spare,
        } = &mut *self.keys();
        if free.len() >= *sweep_at {
            let unused = free.extract_if(|_, free| Arc::get_mut(free).is_some());
            spare.extend(unused.map(|(_, free)| free));
            spare.truncate(SWEEP_KEYS_MIN);
            *sweep_at = SWEEP_KEYS_MIN.max(2 * free.len());
        }
        let create = || Arc::new(Semaphore::new(self.rule.capacity));
        let entry = free
            .entry(key)
            .or_insert_with(|| spare.pop().unwrap_or_else(create));
        entry.clone()
    }

    fn keys(&self) -> MutexGuard<'_, Keys> {
        self.keys.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_leaves_something_of_any_capacity_above_one() {
        assert_eq!([0, 1, 2, 3, 4, 1024].map(share_of), [0, 1, 1, 2, 3, 768]);
    }

    #[test]
    fn each_key_has_its_own_units_and_unused_keys_are_forgotten() {
        let limit = KeyLimit::new("test", 2, "full");
        let held = limit.try_take(Token(0), 2).unwrap();
        for key in 1..10_000 {
            drop(limit.try_take(Token(key), 2).unwrap());
        }
        assert!(limit.keys().free.len() <= SWEEP_KEYS_MIN);
        assert!(limit.try_take(Token(0), 1).is_err());
        assert_eq!((limit.usage().used, limit.usage().refusals), (Some(2), 1));
        drop(held);
        assert_eq!(limit.usage().used, Some(0));
    }
}
