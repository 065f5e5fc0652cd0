//! The journal of a node without a disk, which keeps only the effect of its entries. Each is durable at
//! once.

use super::{Entry, FIRST_LOG, GENERATIONS_PER_OPEN, Journal, LOGS, Log, RecoveredState};

impl Journal {
    /// Creates a journal in memory that holds `entries`.
    pub(crate) fn in_memory(entries: Vec<Entry>) -> Self {
        let mut journal = Self {
            number: FIRST_LOG,
            log: Log::deferred(LOGS, FIRST_LOG, 0),
            snapshot_bytes: 0,
            unwritten_snapshot: None,
            entries_end: 0,
            hints_end: 0,
            has_unsynced_state: false,
            state: None,
        };
        entries.into_iter().for_each(|entry| journal.apply(entry));
        journal
    }

    /// Adds an entry to a journal in memory.
    pub(crate) fn apply(&mut self, entry: Entry) {
        self.state.get_or_insert_default().apply(entry);
    }

    /// Like [`Self::recover`], for a journal in memory. This one is left empty.
    pub(crate) fn reopen(&mut self) -> (Self, RecoveredState) {
        let mut state = *self.state.take().unwrap_or_default();
        state.generation = (state.generation / GENERATIONS_PER_OPEN + 1) * GENERATIONS_PER_OPEN;
        (Self::in_memory(state.entries()), state)
    }
}
