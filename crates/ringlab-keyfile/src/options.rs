//! The options that say how to read a file, and its errors.

use std::fmt;
use std::str::FromStr;

use ringlab_plan::placement::topology::{Hashed, KeyKind};
use serde::{Deserialize, Serialize};

use super::Role;
use crate::ImportError;

/// How to read a key file. What is unset must be evident from the file.
///
/// A column is given by its name or its number, from 1. `none` leaves requests or bytes out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Options {
    /// The format. With [`Syntax::Lines`], every line is a key, even if it looks like a comment.
    pub format: Option<Syntax>,
    /// A label such as `utf-16le` or `windows-1251`. With `utf-8`, keys are the bytes as they are.
    /// Without one, the file must have a byte order mark, or keys in UTF-8.
    pub encoding: Option<String>,
    /// The number of lines before the header or the first row.
    pub skip_lines: Option<u32>,
    /// Whether the first row names the columns.
    pub header: Option<bool>,
    /// The column of the keys. For a composite key, its columns with commas between them.
    pub key_column: Option<String>,
    /// The column of the request counts. Without one, each row is one request.
    pub requests_column: Option<String>,
    /// The column of the sizes.
    pub bytes_column: Option<String>,
    /// The decimal mark, `.` or `,`. When it is given, fractions are rounded instead of asked about.
    pub decimal: Option<char>,
    /// Whether spaces around a key are removed. Without it, they are an error in a list or a table,
    /// unless the format is given as [`Syntax::Lines`] or most rows are padded.
    pub trim_keys: Option<bool>,
    /// Whether a row that could be a total is a key. Without it, only an evident total is skipped.
    pub keep_totals: Option<bool>,
    /// Takes keys such as `1.23E+11` or `1001.0` as they are. Otherwise they are an error, unless the
    /// format is given as [`Syntax::Lines`].
    pub keep_floats: bool,
    /// What the topology hashes, which picks the default column of a log, and tells whether the
    /// keys are those of Kafka records, Graphite metrics or composite ones.
    pub hashed: Option<Hashed>,
}

/// The format of a key file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Syntax {
    /// One key a line.
    Lines,
    /// Columns separated by commas.
    Csv,
    /// Columns separated by tabs.
    Tsv,
    /// Columns separated by semicolons.
    SemicolonCsv,
    /// Columns separated by `|`, as from `psql -A` or sqlite3.
    Pipes,
    /// Columns separated by spaces.
    Spaces,
    /// A count and then the key, as from `uniq -c`.
    Uniq,
    /// A table with rules, as from psql, mysql or cqlsh.
    Table,
    /// A JSON array or object, or a series of objects.
    Json,
    /// One JSON value a line.
    JsonLines,
    /// The output of `KEYS`, `SCAN`, `MONITOR` or `--hotkeys`.
    RedisCli,
    /// A log with quoted request lines, as from nginx, Apache, HAProxy or Envoy.
    AccessLog,
    /// The output of memcached's `lru_crawler metadump`.
    Metadump,
    /// A log of TCP connections, as from HAProxy or nginx's `stream` module.
    TcpLog,
    /// The records that Kafka's console consumer or `kcat -J` prints.
    KafkaConsole,
    /// The paths of Graphite's whisper files, each of which stands for its metric.
    Whisper,
}

/// The reason that a key file cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ReadError {
    /// The file is empty, damaged or too large.
    #[error(transparent)]
    Import(#[from] ImportError),
    /// The file is cut off, or is not a list of keys.
    #[error("{0}")]
    Invalid(String),
    /// The file is ambiguous, or an option does not fit it.
    #[error("{message}; set the {option} option")]
    Option {
        /// The option that settles it, by its serialized name, such as `keyColumn`.
        option: &'static str,
        /// The problem and the choices.
        message: String,
    },
}

pub(super) fn needs(option: &'static str, message: impl Into<String>) -> ReadError {
    ReadError::Option {
        option,
        message: message.into(),
    }
}

impl Options {
    pub(super) fn kind(&self) -> &KeyKind {
        self.hashed
            .as_ref()
            .map_or(&KeyKind::Plain, |hashed| &hashed.kind)
    }

    pub(super) fn has_records(&self) -> bool {
        *self.kind() == KeyKind::Record
    }

    pub(super) fn column(&self, role: Role) -> Option<&str> {
        [&self.key_column, &self.requests_column, &self.bytes_column][role as usize].as_deref()
    }
}

impl Syntax {
    /// Every format.
    pub const ALL: &[Self] = &[
        Self::Lines,
        Self::Csv,
        Self::Tsv,
        Self::SemicolonCsv,
        Self::Pipes,
        Self::Spaces,
        Self::Uniq,
        Self::Table,
        Self::Json,
        Self::JsonLines,
        Self::RedisCli,
        Self::AccessLog,
        Self::Metadump,
        Self::TcpLog,
        Self::KafkaConsole,
        Self::Whisper,
    ];

    /// Returns the name that [`FromStr`] accepts.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Lines => "lines",
            Self::Csv => "csv",
            Self::Tsv => "tsv",
            Self::SemicolonCsv => "semicolon-csv",
            Self::Pipes => "pipes",
            Self::Spaces => "spaces",
            Self::Uniq => "uniq",
            Self::Table => "table",
            Self::Json => "json",
            Self::JsonLines => "json-lines",
            Self::RedisCli => "redis-cli",
            Self::AccessLog => "access-log",
            Self::Metadump => "metadump",
            Self::TcpLog => "tcp-log",
            Self::KafkaConsole => "kafka-console",
            Self::Whisper => "whisper",
        }
    }

    pub(super) const fn delimiter(self) -> Option<u8> {
        match self {
            Self::Csv => Some(b','),
            Self::Tsv => Some(b'\t'),
            Self::SemicolonCsv => Some(b';'),
            Self::Pipes => Some(b'|'),
            _ => None,
        }
    }
}

impl fmt::Display for Syntax {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Syntax {
    type Err = ReadError;

    fn from_str(name: &str) -> Result<Self, ReadError> {
        let names: Vec<_> = Self::ALL.iter().map(|syntax| syntax.name()).collect();
        let found = Self::ALL
            .iter()
            .copied()
            .find(|syntax| syntax.name() == name);
        found.ok_or_else(|| {
            needs(
                "format",
                format!("{name:?} is not one of {}", names.join(", ")),
            )
        })
    }
}
