//! Opening and crash recovery. The log is replayed and flushed to a table, so the engine always
//! starts with an empty log.

use std::cell::RefCell;
use std::sync::Arc;

use crate::codec::{Malformed, Reader};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::sorted::SortedSet;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::log::Log;
use crate::store::storage::disk::log::segment::Segment;
use crate::store::storage::disk::{Disk, DiskError, MemoryDisk};

use super::compaction::Job;
use super::error::{Corruption, LsmError, Part};
use super::garbage::Garbage;
use super::manifest::{MANIFEST, Manifest, corruption};
use super::memtable::{Entry, Memtable};
use super::settings::LsmSettings;
use super::sstable::{self, Table};
use super::{Cache, KIND_WRITE, Lsm, WAL, quarantine};

/// A report of the recovery that ran when the engine was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovery {
    /// Number of writes replayed from the log.
    pub replayed: u64,
    /// Where a crash tore the log, if it did. All data known to be synced precedes this point.
    /// However, if no write followed the last sync, corruption of a record in that sync is
    /// indistinguishable from a torn write.
    pub torn: Option<TornTail>,
    /// Synced data that is unreadable. Empty unless the engine was opened with [`Lsm::salvage`].
    pub damaged: Vec<Corruption>,
}

/// The start of an incomplete log tail, which recovery discards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TornTail {
    /// The name of the segment file.
    pub file: String,
    /// The byte offset at which the tail starts.
    pub offset: u64,
}

impl<D: Disk> Lsm<D> {
    /// Opens the store on `disk`, or creates one if there is none.
    ///
    /// # Errors
    ///
    /// - [`LsmError::Settings`] if a setting is out of range. The disk is not touched.
    /// - [`LsmError::Damaged`] if synced data is unreadable. [`salvage`](Self::salvage) may still
    ///   succeed.
    /// - [`LsmError::Disk`] if a disk operation fails.
    pub fn open(disk: D, settings: LsmSettings) -> Result<Self, LsmError> {
        open(disk, settings, &mut |damaged, _| match damaged.first() {
            Some(corruption) => Err(corruption.clone().into()),
            None => Ok(()),
        })
    }

    /// Opens the store, discarding unreadable data and reporting it in
    /// [`recovery`](Self::recovery).
    ///
    /// Affected keys may revert to an earlier state. The caller must resync them from other
    /// replicas and assign future dots as a new actor.
    ///
    /// Corrupt files are renamed to `*.corrupt`. Later opens do not report the loss again, so
    /// `on_corruption` must record it durably. The callback runs only if there is corruption, and
    /// before any write. If it fails, nothing is written.
    ///
    /// # Errors
    ///
    /// - [`LsmError::Settings`] if a setting is out of range. The disk is not touched.
    /// - [`LsmError::Damaged`] if the manifest is corrupt.
    /// - [`LsmError::Disk`] if a disk operation or `on_corruption` fails.
    pub fn salvage(
        disk: D,
        settings: LsmSettings,
        on_corruption: impl FnOnce(&[Corruption], &mut D) -> Result<(), DiskError>,
    ) -> Result<Self, LsmError> {
        let mut on_corruption = Some(on_corruption);
        open(
            disk,
            settings,
            &mut |damaged, disk| match on_corruption.take() {
                Some(on_corruption) => Ok(on_corruption(damaged, disk)?),
                None => Ok(()),
            },
        )
    }

    /// Opens the readable part of the store without changing the disk. The engine rejects writes.
    pub(crate) fn inspect(disk: D) -> Result<Self, LsmError> {
        let names = disk.list()?;
        let manifest = read_manifest(&disk, &names)?;
        let mut recovery = Recovery::default();
        let tables = open_tables(&disk, &manifest, &mut recovery)?;
        let logs = live_segments(&names, &manifest, &mut recovery);
        let memtable = replay(&disk, &logs, &mut recovery)?;
        let unused_log = Log::create(&mut MemoryDisk::default(), WAL, 0, 0)?;
        Ok(Self {
            memtable,
            tables,
            stopped: true,
            ..empty(disk, LsmSettings::SMALL, unused_log)
        })
    }
}

/// A callback that receives the corruption found, before recovery writes anything.
type CorruptionHandler<'a, D> = dyn FnMut(&[Corruption], &mut D) -> Result<(), LsmError> + 'a;

fn open<D: Disk>(
    mut disk: D,
    settings: LsmSettings,
    on_corruption: &mut CorruptionHandler<'_, D>,
) -> Result<Lsm<D>, LsmError> {
    settings.check()?;
    let names = disk.list()?;
    let manifest = read_manifest(&disk, &names)?;
    let mut recovery = Recovery::default();
    let mut tables = open_tables(&disk, &manifest, &mut recovery)?;
    let logs = live_segments(&names, &manifest, &mut recovery);
    let memtable = replay(&disk, &logs, &mut recovery)?;
    if !recovery.damaged.is_empty() {
        on_corruption(&recovery.damaged, &mut disk)?;
    }
    for corruption in &recovery.damaged {
        quarantine::mark(&mut disk, &corruption.file)?;
    }
    delete_obsolete_files(&mut disk, &manifest)?;
    let highest = names
        .iter()
        .filter_map(|name| sstable::number_of(name))
        .max();
    let mut next_table = manifest
        .next_table
        .max(highest.map_or(0, |highest| highest + 1));
    if memtable.len() > 0 {
        let mut job = Job::flush(&mut disk, next_table, &memtable, &settings)?;
        job.step(&mut disk, Some(&memtable), u64::MAX)?;
        tables.push(Arc::new(job.writer.finish(&mut disk)?));
        next_table += 1;
    }
    let first_log = logs.last().map_or(manifest.first_log, |last| last + 1);
    let manifest = Manifest {
        first_log,
        next_table,
        tables: tables.iter().map(|table| table.number()).collect(),
    };
    // Commit before creating a segment, or the torn one would appear to have been fully synced.
    manifest.write(&mut disk)?;
    delete_obsolete_files(&mut disk, &manifest)?;
    let log = Log::create(&mut disk, WAL, first_log, 0)?;
    Ok(Lsm {
        tables,
        next_table,
        recovery,
        ..empty(disk, settings, log)
    })
}

/// Builds an engine without any data that appends to `log`.
fn empty<D>(disk: D, settings: LsmSettings, log: Log) -> Lsm<D> {
    let first_log = log.number();
    Lsm {
        log,
        disk,
        settings,
        memtable: Memtable::default(),
        frozen: None,
        first_log,
        memtable_log: first_log,
        logged: 0,
        tables: Vec::new(),
        next_table: 1,
        corrupt_tables: SortedSet::new(),
        job: None,
        paused_jobs: Vec::new(),
        salvage_job: None,
        garbage: Garbage::default(),
        cache: RefCell::new(Cache::default()),
        written: 0,
        durable: 0,
        stopped: false,
        recovery: Recovery::default(),
        encoded: Vec::new(),
    }
}

/// Returns whether `name` is the manifest, a log segment or a table.
pub(crate) fn is_engine_file(name: &str) -> bool {
    name == MANIFEST || WAL.number_of(name).or(sstable::number_of(name)).is_some()
}

fn read_manifest(disk: &impl Disk, names: &[String]) -> Result<Manifest, LsmError> {
    if names.iter().any(|name| name == MANIFEST) {
        return Manifest::read(disk);
    }
    if names.iter().any(|name| is_engine_file(name)) {
        return Err(corruption().into());
    }
    Ok(Manifest {
        first_log: 1,
        next_table: 1,
        tables: Vec::new(),
    })
}

fn open_tables(
    disk: &impl Disk,
    manifest: &Manifest,
    recovery: &mut Recovery,
) -> Result<Vec<Arc<Table>>, LsmError> {
    let mut tables = Vec::new();
    for &number in &manifest.tables {
        match Table::open(disk, number) {
            Ok(table) => tables.push(Arc::new(table)),
            Err(LsmError::Damaged(corruption)) => recovery.damaged.push(corruption),
            Err(LsmError::Disk(DiskError::Missing { name })) => {
                recovery
                    .damaged
                    .push(whole_ring_corruption(name, 0, Part::Footer));
            }
            Err(error) => return Err(error),
        }
    }
    Ok(tables)
}

/// Returns the numbers of the live segments, and reports gaps among them as corruption.
fn live_segments(names: &[String], manifest: &Manifest, recovery: &mut Recovery) -> Vec<u64> {
    let numbers = names.iter().filter_map(|name| WAL.number_of(name));
    let logs: SortedSet<u64> = numbers.filter(|&log| log >= manifest.first_log).collect();
    for log in manifest.first_log..logs.last().copied().unwrap_or(0) {
        if !logs.contains(&log) {
            let missing = whole_ring_corruption(WAL.file_name(log), 0, Part::Record);
            recovery.damaged.push(missing);
        }
    }
    logs.into_iter().collect()
}

fn replay(disk: &impl Disk, logs: &[u64], recovery: &mut Recovery) -> Result<Memtable, LsmError> {
    let mut memtable = Memtable::default();
    let mut next = logs
        .first()
        .map(|&log| Segment::read(disk, WAL, log))
        .transpose()?;
    let mut rest = logs.iter().skip(1);
    while let Some(segment) = next {
        let successor = rest
            .next()
            .map(|&log| Segment::read(disk, WAL, log))
            .transpose()?;
        let synced = successor.as_ref().map_or_else(
            || segment.synced(),
            // A segment with a successor was fully synced, even if its recorded length is lost.
            |next| next.previous().unwrap_or(segment.len()),
        );
        let scan = segment.scan(synced);
        for offset in scan.corrupt {
            let corruption = whole_ring_corruption(segment.file(), offset, Part::Record);
            recovery.damaged.push(corruption);
        }
        recovery.torn = scan.torn.map(|offset| TornTail {
            file: segment.file(),
            offset,
        });
        for record in segment.payloads(scan.records).map(decode_write) {
            match record {
                Ok((key, entry)) => memtable.insert(&key, entry),
                Err(Malformed) => {
                    recovery
                        .damaged
                        .push(whole_ring_corruption(segment.file(), 0, Part::Record))
                }
            }
            recovery.replayed += 1;
        }
        next = successor;
    }
    Ok(memtable)
}

fn decode_write(payload: &[u8]) -> Result<(Key, Entry), Malformed> {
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

/// Builds a report of corruption that may affect any key.
pub(super) fn whole_ring_corruption(file: String, offset: u64, part: Part) -> Corruption {
    Corruption {
        file,
        offset,
        part,
        range: TokenRange::whole(Token(0)),
    }
}

/// Deletes the segments and tables that are not live. Leftovers of an interrupted job may occupy
/// space that recovery needs.
fn delete_obsolete_files(disk: &mut impl Disk, manifest: &Manifest) -> Result<(), LsmError> {
    for name in disk.list()? {
        let log = WAL
            .number_of(&name)
            .is_some_and(|log| log < manifest.first_log);
        let table = sstable::number_of(&name);
        if log || table.is_some_and(|table| !manifest.tables.contains(&table)) {
            quarantine::discard(disk, &name)?;
        }
    }
    Ok(())
}
