//! One presentation of every result, as text, Markdown or CSV.

pub(crate) mod table;

pub(super) use self::table::Builder;
use self::table::Style;
pub use self::table::{Cell, Table};
use super::format::{markdown, printable};

/// A result that can be presented.
pub trait Report {
    /// Returns the result as sentences and tables.
    fn document(&self) -> Document;
}

/// A result as sentences and tables. Its strings are plain text, which each format escapes.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Document {
    /// The kind of result.
    pub title: String,
    /// What was read, one a line: the keys, if a file has them, and the placement.
    pub inputs: Vec<String>,
    /// The answer.
    pub summary: String,
    /// Supporting figures, one a line.
    pub details: Vec<String>,
    /// The tables, some of which may have no rows.
    pub tables: Vec<Table>,
    /// Assumptions and caveats.
    pub notes: Vec<String>,
}

impl Document {
    pub(super) fn new(title: &str, summary: &str, tables: impl Into<Vec<Table>>) -> Self {
        Self {
            title: title.to_owned(),
            inputs: Vec::new(),
            summary: summary.to_owned(),
            details: Vec::new(),
            tables: tables.into(),
            notes: Vec::new(),
        }
    }

    /// Starts the document with the placement, and with what that hashes.
    pub(super) fn placed_by(self, placement: &str, hashed: &str) -> Self {
        let inputs = vec![format!("Placement: {placement}, which hashes {hashed}")];
        Self { inputs, ..self }
    }

    /// Finds a table by its [`Table::id`].
    #[must_use]
    pub fn table(&self, id: &str) -> Option<&Table> {
        self.tables.iter().find(|table| table.id == id)
    }

    /// Renders for a terminal, with at most `max_rows` of each table.
    #[must_use]
    pub fn text(&self, max_rows: usize) -> String {
        let mut blocks = vec![
            lines("", &self.inputs, printable),
            printable(&self.summary) + "\n",
            lines("", &self.details, printable),
        ];
        blocks.extend(
            self.filled()
                .map(|table| table.section(Style::Text, max_rows)),
        );
        blocks.push(lines("Note: ", &self.notes, printable));
        join(blocks)
    }

    /// Renders as Markdown, with at most `max_rows` of each table.
    #[must_use]
    pub fn markdown(&self, max_rows: usize) -> String {
        let mut blocks = vec![
            format!("# {}\n", self.title),
            lines("- ", &self.inputs, markdown),
            markdown(&self.summary) + "\n",
            lines("- ", &self.details, markdown),
        ];
        blocks.extend(
            self.filled()
                .map(|table| table.section(Style::Markdown, max_rows)),
        );
        if !self.notes.is_empty() {
            blocks.push(format!(
                "## Notes\n\n{}",
                lines("- ", &self.notes, markdown)
            ));
        }
        join(blocks)
    }

    /// Renders the tables as CSV, with a blank line between them.
    #[must_use]
    pub fn csv(&self) -> String {
        join(self.filled().map(Table::csv).collect())
    }

    fn filled(&self) -> impl Iterator<Item = &Table> {
        self.tables.iter().filter(|table| !table.rows.is_empty())
    }
}

fn lines(prefix: &str, lines: &[String], escape: fn(&str) -> String) -> String {
    lines
        .iter()
        .map(|line| format!("{prefix}{}\n", escape(line)))
        .collect()
}

fn join(mut blocks: Vec<String>) -> String {
    blocks.retain(|block| !block.is_empty());
    blocks.join("\n")
}
