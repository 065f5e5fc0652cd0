//! Keeps gets that never have to wait from holding up other tasks, and the threads of a write.

use std::cell::Cell;
use std::future::poll_fn;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::task::Poll;
use std::thread;

/// How many gets a thread makes before one lets its executor run something else.
const GETS_PER_TASK_YIELD: u32 = 64;
/// How many gets a thread makes during writes before it offers its core to other threads. A lower number
/// gives a writer more puts, and readers fewer gets.
const GETS_PER_THREAD_YIELD: u32 = 128;

/// Counts a database's writes in progress.
#[derive(Default)]
pub(super) struct Pacing {
    writes: AtomicUsize,
}

/// A write in progress, until it is dropped.
pub(super) struct Writing<'a>(&'a Pacing);

impl Pacing {
    pub(super) fn begin_write(&self) -> Writing<'_> {
        self.writes.fetch_add(1, Relaxed);
        Writing(self)
    }

    /// Yields now and then. It works on any executor.
    pub(super) async fn before_get(&self) {
        thread_local! {
            static GETS: Cell<u32> = const { Cell::new(0) };
        }
        let gets = GETS.get().wrapping_add(1);
        GETS.set(gets);
        // A write passes through several threads. With more busy readers than cores, each of those would
        // wait for the readers' time slices to end.
        if gets.is_multiple_of(GETS_PER_THREAD_YIELD) && self.writes.load(Relaxed) > 0 {
            thread::yield_now();
        }
        // A loop that polls a key could otherwise keep the task that is to write it from ever running.
        let mut must_yield = gets.is_multiple_of(GETS_PER_TASK_YIELD);
        let poll = poll_fn(|context| {
            if !std::mem::take(&mut must_yield) {
                return Poll::Ready(());
            }
            context.waker().wake_by_ref();
            Poll::Pending
        });
        poll.await;
    }
}

impl Drop for Writing<'_> {
    fn drop(&mut self) {
        self.0.writes.fetch_sub(1, Relaxed);
    }
}
