//! Totals the CPU time of the commands that each thread runs.

use std::cell::Cell;
use std::io;
use std::process::{Child, ExitStatus};
use std::time::Duration;

use wait4::Wait4;

thread_local! {
    static TOTAL: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// Waits for `child` and adds its time. On Unix, that includes the descendants that it waited for.
pub(crate) fn wait(child: Child) -> io::Result<ExitStatus> {
    let ended = child.wait4()?;
    add(ended.rusage.utime + ended.rusage.stime);
    Ok(ended.status)
}

pub(crate) fn add(time: Duration) {
    TOTAL.set(TOTAL.get() + time);
}

/// Returns this thread's total, and resets it.
pub(crate) fn take() -> Duration {
    TOTAL.take()
}
