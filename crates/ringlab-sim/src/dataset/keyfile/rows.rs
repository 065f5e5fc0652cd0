//! Feeds parsed rows to the keyspace builder and records the invalid ones.

use ringlab::keyspace::{KeyError, KeyspaceBuilder, LOAD_MAX};

use crate::dataset::loading::{
    BAD_ROWS_KEPT_MAX, BadRow, BadRowReason, ImportError, ImportReport, builder,
};

/// Maximum number of characters of an invalid field to quote in an error.
const EXCERPT_CHARS: usize = 32;

/// A parsed row.
pub(super) struct Row<'text> {
    pub(super) key: &'text [u8],
    pub(super) requests: u64,
    pub(super) bytes: Option<u64>,
}

/// Collects the rows of a file in any format.
pub(super) struct Rows {
    builder: KeyspaceBuilder,
    rows: u64,
    bad_rows: u64,
    first_bad: Vec<BadRow>,
}

impl Rows {
    pub(super) fn new() -> Self {
        Self {
            builder: builder(),
            rows: 0,
            bad_rows: 0,
            first_bad: Vec::new(),
        }
    }

    /// Adds a row or records why it is invalid. Fails only if the keyspace is full.
    pub(super) fn add(
        &mut self,
        line: u64,
        row: Result<Row<'_>, BadRowReason>,
    ) -> Result<(), ImportError> {
        self.rows += 1;
        let reason = match row.and_then(|row| self.push(&row)) {
            Ok(()) => return Ok(()),
            Err(BadRowReason::Key(
                reason @ (KeyError::TooMany { .. } | KeyError::TooManyBytes { .. }),
            )) => return Err(ImportError::Full { line, reason }),
            Err(reason) => reason,
        };
        self.bad_rows += 1;
        if self.first_bad.len() < BAD_ROWS_KEPT_MAX {
            self.first_bad.push(BadRow { line, reason });
        }
        Ok(())
    }

    /// Returns the builder and a report of the row counts. Fails if there is no valid row.
    pub(super) fn finish(mut self) -> Result<(KeyspaceBuilder, ImportReport), ImportError> {
        if self.rows == 0 {
            return Err(ImportError::Empty);
        }
        if self.rows == self.bad_rows {
            return Err(ImportError::EveryRowBad {
                rows: self.rows,
                first: self.first_bad.swap_remove(0),
            });
        }
        let report = ImportReport {
            rows: self.rows,
            bad_rows: self.bad_rows,
            first_bad: self.first_bad,
            ..ImportReport::default()
        };
        Ok((self.builder, report))
    }

    /// Returns the total number of rows and the number of bad rows.
    pub(super) const fn row_counts(&self) -> (u64, u64) {
        (self.rows, self.bad_rows)
    }

    fn push(&mut self, row: &Row<'_>) -> Result<(), BadRowReason> {
        if row.key.contains(&0) {
            return Err(BadRowReason::ZeroByte);
        }
        self.builder
            .push(row.key, row.requests, row.bytes)
            .map_err(BadRowReason::Key)
    }
}

/// Parses an integer from 0 to [`LOAD_MAX`]. A trailing `.0` is accepted, because data frames often
/// export integer columns with missing values as floats.
pub(super) fn parse_count(field: &[u8]) -> Option<u64> {
    let digits = field.trim_ascii();
    let digits = digits.strip_suffix(b".0").unwrap_or(digits);
    let mut number: u64 = 0;
    for digit in digits {
        let digit = digit.is_ascii_digit().then_some(u64::from(digit & 15))?;
        number = number.checked_mul(10)?.checked_add(digit)?;
    }
    (!digits.is_empty() && number <= LOAD_MAX).then_some(number)
}

/// Returns the start of a field for use in an error message.
pub(super) fn excerpt(field: &[u8]) -> String {
    let start = &field[..field.len().min(4 * EXCERPT_CHARS)];
    let text = String::from_utf8_lossy(start);
    text.trim().chars().take(EXCERPT_CHARS).collect()
}
