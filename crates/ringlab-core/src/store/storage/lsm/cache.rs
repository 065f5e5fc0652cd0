//! A size-limited block cache with second-chance eviction.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use crate::codec::Malformed;
use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::storage::disk::Disk;

use super::error::LsmError;
use super::sstable::{EntryOffsets, Table};

/// Cached blocks, by table number and block index.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache {
    tables: SortedMap<u64, Vec<Option<CachedBlock>>>,
    /// The eviction queue of `(table, block index)`, oldest first.
    queue: VecDeque<(u64, usize)>,
    bytes: u64,
}

#[derive(Debug)]
pub(super) struct CachedBlock {
    bytes: Arc<[u8]>,
    /// Built by the first direct get, so that a block which is read only once pays nothing for it. At four
    /// bytes for each entry, it does not count towards the cache's size.
    offsets: OnceLock<EntryOffsets>,
    /// Atomic, because direct gets share the cache.
    is_referenced: AtomicBool,
}

impl CachedBlock {
    /// Returns the encoded record of `key`, if this block has it.
    pub(super) fn find(&self, key: &Key) -> Result<Option<&[u8]>, Malformed> {
        let offsets = self.offsets.get_or_init(|| EntryOffsets::of(&self.bytes));
        let value = offsets.find(&self.bytes, key.token(), key.bytes())?;
        Ok(value.map(|value| &self.bytes[value]))
    }
}

impl Clone for CachedBlock {
    fn clone(&self) -> Self {
        Self {
            bytes: self.bytes.clone(),
            offsets: OnceLock::new(),
            is_referenced: self.is_referenced.load(Ordering::Relaxed).into(),
        }
    }
}

impl Cache {
    /// Returns a block of `table` if it is cached.
    pub(super) fn get(&self, table: &Table, index: usize) -> Option<&CachedBlock> {
        let cached = self.tables.get(&table.number())?[index].as_ref()?;
        // A needless store would take the cache line away from the other readers.
        if !cached.is_referenced.load(Ordering::Relaxed) {
            cached.is_referenced.store(true, Ordering::Relaxed);
        }
        Some(cached)
    }

    /// Returns a block of `table`, reading and caching it on a miss.
    pub(super) fn block(
        &mut self,
        disk: &impl Disk,
        table: &Table,
        index: usize,
        bytes_max: u64,
    ) -> Result<Arc<[u8]>, LsmError> {
        if let Some(cached) = self.get(table, index) {
            return Ok(cached.bytes.clone());
        }
        let block = table.read_block(disk, index)?;
        self.insert(table, index, block.clone(), bytes_max);
        Ok(block)
    }

    /// Evicts all blocks of `table`.
    pub(super) fn evict_table(&mut self, table: u64) {
        let blocks = self.tables.remove(&table).unwrap_or_default();
        let bytes = blocks
            .iter()
            .flatten()
            .map(|cached| cached.bytes.len() as u64);
        self.bytes -= bytes.sum::<u64>();
        self.queue.retain(|slot| slot.0 != table);
    }

    /// Evicts blocks until the cache holds at most `bytes_max` bytes.
    pub(super) fn shrink(&mut self, bytes_max: u64) {
        while self.bytes > bytes_max
            && let Some((table, index)) = self.queue.pop_front()
        {
            let slot = self.tables.get_mut(&table).map(|blocks| &mut blocks[index]);
            let Some(slot) = slot else { continue };
            match slot {
                Some(cached) if cached.is_referenced.load(Ordering::Relaxed) => {
                    cached.is_referenced = false.into();
                    self.queue.push_back((table, index));
                }
                slot => {
                    let freed = slot.take().map_or(0, |cached| cached.bytes.len() as u64);
                    self.bytes -= freed;
                }
            }
        }
    }

    /// Caches a block of `table`, and evicts others to stay within `bytes_max`.
    pub(super) fn insert(&mut self, table: &Table, index: usize, block: Arc<[u8]>, bytes_max: u64) {
        let blocks = self.tables.entry(table.number()).or_default();
        if blocks.is_empty() {
            blocks.resize_with(table.blocks(), || None);
        }
        // Two direct gets may have read the block at the same time.
        if blocks[index].is_some() {
            return;
        }
        self.bytes += block.len() as u64;
        self.queue.push_back((table.number(), index));
        blocks[index] = Some(CachedBlock {
            bytes: block,
            offsets: OnceLock::new(),
            is_referenced: false.into(),
        });
        self.shrink(bytes_max);
    }
}
