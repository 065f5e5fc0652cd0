//! The write-ahead log: which of its segments are live, and which writes are durable.

use crate::codec::{Malformed, Reader, write_bytes};
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::log::{Log, LogFormat, LogPosition};
use crate::store::storage::disk::{Disk, DiskError};
use crate::store::storage::engine::SequenceNumber;

use super::memtable::Entry;

/// The format of the write-ahead log. Segments and tables are numbered independently, so checksums
/// use even file numbers for segments and odd ones for tables.
pub(super) const WAL: LogFormat = LogFormat {
    suffix: ".wal",
    checksum_tag: 0,
    // Lost records can be restored from other replicas.
    duplicate_records: false,
    id: None,
};
/// The log of manifest format 1, whose suffix invites log cleaners to delete it.
pub(super) const WAL_V1: LogFormat = LogFormat {
    suffix: ".log",
    ..WAL
};
/// The first payload byte of a log record that holds a write.
const KIND_WRITE: u8 = 1;
/// Maximum number of closed log segments, to bound open files. At this limit, the active segment
/// grows beyond its configured size.
pub(super) const SEGMENTS_MAX: u64 = 64;
/// Maximum size of a memtable's log, as a multiple of the memtable size limit. Overwriting the same
/// keys grows the log without filling the memtable.
pub(super) const LOG_SIZE_FACTOR_MAX: u64 = 4;

/// The live segments of the log. The last one is *active*, and the others are *closed*.
#[derive(Clone)]
pub(super) struct Wal {
    format: LogFormat,
    active: Log,
    /// The oldest segment with writes that have not been flushed to a table.
    first_segment: u64,
    /// The oldest segment with writes in the active memtable.
    memtable_segment: u64,
    /// Total length of the closed segments that belong to the active memtable.
    closed_bytes: u64,
    written: LastWrite,
    durable: LastWrite,
    /// The value of `written` when the running background sync started.
    syncing: Option<LastWrite>,
}

/// The number of a write, and where it ends in the log.
#[derive(Clone, Copy)]
struct LastWrite {
    sequence: u64,
    end: LogPosition,
}

impl Wal {
    /// Starts a log whose only segment is `active`.
    pub(super) const fn new(format: LogFormat, active: Log) -> Self {
        let segment = active.number();
        Self::resume(
            format,
            active,
            segment,
            0,
            LogPosition { segment, offset: 0 },
        )
    }

    /// Continues a log whose closed segments start at `first_segment`, take `closed_bytes`, and are
    /// synced up to their `end`.
    pub(super) const fn resume(
        format: LogFormat,
        active: Log,
        first_segment: u64,
        closed_bytes: u64,
        end: LogPosition,
    ) -> Self {
        let last = LastWrite { sequence: 0, end };
        Self {
            format,
            active,
            first_segment,
            memtable_segment: first_segment,
            closed_bytes,
            written: last,
            durable: last,
            syncing: None,
        }
    }

    /// Returns the log of an engine that writes no files.
    pub(super) fn unused() -> Self {
        Self::new(WAL, Log::deferred(WAL, 0, 0))
    }

    pub(super) const fn format(&self) -> LogFormat {
        self.format
    }

    /// Returns whether the manifest has the format that identifies its tables and its log.
    pub(super) const fn identifies_files(&self) -> bool {
        self.format.id.is_some()
    }

    pub(super) const fn active(&self) -> &Log {
        &self.active
    }

    /// Returns the oldest segment with writes that have not been flushed to a table.
    pub(super) const fn first_segment(&self) -> u64 {
        self.first_segment
    }

    /// Returns the oldest segment with writes in the active memtable.
    pub(super) const fn memtable_segment(&self) -> u64 {
        self.memtable_segment
    }

    /// Returns the length of the segments that belong to the active memtable.
    pub(super) const fn memtable_bytes(&self) -> u64 {
        self.closed_bytes + self.active.bytes()
    }

    pub(super) const fn written(&self) -> SequenceNumber {
        SequenceNumber(self.written.sequence)
    }

    pub(super) const fn durable(&self) -> SequenceNumber {
        SequenceNumber(self.durable.sequence)
    }

    /// Returns where the last synced write ends.
    pub(super) const fn watermark(&self) -> LogPosition {
        self.durable.end
    }

    /// Buffers the write of an `encoded` record. [`decode_write`] reads it back.
    pub(super) fn append(&mut self, key: &Key, encoded: &[u8]) {
        self.active.append(|out| {
            out.push(KIND_WRITE);
            write_bytes(out, key.bytes());
            out.extend_from_slice(encoded);
        });
        self.written.sequence += 1;
        self.written.end = self.active.end();
    }

    /// Numbers a write of an engine in memory, which logs nothing.
    pub(super) const fn count_unlogged(&mut self) {
        self.written.sequence += 1;
    }

    /// Counts all writes of an engine in memory as durable.
    pub(super) const fn sync_unlogged(&mut self) {
        self.durable = self.written;
    }

    /// Creates the active segment's file unless that has been done.
    pub(super) fn create_file(&mut self, disk: &mut impl Disk) -> Result<(), DiskError> {
        self.active.create_file(disk)
    }

    /// Appends the buffered writes to the file without syncing.
    pub(super) fn write_out(&mut self, disk: &mut impl Disk) -> Result<(), DiskError> {
        self.active.write_out(disk)
    }

    /// Makes all writes durable.
    pub(super) fn sync(
        &mut self,
        disk: &mut impl Disk,
        may_preallocate: bool,
    ) -> Result<(), DiskError> {
        self.prepare_sync(disk, may_preallocate)?;
        self.active.sync(disk)?;
        self.durable = self.written;
        Ok(())
    }

    /// Starts to make all writes so far durable, without waiting for the disk.
    pub(super) fn start_sync(
        &mut self,
        disk: &mut impl Disk,
        may_preallocate: bool,
    ) -> Result<(), DiskError> {
        self.prepare_sync(disk, may_preallocate)?;
        self.active.start_sync(disk, self.active.bytes())?;
        // Writes that arrive during the sync must not count as durable when it ends.
        self.syncing = Some(self.written);
        Ok(())
    }

    /// Waits for the background sync, if one is running.
    pub(super) fn finish_sync(&mut self, disk: &mut impl Disk) -> Result<(), DiskError> {
        if let Some(synced) = self.syncing.take() {
            self.active.finish_sync(disk)?;
            self.durable = synced;
        }
        Ok(())
    }

    fn prepare_sync(
        &mut self,
        disk: &mut impl Disk,
        may_preallocate: bool,
    ) -> Result<(), DiskError> {
        self.finish_sync(disk)?;
        let has_current_format = self.format.suffix == WAL.suffix;
        if may_preallocate && has_current_format {
            self.active.preallocate(disk)?;
        }
        Ok(())
    }

    /// Returns whether the active segment has reached `segment_bytes`, and another may follow it.
    pub(super) const fn is_rotation_due(&self, segment_bytes: u64) -> bool {
        self.active.bytes() >= segment_bytes
            && self.active.number() - self.first_segment < SEGMENTS_MAX
    }

    /// Closes the active segment and starts the next.
    pub(super) fn rotate(
        &mut self,
        disk: &mut impl Disk,
        may_preallocate: bool,
    ) -> Result<(), DiskError> {
        // The new segment records the old one's length as synced. Otherwise a torn tail in the old
        // segment would look like corruption.
        self.sync(disk, may_preallocate)?;
        let previous = self.active.bytes();
        self.active = Log::create(disk, self.format, self.active.number() + 1, previous)?;
        self.closed_bytes += previous;
        Ok(())
    }

    /// Records that a new memtable starts with the active segment, which must have no writes yet.
    pub(super) const fn start_memtable(&mut self) {
        self.memtable_segment = self.active.number();
        self.closed_bytes = 0;
    }

    /// Gives the frozen memtable's segments back to the active one, whose flush will delete them.
    pub(super) fn thaw(&mut self, disk: &impl Disk) {
        let length = |number| disk.length(&self.format.file_name(number));
        let segments = (self.first_segment..self.memtable_segment).flat_map(length);
        self.closed_bytes += segments.sum::<u64>();
        self.memtable_segment = self.first_segment;
    }

    /// Gives up the segments before the active memtable's, and returns the names of their files. The
    /// manifest must no longer list them.
    pub(super) fn release_older_segments(&mut self) -> impl Iterator<Item = String> + use<> {
        let first = std::mem::replace(&mut self.first_segment, self.memtable_segment);
        let format = self.format;
        (first..self.first_segment).map(move |number| format.file_name(number))
    }
}

/// Decodes the payload of a record that [`Wal::append`] has written.
pub(super) fn decode_write(payload: &[u8]) -> Result<(Key, Entry), Malformed> {
    let [KIND_WRITE, record @ ..] = payload else {
        return Err(Malformed);
    };
    let mut reader = Reader::new(record);
    let key = Key::new(reader.bytes()?).map_err(|_| Malformed)?;
    let record = match reader.rest() {
        [] => Siblings::default(),
        bytes => Siblings::decode(bytes)?,
    };
    let bytes = reader.rest().len() as u64;
    Ok((key, Entry { record, bytes }))
}
