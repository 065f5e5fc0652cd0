//! Feeds a file or a response to the core's reader of backups.

use std::io::{BufRead, BufReader, Read};

use anyhow::{Result, anyhow, bail};
use ringlab_client::ApiError;
use ringlab_core::internal::backup::{Kind, Line, Reader};
use serde::Deserialize;

pub(super) const BUFFER_BYTES: usize = 128 << 10;

#[derive(Deserialize)]
struct ErrorLine {
    error: ApiError,
}

/// Visits each line, and checks that the backup is complete and matches its checksums.
pub(super) fn read_lines(
    source: impl Read,
    mut visit: impl FnMut(Line<'_>) -> Result<()>,
) -> Result<()> {
    let (mut source, mut reader) = (
        BufReader::with_capacity(BUFFER_BYTES, source),
        Reader::default(),
    );
    loop {
        let chunk = source.fill_buf()?;
        let length = chunk.len();
        match length {
            0 => reader.end(),
            _ => reader.push(chunk),
        }
        source.consume(length);
        while let Some(line) = reader.next_line().map_err(from_core)? {
            if let Kind::Error = line.kind {
                let error = match serde_json::from_slice(line.json) {
                    Ok(ErrorLine { error }) => anyhow!(error),
                    Err(_) => anyhow!("the export failed here; export again"),
                };
                bail!(error.context(format!("line {}", line.number)));
            }
            visit(line)?;
        }
        if length == 0 {
            return Ok(());
        }
    }
}

/// Converts an error of the core to the one that a server would answer with.
pub(super) fn from_core(error: ringlab_core::store::ApiError) -> ApiError {
    ApiError::new(error.code.name(), error.to_string())
}
