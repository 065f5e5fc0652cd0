//! A size-limited block cache with second-chance eviction.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::sorted::SortedMap;
use crate::store::storage::disk::Disk;

use super::error::LsmError;
use super::sstable::Table;

/// Cached blocks, by table number and block index.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache {
    tables: SortedMap<u64, Vec<Option<CachedBlock>>>,
    /// The eviction queue of `(table, block index)`, oldest first.
    queue: VecDeque<(u64, usize)>,
    bytes: u64,
}

#[derive(Clone, Debug)]
struct CachedBlock {
    block: Arc<[u8]>,
    referenced: bool,
}

impl Cache {
    /// Returns a block of `table` if it is cached.
    pub(super) fn get(&mut self, table: &Table, index: usize) -> Option<Arc<[u8]>> {
        let cached = self.tables.get_mut(&table.number())?[index].as_mut()?;
        cached.referenced = true;
        Some(cached.block.clone())
    }

    /// Returns a block of `table`, reading and caching it on a miss.
    pub(super) fn block(
        &mut self,
        disk: &impl Disk,
        table: &Table,
        index: usize,
        bytes_max: u64,
    ) -> Result<Arc<[u8]>, LsmError> {
        if let Some(block) = self.get(table, index) {
            return Ok(block);
        }
        let block = table.read_block(disk, index)?;
        self.insert(table, index, block.clone());
        self.shrink(bytes_max);
        Ok(block)
    }

    /// Evicts all blocks of `table`.
    pub(super) fn evict_table(&mut self, table: u64) {
        let blocks = self.tables.remove(&table).unwrap_or_default();
        let bytes = blocks
            .iter()
            .flatten()
            .map(|cached| cached.block.len() as u64);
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
                Some(cached) if cached.referenced => {
                    cached.referenced = false;
                    self.queue.push_back((table, index));
                }
                slot => {
                    let freed = slot.take().map_or(0, |cached| cached.block.len() as u64);
                    self.bytes -= freed;
                }
            }
        }
    }

    fn insert(&mut self, table: &Table, index: usize, block: Arc<[u8]>) {
        let blocks = self.tables.entry(table.number()).or_default();
        if blocks.is_empty() {
            blocks.resize_with(table.blocks(), || None);
        }
        self.bytes += block.len() as u64;
        self.queue.push_back((table.number(), index));
        blocks[index] = Some(CachedBlock {
            block,
            referenced: false,
        });
    }
}
