//! The journal: durable node metadata such as the generation, layout, settings, hints and received
//! ranges of preloaded rows.
//!
//! It consists of a snapshot file and a log of later entries. When the log grows long, compaction
//! writes a new snapshot and renames it into place atomically. The snapshot names the active log.
//! Recovery tolerates a torn tail in the log, but fails if an entry known to be synced is
//! unreadable.

mod checkpoints;
mod entry;
mod in_memory;
mod state;

use std::fmt;

use crate::codec::{Malformed, Reader, write_bytes, write_varint};
use crate::store::model::settings::{DecodeError, SettingError};
use crate::store::storage::disk::checksum::{Address, seal, unseal};
use crate::store::storage::disk::log::segment::Segment;
use crate::store::storage::disk::log::{Log, LogFormat, LogPosition};
use crate::store::storage::disk::{Disk, DiskError, exists, ignore_full, replace_file};
use crate::store::storage::{RangeSet, is_engine_file};

use super::Watermarks;

pub(crate) use self::checkpoints::{CheckpointEntry, CheckpointState};
pub(crate) use self::entry::{Announced, Entry, StoredHint};
pub(crate) use self::state::RecoveredState;

/// The log size, excluding duplicate copies, that triggers compaction. If the snapshot is larger,
/// its size is the threshold instead.
pub(crate) const JOURNAL_BYTES_MAX: u64 = 1 << 20;

/// The file name of the snapshot.
const SNAPSHOT: &str = "node";
/// The version of the snapshot format.
const FORMAT_VERSION: u64 = 1;
/// The number of a node's first log.
const FIRST_LOG: u64 = 1;
/// Generations reserved each time the journal is opened. The next open skips the whole block,
/// because a disk that loses synced writes may have no trace of generations that were used.
const GENERATIONS_PER_OPEN: u64 = 1 << 10;
/// The snapshot's checksum address, distinct from that of any log, table or manifest.
const ADDRESS: Address = Address {
    file: u64::MAX - 1,
    offset: 0,
};
/// The journal's log files. Their numbers stay far below `mark`.
const LOGS: LogFormat = LogFormat {
    suffix: ".journal",
    checksum_tag: 1 << 62,
    // Write every entry twice, because no peer can restore this node's membership progress.
    duplicate_records: true,
    id: None,
};

/// An open journal. Each operation that needs the disk borrows it.
#[derive(Clone)]
pub(crate) struct Journal {
    number: u64,
    log: Log,
    /// The size of the current snapshot.
    snapshot_bytes: u64,
    /// The snapshot that names this log, until there is space to write it.
    unwritten_snapshot: Option<Vec<Entry>>,
    /// Where the last entry ends, not counting heartbeats. Losing those only makes hints look older.
    entries_end: u64,
    /// Where the last entry about a hint ends.
    hints_end: u64,
    /// See [`Self::has_unsynced_state`].
    has_unsynced_state: bool,
    /// The effect of all entries. Only a journal [in memory](in_memory) keeps it.
    state: Option<Box<RecoveredState>>,
}

/// An error from opening or compacting the journal.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JournalError {
    /// A disk operation failed.
    #[error("{0}")]
    Disk(#[from] DiskError),
    /// Synced data is corrupt.
    #[error("the node's journal is corrupt: {file} at byte {offset}")]
    Damaged {
        /// The name of the corrupt file.
        file: String,
        /// The byte offset of the corruption.
        offset: u64,
    },
    /// The stored settings are invalid.
    #[error("invalid settings in the node's journal: {0}")]
    Settings(#[source] SettingError),
}

impl Journal {
    /// Recovers the journal and starts a new generation. Returns `None` if the disk has no journal.
    /// O(bytes).
    ///
    /// On a full disk, the first sync that finds space completes the recovery. If the log ends before
    /// its watermark, every range is marked as corrupt, since the lost entries may have said so, or have
    /// changed the members. The watermarks of an only node rule both out.
    pub(crate) fn recover(
        disk: &mut impl Disk,
        watermarks: Option<Watermarks>,
    ) -> Result<Option<(Self, RecoveredState)>, JournalError> {
        let Some((number, mut state)) = Self::read(disk)? else {
            return Ok(None);
        };
        let names = disk.list()?;
        let file = LOGS.file_name(number);
        let watermark = watermarks.map(|marks| marks.journal);
        let is_complete = match watermark {
            // A mark in an earlier log only lags. One in a later log means that the snapshot is
            // older.
            Some(mark) if mark.segment != number => mark.segment < number,
            Some(LogPosition { offset: 0, .. }) => true,
            Some(LogPosition { offset, .. }) => {
                names.contains(&file) && Segment::read(disk, LOGS, number)?.intact_len() >= offset
            }
            // The first log is created before the engine's files.
            None => names.contains(&file) || !names.iter().any(|name| is_engine_file(name)),
        };
        if !is_complete {
            // The only node has no peer to resync from, so marking its ranges would just make
            // intact records unavailable.
            let was_sole_copy = watermarks.is_some_and(|marks| marks.is_sole_copy);
            if !(was_sole_copy && state.has_one_member()) {
                state.corrupt_ranges = RangeSet::default().complement();
            }
            state.lost_entries = Some(match watermark {
                Some(mark) if mark.segment > number => {
                    format!("the file `{SNAPSHOT}` is an older copy")
                }
                _ => format!("{file} is missing or truncated"),
            });
        }
        // A run that had no space for its snapshot could not record its generation. It has left
        // only an empty log, which takes no space, so each such log skips one more block.
        let logs = names.iter().filter_map(|name| LOGS.number_of(name));
        let unnamed_logs = logs.clone().filter(|&log| log > number).count() as u64;
        state.generation =
            (state.generation / GENERATIONS_PER_OPEN + unnamed_logs + 1) * GENERATIONS_PER_OPEN;
        let number = logs.fold(number, u64::max) + 1;
        let mut journal = Self {
            number,
            log: Log::deferred(LOGS, number, 0),
            snapshot_bytes: 0,
            unwritten_snapshot: Some(state.entries()),
            entries_end: 0,
            hints_end: 0,
            has_unsynced_state: true,
            state: None,
        };
        ignore_full(journal.complete_recovery(disk))?;
        Ok(Some((journal, state)))
    }

    /// Writes the snapshot of a recovery, unless that is done, and deletes the earlier logs.
    fn complete_recovery(&mut self, disk: &mut impl Disk) -> Result<(), DiskError> {
        let Some(entries) = &self.unwritten_snapshot else {
            return Ok(());
        };
        // The empty log comes first. If the snapshot does not fit, that log is the only trace of
        // this run.
        self.log.create_file(disk)?;
        self.snapshot_bytes = write_snapshot(disk, self.number, entries)?;
        self.unwritten_snapshot = None;
        for name in disk.list()? {
            if LOGS.number_of(&name).is_some_and(|log| log < self.number) {
                disk.delete(&name)?;
            }
        }
        Ok(())
    }

    /// Returns the number of the active log and the recorded state, without writing.
    pub(crate) fn read(disk: &impl Disk) -> Result<Option<(u64, RecoveredState)>, JournalError> {
        let names = disk.list()?;
        if !names.iter().any(|name| name == SNAPSHOT) {
            // A log without a snapshot means that the snapshot was lost, and not that the disk is
            // new.
            let log = names.iter().find_map(|name| LOGS.number_of(name));
            return log.map_or(Ok(None), |_| Err(corrupt(SNAPSHOT, 0)));
        }
        let (number, entries) = read_snapshot(disk)?;
        let mut state = RecoveredState::default();
        entries.into_iter().for_each(|entry| state.apply(entry));
        // The log is missing if the node crashed right after renaming the snapshot.
        if names.contains(&LOGS.file_name(number)) {
            replay(disk, number, &mut state)?;
        }
        Ok(Some((number, state)))
    }

    /// Returns the logs that were written after the snapshot was replaced. A log stays empty until a
    /// snapshot names it.
    pub(crate) fn later_logs(disk: &impl Disk) -> Result<Vec<String>, JournalError> {
        let (active, _) = read_snapshot(disk)?;
        let mut names = disk.list()?;
        names.retain(|name| LOGS.number_of(name) > Some(active) && disk.length(name) != Ok(0));
        Ok(names)
    }

    /// Returns whether `name` is one of the journal's logs.
    pub(crate) fn is_log(name: &str) -> bool {
        LOGS.number_of(name).is_some()
    }

    /// Returns the file that [`Self::format`] would overwrite, unless an earlier call wrote it.
    pub(crate) fn overwritten_by_format(disk: &impl Disk) -> Option<&'static str> {
        match read_snapshot(disk) {
            Ok((FIRST_LOG, _)) | Err(JournalError::Disk(DiskError::Missing { .. })) => None,
            _ => Some(SNAPSHOT),
        }
    }

    /// Writes the initial snapshot to an empty disk.
    pub(crate) fn format(disk: &mut impl Disk, entries: &[Entry]) -> Result<(), JournalError> {
        Ok(write_snapshot(disk, FIRST_LOG, entries).map(drop)?)
    }

    /// Creates the first log on a disk prepared by [`Self::format`].
    pub(crate) fn create(disk: &mut impl Disk) -> Result<Self, JournalError> {
        Self::start_log(disk, FIRST_LOG, 0)
    }

    /// Buffers an entry until the next sync.
    pub(crate) fn write(&mut self, entry: &Entry) {
        self.log.append(|out| entry.encode(out));
        if !matches!(entry, Entry::Heartbeat(_)) {
            self.entries_end = self.log.bytes();
        }
        match entry {
            Entry::Checkpoint(CheckpointEntry::Own(_) | CheckpointEntry::Peer(..)) => {}
            Entry::Hint(..) | Entry::HintRemoved(_) => self.hints_end = self.log.bytes(),
            _ => self.has_unsynced_state = true,
        }
    }

    /// Makes all buffered entries durable.
    pub(crate) fn sync(&mut self, disk: &mut impl Disk) -> Result<(), DiskError> {
        self.complete_recovery(disk)?;
        self.log.sync(disk)?;
        self.has_unsynced_state = false;
        Ok(())
    }

    /// Starts to make the entries before the offset `end` durable, without waiting for the disk.
    pub(crate) fn start_sync(&mut self, disk: &mut impl Disk, end: u64) -> Result<(), DiskError> {
        debug_assert!(
            self.unwritten_snapshot.is_none(),
            "no snapshot names this log"
        );
        self.log.start_sync(disk, end)
    }

    /// Waits for the background sync, if one is running.
    pub(crate) fn finish_sync(&mut self, disk: &mut impl Disk) -> Result<(), DiskError> {
        self.log.finish_sync(disk)
    }

    /// Returns whether a change of the node's own state, such as its generation, layout or settings, is
    /// not yet durable. The checkpoints and hints that come with ordinary writes do not count.
    pub(crate) const fn has_unsynced_state(&self) -> bool {
        self.has_unsynced_state
    }

    /// Returns whether the addition or removal of a hint is not yet durable.
    pub(crate) const fn has_unsynced_hints(&self) -> bool {
        self.log.synced() < self.hints_end
    }

    /// Returns where the last entry ends, unless it is durable.
    pub(crate) fn unsynced_end(&self) -> Option<u64> {
        (self.entries_end > self.log.synced()).then_some(self.entries_end)
    }

    /// Returns how far the log must reach to hold every durable entry.
    pub(crate) fn watermark(&self) -> LogPosition {
        LogPosition {
            segment: self.number,
            offset: self.entries_end.min(self.log.synced()),
        }
    }

    /// Returns the length of the log, or 0 if it holds nothing that the snapshot lacks.
    pub(crate) const fn entry_bytes(&self) -> u64 {
        self.entries_end
    }

    /// Returns how much the next sync will write.
    pub(crate) const fn buffered_bytes(&self) -> u64 {
        self.log.buffered_bytes()
    }

    /// Returns whether the log is long enough to compact. The threshold ensures that compaction
    /// writes at most twice the data appended since the last one.
    pub(crate) fn needs_compaction(&self) -> bool {
        // The log stores every entry twice.
        self.log.bytes() / 2 > self.snapshot_bytes.max(JOURNAL_BYTES_MAX)
    }

    /// Replaces the journal's contents with `entries`.
    ///
    /// On failure the old contents stay valid, unless only the deletion of the old log failed, in
    /// which case the new contents apply.
    pub(crate) fn compact(
        &mut self,
        disk: &mut impl Disk,
        entries: &[Entry],
    ) -> Result<(), JournalError> {
        let old_log = LOGS.file_name(self.number);
        let number = self.number + 1;
        let name = LOGS.file_name(number);
        // A failed compaction may have left this file behind.
        if exists(disk, &name)? {
            disk.delete(&name)?;
        }
        // Writing the snapshot is the commit. Until then, a crash recovers from the old snapshot
        // and log.
        let next = Self::start_log(disk, number, 0)?;
        let snapshot_bytes = write_snapshot(disk, number, entries)?;
        *self = Self {
            snapshot_bytes,
            has_unsynced_state: false,
            ..next
        };
        match disk.delete(&old_log) {
            // Someone else deleted it while it was in use, which no longer matters.
            Err(DiskError::Missing { .. }) => Ok(()),
            deleted => Ok(deleted?),
        }
    }

    fn start_log(
        disk: &mut impl Disk,
        number: u64,
        snapshot_bytes: u64,
    ) -> Result<Self, JournalError> {
        let log = Log::create(disk, LOGS, number, 0)?;
        Ok(Self {
            number,
            log,
            snapshot_bytes,
            unwritten_snapshot: None,
            entries_end: 0,
            hints_end: 0,
            has_unsynced_state: true,
            state: None,
        })
    }
}

/// Atomically writes a snapshot of `entries` that points to log `number`. Returns its size.
fn write_snapshot(disk: &mut impl Disk, number: u64, entries: &[Entry]) -> Result<u64, DiskError> {
    let mut bytes = Vec::new();
    write_varint(&mut bytes, FORMAT_VERSION);
    write_varint(&mut bytes, number);
    for entry in entries {
        let mut encoded = Vec::new();
        entry.encode(&mut encoded);
        write_bytes(&mut bytes, &encoded);
    }
    seal(ADDRESS, &mut bytes, 0);
    replace_file(disk, SNAPSHOT, &bytes)?;
    Ok(bytes.len() as u64)
}

/// Returns the number of the active log and the snapshot's entries.
fn read_snapshot(disk: &impl Disk) -> Result<(u64, Vec<Entry>), JournalError> {
    let bytes = disk.read_all(SNAPSHOT)?;
    let read = || {
        let bytes = unseal(ADDRESS, &bytes).ok_or(Malformed)?;
        let mut reader = Reader::new(bytes);
        if reader.varint()? != FORMAT_VERSION {
            return Err(DecodeError::Malformed);
        }
        let number = reader.varint()?;
        let mut entries = Vec::new();
        while !reader.rest().is_empty() {
            entries.push(Entry::decode(reader.bytes()?)?);
        }
        Ok((number, entries))
    };
    read().map_err(|error| decode_error(error, SNAPSHOT))
}

/// Applies the entries of log `number` to `state`.
fn replay(disk: &impl Disk, number: u64, state: &mut RecoveredState) -> Result<(), JournalError> {
    let segment = Segment::read(disk, LOGS, number)?;
    let reading = segment.scan(segment.synced());
    // Skipping an entry could undo a membership step or reuse a generation, and no peer has a copy.
    if let Some(&offset) = reading.corrupt.first() {
        return Err(corrupt(&segment.file(), offset));
    }
    for encoded in segment.payloads(reading.records) {
        let entry = Entry::decode(encoded).map_err(|error| decode_error(error, &segment.file()))?;
        state.apply(entry);
    }
    Ok(())
}

fn decode_error(error: DecodeError, file: &str) -> JournalError {
    match error {
        DecodeError::Malformed => corrupt(file, 0),
        DecodeError::Setting(error) => JournalError::Settings(error),
    }
}

fn corrupt(file: &str, offset: u64) -> JournalError {
    JournalError::Damaged {
        file: file.into(),
        offset,
    }
}

/// Omits the log position, so that nodes in the same state print the same regardless of history.
impl fmt::Debug for Journal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Journal")
    }
}

#[cfg(test)]
mod tests;
