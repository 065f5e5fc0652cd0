//! Chooses the direct gets that compare all replicas, and so can find a stale one to repair. The others compare
//! only R, which is enough for their answer.

use std::cell::Cell;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

/// Without a suspicion, one get in this many compares all replicas.
const ONE_IN: u64 = 32;
/// After a suspicion, this many in a row do. A replica rarely misses only one write.
const GETS_AFTER_SUSPICION: u32 = 1_000;

thread_local! {
    /// Counts this thread's gets, in steps of 2^64 divided by the golden ratio. Unlike a plain count, the
    /// resulting sample has no period, which a loop over some keys could share.
    static PHASE: Cell<u64> = const { Cell::new(0) };
}

pub(super) struct RepairSampling {
    suspicious_gets: AtomicU32,
}

impl RepairSampling {
    /// Starts with a suspicion, because a crash may have cut writes short.
    pub(super) const fn new() -> Self {
        Self {
            suspicious_gets: AtomicU32::new(GETS_AFTER_SUSPICION),
        }
    }

    /// Returns whether the next get is to compare all replicas.
    pub(super) fn compares_all(&self) -> bool {
        let phase = PHASE.get().wrapping_add(0x9e37_79b9_7f4a_7c15);
        PHASE.set(phase);
        let count_down = |gets: u32| gets.checked_sub(1);
        self.suspicious_gets
            .try_update(Relaxed, Relaxed, count_down)
            .is_ok()
            || phase < u64::MAX / ONE_IN
    }

    /// Records that a replica has differed, or did not answer and so may be missing writes.
    pub(super) fn suspect_stale_replica(&self) {
        self.suspicious_gets.store(GETS_AFTER_SUSPICION, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_of_a_loop_is_sampled_and_a_suspicion_covers_all() {
        let sampling = RepairSampling::new();
        for keys in [1, 2, 16, 32, 33, 64, 100] {
            sampling.suspect_stale_replica();
            assert!((0..GETS_AFTER_SUSPICION).all(|_| sampling.compares_all()));
            let mut samples = vec![0; keys];
            for get in 0..keys * 1_000 {
                samples[get % keys] += u32::from(sampling.compares_all());
            }
            assert!(
                samples.iter().all(|it| (15..60).contains(it)),
                "{samples:?}"
            );
        }
    }
}
