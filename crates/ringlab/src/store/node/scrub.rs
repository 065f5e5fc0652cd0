//! Verifies the checksums of all tables as part of an operator's repair.
//!
//! Exchanges compare cached Merkle trees, and so do not notice that a table has become corrupt.

use std::time::Duration;

use crate::store::protocol::outbox::Outbox;
use crate::store::storage::disk::Disk;
use crate::store::storage::{ScrubCursor, Work};

use super::Node;

#[derive(Clone, Debug)]
pub(super) struct Scrub {
    cursor: ScrubCursor,
    /// What the repair status reports as completed until the scrub ends.
    pub(super) completed_through: Option<Duration>,
}

impl<D: Disk> Node<D> {
    /// Prepares a scrub, which the repair and disk timers then run.
    pub(super) fn start_scrub(&mut self) {
        self.scrub = Some(Scrub {
            cursor: self.storage().engine().scrub_cursor(),
            completed_through: self.repair_status().completed_through,
        });
    }

    /// Verifies the checksums of the next part of the tables. The scrub ends when no files are left to
    /// salvage and the only corrupt ranges are those that no other replica can restore.
    pub(super) fn continue_scrub(&mut self, out: &mut Outbox<'_>) {
        let is_usable = self.replica.is_storage_healthy();
        let Some(scrub) = self.scrub.as_mut().filter(|_| is_usable) else {
            return;
        };
        if self.replica.scrub(&mut scrub.cursor, out) == Work::More {
            self.replica.schedule_slice(out);
        } else if !self.replica.has_files_to_salvage()
            && self.corrupt_ranges() == self.unrecoverable_ranges()
        {
            self.scrub = None;
        }
    }
}
