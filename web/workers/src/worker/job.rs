//! Runs long work in time slices, so that it can report progress and be cancelled.

use std::cell::Cell;
use std::rc::Rc;

use super::scope;

/// The length of a time slice, which bounds how long other messages wait.
const SLICE_MS: f64 = 20.0;

/// A series of jobs, of which only the latest may run.
#[derive(Default)]
pub(super) struct Jobs(Rc<Cell<u64>>);

/// One run of some long work.
pub(super) struct Job {
    id: u64,
    latest: Rc<Cell<u64>>,
    slice_start_ms: f64,
}

/// The job was cancelled or superseded.
pub(super) struct Cancelled;

impl Jobs {
    /// Starts a job and cancels the previous one.
    pub(super) fn start(&self) -> Job {
        self.cancel();
        Job {
            id: self.0.get(),
            latest: Rc::clone(&self.0),
            slice_start_ms: scope::now_ms(),
        }
    }

    /// Makes the running job fail its next checkpoint.
    pub(super) fn cancel(&self) {
        self.0.set(self.0.get() + 1);
    }
}

impl Job {
    /// At the end of a time slice, calls `report` and lets the worker handle other messages.
    pub(super) async fn checkpoint(&mut self, report: impl FnOnce()) -> Result<(), Cancelled> {
        if self.is_current() && scope::now_ms() - self.slice_start_ms >= SLICE_MS {
            report();
            scope::yield_now().await;
            self.slice_start_ms = scope::now_ms();
        }
        self.is_current().then_some(()).ok_or(Cancelled)
    }

    fn is_current(&self) -> bool {
        self.id == self.latest.get()
    }
}
