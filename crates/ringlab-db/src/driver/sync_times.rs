//! Times a node's syncs, so that a slow disk can be named as the cause of failed requests.

use std::time::{Duration, Instant};

/// How long a slow sync is reported after it has ended.
const REPORT_TIME: Duration = Duration::from_secs(30);
/// A shorter sync is never called slow, however short the request deadline is.
const SLOW_MIN: Duration = Duration::from_millis(250);

#[derive(Clone, Copy, Default)]
pub(super) struct SyncTimes {
    pub(super) total: Duration,
    slow_from: Duration,
    running_since: Option<Instant>,
    /// When the last slow sync ended, and how long it took.
    last_slow: Option<(Instant, Duration)>,
}

impl SyncTimes {
    pub(super) fn start(&mut self, now: Instant, request_deadline: Duration) {
        // A write may have to wait for the running sync, and then for its own.
        self.slow_from = SLOW_MIN.max(request_deadline / 2);
        self.running_since.get_or_insert(now);
    }

    pub(super) fn finish(&mut self, now: Instant) {
        let Some(started) = self.running_since.take() else {
            return;
        };
        let took = now - started;
        self.total += took;
        if took >= self.slow_from {
            tracing::warn!(
                ?took,
                "slow disk: requests can fail while a sync takes this long"
            );
            self.last_slow = Some((now, took));
        }
    }

    /// Returns the time of the running sync if that is slow, or else of a recent slow one.
    pub(super) fn slow_sync(&self, now: Instant) -> Option<Duration> {
        let running = self.running_since.map(|started| now - started);
        let recent = self
            .last_slow
            .filter(|&(ended, _)| now - ended < REPORT_TIME);
        running
            .filter(|&took| took >= self.slow_from)
            .or(recent.map(|(_, took)| took))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_sync_is_reported_while_it_runs_and_for_a_while_afterwards() {
        let (start, second) = (Instant::now(), Duration::from_secs(1));
        let mut times = SyncTimes::default();
        times.start(start, second);
        assert_eq!(times.slow_sync(start + second / 4), None);
        assert_eq!(times.slow_sync(start + second), Some(second));
        let end = start + 3 * second;
        times.finish(end);
        times.start(end, second);
        times.finish(end + second / 4);
        assert_eq!(times.slow_sync(end + second), Some(3 * second));
        assert_eq!(times.slow_sync(end + REPORT_TIME), None);
        assert_eq!(times.total, 13 * second / 4);
    }
}
