//! Prints results to stdout, and errors and progress to stderr.

use std::fmt::Display;
use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use clap::builder::FalseyValueParser;
use indicatif::{ProgressBar, ProgressStyle};
use ringlab_client::{ApiError, kv};
use serde_json::{Value, json};

/// The options that the client library's messages name, and the flags that set them.
const CLIENT_OPTIONS: [(&str, &str); 3] = [
    ("the URL", "--url"),
    ("the CA certificate", "--ca-cert"),
    ("the timeout", "--timeout"),
];

/// The error code for a key without a value. The server's `not_found` also covers nodes and routes.
pub(crate) const KEY_NOT_FOUND: &str = "key_not_found";
/// The error code for a key with several values.
pub(crate) const SIBLINGS: &str = "siblings";

#[derive(Args, Clone, Copy, Default)]
pub(crate) struct Output {
    /// Print results and errors as JSON
    #[arg(long, global = true, env = "RINGLAB_JSON", value_parser = FalseyValueParser::new())]
    pub(crate) json: bool,
}

impl Output {
    /// Prints `document` with `--json`, and `lines` without it.
    pub(crate) fn print(self, document: &Value, lines: &[String]) -> Result<()> {
        self.write(io::stdout().lock(), document, lines)
    }

    /// Like [`Self::print`], but to any stream.
    pub(crate) fn write(
        self,
        mut to: impl Write,
        document: &Value,
        lines: &[String],
    ) -> Result<()> {
        if self.json {
            writeln!(to, "{document}")?;
        } else {
            for line in lines {
                writeln!(to, "{}", escape(line))?;
            }
        }
        Ok(())
    }

    /// Starts a counter of keys, which is drawn only on a terminal and cleared when dropped.
    pub(crate) fn progress(self) -> ProgressBar {
        if self.json {
            return ProgressBar::hidden();
        }
        let bar =
            ProgressBar::no_length().with_style(style("{spinner} {human_pos} keys, {elapsed}"));
        bar.enable_steady_tick(Duration::from_millis(200));
        bar
    }

    /// Reports a command's error, if any, and returns the exit status.
    pub(crate) fn finish(self, result: Result<()>) -> ExitCode {
        let Err(error) = result else {
            return ExitCode::SUCCESS;
        };
        if error.downcast_ref().map(io::Error::kind) == Some(ErrorKind::BrokenPipe) {
            // The reader, such as `head`, has left. Shells report this status for SIGPIPE.
            return ExitCode::from(141);
        }
        let cause = cause_of(&error);
        let cause = cause.as_ref();
        let code = cause.map_or(ApiError::FAILED, |cause| &cause.code);
        let may_be_stored = cause.is_some_and(|cause| cause.may_be_stored);
        let message = format!("{error:#}");
        let mut lines = vec![format!("error: {message}")];
        if may_be_stored {
            lines.push("note: the request may still have taken effect".into());
        }
        if code == "unauthorized" {
            lines.push("note: set --token or --admin-token".into());
        } else if cause.is_some() {
            let named = CLIENT_OPTIONS
                .iter()
                .filter(|(name, _)| message.contains(name));
            lines.extend(named.map(|(name, flag)| format!("note: {flag} sets {name}")));
        }
        let error = json!({ "code": code, "message": message, "may_be_stored": may_be_stored });
        self.write(io::stderr(), &json!({ "error": error }), &lines)
            .ok();
        ExitCode::from(cause.map_or(1, exit_status))
    }
}

/// Returns the error of the server or the client that led to `error`.
fn cause_of(error: &anyhow::Error) -> Option<ApiError> {
    let of_key = error
        .downcast_ref::<kv::Error>()
        .cloned()
        .map(ApiError::from);
    of_key.or_else(|| error.downcast_ref().cloned())
}

fn exit_status(error: &ApiError) -> u8 {
    match error.code.as_str() {
        KEY_NOT_FOUND => 3,
        SIBLINGS | "too_many_siblings" => 4,
        // The API has no code of its own for the siblings that stop an increment or a touch.
        "conflict" if error.message.contains("concurrent values (siblings)") => 4,
        ApiError::PRECONDITION_FAILED => 5,
        _ => 1,
    }
}

/// Turns a counter into a progress bar, once the number of keys can be estimated.
pub(crate) fn set_total(bar: &ProgressBar, keys: u64) {
    bar.set_length(keys);
    bar.set_style(style(
        "{bar:24} {human_pos}/{human_len} keys, {elapsed} {wide_msg}",
    ));
}

pub(crate) fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).expect("the template is valid")
}

/// Escapes control characters other than tab, which a terminal would interpret.
pub(crate) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if character.is_control() && character != '\t' {
            escaped.extend(character.escape_default());
        } else {
            escaped.push(character);
        }
    }
    escaped
}

/// Formats a header and rows as lines with aligned columns.
pub(crate) fn table<const N: usize>(
    header: [&str; N],
    rows: impl Iterator<Item = [String; N]>,
) -> Vec<String> {
    let rows: Vec<_> = std::iter::once(header.map(String::from))
        .chain(rows)
        .collect();
    let widths: [usize; N] = std::array::from_fn(|column| {
        rows.iter()
            .map(|row| row[column].chars().count())
            .fold(0, usize::max)
    });
    let line = |row: &[String; N]| {
        let cells = row
            .iter()
            .zip(widths)
            .map(|(cell, width)| format!("{cell:width$}  "));
        cells.collect::<String>().trim_end().to_owned()
    };
    rows.iter().map(line).collect()
}

pub(crate) fn percent(share: f64) -> String {
    format!("{:.1}%", share * 100.0)
}

pub(crate) fn key_count(count: u64) -> String {
    format!("{count} {}", if count == 1 { "key" } else { "keys" })
}

pub(crate) fn node_list(ids: &[impl Display]) -> String {
    let noun = if ids.len() == 1 { "node" } else { "nodes" };
    let ids: Vec<_> = ids.iter().map(ToString::to_string).collect();
    format!("{noun} {}", ids.join(", "))
}
