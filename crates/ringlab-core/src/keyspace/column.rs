//! An append-only column stored in chunks.
//!
//! Doubling a `Vec` briefly needs three times its size, and WebAssembly memory never shrinks.
//! Chunks avoid that peak.

/// Entries per chunk.
const CHUNK: usize = 1 << 16;

/// A growable array indexed by row.
pub(super) struct Column<T> {
    chunks: Vec<Vec<T>>,
}

impl<T: Copy> Column<T> {
    pub(super) const fn new() -> Self {
        Self { chunks: Vec::new() }
    }

    pub(super) fn push(&mut self, entry: T) {
        match self.chunks.last_mut() {
            Some(chunk) if chunk.len() < CHUNK => chunk.push(entry),
            Some(_) => {
                let mut chunk = Vec::with_capacity(CHUNK);
                chunk.push(entry);
                self.chunks.push(chunk);
            }
            // Grow the first chunk on demand, since many datasets, especially in tests, are small.
            None => self.chunks.push(vec![entry]),
        }
    }

    pub(super) fn get(&self, row: u32) -> T {
        self.chunks[row as usize / CHUNK][row as usize % CHUNK]
    }

    pub(super) fn get_mut(&mut self, row: u32) -> &mut T {
        &mut self.chunks[row as usize / CHUNK][row as usize % CHUNK]
    }
}
