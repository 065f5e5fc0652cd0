//! Decides whether a table or log that the manifest does not list may be deleted.
//!
//! A crash leaves such files behind, but so does an operator who puts a file back. Their names do not
//! tell the two apart, so a file is deleted only if the live store supersedes all its records.
//!
//! A crash during a compaction leaves a table, and checking that takes time in proportion to the store.
//! So a large store does it in slices of background work, after it has started.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::log::LogFormat;
use crate::store::storage::disk::log::segment::Segment;
use crate::store::storage::disk::{Disk, DiskError, exists};

use super::decode;
use super::memtables::Memtables;
use super::merge::Merge;
use super::neighbours::Probe;
use super::sstable::reader::{BlockReader, PausedReader};
use super::wal::decode_write;
use super::{LsmError, Memtable, Table, WAL, WAL_V1, quarantine, sstable};

/// How much of a file is read at once to check that it is readable.
const CHUNK_BYTES: u64 = 1 << 20;
/// A store of up to this size checks its leftover tables while it opens.
pub(super) const SMALL_STORE_BYTES: u64 = 32 << 20;
/// The blocks that a slice of background work checks. Each of their records may take a read.
const SLICE_BLOCKS: usize = 16;

type Records<'a> = &'a mut dyn Iterator<Item = (Key, Siblings)>;

/// The unlisted tables that recovery has left to check. Compactions wait for them, because they drop the
/// deletion markers that a check relies on.
#[derive(Clone, Default)]
pub(super) struct Leftovers {
    checks: Vec<TableCheck>,
}

/// Whether a file that the manifest does not list may be deleted. Each file is checked in several steps.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Verdict {
    /// Part of the file has yet to be checked.
    Undecided,
    /// The live store has all that can be read from the file, so deleting it loses nothing.
    Superseded,
    /// The file may hold the last copy of a record.
    Keep,
}

/// The check of one leftover table.
#[derive(Clone)]
struct TableCheck {
    number: u64,
    /// How much of the file is known to be readable. The reader skips the rest, like a torn tail.
    readable: u64,
    reader: Option<PausedReader>,
    has_intact: bool,
    has_damage: bool,
}

impl TableCheck {
    const fn new(number: u64) -> Self {
        Self {
            number,
            readable: 0,
            reader: None,
            has_intact: false,
            has_damage: false,
        }
    }

    /// Reads one chunk, or passes the records of up to `blocks` blocks to `supersedes`.
    fn step(
        &mut self,
        disk: &impl Disk,
        blocks: usize,
        supersedes: impl FnOnce(Records<'_>) -> Result<bool, LsmError>,
    ) -> Result<Verdict, LsmError> {
        let name = sstable::file_name(self.number);
        let length = disk.length(&name)?;
        if self.readable < length {
            let mut chunk = vec![0; CHUNK_BYTES.min(length - self.readable) as usize];
            disk.read(&name, self.readable, &mut chunk)?;
            self.readable += chunk.len() as u64;
            return Ok(Verdict::Undecided);
        }
        // A job has created the file, and the crash came before its first append.
        if length == 0 {
            return Ok(Verdict::Superseded);
        }
        let resumed = self.reader.take().map(|paused| Ok(paused.resume(disk)));
        let Ok(mut reader) = resumed.unwrap_or_else(|| BlockReader::open(disk, &name, self.number))
        else {
            // Its records cannot be compared, so nothing shows that the store has them.
            return Ok(Verdict::Keep);
        };
        let mut count = 0;
        let read = reader.by_ref().take(blocks).inspect(|block| {
            count += 1;
            self.has_intact |= block.is_ok();
            self.has_damage |= block.is_err();
        });
        if !supersedes(&mut read.flatten().flatten())? {
            return Ok(Verdict::Keep);
        }
        self.reader = Some(reader.pause());
        let has_reached_end = count < blocks;
        if !has_reached_end {
            return Ok(Verdict::Undecided);
        }
        // A checksum covers the table's number. If no block verifies, the table may have been written
        // under another number, and be intact. If one does, the number is right, and the blocks that
        // fail are torn or corrupt.
        let may_be_renamed = self.has_damage && !self.has_intact;
        Ok(if may_be_renamed {
            Verdict::Keep
        } else {
            Verdict::Superseded
        })
    }
}

impl Leftovers {
    pub(super) fn new(tables: &[u64]) -> Self {
        let checks = tables.iter().copied().map(TableCheck::new).collect();
        Self { checks }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.checks.is_empty()
    }

    /// Does a slice of one check against the live store, and disposes of the file if that decides it.
    pub(super) fn check_some(
        &mut self,
        disk: &mut impl Disk,
        memtables: &Memtables,
        tables: &[Arc<Table>],
    ) -> Result<(), DiskError> {
        let Some(mut check) = self.checks.pop() else {
            return Ok(());
        };
        let name = sstable::file_name(check.number);
        let supersedes = |records: Records<'_>| supersedes_each(disk, memtables, tables, records);
        match check.step(disk, SLICE_BLOCKS, supersedes) {
            Ok(Verdict::Undecided) => self.checks.push(check),
            Ok(Verdict::Superseded) => quarantine::discard(disk, &name)?,
            // Someone else has deleted it.
            Err(_) if !exists(disk, &name)? => {}
            // A file that cannot be checked may also hold the last copy of a record.
            Ok(Verdict::Keep) | Err(_) => quarantine::set_aside(disk, &name)?,
        }
        Ok(())
    }
}

/// Like [`LiveStore::supersedes_all`], but looks each record up, which bounds the cost of a slice.
fn supersedes_each(
    disk: &impl Disk,
    memtables: &Memtables,
    tables: &[Arc<Table>],
    records: Records<'_>,
) -> Result<bool, LsmError> {
    let mut probes = Vec::from_iter(tables.iter().rev().map(|table| Probe::new(table)));
    for (key, record) in records.filter(|(_, record)| !record.is_empty()) {
        let mut live = memtables.get(&key).cloned();
        let mut probes = probes.iter_mut();
        while live.is_none()
            && let Some(probe) = probes.next()
        {
            live = match probe.find(disk, key.token(), key.bytes())? {
                Some(found) if found.bytes().is_empty() => Some(Siblings::default()),
                Some(found) => Some(decode(key.token(), found.bytes())?),
                None => None,
            };
        }
        if !live.is_some_and(|live| live.is_empty() || covers(&live, &record)) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The data that the manifest lists.
pub(super) struct LiveStore<'a, D> {
    pub(super) disk: &'a D,
    /// The writes in the live log.
    pub(super) memtable: &'a Memtable,
    /// Oldest first.
    pub(super) tables: &'a [Arc<Table>],
}

impl<D: Disk> LiveStore<'_, D> {
    /// Returns whether the file `name` is known to hold no record that this store lacks. Any error
    /// means that this is not known. O(bytes of the store).
    pub(super) fn supersedes(&self, name: &str) -> bool {
        if let Some(number) = sstable::number_of(name) {
            return self.supersedes_table(number) == Ok(true);
        }
        [WAL, WAL_V1].into_iter().any(|format| {
            let number = format.number_of(name);
            number.is_some_and(|number| self.supersedes_log(format, number) == Ok(true))
        })
    }

    fn supersedes_table(&self, number: u64) -> Result<bool, LsmError> {
        let mut check = TableCheck::new(number);
        loop {
            let supersedes = |records: Records<'_>| self.supersedes_all(records);
            let verdict = check.step(self.disk, usize::MAX, supersedes)?;
            if verdict != Verdict::Undecided {
                return Ok(verdict == Verdict::Superseded);
            }
        }
    }

    fn supersedes_log(&self, format: LogFormat, number: u64) -> Result<bool, LsmError> {
        let segment = Segment::read(self.disk, format, number)?;
        let mut records = BTreeMap::new();
        for payload in segment.payloads(segment.scan(u64::MAX).records) {
            let Ok((key, entry)) = decode_write(payload) else {
                return Ok(false);
            };
            records.insert(key, entry.record);
        }
        // A file in which not even the first record verifies has no records to compare, but may
        // have been written under another name.
        let is_recognized = segment.intact_len() > 0 || segment.len() == 0;
        Ok(is_recognized && self.supersedes_all(records.into_iter())?)
    }

    /// Returns whether merging `records`, which are in ring order, would change nothing. A record that
    /// the store has a deletion marker for was removed on purpose.
    fn supersedes_all(
        &self,
        records: impl Iterator<Item = (Key, Siblings)>,
    ) -> Result<bool, LsmError> {
        let (from, to) = (Token(0), Token(u64::MAX));
        let mut live = Merge::of_store(self.disk, [self.memtable], self.tables, from, to)?;
        for (key, record) in records.filter(|(_, record)| !record.is_empty()) {
            let is_superseded = loop {
                let Some((source, (token, bytes, stored))) = live.first() else {
                    break false;
                };
                match (token, bytes).cmp(&(key.token(), key.bytes())) {
                    Ordering::Less => drop(live.advance(self.disk, source)?),
                    Ordering::Equal if stored.is_deletion() => break true,
                    Ordering::Equal => {
                        break stored.with_record(token, bytes, |_, live| covers(live, &record))?;
                    }
                    Ordering::Greater => break false,
                }
            };
            if !is_superseded {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Returns whether `live` has, or has replaced, every version in `record`.
fn covers(live: &Siblings, record: &Siblings) -> bool {
    let mut joined = live.clone();
    joined.join(record);
    joined == *live
}
