//! The format of a key file: blocks of sorted keys, a block index, and a footer that locates the
//! index. Each part ends with a checksum that also covers the table's fingerprint.
//!
//! Blocks use prefix compression, as LevelDB's do. An entry is a varint, the rest of the key, and its
//! [`Summary`]. The varint is four times the length of the prefix that the key shares with the previous
//! one, plus the number of words in the summary.

use std::ops::Range;
use std::sync::Arc;

use crate::codec::{Malformed, Reader, write_bytes, write_varint};
use crate::store::storage::disk::checksum::{Address, CHECKSUM_BYTES, seal, unseal};
use crate::store::storage::disk::{Disk, DiskError};
use crate::store::storage::key_range::common_prefix;
use crate::store::storage::lsm::sstable::{BlockBuffer, Table};
use crate::store::storage::{KeyRange, Summary, Wait, boundary};

use super::{InlineKey, key_file_name};

/// Identifies version 2 of the format. Version 1 had no summaries.
const MAGIC: u64 = u64::from_le_bytes(*b"ringkey2");
/// The factor of the shared prefix's length in the varint that starts an entry.
const HEADER_FACTOR: usize = 4;
/// Length of the footer: the offset of the index, the magic number and a checksum.
const FOOTER_BYTES: u64 = 2 * 8 + CHECKSUM_BYTES as u64;
/// Buffer size at which finished blocks are appended to the file.
const APPEND_BYTES: usize = 1 << 18;

/// A key file could not be read or written. The cause does not change what the engine does.
#[derive(Debug)]
pub(crate) struct Unusable;

impl From<DiskError> for Unusable {
    fn from(_: DiskError) -> Self {
        Self
    }
}

impl From<Malformed> for Unusable {
    fn from(_: Malformed) -> Self {
        Self
    }
}

/// An open key file, or one sorted run in a temporary file.
#[derive(Debug)]
pub(crate) struct KeyFile {
    name: String,
    table: u64,
    fingerprint: u64,
    blocks: Vec<Block>,
}

#[derive(Clone, Debug)]
struct Block {
    /// Above all keys of the previous block, and not above any of this one.
    bound: InlineKey,
    /// Where the block and its checksum are in the file.
    bytes: Range<u64>,
}

impl KeyFile {
    /// Opens the key file of `table` by reading its footer and index.
    pub(super) fn open(disk: &impl Disk, table: &Table) -> Result<Self, Unusable> {
        let mut file = Self {
            name: key_file_name(table.number()),
            table: table.number(),
            fingerprint: table.fingerprint(),
            blocks: Vec::new(),
        };
        let length = disk.length(&file.name)?;
        let footer_at = length.checked_sub(FOOTER_BYTES).ok_or(Unusable)?;
        let footer = file.read_part(disk, footer_at..length, Wait::Allowed)?;
        let mut footer = Reader::new(&footer);
        let index_at = footer.fixed_u64()?;
        if footer.fixed_u64()? != MAGIC || index_at > footer_at {
            return Err(Unusable);
        }
        let index = file.read_part(disk, index_at..footer_at, Wait::Allowed)?;
        let mut index = Reader::new(&index);
        let mut start = 0u64;
        while !index.rest().is_empty() {
            let bound = index.bytes()?.into();
            let end = start.saturating_add(index.varint()?);
            let bytes = std::mem::replace(&mut start, end)..end;
            file.blocks.push(Block { bound, bytes });
        }
        // The blocks must end where the index begins, which also bounds what a read allocates.
        (start == index_at).then_some(file).ok_or(Unusable)
    }

    /// Returns the length of the blocks, which is nearly that of the file.
    pub(super) fn bytes(&self) -> u64 {
        self.blocks.last().map_or(0, |block| block.bytes.end)
    }

    /// Returns the number of the table whose keys these are.
    pub(crate) const fn table(&self) -> u64 {
        self.table
    }

    pub(crate) const fn blocks(&self) -> usize {
        self.blocks.len()
    }

    /// Returns the blocks that may have keys in `range`.
    pub(super) fn blocks_in(&self, range: &KeyRange) -> Range<usize> {
        let blocks = &self.blocks;
        // The range can start inside the last block whose bound is not above its start.
        let first = blocks.partition_point(|block| *block.bound <= *range.start);
        let below = |end: &[u8]| match blocks.get(first) {
            // A short range usually ends in that block too.
            Some(next) if *next.bound < *end => blocks.partition_point(|it| *it.bound < *end),
            _ => first,
        };
        first.saturating_sub(1)..range.end.as_deref().map_or(blocks.len(), below)
    }

    pub(crate) fn read_block(
        &self,
        disk: &impl Disk,
        index: usize,
        wait: Wait,
    ) -> Result<Arc<[u8]>, Unusable> {
        self.read_part(disk, self.blocks[index].bytes.clone(), wait)
    }

    fn read_part(
        &self,
        disk: &impl Disk,
        range: Range<u64>,
        wait: Wait,
    ) -> Result<Arc<[u8]>, Unusable> {
        let length = usize::try_from(range.end - range.start).or(Err(Unusable))?;
        let mut bytes = BlockBuffer::new();
        bytes.resize(length, 0);
        match wait {
            Wait::Allowed => disk.read(&self.name, range.start, &mut bytes)?,
            Wait::Never if disk.try_read(&self.name, range.start, &mut bytes) => {}
            Wait::Never => return Err(Unusable),
        }
        let address = Address {
            file: self.fingerprint,
            offset: range.start,
        };
        unseal(address, &bytes).map(Arc::from).ok_or(Unusable)
    }
}

/// An entry of a block.
pub(super) struct Entry<'a> {
    /// The length of the prefix that the key shares with the previous one.
    pub(super) shared: usize,
    pub(super) suffix: &'a [u8],
    /// The encoded [`Summary`].
    pub(super) summary: &'a [u8],
}

impl<'a> Entry<'a> {
    #[inline]
    pub(super) fn read(reader: &mut Reader<'a>) -> Result<Self, Malformed> {
        let header = reader.length()?;
        Ok(Self {
            shared: header / HEADER_FACTOR,
            suffix: reader.bytes()?,
            summary: reader.take(header % HEADER_FACTOR * size_of::<u64>())?,
        })
    }
}

/// Writes a key file, or a temporary file of sorted runs.
#[derive(Clone, Debug)]
pub(super) struct KeyWriter {
    name: String,
    table: u64,
    fingerprint: u64,
    block_bytes: usize,
    /// The space that must stay free on the disk.
    reserved_bytes: u64,
    /// The finished blocks of the current run.
    blocks: Vec<Block>,
    /// The block being written: the lower bound of its keys, and where it starts in `out`.
    current: Option<(InlineKey, usize)>,
    /// The previous key of the run. No key is empty.
    previous: Vec<u8>,
    out: Vec<u8>,
    /// Number of bytes appended to the file.
    written: u64,
}

impl KeyWriter {
    pub(super) fn create(
        disk: &mut impl Disk,
        name: String,
        table: &Table,
        block_bytes: usize,
        reserved_bytes: u64,
    ) -> Result<Self, Unusable> {
        disk.create(&name)?;
        Ok(Self {
            name,
            table: table.number(),
            fingerprint: table.fingerprint(),
            block_bytes,
            reserved_bytes,
            blocks: Vec::new(),
            current: None,
            previous: Vec::new(),
            out: Vec::new(),
            written: 0,
        })
    }

    pub(super) const fn file_bytes(&self) -> u64 {
        self.written
    }

    /// Appends a key, which must be above the others of its run.
    pub(super) fn add(
        &mut self,
        disk: &mut impl Disk,
        key: &[u8],
        summary: Summary,
    ) -> Result<(), Unusable> {
        // A block's first key is stored in full, because reading can start at any block.
        let shared = match self.current {
            Some(_) => common_prefix(&self.previous, key),
            None => 0,
        };
        let bound = || (boundary(&self.previous, key).into(), self.out.len());
        let (_, start) = *self.current.get_or_insert_with(bound);
        write_varint(
            &mut self.out,
            (shared * HEADER_FACTOR + summary.words()) as u64,
        );
        write_bytes(&mut self.out, &key[shared..]);
        summary.encode(&mut self.out);
        key.clone_into(&mut self.previous);
        if self.out.len() - start >= self.block_bytes {
            self.end_block();
            if self.out.len() >= APPEND_BYTES {
                self.write_out(disk)?;
            }
        }
        Ok(())
    }

    /// Makes the keys that were added readable, and starts another run.
    pub(super) fn end_run(&mut self, disk: &mut impl Disk) -> Result<Arc<KeyFile>, Unusable> {
        self.end_block();
        self.write_out(disk)?;
        self.previous.clear();
        Ok(Arc::new(KeyFile {
            name: self.name.clone(),
            table: self.table,
            fingerprint: self.fingerprint,
            blocks: std::mem::take(&mut self.blocks),
        }))
    }

    /// Completes a key file: writes its block index and footer, and syncs it. Do not call
    /// [`Self::end_run`] before this, because the index covers only the current sorted run.
    pub(super) fn finish(&mut self, disk: &mut impl Disk) -> Result<Arc<KeyFile>, Unusable> {
        self.end_block();
        let start = self.out.len();
        for Block { bound, bytes } in &self.blocks {
            write_bytes(&mut self.out, bound);
            write_varint(&mut self.out, bytes.end - bytes.start);
        }
        let index_at = self.seal_from(start).start;
        let start = self.out.len();
        self.out
            .extend([index_at, MAGIC].into_iter().flat_map(u64::to_le_bytes));
        self.seal_from(start);
        let file = self.end_run(disk)?;
        disk.sync(&self.name)?;
        Ok(file)
    }

    fn end_block(&mut self) {
        if let Some((bound, start)) = self.current.take() {
            let bytes = self.seal_from(start);
            self.blocks.push(Block { bound, bytes });
        }
    }

    /// Appends the checksum of `out[start..]`, and returns where that part will be in the file.
    fn seal_from(&mut self, start: usize) -> Range<u64> {
        let file = self.fingerprint;
        let offset = self.written + start as u64;
        seal(Address { file, offset }, &mut self.out, start);
        offset..self.written + self.out.len() as u64
    }

    fn write_out(&mut self, disk: &mut impl Disk) -> Result<(), Unusable> {
        // The engine can do without a key file, so it must not take the space that deletes need.
        let needed = self.reserved_bytes.saturating_add(self.out.len() as u64);
        if disk.available_bytes().is_some_and(|free| free < needed) {
            return Err(Unusable);
        }
        disk.append(&self.name, &self.out)?;
        self.written += self.out.len() as u64;
        self.out.clear();
        Ok(())
    }
}
