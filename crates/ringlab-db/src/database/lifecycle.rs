//! Runs a database's store on a thread of its own, from opening it until after the last call.
//!
//! Every call that has to wait is a task of that thread's runtime. The caller's future only waits for the result, and
//! holds no turn, slot or timer. So nothing depends on who polls it, or on whether anyone does.

use std::io;
use std::panic::resume_unwind;
use std::sync::{Arc, Weak};
use std::thread;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::runtime::{Builder, Handle};
use tokio::sync::{oneshot, watch};
use tokio::task::AbortHandle;
use tokio::time::{sleep, timeout};

use super::closed;
use super::directories::{self, Users};
use super::pacing::Pacing;
use crate::api_error::ApiResult;
use crate::backend::{BULK_SLOTS, Backend, Scheduler, Shared};
use crate::cluster::NoGate;
use crate::driver::relay;
use crate::store::Store;
use crate::watches::Watches;
use crate::{Config, Error};

/// What all handles share. Dropping it closes the store in the background.
pub(super) struct State {
    open: Weak<Open>,
    progress: Progress,
    pub(super) pacing: Pacing,
}

/// How far a database is from being closed.
#[derive(Clone)]
pub(super) struct Progress {
    is_closing: watch::Sender<bool>,
    /// Never marked as seen. Unlike borrowing the flag, asking whether it has changed takes no lock.
    closing: watch::Receiver<bool>,
    /// Its sender is dropped once the thread has stopped the store and freed the directory.
    stopped: watch::Receiver<()>,
}

/// The open store. Only its thread and the calls in progress hold it.
pub(super) struct Open {
    pub(super) store: Store,
    pub(super) backend: Arc<dyn Backend>,
    /// The same store as `backend`, for the operations that it combines.
    pub(super) shared: Arc<Shared>,
    pub(super) watches: Arc<Watches>,
    /// Limits the writes of imports, so that other calls do not queue behind them.
    pub(super) scheduler: Scheduler,
    runtime: Handle,
    /// Tells the thread that the last call has ended. It is the last field to be dropped.
    _in_use: oneshot::Sender<()>,
}

/// What the thread needs to open a store.
struct Opening {
    config: Config,
    earlier_users: Users,
    is_closing: watch::Sender<bool>,
    result: oneshot::Sender<Result<Weak<Open>, Error>>,
}

struct AbortOnDrop(AbortHandle);

impl State {
    pub(super) async fn open(config: Config) -> Result<Self, Error> {
        let (is_closing, (running, stopped)) = (watch::Sender::new(false), watch::channel(()));
        let (result, opened) = oneshot::channel();
        // It exists from the start, so that dropping this future closes what the thread has opened.
        let mut state = Self {
            open: Weak::new(),
            progress: Progress {
                is_closing: is_closing.clone(),
                closing: is_closing.subscribe(),
                stopped,
            },
            pacing: Pacing::default(),
        };
        let opening = Opening {
            earlier_users: directories::register(&config, &state.progress),
            config,
            is_closing,
            result,
        };
        let thread = thread::Builder::new().name("database".to_owned());
        let spawned = thread.spawn(move || {
            opening.run_thread();
            drop(running);
        });
        spawned.map_err(Error::Thread)?;
        let panicked = |_| Error::Thread(io::Error::other("it panicked"));
        state.open = opened.await.map_err(panicked)??;
        Ok(state)
    }

    /// Keeps the store open until the result is dropped, which must be before any `await` of a caller.
    pub(super) fn enter(&self) -> ApiResult<Arc<Open>> {
        let open = self.open.upgrade();
        open.filter(|_| !self.progress.is_closing())
            .ok_or_else(closed)
    }

    /// Runs a call on the store's thread. Dropping the future cancels it.
    pub(super) async fn call<T, F>(
        &self,
        is_write: bool,
        call: impl FnOnce(Arc<Open>) -> F,
    ) -> ApiResult<T>
    where
        T: Send + 'static,
        F: Future<Output = ApiResult<T>> + Send + 'static,
    {
        let task = {
            let open = self.enter()?;
            let writing = is_write.then(|| self.pacing.begin_write());
            let call = call(open.clone());
            open.runtime.spawn(call.inspect(|_| drop(writing)))
        };
        let _cancel = AbortOnDrop(task.abort_handle());
        match task.await {
            Ok(result) => result,
            Err(error) if error.is_panic() => resume_unwind(error.into_panic()),
            // The call has outlasted the shutdown's timeout.
            Err(_) => Err(closed().uncertain_if(is_write)),
        }
    }

    /// Waits on the store's timers, because the caller's executor may have none. Closing ends the wait.
    pub(super) async fn sleep(&self, duration: Duration) {
        // Unlike a call, the task does not hold the store open.
        let start = |open: Arc<Open>| open.runtime.spawn(async move { sleep(duration).await });
        if let Ok(task) = self.enter().map(start) {
            let _cancel = AbortOnDrop(task.abort_handle());
            // It fails only if the runtime has shut down.
            let _ = task.await;
        }
    }

    /// Waits until the store refuses new calls.
    pub(super) async fn closing(&self) {
        tokio::select! {
            biased;
            () = until_set(&self.progress.is_closing) => {}
            // The thread has panicked.
            () = self.progress.stopped() => {}
        }
    }

    pub(super) async fn close(&self) {
        self.progress.is_closing.send_replace(true);
        self.progress.stopped().await;
    }
}

impl Drop for State {
    fn drop(&mut self) {
        self.progress.is_closing.send_replace(true);
    }
}

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Progress {
    pub(super) fn is_closing(&self) -> bool {
        self.closing.has_changed().unwrap_or(true)
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.stopped.has_changed().is_err()
    }

    pub(super) async fn stopped(&self) {
        // Nothing is ever sent, so this ends when the sender is dropped.
        let _ = self.stopped.clone().changed().await;
    }
}

impl Opening {
    /// A runtime must not be dropped inside another, so the thread builds its own.
    fn run_thread(self) {
        let runtime = match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => runtime,
            Err(error) => return drop(self.result.send(Err(Error::Thread(error)))),
        };
        let wait = self.config.shutdown_timeout;
        runtime.spawn(relay::install());
        runtime.block_on(self.run());
        // This drops the tasks that have outlived their callers, and with them the directory's lock.
        runtime.shutdown_timeout(wait);
    }

    async fn run(self) {
        let (config, users) = (&self.config, &self.earlier_users);
        users.await_closing().await;
        let store = match Store::open(config, None, &NoGate).await {
            Ok(store) => store,
            Err(error) => return drop(self.result.send(Err(users.explain(error)))),
        };
        let (in_use, unused) = oneshot::channel();
        let open = Arc::new(Open {
            backend: store.backend(),
            shared: Shared::new(store.backend()),
            store,
            watches: Arc::new(Watches::new(config.watches_max)),
            scheduler: Scheduler::new("batch_slots", BULK_SLOTS),
            runtime: Handle::current(),
            _in_use: in_use,
        });
        // If the caller has gone, the database is already closing.
        drop(self.result.send(Ok(Arc::downgrade(&open))));
        supervise(&open, &self.is_closing).await;
        stop(open, unused, config.shutdown_timeout).await;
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
    if let Some(cluster) = store.local_cluster() {
        cluster.stop().await;
    }
}

async fn until_set(flag: &watch::Sender<bool>) {
    // This cannot fail while the sender is borrowed.
    let _ = flag.subscribe().wait_for(|&is_set| is_set).await;
}
