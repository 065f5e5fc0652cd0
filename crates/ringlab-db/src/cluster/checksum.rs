//! Checksums for the server's small text files, so that a damaged one is neither believed nor taken
//! for an absent one. Releases up to 0.3.0 wrote the same text without them.

use std::io::ErrorKind::{NotADirectory, NotFound};
use std::path::Path;
use std::{fs, io};

const LABEL: &str = " checksum=";

/// What a file holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stored<T> {
    Absent,
    Damaged,
    Intact(T),
}

impl<T> Stored<T> {
    pub(super) fn intact(self) -> Option<T> {
        match self {
            Self::Intact(value) => Some(value),
            Self::Absent | Self::Damaged => None,
        }
    }
}

pub(super) fn of(bytes: &[u8]) -> String {
    format!("{:016x}", seahash::hash(bytes))
}

/// Returns a line with `text` and its checksum.
pub(super) fn seal(text: &str) -> String {
    format!("{text}{LABEL}{}\n", of(text.as_bytes()))
}

/// Returns the text of a line, unless its checksum is wrong or its end is missing. A line whose label is
/// damaged passes whole, so the caller must parse it strictly.
pub(super) fn unseal(line: &[u8]) -> Option<&str> {
    let line = str::from_utf8(line).ok()?.strip_suffix('\n')?;
    match line.split_once(LABEL) {
        Some((text, checksum)) => (checksum == of(text.as_bytes())).then_some(text),
        None => Some(line),
    }
}

/// Returns `None` only if there is no such file.
pub(super) fn read_bytes(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Err(error) if matches!(error.kind(), NotFound | NotADirectory) => Ok(None),
        read => read.map(Some),
    }
}

/// Reads a file of one line.
pub(super) fn read<T>(path: &Path, parse: impl FnOnce(&str) -> Option<T>) -> io::Result<Stored<T>> {
    Ok(read_bytes(path)?.map_or(Stored::Absent, |line| {
        unseal(&line)
            .and_then(parse)
            .map_or(Stored::Damaged, Stored::Intact)
    }))
}
