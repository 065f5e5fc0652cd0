//! A handle through which several tasks, threads or components use one cluster.

use std::future::pending;
use std::ops::{Deref, DerefMut};
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};
use std::time::{Duration, SystemTime};

use super::clock::CLOCK_MAX;
use super::{Cluster, system_clock};
use crate::kv::tasks::{either, lock};
use crate::kv::{
    Bytes, Error, ListOptions, MaybeSend, Operation, Outcome, Page, Result, Session, Store,
    UpdateOptions, Versions, update,
};

/// A [`Cluster`] as a [`Store`]. Its clones share the cluster, and are equal to each other, so it can
/// be a property of a Yew component.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::kv::Store;
///
/// # async fn example() -> ringlab::kv::Result<()> {
/// let store = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?.into_shared();
/// store.put("user:42", "ada").await?;
/// store.lock().crash("a")?;
/// assert_eq!(store.get("user:42").await?, Some("ada".into()));
/// # Ok(())
/// # }
/// ```
///
/// Each read or write finishes when it is first polled, so tasks on one thread never interleave inside it. To
/// find races, use `simulate` in the crate `ringlab-sim`. On a [virtual clock](Cluster::now), a sleep ends only
/// once you have advanced that.
#[derive(Clone, Debug)]
pub struct SharedCluster {
    shared: Arc<Shared>,
    session: Session,
}

/// The cluster of a [`SharedCluster`], borrowed. Dropping it tells the watches what has changed.
#[derive(Debug)]
#[must_use]
pub struct ClusterGuard<'a> {
    cluster: MutexGuard<'a, Cluster>,
    session: &'a Session,
}

#[derive(Debug)]
struct Shared {
    cluster: Mutex<Cluster>,
    /// Held throughout an update, so that it neither waits for its turn nor collides with another.
    turn: Mutex<()>,
}

impl Cluster {
    /// Turns the cluster into a handle that implements [`Store`].
    #[must_use]
    pub fn into_shared(self) -> SharedCluster {
        SharedCluster {
            shared: Arc::new(Shared {
                cluster: Mutex::new(self),
                turn: Mutex::new(()),
            }),
            // A write ends in the poll that begins it, so no watch has to wait for one.
            session: Session::with_client_per_clone(),
        }
    }
}

impl SharedCluster {
    /// Borrows the cluster, for example to change its nodes or to let time pass.
    ///
    /// Every other use of the handle waits for the guard, so drop it before this thread's next one.
    pub fn lock(&self) -> ClusterGuard<'_> {
        ClusterGuard {
            cluster: self.cluster(),
            session: &self.session,
        }
    }

    fn cluster(&self) -> MutexGuard<'_, Cluster> {
        lock(&self.shared.cluster)
    }

    /// Waits until the clock has reached `time` by itself, which a virtual one never does.
    async fn reach(&self, time: Option<SystemTime>) {
        let is_running = self.cluster().clock.read().is_some();
        let Some(time) = time.filter(|_| is_running) else {
            return pending().await;
        };
        system_clock::sleep(time.duration_since(self.now()).unwrap_or_default()).await;
    }
}

impl PartialEq for SharedCluster {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.shared, &other.shared)
    }
}

impl Eq for SharedCluster {}

impl Store for SharedCluster {
    async fn execute(&self, operation: Operation) -> Result<Outcome> {
        let mut cluster = self.cluster();
        if operation.is_write() {
            // A wrapper may have another session. The watches read only once the lock is free.
            self.session.note_change(Some(operation.key()));
        }
        Ok(match operation {
            Operation::Get { key, options } => Outcome::Read(cluster.read_with(key, options)?),
            Operation::Put {
                key,
                value,
                options,
            } => Outcome::Written(cluster.put_with(key, value, options)?),
            Operation::Delete { key, options } => {
                Outcome::Written(cluster.delete_with(key, options)?)
            }
            Operation::Increment { key, by, options } => {
                Outcome::Counted(cluster.increment_with(key, by, options)?)
            }
            Operation::Touch { key, ttl, options } => {
                Outcome::Touched(cluster.touch_with(key, ttl, options)?)
            }
        })
    }

    async fn list_page(&self, options: ListOptions) -> Result<Page> {
        self.cluster().list_page(options)
    }

    async fn changed(&self, key: &[u8], after: Option<&str>) -> Result<Option<Versions>> {
        let follower = self.session.follow_key(Bytes::copy_from_slice(key));
        loop {
            follower.begin_read();
            let found = self.cluster().read_watched(key)?.to_versions()?;
            if after != Some(found.state()) {
                return Ok(Some(found));
            }
            let expiry = found.values.iter().filter_map(|it| it.expires_at).min();
            either(follower.outdated(), self.reach(expiry)).await;
        }
    }

    fn now(&self) -> SystemTime {
        self.cluster().now()
    }

    async fn sleep(&self, duration: Duration) {
        let end = self.now() + duration.min(CLOCK_MAX);
        // No write has the empty key, so only a guard wakes this.
        let follower = self.session.follow_key(Bytes::new());
        while self.now() < end {
            either(follower.outdated(), self.reach(Some(end))).await;
            follower.begin_read();
        }
    }

    fn session(&self) -> &Session {
        &self.session
    }

    async fn get(&self, key: impl AsRef<[u8]> + MaybeSend) -> Result<Option<Bytes>> {
        self.cluster().get(key)
    }

    async fn try_update_with<V: AsRef<[u8]>, E: From<Error>>(
        &self,
        key: impl AsRef<[u8]> + MaybeSend,
        mut change: impl FnMut(Option<Bytes>) -> Result<Option<V>, E> + MaybeSend,
        options: UpdateOptions,
    ) -> Result<Option<Bytes>, E> {
        let key = Bytes::copy_from_slice(key.as_ref());
        let change = |old| Ok(change(old)?.map(|new| Bytes::copy_from_slice(new.as_ref())));
        let _turn = lock(&self.shared.turn);
        finish(update::attempt(self, &key, change, options))
    }

    async fn list(&self, prefix: impl AsRef<[u8]> + MaybeSend) -> Result<Vec<Bytes>> {
        self.cluster().list(prefix)
    }

    /// Returns at once, because a write that has collided has already ended.
    async fn back_off(&self, _limit: Duration) {}
}

impl Deref for ClusterGuard<'_> {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        &self.cluster
    }
}

impl DerefMut for ClusterGuard<'_> {
    fn deref_mut(&mut self) -> &mut Cluster {
        &mut self.cluster
    }
}

impl Drop for ClusterGuard<'_> {
    fn drop(&mut self) {
        self.session.note_change(None);
    }
}

/// Runs a future that awaits only a shared cluster.
pub(super) fn finish<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => output,
        Poll::Pending => unreachable!("no read or write of a shared cluster is ever pending"),
    }
}
