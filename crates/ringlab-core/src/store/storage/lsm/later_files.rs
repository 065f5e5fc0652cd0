//! Finds the tables and logs that stay behind when a snapshot is unpacked over a later state of the store.
//!
//! The manifest is then the snapshot's. A snapshot of a running engine has unlisted files too, so a file
//! counts only if no single instant explains it.

use crate::store::storage::disk::Disk;
use crate::store::storage::disk::log::LogPosition;
use crate::store::storage::disk::log::segment::Segment;

use super::leftovers::LiveStore;
use super::manifest::Manifest;
use super::wal::decode_write;
use super::{LsmError, Memtable, Table, sstable};

/// Returns the files that were written after the instant of the manifest and its log. `watermark` is
/// how far that log had been committed. O(bytes of the log), unless a table is unlisted.
pub(crate) fn find_later_files(
    disk: &impl Disk,
    watermark: Option<LogPosition>,
) -> Result<Vec<String>, LsmError> {
    let manifest = Manifest::read(disk)?;
    let names = disk.list()?;
    let format = manifest.log_format;
    // An unfinished table has no footer, and does not open.
    let tables = names.iter().filter_map(|name| sstable::number_of(name));
    let tables =
        tables.filter(|&table| table >= manifest.next_table && Table::open(disk, table).is_ok());
    let tables = Vec::from_iter(tables.map(sstable::file_name));

    let mut later = Vec::new();
    let mut memtable = Memtable::default();
    let mut next = manifest.first_log;
    let mut previous_end = None;
    let logs = names.iter().filter_map(|name| format.number_of(name));
    for number in logs.filter(|&number| number >= manifest.first_log) {
        let segment = Segment::read(disk, format, number)?;
        // This segment was started after its predecessor had grown longer than it is here.
        let is_previous_cut = previous_end.is_some() && segment.previous() > previous_end;
        // A segment gets a watermark before its second commit. A snapshot of a disk that was not frozen
        // can lack that, so a table must have been completed as well.
        let is_beyond_watermark = !tables.is_empty()
            && segment.synced() > 0
            && watermark.is_some_and(|mark| number > mark.segment);
        if number != next || segment.is_foreign() || is_previous_cut || is_beyond_watermark {
            later.push(segment.file());
            continue;
        }
        let writes = segment.payloads(segment.scan(u64::MAX).records);
        for (key, entry) in writes.flat_map(decode_write) {
            memtable.insert(&key, entry);
        }
        next += 1;
        previous_end = Some(segment.records_end());
    }
    // One later log shows that the directory is mixed, and then no unlisted table can be explained.
    if !later.is_empty() || has_new_records(disk, &manifest, &memtable, &tables)? {
        later.extend(tables);
    }
    Ok(later)
}

/// A flush or a compaction that was about to be committed holds only records that the store has.
fn has_new_records(
    disk: &impl Disk,
    manifest: &Manifest,
    memtable: &Memtable,
    unlisted: &[String],
) -> Result<bool, LsmError> {
    if unlisted.is_empty() {
        return Ok(false);
    }
    let mut tables = Vec::new();
    for listed in &manifest.tables {
        tables.push(Table::open(disk, listed.number)?.into());
    }
    let live = LiveStore {
        disk,
        memtable,
        tables: &tables,
    };
    Ok(!unlisted.iter().all(|name| live.supersedes(name)))
}
