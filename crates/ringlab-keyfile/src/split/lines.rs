//! Splits chunked input into lines, without buffering overlong ones.

#[cfg(test)]
mod tests;

use crate::BadRowReason;
use crate::ReadError;

/// Maximum line length: enough for the longest key with every character escaped, plus other fields.
pub(super) const LINE_BYTES_MAX: usize = 512 * 1024;

/// An incremental line splitter.
pub(super) struct Lines {
    /// The byte that ends a line.
    terminator: u8,
    line: u64,
    /// The start of the current line, carried over from earlier chunks.
    partial: Vec<u8>,
    too_long: bool,
}

impl Lines {
    pub(super) const fn new(terminator: u8, line: u64) -> Self {
        Self {
            terminator,
            line,
            partial: Vec::new(),
            too_long: false,
        }
    }

    /// Calls `on_line` with the number and content of each non-blank line that ends in `bytes`.
    pub(super) fn push(
        &mut self,
        mut bytes: &[u8],
        mut on_line: impl FnMut(u64, Result<&[u8], BadRowReason>) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        while let Some(end) = bytes.iter().position(|byte| *byte == self.terminator) {
            let (line, rest) = bytes.split_at(end);
            if self.partial.is_empty() && !self.too_long && line.len() <= LINE_BYTES_MAX {
                emit(self.line, line, &mut on_line)?;
            } else {
                self.buffer(line);
                self.finish(&mut on_line)?;
            }
            self.line += 1;
            bytes = &rest[1..];
        }
        self.buffer(bytes);
        Ok(())
    }

    /// Emits the buffered line, which may lack a terminator.
    pub(super) fn finish(
        &mut self,
        mut on_line: impl FnMut(u64, Result<&[u8], BadRowReason>) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        if std::mem::take(&mut self.too_long) {
            let limit = LINE_BYTES_MAX as u64;
            return on_line(self.line, Err(BadRowReason::TooLong { limit }));
        }
        emit(self.line, &self.partial, &mut on_line)?;
        self.partial.clear();
        Ok(())
    }

    fn buffer(&mut self, part: &[u8]) {
        if self.partial.len() + part.len() > LINE_BYTES_MAX {
            self.too_long = true;
            self.partial = Vec::new();
        }
        if !self.too_long {
            self.partial.extend_from_slice(part);
        }
    }
}

fn emit(
    number: u64,
    line: &[u8],
    mut on_line: impl FnMut(u64, Result<&[u8], BadRowReason>) -> Result<(), ReadError>,
) -> Result<(), ReadError> {
    let line = line.strip_suffix(b"\r").unwrap_or(line);
    if line.trim_ascii().is_empty() {
        return Ok(());
    }
    on_line(number, Ok(line))
}
