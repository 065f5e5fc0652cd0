//! A size-limited block cache with second-chance eviction.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use crate::codec::Malformed;
use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::storage::disk::Disk;

use super::error::LsmError;
use super::key_index::KeyFile;
use super::sstable::{EntryOffsets, Table};

/// Sets the number of a key file apart from that of its table.
const KEY_FILE_BIT: u64 = 1 << 63;
/// While the cache is full, [`Cache::offer`] caches one block for every this many calls, and skips the rest.
const ADMITTED_ONE_IN: u64 = 16;

/// A file whose blocks can be cached.
pub(super) trait CachedFile {
    /// Returns a number that no other such file has.
    fn cache_number(&self) -> u64;
    fn block_count(&self) -> usize;
}

impl CachedFile for Table {
    fn cache_number(&self) -> u64 {
        self.number()
    }

    fn block_count(&self) -> usize {
        self.blocks()
    }
}

impl CachedFile for KeyFile {
    fn cache_number(&self) -> u64 {
        self.table() | KEY_FILE_BIT
    }

    fn block_count(&self) -> usize {
        self.blocks()
    }
}

/// Cached blocks of tables and key files, by file number and block index.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache {
    files: SortedMap<u64, Vec<Option<CachedBlock>>>,
    /// The eviction queue of `(file, block index)`, oldest first.
    queue: VecDeque<(u64, usize)>,
    bytes: u64,
    /// How many blocks have been offered while the cache was full.
    offers: u64,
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
    pub(super) fn bytes(&self) -> Arc<[u8]> {
        self.bytes.clone()
    }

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
    /// Returns a block of `file` if it is cached.
    pub(super) fn get(&self, file: &impl CachedFile, index: usize) -> Option<&CachedBlock> {
        let cached = self.files.get(&file.cache_number())?[index].as_ref()?;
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
            return Ok(cached.bytes());
        }
        let block = table.read_block(disk, index)?;
        self.insert(table, index, block.clone(), bytes_max);
        Ok(block)
    }

    /// Evicts all blocks of `table` and of its key file.
    pub(super) fn evict_table(&mut self, table: u64) {
        let files = [table, table | KEY_FILE_BIT];
        for file in files {
            let blocks = self.files.remove(&file).into_iter().flatten().flatten();
            self.bytes -= blocks.map(|cached| cached.bytes.len() as u64).sum::<u64>();
        }
        self.queue.retain(|(file, _)| !files.contains(file));
    }

    /// Evicts blocks until the cache holds at most `bytes_max` bytes.
    pub(super) fn shrink(&mut self, bytes_max: u64) {
        while self.bytes > bytes_max
            && let Some((file, index)) = self.queue.pop_front()
        {
            let slot = self.files.get_mut(&file).map(|blocks| &mut blocks[index]);
            let Some(slot) = slot else { continue };
            match slot {
                Some(cached) if cached.is_referenced.load(Ordering::Relaxed) => {
                    cached.is_referenced = false.into();
                    self.queue.push_back((file, index));
                }
                slot => {
                    let freed = slot.take().map_or(0, |cached| cached.bytes.len() as u64);
                    self.bytes -= freed;
                }
            }
        }
    }

    /// Caches a block of `table` if there is room. If the cache is full, only one call in [`ADMITTED_ONE_IN`]
    /// evicts other blocks to make room, and the remaining calls cache nothing.
    ///
    /// Where reads are spread over more blocks than fit, replacing one with another gains nothing, and costs
    /// about as much as the read. A block that is read often still gets in after a few reads.
    pub(super) fn offer(&mut self, table: &Table, index: usize, block: &[u8], bytes_max: u64) {
        let is_full = self.bytes + block.len() as u64 > bytes_max;
        self.offers += u64::from(is_full);
        if !is_full || self.offers.is_multiple_of(ADMITTED_ONE_IN) {
            self.insert(table, index, block.into(), bytes_max);
        }
    }

    /// Caches a block of `file`, and evicts others to stay within `bytes_max`.
    pub(super) fn insert(
        &mut self,
        file: &impl CachedFile,
        index: usize,
        block: Arc<[u8]>,
        bytes_max: u64,
    ) {
        let blocks = self.files.entry(file.cache_number()).or_default();
        if blocks.is_empty() {
            blocks.resize_with(file.block_count(), || None);
        }
        // Two direct reads may have read the block at the same time.
        if blocks[index].is_some() {
            return;
        }
        self.bytes += block.len() as u64;
        self.queue.push_back((file.cache_number(), index));
        blocks[index] = Some(CachedBlock {
            bytes: block,
            offsets: OnceLock::new(),
            is_referenced: false.into(),
        });
        self.shrink(bytes_max);
    }
}
