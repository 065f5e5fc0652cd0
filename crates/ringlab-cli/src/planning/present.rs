//! Prints a report in the chosen format, and errors with the flag that settles them.

use std::io::{self, BufWriter, Write};

use anyhow::{Error, Result, anyhow, ensure};
use clap::Args;
use ringlab_keyfile::{self as keyfile, ImportError, ReadError};
use ringlab_plan::internal::format::count;
use ringlab_plan::internal::{LEAVE_OUT, Style, row_renderer};
use ringlab_plan::plan::{Document, Location, PlanError, Report};
use serde::Serialize;
use serde_json::{Value, json};

use super::cluster::Cluster;
use super::locate::Listing;
use super::questions::{asked_option, flag};
use crate::output::{Output, escape};

const ROWS: usize = 40;

#[derive(Args, Clone)]
#[command(next_help_heading = "Output")]
pub(super) struct Presentation {
    #[command(flatten)]
    pub(super) output: Output,
    /// Print the tables as CSV that is safe to open in a spreadsheet
    #[arg(long, conflicts_with_all = ["json", "markdown"])]
    csv: bool,
    /// Print a Markdown report
    #[arg(long, conflicts_with = "json")]
    markdown: bool,
    /// Print only this table, such as nodes or transfers
    #[arg(long, value_name = "NAME", conflicts_with = "json")]
    table: Option<String>,
    /// Rows to show of each table; CSV and JSON have all [default: 40]
    #[arg(long, value_name = "COUNT")]
    rows: Option<usize>,
}

impl Presentation {
    /// Returns the number of keys that `locate` lists.
    pub(super) fn row_limit(&self) -> usize {
        let limit = self.rows.filter(|_| !self.csv && !self.output.json);
        limit.unwrap_or(usize::MAX)
    }

    /// Returns a note on a flag that the chosen format ignores.
    pub(super) fn unused(&self) -> Option<String> {
        (self.rows.is_some() && (self.csv || self.output.json))
            .then(|| "--rows has no effect, because CSV and JSON have every row.".to_owned())
    }

    pub(super) fn print(
        &self,
        result: &(impl Report + Serialize),
        cluster: &Cluster,
    ) -> Result<()> {
        if self.output.json {
            return self.output.print(&json_of(result, cluster), &[]);
        }
        let document = self.document(result, cluster)?;
        let text = self.render(&document, self.rows.unwrap_or(ROWS));
        Ok(io::stdout().write_all(text.as_bytes())?)
    }

    /// Prints the report on the first keys, with the rows of the others inserted as they are located.
    pub(super) fn print_listing(&self, listing: Listing, cluster: &Cluster) -> Result<()> {
        let Listing {
            locator,
            head,
            rest,
            total,
            limit,
            ..
        } = listing;
        let (mut report, mut out) = (locator.report(head)?, BufWriter::new(io::stdout().lock()));
        // Scripts take the partition from the last column.
        report.has_brokers &= !self.csv;
        let print = |start: &str, row: &dyn Fn(&Location) -> String, end: &str| -> Result<()> {
            out.write_all(start.as_bytes())?;
            if let Some(rest) = rest {
                rest.replay(|key| out.write_all(row(&locator.locate(key)).as_bytes()))?;
            }
            out.write_all(end.as_bytes())?;
            Ok(out.flush()?)
        };
        if self.output.json {
            let mut others = json_of(&report, cluster);
            let keys = others
                .as_object_mut()
                .and_then(|fields| fields.remove("keys"));
            let (keys, others) = (keys.unwrap_or_default().to_string(), others.to_string());
            let start = format!("{{\"keys\":{}", &keys[..keys.len() - 1]);
            let row = |location: &Location| format!(",{}", json!(location));
            return print(&start, &row, &format!("],{}\n", &others[1..]));
        }
        let mut document = self.document(&report, cluster)?;
        if total > limit {
            document.tables[0].title += &format!(" (first {limit} of {})", count(total as u64));
        }
        let (whole, render_row) = (
            self.render(&document, usize::MAX),
            row_renderer(&document.tables[0], self.style()),
        );
        document.notes.clear();
        let (start, notes) = whole.split_at(self.render(&document, usize::MAX).len());
        print(start, &|location| render_row(&report.row(location)), notes)
    }

    const fn style(&self) -> Style {
        if self.csv {
            Style::Csv
        } else if self.markdown {
            Style::Markdown
        } else {
            Style::Text
        }
    }

    /// Returns the document with the notes on the keys. With CSV, its sentences go to stderr.
    fn document(&self, result: &impl Report, cluster: &Cluster) -> Result<Document> {
        let mut document = result.document();
        let heading = cluster.keys.report.iter().map(keyfile::Report::heading);
        document.inputs.splice(..0, heading);
        document.notes.splice(
            ..0,
            cluster
                .keys
                .report
                .iter()
                .flat_map(keyfile::Report::sentences),
        );
        document.notes.extend(cluster.keys.notes.clone());
        if let Some(name) = &self.table {
            let names: Vec<_> = document
                .tables
                .iter()
                .map(|table| table.id.clone())
                .collect();
            ensure!(
                names.contains(name),
                "--table takes one of: {}",
                names.join(", ")
            );
            document.tables.retain(|table| table.id == *name);
        }
        if self.csv {
            // The summary carries the caveats that could invalidate the tables.
            for line in document.inputs.iter().chain([&document.summary]) {
                writeln!(io::stderr(), "{}", escape(line))?;
            }
            for note in &document.notes {
                writeln!(io::stderr(), "Note: {}", escape(note))?;
            }
        }
        Ok(document)
    }

    fn render(&self, document: &Document, max_rows: usize) -> String {
        match (self.style(), document.tables.first()) {
            // A chosen table has its header even if it has no rows.
            (Style::Csv, Some(table)) if self.table.is_some() => table.csv(),
            (Style::Csv, _) => document.csv(),
            (Style::Markdown, _) => document.markdown(max_rows),
            _ => document.text(max_rows),
        }
    }
}

fn json_of(result: &impl Serialize, cluster: &Cluster) -> Value {
    let mut document = json!(result);
    document["keyFile"] = cluster.keys.report.as_ref().map(to_json).into();
    if let Some(notes) = document["notes"].as_array_mut() {
        notes.extend(cluster.keys.notes.iter().map(|note| json!(note)));
    }
    document
}

fn to_json(report: &keyfile::Report) -> Value {
    let mut document = json!(report);
    let bad_rows = report
        .first_bad
        .iter()
        .map(|row| json!({ "line": row.line, "reason": row.reason.to_string() }));
    document["firstBad"] = bad_rows.collect();
    document
}

/// Words an error of the libraries with the flags that it is about.
pub(super) fn name_flag(error: Error) -> Error {
    if let Some(ReadError::Import(ImportError::EveryRowBad { .. })) = error.downcast_ref() {
        return anyhow!("{error:#} (--format, --key-column, --requests-column)");
    } else if let Some(PlanError::NoKeys) = error.downcast_ref() {
        return anyhow!("no keys; give --keys FILE, or --keys - for stdin");
    }
    let Some((option, message)) = asked_option(&error) else {
        return error;
    };
    let place = error.source().map(|_| format!("{error}: "));
    let (place, flag) = (place.unwrap_or_default(), flag(option, message));
    match message.strip_suffix(LEAVE_OUT) {
        Some(problem) => anyhow!("{place}{problem}leave out {flag}"),
        None => anyhow!("{place}{message}; set {flag}"),
    }
}
