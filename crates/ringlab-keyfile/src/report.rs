//! How a key file was read.

use ringlab_plan::internal::{Dump, format};
use serde::{Deserialize, Serialize};

use super::Syntax;
use crate::BadRow;

const NOTES_MAX: usize = 20;
const BAD_ROWS_SHOWN: usize = 10;
const EXCERPT_CHARS: usize = 32;

/// How the reader took the file, and the rows that it left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Report {
    /// The format, once it is known.
    pub format: Option<Syntax>,
    /// The character encoding.
    pub encoding: String,
    /// Whether the file is compressed.
    pub gzip: bool,
    /// The line of the header, if there is one.
    pub header_line: Option<u64>,
    /// Every column, used or not.
    pub columns: Vec<Column>,
    /// The first few rows, shortened.
    pub preview: Vec<Vec<String>>,
    /// The first key, in quotes and shortened.
    pub example: Option<String>,
    /// The number of rows, including bad ones.
    pub rows: u64,
    /// The number of bad rows.
    pub bad_rows: u64,
    /// The first hundred of them.
    pub first_bad: Vec<BadRow>,
    /// Skipped titles and totals, and anything that the user should check.
    pub notes: Vec<String>,
    /// What a dump of Kafka records tells besides its keys. It is not serialized.
    #[serde(skip)]
    #[doc(hidden)]
    pub dump: Dump,
    /// The number of a log's lines that record no request to a server.
    #[serde(skip)]
    pub(crate) unserved: u64,
    /// After a question about the format or a column, the options that could settle it.
    #[serde(skip)]
    pub(crate) answers: Vec<Vec<(&'static str, String)>>,
}

/// A column of a key file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Column {
    /// Its name, or `column 2` and so on.
    pub name: String,
    /// Its use, or `None` if it is ignored.
    pub role: Option<Role>,
}

/// The use of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub enum Role {
    /// The keys.
    Key,
    /// Their request counts.
    Requests,
    /// Their sizes.
    Bytes,
    /// The Kafka partitions in which they were found.
    Partition,
}

impl Role {
    /// The roles that an option can give to a column.
    pub(super) const ALL: [Self; 3] = [Self::Key, Self::Requests, Self::Bytes];

    pub(super) const fn noun(self) -> &'static str {
        ["keys", "requests", "bytes", "partitions"][self as usize]
    }

    pub(super) const fn option(self) -> &'static str {
        ["keyColumn", "requestsColumn", "bytesColumn"][self as usize]
    }
}

impl Report {
    /// Says where the keys are in the file, with an example. A result starts with this.
    #[must_use]
    pub fn heading(&self) -> String {
        let keys = self.columns.iter().filter(|it| it.role == Some(Role::Key));
        let names = Vec::from_iter(keys.map(|column| format!("{:?}", column.name)));
        let source = match (self.format, &names[..]) {
            (Some(Syntax::Lines), _) | (_, []) => "whole lines".to_owned(),
            (_, [name]) if name.starts_with("\"column ") => name.replace('"', ""),
            (_, [name]) => format!("the column {name}"),
            _ => format!("the columns {}", names.join(", ")),
        };
        let example = self.example.iter().map(|key| format!(", such as {key}"));
        format!("Keys: {source}{}", String::from_iter(example))
    }

    /// Describes the format, the columns, the notes and the first bad rows.
    #[must_use]
    pub fn sentences(&self) -> Vec<String> {
        let (mut used, mut ignored) = (Vec::new(), Vec::new());
        for Column { name, role } in &self.columns {
            match role {
                Some(role) => used.push(format!("{} from {name:?}", role.noun())),
                None => ignored.push(format!("{name:?}")),
            }
        }
        if !ignored.is_empty() {
            used.push(format!("ignoring {}", ignored.join(", ")));
        }
        let (rows, syntax) = (
            format::plural(self.rows - self.bad_rows, "row"),
            self.format.unwrap_or(Syntax::Lines),
        );
        let mut sentences = vec![format!(
            "Read {rows} as {syntax} ({}): {}.",
            self.encoding,
            used.join(", ")
        )];
        sentences.extend(self.notes.clone());
        sentences.extend(
            self.first_bad
                .iter()
                .take(BAD_ROWS_SHOWN)
                .map(|row| format!("Left out {row}.")),
        );
        if self.bad_rows > BAD_ROWS_SHOWN as u64 {
            sentences.push(format!(
                "Left out {} in all.",
                format::plural(self.bad_rows, "bad row")
            ));
        }
        sentences
    }

    pub(super) fn note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }

    pub(super) fn skip(&mut self, line: u64, text: &[u8], reason: &str) {
        if self.notes.len() < NOTES_MAX {
            self.note(format!(
                "Skipped line {line}, {reason}: {:?}.",
                excerpt(text)
            ));
        }
    }
}

/// Returns the start of a field, for a message.
pub(super) fn excerpt(field: &[u8]) -> String {
    let start = &field[..field.len().min(4 * EXCERPT_CHARS)];
    String::from_utf8_lossy(start)
        .trim()
        .chars()
        .take(EXCERPT_CHARS)
        .collect()
}
