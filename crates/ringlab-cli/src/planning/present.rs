//! Prints a report in the chosen format, and errors with the flag that settles them.

use std::io::{self, Write};

use anyhow::{Error, Result, anyhow, ensure};
use clap::Args;
use ringlab::placement::topology::TopologyError;
use ringlab::plan::{PlanError, Report, Table};
use ringlab_keyfile::{self as keyfile, ImportError, ReadError};
use serde::Serialize;
use serde_json::{Value, json};

use super::cluster::Cluster;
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
    pub(super) fn unabridged(&self) -> Self {
        Self {
            rows: self.rows.or(Some(usize::MAX)),
            ..self.clone()
        }
    }

    pub(super) fn print(
        &self,
        result: &(impl Report + Serialize),
        cluster: &Cluster,
    ) -> Result<()> {
        let key_file = cluster.keys.report.as_ref();
        if self.output.json {
            let mut document = json!(result);
            document["keyFile"] = key_file.map(to_json).into();
            if let Some(notes) = document["notes"].as_array_mut() {
                notes.extend(cluster.keys.notes.iter().map(|note| json!(note)));
            }
            return self.output.print(&document, &[]);
        }
        let mut document = result.document();
        document.notes.splice(
            ..0,
            key_file.into_iter().flat_map(keyfile::Report::sentences),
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
        let text = if self.csv {
            // The summary carries the caveats that could invalidate the tables.
            writeln!(io::stderr(), "{}", escape(&document.summary))?;
            for note in &document.notes {
                writeln!(io::stderr(), "Note: {}", escape(note))?;
            }
            // A chosen table has its header even if it has no rows.
            document
                .tables
                .first()
                .filter(|_| self.table.is_some())
                .map_or_else(|| document.csv(), Table::csv)
        } else if self.markdown {
            document.markdown(self.rows.unwrap_or(ROWS))
        } else {
            document.text(self.rows.unwrap_or(ROWS))
        };
        Ok(io::stdout().write_all(text.as_bytes())?)
    }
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

/// The libraries name options by their fields, which a user of the command has never seen.
pub(super) fn name_flag(error: Error) -> Error {
    let (option, message) = match (
        error.downcast_ref(),
        error.downcast_ref(),
        error.downcast_ref(),
    ) {
        (Some(ReadError::Option { option, message }), ..)
        | (_, Some(TopologyError::Option { option, message }), _)
        | (.., Some(PlanError::Option { option, message })) => (option, message),
        (Some(ReadError::Import(ImportError::EveryRowBad { .. })), ..) => {
            return anyhow!("{error:#} (--format, --key-column, --requests-column, --decimal)");
        }
        (.., Some(PlanError::NoKeys)) => {
            return anyhow!("no keys; give --keys FILE, or --keys - for stdin");
        }
        _ => return error,
    };
    let place = error
        .source()
        .map(|_| format!("{error}: "))
        .unwrap_or_default();
    anyhow!("{place}{message}; set --{}", heck::AsKebabCase(option))
}
