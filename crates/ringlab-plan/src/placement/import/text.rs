//! Decodes a file and removes what a terminal session adds around its contents.

use super::words::Word;
use super::{ImportError, Position, check_size};

/// Decodes UTF-8, or UTF-16 with a byte order mark. Invalid bytes become U+FFFD, which is
/// harmless in a comment and rejected in a node's name.
pub(crate) fn decode(bytes: &[u8]) -> Result<String, ImportError> {
    check_size(bytes.len())?;
    let utf16 = |unit: fn([u8; 2]) -> u16| {
        let units: Vec<_> = bytes.as_chunks().0.iter().copied().map(unit).collect();
        String::from_utf16_lossy(&units)
    };
    let text = match bytes {
        [0xff, 0xfe, ..] => utf16(u16::from_le_bytes),
        [0xfe, 0xff, ..] => utf16(u16::from_be_bytes),
        _ => String::from_utf8_lossy(bytes).into_owned(),
    };
    let text = if text.contains('\n') {
        text
    } else {
        text.replace('\r', "\n")
    };
    if let Some((before, _)) = text.split_once('\0') {
        let position = Position {
            line: before.split('\n').count(),
            column: before.chars().rev().take_while(|&it| it != '\n').count() + 1,
        };
        let message =
            "found a zero byte: save the file as UTF-8, or as UTF-16 with a byte order mark";
        return Err(ImportError::new(position, message));
    }
    Ok(without_terminal_noise(&text))
}

/// Removes byte order marks and colour codes, and blanks prompts, warnings and code fences. Line
/// numbers are preserved.
pub(super) fn without_terminal_noise(text: &str) -> String {
    let mut clean = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let start = clean.len();
        // Each of several concatenated files can start with a mark.
        let mut parts = line.trim_start_matches('\u{feff}').split("\x1b[");
        clean.extend(parts.next());
        let is_final = |character: char| character.is_ascii_alphabetic();
        clean.extend(parts.map(|part| part.split_once(is_final).map_or(part, |(_, rest)| rest)));
        if is_notice(&clean[start..]) || is_prompt(&clean[start..]) {
            clean.truncate(start);
            clean.extend(line.ends_with('\n').then_some('\n'));
        }
    }
    // Web pages indent with no-break spaces.
    clean.replace('\u{a0}', " ")
}

fn is_notice(line: &str) -> bool {
    const PREFIXES: [&str; 13] = [
        "```",
        "Warning: ",
        "WARNING: ",
        "WARN ",
        "nginx: the ",
        "nginx: [",
        "nginx: configuration ",
        "Defaulted container ",
        "Defaulting container ",
        "Connection to ",
        "Last login: ",
        "[sudo] ",
        "Picked up ",
    ];
    PREFIXES
        .iter()
        .any(|prefix| line.trim_end().starts_with(prefix))
}

/// Recognises the usual prompts of shells and `redis-cli`, with or without a command.
fn is_prompt(line: &str) -> bool {
    let is_sign = |word: &str| word.ends_with(['$', '#', '%', '>']);
    let mut words = line.split_whitespace().peekable();
    // A virtual environment puts its name in front.
    words.next_if(|word| word.starts_with('(') && word.ends_with(')'));
    match words.next().unwrap_or_default() {
        "$" | "%" | ">" | "❯" | "➜" | "redis>" | "valkey>" | "redis-cli" | "valkey-cli"
        | "nodetool" => !line.starts_with([' ', '\t']),
        "#" => line.contains("-cli "),
        "PS" => line.contains('>'),
        first
            if first.starts_with('#')
                || first.contains('"')
                || line.contains([';', '{']) && !first.contains('@') =>
        {
            false
        }
        first if first.contains('@') || first.starts_with(['/', '~']) => {
            is_sign(first) || words.take(2).any(is_sign) && !line.trim_end().contains("  ")
        }
        first => is_sign(first) && (first.contains(':') || first.contains("sh-")),
    }
}

/// Rejects a word that stands for omitted lines.
pub(super) fn check_not_elided(word: Word<'_>) -> Result<(), ImportError> {
    let text = word.text.trim().trim_start_matches(['[', '(', '<']);
    if ["...", "…", "--More--", "snip>"]
        .iter()
        .any(|mark| text.starts_with(mark))
    {
        return Err(word.error("the text is truncated here: provide all of it"));
    }
    Ok(())
}
