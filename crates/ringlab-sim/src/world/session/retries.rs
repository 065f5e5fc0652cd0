//! The session's retry policy: exponential backoff with jitter, and a budget that limits retries to
//! a fraction of all requests so that they cannot overwhelm a struggling cluster.

use std::time::Duration;

use ringlab_core::internal::time::doubled;
use ringlab_core::store::Random;

/// Maximum number of retries that the budget can accumulate.
pub(super) const RETRY_BUDGET_MAX: u32 = 10;
/// Number of requests that add one retry to the budget.
pub(super) const REQUESTS_PER_RETRY: u32 = 10;
/// Maximum number of times the backoff doubles.
const DOUBLINGS_MAX: u32 = 6;

/// A retry policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retries {
    /// Maximum number of retries per request. Zero disables retries.
    pub per_request_max: u32,
    /// The initial backoff, doubled for each further retry. The actual delay is a random 50% to
    /// 100% of it, so that sessions do not retry in lockstep.
    pub after: Duration,
}

impl Retries {
    /// Never retries.
    pub const NONE: Self = Self {
        per_request_max: 0,
        after: Duration::ZERO,
    };
    /// Retries up to four times, with an initial backoff of a few round trips.
    pub const STANDARD: Self = Self {
        per_request_max: 4,
        after: Duration::from_millis(50),
    };

    /// Returns the delay before retry number `retry`, counted from 0.
    pub(super) fn backoff(&self, retry: u32, rng: &mut dyn Random) -> Duration {
        let max_delay = doubled(self.after, retry.min(DOUBLINGS_MAX)).as_micros() as u64;
        let jitter = rng.next_u64() % (max_delay / 2 + 1);
        Duration::from_micros(max_delay - max_delay / 2 + jitter)
    }
}

/// A token bucket for retries. Each request adds a credit, and a retry costs [`REQUESTS_PER_RETRY`].
#[derive(Clone, Copy, Debug)]
pub(super) struct RetryBudget {
    credits: u32,
}

impl RetryBudget {
    /// Adds the credit for one request.
    pub(super) fn deposit(&mut self) {
        self.credits = (self.credits + 1).min(RETRY_BUDGET_MAX * REQUESTS_PER_RETRY);
    }

    /// Pays for one retry. Returns `false` if the budget is exhausted.
    pub(super) const fn try_spend(&mut self) -> bool {
        match self.credits.checked_sub(REQUESTS_PER_RETRY) {
            Some(remaining) => {
                self.credits = remaining;
                true
            }
            None => false,
        }
    }
}

impl Default for RetryBudget {
    fn default() -> Self {
        Self {
            credits: RETRY_BUDGET_MAX * REQUESTS_PER_RETRY,
        }
    }
}
