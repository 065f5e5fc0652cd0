//! Splits a backup into lines and checks that it is complete. The server validates the records.
//!
//! A record that a JSON formatter has spread over several lines is joined into one.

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

/// A position in JSON text.
#[derive(Default)]
struct Nesting {
    open_objects: u64,
    is_in_string: bool,
    is_escaped: bool,
}

impl Nesting {
    /// Moves past `text`, and returns whether an object is still open.
    fn scan(&mut self, text: &[u8]) -> bool {
        for &byte in text {
            match (self.is_in_string, byte) {
                _ if self.is_escaped => self.is_escaped = false,
                (true, b'\\') => self.is_escaped = true,
                (_, b'"') => self.is_in_string = !self.is_in_string,
                (false, b'{') => self.open_objects += 1,
                (false, b'}') => self.open_objects = self.open_objects.saturating_sub(1),
                _ => {}
            }
        }
        self.open_objects > 0
    }
}

pub(super) struct Reader<R> {
    source: BufReader<R>,
    bytes: Vec<u8>,
    number: u64,
    /// The number of further lines that were joined to the current one.
    joined: u64,
    /// Records since the last header, until its end line arrives.
    records: Option<u64>,
}

impl<R: Read> Reader<R> {
    pub(super) fn new(source: R) -> Self {
        Self {
            source: BufReader::new(source),
            bytes: Vec::new(),
            number: 0,
            joined: 0,
            records: None,
        }
    }

    /// Moves to the next line and returns its kind, or `None` after a complete backup.
    pub(super) fn advance(&mut self) -> Result<Option<Line>> {
        self.number = self.next_number();
        self.joined = 0;
        self.read_line()
            .with_context(|| format!("line {}", self.number))
    }

    /// Returns the current line, with a terminator for each line that it took in the file.
    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the current line's number, counting from 1.
    pub(super) fn number(&self) -> u64 {
        self.number
    }

    /// Returns the number of the line after the current one and any that were joined to it.
    pub(super) fn next_number(&self) -> u64 {
        self.number + self.joined + 1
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
        ensure!(
            !self.bytes.trim_ascii().starts_with(b"["),
            "found a JSON array, but a backup has one record a line; convert it with `jq -c '.[]'`"
        );
        let mut parsed = serde_json::from_slice(&self.bytes);
        if parsed.as_ref().is_err_and(serde_json::Error::is_eof) && self.join_lines()? {
            parsed = serde_json::from_slice(&self.bytes);
        }
        match parsed {
            Ok(fields) => self.classify(fields).map(Some),
            Err(error) if error.is_eof() => bail!("the line is truncated"),
            Err(_) if self.joined > 0 => bail!(
                "the record from here to line {} is invalid; expected the output of `ringlab export`",
                self.number + self.joined
            ),
            Err(error) => bail!(
                "invalid at column {}; expected the uncompressed output of `ringlab export`",
                error.column()
            ),
        }
    }

    /// Appends lines until the object that the current one opens is closed. Returns `false` if the
    /// file ends first, or a line ends within a string.
    fn join_lines(&mut self) -> Result<bool> {
        let (mut nesting, mut scanned) = (Nesting::default(), 0);
        while nesting.scan(&self.bytes[scanned..]) {
            self.bytes.truncate(self.bytes.trim_ascii_end().len());
            self.bytes.push(b' ');
            scanned = self.bytes.len();
            let room = LINE_BYTES_MAX.saturating_sub(scanned as u64);
            ensure!(room > 0, "the record exceeds {LINE_BYTES_MAX} bytes");
            let mut source = self.source.by_ref().take(room);
            if nesting.is_in_string || source.read_until(b'\n', &mut self.bytes)? == 0 {
                return Ok(false);
            }
            self.joined += 1;
        }
        self.bytes.extend((0..self.joined).map(|_| b'\n'));
        Ok(true)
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
