//! Waits for the signals that stop a server.

use std::time::Duration;
use std::{env, io};

use tokio::signal::unix::{SignalKind, signal};
use tokio::time::Instant;

/// Set by the npm package's launcher, which forwards the signals that it receives. A signal to the
/// whole process group, such as Ctrl-C, then arrives here both directly and through the launcher.
const FORWARDED: &str = "RINGLAB_SIGNALS_FORWARDED";
/// How long after a signal another one counts as its forwarded copy.
const FORWARDING_TIME: Duration = Duration::from_millis(500);

/// Returns a future that completes once SIGINT or SIGTERM has arrived `count` times.
pub(crate) fn stop_signals(count: usize) -> io::Result<impl Future<Output = ()>> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let copies_within = env::var_os(FORWARDED).map_or(Duration::ZERO, |_| FORWARDING_TIME);
    Ok(async move {
        let (mut received, mut ignore_until) = (0, Instant::now());
        while received < count {
            tokio::select! {
                _ = interrupt.recv() => {}
                _ = terminate.recv() => {}
            }
            if Instant::now() >= ignore_until {
                received += 1;
                ignore_until = Instant::now() + copies_within;
            }
        }
    })
}
