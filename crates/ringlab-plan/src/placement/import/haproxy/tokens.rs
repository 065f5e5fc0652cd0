//! The tokenizer for HAProxy configurations.

use super::Word;

/// Splits a line into words. Outside quotes, `#` starts a comment even in the middle of a word.
pub(super) fn split(line: Word<'_>) -> Vec<Word<'_>> {
    let (mut words, mut rest) = (Vec::new(), line);
    loop {
        rest = rest.slice_from(rest.text.len() - rest.text.trim_start().len());
        let text = &rest.text[..word_length(rest.text)];
        if text.is_empty() {
            return words;
        }
        let unquoted = ['"', '\'']
            .into_iter()
            .find_map(|quote| text.strip_prefix(quote)?.strip_suffix(quote));
        words.push(rest.with_text(unquoted.unwrap_or(text)));
        rest = rest.slice_from(text.len());
    }
}

fn word_length(text: &str) -> usize {
    let (mut characters, mut quote) = (text.char_indices(), None);
    while let Some((offset, character)) = characters.next() {
        match (character, quote) {
            ('\\', None | Some('"')) => _ = characters.next(),
            ('"' | '\'', None) => quote = Some(character),
            (_, None) if character == '#' || character.is_whitespace() => return offset,
            _ => quote = quote.filter(|&quote| quote != character),
        }
    }
    text.len()
}
