//! Makes readers yield periodically. A get or a listing can finish without ever blocking, so a loop of them could
//! otherwise starve other async tasks and the threads that carry out writes.

use std::cell::Cell;
use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::task::Poll;
use std::thread;

/// The number of gets between two yields to the async executor.
const GETS_PER_TASK_YIELD: u32 = 64;
/// The number of gets between two yields to the OS scheduler while a write is in progress. A lower number
/// favours writers over readers.
const GETS_PER_THREAD_YIELD: u32 = 128;
/// The number of gets that a page of a listing counts as. It divides [`GETS_PER_THREAD_YIELD`].
const GETS_PER_PAGE: u32 = 32;

thread_local! {
    /// The gets that this thread has made since it last began a write. A thread that also writes has to
    /// wait anyway, so yielding would only slow it down.
    static GETS: Cell<u32> = const { Cell::new(0) };
}

/// Counts a database's writes in progress.
#[derive(Default)]
pub(super) struct Pacing {
    writes: Arc<AtomicUsize>,
}

/// A write in progress, until it is dropped.
pub(super) struct Writing(Arc<AtomicUsize>);

impl Pacing {
    pub(super) fn begin_write(&self) -> Writing {
        GETS.set(0);
        self.writes.fetch_add(1, Relaxed);
        Writing(self.writes.clone())
    }

    /// Yields now and then. It works on any executor.
    pub(super) async fn before_get(&self) {
        let gets = count_get();
        if self.must_yield_thread(gets) {
            thread::yield_now();
        }
        // A loop that polls a key could otherwise keep the task that is to write it from ever running.
        if gets.is_multiple_of(GETS_PER_TASK_YIELD) {
            yield_task().await;
        }
    }

    /// Like [`Self::before_get`], for a page of a listing. It always yields to the async executor.
    pub(super) async fn before_page(&self) {
        if self.must_yield_thread(count_page()) {
            thread::yield_now();
        }
        yield_task().await;
    }

    /// Returns whether this thread should yield to the OS scheduler now. `gets` is the number of gets that the
    /// thread has made since it last began a write.
    ///
    /// A write passes through several threads. With more busy readers than cores, each of those threads
    /// would otherwise wait for the readers' time slices to end.
    fn must_yield_thread(&self, gets: u32) -> bool {
        gets.is_multiple_of(GETS_PER_THREAD_YIELD) && self.writes.load(Relaxed) > 0
    }
}

async fn yield_task() {
    let mut must_yield = true;
    let poll = poll_fn(|context| {
        if !std::mem::take(&mut must_yield) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    });
    poll.await;
}

impl Drop for Writing {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Relaxed);
    }
}

/// Records a get, and returns how many this thread has made since it last began a write.
fn count_get() -> u32 {
    GETS.set(GETS.get().wrapping_add(1));
    GETS.get()
}

/// Like [`count_get`], for a page. The count goes to a multiple of [`GETS_PER_PAGE`], so it skips no yield.
fn count_page() -> u32 {
    let whole_pages = GETS.get() / GETS_PER_PAGE * GETS_PER_PAGE;
    GETS.set(whole_pages.wrapping_add(GETS_PER_PAGE));
    GETS.get()
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;
    use crate::Database;

    #[tokio::test]
    async fn a_stored_write_is_over_even_if_its_future_is_not_polled() {
        let directory = tempfile::tempdir().unwrap();
        let db = Database::open(directory.path()).await.unwrap();
        let mut put = Box::pin(db.put("key", "value"));
        put.as_mut().now_or_never();
        // This waits for the put's task.
        db.close().await;
        assert!(!db.state.pacing.must_yield_thread(GETS_PER_THREAD_YIELD));
    }

    #[test]
    fn a_thread_yields_only_during_a_write_and_only_if_it_keeps_reading() {
        let pacing = Pacing::default();
        let yields_in = |gets| {
            let yields = (0..gets).filter(|_| pacing.must_yield_thread(count_get()));
            yields.count()
        };
        let writing = pacing.begin_write();
        assert_eq!(yields_in(3 * GETS_PER_THREAD_YIELD), 3);
        for _ in 0..3 {
            drop(pacing.begin_write());
            assert_eq!(yields_in(GETS_PER_THREAD_YIELD - 1), 0);
        }
        drop(writing);
        assert_eq!(yields_in(3 * GETS_PER_THREAD_YIELD), 0);
    }
}
