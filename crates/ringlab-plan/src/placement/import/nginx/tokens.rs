//! The tokenizer for nginx configurations.

use super::{ImportError, Word};

/// Splits the input into words, braces and semicolons, dropping comments and quotes.
pub(super) fn tokenize(text: &str) -> Result<Vec<Word<'_>>, ImportError> {
    let mut words = Vec::new();
    let (mut rest, mut line, mut column) = (text, 1, 1);
    while let Some(first) = rest.chars().next() {
        let word = |text| Word { text, line, column };
        let length = match first {
            '#' => rest.find(['\n', '\r']).unwrap_or(rest.len()),
            '"' | '\'' => {
                let Some(end) = quote_end(rest, first) else {
                    return Err(word(rest).error("unterminated quote"));
                };
                words.push(word(&rest[1..end]));
                end + 1
            }
            '{' if expects_lua(&words) => {
                words.push(word(";"));
                lua_block_length(rest)
                    .ok_or_else(|| word(rest).error("this Lua block has no closing brace"))?
            }
            space if space.is_whitespace() => space.len_utf8(),
            _ => {
                let end = match first {
                    '{' | '}' | ';' => 1,
                    _ => word_end(rest),
                };
                words.push(word(&rest[..end]));
                end
            }
        };
        let (consumed, after) = rest.split_at(length);
        column = match consumed.rfind('\n') {
            Some(end) => consumed[end..].chars().count(),
            None => column + consumed.chars().count(),
        };
        line += consumed.matches('\n').count();
        rest = after;
    }
    Ok(words)
}

/// Returns the offset of the unescaped quote that closes the one at the start of `text`.
fn quote_end(text: &str, quote: char) -> Option<usize> {
    let mut characters = text.char_indices().skip(1);
    while let Some((offset, character)) = characters.next() {
        if character == quote {
            return Some(offset);
        }
        if character == '\\' {
            characters.next();
        }
    }
    None
}

/// Returns the length of an unquoted word. The brace in `${name}` does not end it.
fn word_end(text: &str) -> usize {
    let mut last = ' ';
    for (offset, character) in text.char_indices() {
        let ends = match character {
            '{' => last != '$',
            ';' => true,
            other => other.is_whitespace(),
        };
        if ends {
            return offset;
        }
        last = character;
    }
    text.len()
}

/// Returns whether the directive that ends `words` takes Lua code as its block.
fn expects_lua(words: &[Word<'_>]) -> bool {
    let directive = words
        .iter()
        .rev()
        .take(2)
        .take_while(|word| !matches!(word.text, ";" | "{" | "}"));
    directive
        .last()
        .is_some_and(|word| word.text.ends_with("_by_lua_block"))
}

/// Returns the length of the Lua block at the start of `text`. Braces in Lua's strings and comments
/// do not count.
fn lua_block_length(text: &str) -> Option<usize> {
    let (mut rest, mut depth) = (text, 0);
    loop {
        let first = rest.chars().next()?;
        let length = match (
            first,
            long_bracket_end(rest.strip_prefix("--").unwrap_or(rest)),
        ) {
            (_, Some(end)) => rest.find(&end)? + end.len(),
            ('-', _) if rest.starts_with("--") => rest.find('\n')?,
            ('"' | '\'', _) => quote_end(rest, first)? + 1,
            _ => first.len_utf8(),
        };
        depth += i32::from(first == '{') - i32::from(first == '}');
        rest = &rest[length..];
        if depth == 0 {
            return Some(text.len() - rest.len());
        }
    }
}

/// Returns the closing delimiter if `text` starts with a long bracket, such as `[==[`.
fn long_bracket_end(text: &str) -> Option<String> {
    let inside = text.strip_prefix('[')?;
    let after = inside.trim_start_matches('=');
    after
        .starts_with('[')
        .then(|| format!("]{}]", &inside[..inside.len() - after.len()]))
}
