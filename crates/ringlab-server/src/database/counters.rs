//! Runs a database's increments of one key in turn, so that they do not fail each other.

use std::time::UNIX_EPOCH;

use ringlab::kv::Count;
use ringlab::ring::hash::token;
use ringlab::store::api::{Increment, Quorum};
use tokio::sync::Mutex;

use crate::api_error::{ApiResult, Code};
use crate::backend::Backend;

/// The number of locks, which keys share by their hash.
const LOCKS: usize = 256;

pub(super) struct Counters(Vec<Mutex<()>>);

impl Counters {
    pub(super) fn new() -> Self {
        Self((0..LOCKS).map(|_| Mutex::default()).collect())
    }

    pub(super) async fn add(&self, store: &dyn Backend, increment: &Increment) -> ApiResult<Count> {
        let key = increment.key();
        let _turn = self.0[token(key).0 as usize % LOCKS].lock().await;
        for _ in 0..Increment::ATTEMPTS_MAX {
            let (write, sum) = increment.apply(&store.read(key, Quorum::default()).await?)?;
            match store.write(&write).await {
                Err(error) if error.code == Code::PreconditionFailed => continue,
                written => written?,
            };
            // The store set a new counter's deadline a moment ago, so this one is slightly later.
            let now = UNIX_EPOCH.elapsed().unwrap_or_default();
            let new = write.ttl.map(|ttl| (now + ttl).as_millis() as u64);
            let kept = write.object.and_then(|object| object.expires_at);
            return Ok(Count::new(sum, new.or(kept)));
        }
        Err(Increment::contended())
    }
}
