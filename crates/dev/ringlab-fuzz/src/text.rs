//! Helpers for targets that parse text.

use std::borrow::Cow;

use crate::INPUT_BYTES_MAX;

/// Decodes `bytes` as lossy UTF-8. Returns `None` if the input is too long.
pub(crate) fn text(bytes: &[u8]) -> Option<Cow<'_, str>> {
    (bytes.len() <= INPUT_BYTES_MAX).then(|| String::from_utf8_lossy(bytes))
}

/// Asserts that a 1-based position lies within `text`. One past the last line or column is allowed
/// and denotes the end.
pub(crate) fn assert_within(text: &str, line: usize, column: usize) {
    let lines = text.lines().count();
    assert!(
        (1..=lines + 1).contains(&line),
        "line {line} of {lines} in {text:?}"
    );
    let characters = text.lines().nth(line - 1).unwrap_or_default().chars();
    let characters = characters.count();
    assert!(
        (1..=characters + 1).contains(&column),
        "column {column} of {characters} in line {line} of {text:?}"
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_within(line: usize, column: usize) -> bool {
        std::panic::catch_unwind(|| assert_within("é\n", line, column)).is_ok()
    }

    #[test]
    fn rejects_positions_outside_text() {
        assert!(is_within(1, 1) && is_within(1, 2) && is_within(2, 1));
        assert!(!is_within(0, 1) && !is_within(1, 0));
        assert!(!is_within(1, 3) && !is_within(2, 2) && !is_within(3, 1));
    }
}
