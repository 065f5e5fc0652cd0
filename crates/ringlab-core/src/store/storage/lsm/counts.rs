//! Keeps the load and the dead bytes of a store current. A large store saves them, so that a restart
//! need not read every record.
//!
//! The file `counts` describes the tables alone, and is replaced whenever they change. It is derived
//! data: if it is missing, corrupt or describes other tables, startup counts the records.

use std::sync::Arc;

use crate::codec::{Malformed, Reader, write_varint};
use crate::keyspace::Load;
use crate::ring::hash::token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::checksum::{Address, seal, unseal};
use crate::store::storage::disk::{Disk, replace_file};
use crate::store::storage::load::{load_of, replaced};

use super::compaction::Job;
use super::dead_bytes::{Amount, DeadBytes, FROZEN};
use super::lookups::Flushed;
use super::memtable::{Entry, Memtable};
use super::neighbours::Probe;
use super::sstable::Table;
use super::{LsmError, LsmSettings, decode};

const FILE: &str = "counts";
/// Identifies version 1 of the format. It takes the place of the offset in the checksum.
const MAGIC: u64 = u64::from_le_bytes(*b"ringcnt1");
/// A store of at most this many memtables is counted at every start, which also verifies it.
const SMALL_STORE_MEMTABLES: u64 = 2;

/// The load of the records, where it is known, and their dead bytes.
#[derive(Clone, Debug, Default)]
pub(super) struct Counts {
    all: Option<Load>,
    /// Without the active memtable.
    before_memtable: Option<Load>,
    /// Without either memtable.
    flushed: Option<Load>,
    dead: DeadBytes,
}

/// The record that a write replaces, by where it is.
pub(super) enum Previous<'a> {
    Active(Entry),
    Frozen(&'a Entry),
    /// No memtable has the key, and this is what the tables have.
    Flushed(Option<Flushed>),
    Unreadable,
}

impl Counts {
    /// Returns the counts of a store without records.
    pub(super) fn empty() -> Self {
        Self::new(Load::default(), DeadBytes::default(), true)
    }

    /// Returns the counts of a store with this `load`, of which the memtable has some unless it
    /// `is_flushed`.
    pub(super) fn new(load: Load, dead: DeadBytes, is_flushed: bool) -> Self {
        Self {
            all: Some(load),
            before_memtable: None,
            flushed: is_flushed.then_some(load),
            dead,
        }
    }

    /// Reads the counts from the file, if that describes the tables that recovery `found`. It has since
    /// flushed the `replayed` writes, so there may be one more `live` table. O(replayed writes).
    pub(super) fn restore(
        disk: &mut impl Disk,
        found: &[Arc<Table>],
        replayed: &Memtable,
        live: &[Arc<Table>],
        settings: &LsmSettings,
    ) -> Option<Self> {
        let (mut load, mut dead) = match found {
            // A store without tables has no file. Its counts are known only if it is empty.
            [] if replayed.len() == 0 => Default::default(),
            [] => return None,
            _ => read(disk, found)?,
        };
        count_replayed(disk, found, replayed, &mut load, &mut dead).ok()?;
        let mut counts = Self::new(load, dead, true);
        if let Some(table) = live.get(found.len()) {
            counts.dead.add_flushed(table.number(), replayed.markers());
            counts.save(disk, live, settings);
        }
        Some(counts)
    }

    /// Returns the load of all records, if it is known.
    pub(super) const fn load(&self) -> Option<Load> {
        self.all
    }

    pub(super) const fn dead(&self) -> &DeadBytes {
        &self.dead
    }

    /// Makes the load unknown until the records are counted again.
    pub(super) const fn forget_load(&mut self) {
        self.all = None;
        self.before_memtable = None;
        self.flushed = None;
    }

    /// Counts the write of `record` to the active memtable.
    pub(super) fn count_write(&mut self, key: &Key, record: &Siblings, previous: &Previous<'_>) {
        let before = match previous {
            // Any older record was counted as dead when the key entered this memtable.
            Previous::Active(entry) => Some(&entry.record),
            Previous::Frozen(entry) => {
                self.dead.add_overwritten(FROZEN, key, entry.bytes);
                Some(&entry.record)
            }
            Previous::Flushed(Some(flushed)) => {
                self.dead.add_overwritten(flushed.table, key, flushed.bytes);
                Some(&flushed.record)
            }
            Previous::Flushed(None) => None,
            // The load becomes unknown. A wrong one would be saved, and outlast restarts.
            Previous::Unreadable => {
                self.all = None;
                return;
            }
        };
        let (before, after) = (load_of(key, None, before), load_of(key, None, Some(record)));
        self.all = self.all.map(|all| replaced(all, before, after));
    }

    pub(super) fn freeze(&mut self) {
        self.before_memtable = self.all;
        self.dead.freeze();
    }

    pub(super) fn thaw(&mut self) {
        self.dead.thaw();
    }

    /// Counts the `output` of a finished job, which has yet to replace the job's input in `tables`.
    pub(super) fn count_output(&mut self, job: &Job, output: &Table, tables: &[Arc<Table>]) {
        self.dead
            .count_output(output, job.writer.markers(), &job.from, tables);
        if !job.is_merge() {
            self.flushed = self.before_memtable;
        }
    }

    /// Writes the counts of the live `tables`, if they are known and the store is large.
    pub(super) fn save(&self, disk: &mut impl Disk, tables: &[Arc<Table>], settings: &LsmSettings) {
        let bytes: u64 = tables.iter().map(|table| table.bytes()).sum();
        let is_large = bytes > SMALL_STORE_MEMTABLES * settings.memtable_bytes;
        if !is_large {
            return;
        }
        let Some(load) = self.flushed else {
            return;
        };
        let mut out = Vec::new();
        write_varint(&mut out, load.keys);
        write_varint(&mut out, load.bytes);
        self.dead.encode(tables, &mut out);
        seal(address(tables), &mut out, 0);
        // Without the file, the next start only takes longer.
        let _ = replace_file(disk, FILE, &out);
    }
}

/// Binds the file's checksum to the tables that it describes.
fn address(tables: &[Arc<Table>]) -> Address {
    let fingerprints = tables.iter().map(|table| table.fingerprint());
    let bytes: Vec<u8> = fingerprints.flat_map(u64::to_le_bytes).collect();
    Address {
        file: token(&bytes).0,
        offset: MAGIC,
    }
}

fn read(disk: &impl Disk, tables: &[Arc<Table>]) -> Option<(Load, DeadBytes)> {
    let parse = |mut reader: Reader<'_>| -> Result<_, Malformed> {
        let load = Load {
            keys: reader.varint()?,
            bytes: reader.varint()?,
            requests: 0,
        };
        Ok((load, DeadBytes::decode(tables, &mut reader)?))
    };
    let bytes = disk.read_all(FILE).ok()?;
    parse(Reader::new(unseal(address(tables), &bytes)?)).ok()
}

/// Adds the `replayed` writes to the counts of `tables`.
fn count_replayed(
    disk: &impl Disk,
    tables: &[Arc<Table>],
    replayed: &Memtable,
    load: &mut Load,
    dead: &mut DeadBytes,
) -> Result<(), LsmError> {
    let mut probes: Vec<_> = tables.iter().map(|table| Probe::new(table)).collect();
    for (key, entry) in replayed.after(None) {
        let mut before = None;
        for (probe, table) in probes.iter_mut().zip(tables).rev() {
            let Some(found) = probe.find(disk, key.token(), key.bytes())? else {
                continue;
            };
            // A deletion marker has no bytes, and is dead already.
            if !found.bytes().is_empty() {
                before = Some(decode(key.token(), found.bytes())?);
                let bytes = key.bytes().len() + found.bytes().len();
                dead.add_flushed(table.number(), Amount::one(bytes as u64));
            }
            break;
        }
        let after = load_of(key, None, Some(&entry.record));
        *load = replaced(*load, load_of(key, None, before.as_ref()), after);
    }
    Ok(())
}
