//! The live tables, with the caches of what has been read from them.

use std::sync::Arc;

use crate::sorted::SortedSet;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::Wait;
use crate::store::storage::disk::Disk;

use super::cache::Cache;
use super::key_index::{KeyFile, Unusable};
use super::locked::Locked;
use super::lookups::{Flushed, RecentLookups};
use super::sstable::{self, BlockBuffer, BlockValue, Table};
use super::{LsmError, decode};

/// The tables that the manifest lists. Each read is given the block cache's limit, as `cache_bytes`.
#[derive(Clone)]
pub(super) struct Tables {
    /// Oldest first.
    live: Vec<Arc<Table>>,
    next_number: u64,
    /// Tables with a corrupt or unreadable block. Compaction skips them, since it would fail again.
    corrupt: SortedSet<u64>,
    cache: Locked<Cache>,
    lookups: Locked<RecentLookups>,
}

impl Default for Tables {
    fn default() -> Self {
        Self::new(Vec::new(), 1)
    }
}

impl Tables {
    pub(super) fn new(live: Vec<Arc<Table>>, next_number: u64) -> Self {
        Self {
            live,
            next_number,
            corrupt: SortedSet::new(),
            cache: Locked::default(),
            lookups: Locked::default(),
        }
    }

    /// Returns the tables, oldest first.
    pub(super) fn live(&self) -> &[Arc<Table>] {
        &self.live
    }

    pub(super) const fn len(&self) -> usize {
        self.live.len()
    }

    /// Returns the index of table `number` in [`Self::live`].
    pub(super) fn position(&self, number: u64) -> Option<usize> {
        self.live.iter().position(|table| table.number() == number)
    }

    /// Returns the live table whose file has this name.
    pub(super) fn in_file(&self, name: &str) -> Option<&Arc<Table>> {
        Some(&self.live[self.position(sstable::number_of(name)?)?])
    }

    /// Returns the total size of the live tables with these numbers.
    pub(super) fn bytes_of(&self, numbers: &[u64]) -> u64 {
        let tables = self.live.iter();
        let tables = tables.filter(|table| numbers.contains(&table.number()));
        tables.map(|table| table.bytes()).sum()
    }

    /// Returns the number that the next table will get.
    pub(super) const fn next_number(&self) -> u64 {
        self.next_number
    }

    pub(super) const fn allocate_number(&mut self) -> u64 {
        self.next_number += 1;
        self.next_number - 1
    }

    pub(super) fn is_intact(&self, table: &Table) -> bool {
        !self.corrupt.contains(&table.number())
    }

    pub(super) fn are_all_intact(&self) -> bool {
        self.corrupt.is_empty()
    }

    pub(super) fn mark_corrupt(&mut self, number: u64) {
        self.corrupt.insert(number);
    }

    /// Counts only the tables with these numbers as corrupt.
    pub(super) fn set_corrupt(&mut self, numbers: &[u64]) {
        self.corrupt = numbers.iter().copied().collect();
    }

    /// Returns the live tables with a job's `output` in place of its `inputs`.
    pub(super) fn with_output(&self, output: Arc<Table>, inputs: &[u64]) -> Vec<Arc<Table>> {
        let mut tables = self.live.clone();
        let is_input = |table: &Arc<Table>| inputs.contains(&table.number());
        // The output takes its inputs' place in the order of age, or it would hide newer records.
        // The output of a flush is the newest table.
        let index = tables.iter().position(is_input).unwrap_or(tables.len());
        tables.retain(|table| !is_input(table));
        if output.entries() > 0 {
            tables.insert(index, output);
        }
        tables
    }

    /// Switches to the tables of a new manifest, and returns the previous ones.
    pub(super) fn replace(&mut self, live: Vec<Arc<Table>>) -> Vec<Arc<Table>> {
        self.lookups = Locked::default();
        std::mem::replace(&mut self.live, live)
    }

    /// Drops what is kept for a table that is no longer live.
    pub(super) fn forget(&mut self, number: u64) {
        self.corrupt.remove(&number);
        self.cache.get_mut().evict_table(number);
    }

    pub(super) fn shrink_cache(&mut self, cache_bytes: u64) {
        self.cache.get_mut().shrink(cache_bytes);
    }

    pub(super) fn clear_caches(&mut self) {
        self.cache = Locked::default();
        self.lookups = Locked::default();
    }

    /// Returns the record of `key` in the tables, unless it has been deleted.
    pub(super) fn find(
        &self,
        disk: &impl Disk,
        key: &Key,
        cache_bytes: u64,
    ) -> Result<Option<Flushed>, LsmError> {
        if let Some(result) = self.lookups.read().get(key) {
            return Ok(result.clone());
        }
        let result = match self.find_entry(disk, key, cache_bytes)? {
            // An empty entry is a deletion marker. The search has stopped at it, so older records
            // stay hidden.
            Some((table, found)) if !found.bytes().is_empty() => Some(Flushed {
                table,
                bytes: found.bytes().len() as u64,
                record: decode(key.token(), found.bytes())?,
            }),
            _ => None,
        };
        if !self.live.is_empty() {
            let mut lookups = self.lookups.write();
            lookups.insert(key, result.as_ref(), cache_bytes);
        }
        Ok(result)
    }

    /// Returns the newest flushed entry of `key`, with the number of its table.
    fn find_entry(
        &self,
        disk: &impl Disk,
        key: &Key,
        cache_bytes: u64,
    ) -> Result<Option<(u64, BlockValue)>, LsmError> {
        for table in self.live.iter().rev() {
            let block = |index| {
                let mut cache = self.cache.write();
                cache.block(disk, table, index, cache_bytes)
            };
            if let Some(found) = table.find(key.token(), key.bytes(), block)? {
                return Ok(Some((table.number(), found)));
            }
        }
        Ok(None)
    }

    /// Returns the record of `key`, which is empty if there is none. Returns `None` if that would take a
    /// block that neither the engine nor the operating system has cached, or if the record is damaged.
    pub(super) fn find_cached(
        &self,
        disk: &impl Disk,
        key: &Key,
        cache_bytes: u64,
    ) -> Option<Siblings> {
        let record_of = |encoded: &[u8]| match encoded {
            // This is a deletion marker, which hides the records in older tables.
            [] => Some(Siblings::default()),
            _ => decode(key.token(), encoded).ok(),
        };
        for table in self.live.iter().rev() {
            for index in table.blocks_with(key.token()) {
                if let Some(block) = self.cache.read().get(&**table, index) {
                    if let Some(encoded) = block.find(key).ok()? {
                        return record_of(encoded);
                    }
                } else {
                    let mut buffer = BlockBuffer::new();
                    let block = table.try_read_block(disk, index, &mut buffer)?;
                    self.cache.write().offer(table, index, block, cache_bytes);
                    if let Some(encoded) = sstable::find_in(block, key.bytes()).ok()? {
                        return record_of(&block[encoded]);
                    }
                }
            }
        }
        Some(Siblings::default())
    }

    /// Returns a block of a key file, reading and caching it on a miss.
    pub(super) fn key_block(
        &self,
        disk: &impl Disk,
        file: &KeyFile,
        index: usize,
        wait: Wait,
        cache_bytes: u64,
    ) -> Result<Arc<[u8]>, Unusable> {
        if let Some(cached) = self.cache.read().get(file, index) {
            return Ok(cached.bytes());
        }
        let block = file.read_block(disk, index, wait)?;
        let mut cache = self.cache.write();
        cache.insert(file, index, block.clone(), cache_bytes);
        Ok(block)
    }
}
