//! How long, and how often, the steps of an operator's request look for their effect.

use std::thread;
use std::time::{Duration, Instant};

use super::Nodes;
use crate::api_error::{ApiError, ApiResult, Code, Remedy};

/// The deadline of each step. It outlasts a node's own deadline for a command.
pub(super) const STEP_TIME_MAX: Duration = Duration::from_secs(16);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Each poll of other processes is a call to all of them.
const REMOTE_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Returns the pause between two looks at the reports of `nodes`.
pub(super) const fn poll_interval(nodes: &Nodes) -> Duration {
    match nodes.peers() {
        Some(_) => REMOTE_POLL_INTERVAL,
        None => POLL_INTERVAL,
    }
}

/// Blocks until `condition` holds. `what` names it in the error after a timeout.
pub(super) fn wait_until(what: &str, condition: impl Fn() -> bool) -> ApiResult<()> {
    let started = Instant::now();
    while !condition() {
        if started.elapsed() >= STEP_TIME_MAX {
            return Err(timed_out(what));
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

pub(super) fn timed_out(what: &str) -> ApiError {
    let message = format!("timed out waiting for {what}");
    Code::Timeout
        .error(message)
        .advise(Remedy::SeeStatus)
        .uncertain_if(true)
}
