//! Reads the keys of a key file that lie in a range.

use std::ops::Range;
use std::sync::Arc;

use crate::codec::{Malformed, Reader};
use crate::store::storage::key_range::common_prefix;
use crate::store::storage::{KeyBuffer, KeyRange, KeySource, Summary};

use super::file::{Entry, KeyFile, Unusable};

/// How many keys a cursor has room for at first.
const KEYS_EXPECTED: usize = 32;

/// A position among those keys, which moves in the range's direction.
///
/// Every call takes the same range, and a function that returns a block of the file by its index.
#[derive(Clone, Debug)]
pub(super) struct KeyCursor {
    file: Arc<KeyFile>,
    /// The blocks that have not been read, and that may have keys in the range.
    blocks: Range<usize>,
    /// The current block's keys that lie in the range, in its direction.
    keys: KeyBuffer,
    position: usize,
}

impl KeyCursor {
    pub(super) fn new(
        file: Arc<KeyFile>,
        range: &KeyRange,
        read: impl FnMut(&KeyFile, usize) -> Result<Arc<[u8]>, Unusable>,
    ) -> Result<Self, Unusable> {
        let mut cursor = Self {
            blocks: file.blocks_in(range),
            keys: KeyBuffer::with_capacity(KEYS_EXPECTED),
            position: 0,
            file,
        };
        cursor.load_block(range, read)?;
        Ok(cursor)
    }

    /// Returns the number of the file's table.
    pub(super) fn table(&self) -> u64 {
        self.file.table()
    }

    #[inline]
    pub(super) fn current(&self) -> Option<(&[u8], Summary)> {
        self.keys.get(self.position)
    }

    #[inline]
    pub(super) fn advance(
        &mut self,
        range: &KeyRange,
        read: impl FnMut(&KeyFile, usize) -> Result<Arc<[u8]>, Unusable>,
    ) -> Result<(), Unusable> {
        self.position += 1;
        if self.position < self.keys.len() {
            return Ok(());
        }
        self.load_block(range, read)
    }

    /// Moves to the next block that has a key in the range, if any does.
    fn load_block(
        &mut self,
        range: &KeyRange,
        mut read: impl FnMut(&KeyFile, usize) -> Result<Arc<[u8]>, Unusable>,
    ) -> Result<(), Unusable> {
        self.keys.clear();
        self.position = 0;
        while self.keys.len() == 0 {
            let index = match range.reverse {
                true => self.blocks.next_back(),
                false => self.blocks.next(),
            };
            let Some(index) = index else { break };
            decode(&read(&self.file, index)?, range, &mut self.keys)?;
        }
        if range.reverse {
            self.keys.reverse();
        }
        Ok(())
    }
}

impl KeySource for KeyCursor {
    #[inline]
    fn key(&self) -> Option<&[u8]> {
        self.current().map(|(key, _)| key)
    }
}

/// Appends the keys of `block` that lie in `range` to `keys`.
fn decode(block: &[u8], range: &KeyRange, keys: &mut KeyBuffer) -> Result<(), Malformed> {
    let mut reader = Reader::new(skip_below(block, &range.start)?);
    // The first entry shares with the start of the range whatever it shares with the previous key.
    let mut key = range.start.clone();
    let mut end = range.end.as_deref().map(Bound::new);
    if let Some(end) = &mut end
        && end.is_reached_by(0, &key)
    {
        return Ok(());
    }
    while !reader.rest().is_empty() {
        let entry = Entry::read(&mut reader)?;
        if let Some(end) = &mut end
            && end.is_reached_by(entry.shared, entry.suffix)
        {
            break;
        }
        key.truncate(entry.shared);
        key.extend_from_slice(entry.suffix);
        keys.push(&key, Summary::decode(entry.summary)?);
    }
    Ok(())
}

/// Returns what follows the entries of `block` whose keys are below `start`.
fn skip_below<'a>(block: &'a [u8], start: &[u8]) -> Result<&'a [u8], Malformed> {
    let (mut reader, mut start) = (Reader::new(block), Bound::new(start));
    loop {
        let rest = reader.rest();
        if rest.is_empty() {
            return Ok(rest);
        }
        let entry = Entry::read(&mut reader)?;
        if start.is_reached_by(entry.shared, entry.suffix) {
            return Ok(rest);
        }
    }
}

/// Compares ascending, prefix-compressed keys with a bound, without rebuilding them.
struct Bound<'a> {
    bytes: &'a [u8],
    /// The length of the prefix that the previous key, which was below the bound, shares with it.
    matched: usize,
}

impl<'a> Bound<'a> {
    const fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, matched: 0 }
    }

    /// Returns whether the next key is at or above the bound. That key consists of the first `shared` bytes of
    /// the previous one, and `suffix`.
    #[inline]
    fn is_reached_by(&mut self, shared: usize, suffix: &[u8]) -> bool {
        // The key repeats the byte that put the previous one below the bound.
        if shared > self.matched {
            return false;
        }
        let rest = &self.bytes[shared..];
        let equal = common_prefix(suffix, rest);
        self.matched = shared + equal;
        equal == rest.len() || suffix.get(equal) > rest.get(equal)
    }
}
