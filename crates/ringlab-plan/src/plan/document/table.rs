//! Tables whose cells keep their type, so that CSV gets plain numbers and people get units.

use std::fmt;

use ringlab_core::keyspace::Load;

use crate::plan::{KeySummary, Measure, format};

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

/// A way to render a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Style {
    /// Aligned columns, for a terminal.
    Text,
    /// Markdown.
    Markdown,
    /// CSV.
    Csv,
}

struct Layout {
    style: Style,
    /// Each column's width, and whether it is aligned to the right.
    columns: Vec<(usize, bool)>,
}

/// Builds a table column by column.
pub(crate) struct Builder<'a, T> {
    table: Table,
    items: &'a [T],
}

/// Returns a function that renders further rows as lines below a table, so that a long one need not
/// be held in memory. A wider cell overflows its column.
pub fn row_renderer(table: &Table, style: Style) -> impl Fn(&[Cell]) -> String + use<> {
    let layout = table.layout(style, usize::MAX);
    move |row| layout.line(row.iter().map(|cell| style.render(cell)))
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
        self.section(Style::Csv, usize::MAX)
    }

    /// Renders the heading, the header and the first rows.
    pub(super) fn section(&self, style: Style, max_rows: usize) -> String {
        let layout = self.layout(style, max_rows);
        let header = layout.line(self.columns.iter().cloned());
        let mut text = match style {
            Style::Text => format!("{}\n{header}", self.heading(max_rows)),
            Style::Markdown => {
                let rule = |&(_, is_numeric): &_| if is_numeric { "--:" } else { "---" }.to_owned();
                let rules = layout.line(layout.columns.iter().map(rule));
                format!("## {}\n\n{header}{rules}", self.heading(max_rows))
            }
            Style::Csv => header,
        };
        for row in self.rows.iter().take(max_rows) {
            text += &layout.line(row.iter().map(|cell| style.render(cell)));
        }
        text
    }

    fn layout(&self, style: Style, max_rows: usize) -> Layout {
        let column = |(index, name): (usize, &String)| {
            let rows = self.rows.iter().take(max_rows);
            let widths = rows.map(|row| row[index].to_string().chars().count());
            let width = widths.fold(name.chars().count(), usize::max);
            (width.min(WIDTH_MAX), self.is_numeric(index))
        };
        Layout {
            style,
            columns: self.columns.iter().enumerate().map(column).collect(),
        }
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
}

impl Style {
    fn render(self, cell: &Cell) -> String {
        match self {
            Self::Text => cell.to_string(),
            Self::Markdown => format::markdown(&cell.to_string()),
            Self::Csv => cell.csv(),
        }
    }
}

impl Layout {
    fn line(&self, cells: impl Iterator<Item = String>) -> String {
        let pad = |(cell, &(width, is_numeric))| match self.style {
            Style::Text if is_numeric => format!("{cell:>width$}"),
            Style::Text => format!("{cell:width$}"),
            Style::Markdown | Style::Csv => cell,
        };
        let cells: Vec<String> = cells.zip(&self.columns).map(pad).collect();
        match self.style {
            Style::Text => format!("  {}\n", cells.join("  ").trim_end()),
            Style::Markdown => format!("| {} |\n", cells.join(" | ")),
            Style::Csv => cells.join(",") + "\n",
        }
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
    pub(crate) fn loads(self, input: &KeySummary, load: impl Fn(&T) -> Load) -> Self {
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

    pub(crate) fn key(key: &str) -> Self {
        Self::text(if key.is_empty() { "(empty)" } else { key })
    }

    pub(crate) fn list(items: &[String]) -> Self {
        Self::text(&items.join(", "))
    }

    /// Returns one measure of `load`, unless the input has none of it.
    pub(crate) fn load(by: Measure, load: Load, input: &KeySummary) -> Self {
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
