//! Chunked, append-only storage for length-prefixed keys.

#[cfg(test)]
mod tests;

/// Base-2 logarithm of the chunk size. A chunk must fit the longest key.
const CHUNK_BITS: u32 = 20;
const CHUNK: usize = 1 << CHUNK_BITS;
/// Maximum number of chunks. A chunk index and a position within it must fit in a 32-bit offset.
const CHUNKS_MAX: usize = 1 << 10;
/// Capacity of an arena: 1 GiB.
pub(super) const ARENA_BYTES_MAX: u64 = (CHUNKS_MAX * CHUNK) as u64;

/// Prefix byte indicating that a four-byte length follows.
const LONG: u8 = u8::MAX;

/// The bytes of all keys, addressed by offset.
pub(super) struct Arena {
    chunks: Vec<Vec<u8>>,
}

impl Arena {
    pub(super) const fn new() -> Self {
        Self { chunks: Vec::new() }
    }

    /// Stores a key of at most [`super::KEY_BYTES_MAX`] bytes and returns its offset, or `None` if
    /// the arena is full.
    pub(super) fn push(&mut self, key: &[u8]) -> Option<u32> {
        let prefix_len = if key.len() < LONG as usize { 1 } else { 5 };
        let fits = |chunk: &Vec<u8>| chunk.len() + prefix_len + key.len() <= CHUNK;
        if !self.chunks.last().is_some_and(fits) {
            if self.chunks.len() == CHUNKS_MAX {
                return None;
            }
            // Grow the first chunk on demand, since many datasets, especially in tests, are small.
            let capacity = if self.chunks.is_empty() { 0 } else { CHUNK };
            self.chunks.push(Vec::with_capacity(capacity));
        }
        let chunk_index = self.chunks.len() - 1;
        let chunk = &mut self.chunks[chunk_index];
        let offset = chunk_index << CHUNK_BITS | chunk.len();
        match u8::try_from(key.len()) {
            Ok(length) if length < LONG => chunk.push(length),
            _ => {
                let length = u32::try_from(key.len()).expect("a key is shorter than a chunk");
                chunk.push(LONG);
                chunk.extend_from_slice(&length.to_le_bytes());
            }
        }
        chunk.extend_from_slice(key);
        Some(u32::try_from(offset).expect("offsets fit in u32"))
    }

    /// Returns the key at an offset obtained from `push`.
    pub(super) fn get(&self, offset: u32) -> &[u8] {
        let entry = &self.chunks[offset as usize >> CHUNK_BITS][offset as usize % CHUNK..];
        match entry {
            [LONG, a, b, c, d, rest @ ..] => &rest[..u32::from_le_bytes([*a, *b, *c, *d]) as usize],
            [length, rest @ ..] => &rest[..*length as usize],
            [] => unreachable!("offsets point at a stored key"),
        }
    }
}
