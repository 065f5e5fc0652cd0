//! The ways in which an ambiguous file could be read, each tried on the file's first rows.

use ringlab_plan::internal::format::{plural, quoted};

use crate::{ImportError, Options, ReadError, Report, Text};

const READINGS_MAX: usize = 24;
/// Bounds the work on a file whose readings all fail.
const TRIALS_MAX: usize = 64;
const ROWS_SHOWN: usize = 3;

/// A way to read an ambiguous file, which leaves no question about its first 64 KiB open.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reading {
    /// The options to add, each by its serialized name and with its value as text.
    pub settings: Vec<(&'static str, String)>,
    /// All options, including those.
    pub options: Options,
    /// The first keys, each with its requests and bytes if the file gives them.
    pub first_rows: String,
}

impl Text {
    /// Tries each answer to `error`, and each answer to any question that follows from it.
    pub(super) fn readings(&self, error: &ReadError) -> Vec<Reading> {
        let mut pending = answers(error, &self.report);
        pending.reverse();
        let mut readings = Vec::new();
        for _ in 0..TRIALS_MAX {
            let Some(settings) = pending.pop().filter(|_| readings.len() < READINGS_MAX) else {
                break;
            };
            let mut options = self.options.clone();
            (settings.iter()).for_each(|(name, value)| options.set(name, value));
            let mut trial = Self::new(options.clone(), u64::MAX, self.new_transcoder);
            match trial.first_rows(&self.head) {
                Ok(first_rows) => readings.push(Reading {
                    settings,
                    options,
                    first_rows,
                }),
                Err(error) => {
                    let is_open = |name| settings.iter().all(|(given, _)| *given != name);
                    let further = answers(&error, &trial.report).into_iter().rev();
                    let further = further.filter(|answer| is_open(answer[0].0));
                    pending.extend(further.map(|answer| [settings.clone(), answer].concat()));
                }
            }
        }
        readings
    }

    fn first_rows(&mut self, head: &[u8]) -> Result<String, ReadError> {
        let mut rows = Vec::new();
        let sink = &mut |key: &[u8], requests, bytes: Option<u64>| {
            if rows.len() < ROWS_SHOWN {
                let requests = (requests != 1).then(|| plural(requests, "request"));
                let bytes = bytes.map(|bytes| plural(bytes, "byte"));
                rows.push(match Vec::from_iter(requests.into_iter().chain(bytes)) {
                    load if load.is_empty() => quoted(key),
                    load => format!("{} ({})", quoted(key), load.join(", ")),
                });
            }
            Ok(())
        };
        self.push(head, sink)?;
        if self.stages.is_none() {
            self.finish(sink)?;
        }
        Ok(rows.join(", "))
    }
}

/// Returns the options that could settle `error`.
fn answers(error: &ReadError, report: &Report) -> Vec<Vec<(&'static str, String)>> {
    let (option, values): (_, &[&str]) = match *error {
        ReadError::Option { option, .. } => match option {
            "header" | "trimKeys" | "keepTotals" => (option, &["true", "false"]),
            "decimal" => (option, &[".", ","]),
            "encoding" => (option, &["utf-8", "windows-1252"]),
            "keepFloats" => (option, &["true"]),
            _ => return report.answers.clone(),
        },
        ReadError::Import(ImportError::NotText { .. }) => ("encoding", &["utf-16le", "utf-16be"]),
        _ => return Vec::new(),
    };
    let answer = |value: &&str| vec![(option, (*value).to_owned())];
    values.iter().map(answer).collect()
}

impl Options {
    fn set(&mut self, name: &str, value: &str) {
        let text = Some(value.to_owned());
        match name {
            "format" => self.format = value.parse().ok(),
            "encoding" => self.encoding = text,
            "header" => self.header = value.parse().ok(),
            "keyColumn" => self.key_column = text,
            "requestsColumn" => self.requests_column = text,
            "bytesColumn" => self.bytes_column = text,
            "decimal" => self.decimal = value.parse().ok(),
            "trimKeys" => self.trim_keys = value.parse().ok(),
            "keepTotals" => self.keep_totals = value.parse().ok(),
            "keepFloats" => self.keep_floats = true,
            _ => unreachable!("no question is about {name}"),
        }
    }
}
