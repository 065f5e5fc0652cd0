//! Lists the exact keys to migrate.

use ringlab_core::keyspace::Load;
use ringlab_core::ring::hash::token;

use super::analysis::{Caveats, Distinct, GUESSES_MAX, Seen};
use super::diff::Diff;
use super::{Options, PlanError, format};
use crate::placement::Topology;

/// Turns a stream of keys into the copies to make. A repeated key is listed once, unless it comes
/// after 14 million other keys that move.
#[derive(Debug)]
pub struct Migration {
    diff: Diff,
    listed: Distinct,
    /// What each topology makes of the first keys, and the number of those.
    caveats: [Caveats; 2],
    examined: u64,
}

/// One copy to make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MovedKey<'a> {
    /// The key.
    pub key: &'a [u8],
    /// The source.
    pub from: &'a str,
    /// The target.
    pub to: &'a str,
}

/// A file format for the keys to migrate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MoveFormat {
    /// For spreadsheets: binary keys are escaped, and formulas get a leading apostrophe.
    Csv,
    /// Exact for every key: objects with `key` (or `keyHex` if it is not UTF-8), `from` and `to`.
    JsonLines,
    /// The raw keys, one a line. A key that contains a line break is escaped.
    Keys,
}

impl MoveFormat {
    /// Returns the start of a file.
    #[must_use]
    pub const fn header(self) -> &'static str {
        match self {
            Self::Csv => "key,from,to\n",
            Self::JsonLines | Self::Keys => "",
        }
    }
}

impl Migration {
    /// Prepares to compare two topologies.
    #[must_use]
    pub fn new(before: &Topology, after: &Topology) -> Self {
        Self {
            diff: Diff::new(before, after),
            listed: Distinct::new(Options::default().tracked_keys),
            caveats: [before, after].map(Caveats::new),
            examined: 0,
        }
    }

    /// Checks that the moves so far rest on no guess. Call it before you use them, unless a
    /// [`plan`](super::plan()) has already accepted these keys.
    ///
    /// # Errors
    ///
    /// Fails if the owners depend on a Kafka partitioner or a key type that a topology lacks.
    pub fn check(&self) -> Result<(), PlanError> {
        self.caveats.iter().try_for_each(Caveats::require_settings)
    }

    /// Returns the copies of `key` to make, or none if it came before.
    pub fn moves<'a>(&'a mut self, key: &'a [u8]) -> impl Iterator<Item = MovedKey<'a>> {
        if self.examined < GUESSES_MAX {
            self.examined += 1;
            for caveats in &mut self.caveats {
                caveats.check(
                    key,
                    Load {
                        keys: 1,
                        ..Load::default()
                    },
                );
            }
        }
        self.diff.locate(key);
        let is_new =
            self.diff.copies().next().is_some() && self.listed.insert(token(key).0) != Seen::Before;
        let names = &self.diff.names;
        let copies = self.diff.copies().take_while(move |_| is_new);
        copies.map(move |(from, to)| MovedKey {
            key,
            from: &names[from],
            to: &names[to],
        })
    }

    /// Appends the [`moves`](Self::moves) of `key` to `out`. Returns `false` if the format made it
    /// alter the key.
    pub fn write(&mut self, key: &[u8], format: MoveFormat, out: &mut Vec<u8>) -> bool {
        let lines = if format == MoveFormat::Keys {
            1
        } else {
            usize::MAX
        };
        let mut is_exact = true;
        for MovedKey { from, to, .. } in self.moves(key).take(lines) {
            match format {
                MoveFormat::Csv => {
                    let text = format::key(key);
                    is_exact = text.as_bytes() == key && !format::is_formula(&text);
                    out.extend(
                        [text.as_str(), from, to]
                            .map(format::csv_field)
                            .join(",")
                            .bytes(),
                    );
                }
                MoveFormat::JsonLines => out.extend(json_line(key, from, to).bytes()),
                MoveFormat::Keys if key.contains(&b'\n') || key.contains(&b'\r') => {
                    is_exact = false;
                    out.extend(key.escape_ascii());
                }
                MoveFormat::Keys => out.extend(key),
            }
            out.push(b'\n');
        }
        is_exact
    }
}

fn json_line(key: &[u8], from: &str, to: &str) -> String {
    let (field, key) = match str::from_utf8(key) {
        Ok(key) => ("key", key.to_owned()),
        Err(_) => (
            "keyHex",
            key.iter().map(|byte| format!("{byte:02x}")).collect(),
        ),
    };
    let [key, from, to] = [key.as_str(), from, to].map(json_string);
    format!(r#"{{"{field}":{key},"from":{from},"to":{to}}}"#)
}

/// The core cannot use `serde_json`: its `PartialEq` impls break type inference in dependents.
fn json_string(text: &str) -> String {
    let mut json = String::from('"');
    for char in text.chars() {
        match char {
            '"' | '\\' | '\n' => json.extend(char.escape_default()),
            _ if char.is_control() => json += &format!("\\u{:04x}", u32::from(char)),
            _ => json.push(char),
        }
    }
    json + "\""
}
