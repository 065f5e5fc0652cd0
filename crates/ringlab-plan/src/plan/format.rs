//! Formats numbers, and makes users' text safe for terminals, spreadsheets and Markdown.

/// Formats a key, with control characters and invalid UTF-8 escaped.
#[must_use]
pub fn key(key: &[u8]) -> String {
    key.utf8_chunks()
        .map(|chunk| {
            format!(
                "{}{}",
                printable(chunk.valid()),
                chunk.invalid().escape_ascii()
            )
        })
        .collect()
}

/// Escapes control characters, and those that reorder the text around them.
#[must_use]
pub(super) fn printable(text: &str) -> String {
    let mut printable = String::with_capacity(text.len());
    for char in text.chars() {
        if char.is_control() || matches!(char, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}') {
            printable.extend(char.escape_default());
        } else {
            printable.push(char);
        }
    }
    printable
}

/// Quotes a CSV field, and puts an apostrophe before anything that a spreadsheet would evaluate.
#[must_use]
pub fn csv_field(text: &str) -> String {
    let text = printable(text);
    let guard = if is_formula(&text) { "'" } else { "" };
    if text.contains([',', ';', '"']) {
        format!("\"{guard}{}\"", text.replace('"', "\"\""))
    } else {
        format!("{guard}{text}")
    }
}

pub(super) fn is_formula(text: &str) -> bool {
    text.trim_start().starts_with(['=', '+', '-', '@'])
}

pub(super) fn markdown(text: &str) -> String {
    let escape = |char| {
        r"\`*_[]<>|&~$"
            .contains(char)
            .then_some('\\')
            .into_iter()
            .chain([char])
    };
    printable(text).chars().flat_map(escape).collect()
}

/// Formats a number with thousands separators.
#[must_use]
pub fn count(number: u64) -> String {
    match number {
        ..1_000 => number.to_string(),
        _ => format!("{},{:03}", count(number / 1_000), number % 1_000),
    }
}

/// Formats a number with a noun whose plural ends in "s".
#[must_use]
pub fn plural(number: u64, noun: &str) -> String {
    format!(
        "{} {noun}{}",
        count(number),
        if number == 1 { "" } else { "s" }
    )
}

/// Puts the first letter in upper case.
#[must_use]
pub fn capitalized(text: &str) -> String {
    let mut chars = text.chars();
    let initial = chars.next().into_iter().flat_map(char::to_uppercase);
    initial.chain(chars).collect()
}

/// Picks the form of a verb that agrees with `number`.
pub(super) const fn verb<'a>(number: u64, singular: &'a str, plural: &'a str) -> &'a str {
    if number == 1 { singular } else { plural }
}

/// Formats a size in decimal units.
#[must_use]
pub fn bytes(bytes: u64) -> String {
    let (mut size, mut text) = (bytes as f64, format!("{bytes} B"));
    for unit in ["kB", "MB", "GB", "TB", "PB"] {
        if size >= 999.95 {
            size /= 1e3;
            text = format!("{size:.1} {unit}");
        }
    }
    text
}

/// Formats a share of 1. Only none prints as 0.0%, and only all as 100.0%.
#[must_use]
pub fn percent(share: f64) -> String {
    match share {
        f64::EPSILON..0.0005 => "<0.1%".to_owned(),
        0.9995..1.0 => ">99.9%".to_owned(),
        _ => format!("{:.1}%", 100.0 * share),
    }
}

/// Formats a ratio.
#[must_use]
pub fn factor(ratio: f64) -> String {
    format!("{ratio:.2}×")
}

/// Formats a number of seconds.
#[must_use]
pub fn duration(seconds: f64) -> String {
    match seconds {
        ..1.0 => "under 1 s".to_owned(),
        1.0..120.0 => format!("{seconds:.0} s"),
        120.0..7_200.0 => format!("{:.0} min", seconds / 60.0),
        _ => format!("{:.1} h", seconds / 3_600.0),
    }
}

/// Quotes a key for a sentence, leaving out the middle of a long one.
#[must_use]
pub fn quoted(key: &[u8]) -> String {
    const QUOTED_MAX: usize = 60;
    let chars: Vec<_> = self::key(key).chars().collect();
    let mark = if chars.contains(&'"') { '\'' } else { '"' };
    if chars.len() <= QUOTED_MAX {
        return format!("{mark}{}{mark}", String::from_iter(chars));
    }
    let (start, end) = (
        &chars[..QUOTED_MAX / 2],
        &chars[chars.len() - QUOTED_MAX / 2..],
    );
    format!(
        "{mark}{}…{}{mark}",
        String::from_iter(start),
        String::from_iter(end)
    )
}
