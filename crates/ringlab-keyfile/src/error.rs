//! Bad rows and fatal errors. Messages have no final full stop, so callers can embed them.

use std::fmt;

use ringlab_core::keyspace::{KeyError, LOAD_MAX};
use serde::{Deserialize, Serialize};

/// Maximum number of bad rows listed in a report. Later ones are only counted.
pub const BAD_ROWS_KEPT_MAX: usize = 100;

/// A rejected row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("line {line}: {reason}")]
pub struct BadRow {
    /// The line on which the row starts, counting from 1.
    pub line: u64,
    /// Why the row was rejected.
    pub reason: BadRowReason,
}

/// The reason a row was rejected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum BadRowReason {
    /// The key cannot be stored.
    #[error(transparent)]
    Key(KeyError),
    /// The row ends before the key column.
    #[error("the row has no key")]
    NoKey,
    /// The request count is not a whole number or is too large.
    #[error("requests {text:?}: a whole number is expected, at most {LOAD_MAX}")]
    Requests {
        /// The start of the invalid field.
        text: String,
    },
    /// The size is not a whole number or is too large.
    #[error("bytes {text:?}: a whole number is expected, at most {LOAD_MAX}")]
    Bytes {
        /// The start of the invalid field.
        text: String,
    },
    /// The row has more columns than the table.
    #[error("more than {most} columns")]
    TooManyColumns {
        /// The maximum number of columns.
        most: u64,
    },
    /// The row exceeds the length limit.
    #[error("longer than {limit} bytes")]
    TooLong {
        /// The limit in bytes.
        limit: u64,
    },
    /// A quote is not closed on this line or soon after. The following lines are parsed as separate
    /// rows.
    #[error("a quote opens and is not closed")]
    UnfinishedQuote,
    /// The key contains a NUL byte.
    #[error("has a zero byte")]
    ZeroByte,
    /// The row is not UTF-8, and its format cannot hold other bytes.
    #[error("\"{text}\" is not UTF-8")]
    NotUtf8 {
        /// The bytes around the first invalid one, escaped.
        text: String,
    },
    /// The line is not a valid JSON row.
    #[error("{text}{}", if *.column > 0 { format!(" at column {column}") } else { String::new() })]
    Json {
        /// The column of the error, counting from 1, or 0 if it applies to the whole line.
        column: u64,
        /// The JSON parser's message.
        text: String,
    },
}

/// An error that aborts an import. Previously loaded data is unaffected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum ImportError {
    /// The file has no rows.
    #[error("the file has no rows")]
    Empty,
    /// The file is binary, or is UTF-16 without a byte order mark.
    #[error(
        "line {line} has a zero byte, so the file is not text; save it as CSV, unpack it, or if it is \
         UTF-16, set the encoding to utf-16le or utf-16be"
    )]
    NotText {
        /// The first line that has a zero byte.
        line: u64,
    },
    /// The gzip data is truncated or its final checksum is wrong. The decoder does not distinguish
    /// the two.
    #[error("the gzip data is cut off, or its checksum wrong, after byte {at}")]
    GzipEnd {
        /// The file's length in bytes.
        at: u64,
    },
    /// The gzip data is corrupt.
    #[error("the gzip data is corrupt shortly after byte {at}")]
    GzipCorrupt {
        /// The offset shortly after which the corruption was detected.
        at: u64,
    },
    /// The file is too large.
    #[error("the file is larger than {limit} bytes, before or after decompression")]
    TooLarge {
        /// The maximum size in bytes, both before and after decompression.
        limit: u64,
    },
    /// The keyspace is full.
    #[error("line {line}: {reason}")]
    Full {
        /// The first line that did not fit.
        line: u64,
        /// The limit that was reached.
        #[source]
        reason: KeyError,
    },
    /// The file has no valid rows.
    #[error(fmt = fmt_every_row_bad)]
    EveryRowBad {
        /// The number of rows.
        rows: u64,
        /// The first rejected row.
        first: BadRow,
    },
}

fn fmt_every_row_bad(rows: &u64, first: &BadRow, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    match rows {
        0 => write!(f, "{}", first.reason),
        1 => write!(f, "the file's only row is bad: {first}"),
        _ => write!(
            f,
            "all {rows} rows are bad, starting with {first}; set the format or the columns"
        ),
    }
}
