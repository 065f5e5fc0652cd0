//! Request URIs, and the ways in which proxies read them.

use std::borrow::Cow;

use super::Unhashed;

/// The parts of a key that may be a URI.
pub(super) struct Uri<'a> {
    /// The scheme and the authority of an absolute URI.
    origin: Option<(&'a [u8], &'a [u8])>,
    /// The rest.
    target: &'a [u8],
    path: &'a [u8],
    pub(super) query: Option<&'a [u8]>,
}

/// Whose rules find a parameter. The first match wins, and no proxy decodes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) enum Dialect {
    /// The name's case is ignored.
    Nginx,
    /// HAProxy's `balance url_param`.
    Haproxy,
    /// HAProxy's `urlp()`, for which a semicolon separates parameters too.
    HaproxySample,
    /// A name without `=` has an empty value.
    Envoy,
}

/// A part of a hashed expression.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) enum Piece {
    Text(String),
    Scheme,
    /// The host in lower case, without a port or final dot.
    Host,
    /// The host and port as they were sent.
    Authority,
    /// The path and query as they were sent.
    Target,
    /// The path as it was sent.
    Path,
    /// The decoded path, without dot segments or repeated slashes.
    NormalPath,
    /// A question mark, unless the query is empty.
    QueryMark,
    Query,
    /// A parameter by nginx's rules.
    Parameter(String),
}

impl Piece {
    pub(crate) const fn needs_origin(&self) -> bool {
        matches!(self, Self::Scheme | Self::Host | Self::Authority)
    }
}

impl<'a> Uri<'a> {
    pub(super) fn new(key: &'a [u8]) -> Self {
        let has_scheme = |scheme: &&str| {
            key.get(..scheme.len())
                .is_some_and(|start| start.eq_ignore_ascii_case(scheme.as_bytes()))
        };
        let (origin, target) = match ["http://", "https://"].into_iter().find(has_scheme) {
            Some(scheme) => {
                let rest = &key[scheme.len()..];
                let end = rest.iter().position(|byte| b"/?".contains(byte));
                let (authority, target) = rest.split_at(end.unwrap_or(rest.len()));
                (
                    Some((scheme.trim_end_matches("://").as_bytes(), authority)),
                    target,
                )
            }
            None => (None, key),
        };
        let mark = offsets(target, b'?').next();
        let path = &target[..mark.unwrap_or(target.len())];
        Self {
            origin,
            target,
            path: if path.is_empty() && origin.is_some() {
                b"/"
            } else {
                path
            },
            query: mark.map(|mark| &target[mark + 1..]),
        }
    }

    /// Tells a URI from a value that was already cut from one.
    pub(super) fn is_uri(&self) -> bool {
        self.path.starts_with(b"/") || self.query.is_some()
    }

    /// Returns the path and the query.
    pub(super) fn target(&self) -> Cow<'a, [u8]> {
        if self.origin.is_some() && !self.target.starts_with(b"/") {
            [b"/", self.target].concat().into()
        } else {
            self.target.into()
        }
    }

    pub(super) fn parameter(&self, name: &str, dialect: Dialect) -> Option<&'a [u8]> {
        let is_separator =
            |&byte: &u8| byte == b'&' || byte == b';' && dialect == Dialect::HaproxySample;
        self.query?.split(is_separator).find_map(|pair| {
            let (given, rest) = pair.split_at_checked(name.len())?;
            let is_named = given == name.as_bytes()
                || dialect == Dialect::Nginx && given.eq_ignore_ascii_case(name.as_bytes());
            let value = if rest.is_empty() && dialect == Dialect::Envoy {
                rest
            } else {
                rest.strip_prefix(b"=")?
            };
            is_named.then_some(value)
        })
    }

    fn piece<'b>(&self, piece: &'b Piece) -> Result<Cow<'b, [u8]>, Unhashed>
    where
        'a: 'b,
    {
        let (origin, query) = (
            self.origin.ok_or(Unhashed::Mismatched),
            self.query.unwrap_or_default(),
        );
        Ok(match piece {
            Piece::Text(text) => text.as_bytes().into(),
            Piece::Scheme => origin?.0.into(),
            Piece::Host => host(origin?.1).into(),
            Piece::Authority => origin?.1.into(),
            Piece::Target => self.target(),
            Piece::Path => self.path.into(),
            Piece::NormalPath => normalize(self.path).into(),
            Piece::QueryMark => b"?"[..query.len().min(1)].into(),
            Piece::Query => query.into(),
            Piece::Parameter(name) => self
                .parameter(name, Dialect::Nginx)
                .unwrap_or_default()
                .into(),
        })
    }
}

/// Joins the pieces of a URI. Any other key is taken as the result.
pub(super) fn expand<'a>(pieces: &[Piece], key: &'a [u8]) -> Result<Cow<'a, [u8]>, Unhashed> {
    let uri = Uri::new(key);
    match pieces {
        [Piece::Host] if !uri.is_uri() => Ok(host(key).into()),
        // Only a single piece can be cut from a relative URI such as `page?id=1`.
        [_] if !uri.is_uri() => Ok(key.into()),
        [_, _, ..] if !uri.path.starts_with(b"/") => Ok(key.into()),
        _ => {
            let mut joined = Vec::with_capacity(key.len());
            for piece in pieces {
                joined.extend_from_slice(&uri.piece(piece)?);
            }
            Ok(joined.into())
        }
    }
}

pub(super) fn offsets(bytes: &[u8], wanted: u8) -> impl Iterator<Item = usize> {
    (0..bytes.len()).filter(move |&offset| bytes[offset] == wanted)
}

fn host(authority: &[u8]) -> Vec<u8> {
    let literal_end = offsets(authority, b']').next().unwrap_or(0);
    let port = offsets(authority, b':').find(|&colon| colon >= literal_end);
    let host = &authority[..port.unwrap_or(authority.len())];
    host.strip_suffix(b".").unwrap_or(host).to_ascii_lowercase()
}

fn normalize(path: &[u8]) -> Vec<u8> {
    let decoded: Vec<u8> = percent_encoding::percent_decode(path).collect();
    let Some(relative) = decoded.strip_prefix(b"/") else {
        return decoded;
    };
    let (mut normal, mut is_directory) = (Vec::with_capacity(decoded.len()), false);
    for segment in relative.split(|&byte| byte == b'/') {
        is_directory = matches!(segment, b"" | b"." | b"..");
        if segment == b".." {
            normal.truncate(normal.iter().rposition(|&byte| byte == b'/').unwrap_or(0));
        } else if !is_directory {
            normal.push(b'/');
            normal.extend_from_slice(segment);
        }
    }
    normal.extend(is_directory.then_some(b'/'));
    normal
}
