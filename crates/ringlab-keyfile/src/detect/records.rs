//! Detects the format of a file of Kafka keys. Those are opaque, so a line is a key unless the file
//! plainly has columns.

use serde::de::IgnoredAny;

use super::{
    DELIMITED, ambiguous, fields, header_index, is_header, json_syntax, mostly, tool_syntax,
    without_header,
};
use crate::number::is_number;
use crate::split::kafka::Layout;
use crate::{Options, ReadError, Syntax};

/// Returns `None` to leave a table or a JSON document to the general rules.
pub(super) fn syntax(
    head: &[u8],
    lines: &[&str],
    options: &Options,
) -> Result<Option<Syntax>, ReadError> {
    let (first, layout) = (lines[0], Layout::of(head));
    let is_json = json_syntax(head, lines).is_some();
    let has_header = |syntax| is_header(lines, syntax, options);
    let has_titled_header = |syntax| header_index(lines, syntax, options).is_some();
    // The console consumer prints no counts, so two columns of them make a table.
    let has_counts = |line: &str| match fields(line, Syntax::Tsv)[..] {
        [_, one, other] => is_number(one) && is_number(other),
        _ => false,
    };
    if layout.is_evident() {
        Ok(Some(Syntax::KafkaConsole))
    } else if options.header == Some(true) {
        Ok(None)
    } else if first.contains('\t') || mostly(lines, |line| line.contains('\t')) {
        let is_table = !is_json && has_header(Syntax::Tsv) || mostly(lines, has_counts);
        Ok((!is_table).then_some(Syntax::KafkaConsole))
    } else if options.key_column.as_deref() == Some("line") {
        Ok(Some(Syntax::Lines))
    } else if layout.precedes_json {
        Err(ambiguous(Syntax::KafkaConsole))
    } else if is_json {
        let is_value = serde_json::from_str::<IgnoredAny>(first).is_ok();
        let is_document = !is_value || lines.len() == 1 && first.starts_with('[');
        let is_settled = is_document || options.key_column.is_some();
        is_settled
            .then_some(None)
            .ok_or(ambiguous(Syntax::JsonLines))
    } else if DELIMITED.into_iter().any(has_titled_header)
        || has_header(Syntax::Spaces)
        || tool_syntax(head, lines).is_ok_and(|it| it.is_some_and(|it| it != Syntax::RedisCli))
    {
        Ok(None)
    } else {
        without_header(lines, options).map(Some)
    }
}
