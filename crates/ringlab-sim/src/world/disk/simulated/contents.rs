//! The bytes of a simulated file, in copy-on-write chunks.
//!
//! The timeline keeps many copies of each disk. With chunks, appending to a log copies only its last
//! chunk, and the copies go on sharing the rest.

use std::iter;
use std::ops::Range;
use std::rc::Rc;

const CHUNK_BYTES: usize = 4 << 10;

/// A byte string whose clones share unchanged chunks. Every chunk but the last is full.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Contents {
    chunks: Vec<Rc<Vec<u8>>>,
    len: usize,
}

impl Contents {
    pub(super) const fn len(&self) -> usize {
        self.len
    }

    pub(super) fn append(&mut self, bytes: &[u8]) {
        for (index, _, source) in pieces(self.len, bytes.len()) {
            if index == self.chunks.len() {
                self.chunks.push(Rc::default());
            }
            let chunk = Rc::make_mut(&mut self.chunks[index]);
            let capacity = (chunk.len() + source.len()).next_power_of_two();
            chunk.reserve_exact(capacity - chunk.len());
            chunk.extend_from_slice(&bytes[source]);
        }
        self.len += bytes.len();
    }

    /// Replaces the bytes at `offset`, all of which must exist.
    pub(super) fn overwrite(&mut self, offset: usize, bytes: &[u8]) {
        for (index, within, source) in pieces(offset, bytes.len()) {
            Rc::make_mut(&mut self.chunks[index])[within].copy_from_slice(&bytes[source]);
        }
    }

    /// Shortens the contents to at most `len` bytes.
    pub(super) fn truncate(&mut self, len: usize) {
        if len >= self.len {
            return;
        }
        self.len = len;
        self.chunks.truncate(len.div_ceil(CHUNK_BYTES));
        if let Some(partial) = self.chunks.get_mut(len / CHUNK_BYTES) {
            Rc::make_mut(partial).truncate(len % CHUNK_BYTES);
        }
    }

    /// Fills `bytes` from `offset`, or returns `None` if that would read past the end.
    pub(super) fn read(&self, offset: u64, bytes: &mut [u8]) -> Option<()> {
        let offset = usize::try_from(offset).ok()?;
        if offset.checked_add(bytes.len())? > self.len {
            return None;
        }
        for (index, within, target) in pieces(offset, bytes.len()) {
            bytes[target].copy_from_slice(&self.chunks[index][within]);
        }
        Some(())
    }

    /// Returns the memory used, with each chunk divided among the clones that share it.
    pub(super) fn memory_bytes(&self) -> usize {
        let share =
            |chunk: &Rc<Vec<u8>>| size_of_val(chunk) + chunk.capacity() / Rc::strong_count(chunk);
        self.chunks.iter().map(share).sum()
    }
}

/// Splits the `len` bytes at `offset` at chunk boundaries. Yields the index of each chunk, the range
/// within that chunk, and the same range relative to `offset`.
fn pieces(offset: usize, len: usize) -> impl Iterator<Item = (usize, Range<usize>, Range<usize>)> {
    let mut done = 0;
    iter::from_fn(move || {
        let (start, at) = (done, offset + done);
        let within = at % CHUNK_BYTES;
        let count = (len - done).min(CHUNK_BYTES - within);
        done += count;
        (count > 0).then_some((at / CHUNK_BYTES, within..within + count, start..done))
    })
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::super::up_to;
    use super::*;
    use crate::world::random::SimRng;

    #[test]
    fn behaves_like_a_vector_and_leaves_its_clones_unchanged() {
        let rng = &mut SimRng::new(1);
        let (mut contents, mut model) = (Contents::default(), Vec::new());
        let mut clones = Vec::new();
        for step in 0..=u8::MAX {
            // Half of the sizes are whole chunks, so that edits often end on a boundary.
            let mut size = |max: usize| {
                let size = up_to(rng, max);
                size - size % [1, CHUNK_BYTES][up_to(rng, 1)]
            };
            let (offset, len) = (size(model.len()), size(3 * CHUNK_BYTES));
            let bytes: Vec<u8> = (0..=250).cycle().skip(step.into()).take(len).collect();
            match step % 5 {
                0 => {
                    contents.truncate(offset);
                    model.truncate(offset);
                }
                1 | 3 => {
                    let len = len.min(model.len() - offset);
                    contents.overwrite(offset, &bytes[..len]);
                    model[offset..offset + len].copy_from_slice(&bytes[..len]);
                }
                _ => {
                    contents.append(&bytes);
                    model.extend(bytes);
                }
            }
            clones.push((contents.clone(), model.clone()));
        }
        for (contents, model) in clones {
            assert_eq!(contents.len(), model.len());
            let offset = up_to(rng, model.len());
            let mut read = vec![0; model.len() - offset];
            assert_eq!(contents.read(offset as u64 + 1, &mut read), None);
            assert_eq!(contents.read(offset as u64, &mut read), Some(()));
            assert_eq!(read, model[offset..]);
        }
    }

    #[test]
    fn an_append_after_a_clone_copies_only_the_last_chunk() {
        let mut contents = Contents::default();
        contents.append(&vec![1; 100 * CHUNK_BYTES + 1]);
        let clone = contents.clone();
        contents.append(&[2]);
        assert!(contents.memory_bytes() + clone.memory_bytes() < 102 * CHUNK_BYTES);
    }
}
