//! Opens a database's store, runs its background work, and stops it after the last call.

use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::{oneshot, watch};
use tokio::time::timeout;

use super::closed;
use crate::api_error::ApiResult;
use crate::backend::{Backend, Shared};
use crate::gate::Gate;
use crate::store::Store;
use crate::watches::Watches;
use crate::{Config, Error};

/// What all handles share. Dropping it closes the store in the background.
pub(super) struct State {
    open: Weak<Open>,
    is_closing: watch::Sender<bool>,
    /// Its sender is dropped once the background task has stopped the store.
    stopped: watch::Receiver<()>,
}

/// The open store. Only the background task and the calls in progress hold it.
pub(super) struct Open {
    pub(super) store: Store,
    pub(super) backend: Arc<dyn Backend>,
    /// The same store as `backend`, for the operations that it combines.
    pub(super) shared: Arc<Shared>,
    pub(super) watches: Arc<Watches>,
    /// Tells the background task that the last call has ended. It is the last field to be dropped.
    _in_use: oneshot::Sender<()>,
}

impl State {
    pub(super) async fn open(config: &Config) -> Result<Self, Error> {
        // Only a process with peers reports its progress to the gate.
        let store = Store::open(config, None, &Gate::new(config)).await?;
        let (in_use, unused) = oneshot::channel();
        let open = Arc::new(Open {
            backend: store.backend(),
            shared: Shared::new(store.backend()),
            store,
            watches: Arc::new(Watches::new(config.watches_max)),
            _in_use: in_use,
        });
        let (running, stopped) = watch::channel(());
        let state = Self {
            open: Arc::downgrade(&open),
            is_closing: watch::Sender::new(false),
            stopped,
        };
        let (is_closing, wait) = (state.is_closing.clone(), config.shutdown_timeout);
        tokio::spawn(async move {
            supervise(&open, &is_closing).await;
            stop(open, unused, wait).await;
            drop(running);
        });
        Ok(state)
    }

    /// Begins a call, which keeps the store open until it drops the result.
    pub(super) fn enter(&self) -> ApiResult<Arc<Open>> {
        let open = self.open.upgrade();
        open.filter(|_| !*self.is_closing.borrow())
            .ok_or_else(closed)
    }

    /// Waits until the store refuses new calls.
    pub(super) async fn closing(&self) {
        tokio::select! {
            () = until_set(&self.is_closing) => {}
            // The runtime of the background task has shut down.
            () = self.stopped() => {}
        }
    }

    pub(super) async fn close(&self) {
        self.is_closing.send_replace(true);
        self.stopped().await;
    }

    async fn stopped(&self) {
        // Nothing is ever sent, so this ends when the sender is dropped.
        let _ = self.stopped.clone().changed().await;
    }
}

impl Drop for State {
    fn drop(&mut self) {
        self.is_closing.send_replace(true);
    }
}

/// Runs the store's background work until the database closes.
async fn supervise(open: &Open, is_closing: &watch::Sender<bool>) {
    tokio::select! {
        () = until_set(is_closing) => {}
        () = open.watches.run(open.backend.clone()) => {}
        () = open.store.supervise() => {
            tracing::error!("the data directory now holds another store; closing the database");
            is_closing.send_replace(true);
        }
    }
}

/// Gives the calls in progress up to `wait` to end, and then stops the nodes.
async fn stop(open: Arc<Open>, unused: oneshot::Receiver<()>, wait: Duration) {
    let store = open.store.clone();
    drop(open);
    if timeout(wait, unused).await.is_err() {
        tracing::warn!("closing the database with calls still in progress");
    }
    if let Store::Ringlab(cluster) = store {
        cluster.stop().await;
        // A task that outlived its caller may hold the cluster, and so the lock, a moment longer.
        let holders = Arc::downgrade(&cluster);
        drop(cluster);
        let released = async {
            while holders.strong_count() > 0 {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        let _ = timeout(wait, released).await;
    }
}

async fn until_set(flag: &watch::Sender<bool>) {
    // This cannot fail while the sender is borrowed.
    let _ = flag.subscribe().wait_for(|&is_set| is_set).await;
}
