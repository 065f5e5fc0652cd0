//! Immutable sorted tables.
//!
//! A table file contains data blocks in ring order, a block index, a Bloom filter, and a footer
//! that locates the index and filter. Each part ends with a checksum.

pub(super) mod cursor;
mod id;
mod offsets;
pub(super) mod reader;
pub(super) mod writer;

use std::num::NonZeroU64;
use std::ops::Range;
use std::sync::Arc;

use smallvec::SmallVec;

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::TokenRange;
use crate::ring::hash::{Token, token};
use crate::store::storage::disk::{Disk, DiskError};

use super::bloom::Bloom;
use super::checksum::{Address, CHECKSUM_BYTES, unseal};
use super::error::{Corruption, LsmError, Part};

pub(super) use id::TableId;
pub(super) use offsets::EntryOffsets;

/// Length of the footer: the five fields of [`Footer`], the magic number and a checksum.
const FOOTER_BYTES: usize = 6 * 8 + CHECKSUM_BYTES;
/// Identifies version 1 of the table format.
const MAGIC: u64 = u64::from_le_bytes(*b"ringlab1");

/// A buffer into which one block is read from disk. A block of the default size, 4 KiB, fits on the stack.
pub(super) type BlockBuffer = SmallVec<u8, 6144>;

/// An open table, with its index and Bloom filter in memory.
#[derive(Debug)]
pub(crate) struct Table {
    number: u64,
    fingerprint: u64,
    /// Whether the index ends with a digest of the blocks.
    has_digest: bool,
    /// See [`TableId`].
    sample: Option<NonZeroU64>,
    name: String,
    /// Length of the file.
    bytes: u64,
    entries: u64,
    /// Number of deletion markers.
    deletions: u64,
    stored_bytes: u64,
    blocks: Vec<Block>,
    filter: Bloom,
}

/// An index entry: a block's inclusive token range and its location in the file.
#[derive(Clone, Copy, Debug)]
struct Block {
    first: Token,
    last: Token,
    offset: u64,
    /// Length of the block, including its checksum.
    bytes: u32,
}

impl Block {
    fn range(&self) -> Range<u64> {
        self.offset..self.offset + u64::from(self.bytes)
    }
}

/// A value that points into a shared block.
#[derive(Debug)]
pub(super) struct BlockValue {
    block: Arc<[u8]>,
    value: Range<usize>,
}

impl BlockValue {
    pub(super) fn bytes(&self) -> &[u8] {
        &self.block[self.value.clone()]
    }
}

impl Table {
    /// Opens a table by reading its footer, index and Bloom filter.
    /// A bad sector among them is reported as corruption.
    pub(super) fn open(disk: &impl Disk, number: u64) -> Result<Self, LsmError> {
        Self::open_with(disk, number, read_part_or_bad_sector)
    }

    /// Opens a table like [`Self::open`], but reports every failed read as a disk error.
    pub(super) fn open_strictly(disk: &impl Disk, number: u64) -> Result<Self, LsmError> {
        Self::open_with(disk, number, read_part)
    }

    fn open_with<D: Disk>(
        disk: &D,
        number: u64,
        read_part: impl Fn(&D, &str, u64, Range<u64>) -> Result<Option<Vec<u8>>, DiskError>,
    ) -> Result<Self, LsmError> {
        let name = file_name(number);
        let length = disk.length(&name)?;
        let part = |part, offset| Corruption {
            file: name.clone(),
            offset,
            part,
            range: TokenRange::whole(Token(0)),
        };
        let footer_at = length.checked_sub(FOOTER_BYTES as u64);
        let footer_at = footer_at.ok_or_else(|| part(Part::Footer, 0))?;
        let footer = read_part(disk, &name, number, footer_at..length)?;
        let footer = footer
            .as_deref()
            .and_then(|bytes| Footer::decode(bytes).ok());
        let footer = footer.ok_or_else(|| part(Part::Footer, footer_at))?;
        // The lengths come from the file, so they are checked before anything is allocated for
        // them.
        let filter_at = footer_at.checked_sub(footer.filter_bytes);
        let index_at = filter_at.and_then(|end| end.checked_sub(footer.index_bytes));
        let (Some(filter_at), Some(index_at)) = (filter_at, index_at) else {
            return Err(part(Part::Footer, footer_at).into());
        };
        let index = read_part(disk, &name, number, index_at..filter_at)?;
        let index = index.ok_or_else(|| part(Part::Index, index_at))?;
        let (blocks, has_digest) =
            decode_index(&index, index_at).map_err(|_| part(Part::Index, index_at))?;
        let filter = read_part(disk, &name, number, filter_at..footer_at)?;
        let filter = filter.and_then(|bytes| Bloom::decode(&bytes).ok());
        let filter = filter.ok_or_else(|| part(Part::Filter, filter_at))?;
        Ok(Self {
            number,
            fingerprint: fingerprint(number, &index, &footer),
            has_digest,
            sample: None,
            name,
            bytes: length,
            entries: footer.entries,
            deletions: footer.deletions,
            stored_bytes: footer.stored_bytes,
            blocks,
            filter,
        })
    }

    /// Looks up the encoded record of `key` at `token`, using `block` to fetch blocks by index.
    pub(super) fn find(
        &self,
        token: Token,
        key: &[u8],
        mut block: impl FnMut(usize) -> Result<Arc<[u8]>, LsmError>,
    ) -> Result<Option<BlockValue>, LsmError> {
        for index in self.blocks_with(token) {
            let block = block(index)?;
            let value = find_in(&block, key).map_err(|_| self.corruption(index))?;
            if let Some(value) = value {
                return Ok(Some(BlockValue { block, value }));
            }
        }
        Ok(None)
    }

    /// Returns the indexes of the blocks that may have a key with `token`.
    pub(super) fn blocks_with(&self, token: Token) -> Range<usize> {
        // A refill or a join writes in token order, so many of its tables cover only part of the ring.
        let bounds = self.blocks.first().zip(self.blocks.last());
        let is_in_range =
            bounds.is_some_and(|(low, high)| (low.first..=high.last).contains(&token));
        if !is_in_range || !self.filter.may_contain(token) {
            return 0..0;
        }
        let start = self.block_of(token);
        // Keys that share a token may span several blocks.
        let candidates = self.blocks[start..].iter();
        start..start + candidates.take_while(|block| block.first <= token).count()
    }

    /// Reads a block and verifies its checksum. A bad sector in it is reported as corruption.
    pub(super) fn read_block(&self, disk: &impl Disk, index: usize) -> Result<Arc<[u8]>, LsmError> {
        let range = self.blocks[index].range();
        let read = read_part_or_bad_sector(disk, &self.name, self.number, range)?;
        read.map(Arc::from)
            .ok_or_else(|| self.corruption(index).into())
    }

    /// Like [`Self::read_block`], but returns `None` if the read would wait for the device, or fails.
    pub(super) fn try_read_block<'a>(
        &self,
        disk: &impl Disk,
        index: usize,
        buffer: &'a mut BlockBuffer,
    ) -> Option<&'a [u8]> {
        let Block { offset, bytes, .. } = self.blocks[index];
        buffer.resize(bytes as usize, 0);
        let is_read = disk.try_read(&self.name, offset, buffer);
        is_read.then(|| payload(self.number, offset, buffer))?
    }

    /// Reads the block at `offset`, and returns whether it passes its checks.
    pub(super) fn is_block_intact(&self, disk: &impl Disk, offset: u64) -> Result<bool, DiskError> {
        let Ok(index) = self
            .blocks
            .binary_search_by_key(&offset, |block| block.offset)
        else {
            return Ok(false);
        };
        let read = read_part(disk, &self.name, self.number, self.blocks[index].range())?;
        // No key is empty, so this search parses every entry.
        Ok(read.is_some_and(|block| find_in(&block, &[]).is_ok()))
    }

    pub(super) const fn number(&self) -> u64 {
        self.number
    }

    /// Returns a hash of the number, the index and the footer.
    pub(super) const fn fingerprint(&self) -> u64 {
        self.fingerprint
    }

    pub(super) fn largest_block_bytes(&self) -> u64 {
        let lengths = self.blocks.iter().map(|block| block.bytes);
        lengths.max().unwrap_or(0).into()
    }

    /// Returns the length of the file.
    pub(super) const fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) const fn entries(&self) -> u64 {
        self.entries
    }

    /// Returns the number of deletion markers.
    pub(super) const fn deletions(&self) -> u64 {
        self.deletions
    }

    /// Returns the size of the keys and encoded records, without overhead.
    pub(super) const fn stored_bytes(&self) -> u64 {
        self.stored_bytes
    }

    /// Returns the number of data blocks.
    pub(super) const fn blocks(&self) -> usize {
        self.blocks.len()
    }

    /// Returns the Bloom filter's bits per entry.
    #[cfg(test)]
    pub(super) fn filter_bits(&self) -> u64 {
        self.filter.bits() / self.entries
    }

    /// Returns the index of the first block that ends at or after `token`. O(log blocks).
    ///
    /// Tokens are uniform, so the search starts from an interpolated guess and doubles its steps. That
    /// touches far fewer cache lines than bisecting a large index.
    fn block_of(&self, token: Token) -> usize {
        let blocks = &self.blocks[..];
        let is_before = |block: &Block| block.last < token;
        let guess = (((token.0 >> 32) * blocks.len() as u64) >> 32) as usize;
        let (mut start, mut end, mut step) = (guess, guess, 1);
        // At most one of these loops runs. It moves `start..end` until that contains the block.
        while start > 0 && !is_before(&blocks[start - 1]) {
            (start, end, step) = (start.saturating_sub(step), start - 1, 2 * step);
        }
        while blocks.get(end).is_some_and(is_before) {
            (start, end, step) = (end + 1, blocks.len().min(end + step), 2 * step);
        }
        start + blocks[start..end].partition_point(is_before)
    }

    pub(super) fn corruption(&self, index: usize) -> Corruption {
        let block = &self.blocks[index];
        let range = TokenRange {
            after: Token(block.first.0.wrapping_sub(1)),
            to: block.last,
        };
        Corruption {
            file: self.name.clone(),
            offset: block.offset,
            part: Part::Block,
            range,
        }
    }
}

/// The byte ranges of an entry's key and value within a block.
type Entry = (Range<usize>, Range<usize>);

/// Parses the entry at `offset`. The next entry starts where this one's value ends.
#[inline]
fn entry_at(block: &[u8], offset: usize) -> Result<Entry, Malformed> {
    let mut reader = Reader::new(&block[offset..]);
    let key = reader.bytes()?.len();
    let key_end = block.len() - reader.rest().len();
    let value = reader.bytes()?.len();
    let end = block.len() - reader.rest().len();
    Ok((key_end - key..key_end, end - value..end))
}

/// Returns where the record of the key `target` is in `block`.
pub(super) fn find_in(block: &[u8], target: &[u8]) -> Result<Option<Range<usize>>, Malformed> {
    let mut offset = 0;
    while offset < block.len() {
        let (key, value) = entry_at(block, offset)?;
        // Keys tend to differ at the end, and comparing that byte first saves a call.
        let key = &block[key];
        if key.last() == target.last() && key == target {
            return Ok(Some(value));
        }
        offset = value.end;
    }
    Ok(None)
}

/// How often a read is tried before its error is returned.
const READ_ATTEMPTS_MAX: usize = 32;

/// Reads like [`read_part`], but also returns `None` for a bad sector: a range that fails while other
/// bytes of the file do not. Most disks detect corruption themselves and report it that way.
fn read_part_or_bad_sector(
    disk: &impl Disk,
    name: &str,
    number: u64,
    range: Range<u64>,
) -> Result<Option<Vec<u8>>, DiskError> {
    match read_part(disk, name, number, range.clone()) {
        Err(DiskError::Failed { .. }) if check_readable(disk, name).is_ok() => {
            // The whole file may have been unreadable until a moment ago.
            match read_part(disk, name, number, range) {
                Err(DiskError::Failed { .. }) => Ok(None),
                read => read,
            }
        }
        read => read,
    }
}

/// Fails if neither the first nor the last byte of a file can be read.
pub(super) fn check_readable(disk: &impl Disk, name: &str) -> Result<(), DiskError> {
    let Some(last) = disk.length(name)?.checked_sub(1) else {
        return Ok(());
    };
    read_with_retries(disk, name, 0, &mut [0])
        .or_else(|_| read_with_retries(disk, name, last, &mut [0]))
}

fn read_with_retries(
    disk: &impl Disk,
    name: &str,
    offset: u64,
    bytes: &mut [u8],
) -> Result<(), DiskError> {
    for _ in 1..READ_ATTEMPTS_MAX {
        match disk.read(name, offset, bytes) {
            Err(DiskError::Failed { .. }) => {}
            read => return read,
        }
    }
    disk.read(name, offset, bytes)
}

/// Reads `range` of a table and strips its checksum. Returns `None` if that does not match.
fn read_part(
    disk: &impl Disk,
    name: &str,
    number: u64,
    range: Range<u64>,
) -> Result<Option<Vec<u8>>, DiskError> {
    let Ok(length) = usize::try_from(range.end - range.start) else {
        return Ok(None);
    };
    let mut bytes = vec![0; length];
    read_with_retries(disk, name, range.start, &mut bytes)?;
    let payload_len = payload(number, range.start, &bytes).map(<[u8]>::len);
    Ok(payload_len.map(|length| {
        bytes.truncate(length);
        bytes
    }))
}

/// Strips the checksum from what was read at `offset` of table `number`, unless it does not match.
fn payload(number: u64, offset: u64, bytes: &[u8]) -> Option<&[u8]> {
    let file = file_number(number);
    unseal(Address { file, offset }, bytes)
}

struct Footer {
    index_bytes: u64,
    filter_bytes: u64,
    entries: u64,
    deletions: u64,
    stored_bytes: u64,
}

impl Footer {
    fn encode(&self, out: &mut Vec<u8>) {
        let words = [
            self.index_bytes,
            self.filter_bytes,
            self.entries,
            self.deletions,
            self.stored_bytes,
            MAGIC,
        ];
        out.extend(words.into_iter().flat_map(u64::to_le_bytes));
    }

    fn decode(bytes: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let footer = Self {
            index_bytes: reader.fixed_u64()?,
            filter_bytes: reader.fixed_u64()?,
            entries: reader.fixed_u64()?,
            deletions: reader.fixed_u64()?,
            stored_bytes: reader.fixed_u64()?,
        };
        let magic = reader.fixed_u64()?;
        (magic == MAGIC).then_some(footer).ok_or(Malformed)
    }
}

fn fingerprint(number: u64, index: &[u8], footer: &Footer) -> u64 {
    let mut bytes = [number, token(index).0].map(u64::to_le_bytes).concat();
    footer.encode(&mut bytes);
    token(&bytes).0
}

fn encode_index(blocks: &[Block], out: &mut Vec<u8>) {
    write_varint(out, blocks.len() as u64);
    for block in blocks {
        out.extend_from_slice(&block.first.0.to_le_bytes());
        out.extend_from_slice(&block.last.0.to_le_bytes());
        write_varint(out, block.bytes.into());
    }
}

/// Decodes the block index. The blocks must exactly cover the file up to offset `end`. Also
/// returns whether a digest follows them.
fn decode_index(bytes: &[u8], end: u64) -> Result<(Vec<Block>, bool), Malformed> {
    let mut reader = Reader::new(bytes);
    let count = reader.varint()?;
    let mut blocks = Vec::new();
    let mut offset = 0;
    for _ in 0..count {
        let (first, last) = (Token(reader.fixed_u64()?), Token(reader.fixed_u64()?));
        let bytes = u32::try_from(reader.varint()?).map_err(|_| Malformed)?;
        blocks.push(Block {
            first,
            last,
            offset,
            bytes,
        });
        offset += u64::from(bytes);
    }
    let has_digest = !reader.rest().is_empty();
    if has_digest {
        reader.fixed_u64()?;
    }
    reader.end()?;
    (offset == end)
        .then_some((blocks, has_digest))
        .ok_or(Malformed)
}

/// Returns the file name of table `number`.
pub(super) fn file_name(number: u64) -> String {
    format!("{number:012}.table")
}

/// Parses the table number from a file name, if the file is a table.
pub(super) fn number_of(name: &str) -> Option<u64> {
    let number = name.strip_suffix(".table")?.parse().ok()?;
    (file_name(number) == name).then_some(number)
}

/// Returns a table's file number for checksums. It is odd, so that it differs from that of the log
/// segment with the same number.
const fn file_number(table: u64) -> u64 {
    table << 1 | 1
}
