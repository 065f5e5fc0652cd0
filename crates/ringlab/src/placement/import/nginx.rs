//! Parser for the nginx `upstream` blocks that use consistent hashing.

use super::words::{Names, Word};
use super::{ImportError, Pool, Pools, Position, check_input};
use crate::placement::nodes::WeightedNode;
use crate::placement::system::System;

/// Parses the upstreams that have a `hash ... consistent` directive. Others are ignored.
///
/// ```
/// use ringlab::placement::{Placement, import};
///
/// let text = "upstream cache {\n hash $request_uri consistent;\n server 10.0.0.1:80 weight=2;\n}";
/// for (name, pool) in import::nginx_upstreams(text)? {
///     let nginx = pool?.place()?;
///     assert_eq!((name.as_str(), nginx.nodes()[0].weight), ("cache", 2));
/// }
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
///
/// Fails if the input is malformed or no upstream uses consistent hashing. An individual pool fails
/// if a server is duplicated or marked `backup` or `down`.
pub fn nginx_upstreams(text: &str) -> Result<Pools, ImportError> {
    let text = check_input(text)?;
    let words = tokenize(text)?;
    let mut pools = Vec::new();
    let mut offset = 0;
    while offset < words.len() {
        if words[offset].text == "upstream"
            && words.get(offset + 2).is_some_and(|word| word.text == "{")
        {
            offset = parse_upstream(words[offset + 1], &words, offset + 3, &mut pools)?;
        } else {
            offset += 1;
        }
    }
    if pools.is_empty() {
        let message =
            "no upstream uses consistent hashing: only \"hash ... consistent\" is supported";
        return Err(ImportError::new(Position::START, message));
    }
    Ok(pools)
}

/// Parses the block whose body begins at `start` and returns the index after its closing brace.
fn parse_upstream(
    name: Word<'_>,
    words: &[Word<'_>],
    start: usize,
    pools: &mut Pools,
) -> Result<usize, ImportError> {
    let system = System::Nginx;
    let mut nodes = Vec::new();
    let mut names = Names::default();
    let mut is_consistent = false;
    let mut first_error = None;
    let mut offset = start;
    loop {
        let rest = &words[offset.min(words.len())..];
        if rest.first().is_some_and(|word| word.text == "}") {
            break;
        }
        let Some(end) = rest.iter().position(|word| word.text == ";") else {
            return Err(name.error(format!("upstream {:?} has no closing brace", name.text)));
        };
        match rest[..end] {
            // The last method wins.
            [directive, ref arguments @ ..]
                if matches!(directive.text, "hash" | "ip_hash" | "least_conn" | "random") =>
            {
                is_consistent = matches!(arguments, [_, last] if last.text == "consistent");
            }
            [directive, address, ref options @ ..] if directive.text == "server" => {
                match parse_server(address, options, &mut names) {
                    Ok(node) => nodes.push(node),
                    Err(error) => first_error = first_error.or(Some(error)),
                }
            }
            [directive, ..] if directive.text == "include" => {
                let message = "\"include\" is not supported: list the servers explicitly";
                first_error = first_error.or_else(|| Some(directive.error(message)));
            }
            _ => {}
        }
        offset += end + 1;
    }
    if is_consistent {
        let pool = first_error.map_or(Ok(Pool { system, nodes }), Err);
        pools.push((name.text.to_owned(), pool));
    }
    Ok(offset + 1)
}

fn parse_server(
    address: Word<'_>,
    options: &[Word<'_>],
    names: &mut Names,
) -> Result<WeightedNode, ImportError> {
    let mut weight = 1;
    for option in options {
        if let Some(number) = option.text.strip_prefix("weight=") {
            weight = option
                .slice_from(option.text.len() - number.len())
                .weight()?;
        }
        if matches!(option.text, "backup" | "down") {
            let message = format!(
                "a server marked {:?} is not supported: remove it",
                option.text
            );
            return Err(option.error(message));
        }
    }
    names.node(address, weight)
}

/// Splits the input into words, braces and semicolons, dropping comments and quotes.
fn tokenize(text: &str) -> Result<Vec<Word<'_>>, ImportError> {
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
