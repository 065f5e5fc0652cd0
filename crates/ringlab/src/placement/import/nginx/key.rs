//! The argument of `hash`: text and variables.

use super::{ImportError, Word};
use crate::placement::topology::router::{KeyPart, Piece};
use crate::placement::topology::{Hashed, LogField};

/// Variables whose values have nothing to do with what was requested.
const TRANSIENT: [&str; 8] = [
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

/// Returns whether a rewrite changes the part, as it does `$uri` but not `$request_uri`.
pub(super) fn follows_rewrites(part: &KeyPart) -> bool {
    let is_rewritten = |piece: &Piece| {
        matches!(
            piece,
            Piece::NormalPath | Piece::Query | Piece::Parameter(_)
        )
    };
    matches!(part, KeyPart::Template(pieces) if pieces.iter().any(is_rewritten))
}
