//! Detects the format of a file of Kafka keys. Those are opaque, so a line is a key unless the file
//! plainly has columns.

use serde::de::IgnoredAny;

use super::{fields, is_header, json_syntax, mostly, tool_syntax, with_header, without_header};
use crate::number::is_number;
use crate::split::kafka::Layout;
use crate::{Options, Syntax};

/// Returns `None` to leave a table or a JSON document to the general rules.
pub(super) fn syntaxes(head: &[u8], lines: &[&str], options: &Options) -> Option<Vec<Syntax>> {
    let (first, is_json) = (lines[0], json_syntax(head, lines).is_some());
    // The console consumer prints no counts, so two columns of them make a table.
    let has_counts = |line: &str| match fields(line, Syntax::Tsv)[..] {
        [_, one, other] => is_number(one) && is_number(other),
        _ => false,
    };
    if options.header == Some(true) {
        None
    } else if first.contains('\t') || mostly(lines, |line| line.contains('\t')) {
        let has_header = !is_json && is_header(lines, Syntax::Tsv, options);
        (!has_header && !mostly(lines, has_counts)).then(|| vec![Syntax::KafkaConsole])
    } else if options.key_column.as_deref() == Some("line") {
        Some(vec![Syntax::Lines])
    } else if Layout::of(head).precedes_json {
        Some(vec![Syntax::Lines, Syntax::KafkaConsole])
    } else if is_json {
        let is_value = serde_json::from_str::<IgnoredAny>(first).is_ok();
        let is_document = !is_value || lines.len() == 1 && first.starts_with('[');
        (!is_document && options.key_column.is_none())
            .then(|| vec![Syntax::Lines, Syntax::JsonLines])
    } else {
        let tool = tool_syntax(head, lines).ok().flatten();
        let table = tool
            .filter(|&it| it != Syntax::RedisCli)
            .or(with_header(lines, options));
        table.is_none().then(|| without_header(lines, options))
    }
}
