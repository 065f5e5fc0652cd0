//! Turns records into rows, and reports those that are bad or are not data.

use std::borrow::Cow;

use ringlab_core::keyspace::{KEY_BYTES_MAX, KeyError};
use ringlab_plan::internal::format::quoted;

use super::columns::{Mapping, composite, floats, header};
use super::options::needs;
use super::report::excerpt;
use super::split::{Fields, Record, kafka, logs};
use super::{Options, ReadError, Report, Sink, Syntax, charset, noise, number};
use crate::error::BAD_ROWS_KEPT_MAX;
use crate::{BadRow, BadRowReason, ImportError};

/// A smaller amount often equals the sum of those above it by chance, as in 1, 2, 3.
const TELLING_SUM_MIN: u64 = 100;

pub(super) struct Rows {
    mapping: Mapping,
    options: Options,
    /// The requests and bytes so far, which a total row would repeat.
    sums: [u64; 2],
    /// Whether the rows are Kafka records, in which `null` means no key.
    has_records: bool,
    /// Whether spaces around a key could be either part of it or left over from editing the file.
    doubts_spaces: bool,
}

struct Row<'a> {
    key: Cow<'a, [u8]>,
    partition: Option<u32>,
    requests: Option<u64>,
    bytes: Option<u64>,
}

impl Rows {
    pub(super) fn new(mapping: Mapping, options: &Options) -> Self {
        // JSON has a null of its own, and the format `lines` takes every line as it is.
        let is_literal = matches!(mapping.syntax, Syntax::Json | Syntax::JsonLines)
            || options.format == Some(Syntax::Lines);
        let is_edited = mapping.syntax.delimiter().is_some()
            || mapping.syntax == Syntax::Uniq
            || mapping.syntax == Syntax::Lines && options.format.is_none();
        Self {
            doubts_spaces: is_edited && options.trim_keys.is_none() && !mapping.trims_keys,
            has_records: mapping.syntax == Syntax::KafkaConsole
                || options.has_records() && !is_literal,
            mapping,
            options: options.clone(),
            sums: [0; 2],
        }
    }

    pub(super) fn add(
        &mut self,
        line: u64,
        record: Record<'_>,
        report: &mut Report,
        sink: &mut Sink<'_>,
    ) -> Result<(), ReadError> {
        if Some(line) <= report.header_line
            || record.as_ref().is_ok_and(|fields| self.is_noise(fields))
        {
            return Ok(());
        }
        if record.as_ref().is_ok_and(|fields| self.is_unserved(fields)) {
            report.unserved += 1;
            return Ok(());
        }
        if let Some(partition) = record.as_ref().ok().and_then(|fields| self.unread(fields)) {
            report.rows += 1;
            report.dump.unread += 1;
            report.dump.count_without_key(partition, 1);
            return Ok(());
        }
        let outcome = match record.and_then(|fields| self.parse(&fields)) {
            Ok(row) if self.is_total(&row, line, report)? => {
                report.skip(line, &row.key, "a total");
                return Ok(());
            }
            Ok(row) if self.doubts_spaces && is_padded(&row.key) => {
                let key = trim(&row.key);
                let padding = if key == row.key.trim_ascii() {
                    "spaces"
                } else {
                    "invisible characters"
                };
                let message = format!(
                    "line {line}: the key {:?} has {padding} around it, which change its owner, so \
                     choose whether to trim them",
                    excerpt(key)
                );
                return Err(needs("trimKeys", message));
            }
            Ok(row) if !self.mapping.keeps_floats => {
                floats::check_not_rounded(&row.key)?;
                self.deliver(&row, report, sink)
            }
            row => row.and_then(|row| self.deliver(&row, report, sink)),
        };
        report.rows += 1;
        match outcome {
            Ok(()) => {}
            Err(BadRowReason::Key(
                reason @ (KeyError::TooMany { .. } | KeyError::TooManyBytes { .. }),
            )) => {
                return Err(ImportError::Full { line, reason }.into());
            }
            Err(reason @ BadRowReason::NotUtf8 { .. }) if self.options.encoding.is_none() => {
                let message = format!(
                    "line {line}: {reason}, so choose utf-8 to take the bytes as they are, or the \
                     file's encoding, such as windows-1252"
                );
                return Err(needs("encoding", message));
            }
            Err(BadRowReason::Requests { text } | BadRowReason::Bytes { text })
                if self.options.decimal.is_none() && number::is_number(&text) =>
            {
                let message = format!("line {line}: {text:?} has a fraction, which can be rounded");
                return Err(needs("decimal", message));
            }
            Err(reason) => {
                report.bad_rows += 1;
                if report.first_bad.len() < BAD_ROWS_KEPT_MAX {
                    report.first_bad.push(BadRow { line, reason });
                }
            }
        }
        Ok(())
    }

    fn deliver(
        &mut self,
        row: &Row<'_>,
        report: &mut Report,
        sink: &mut Sink<'_>,
    ) -> Result<(), BadRowReason> {
        let (key, requests) = (&*row.key, row.requests.unwrap_or(1));
        let is_dump = matches!(
            self.mapping.syntax,
            Syntax::KafkaConsole | Syntax::Lines | Syntax::Uniq
        );
        if self.has_records && key == kafka::NULL {
            report.dump.keyless = report.dump.keyless.saturating_add(requests);
            if let Some(partition) = row.partition {
                report.dump.count_without_key(partition, requests);
            }
            return Ok(());
        } else if self.has_records && is_dump && key.is_empty() {
            report.dump.empty = report.dump.empty.saturating_add(requests);
            if let Some(partition) = row.partition {
                report.dump.count(partition, requests, 0);
            }
            return Ok(());
        }
        match self.mapping.syntax {
            // Its escapes stand for exact bytes.
            Syntax::RedisCli | Syntax::Metadump => {}
            _ if key.contains(&0) => return Err(BadRowReason::ZeroByte),
            // The dump says where the record is, whatever its key's bytes mean.
            Syntax::KafkaConsole if row.partition.is_some() => {}
            _ if key.is_ascii() || self.options.encoding.is_some() => {}
            _ => _ = charset::utf_8(key)?,
        }
        for (sum, amount) in self.sums.iter_mut().zip([row.requests, row.bytes]) {
            *sum = sum.saturating_add(amount.unwrap_or(0));
        }
        let outcome = if key.is_empty() {
            Err(KeyError::Empty)
        } else {
            sink(key, requests, row.bytes)
        };
        outcome.map_err(BadRowReason::Key)?;
        report.example.get_or_insert_with(|| quoted(key));
        if let Some(partition) = row.partition.filter(|_| key.len() <= KEY_BYTES_MAX) {
            report.dump.observe(key, partition);
            report
                .dump
                .count(partition, requests, row.bytes.unwrap_or(0));
        }
        Ok(())
    }

    /// Returns the partition of a dumped record whose key is binary. Such a key may contain tabs and
    /// line breaks, so the dump does not show where it ends.
    fn unread(&self, fields: &Fields<'_>) -> Option<u32> {
        let column = self.mapping.partition?;
        let is_binary = fields
            .get(self.mapping.key)
            .is_none_or(|key| key.contains(&0));
        (self.mapping.syntax == Syntax::KafkaConsole && is_binary)
            .then(|| kafka::partition(fields.get(column)?))?
    }

    /// Recognizes the record of a request that reached no server.
    fn is_unserved(&self, fields: &Fields<'_>) -> bool {
        let is_invalid = |request| logs::target(request).is_none();
        self.mapping.syntax == Syntax::AccessLog && fields.ends.is_empty()
            || self.mapping.has_requests && fields.get(self.mapping.key).is_some_and(is_invalid)
    }

    /// Recognizes a footer, or the header again where files were concatenated or output was paged.
    fn is_noise(&self, fields: &Fields<'_>) -> bool {
        let Mapping { header, syntax, .. } = &self.mapping;
        let is_alone = |test: fn(&str) -> bool| {
            fields.ends.len() == 1 && str::from_utf8(fields.bytes.trim_ascii()).is_ok_and(test)
        };
        if *syntax == Syntax::Lines {
            let may_be_noise =
                matches!(fields.bytes.last(), Some(b' ' | b'>' | b'$' | b'#' | b'`'));
            return self.has_records && kafka::is_status(fields.bytes)
                || may_be_noise
                    && self.options.format.is_none()
                    && (is_alone(noise::is_prompt) || is_alone(noise::is_fence));
        }
        let may_repeat = header.len() > 1 || *syntax == Syntax::Table;
        let names = fields
            .all()
            .map(|name| name.strip_prefix("\u{feff}".as_bytes()).unwrap_or(name));
        is_alone(noise::is_footer) || (may_repeat && names.eq(header.iter().map(String::as_bytes)))
    }

    /// A total has that label and repeats the sum of the rows above it. With only one of these signs,
    /// a row could as well hold a key.
    fn is_total(&self, row: &Row<'_>, line: u64, report: &Report) -> Result<bool, ReadError> {
        let label = row.key.strip_suffix(b":").unwrap_or(&row.key).trim_ascii();
        let (start, end) = label.split_at(label.len().saturating_sub("total".len()));
        let is_labelled =
            end.eq_ignore_ascii_case(b"total") && matches!(start, b"" | b"Sub" | [.., b' ']);
        let mut amounts = [row.requests, row.bytes].into_iter().zip(self.sums);
        let sum = amounts.find(|&(amount, sum)| amount == Some(sum) && report.rows > 1);
        let is_doubtful = match sum {
            _ if self.options.keep_totals == Some(true) => false,
            _ if self.mapping.syntax == Syntax::KafkaConsole => false,
            Some(_) if is_labelled || matches!(label, b"" | b"NULL") => return Ok(true),
            Some((_, ..TELLING_SUM_MIN)) => false,
            Some(_) => str::from_utf8(label).is_ok_and(header::is_words),
            None => is_labelled && label[0].is_ascii_uppercase() && self.mapping.header.len() > 1,
        };
        if is_doubtful && self.options.keep_totals.is_none() {
            let message = format!("line {line}: {} could be a total or a key", quoted(label));
            return Err(needs("keepTotals", message));
        }
        Ok(is_doubtful)
    }

    fn parse<'a>(&self, fields: &Fields<'a>) -> Result<Row<'a>, BadRowReason> {
        let Mapping {
            key,
            requests,
            bytes,
            width,
            unit,
            trims_keys,
            ..
        } = self.mapping;
        if fields.ends.len() > width
            && fields
                .all()
                .skip(width)
                .any(|extra| !extra.trim_ascii().is_empty())
        {
            return Err(BadRowReason::TooManyColumns { most: width as u64 });
        }
        let amount =
            |column: Option<usize>, parse: fn(&[u8], Option<char>, u64) -> Option<u64>, unit| {
                match column.and_then(|column| fields.get(column)).map(unquote) {
                    None | Some(b"") => Ok(None),
                    Some(field) => match parse(field, self.options.decimal, unit) {
                        None if !number::is_placeholder(field) => Err(excerpt(field)),
                        amount => Ok(amount),
                    },
                }
            };
        let has_quotes = self.mapping.syntax.delimiter().is_some();
        let value = |column: usize| {
            let field = fields.get(column).ok_or(BadRowReason::NoKey)?;
            Ok(match (self.options.trim_keys, trims_keys) {
                (Some(false), _) | (None, false) => field,
                (_, true) => unquote(field),
                (Some(true), false) if has_quotes && !field.starts_with(b"\"") => unquote(field),
                (Some(true), false) => trim(field),
            })
        };
        let key = match &self.mapping.key_rest[..] {
            [] if self.mapping.has_requests => {
                let [_, uri] = logs::target(value(key)?).ok_or(BadRowReason::NoKey)?;
                uri.into()
            }
            [] => value(key)?.into(),
            rest => {
                let values = [key].into_iter().chain(rest.iter().copied()).map(value);
                composite::join(values.collect::<Result<Vec<_>, _>>()?.into_iter()).into()
            }
        };
        Ok(Row {
            key,
            partition: self
                .mapping
                .partition
                .and_then(|column| kafka::partition(fields.get(column)?)),
            requests: amount(requests, number::parse, 1)
                .map_err(|text| BadRowReason::Requests { text })?,
            bytes: amount(bytes, number::parse_size, unit)
                .map_err(|text| BadRowReason::Bytes { text })?,
        })
    }
}

fn is_padded(key: &[u8]) -> bool {
    (1..key.len()).contains(&trim(key).len())
}

/// Removes spaces, which include the no-break spaces of web pages, and the byte order mark of a file
/// that was appended to another.
fn trim(field: &[u8]) -> &[u8] {
    let field = field.trim_ascii();
    if field.first().is_none_or(u8::is_ascii) && field.last().is_none_or(u8::is_ascii) {
        return field;
    }
    let is_padding = |char: char| char.is_whitespace() || char == '\u{feff}';
    str::from_utf8(field).map_or(field, |text| text.trim_matches(is_padding).as_bytes())
}

/// Removes padding, and the quotes that a CSV parser leaves when they follow a space.
fn unquote(field: &[u8]) -> &[u8] {
    match trim(field) {
        [b'"', inner @ .., b'"'] => inner,
        field => field,
    }
}
