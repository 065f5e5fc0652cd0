//! Detects a key file's format, and where its rows start.

mod records;

use std::collections::BTreeSet;

use ringlab_plan::placement::topology::KeyKind;
use serde::de::IgnoredAny;

use super::number::{is_number, is_placeholder};
use super::options::needs;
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
        preamble(&lines)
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
        None => syntax(from(start), &sample, options)
            .inspect_err(|error| report.possible_columns = possible_columns(error, &sample))?,
    };
    if !is_literal && options.header != Some(false) {
        start += header_index(&lines[start..], syntax).unwrap_or(0);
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
    if options.has_records() || syntax == Syntax::KafkaConsole {
        report
            .notes
            .extend(records::caveat(syntax, from(start), &sample, options));
    } else if syntax == Syntax::Lines
        && options.format.is_none()
        && sample
            .iter()
            .any(|line| line.contains([',', ';', '\t', ' ']))
    {
        report.note("Each whole line is a key, including its commas and spaces. If there are columns, set the format.");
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
fn preamble(lines: &[&str]) -> usize {
    let is_skipped = |index: usize| {
        let line = lines[index];
        let is_header = line.starts_with('#')
            && DELIMITED
                .iter()
                .any(|&syntax| is_header(&lines[index..], syntax, true));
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

fn syntax(head: &[u8], lines: &[&str], options: &Options) -> Result<Syntax, ReadError> {
    let Some(first) = lines.first() else {
        return Ok(Syntax::Lines);
    };
    let layout = kafka::Layout::of(head);
    let has_json_values = layout.guessed_separator().is_some()
        && options.header != Some(true)
        && options.key_column.as_deref() != Some("line");
    if options.has_records() && has_json_values && records::share_one_prefix(lines) {
        return Err(ambiguous(Syntax::KafkaConsole));
    } else if layout.is_evident() && layout.has_tabs()
        || options.has_records() && (layout.is_evident() || has_json_values)
    {
        return Ok(Syntax::KafkaConsole);
    } else if options.has_records()
        && let Some(syntax) = records::syntax(head, lines, options)?
    {
        return Ok(syntax);
    } else if *options.kind() == KeyKind::Metric && mostly(lines, |line| line.ends_with(".wsp")) {
        if !mostly(lines, |line| text::metric(line.as_bytes()).is_some()) {
            return Err(ReadError::Invalid(
                "these whisper paths do not show their metrics; run `find . -name '*.wsp'` in the \
                 storage directory, and list tagged series by name"
                    .into(),
            ));
        }
        return Ok(Syntax::Whisper);
    }
    if let Some(syntax) = json_syntax(head, lines).or(tool_syntax(head, lines)?) {
        return Ok(syntax);
    }
    let headers = DELIMITED
        .into_iter()
        .filter_map(|syntax| Some((header_index(lines, syntax)?, syntax)));
    if let Some((_, syntax)) = headers.min_by_key(|&(index, _)| index) {
        return Ok(syntax);
    }
    if super::columns::is_lone_header(lines.iter().map(|line| line.trim_matches('"'))) {
        return Ok(Syntax::Csv);
    }
    if lines
        .iter()
        .all(|line| serde_json::from_str::<String>(line).is_ok())
    {
        return Ok(Syntax::JsonLines);
    }
    let has_columns = options.header == Some(true)
        || options.has_records() && options.requests_column.is_some()
        || options
            .key_column
            .as_ref()
            .is_some_and(|name| name != "line");
    for syntax in DELIMITED {
        if is_delimited(lines, syntax, has_columns)? {
            return Ok(syntax);
        }
    }
    Ok(if first.starts_with('"') {
        Syntax::Csv
    } else if is_spaced(lines, has_columns)? {
        Syntax::Spaces
    } else if options.header == Some(true) {
        Syntax::Csv
    } else {
        whole_lines(lines, options)?
    })
}

/// Takes each line for a key, unless most of them could as well be columns of text, or some of them a
/// key and its count.
fn whole_lines(lines: &[&str], options: &Options) -> Result<Syntax, ReadError> {
    let is_chosen = options.key_column.as_deref() == Some("line");
    let splits = |&syntax: &Syntax| mostly(lines, |line| fields(line, syntax).len() > 1);
    let text_columns = [Syntax::SemicolonCsv, Syntax::Csv, Syntax::Spaces];
    let counted = [
        Syntax::Tsv,
        Syntax::SemicolonCsv,
        Syntax::Csv,
        Syntax::Spaces,
    ];
    match (text_columns.into_iter().find(splits))
        .or_else(|| counted.into_iter().find(|&it| some_have_counts(lines, it)))
    {
        Some(syntax) if !is_chosen => Err(ambiguous(syntax)),
        _ => Ok(Syntax::Lines),
    }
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
        } else if mostly(lines, |line| logs::request(line.as_bytes()).is_some()) {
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

/// Finds the header among the first lines, preferring one that numbers follow.
fn header_index(lines: &[&str], syntax: Syntax) -> Option<usize> {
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
    let candidates = || 0..lines.len().min(TITLE_LINES_MAX);
    [true, false].into_iter().find_map(|needs_numbers| {
        candidates().find(|&index| is_header(&lines[index..], syntax, needs_numbers))
    })
}

/// Returns whether the first line has a known column name, no number, and rows of its own shape.
fn is_header(lines: &[&str], syntax: Syntax, needs_numbers: bool) -> bool {
    let names = fields(lines[0], syntax);
    let next = lines[1..]
        .iter()
        .find(|line| !line.is_empty())
        .map(|line| fields(line, syntax));
    let is_amount = |field: &str| is_number(field) || is_placeholder(field.as_bytes());
    let fits = match next {
        Some(row) => {
            row.len() > 1
                && (!needs_numbers || (row.len() == names.len() && row.into_iter().any(is_amount)))
        }
        None => !needs_numbers,
    };
    let named = names.iter().filter(|name| !name.is_empty());
    (fits || (!needs_numbers && names.contains(&"key")))
        && named.count() > 1
        && !names.iter().any(|name| is_number(name))
        && names
            .iter()
            .any(|name| Role::ALL.iter().any(|role| role.rank(name).is_some()))
}

/// Returns whether lines without a header are columns, as opposed to keys that contain the delimiter.
fn is_delimited(lines: &[&str], syntax: Syntax, has_columns: bool) -> Result<bool, ReadError> {
    let rows: Vec<_> = lines
        .iter()
        .map(|line| fields(line, syntax))
        .filter(|row| row.len() > 1)
        .collect();
    let has_numbers = rows
        .iter()
        .flatten()
        .any(|field| is_number(field.trim_start_matches('-')));
    let is_expected = has_columns || syntax == Syntax::Tsv;
    if !(has_numbers || is_expected) || 2 * rows.len() < lines.len() {
        return Ok(false);
    }
    let is_within_number = |row: &Vec<&str>| row[0].ends_with(|char: char| char.is_ascii_digit());
    let is_doubtful = syntax == Syntax::Pipes
        || (lines.len() - rows.len() > lines.len() / 10 + 1 && rows.iter().all(is_within_number));
    if is_doubtful && !is_expected {
        Err(ambiguous(syntax))
    } else {
        Ok(true)
    }
}

/// Returns whether the lines are a key and numbers, as opposed to keys such as `order 12`.
fn is_spaced(lines: &[&str], has_columns: bool) -> Result<bool, ReadError> {
    let has_number = |line: &str| {
        let words = fields(line, Syntax::Spaces);
        words.len() > 1 && (has_columns || words.into_iter().any(is_number))
    };
    if is_header(lines, Syntax::Spaces, true) {
        return Ok(true);
    } else if !mostly(lines, has_number) {
        return Ok(false);
    }
    let texts: Vec<_> = lines
        .iter()
        .flat_map(|line| line.split_whitespace())
        .filter(|word| !is_number(word))
        .collect();
    let is_one_key_a_line =
        texts.len() == lines.len() && BTreeSet::from_iter(texts).len() == lines.len();
    if has_columns || is_one_key_a_line {
        Ok(true)
    } else {
        Err(ambiguous(Syntax::Spaces))
    }
}

fn ambiguous(syntax: Syntax) -> ReadError {
    needs(
        "format",
        format!("the lines could be whole keys (format lines) or columns (format {syntax})"),
    )
}

/// Returns [`Report::possible_columns`], if `error` is about them.
fn possible_columns(error: &ReadError, lines: &[&str]) -> Option<(Syntax, Vec<String>)> {
    let mut formats = Syntax::ALL.iter().copied();
    let syntax = formats.find(|&syntax| *error == ambiguous(syntax))?;
    let rows = || lines.iter().map(|line| fields(line, syntax));
    let columns = rows().find(|row| row.len() > 1).or_else(|| rows().next())?;
    Some((syntax, columns.into_iter().map(str::to_owned).collect()))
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
