//! The summary of an import.

use ringlab_core::keyspace::Load;
use ringlab_keyfile::BadRow;
use serde::{Deserialize, Serialize};

/// A summary of a completed import.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportReport {
    /// The file name, or empty for generated keys.
    pub label: String,
    /// The detected format, or `None` for generated keys.
    pub format: Option<Format>,
    /// Whether the file was compressed.
    pub gzip: bool,
    /// Number of rows, including bad ones but not blank lines or the header.
    pub rows: u64,
    /// Number of valid rows that repeated an earlier key and were added to its load.
    pub duplicates: u64,
    /// Number of rejected rows.
    pub bad_rows: u64,
    /// The first rejected rows, up to [`BAD_ROWS_KEPT_MAX`](ringlab_keyfile::internal::BAD_ROWS_KEPT_MAX).
    pub first_bad: Vec<BadRow>,
    /// The combined load of all distinct keys.
    pub total: Load,
}

/// The format of a key file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Format {
    /// One key per line.
    Lines,
    /// Comma-separated values.
    Csv,
    /// Tab-separated values.
    Tsv,
    /// Semicolon-separated values, as exported by spreadsheets in locales with a decimal comma.
    SemicolonCsv,
    /// One JSON object or string per line.
    JsonLines,
}
