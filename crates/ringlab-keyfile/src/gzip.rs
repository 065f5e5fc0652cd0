//! Streaming decompression of gzip files with one or more members.

#[cfg(test)]
mod tests;

use std::io::Write;

use flate2::write::MultiGzDecoder;

use super::ReadError;
use crate::ImportError;

/// Number of compressed bytes decoded at a time. Deflate expands data by at most about 1,000 times,
/// so the output buffer stays small even for a decompression bomb.
pub const GZIP_SLICE_BYTES: usize = 4 * 1024;

/// A gzip decoder that tracks its input offset for error reporting.
pub(super) struct Gunzip {
    decoder: MultiGzDecoder<Vec<u8>>,
    bytes_read: u64,
}

impl Gunzip {
    pub(super) fn new() -> Self {
        Self {
            decoder: MultiGzDecoder::new(Vec::new()),
            bytes_read: 0,
        }
    }

    /// Decompresses `bytes` and passes the output to `text`.
    pub(super) fn push(
        &mut self,
        mut bytes: &[u8],
        mut text: impl FnMut(&[u8]) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        while !bytes.is_empty() {
            // Align slices to file offsets, so that errors do not depend on the caller's chunking.
            let offset = self.bytes_read % GZIP_SLICE_BYTES as u64;
            let len = bytes.len().min(GZIP_SLICE_BYTES - offset as usize);
            let (slice, rest) = bytes.split_at(len);
            let result = self
                .decoder
                .write_all(slice)
                .and_then(|()| self.decoder.flush());
            if result.is_err() {
                // Drain the output that precedes the corruption. Parsing it may give a more useful
                // error, such as the file not being text.
                let _ = self.decoder.try_finish();
            }
            let output = self.decoder.get_mut();
            text(output)?;
            output.clear();
            let at = self.bytes_read - offset;
            result.map_err(|_| ImportError::GzipCorrupt { at })?;
            self.bytes_read += len as u64;
            bytes = rest;
        }
        Ok(())
    }

    /// Checks that the last member is complete and its checksum matches.
    pub(super) fn finish(&mut self) -> Result<(), ImportError> {
        let at = self.bytes_read;
        self.decoder
            .try_finish()
            .map_err(|_| ImportError::GzipEnd { at })
    }
}
