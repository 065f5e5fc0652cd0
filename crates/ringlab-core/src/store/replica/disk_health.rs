//! Whether a replica's disk is usable, and the storage errors that have yet to be handled.

use crate::store::protocol::Event;
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::LsmError;

/// Maximum number of storage errors queued per input. Further ones are redundant and dropped.
const QUEUED_ERRORS_MAX: usize = 16;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum DiskState {
    #[default]
    Healthy,
    /// Reads work, but writes are suspended.
    Full,
    /// The disk is unusable until the node restarts.
    Failed,
}

/// The state of a disk. Each change is reported once, and a failure is final.
#[derive(Clone, Debug, Default)]
pub(super) struct DiskHealth {
    state: DiskState,
    /// Errors to handle after the current input.
    errors: Vec<LsmError>,
}

impl DiskHealth {
    pub(super) const fn state(&self) -> DiskState {
        self.state
    }

    pub(super) fn is_healthy(&self) -> bool {
        self.state == DiskState::Healthy
    }

    pub(super) fn has_failed(&self) -> bool {
        self.state == DiskState::Failed
    }

    pub(super) fn mark_full(&mut self, out: &mut Outbox<'_>) {
        if self.state == DiskState::Healthy {
            self.state = DiskState::Full;
            out.observe(Event::DiskFull);
        }
    }

    pub(super) fn mark_has_room(&mut self, out: &mut Outbox<'_>) {
        if self.state == DiskState::Full {
            self.state = DiskState::Healthy;
            out.observe(Event::DiskHasRoom);
        }
    }

    /// Returns `false` if the disk had failed already.
    pub(super) fn mark_failed(&mut self, error: &LsmError, out: &mut Outbox<'_>) -> bool {
        if self.has_failed() {
            return false;
        }
        self.state = DiskState::Failed;
        let reason = error.to_string();
        out.observe(Event::DiskFailed { reason });
        true
    }

    pub(super) fn queue_error(&mut self, error: LsmError) {
        if self.errors.len() < QUEUED_ERRORS_MAX {
            self.errors.push(error);
        }
    }

    pub(super) const fn has_errors(&self) -> bool {
        !self.errors.is_empty()
    }

    pub(super) fn take_errors(&mut self) -> Vec<LsmError> {
        std::mem::take(&mut self.errors)
    }
}
