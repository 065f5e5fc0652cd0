//! Verifies the checksums of all tables as part of an operator's repair.
//!
//! Exchanges compare cached Merkle trees, and so do not notice that a table has become corrupt.

use std::time::Duration;

use crate::store::protocol::outbox::Outbox;
use crate::store::storage::disk::Disk;
use crate::store::storage::{ScrubCursor, Work};

use super::{Context, Recovery};

#[derive(Clone, Debug)]
pub(crate) struct Scrub {
    cursor: ScrubCursor,
    /// What the repair status reports as completed until the scrub ends.
    pub(crate) completed_through: Option<Duration>,
}

impl Recovery {
    /// Prepares a scrub, which the repair and disk timers then run.
    pub(crate) fn start_scrub(
        &mut self,
        completed_through: Option<Duration>,
        cx: &mut Context<'_, impl Disk>,
    ) {
        self.scrub = Some(Scrub {
            cursor: cx.replica.storage().engine().scrubber().cursor(),
            completed_through,
        });
    }

    /// Returns the scrub in progress, if there is one.
    pub(crate) const fn scrub(&self) -> Option<&Scrub> {
        self.scrub.as_ref()
    }

    /// Verifies the checksums of the next part of the tables. The scrub ends when no files are left to
    /// salvage and the only corrupt ranges are those that no other replica can restore.
    pub(crate) fn continue_scrub(&mut self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        // On a full or failed disk, the corruption that a scrub finds could not be journaled.
        if !cx.replica.is_storage_healthy() {
            return;
        }
        let Some(scrub) = &mut self.scrub else {
            return;
        };
        if cx.replica.scrub(&mut scrub.cursor, out) == Work::More {
            cx.replica.schedule_slice(out);
        } else if !cx.replica.has_files_to_salvage()
            && cx.replica.damage().ranges() == self.unrecoverable_ranges()
        {
            self.scrub = None;
        }
    }
}
