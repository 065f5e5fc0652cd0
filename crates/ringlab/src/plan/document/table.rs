//! Tables whose cells keep their type, so that CSV gets plain numbers and people get units.

use std::fmt;

use crate::keyspace::Load;
use crate::plan::{Input, Measure, format};

/// A longer cell overflows instead of widening its column.
const WIDTH_MAX: usize = 64;

/// A table of a [`Document`](super::Document). Columns that would be empty are left out.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Table {
    /// A stable name, such as `transfers`.
    pub id: String,
    /// The heading.
    pub title: String,
    /// The column names.
    pub columns: Vec<String>,
    /// The rows.
    pub rows: Vec<Vec<Cell>>,
}

/// A value in a [`Table`]. `Display` formats it for people.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub enum Cell {
    /// No value.
    Empty,
    /// Plain text.
    Text(String),
    /// A number of things.
    Count(u64),
    /// A size.
    Bytes(u64),
    /// A share of 1.
    Share(f64),
    /// A ratio.
    Factor(f64),
    /// Any other number.
    Number(f64),
}

/// Builds a table column by column.
pub(crate) struct Builder<'a, T> {
    table: Table,
    items: &'a [T],
}

impl Table {
    pub(crate) const MEASURES: [(&str, Measure); 3] = [
        ("Keys", Measure::Keys),
        ("Bytes", Measure::Bytes),
        ("Requests", Measure::Requests),
    ];

    pub(crate) fn of<'a, T>(id: &str, title: &str, items: &'a [T]) -> Builder<'a, T> {
        let table = Self {
            id: id.to_owned(),
            title: title.to_owned(),
            columns: Vec::new(),
            rows: vec![Vec::new(); items.len()],
        };
        Builder { table, items }
    }

    /// Returns whether a column holds numbers, and so is aligned to the right.
    #[must_use]
    pub fn is_numeric(&self, column: usize) -> bool {
        !self
            .rows
            .iter()
            .any(|row| matches!(row[column], Cell::Text(_)))
    }

    /// Renders as CSV that is safe to open in a spreadsheet. Shares are fractions of 1.
    #[must_use]
    pub fn csv(&self) -> String {
        self.grid(usize::MAX, Cell::csv)
            .iter()
            .map(|row| row.join(",") + "\n")
            .collect()
    }

    pub(super) fn text(&self, max_rows: usize) -> String {
        let mut grid = self.grid(max_rows, Cell::to_string);
        for column in 0..self.columns.len() {
            let width = grid
                .iter()
                .map(|row| row[column].chars().count())
                .fold(0, usize::max)
                .min(WIDTH_MAX);
            let is_numeric = self.is_numeric(column);
            for cell in grid.iter_mut().map(|row| &mut row[column]) {
                *cell = if is_numeric {
                    format!("{cell:>width$}")
                } else {
                    format!("{cell:width$}")
                };
            }
        }
        let rows: String = grid
            .iter()
            .map(|row| format!("  {}\n", row.join("  ").trim_end()))
            .collect();
        format!("{}\n{rows}", self.heading(max_rows))
    }

    pub(super) fn markdown(&self, max_rows: usize) -> String {
        let mut grid = self.grid(max_rows, |cell| format::markdown(&cell.to_string()));
        let rule = |column| {
            if self.is_numeric(column) {
                "--:"
            } else {
                "---"
            }
            .to_owned()
        };
        grid.insert(1, (0..self.columns.len()).map(rule).collect());
        let rows: String = grid
            .iter()
            .map(|row| format!("| {} |\n", row.join(" | ")))
            .collect();
        format!("## {}\n\n{rows}", self.heading(max_rows))
    }

    fn heading(&self, max_rows: usize) -> String {
        match self.rows.len() {
            rows if rows > max_rows => format!(
                "{} (first {max_rows} of {})",
                self.title,
                format::count(rows as u64)
            ),
            _ => self.title.clone(),
        }
    }

    /// Returns the header and the rendered rows.
    fn grid(&self, max_rows: usize, render: fn(&Cell) -> String) -> Vec<Vec<String>> {
        let rows = self
            .rows
            .iter()
            .take(max_rows)
            .map(|row| row.iter().map(render).collect());
        std::iter::once(self.columns.clone()).chain(rows).collect()
    }
}

impl<T> Builder<'_, T> {
    pub(crate) fn column(mut self, name: &str, cell: impl Fn(&T) -> Cell) -> Self {
        if self.items.is_empty() || self.items.iter().any(|item| cell(item) != Cell::Empty) {
            self.table.columns.push(name.to_owned());
            for (row, item) in self.table.rows.iter_mut().zip(self.items) {
                row.push(cell(item));
            }
        }
        self
    }

    /// Adds a column for each measure.
    pub(crate) fn loads(self, input: &Input, load: impl Fn(&T) -> Load) -> Self {
        Table::MEASURES.into_iter().fold(self, |table, (name, by)| {
            table.column(name, |item| Cell::load(by, load(item), input))
        })
    }

    pub(crate) fn build(self) -> Table {
        self.table
    }
}

impl Cell {
    pub(crate) fn text(text: &str) -> Self {
        if text.is_empty() {
            Self::Empty
        } else {
            Self::Text(text.to_owned())
        }
    }

    pub(crate) fn list(items: &[String]) -> Self {
        Self::text(&items.join(", "))
    }

    /// Returns one measure of `load`, unless the input has none of it.
    pub(crate) fn load(by: Measure, load: Load, input: &Input) -> Self {
        let total = input.total;
        match by {
            Measure::Keys if input.is_hash_space => Self::Share(by.share(load, total)),
            _ if input.is_hash_space => Self::Empty,
            _ if by.of(total) == 0 => Self::Empty,
            Measure::Bytes => Self::Bytes(load.bytes),
            _ => Self::Count(by.of(load)),
        }
    }

    fn csv(&self) -> String {
        match self {
            Self::Empty => String::new(),
            Self::Text(text) => format::csv_field(text),
            Self::Count(number) | Self::Bytes(number) => number.to_string(),
            Self::Share(number) | Self::Factor(number) | Self::Number(number) => number.to_string(),
        }
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match *self {
            Self::Empty => String::new(),
            Self::Text(ref text) => format::printable(text),
            Self::Count(number) => format::count(number),
            Self::Bytes(number) => format::bytes(number),
            Self::Share(share) => format::percent(share),
            Self::Factor(ratio) => format::factor(ratio),
            Self::Number(number) => number.to_string(),
        })
    }
}
