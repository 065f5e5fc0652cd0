//! The system's clock and timers. Nothing else in this crate depends on real time.

use std::time::Duration;

/// Returns the time since 1970 in whole milliseconds, as deadlines have it, or `None` if there is no clock.
#[allow(
    clippy::disallowed_methods,
    reason = "a cluster's default clock is the system's"
)]
pub(super) fn now() -> Option<Duration> {
    let millis = cfg_select! {
        not(all(target_arch = "wasm32", target_os = "unknown")) => {
            Some(crate::kv::unix_millis(std::time::SystemTime::now()))
        }
        feature = "js" => Some(js_sys::Date::now() as u64),
        _ => None,
    };
    millis.map(Duration::from_millis)
}

/// Waits for about `duration`, but no longer than a minute, because the clock may be set meanwhile.
pub(super) async fn sleep(duration: Duration) {
    let duration = duration.min(Duration::from_mins(1));
    cfg_select! {
        not(target_arch = "wasm32") => futures_timer::Delay::new(duration).await,
        all(target_os = "unknown", feature = "js") => gloo_timers::future::sleep(duration).await,
        // WASI has a clock, but no thread for a timer.
        _ => std::thread::sleep(duration),
    }
}
