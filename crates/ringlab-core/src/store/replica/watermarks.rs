//! Records how far the write-ahead log and the journal have been synced, outside those logs.
//!
//! A log that was deleted or cut short looks like one whose last writes a crash interrupted. The
//! watermarks tell the two apart. They are appended after each commit but not synced, so they survive
//! a stopped or killed process, and lag behind after a power failure. They are never ahead.
//!
//! They also say whether the node was the only member and had all its data. No peer can refill such a
//! node, so it must not take the loss of a file without records for a loss of data.

use crate::codec::Reader;
use crate::store::storage::disk::checksum::{Address, CHECKSUM_BYTES, seal, unseal};
use crate::store::storage::disk::log::LogPosition;
use crate::store::storage::disk::{Disk, DiskError, exists, ignore_full, replace_file};

const FILE: &str = "watermarks";
/// The file's number in checksums, distinct from that of any other file.
const CHECKSUM_FILE: u64 = u64::MAX - 2;
const RECORD_BYTES: usize = 4 * 8 + CHECKSUM_BYTES;
/// The bit of the journal's segment number that stores [`Watermarks::is_sole_copy`].
const SOLE_COPY: u64 = 1 << 63;
/// The length at which the file starts over.
const FILE_BYTES_MAX: u64 = 256 << 10;
/// The length at which it does so when there is time.
const IDLE_FILE_BYTES_MAX: u64 = 16 << 10;

/// The positions up to which the logs hold data that must not be lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Watermarks {
    pub(crate) wal: LogPosition,
    pub(crate) journal: LogPosition,
    /// Whether the node was the only member, outside a change, and had nothing to resync. Always `false`
    /// before directory format 4.
    pub(crate) is_sole_copy: bool,
}

/// Appends watermarks to their file.
#[derive(Clone, Debug, Default)]
pub(super) struct WatermarkWriter {
    /// The last record and the length of the file, or `None` if the next record starts it over.
    last: Option<(Watermarks, u64)>,
}

impl Watermarks {
    /// Returns the last intact record, if there is one.
    pub(crate) fn read(disk: &impl Disk) -> Result<Option<Self>, DiskError> {
        let bytes = match disk.read_all(FILE) {
            Err(DiskError::Missing { .. }) => return Ok(None),
            read => read?,
        };
        // Appends are not synced, so the last records may be torn. An earlier one only lags.
        let mut records = bytes.as_chunks::<RECORD_BYTES>().0.iter().enumerate().rev();
        Ok(records.find_map(|(index, record)| Self::decode(record, (index * RECORD_BYTES) as u64)))
    }

    /// Returns the problem with a file in which [`Self::read`] found no record, unless it does not exist.
    /// The first record is always synced, so a crash cannot leave the file without one.
    pub(crate) fn describe_damage(disk: &impl Disk) -> Result<Option<String>, DiskError> {
        let describe = || {
            format!(
                "`{FILE}` is corrupt; it holds no keys, but without it a truncated log goes unnoticed"
            )
        };
        Ok(exists(disk, FILE)?.then(describe))
    }

    /// Starts the file over with these watermarks, unless the disk is full.
    pub(crate) fn write(self, disk: &mut impl Disk) -> Result<(), DiskError> {
        ignore_full(replace_file(disk, FILE, &self.encode(0)))
    }

    fn encode(self, offset: u64) -> Vec<u8> {
        let mut journal = self.journal;
        journal.segment |= if self.is_sole_copy { SOLE_COPY } else { 0 };
        let words = [self.wal, journal].map(|end| [end.segment, end.offset]);
        let words = words.into_iter().flatten();
        let mut record = words.flat_map(u64::to_le_bytes).collect();
        seal(address(offset), &mut record, 0);
        record
    }

    fn decode(record: &[u8], offset: u64) -> Option<Self> {
        let mut reader = Reader::new(unseal(address(offset), record)?);
        let mut position = || {
            let segment = reader.fixed_u64().ok()?;
            let offset = reader.fixed_u64().ok()?;
            Some(LogPosition { segment, offset })
        };
        let wal = position()?;
        let mut journal = position()?;
        let is_sole_copy = journal.segment & SOLE_COPY != 0;
        journal.segment &= !SOLE_COPY;
        Some(Self {
            wal,
            journal,
            is_sole_copy,
        })
    }
}

impl WatermarkWriter {
    /// Records `marks`, up to which both logs must be durable.
    pub(super) fn write(
        &mut self,
        disk: &mut impl Disk,
        marks: Watermarks,
    ) -> Result<(), DiskError> {
        let offset = match self.last {
            Some((last, _)) if last == marks => return Ok(()),
            Some((_, length)) if length < FILE_BYTES_MAX => {
                disk.append(FILE, &marks.encode(length))?;
                length
            }
            _ => {
                // The first write of a run gets here too, because the file may end in a torn
                // record.
                replace_file(disk, FILE, &marks.encode(0))?;
                0
            }
        };
        self.last = Some((marks, offset + RECORD_BYTES as u64));
        Ok(())
    }

    /// Makes the next write start the file over if it is not small, and returns whether it will.
    pub(super) fn shrink(&mut self) -> bool {
        let is_large = |(_, length): &mut (_, u64)| *length > IDLE_FILE_BYTES_MAX;
        self.last.take_if(is_large).is_some()
    }
}

const fn address(offset: u64) -> Address {
    Address {
        file: CHECKSUM_FILE,
        offset,
    }
}
