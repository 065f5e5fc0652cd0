//! Keeps keys in a temporary file. Stdin cannot be read twice, and what to print about a key may be
//! known only after the last.

use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Seek, Write};

/// Each key follows its length.
pub(super) struct Spool(io::Result<BufWriter<File>>);

impl Spool {
    pub(super) fn new(file: io::Result<File>) -> Self {
        Self(file.map(BufWriter::new))
    }

    /// An error is kept for [`Self::replay`].
    pub(super) fn push(&mut self, key: &[u8]) {
        if let Ok(file) = &mut self.0
            && let Err(error) = file
                .write_all(&(key.len() as u32).to_le_bytes())
                .and_then(|()| file.write_all(key))
        {
            self.0 = Err(error);
        }
    }

    pub(super) fn replay(self, mut visit: impl FnMut(&[u8]) -> io::Result<()>) -> io::Result<()> {
        let (mut file, mut length, mut key) =
            (BufReader::new(self.0?.into_inner()?), [0; 4], Vec::new());
        file.rewind()?;
        while !file.fill_buf()?.is_empty() {
            file.read_exact(&mut length)?;
            key.resize(u32::from_le_bytes(length) as usize, 0);
            file.read_exact(&mut key)?;
            visit(&key)?;
        }
        Ok(())
    }
}
