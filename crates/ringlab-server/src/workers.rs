//! The threads that serve HTTP connections.
//!
//! Each has a single-threaded runtime, and a connection stays on one of them. Moving tasks between
//! threads would cost more than a small request does. Work that may take long is [offloaded](offload)
//! to the runtime that started the server, so that it cannot hold up a thread's other connections.

use std::cell::OnceCell;
use std::future::{pending, poll_fn};
use std::io;
use std::num::NonZeroUsize;
use std::panic::resume_unwind;
use std::pin::pin;
use std::sync::Arc;
use std::thread;

use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

thread_local! {
    /// The runtime that takes this thread's offloaded work. Set only on a worker.
    static BACKGROUND: OnceCell<Handle> = const { OnceCell::new() };
}

/// The threads stop when the last clone is dropped.
#[derive(Clone)]
pub(crate) struct Workers {
    all: Arc<[Worker]>,
    /// How many of them take new connections.
    active: usize,
}

struct Worker {
    /// Each of the worker's connections holds a clone.
    runtime: Arc<Handle>,
    _stop: oneshot::Sender<()>,
}

impl Workers {
    pub(crate) fn start(count: NonZeroUsize) -> io::Result<Self> {
        let active = count.get();
        let all = (0..active).map(Worker::start).collect::<Result<_, _>>()?;
        Ok(Self { all, active })
    }

    /// Returns how many of the workers take new connections.
    pub(crate) const fn active(&self) -> usize {
        self.active
    }

    /// Gives new connections to only half of the workers, which leaves cores to other threads.
    pub(crate) fn use_half(&mut self) {
        self.active = self.all.len().div_ceil(2);
    }

    /// Runs `future` here, but gives its tasks and sockets to the first worker. A request to a peer or
    /// to Valkey from that thread then wakes no other.
    pub(crate) async fn host<F: Future>(&self, future: F) -> F::Output {
        let mut future = pin!(future);
        poll_fn(|cx| {
            let _context = self.all[0].runtime.enter();
            future.as_mut().poll(cx)
        })
        .await
    }

    /// Returns the runtime with the fewest connections. The result counts as one until it is dropped.
    pub(crate) fn least_loaded(&self) -> Arc<Handle> {
        let runtimes = self.all[..self.active].iter().map(|worker| &worker.runtime);
        let least = runtimes.min_by_key(|runtime| Arc::strong_count(runtime));
        least.expect("there is at least one worker").clone()
    }
}

impl Worker {
    fn start(number: usize) -> io::Result<Self> {
        let (stop, stopped) = oneshot::channel();
        let (started, start) = std::sync::mpsc::channel();
        let background = Handle::current();
        // A runtime must not be dropped inside another, so the thread builds its own.
        let run = move || match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                BACKGROUND.with(|cell| drop(cell.set(background)));
                runtime.spawn(ringlab_db::internal::driver::install());
                drop(started.send(Ok(runtime.handle().clone())));
                drop(runtime.block_on(stopped));
            }
            Err(error) => drop(started.send(Err(error))),
        };
        thread::Builder::new()
            .name(format!("http-{number}"))
            .spawn(run)?;
        Ok(Self {
            runtime: Arc::new(start.recv().map_err(io::Error::other)??),
            _stop: stop,
        })
    }
}

/// Runs `work` outside the calling worker. Dropping the result cancels it.
pub(crate) async fn offload<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> T {
    let Some(background) = BACKGROUND.with(|cell| cell.get().cloned()) else {
        return work.await;
    };
    let mut task = JoinSet::new();
    task.spawn_on(work, &background);
    match task.join_next().await {
        Some(Ok(result)) => result,
        Some(Err(error)) if error.is_panic() => resume_unwind(error.into_panic()),
        // The runtime is shutting down, which drops the server and stops this thread.
        _ => pending().await,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[tokio::test]
    async fn connections_go_to_the_worker_that_has_fewest() {
        let workers = Workers::start(NonZeroUsize::new(2).unwrap()).unwrap();
        let (first, second) = (workers.least_loaded(), workers.least_loaded());
        assert_ne!(first.id(), second.id());
        let freed = second.id();
        drop(second);
        assert_eq!(workers.least_loaded().id(), freed);
    }

    #[tokio::test]
    async fn the_unused_half_gets_no_connections() {
        let mut workers = Workers::start(NonZeroUsize::new(2).unwrap()).unwrap();
        workers.use_half();
        let (first, second) = (workers.least_loaded(), workers.least_loaded());
        assert_eq!(first.id(), second.id());
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn offloaded_work_does_not_hold_up_its_worker() {
        let workers = Workers::start(NonZeroUsize::MIN).unwrap();
        let (release, released) = mpsc::channel();
        let worker = workers.least_loaded();
        let blocked = worker.spawn(offload(async move { released.recv() }));
        worker.spawn(async move { release.send(7) });
        assert_eq!(blocked.await.unwrap(), Ok(7));
    }
}
