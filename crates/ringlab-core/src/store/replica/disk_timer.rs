//! Shares [`TimerId::Disk`] between background work and the periodic tick.
//!
//! Setting a timer replaces its deadline, so scheduled work is never scheduled again, and the tick
//! never sets the timer while work waits for it.

use std::time::Duration;

use crate::store::protocol::TimerId;
use crate::store::protocol::outbox::Outbox;
use crate::time::Instant;

/// The time between two looks at the free space, the write rate and the dead bytes.
const TICK_INTERVAL: Duration = Duration::from_secs(1);

/// What the disk timer has been set for.
#[derive(Clone, Debug, Default)]
pub(super) struct DiskTimer {
    is_set_for_work: bool,
    is_set_for_tick: bool,
    next_tick: Instant,
}

impl DiskTimer {
    /// Schedules background work after `delay`, unless it is already scheduled.
    pub(super) fn schedule_work(&mut self, delay: Duration, out: &mut Outbox<'_>) {
        if !self.is_set_for_work {
            self.is_set_for_work = true;
            out.set_timer(TimerId::Disk, out.now + delay);
        }
    }

    /// Returns whether a tick is due, and if so starts the next interval.
    pub(super) fn take_due_tick(&mut self, now: Instant) -> bool {
        let is_due = now >= self.next_tick;
        if is_due {
            self.next_tick = now + TICK_INTERVAL;
        }
        is_due
    }

    /// Sets the timer for the next tick, if it is not set and the tick `is_needed`.
    pub(super) fn schedule_tick(&mut self, is_needed: impl FnOnce() -> bool, out: &mut Outbox<'_>) {
        if !self.is_set_for_tick && !self.is_set_for_work && is_needed() {
            self.is_set_for_tick = true;
            out.set_timer(TimerId::Disk, self.next_tick);
        }
    }

    /// Records that the timer has expired.
    pub(super) const fn expire(&mut self) {
        self.is_set_for_work = false;
        self.is_set_for_tick = false;
    }
}
