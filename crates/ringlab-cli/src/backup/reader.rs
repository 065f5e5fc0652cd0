//! Splits a backup into lines and checks that it is complete. The server validates the records.

use std::io::{BufRead, BufReader, Read};

use anyhow::{Context, Result, bail, ensure};
use ringlab_client::ApiError;
use serde::Deserialize;
use serde_json::Value;

/// Holds the default maximum of 100 siblings of 1 MiB each, in base64.
const LINE_BYTES_MAX: u64 = 256 << 20;

pub(super) enum Line {
    Header { estimated_keys: u64 },
    Record { key: Value },
    End,
    Blank,
}

/// The fields that tell the kinds of line apart.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    format: Option<String>,
    version: u64,
    estimated_keys: u64,
    key: Option<Value>,
    end: bool,
    keys: u64,
    error: Option<ApiError>,
}

pub(super) struct Reader<R> {
    source: BufReader<R>,
    bytes: Vec<u8>,
    number: u64,
    /// Records since the last header, until its end line arrives.
    records: Option<u64>,
}

impl<R: Read> Reader<R> {
    pub(super) fn new(source: R) -> Self {
        Self {
            source: BufReader::new(source),
            bytes: Vec::new(),
            number: 0,
            records: None,
        }
    }

    /// Moves to the next line and returns its kind, or `None` after a complete backup.
    pub(super) fn advance(&mut self) -> Result<Option<Line>> {
        self.number += 1;
        self.read_line()
            .with_context(|| format!("line {}", self.number))
    }

    /// Returns the current line, including its terminator.
    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the current line's number, counting from 1.
    pub(super) fn number(&self) -> u64 {
        self.number
    }

    fn read_line(&mut self) -> Result<Option<Line>> {
        self.bytes.clear();
        let mut source = self.source.by_ref().take(LINE_BYTES_MAX);
        if source.read_until(b'\n', &mut self.bytes)? == 0 {
            ensure!(self.number > 1, "the backup is empty");
            ensure!(
                self.records.is_none(),
                "the backup is truncated: its end line is missing"
            );
            return Ok(None);
        }
        ensure!(
            source.limit() > 0,
            "the line exceeds {LINE_BYTES_MAX} bytes"
        );
        if self.bytes.trim_ascii().is_empty() {
            return Ok(Some(Line::Blank));
        }
        match serde_json::from_slice(&self.bytes) {
            Ok(fields) => self.classify(fields).map(Some),
            Err(error) if error.is_eof() => bail!("the line is truncated"),
            Err(error) => bail!(
                "invalid at column {}; expected the uncompressed output of `ringlab export`",
                error.column()
            ),
        }
    }

    fn classify(&mut self, fields: Fields) -> Result<Line> {
        let Fields {
            version,
            estimated_keys,
            keys,
            ..
        } = fields;
        if let Some(error) = fields.error {
            bail!(error);
        }
        if let Some(format) = fields.format {
            ensure!(
                format == "ringlab-export" && version == 1,
                "unsupported format {format:?}, version {version}; use the release that wrote it"
            );
            ensure!(
                self.records.replace(0).is_none(),
                "the backup before this one is truncated"
            );
            return Ok(Line::Header { estimated_keys });
        }
        if fields.end {
            let found = self
                .records
                .take()
                .context("the backup has no header line")?;
            ensure!(
                found == keys,
                "the backup should have {keys} keys but has {found}"
            );
            return Ok(Line::End);
        }
        let key = fields.key.context("the record has no `key`")?;
        self.records = self.records.map(|count| count + 1);
        Ok(Line::Record { key })
    }
}
