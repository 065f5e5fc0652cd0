//! Decides whether a table or log that the manifest does not list may be deleted.
//!
//! A crash leaves such files behind, but so does an operator who puts a file back. Their names do not
//! tell the two apart, so a file is deleted only if the live store supersedes all its records.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::Disk;
use crate::store::storage::disk::log::LogFormat;
use crate::store::storage::disk::log::segment::Segment;
use crate::store::storage::memory::keys_of;

use super::merge::{Merge, Source};
use super::recovery::decode_write;
use super::sstable::cursor::Cursor;
use super::sstable::reader::BlockReader;
use super::{LsmError, Memtable, Table, WAL, WAL_V1, sstable};

/// How much of a file is read at once to check that it is readable.
const CHUNK_BYTES: u64 = 1 << 20;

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
        let log = |format: LogFormat| Some(self.supersedes_log(format, format.number_of(name)?));
        let table = sstable::number_of(name).map(|number| self.supersedes_table(name, number));
        table.or_else(|| log(WAL)).or_else(|| log(WAL_V1)) == Some(Ok(true))
    }

    fn supersedes_table(&self, name: &str, number: u64) -> Result<bool, LsmError> {
        // The reader skips what it cannot read, like a torn tail.
        let length = self.disk.length(name)?;
        for offset in (0..length).step_by(CHUNK_BYTES as usize) {
            let mut chunk = vec![0; CHUNK_BYTES.min(length - offset) as usize];
            self.disk.read(name, offset, &mut chunk)?;
        }
        if length == 0 {
            return Ok(true);
        }
        let Ok(blocks) = BlockReader::open(self.disk, name, number) else {
            return Ok(false);
        };
        // A table of which nothing verifies may have been written under another number.
        let (mut has_intact, mut has_damage) = (false, false);
        let blocks = blocks.inspect(|block| {
            has_intact |= block.is_ok();
            has_damage |= block.is_err();
        });
        Ok(self.supersedes_all(blocks.flatten().flatten())? && (has_intact || !has_damage))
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
        let is_recognized = segment.intact_len() > 0 || segment.len() == 0;
        Ok(is_recognized && self.supersedes_all(records.into_iter())?)
    }

    /// Returns whether merging `records`, which are in ring order, would change nothing. A record that
    /// the store has a deletion marker for was removed on purpose.
    fn supersedes_all(
        &self,
        records: impl Iterator<Item = (Key, Siblings)>,
    ) -> Result<bool, LsmError> {
        let memory = self.memtable.range(keys_of(Token(0), Token(u64::MAX)));
        let tables = self.tables.iter().rev();
        let tables = tables.map(|table| Source::Table(Cursor::new(table.clone(), Token(0))));
        let sources = [Source::Memory(memory.peekable())]
            .into_iter()
            .chain(tables);
        let mut live = Merge::new(self.disk, sources.collect(), Token(0))?;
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

fn covers(live: &Siblings, record: &Siblings) -> bool {
    let mut joined = live.clone();
    joined.join(record);
    joined == *live
}
