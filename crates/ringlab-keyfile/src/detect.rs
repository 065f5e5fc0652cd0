//! Detects a key file's format, and where its rows start.

mod records;

use std::collections::BTreeSet;

use ringlab_plan::placement::topology::KeyKind;
use serde::de::IgnoredAny;

use super::columns::header;
use super::number::is_number;
use super::options::needs;
use super::report::excerpt;
use super::split::{json, kafka, logs, redis, text};
use super::{Options, ReadError, Report, Role, Syntax, noise};

/// The number of bytes at the start of a file that are used to detect its format.
pub const HEAD_BYTES: usize = 64 * 1024;
const SAMPLE_LINES: usize = 200;
/// The most title lines above a header.
const TITLE_LINES_MAX: usize = 10;
const DELIMITED: [Syntax; 4] = [
    Syntax::Tsv,
    Syntax::SemicolonCsv,
    Syntax::Csv,
    Syntax::Pipes,
];

/// The head of a file, from its header or first row on.
pub(crate) struct Body<'a> {
    pub(super) syntax: Syntax,
    pub(super) text: &'a [u8],
    pub(super) first_line: u64,
    pub(super) terminator: u8,
    /// Whether the file ends with `text`.
    pub(super) is_whole: bool,
}

pub(super) fn body<'a>(
    head: &'a [u8],
    is_whole: bool,
    options: &Options,
    report: &mut Report,
) -> Result<Body<'a>, ReadError> {
    let head = head.strip_prefix("\u{feff}".as_bytes()).unwrap_or(head);
    // Classic Mac OS ends lines with CR alone.
    let terminator = if head.contains(&b'\n') || !head.contains(&b'\r') {
        b'\n'
    } else {
        b'\r'
    };
    let raw: Vec<_> = head.split_inclusive(|&byte| byte == terminator).collect();
    let text = String::from_utf8_lossy(head);
    let lines: Vec<_> = text
        .split_terminator(char::from(terminator))
        .map(str::trim_end)
        .collect();
    let from = |line: usize| &head[raw[..line].iter().map(|line| line.len()).sum()..];

    let is_literal = options.skip_lines.is_some() || options.format == Some(Syntax::Lines);
    let mut start = if is_literal {
        options.skip_lines.unwrap_or(0) as usize
    } else {
        preamble(&lines, options)
    };
    if start > 0 && start >= lines.len() {
        return Err(needs(
            "skipLines",
            "no rows are left in the first 64 kB after the skipped lines",
        ));
    }
    let sample: Vec<_> = lines[start..]
        .iter()
        .copied()
        .filter(|line| !line.is_empty() && !noise::is_footer(line))
        .filter(|line| !kafka::is_status(line.as_bytes()))
        .take(SAMPLE_LINES)
        .collect();
    let declared = raw[..start]
        .iter()
        .find_map(|line| declared_separator(line));
    let syntax = match options.format.or(declared) {
        Some(syntax) => syntax,
        None => only(&syntaxes(from(start), &sample, options)?, &sample, report)?,
    };
    if !is_literal && options.header != Some(false) {
        start += header_index(&lines[start..], syntax, options).unwrap_or(0);
    }
    for (number, line) in (1..)
        .zip(&lines[..start])
        .filter(|(_, line)| line.contains(char::is_alphanumeric))
    {
        // A typed command may hold a password, and reports get shared.
        report.skip(
            number,
            line.split(" -").next().unwrap_or(line).as_bytes(),
            "which precedes the data",
        );
    }
    if syntax == Syntax::KafkaConsole && kafka::Layout::of(from(start)).has_one_field() {
        report.note(
            "Each record has one field, which is taken as its key. If that is its value, dump the \
             topic again with print.key=true.",
        );
    }
    if syntax == Syntax::Lines
        && (options.format, options.header) == (None, None)
        && let Some(first) = sample.first().filter(|line| header::is_words(line))
    {
        let first = excerpt(first.as_bytes());
        report.note(format!("The first line, {first:?}, is read as a key. If it is a heading, set the header option."));
    }
    report.format = Some(syntax);
    Ok(Body {
        syntax,
        text: from(start),
        first_line: start as u64 + 1,
        terminator,
        is_whole,
    })
}

/// Counts the comments, warnings and commands at the start.
fn preamble(lines: &[&str], options: &Options) -> usize {
    let is_skipped = |index: usize| {
        let line = lines[index];
        let is_header = line.starts_with('#')
            && DELIMITED
                .iter()
                .any(|&syntax| is_named_header(&lines[index..], syntax, options));
        line.is_empty()
            || line.trim_start_matches('"').starts_with("sep=")
            || (noise::is_preamble(line) && !is_header)
    };
    (0..lines.len())
        .find(|&index| !is_skipped(index))
        .unwrap_or(0)
}

/// Parses Excel's `sep=;` line.
fn declared_separator(line: &[u8]) -> Option<Syntax> {
    let separator = line
        .strip_prefix(b"\"")
        .unwrap_or(line)
        .strip_prefix(b"sep=")?
        .first()?;
    DELIMITED
        .into_iter()
        .find(|syntax| syntax.delimiter() == Some(*separator))
}

/// Returns the formats in which the lines could be.
fn syntaxes(head: &[u8], lines: &[&str], options: &Options) -> Result<Vec<Syntax>, ReadError> {
    let layout = kafka::Layout::of(head);
    if lines.is_empty() {
        return Ok(vec![Syntax::Lines]);
    } else if layout.is_evident() && (layout.has_tabs() || options.has_records()) {
        return Ok(vec![Syntax::KafkaConsole]);
    } else if options.has_records()
        && let Some(syntaxes) = records::syntaxes(head, lines, options)
    {
        return Ok(syntaxes);
    } else if *options.kind() == KeyKind::Metric && mostly(lines, |line| line.ends_with(".wsp")) {
        if !mostly(lines, |line| text::metric(line.as_bytes()).is_some()) {
            return Err(ReadError::Invalid(
                "these whisper paths do not show their metrics; run `find . -name '*.wsp'` in the \
                 storage directory, and list tagged series by name"
                    .into(),
            ));
        }
        return Ok(vec![Syntax::Whisper]);
    }
    let evident = json_syntax(head, lines).or(tool_syntax(head, lines)?);
    let is_string = |line: &&str| serde_json::from_str::<String>(line).is_ok();
    Ok(match evident.or_else(|| with_header(lines, options)) {
        Some(syntax) => vec![syntax],
        None if has_heading(lines, options) == Some(false) && lines.iter().all(is_string) => {
            vec![Syntax::JsonLines]
        }
        None => without_header(lines, options),
    })
}

/// Returns the syntax in which one of the first `lines` is clearly a row of column names, if there is one.
fn with_header(lines: &[&str], options: &Options) -> Option<Syntax> {
    let index = |syntax| Some((header_index(lines, syntax, options)?, syntax));
    let first = DELIMITED
        .into_iter()
        .filter_map(index)
        .min_by_key(|it| it.0);
    let spaces = || is_header(lines, Syntax::Spaces, options).then_some(Syntax::Spaces);
    first.map(|(_, syntax)| syntax).or_else(spaces)
}

/// Tells a list of keys from a table without an evident header. Only an option or tabs rule out that
/// each line is a key.
fn without_header(lines: &[&str], options: &Options) -> Vec<Syntax> {
    let key_column = options.key_column.as_deref();
    let heading = options.header.or_else(|| has_heading(lines, options));
    let splits = |syntax: &Syntax| {
        (heading != Some(true) || fields(lines[0], *syntax).len() > 1)
            && (mostly(lines, |line| fields(line, *syntax).len() > 1)
                || some_have_counts(lines, *syntax))
    };
    let mut split = Vec::from_iter(DELIMITED.into_iter().filter(splits));
    split.extend(Some(Syntax::Spaces).filter(|it| split.is_empty() && splits(it)));
    let has_columns =
        heading == Some(true) || options.requests_column.is_some() || key_column.is_some();
    let is_quoted = |line: &&str| line.starts_with('"') && line.ends_with('"');
    match split[..] {
        _ if key_column == Some("line") && heading != Some(true) => vec![Syntax::Lines],
        [Syntax::Tsv, ..] if mostly(lines, |line| line.contains('\t')) => vec![Syntax::Tsv],
        [_, ..] if has_columns => split,
        // Quotes around the lines show that their spaces separate nothing.
        [syntax, ..] if syntax != Syntax::Spaces || !lines[0].starts_with('"') => {
            [vec![Syntax::Lines], split].concat()
        }
        // The quotes of a Kafka key are part of it.
        _ if heading != Some(false) || lines[0].starts_with('"') && !options.has_records() => {
            vec![Syntax::Csv]
        }
        _ if lines.iter().any(is_quoted) && !options.has_records() => {
            vec![Syntax::Lines, Syntax::Csv]
        }
        _ => vec![Syntax::Lines],
    }
}

/// Returns whether the first line is the heading of a single column, or `None` if it may be.
fn has_heading(lines: &[&str], options: &Options) -> Option<bool> {
    header::is_header(
        &Vec::from_iter(lines.iter().map(|line| vec![line])),
        options,
    )
}

/// Returns whether some line looks like a key and its numbers. `tile:12,654` does so only among keys
/// such as `tile:7`, since the delimiter may otherwise be part of a coordinate. The same holds for
/// `cart 7`, since many keys have a space before a number.
fn some_have_counts(lines: &[&str], syntax: Syntax) -> bool {
    fn stem(key: &str) -> &str {
        key.trim_end_matches(|char: char| char.is_ascii_digit())
    }
    let stems = BTreeSet::from_iter(lines.iter().map(|line| stem(line)));
    lines.iter().any(|line| match fields(line, syntax)[..] {
        [_, _, ..] if syntax == Syntax::Tsv => true,
        [key, ref numbers @ ..] if !numbers.is_empty() => {
            let is_plain = stem(key) == key && syntax != Syntax::Spaces;
            numbers.iter().all(|field| is_number(field)) && (is_plain || stems.contains(stem(key)))
        }
        _ => false,
    })
}

/// Tells JSON from keys such as `{user:1}.cart` and `[::1]:80`.
fn json_syntax(head: &[u8], lines: &[&str]) -> Option<Syntax> {
    let first = lines[0].trim_start();
    let is_value = |line: &&str| serde_json::from_str::<IgnoredAny>(line).is_ok();
    let (opening, rest) = first.split_at_checked(1)?;
    match (opening, rest.trim_start().chars().next()) {
        ("{", Some('"' | '}'))
            if lines.iter().take(2).any(is_value)
                && (lines.len() > 1 || json::starts_with_row(head)) =>
        {
            Some(Syntax::JsonLines)
        }
        ("[", Some('"')) if is_value(&first) && lines.len() > 1 => Some(Syntax::JsonLines),
        ("{", None | Some('"' | '}')) | ("[", None | Some('"' | '{' | '[' | ']')) => {
            Some(Syntax::Json)
        }
        ("[", Some('0'..='9'))
            if lines.len() == 1 && first.contains(',') && !first.contains(" HTTP/") =>
        {
            Some(Syntax::Json)
        }
        _ => None,
    }
}

/// Recognizes the output of redis-cli, database clients, web servers and `uniq -c`.
fn tool_syntax(head: &[u8], lines: &[&str]) -> Result<Option<Syntax>, ReadError> {
    let is_item = |line: &str| {
        line.trim_start()
            .split_once(") ")
            .is_some_and(|(index, rest)| is_number(index) && rest.ends_with('"'))
    };
    let is_score = |line: &&str| line.split('"').nth(1).is_some_and(is_number);
    let is_escaped = |line: &&str| {
        line.contains("\\x") && redis::strings(line).is_some_and(|strings| strings.len() == 1)
    };
    let is_counted = |line: &str| matches!(text::counted(line.as_bytes()).collect::<Vec<_>>()[..], [count, _] if count.iter().all(u8::is_ascii_digit));
    let is_request = |line: &str| logs::request(line.as_bytes()).is_some();
    let rule = lines
        .iter()
        .take(TITLE_LINES_MAX)
        .find(|line| noise::is_rule(line));
    Ok(Some(
        if lines
            .iter()
            .any(|line| line.contains("Biggest ") && line.contains(" found "))
        {
            return Err(ReadError::Invalid("--bigkeys and --memkeys list only the largest keys; use redis-cli --scan or an RDB memory report".into()));
        } else if lines[0].starts_with("-[ RECORD ")
            || lines[0].contains("* 1. row *")
            || lines[0] == "@ Row 1"
        {
            return Err(ReadError::Invalid(
                "the table has one field a line; run the query again without expanded output"
                    .into(),
            ));
        } else if redis::Output::of(head) != redis::Output::List || lines.iter().any(is_escaped) {
            Syntax::RedisCli
        } else if mostly(lines, is_item) {
            if lines
                .chunks(2)
                .all(|pair| pair.iter().map(is_score).eq([false, true]))
            {
                return Err(needs(
                    "format",
                    "every second item looks like a score; list only the keys, or choose redis-cli",
                ));
            }
            Syntax::RedisCli
        } else if lines[0].starts_with("key=") && text::item(lines[0].as_bytes()).is_some() {
            Syntax::Metadump
        } else if let Some(rule) = rule {
            if rule.contains("- ") && !rule.contains('|') {
                Syntax::Spaces
            } else {
                Syntax::Table
            }
        } else if lines.iter().any(|line| is_request(line))
            && mostly(lines, |line| {
                is_request(line) || logs::is_unserved(line.as_bytes())
            })
        {
            Syntax::AccessLog
        } else if mostly(lines, |line| logs::connection(line.as_bytes()).is_some()) {
            Syntax::TcpLog
        } else if mostly(lines, is_counted) && lines.iter().any(|line| line.starts_with(' ')) {
            Syntax::Uniq
        } else {
            return Ok(None);
        },
    ))
}

/// Finds an evident header among the first lines.
fn header_index(lines: &[&str], syntax: Syntax, options: &Options) -> Option<usize> {
    if syntax == Syntax::Table {
        let rule = lines
            .iter()
            .take(TITLE_LINES_MAX)
            .position(|line| noise::is_rule(line))?;
        let is_top_border = lines[rule].starts_with(['+', '┌', '┏', '╭']);
        return Some(if is_top_border {
            rule
        } else {
            rule.saturating_sub(1)
        });
    }
    syntax.delimiter()?;
    let is_title = |line: &&str| filled(line, syntax) < 2;
    let candidates = || 0..lines.len().min(TITLE_LINES_MAX);
    // Other lines above it could be rows.
    let below_titles = candidates().find(|&index| !is_title(&lines[index]));
    (candidates().find(|&index| is_named_header(&lines[index..], syntax, options)))
        .or(below_titles.filter(|&index| is_header(&lines[index..], syntax, options)))
}

/// Returns whether the first line is evidently the header of several columns.
fn is_header(lines: &[&str], syntax: Syntax, options: &Options) -> bool {
    let rows = lines.iter().filter(|line| !line.is_empty());
    let rows = Vec::from_iter(rows.take(SAMPLE_LINES).map(|line| fields(line, syntax)));
    if filled(lines[0], syntax) < 2 {
        return false;
    }
    let is_table = 2 * rows.iter().filter(|row| row.len() > 1).count() > rows.len() + 1;
    let is_evident = header::is_header(&rows, options) == Some(true);
    if syntax == Syntax::Spaces {
        // Many keys are several words, so these need numbers below them.
        let is_counted = |row: &Vec<&str>| {
            row.len() == rows[0].len() && row.iter().any(|field| is_number(field))
        };
        return is_evident && is_table && rows.get(1).is_some_and(is_counted);
    }
    is_table && options.header.unwrap_or(is_evident)
        || is_evident
            && rows[0]
                .iter()
                .any(|name| header::is_expected(name, options))
}

/// Like [`is_header`], for a line that also has a standard or a chosen column name.
fn is_named_header(lines: &[&str], syntax: Syntax, options: &Options) -> bool {
    let is_known = |name: &&str| {
        header::is_expected(name, options) || Role::ALL.iter().any(|role| role.is_named(name))
    };
    let names = fields(lines[0].trim_start_matches('#'), syntax);
    names.iter().any(is_known) && is_header(lines, syntax, options)
}

fn filled(line: &str, syntax: Syntax) -> usize {
    let fields = fields(line, syntax);
    fields.iter().filter(|field| !field.is_empty()).count()
}

/// Returns the only one of `syntaxes`, or asks which it is.
fn only(syntaxes: &[Syntax], lines: &[&str], report: &mut Report) -> Result<Syntax, ReadError> {
    if let &[syntax] = syntaxes {
        return Ok(syntax);
    }
    let answer = |syntax: &Syntax| vec![("format", syntax.to_string())];
    report.answers = syntaxes.iter().map(answer).collect();
    if header::is_words(lines[0]) && filled(lines[0], syntaxes[1]) == 1 {
        report.answers.push(vec![("header", true.to_string())]);
    }
    let describe = |syntax: &Syntax| match syntax {
        Syntax::Lines => "whole keys (format lines)".to_owned(),
        _ => format!("columns (format {syntax})"),
    };
    let all = Vec::from_iter(syntaxes.iter().map(describe)).join(" or ");
    Err(needs("format", format!("the lines could be {all}")))
}

fn mostly(lines: &[&str], test: impl Fn(&str) -> bool) -> bool {
    2 * lines.iter().filter(|line| test(line)).count() > lines.len()
}

/// Splits a line roughly. A quote that the line leaves open is ignored.
fn fields(line: &str, syntax: Syntax) -> Vec<&str> {
    let Some(delimiter) = syntax.delimiter() else {
        return line.split_whitespace().collect();
    };
    let (is_balanced, mut is_quoted) = (line.matches('"').count().is_multiple_of(2), false);
    let fields = line.split(move |char| {
        is_quoted ^= is_balanced && char == '"';
        !is_quoted && char == char::from(delimiter)
    });
    fields.map(|field| field.trim().trim_matches('"')).collect()
}
