//! Splits the lines of `uniq -c`, of tables with rules, of `metadump` and of lists of whisper files.

use std::borrow::Cow;

use ringlab_plan::internal::whisper_metric;

pub(super) fn words(line: &[u8]) -> impl Iterator<Item = &[u8]> {
    line.split(u8::is_ascii_whitespace)
        .filter(|word| !word.is_empty())
}

/// Returns the count and the key, which may contain spaces.
pub(crate) fn counted(line: &[u8]) -> impl Iterator<Item = &[u8]> {
    line.trim_ascii_start().splitn(2, u8::is_ascii_whitespace)
}

/// Splits at vertical bars. One with text directly on both sides belongs to its cell.
pub(super) fn cells(line: &[u8]) -> Vec<&[u8]> {
    let (mut cells, mut start) = (Vec::new(), 0);
    for at in 0..line.len() {
        let bar = ["|", "│", "┃"]
            .into_iter()
            .find(|bar| line[at..].starts_with(bar.as_bytes()));
        if let Some(end) = bar.map(|bar| at + bar.len())
            && [line[..at].last(), line.get(end)]
                .iter()
                .any(|side| matches!(side, None | Some(b' ')))
        {
            cells.push(line[start..at].trim_ascii());
            start = end;
        }
    }
    cells.push(line[start..].trim_ascii());
    match cells.as_slice() {
        [[], bordered @ .., []] if !line.starts_with(b" ") => bordered.to_vec(),
        _ => cells,
    }
}

/// Returns the decoded key and the size on a line of memcached's `metadump`.
pub(crate) fn item(line: &[u8]) -> Option<[Cow<'_, [u8]>; 2]> {
    let field = |name: &[u8]| words(line).find_map(|word| word.strip_prefix(name));
    field(b"exp=")?;
    Some([
        percent_encoding::percent_decode(field(b"key=")?).into(),
        field(b"size=").unwrap_or_default().into(),
    ])
}

/// Returns the metric of the whisper file whose path ends a line, as from `find`, `du` or `ls -l`.
pub(crate) fn metric(line: &[u8]) -> Option<String> {
    whisper_metric(str::from_utf8(words(line).last()?).ok()?)
}
