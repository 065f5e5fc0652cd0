//! An in-memory disk with seeded faults: torn writes, corruption, I/O errors and power loss.

use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::fmt;
use std::ops::Range;
use std::time::Duration;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::internal::storage::Task;
use ringlab_core::store::storage::disk::{Disk, DiskError, Operation};

use self::contents::Contents;
use super::DiskOptions;
use crate::world::random::SimRng;

mod contents;

/// Suffixes of files whose readers tolerate a torn tail. All other files are synced once and
/// verified as a whole.
const LOG_SUFFIXES: [&str; 3] = [".log", ".wal", ".journal"];
/// The suffix of table files, whose unreadable parts a node resyncs from other replicas.
const TABLE_SUFFIX: &str = ".table";
/// The file that names a disk's owner. Scenario output predates it, and leaves out it and its reads.
pub(crate) const IDENTITY_FILE: &str = "identity";
/// The unit of atomic writes.
const SECTOR_BYTES: usize = 512;
/// The denominator of all fault probabilities.
pub const MILLION: u32 = 1_000_000;

/// The faults of a disk. Probabilities are in parts per million.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskFaults {
    /// Probability that a crash zeroes an unsynced sector, even if later sectors survive.
    pub lost_sector: u32,
    /// Probability that an append has one bit flipped. In a table, half of these flips also make
    /// the byte permanently unreadable.
    pub flipped_bit: u32,
    /// Probability that an append lands elsewhere in the file, leaving zeros in its place.
    pub misdirected: u32,
    /// Probability that a read fails.
    pub read_error: u32,
    /// Probability that an append fails after a partial write.
    pub write_error: u32,
    /// Probability that a sync fails.
    pub sync_error: u32,
    /// Probability that a sync reports success without persisting anything.
    pub lying_sync: u32,
    /// Probability that an append or sync is slowed by [`slow_times`](Self::slow_times).
    pub slow: u32,
    /// The latency multiplier of a slow operation.
    pub slow_times: u32,
    /// The limit on the total size of all files.
    pub capacity_bytes: u64,
}

impl DiskFaults {
    /// A healthy disk. A crash still loses half of its unsynced sectors.
    pub const NONE: Self = Self {
        lost_sector: MILLION / 2,
        flipped_bit: 0,
        misdirected: 0,
        read_error: 0,
        write_error: 0,
        sync_error: 0,
        lying_sync: 0,
        slow: 0,
        slow_times: 1,
        capacity_bytes: u64::MAX,
    };
}

/// Counts of the faults that have occurred on a disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskFaultCounts {
    /// Sectors lost at a crash.
    pub lost_sectors: u64,
    /// Bits flipped.
    pub flipped_bits: u64,
    /// Appends misdirected.
    pub misdirected: u64,
    /// Failed reads, appends and syncs.
    pub errors: u64,
    /// Syncs that reported success without persisting anything.
    pub lying_syncs: u64,
    /// Durability violations: files in which a crash lost data reported as synced, or left such
    /// data corrupt in a way that is indistinguishable from a torn tail.
    pub broken_promises: u64,
    /// Slow appends and syncs.
    pub slow: u64,
    /// Appends rejected because the disk was full.
    pub full: u64,
}

/// What a log cleaner or a careless operator does to a node's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogLoss {
    /// The suffix of the affected files.
    pub suffix: &'static str,
    /// How much of each file is left, or `None` if it is deleted.
    pub kept_quarters: Option<u32>,
}

impl fmt::Display for LogLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kept_quarters {
            Some(quarters) => write!(f, "keep {quarters}/4 of *{}", self.suffix),
            None => write!(f, "delete *{}", self.suffix),
        }
    }
}

/// An in-memory [`Disk`] that injects the configured [`DiskFaults`].
#[derive(Clone, Debug)]
pub struct SimulatedDisk {
    files: SortedMap<String, File>,
    options: DiskOptions,
    faults: DiskFaults,
    /// In a `RefCell` because reads take `&self` and also draw random numbers.
    rng: RefCell<SimRng>,
    counts: RefCell<DiskFaultCounts>,
    busy: Duration,
    reads: Cell<u64>,
    /// The number of bytes appended to any file, including files that were later deleted.
    written: u64,
    /// The number of mutating operations left before a scheduled power cut.
    power: Option<u64>,
    /// The file of the running background sync, and its length when that sync started.
    syncing: Option<(String, usize)>,
    /// Whether the disk simulates a background thread for flushes and compactions.
    takes_tasks: bool,
    /// Pending flush or compaction work. There is no real thread, so `finish_task` runs it.
    task: Option<Box<Task>>,
    read_outage: Option<ReadOutage>,
}

/// Reads that fail for a time, although every byte is intact.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadOutage {
    /// No file can be opened or read.
    AllFiles,
    /// No table can, as when another user owns them.
    Tables,
    /// The first block of each table fails.
    Sectors,
}

#[derive(Clone, Debug, Default)]
struct File {
    bytes: Contents,
    /// The offset up to which zeros follow the bytes. A crash makes them part of the file.
    preallocated: usize,
    /// The length of the prefix that survives a crash.
    synced: usize,
    /// The length of the prefix that was reported as synced.
    reported_synced: usize,
    /// The value of `reported_synced` at the last intact append. Log records carry the synced
    /// length, so recovery can detect corruption below this offset.
    attested: usize,
    /// Corruption that recovery might mistake for a torn tail.
    corruption: Vec<Corruption>,
    /// Offsets at which reads fail.
    unreadable: Vec<usize>,
}

/// A region corrupted by a bit flip or a misdirected append.
#[derive(Clone, Copy, Debug)]
struct Corruption {
    at: usize,
    /// The end offset of the first intact append made after this region was reported as synced. If
    /// that append survives a crash, it proves that the region is not a torn tail.
    witness_end: Option<usize>,
}

impl SimulatedDisk {
    /// Creates an empty disk.
    #[must_use]
    pub fn new(options: DiskOptions, faults: DiskFaults, seed: u64) -> Self {
        Self {
            files: SortedMap::new(),
            options,
            faults,
            rng: RefCell::new(SimRng::new(seed)),
            counts: RefCell::default(),
            busy: Duration::ZERO,
            reads: Cell::new(0),
            written: 0,
            power: None,
            syncing: None,
            takes_tasks: false,
            task: None,
            read_outage: None,
        }
    }

    /// Returns a disk with the same files and an independent fault sequence. The two share
    /// their bytes.
    #[must_use]
    pub fn copy(&self, seed: u64) -> Self {
        Self {
            files: self.files.clone(),
            ..Self::new(self.options, self.faults, seed)
        }
    }

    /// Enables simulated background flushes and compactions. See [`Disk::start_task`].
    pub(crate) const fn take_tasks(&mut self) {
        self.takes_tasks = true;
    }

    /// Returns whether a background flush or compaction is running.
    pub const fn has_task(&self) -> bool {
        self.task.is_some()
    }

    pub(crate) const fn set_read_outage(&mut self, outage: Option<ReadOutage>) {
        self.read_outage = outage;
    }

    /// Deletes all files and restores the power.
    pub fn wipe(&mut self) {
        self.files.clear();
        self.power = None;
    }

    /// Replaces all files with what a crash would leave of those of `copy`.
    pub(crate) fn restore_files(&mut self, copy: &Self) {
        self.files.clone_from(&copy.files);
        self.crash();
    }

    /// Persists all that was written, as the operating system does after a process has stopped, and
    /// then applies `loss`.
    pub(crate) fn lose_log(&mut self, loss: LogLoss) {
        self.files.retain(|name, file| {
            if name.ends_with(loss.suffix) {
                let Some(quarters) = loss.kept_quarters else {
                    return false;
                };
                let length = file.bytes.len() * quarters as usize / 4;
                file.bytes.truncate(length);
                file.preallocated = 0;
            }
            (file.synced, file.reported_synced) = (file.bytes.len(), file.bytes.len());
            true
        });
    }

    /// Damages the first block of each table for good, so that it cannot be read or else fails its
    /// checksum. Returns the number of tables.
    pub fn damage_tables(&mut self, is_unreadable: bool) -> usize {
        let mut tables = 0;
        for (name, file) in self.files.iter_mut() {
            if name.ends_with(TABLE_SUFFIX) {
                file.flip_bit(0);
                file.unreadable.extend(is_unreadable.then_some(0));
                self.counts.get_mut().flipped_bits += 1;
                tables += 1;
            }
        }
        tables
    }

    /// Flips a bit in the first block of the table with the highest number, if there is one.
    pub fn damage_newest_table(&mut self) {
        let files = self.files.iter_mut();
        let mut tables =
            files.filter(|(name, file)| name.ends_with(TABLE_SUFFIX) && file.bytes.len() > 0);
        if let Some((_, file)) = tables.next_back() {
            file.flip_bit(0);
            self.counts.get_mut().flipped_bits += 1;
        }
    }

    /// Flips a bit in this byte of each key file and of the saved counts, or else deletes them.
    pub fn damage_derived_files(&mut self, byte: Option<u32>) {
        self.files.retain(|name, file| {
            let is_derived = name.ends_with(".keys") || name == "counts";
            let at = byte.and_then(|byte| (byte as usize).checked_rem(file.bytes.len()));
            if let Some(at) = at.filter(|_| is_derived) {
                file.flip_bit(at);
            }
            !is_derived || byte.is_some()
        });
    }

    /// Returns the total size of the files, with their preallocated space.
    pub(crate) fn used_bytes(&self) -> u64 {
        self.files
            .values()
            .map(|file| file.allocated() as u64)
            .sum()
    }

    /// Returns the total size of all appends so far.
    pub const fn written_bytes(&self) -> u64 {
        self.written
    }

    /// Samples the time needed to make `bytes` bytes durable.
    #[must_use]
    pub fn time_to_sync(&self, bytes: u64) -> Duration {
        let time = self.options.sync + self.options.transfer_time(bytes);
        let slow = self.roll(self.faults.slow);
        time * if slow { self.faults.slow_times } else { 1 }
    }

    /// Returns the current fault configuration.
    #[must_use]
    pub const fn faults(&self) -> DiskFaults {
        self.faults
    }

    /// Replaces the fault configuration.
    pub const fn set_faults(&mut self, faults: DiskFaults) {
        self.faults = faults;
    }

    /// Schedules a power cut after this many mutating operations. If the last one is an append, it
    /// is torn.
    pub const fn cut_power_after(&mut self, operations: u64) {
        self.power = Some(operations);
    }

    /// Restores the power and cancels any scheduled cut.
    pub const fn restore_power(&mut self) {
        self.power = None;
    }

    /// Returns whether the power is off.
    #[must_use]
    pub fn is_off(&self) -> bool {
        self.power == Some(0)
    }

    /// Discards a random part of each file's unsynced data, then restores the power.
    pub fn crash(&mut self) {
        (self.power, self.syncing, self.task) = (None, None, None);
        let rng = self.rng.get_mut();
        let counts = self.counts.get_mut();
        for (name, file) in self.files.iter_mut() {
            let is_log = LOG_SUFFIXES.iter().any(|end| name.ends_with(end));
            let unsynced = file.bytes.len() - file.synced;
            if unsynced == 0 {
                counts.broken_promises +=
                    u64::from(is_log && file.has_silent_corruption(file.synced));
                file.corruption.clear();
                continue;
            }
            let kept = up_to(rng, unsynced);
            let bytes = &mut file.bytes;
            bytes.truncate(file.synced + kept);
            let (mut at, mut intact_len) = (file.synced, bytes.len());
            while at < bytes.len() {
                let end = ((at / SECTOR_BYTES + 1) * SECTOR_BYTES).min(bytes.len());
                if roll(rng, self.faults.lost_sector) {
                    bytes.overwrite(at, &[0; SECTOR_BYTES][..end - at]);
                    counts.lost_sectors += 1;
                    intact_len = intact_len.min(at);
                }
                at = end;
            }
            let len = bytes.len();
            let is_broken = intact_len < file.reported_synced
                || is_log && file.has_silent_corruption(intact_len);
            counts.broken_promises += u64::from(is_broken);
            file.corruption.clear();
            (file.synced, file.reported_synced) = (len, len);
        }
        self.files.values_mut().for_each(File::keep_zeros);
    }

    /// Returns the time spent on appends and syncs since the last call.
    pub fn take_busy(&mut self) -> Duration {
        std::mem::take(&mut self.busy)
    }

    /// Iterates over the names and lengths of all files.
    pub fn files(&self) -> impl Iterator<Item = (&str, usize)> {
        let files = self.files.iter();
        files.map(|(name, file)| (name.as_str(), file.bytes.len()))
    }

    /// Returns the memory used, with each file divided among the disks that share it.
    pub(crate) fn memory_bytes(&self) -> usize {
        let share = |file: &File| size_of::<(String, File)>() + file.bytes.memory_bytes();
        size_of::<Self>() + self.files.values().map(share).sum::<usize>()
    }

    /// Returns the number of reads since the last call, except those of the identity file.
    pub fn take_reads(&mut self) -> u64 {
        self.reads.take()
    }

    /// Returns the counts of faults so far.
    #[must_use]
    pub fn fault_counts(&self) -> DiskFaultCounts {
        *self.counts.borrow()
    }

    fn roll(&self, ppm: u32) -> bool {
        roll(&mut self.rng.borrow_mut(), ppm)
    }

    fn maybe_fail(&self, name: &str, operation: Operation, ppm: u32) -> Result<(), DiskError> {
        if !self.roll(ppm) {
            return Ok(());
        }
        self.counts.borrow_mut().errors += 1;
        Err(failed(operation, name, "a fault of the simulated disk"))
    }

    /// Counts a mutating operation towards the power cut, or fails if the power is off.
    fn spend_power(&mut self, operation: Operation, name: &str) -> Result<(), DiskError> {
        if self.is_off() {
            return Err(failed(operation, name, "the power is off"));
        }
        self.power = self.power.map(|left| left - 1);
        Ok(())
    }

    /// Returns whether `bytes` more bytes fit after the end of a file.
    fn has_space_for(&self, name: &str, bytes: usize) -> bool {
        let zeros = |file: &File| file.allocated() - file.bytes.len();
        self.available_bytes().is_none_or(|available| {
            bytes.saturating_sub(self.files.get(name).map_or(0, zeros)) as u64 <= available
        })
    }

    fn spend_time(&mut self, base: Duration, bytes: u64) {
        let mut spent = base + self.options.transfer_time(bytes);
        if self.roll(self.faults.slow) {
            self.counts.get_mut().slow += 1;
            spent *= self.faults.slow_times;
        }
        self.busy += spent;
    }

    fn file(&self, name: &str) -> Result<&File, DiskError> {
        self.files.get(name).ok_or_else(|| missing(name))
    }

    /// Makes the first `length` bytes of a file durable.
    fn sync_prefix(&mut self, name: &str, length: usize) -> Result<(), DiskError> {
        self.spend_power(Operation::Sync, name)?;
        self.spend_time(self.options.sync, 0);
        self.maybe_fail(name, Operation::Sync, self.faults.sync_error)?;
        let lies = self.roll(self.faults.lying_sync);
        self.counts.get_mut().lying_syncs += u64::from(lies);
        let file = self.files.get_mut(name).ok_or_else(|| missing(name))?;
        let synced = length.min(file.bytes.len());
        file.reported_synced = synced;
        if !lies {
            file.synced = synced;
            let is_detectable =
                |corruption: &Corruption| corruption.witness_end.is_some_and(|end| end <= synced);
            file.corruption
                .retain(|corruption| !is_detectable(corruption));
        }
        Ok(())
    }

    /// Appends `bytes`, possibly flipping a bit or misdirecting the write. `is_complete` is `false`
    /// for a torn append.
    fn store(&mut self, name: &str, bytes: &[u8], is_complete: bool) -> Result<(), DiskError> {
        let mut bytes = Cow::Borrowed(bytes);
        let (rng, counts) = (self.rng.get_mut(), self.counts.get_mut());
        let mut bad_offset = None;
        let flips = !bytes.is_empty() && roll(rng, self.faults.flipped_bit);
        if flips {
            let at = up_to(rng, bytes.len() - 1);
            bytes.to_mut()[at] ^= 1 << up_to(rng, 7);
            counts.flipped_bits += 1;
            let is_bad_sector = name.ends_with(TABLE_SUFFIX) && up_to(rng, 1) == 0;
            bad_offset = is_bad_sector.then_some(at);
        }
        let file = self.files.get_mut(name).ok_or_else(|| missing(name))?;
        let unreadable = bad_offset.map(|at| file.bytes.len() + at);
        file.unreadable.extend(unreadable);
        let before = file.bytes.len();
        let is_misdirected = before > 0 && roll(rng, self.faults.misdirected);
        let offset = is_misdirected.then(|| up_to(rng, before - 1));
        let landed = offset.map(|offset| offset..(offset + bytes.len()).min(before));
        if let Some(landed) = &landed {
            file.bytes.overwrite(landed.start, &bytes[..landed.len()]);
            bytes.to_mut().fill(0);
            counts.misdirected += 1;
        }
        file.bytes.append(&bytes);
        if flips || is_misdirected {
            let intended = before..before + bytes.len();
            landed
                .into_iter()
                .for_each(|landed| file.mark_corrupt(landed));
            file.mark_corrupt(intended);
        } else if is_complete {
            file.attest();
        }
        Ok(())
    }
}

impl File {
    fn flip_bit(&mut self, at: usize) {
        let mut byte = [0];
        self.bytes.read(at as u64, &mut byte);
        self.bytes.overwrite(at, &[byte[0] ^ 1]);
    }

    /// Returns the space that the file takes.
    fn allocated(&self) -> usize {
        self.bytes.len().max(self.preallocated)
    }

    /// Makes the preallocated zeros part of the file.
    fn keep_zeros(&mut self) {
        let (length, end) = (self.bytes.len(), self.allocated());
        if length < end {
            self.bytes.append(&vec![0; end - length]);
            (self.synced, self.reported_synced) = (end, end);
        }
    }

    /// Records that a byte range is corrupt.
    fn mark_corrupt(&mut self, bytes: Range<usize>) {
        if bytes.end > self.attested {
            let at = bytes.start.max(self.attested);
            self.corruption.push(Corruption {
                at,
                witness_end: None,
            });
        }
    }

    /// Records an intact append, which attests to the length reported as synced before it.
    fn attest(&mut self) {
        self.attested = self.reported_synced;
        let end = self.bytes.len();
        for corruption in &mut self.corruption {
            if corruption.at < self.reported_synced && corruption.witness_end.is_none() {
                corruption.witness_end = Some(end);
            }
        }
    }

    /// Returns whether data reported as synced is corrupt and no append within the first
    /// `intact_len` bytes reveals it.
    fn has_silent_corruption(&self, intact_len: usize) -> bool {
        let is_silent = |corruption: &Corruption| {
            corruption.at < self.reported_synced
                && corruption.witness_end.is_none_or(|end| end > intact_len)
        };
        self.corruption.iter().any(is_silent)
    }
}

impl Disk for SimulatedDisk {
    fn create(&mut self, name: &str) -> Result<(), DiskError> {
        self.spend_power(Operation::Name, name)?;
        if self.files.contains_key(name) {
            return Err(DiskError::Exists { name: name.into() });
        }
        self.files.insert(name.into(), File::default());
        Ok(())
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.spend_power(Operation::Append, name)?;
        if !self.has_space_for(name, bytes.len()) {
            self.counts.get_mut().full += 1;
            return Err(DiskError::Full);
        }
        self.spend_time(self.options.write, bytes.len() as u64);
        self.written += bytes.len() as u64;
        let mut result = self.maybe_fail(name, Operation::Append, self.faults.write_error);
        if result.is_ok() && self.is_off() {
            result = Err(failed(Operation::Append, name, "the power went"));
        }
        let stored = match &result {
            Ok(()) => bytes.len(),
            Err(_) => up_to(self.rng.get_mut(), bytes.len()),
        };
        self.store(name, &bytes[..stored], result.is_ok())?;
        result
    }

    fn preallocate(&mut self, name: &str, end: u64) -> Result<(), DiskError> {
        let (end, file) = (end as usize, self.file(name)?);
        let (length, allocated) = (file.bytes.len(), file.allocated());
        if !self.has_space_for(name, end.saturating_sub(length)) {
            return Err(DiskError::Full);
        }
        self.written += end.saturating_sub(allocated) as u64;
        let file = self.files.get_mut(name).ok_or_else(|| missing(name))?;
        file.preallocated = allocated.max(end);
        Ok(())
    }

    fn sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.sync_prefix(name, usize::MAX)
    }

    fn start_sync(&mut self, name: &str) -> Result<(), DiskError> {
        assert!(self.syncing.is_none(), "a background sync is running");
        self.syncing = Some((name.into(), self.file(name)?.bytes.len()));
        Ok(())
    }

    fn finish_sync(&mut self) -> Result<(), DiskError> {
        let syncing = self.syncing.take();
        syncing.map_or(Ok(()), |(name, length)| self.sync_prefix(&name, length))
    }

    fn start_task(&mut self, task: Box<Task>) -> Result<(), Box<Task>> {
        if !self.takes_tasks {
            return Err(task);
        }
        self.task = Some(task);
        Ok(())
    }

    fn is_task_finished(&mut self) -> bool {
        self.roll(MILLION / 2)
    }

    fn finish_task(&mut self) -> Option<Box<Task>> {
        let mut task = self.task.take()?;
        task.run(self);
        Some(task)
    }

    fn read(&self, name: &str, offset: u64, bytes: &mut [u8]) -> Result<(), DiskError> {
        self.reads
            .set(self.reads.get() + u64::from(name != IDENTITY_FILE));
        self.maybe_fail(name, Operation::Read, self.faults.read_error)?;
        let file = self.file(name)?;
        let is_out = self.read_outage.is_some_and(|outage| match outage {
            ReadOutage::AllFiles => true,
            ReadOutage::Tables => name.ends_with(TABLE_SUFFIX),
            ReadOutage::Sectors => name.ends_with(TABLE_SUFFIX) && offset == 0,
        });
        if is_out {
            return Err(failed(
                Operation::Read,
                name,
                "an outage of the simulated disk",
            ));
        }
        let read = offset as usize..offset as usize + bytes.len();
        if file.unreadable.iter().any(|at| read.contains(at)) {
            return Err(failed(Operation::Read, name, "a bad sector"));
        }
        let past_end = || DiskError::PastEnd { name: name.into() };
        file.bytes.read(offset, bytes).ok_or_else(past_end)
    }

    fn length(&self, name: &str) -> Result<u64, DiskError> {
        Ok(self.file(name)?.bytes.len() as u64)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.spend_power(Operation::Name, from)?;
        let file = self.files.remove(from).ok_or_else(|| missing(from))?;
        self.files.insert(to.into(), file);
        Ok(())
    }

    fn delete(&mut self, name: &str) -> Result<(), DiskError> {
        self.spend_power(Operation::Name, name)?;
        self.files
            .remove(name)
            .map(|_| ())
            .ok_or_else(|| missing(name))
    }

    fn list(&self) -> Result<Vec<String>, DiskError> {
        Ok(self.files.keys().cloned().collect())
    }

    fn available_bytes(&self) -> Option<u64> {
        let capacity = Some(self.faults.capacity_bytes).filter(|&bytes| bytes < u64::MAX)?;
        Some(capacity.saturating_sub(self.used_bytes()))
    }
}

fn roll(rng: &mut SimRng, ppm: u32) -> bool {
    ppm > 0 && rng.up_to(MILLION - 1) < ppm
}

fn up_to(rng: &mut SimRng, max: usize) -> usize {
    rng.up_to(u32::try_from(max).unwrap_or(u32::MAX)) as usize
}

fn missing(name: &str) -> DiskError {
    DiskError::Missing { name: name.into() }
}

/// Builds an I/O error. `reason` ends up in events, so rewording it changes history digests.
fn failed(operation: Operation, name: &str, reason: &str) -> DiskError {
    DiskError::Failed {
        operation,
        name: name.into(),
        reason: reason.into(),
    }
}

#[cfg(test)]
mod tests;
