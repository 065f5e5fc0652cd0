//! Converts lifetimes and deadlines to and from the units of the HTTP API.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Rounds a lifetime up to whole seconds, as every store does.
#[must_use]
pub fn whole_seconds(duration: Duration) -> u64 {
    let fraction = u64::from(duration.subsec_nanos() > 0);
    duration.as_secs().saturating_add(fraction)
}

/// Converts a deadline to milliseconds since 1970. An earlier time gives 0.
#[must_use]
pub fn unix_millis(time: SystemTime) -> u64 {
    let elapsed = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    elapsed.as_millis().try_into().unwrap_or(u64::MAX)
}

/// Converts milliseconds since 1970 to a deadline, unless the platform cannot represent it.
#[must_use]
pub fn system_time(unix_millis: u64) -> Option<SystemTime> {
    UNIX_EPOCH.checked_add(Duration::from_millis(unix_millis))
}
