//! Splits the records that Kafka's console consumer prints, and those of `kcat -J` and `kcat -K`.
//!
//! Nothing is quoted or escaped in the former, so a key is exactly the bytes between two separators.

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::{Buffer, Record};
use crate::BadRowReason;

/// How the console consumer prints a missing key.
pub(crate) const NULL: &[u8] = b"null";
const NO_HEADERS: &[u8] = b"NO_HEADERS";
/// The starts of the fields that may come before the key, with the names of their columns.
const LABELS: [(&str, &str); 7] = [
    ("CreateTime:", "timestamp"),
    ("LogAppendTime:", "timestamp"),
    ("NO_TIMESTAMP", "timestamp"),
    ("Partition:", "partition"),
    ("Offset:", "offset"),
    ("Delivery:", "delivery"),
    ("Epoch:", "epoch"),
];
/// The characters of which a custom `key.separator` is taken to consist.
const SEPARATOR_BYTES: &[u8] = b" ,:;|-=>";

/// The number of further lines that decide whether there is a column of headers.
const HEADER_LINES: usize = 20;

/// The most places in a line at which a JSON value is looked for.
const VALUE_STARTS_MAX: usize = 16;

/// The columns of a dump.
#[derive(Default)]
pub(crate) struct Layout {
    is_json: bool,
    /// Whether the separator is known only from the JSON values that follow it.
    pub(crate) precedes_json: bool,
    separator: Vec<u8>,
    /// The number of labelled columns, which come first.
    labels: usize,
    pub(super) names: Vec<&'static str>,
}

#[derive(Deserialize)]
struct JsonRecord {
    partition: u32,
    /// Only its presence matters: it tells a record from a key that is JSON.
    #[serde(rename = "offset")]
    _offset: i64,
    key: Option<String>,
}

impl Layout {
    /// Finds the columns from the first lines of a dump.
    pub(crate) fn of(head: &[u8]) -> Self {
        let lines = head.split(|&byte| byte == b'\n');
        let lines = lines.filter(|line| !line.trim_ascii().is_empty() && !is_status(line));
        let lines = lines.map(|line| line.strip_suffix(b"\r").unwrap_or(line));
        let mut sample: Vec<_> = lines.take(1 + HEADER_LINES).collect();
        // A stray line above labelled records is a bad row, and says nothing about their layout.
        let is_labelled = |line: &&[u8]| label(line).is_some();
        if 2 * sample.iter().copied().filter(is_labelled).count() > sample.len() {
            sample.drain(..sample.iter().position(is_labelled).unwrap_or(0));
        }
        let first = sample.first().copied().unwrap_or_default();
        let mut layout = Self {
            separator: b"\t".to_vec(),
            ..Self::default()
        };
        if is_json_record(first) {
            (layout.is_json, layout.names) = (true, vec!["partition", "key"]);
            return layout;
        }
        if let Some(separator) = separator_before_json(&sample) {
            return Self {
                precedes_json: true,
                separator: separator.to_vec(),
                names: vec!["key", "value"],
                ..layout
            };
        }
        let mut rest = first;
        while let Some((name, after)) = label(rest) {
            if layout.names.is_empty() && !after.starts_with(b"\t") {
                let length = after
                    .iter()
                    .take_while(|byte| SEPARATOR_BYTES.contains(byte))
                    .count();
                layout.separator = after[..length].to_vec();
            }
            match after.strip_prefix(&layout.separator[..]) {
                Some(next) if !layout.separator.is_empty() => rest = next,
                _ => break,
            }
            layout.names.push(name);
        }
        layout.labels = layout.names.len();
        if layout.labels == 0 {
            layout.separator = b"\t".to_vec();
        }
        let fields: Vec<_> = layout.split(rest, 3).collect();
        let has_headers = layout.has_headers(sample.into_iter());
        layout.names.extend(has_headers.then_some("headers"));
        layout.names.push("key");
        layout
            .names
            .extend((fields.len() > 1 + usize::from(has_headers)).then_some("value"));
        layout
    }

    /// Returns whether headers follow the labels. They have none of their own, but look like `a:1,b:2`.
    fn has_headers<'a>(&self, lines: impl Iterator<Item = &'a [u8]>) -> bool {
        let rows =
            lines.map(|line| Vec::from_iter(self.split(line, self.labels + 3).skip(self.labels)));
        let rows: Vec<_> = rows.filter(|fields| fields.len() > 1).collect();
        let looks_like_headers = |fields: &Vec<&[u8]>| {
            fields.len() == 3 && fields[0].contains(&b':') && !fields[0].starts_with(b"{")
        };
        rows.iter().any(|fields| fields[0] == NO_HEADERS)
            || self.has_tabs() && !rows.is_empty() && rows.iter().all(looks_like_headers)
    }

    /// Returns whether the lines say what they are, by their labels or field names.
    pub(crate) const fn is_evident(&self) -> bool {
        self.is_json || self.labels > 0
    }

    /// Returns whether a line has only one field besides its labels, which may be a key or a value.
    pub(crate) fn has_one_field(&self) -> bool {
        !self.is_json && self.names.last() == Some(&"key")
    }

    pub(crate) fn has_tabs(&self) -> bool {
        self.separator == b"\t"
    }

    pub(super) fn record<'a>(&self, line: &[u8], buffer: &'a mut Buffer) -> Record<'a> {
        if self.is_json {
            let record: JsonRecord =
                serde_json::from_slice(line).map_err(|error| BadRowReason::Json {
                    column: 0,
                    text: error.to_string(),
                })?;
            let key = record.key.as_ref().map_or(NULL, String::as_bytes);
            return Ok(buffer.fill([record.partition.to_string().as_bytes(), key]));
        }
        if self.precedes_json {
            let (key, value) = self.split_before_json(line).ok_or(BadRowReason::NoKey)?;
            return Ok(buffer.fill([key, value]));
        }
        let mut rest = line;
        let mut fields = Vec::with_capacity(self.names.len());
        for _ in 0..self.labels {
            let (_, after) = label(rest).ok_or(BadRowReason::NoKey)?;
            fields.push(&rest[..rest.len() - after.len()]);
            rest = after
                .strip_prefix(&self.separator[..])
                .ok_or(BadRowReason::NoKey)?;
        }
        let remaining = self.names.len() - self.labels;
        // Without a column of values, a key ends at a tab but may contain a custom separator.
        let pieces = remaining + usize::from(self.has_tabs() && self.names.last() == Some(&"key"));
        fields.extend(self.split(rest, pieces).take(remaining));
        if fields.len() < self.names.len() {
            // Without labels, the line continues the previous record's value. With them, it is a
            // record whose key has a line break.
            if self.labels == 0 {
                return Err(BadRowReason::NoKey);
            }
            fields.truncate(self.labels);
        }
        Ok(buffer.fill(fields))
    }

    /// Splits a key, which may contain the separator, from its value.
    fn split_before_json<'a>(&self, line: &'a [u8]) -> Option<(&'a [u8], &'a [u8])> {
        let separator = &self.separator[..];
        let mut starts = value_starts(line).filter(|&start| line[..start].ends_with(separator));
        // Only a key that is JSON itself has such places inside it.
        let start = starts.find(|&start| !line.starts_with(b"{") || is_json(&line[start..]));
        // A tombstone has no value.
        let last = || {
            line.windows(separator.len())
                .rposition(|window| window == separator)
        };
        let end = start.map(|start| start - separator.len()).or_else(last)?;
        Some((&line[..end], &line[end + separator.len()..]))
    }

    /// Splits `text` into at most `limit` fields.
    fn split<'a>(&self, text: &'a [u8], limit: usize) -> impl Iterator<Item = &'a [u8]> {
        let mut rest = Some(text);
        (1..=limit).map_while(move |number| {
            let text = rest.take()?;
            let mut windows = text.windows(self.separator.len());
            match windows.position(|window| window == self.separator) {
                Some(end) if number < limit => {
                    rest = Some(&text[end + self.separator.len()..]);
                    Some(&text[..end])
                }
                _ => Some(text),
            }
        })
    }
}

/// Returns the name of the labelled field that starts `text`, and the text after it.
fn label(text: &[u8]) -> Option<(&'static str, &[u8])> {
    LABELS.into_iter().find_map(|(start, name)| {
        let value = text.strip_prefix(start.as_bytes())?;
        let rest = value.strip_prefix(b"NOT_PRESENT").unwrap_or_else(|| {
            let digits = value.strip_prefix(b"-1").unwrap_or(value);
            &digits[digits
                .iter()
                .take_while(|byte| byte.is_ascii_digit())
                .count()..]
        });
        (rest.len() < value.len() || !start.ends_with(':')).then_some((name, rest))
    })
}

/// Returns the separator that most of `lines` have between a key and a JSON object.
fn separator_before_json<'a>(lines: &[&'a [u8]]) -> Option<&'a [u8]> {
    let separator = |line: &'a [u8]| {
        let start = value_starts(line).find(|&start| is_json(&line[start..]))?;
        let before = line[..start].iter().rev();
        let length = before
            .take_while(|byte| SEPARATOR_BYTES.contains(byte))
            .count();
        let is_dump = length > 0 && !line.contains(&b'\t') && label(line).is_none();
        is_dump.then(|| &line[start - length..start])
    };
    let separators: Vec<_> = lines.iter().filter_map(|line| separator(line)).collect();
    // A longer one includes the end of a key.
    let shortest = separators.iter().min_by_key(|separator| separator.len())?;
    let agreeing = separators.iter().filter(|other| other.ends_with(shortest));
    (2 * agreeing.count() > lines.len()).then_some(shortest)
}

/// Iterates over the places at which a JSON object could start.
fn value_starts(line: &[u8]) -> impl Iterator<Item = usize> {
    let starts = (0..line.len()).filter(|&at| line[at] == b'{');
    starts.take(VALUE_STARTS_MAX)
}

fn is_json(text: &[u8]) -> bool {
    serde_json::from_slice::<IgnoredAny>(text).is_ok()
}

fn is_json_record(line: &[u8]) -> bool {
    line.starts_with(b"{\"topic\":") && serde_json::from_slice::<JsonRecord>(line).is_ok()
}

/// Parses a partition's number, with or without its label.
pub(crate) fn partition(field: &[u8]) -> Option<u32> {
    let number = field.strip_prefix(b"Partition:").unwrap_or(field);
    str::from_utf8(number).ok()?.trim().parse().ok()
}

/// Recognizes what the consumer and kcat print on stderr, which a terminal mixes with the records.
pub(crate) fn is_status(line: &[u8]) -> bool {
    const STARTS: [&str; 6] = [
        "Processed a total of ",
        "^CProcessed a total of ",
        "% Reached end of topic ",
        "% Auto-selecting ",
        "Option --property is deprecated",
        "org.apache.kafka.common.errors.",
    ];
    let has_level = |level: &&[u8]| line.get(24..).is_some_and(|rest| rest.starts_with(level));
    let is_log = line.starts_with(b"[20")
        && [&b"] WARN "[..], b"] ERROR ", b"] INFO "]
            .iter()
            .any(has_level);
    is_log
        || STARTS
            .iter()
            .any(|start| line.starts_with(start.as_bytes()))
}
