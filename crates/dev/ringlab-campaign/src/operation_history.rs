//! The client-visible history of a run, and its JSON Lines format.
//!
//! The first line states the run's guarantees and each further line is one operation, so a file can
//! be checked on its own.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::workload::{OperationRecord, OperationStatus};
use ringlab_core::internal::sorted::SortedMap;

/// Maximum number of operations in a history, far more than a run produces.
pub const OPERATIONS_MAX: usize = 10_000;
/// Maximum line length in bytes.
pub const LINE_BYTES_MAX: usize = 1 << 20;

/// The guarantees that apply to a run, given its settings and faults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Guarantees {
    /// Every read sees each write acknowledged before it started, or a superseding write.
    pub regular: bool,
    /// No read returns a value superseded by a write acknowledged before the read started.
    pub exact: bool,
    /// The time in microseconds by which all replicas had converged, unless last-writer-wins may
    /// have dropped writes. Later reads miss nothing, and every key and set is read again
    /// afterwards.
    pub settled: Option<u64>,
    /// The preloaded values, by key.
    pub loaded: SortedMap<String, String>,
}

/// The operations of a run and the guarantees they must satisfy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OperationHistory {
    /// The guarantees that apply.
    pub promises: Guarantees,
    /// The operations, in order of completion.
    pub operations: Vec<OperationRecord>,
}

/// An error parsing a history.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {what}")]
pub struct ParseHistoryError {
    /// The one-based line number.
    pub line: usize,
    /// The one-based column, in bytes.
    pub column: usize,
    /// What was found and what was expected.
    pub what: String,
}

impl OperationHistory {
    /// Serializes the history as JSON Lines.
    ///
    /// # Errors
    ///
    /// Forwards errors from `serde_json`, although these types cannot cause any.
    pub fn write(&self) -> Result<String, serde_json::Error> {
        let mut text = serde_json::to_string(&self.promises)? + "\n";
        for operation in &self.operations {
            text += &serde_json::to_string(operation)?;
            text.push('\n');
        }
        Ok(text)
    }

    /// Parses a history from JSON Lines, in O(bytes).
    ///
    /// # Errors
    ///
    /// Fails at the first line that is malformed, exceeds a size limit or ends before it starts.
    pub fn read(text: &str) -> Result<Self, ParseHistoryError> {
        let mut lines = text
            .lines()
            .enumerate()
            .map(|(index, line)| (index + 1, line));
        let Some((number, first)) = lines.next() else {
            let message = "the text is empty: expected the run's guarantees, such \
                        as {\"regular\":true,\"exact\":true,\"settled\":null,\"loaded\":{}}";
            return Err(parse_error(1, 1, message.into()));
        };
        let guarantees = parse_line(number, first)?;
        let mut operations = Vec::new();
        for (number, line) in lines {
            if operations.len() == OPERATIONS_MAX {
                let message = format!("too many operations: the limit is {OPERATIONS_MAX}");
                return Err(parse_error(number, 1, message));
            }
            let operation: OperationRecord = parse_line(number, line)?;
            if operation.ended < operation.began {
                let message = format!(
                    "the operation ends at {}, before it starts: expected {} or later",
                    operation.ended, operation.began
                );
                return Err(parse_error(number, 1, message));
            }
            operations.push(operation);
        }
        Ok(Self {
            promises: guarantees,
            operations,
        })
    }

    /// Returns the one-based line number of the operation at `index`.
    #[must_use]
    pub const fn line_of(index: usize) -> usize {
        index + 2
    }
}

fn parse_line<T: DeserializeOwned>(line: usize, text: &str) -> Result<T, ParseHistoryError> {
    if text.len() > LINE_BYTES_MAX {
        let message = format!("the line is too long: the limit is {LINE_BYTES_MAX} bytes");
        return Err(parse_error(line, LINE_BYTES_MAX + 1, message));
    }
    serde_json::from_str(text).map_err(|error| {
        let reason = error.to_string();
        let location = format!(" at line {} column {}", error.line(), error.column());
        let reason = reason.strip_suffix(&location).unwrap_or(&reason);
        let message = match reason {
            "trailing characters" => "trailing characters: expected the end of the line".to_owned(),
            reason if error.is_eof() => {
                format!("{reason}: expected the rest of the record on this line")
            }
            reason => reason.to_owned(),
        };
        parse_error(line, error.column().max(1), message)
    })
}

const fn parse_error(line: usize, column: usize, message: String) -> ParseHistoryError {
    ParseHistoryError {
        line,
        column,
        what: message,
    }
}

/// Returns whether the operation may have taken effect.
pub(crate) const fn may_have_applied(operation: &OperationRecord) -> bool {
    !matches!(operation.end, OperationStatus::Refused)
}

#[cfg(test)]
mod tests;
