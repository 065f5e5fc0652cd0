//! Writes the server's log to stderr on a thread of its own, so that a reader that stalls cannot stop
//! a node. Lines that do not fit the queue are dropped, and the log then says how many.

use std::io::{self, Write};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{mem, thread};

/// The backlog at which lines are dropped.
const QUEUE_BYTES_MAX: usize = 1 << 20;
const FLUSH_TIME_MAX: Duration = Duration::from_secs(1);

/// The writer of log lines. Each call to `write` must pass whole lines.
#[derive(Default)]
pub(crate) struct Log {
    queue: Mutex<Queue>,
    changed: Condvar,
}

#[derive(Default)]
struct Queue {
    bytes: Vec<u8>,
    /// The number of lines that were dropped after those in `bytes`.
    dropped: u64,
    is_writing: bool,
}

impl Log {
    pub(crate) fn start() -> io::Result<Arc<Self>> {
        let log = Arc::new(Self::default());
        let (thread, shared) = (thread::Builder::new().name("log".into()), log.clone());
        thread.spawn(move || shared.copy_to_stderr())?;
        Ok(log)
    }

    /// Waits briefly until all lines are written, and returns whether they are.
    pub(crate) fn drain(&self) -> bool {
        let is_busy = |queue: &mut Queue| queue.is_writing || !queue.bytes.is_empty();
        self.changed
            .wait_timeout_while(self.queue(), FLUSH_TIME_MAX, is_busy)
            .is_ok_and(|(_, wait)| !wait.timed_out())
    }

    fn copy_to_stderr(&self) {
        loop {
            let is_empty = |queue: &mut Queue| queue.bytes.is_empty();
            let queue = self.changed.wait_while(self.queue(), is_empty);
            let mut queue = queue.unwrap_or_else(PoisonError::into_inner);
            let (bytes, dropped) = (mem::take(&mut queue.bytes), mem::take(&mut queue.dropped));
            queue.is_writing = true;
            drop(queue);
            // Whole lines do not mix with those of other processes that share a pipe.
            for line in bytes.split_inclusive(|&byte| byte == b'\n') {
                // There is nowhere to report a failure, such as a full disk.
                io::stderr().write_all(line).ok();
            }
            if dropped > 0 {
                let notice = format!("dropped {dropped} log lines, because stderr was not read\n");
                io::stderr().write_all(notice.as_bytes()).ok();
            }
            self.queue().is_writing = false;
            self.changed.notify_all();
        }
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Write for &Log {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut queue = self.queue();
        if queue.bytes.len() < QUEUE_BYTES_MAX {
            queue.bytes.extend_from_slice(line);
            self.changed.notify_all();
        } else {
            queue.dropped += 1;
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
