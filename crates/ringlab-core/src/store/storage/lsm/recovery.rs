//! Opening and crash recovery. The log is replayed and flushed to a table, so the engine starts
//! with an empty log unless the disk is full.

use std::sync::Arc;

use crate::codec::Malformed;
use crate::ring::TokenRange;
use crate::ring::hash::{Token, token};
use crate::sorted::SortedSet;

use crate::store::storage::disk::log::segment::Segment;
use crate::store::storage::disk::log::{Log, LogFormat, LogPosition};
use crate::store::storage::disk::{Disk, DiskError, ignore_full};

use super::compaction::Job;
use super::counts::Counts;
use super::error::{Corruption, LsmError, Part};
use super::garbage::Garbage;
use super::jobs::Jobs;
use super::key_index::KeyIndex;
use super::leftovers::{Leftovers, LiveStore, SMALL_STORE_BYTES};
use super::locked::Locked;
use super::manifest::{Listed, MANIFEST, Manifest, corruption};
use super::memtable::Memtable;
use super::memtables::Memtables;
use super::settings::LsmSettings;
use super::space::{flush_bytes, has_space_for};
use super::sstable::{self, Table};
use super::tables::Tables;
use super::wal::{WAL, WAL_V1, Wal, decode_write};
use super::{Lsm, Reclaim, Space, quarantine};

/// A report of the recovery that ran when the engine was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovery {
    /// Number of writes replayed from the log.
    pub replayed: u64,
    /// Where a crash tore the log, if it did. All data known to be synced precedes this point.
    /// However, if no write followed the last sync, corruption of a record in that sync is
    /// indistinguishable from a torn write. A node's preallocated zeros also count as a torn tail.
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

/// What a node knows about its store from its other files.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Safeguards {
    /// An earlier value of [`Lsm::watermark`], if one was kept.
    pub(crate) watermark: Option<LogPosition>,
    /// Whether earlier releases refuse the disk, so that the engine may use its latest format.
    pub(crate) may_upgrade: bool,
    /// A random number that differs between starts, which becomes the ID of the log.
    pub(crate) entropy: u64,
}

impl Safeguards {
    /// Returns the safeguards of a store that no node keeps a watermark for. Every start writes a
    /// different manifest, which takes the place of a random number.
    fn without_node(disk: &impl Disk) -> Self {
        Self {
            watermark: None,
            may_upgrade: true,
            entropy: token(&disk.read_all(MANIFEST).unwrap_or_default()).0,
        }
    }
}

impl<D: Disk> Lsm<D> {
    /// Opens the store on `disk` as a node does, or creates one if there is none.
    ///
    /// # Errors
    ///
    /// - [`LsmError::Settings`] if a setting is out of range. The disk is not touched.
    /// - [`LsmError::Damaged`] if synced data is unreadable. [`salvage`](Self::salvage) may still
    ///   succeed.
    /// - [`LsmError::Disk`] if a disk operation fails.
    pub fn open(disk: D, settings: LsmSettings) -> Result<Self, LsmError> {
        let safeguards = Safeguards::without_node(&disk);
        open(
            disk,
            settings,
            safeguards,
            &mut |damaged, _| match damaged.first() {
                Some(corruption) => Err(corruption.clone().into()),
                None => Ok(()),
            },
        )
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
        let safeguards = Safeguards::without_node(&disk);
        Self::recover(disk, settings, safeguards, on_corruption)
    }

    /// Opens the store like [`salvage`](Self::salvage), with what its node knows about it.
    ///
    /// It opens on a full disk unless there is corruption, takes no failed read for corruption, and keeps
    /// the unlisted files that it does not supersede.
    pub(crate) fn recover(
        disk: D,
        settings: LsmSettings,
        safeguards: Safeguards,
        on_corruption: impl FnOnce(&[Corruption], &mut D) -> Result<(), DiskError>,
    ) -> Result<Self, LsmError> {
        let mut on_corruption = Some(on_corruption);
        open(
            disk,
            settings,
            safeguards,
            &mut |damaged, disk| match on_corruption.take() {
                Some(on_corruption) => Ok(on_corruption(damaged, disk)?),
                None => Ok(()),
            },
        )
    }

    /// Opens the readable part of the store without changing the disk. The engine rejects writes.
    pub(crate) fn inspect(disk: D) -> Result<Self, LsmError> {
        let safeguards = Safeguards {
            watermark: None,
            may_upgrade: false,
            entropy: 0,
        };
        let found = Contents::read(&disk, safeguards)?;
        Ok(Self {
            memtables: Memtables::new(found.memtable),
            tables: Tables::new(found.tables, found.next_table),
            stopped: true,
            ..empty(disk, LsmSettings::SMALL, Wal::unused())
        })
    }
}

/// A callback that receives the corruption found, before recovery writes anything.
type CorruptionHandler<'a, D> = dyn FnMut(&[Corruption], &mut D) -> Result<(), LsmError> + 'a;

fn open<D: Disk>(
    mut disk: D,
    settings: LsmSettings,
    safeguards: Safeguards,
    on_corruption: &mut CorruptionHandler<'_, D>,
) -> Result<Lsm<D>, LsmError> {
    settings.check()?;
    let mut found = Contents::read(&disk, safeguards)?;
    found.defer_leftover_tables(&disk, &settings)?;
    let damaged = &found.recovery.damaged;
    // The loss is recorded before any file changes. The steps below remove its traces, and a crash
    // could otherwise leave a store that looks intact.
    if !damaged.is_empty() {
        on_corruption(damaged, &mut disk)?;
    }
    if found.is_new {
        for name in disk.list()?.iter().filter(|name| is_segment(name)) {
            // It is empty, or the store would not count as new.
            disk.delete(name)?;
        }
    }
    // A marked file is renamed instead of deleted when it becomes obsolete.
    for corruption in damaged {
        quarantine::mark(&mut disk, &corruption.file)?;
    }
    found.set_aside_unlisted_data(&mut disk)?;
    // Deleting obsolete files now makes room for the flush. If the log has no live segment, they
    // stay until a new one exists, because a disk without any segment looks as if it had lost its
    // log.
    if !found.logs.is_empty() {
        found.delete_obsolete_files(&mut disk, &found.manifest)?;
    }
    let log_format = match safeguards.may_upgrade {
        true => LogFormat {
            id: Some(safeguards.entropy),
            ..WAL
        },
        false => found.manifest.log_format,
    };
    let mut log = Log::deferred(log_format, found.next_log(), 0);
    if found.is_new {
        // After a crash, a manifest without any segment would look as if the log had been lost.
        log.create_file(&mut disk)?;
    }
    // On a full disk, the engine can continue the old log instead of flushing it. That requires a
    // manifest, and a log that the next start can replay without finding the same corruption again.
    let may_keep_log = damaged.is_empty() && !found.is_new;
    let has_space = has_space_for(
        disk.available_bytes(),
        flush_bytes(&found.memtable),
        &settings,
    );
    let flushed = if may_keep_log && !has_space {
        Err(DiskError::Full.into())
    } else {
        found.flush(&mut disk, log_format, &settings)
    };
    let leftovers = Leftovers::new(&found.deferred);
    let mut replayed = None;
    let engine = match flushed {
        Ok((manifest, tables)) => {
            // A crash must not leave the disk without a segment, which would look like a loss.
            ignore_full(log.create_file(&mut disk))?;
            found.delete_obsolete_files(&mut disk, &manifest)?;
            // After corruption, the saved counts would include records that are gone.
            replayed = damaged.is_empty().then_some((found.tables, found.memtable));
            Lsm {
                tables: Tables::new(tables, manifest.next_table),
                recovery: found.recovery,
                ..empty(disk, settings, Wal::new(log_format, log))
            }
        }
        Err(LsmError::Disk(DiskError::Full)) if may_keep_log => found.keep_log(disk, settings)?,
        Err(error) => return Err(error),
    };
    let mut engine = Lsm {
        leftovers,
        ..engine
    };
    // On a full disk, the first write creates the file. Until then, the node can serve reads.
    ignore_full(engine.wal.create_file(&mut engine.disk))?;
    *engine.keys.get_mut() = KeyIndex::open(&mut engine.disk, engine.tables.live());
    if let Some((tables, memtable)) = replayed
        && let Some(counts) = Counts::restore(
            &mut engine.disk,
            &tables,
            &memtable,
            engine.tables.live(),
            &settings,
        )
    {
        engine.counts = counts;
    }
    Ok(engine)
}

/// What recovery finds on a disk.
struct Contents {
    /// Whether the disk has no store yet, so that `manifest` is made up.
    is_new: bool,
    manifest: Manifest,
    tables: Vec<Arc<Table>>,
    /// A number that no table file has.
    next_table: u64,
    /// The live segments that exist.
    logs: Vec<u64>,
    /// The length of the last of them without its torn tail.
    last_log_bytes: u64,
    /// The writes in the log.
    memtable: Memtable,
    /// The unlisted tables that the running engine will check.
    deferred: Vec<u64>,
    recovery: Recovery,
}

impl Contents {
    fn read(disk: &impl Disk, safeguards: Safeguards) -> Result<Self, LsmError> {
        let mut names = disk.list()?;
        let is_new = !names.iter().any(|name| name == MANIFEST);
        if is_new {
            // A crash may have come between the creation of the first segment and the manifest.
            let first = [WAL, WAL_V1].map(|format| format.file_name(1));
            names.retain(|name| !first.contains(name) || disk.length(name) != Ok(0));
        }
        let manifest = read_manifest(disk, &names)?;
        let mut recovery = Recovery::default();
        let highest = names.iter().filter_map(|name| sstable::number_of(name));
        // An unfinished job may have left a table with a number that the manifest has not counted.
        let next_table = highest.max().map_or(0, |highest| highest + 1);
        let mut found = Self {
            is_new,
            tables: open_tables(disk, &manifest, safeguards.may_upgrade, &mut recovery)?,
            next_table: next_table.max(manifest.next_table),
            logs: live_segments(&names, &manifest, &mut recovery),
            last_log_bytes: 0,
            memtable: Memtable::default(),
            deferred: Vec::new(),
            manifest,
            recovery,
        };
        found.check_last_segment(&names, safeguards.watermark);
        found.replay(disk, safeguards.watermark)?;
        Ok(found)
    }

    /// Leaves the unlisted tables to the running engine, if the store is large and intact and can
    /// spare their space.
    fn defer_leftover_tables(
        &mut self,
        disk: &impl Disk,
        settings: &LsmSettings,
    ) -> Result<(), DiskError> {
        let bytes = self.tables.iter().map(|table| table.bytes()).sum();
        if bytes > SMALL_STORE_BYTES
            && self.recovery.damaged.is_empty()
            && has_space_for(disk.available_bytes(), bytes, settings)
        {
            let names = self.unlisted_files(disk, &self.manifest)?;
            self.deferred = names
                .iter()
                .filter_map(|name| sstable::number_of(name))
                .collect();
        }
        Ok(())
    }

    /// Deletes the segments and tables that are not live. Leftovers of an interrupted job may occupy
    /// space that recovery needs.
    fn delete_obsolete_files(
        &self,
        disk: &mut impl Disk,
        manifest: &Manifest,
    ) -> Result<(), LsmError> {
        for name in self.unlisted_files(disk, manifest)? {
            quarantine::discard(disk, &name)?;
        }
        Ok(())
    }

    /// Returns the segments and tables that `manifest` does not list, except the deferred ones.
    fn unlisted_files(
        &self,
        disk: &impl Disk,
        manifest: &Manifest,
    ) -> Result<Vec<String>, DiskError> {
        let is_kept = |table| manifest.has_table(table) || self.deferred.contains(&table);
        let mut names = disk.list()?;
        names.retain(|name| {
            let number = manifest.log_format.number_of(name);
            let log = is_segment(name) && number.is_none_or(|log| log < manifest.first_log);
            log || sstable::number_of(name).is_some_and(|table| !is_kept(table))
        });
        Ok(names)
    }

    /// Sets aside the files that the manifest does not list, unless the live ones supersede them.
    fn set_aside_unlisted_data(&self, disk: &mut impl Disk) -> Result<(), LsmError> {
        let live = LiveStore {
            disk: &*disk,
            memtable: &self.memtable,
            tables: &self.tables,
        };
        let mut names = self.unlisted_files(disk, &self.manifest)?;
        names.retain(|name| !live.supersedes(name));
        let set_aside = |name: &String| quarantine::set_aside(disk, name);
        Ok(names.iter().try_for_each(set_aside)?)
    }

    /// Returns the number that follows the live segments.
    fn next_log(&self) -> u64 {
        let last = self.logs.last();
        last.map_or(self.manifest.first_log, |last| last + 1)
    }

    /// Reports corruption if segments are missing from the end of the log.
    fn check_last_segment(&mut self, names: &[String], watermark: Option<LogPosition>) {
        let next_log = self.next_log();
        let is_complete = match watermark {
            // Nothing was synced in this segment, so its file need not have been created.
            Some(LogPosition { segment, offset: 0 }) => segment <= next_log,
            Some(LogPosition { segment, .. }) => segment < next_log,
            None => self.is_new || names.iter().any(|name| is_segment(name)),
        };
        if !is_complete {
            let file = self.manifest.log_format.file_name(next_log);
            let missing = whole_ring_corruption(file, 0, Part::Record);
            self.recovery.damaged.push(missing);
        }
    }

    fn replay(&mut self, disk: &impl Disk, watermark: Option<LogPosition>) -> Result<(), LsmError> {
        let format = self.manifest.log_format;
        let read = |log: Option<&u64>| log.map(|&log| Segment::read(disk, format, log)).transpose();
        let recovery = &mut self.recovery;
        let mut next = read(self.logs.first())?;
        for (index, &number) in self.logs.iter().enumerate() {
            // Each segment is read one step ahead, because its first record says how much of the
            // previous one was synced.
            let Some(segment) = next else { break };
            next = read(self.logs.get(index + 1))?;
            // The segment comes from another copy of the directory, and its writes from another
            // history.
            if segment.is_foreign() {
                let foreign = Corruption::foreign_file(segment.file());
                recovery.damaged.push(foreign);
                continue;
            }
            let synced = synced_length(&segment, next.as_ref());
            let watermark = watermark.filter(|watermark| watermark.segment == number);
            let scan = segment.scan(synced.max(watermark.unwrap_or_default().offset));
            let corruption = |offset| whole_ring_corruption(segment.file(), offset, Part::Record);
            recovery
                .damaged
                .extend(scan.corrupt.into_iter().map(corruption));
            recovery.torn = scan.torn.map(|offset| TornTail {
                file: segment.file(),
                offset,
            });
            self.last_log_bytes = scan.torn.unwrap_or(segment.len());
            for record in segment.payloads(scan.records).map(decode_write) {
                match record {
                    Ok((key, entry)) => drop(self.memtable.insert(&key, entry)),
                    // The record's key is unknown, so any range may have lost a write.
                    Err(Malformed) => recovery.damaged.push(corruption(0)),
                }
                recovery.replayed += 1;
            }
        }
        Ok(())
    }

    /// Flushes the replayed writes, and commits a manifest in which the log is empty. Only then may
    /// a segment be created, or the torn one would appear to have been fully synced.
    fn flush(
        &self,
        disk: &mut impl Disk,
        log_format: LogFormat,
        settings: &LsmSettings,
    ) -> Result<(Manifest, Vec<Arc<Table>>), LsmError> {
        let mut tables = self.tables.clone();
        let mut next_table = self.next_table;
        if self.memtable.len() > 0 {
            let job = Job::flush(disk, next_table, &self.memtable, settings)?;
            let mut job = job.with_digest(log_format.id.is_some());
            job.step(disk, Some(&self.memtable), None, u64::MAX)?;
            tables.push(job.finish(disk)?.table);
            next_table += 1;
        }
        let manifest = Manifest {
            log_format,
            first_log: self.next_log(),
            next_table,
            tables: Listed::all(&tables),
        };
        manifest.write(disk)?;
        Ok((manifest, tables))
    }

    /// Builds an engine that continues the log, which takes no space. The last segment may be torn,
    /// so a new one follows it and records where its valid part ends.
    fn keep_log<D: Disk>(self, mut disk: D, settings: LsmSettings) -> Result<Lsm<D>, LsmError> {
        self.delete_obsolete_files(&mut disk, &self.manifest)?;
        let format = self.manifest.log_format;
        let mut logged = 0;
        for name in self.logs.iter().map(|&log| format.file_name(log)) {
            // Reads will return the replayed writes, although a killed process may not have synced.
            disk.sync(&name)?;
            logged += disk.length(&name)?;
        }
        let log = Log::deferred(format, self.next_log(), self.last_log_bytes);
        let first_log = self.manifest.first_log;
        let end = LogPosition {
            segment: self.logs.last().copied().unwrap_or(first_log),
            offset: self.last_log_bytes,
        };
        Ok(Lsm {
            memtables: Memtables::new(self.memtable),
            tables: Tables::new(self.tables, self.next_table),
            recovery: self.recovery,
            ..empty(
                disk,
                settings,
                Wal::resume(format, log, first_log, logged, end),
            )
        })
    }
}

/// Builds an engine without any data that appends to `wal`.
pub(super) fn empty<D>(disk: D, settings: LsmSettings, wal: Wal) -> Lsm<D> {
    Lsm {
        disk,
        settings,
        wal,
        memtables: Memtables::default(),
        tables: Tables::default(),
        keys: Locked::default(),
        counts: Counts::default(),
        jobs: Jobs::default(),
        garbage: Garbage::default(),
        leftovers: Leftovers::default(),
        reclaim: Reclaim::default(),
        space: Space::UNLIMITED,
        stopped: false,
        recovery: Recovery::default(),
        encoded: Vec::new(),
    }
}

/// Returns whether `name` is the manifest, a log segment or a table.
pub(crate) fn is_engine_file(name: &str) -> bool {
    name == MANIFEST || is_segment(name) || sstable::number_of(name).is_some()
}

fn is_segment(name: &str) -> bool {
    WAL.number_of(name).or(WAL_V1.number_of(name)).is_some()
}

fn read_manifest(disk: &impl Disk, names: &[String]) -> Result<Manifest, LsmError> {
    if names.iter().any(|name| name == MANIFEST) {
        return Manifest::read(disk);
    }
    // The manifest was lost. Starting as a new store would treat every table as obsolete.
    if names.iter().any(|name| is_engine_file(name)) {
        return Err(corruption().into());
    }
    Ok(Manifest {
        log_format: WAL_V1,
        first_log: 1,
        next_table: 1,
        tables: Vec::new(),
    })
}

fn open_tables(
    disk: &impl Disk,
    manifest: &Manifest,
    may_upgrade: bool,
    recovery: &mut Recovery,
) -> Result<Vec<Arc<Table>>, LsmError> {
    let mut tables = Vec::new();
    for &Listed { number, id } in &manifest.tables {
        let identified = match Table::open_strictly(disk, number) {
            // A table without a recorded ID gets one now, for the manifest that this start writes.
            Ok(table) if id.is_some() || may_upgrade => {
                table.identify(disk, id).map_err(Into::into)
            }
            opened => opened,
        };
        match identified {
            Ok(table) => tables.push(Arc::new(table)),
            Err(LsmError::Damaged(corruption)) => recovery.damaged.push(corruption),
            Err(LsmError::Disk(DiskError::Missing { name })) => {
                recovery
                    .damaged
                    .push(whole_ring_corruption(name, 0, Part::Footer));
            }
            // The table may be intact and only unreadable for now, so the start fails and drops
            // nothing.
            Err(error) => return Err(error),
        }
    }
    Ok(tables)
}

/// Returns the numbers of the live segments, and reports gaps among them as corruption.
fn live_segments(names: &[String], manifest: &Manifest, recovery: &mut Recovery) -> Vec<u64> {
    let format = manifest.log_format;
    let numbers = names.iter().filter_map(|name| format.number_of(name));
    let logs: SortedSet<u64> = numbers.filter(|&log| log >= manifest.first_log).collect();
    for log in manifest.first_log..logs.last().copied().unwrap_or(0) {
        if !logs.contains(&log) {
            let missing = whole_ring_corruption(format.file_name(log), 0, Part::Record);
            recovery.damaged.push(missing);
        }
    }
    logs.into_iter().collect()
}

/// Returns how much of `segment` is known to have been synced. Its successor `may_follow_torn` data
/// if a recovery on a full disk may have continued the log.
pub(super) fn synced_length(segment: &Segment, next: Option<&Segment>) -> u64 {
    let next = next.filter(|next| !next.is_foreign());
    let recorded = next.and_then(Segment::previous);
    recorded.unwrap_or_else(|| segment.synced())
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
