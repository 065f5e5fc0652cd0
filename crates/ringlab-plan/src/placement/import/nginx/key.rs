//! The argument of `hash`: text and variables.

use super::{ImportError, Word};
use crate::placement::topology::router::{KeyPart, Piece};
use crate::placement::topology::{Hashed, LogField};

/// Variables whose values have nothing to do with what was requested.
const TRANSIENT: [&str; 14] = [
    "connection_time",
    "request_time",
    "date_gmt",
    "date_local",
    "realip_remote_port",
    "proxy_protocol_port",
    "request_id",
    "msec",
    "connection",
    "connection_requests",
    "pid",
    "remote_port",
    "time_iso8601",
    "time_local",
];

pub(super) fn read(key: Word<'_>) -> Result<(KeyPart, Hashed), ImportError> {
    if !key.text.contains('$') {
        return Err(key.error(format!(
            "{:?} has no variable, so nginx sends every request to one server: is a $ missing?",
            key.text
        )));
    }
    let mut parts = key.text.split('$');
    let mut pieces = vec![Some(Piece::Text(
        parts.next().unwrap_or_default().to_owned(),
    ))];
    for part in parts {
        let is_end = |char: char| !char.is_ascii_alphanumeric() && char != '_';
        let braced = part.strip_prefix('{').and_then(|rest| rest.split_once('}'));
        let (name, text) =
            braced.unwrap_or_else(|| part.split_at(part.find(is_end).unwrap_or(part.len())));
        let name = name.to_ascii_lowercase();
        if TRANSIENT.contains(&name.as_str()) {
            return Err(key.error(format!(
                "${name} changes from one request or connection to the next, so keys have no owners"
            )));
        }
        match name.as_str() {
            "remote_addr" | "binary_remote_addr"
                if key.text.len() == part.len() + 1 && text.is_empty() =>
            {
                let part = if name == "remote_addr" {
                    KeyPart::AddressText
                } else {
                    KeyPart::Address
                };
                return Ok((part, Hashed::client()));
            }
            _ => pieces.extend([piece(&name), Some(Piece::Text(text.to_owned()))]),
        }
    }
    pieces.retain(|piece| *piece != Some(Piece::Text(String::new())));
    Ok(match pieces.into_iter().collect::<Option<Vec<_>>>() {
        Some(pieces) if pieces.iter().any(Piece::needs_origin) => (
            KeyPart::Template(pieces),
            Hashed::new(LogField::Uri, format!("{} of an absolute URL", key.text)),
        ),
        Some(pieces) if pieces == [Piece::Target] => (
            KeyPart::path(true),
            Hashed::new(LogField::Uri, "the URI's path and query"),
        ),
        Some(pieces) => (
            KeyPart::Template(pieces),
            Hashed::new(LogField::Uri, format!("{} of the URI", key.text)),
        ),
        None => (
            KeyPart::Whole,
            Hashed::new(LogField::Missing, format!("the value of {}", key.text)),
        ),
    })
}

/// Returns `None` for a variable that a URL does not determine.
fn piece(variable: &str) -> Option<Piece> {
    Some(match variable {
        "scheme" => Piece::Scheme,
        "host" => Piece::Host,
        "http_host" => Piece::Authority,
        "request_uri" => Piece::Target,
        "uri" | "document_uri" => Piece::NormalPath,
        "is_args" => Piece::QueryMark,
        "args" | "query_string" => Piece::Query,
        _ => Piece::Parameter(variable.strip_prefix("arg_")?.to_owned()),
    })
}

/// The first directives in a file that change what an upstream may hash.
pub(super) struct Changers<'a> {
    path: Option<Word<'a>>,
    query: Option<Word<'a>>,
    address: Option<Word<'a>>,
}

impl<'a> Changers<'a> {
    pub(super) fn find(words: &[Word<'a>]) -> Self {
        let first = |test: fn(&str, &str) -> bool| {
            let mut pairs = words.windows(2);
            pairs.find_map(|pair| test(pair[0].text, pair[1].text).then_some(pair[0]))
        };
        Self {
            path: first(|name, argument| {
                matches!(
                    (name, argument),
                    ("rewrite" | "try_files", _) | ("merge_slashes", "off")
                )
            }),
            query: first(|name, argument| {
                matches!(name, "rewrite" | "try_files")
                    || name == "set" && (argument == "$args" || argument.starts_with("$arg_"))
            }),
            address: first(|name, _| name == "set_real_ip_from"),
        }
    }

    /// Warns if `part` is affected, as `$uri` is by a rewrite, but `$request_uri` is not.
    pub(super) fn warning(&self, part: &KeyPart) -> Option<String> {
        let (directive, effect) = match part {
            KeyPart::Template(pieces) => {
                let directive = pieces.iter().find_map(|piece| match piece {
                    Piece::NormalPath => self.path,
                    Piece::Query | Piece::Parameter(_) => self.query,
                    _ => None,
                });
                (
                    directive?,
                    "can change the hashed part of the URI, and is not applied to the keys",
                )
            }
            KeyPart::Address | KeyPart::AddressText => (
                self.address?,
                "replaces the client's address, so keys must be as nginx logs them",
            ),
            _ => return None,
        };
        Some(directive.warning(&format!("{:?} {effect}", directive.text)))
    }
}
