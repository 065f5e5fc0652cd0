//! Finds an entry of a cached block without parsing the entries before it.
//!
//! Each entry's length leads to the next, so a scan misses the processor's cache once for each entry, and
//! cannot overlap those misses. The offsets of a whole block fit in two or three cache lines.

use std::ops::Range;

use crate::codec::Malformed;
use crate::ring::hash::{Token, token};

use super::{entry_at, find_in};

/// Where the entries of one block start. It is empty for a block that must be scanned, because it is malformed
/// or too long.
#[derive(Clone, Debug)]
pub(in super::super) struct EntryOffsets(Box<[Slot]>);

#[derive(Clone, Copy, Debug)]
struct Slot {
    /// The lowest bits of the key's token. The keys of a block have nearly the same high bits.
    tag: u16,
    offset: u16,
}

impl EntryOffsets {
    pub(in super::super) fn of(block: &[u8]) -> Self {
        Self(slots(block).unwrap_or_default().into())
    }

    /// Returns the byte range of the value of `key` in `block`. These offsets must have been built from `block`.
    pub(in super::super) fn find(
        &self,
        block: &[u8],
        token: Token,
        key: &[u8],
    ) -> Result<Option<Range<usize>>, Malformed> {
        if self.0.is_empty() {
            return find_in(block, key);
        }
        for slot in self.0.iter().filter(|slot| slot.tag == tag(token)) {
            let (found, value) = entry_at(block, slot.offset.into())?;
            if block[found] == *key {
                return Ok(Some(value));
            }
        }
        Ok(None)
    }
}

fn slots(block: &[u8]) -> Option<Vec<Slot>> {
    let mut slots = Vec::new();
    let mut offset = 0;
    while offset < block.len() {
        let (key, value) = entry_at(block, offset).ok()?;
        slots.push(Slot {
            tag: tag(token(&block[key])),
            offset: offset.try_into().ok()?,
        });
        offset = value.end;
    }
    Some(slots)
}

const fn tag(token: Token) -> u16 {
    token.0 as u16
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::codec::write_bytes;

    #[test]
    fn it_finds_what_a_scan_finds() {
        // The second block is too long for offsets, and the third ends within an entry.
        for (value_bytes, cut, is_indexed) in [(0, 0, true), (100, 0, false), (0, 1, false)] {
            let mut block = Vec::new();
            for number in 0..1000 {
                write_bytes(&mut block, format!("key {number}").as_bytes());
                write_bytes(&mut block, &vec![7; value_bytes]);
            }
            block.truncate(block.len() - cut);
            let offsets = EntryOffsets::of(&block);
            assert_eq!(!offsets.0.is_empty(), is_indexed);
            // Among these keys, some share a tag.
            for key in (0..1500).map(|number| format!("key {number}").into_bytes()) {
                let found = offsets.find(&block, token(&key), &key);
                assert_eq!(found, find_in(&block, &key));
            }
        }
    }
}
