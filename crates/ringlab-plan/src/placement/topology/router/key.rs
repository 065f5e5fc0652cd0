//! The part of a request that a proxy hashes.
//!
//! A key may be a URI, from which the part is cut, or the hashed value itself.

mod uri;

use std::borrow::Cow;
use std::net::{IpAddr, SocketAddr};

pub(crate) use self::uri::{Dialect, Piece};
use self::uri::{Uri, offsets};
use super::super::Unhashed;
use crate::placement::redis::hash_tag;

/// How a key becomes the bytes to hash.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) enum KeyPart {
    #[default]
    Whole,
    /// The text in braces, or else the whole key.
    HashTag,
    /// A prefix of a request URI.
    Uri {
        with_query: bool,
        /// Whether to drop the scheme and host of an absolute URI.
        path_only: bool,
        /// The most directories to include.
        depth: Option<usize>,
        /// The most bytes to include.
        length: Option<usize>,
    },
    /// A parameter of the query string.
    Parameter(String, Dialect),
    /// The query string.
    Query,
    /// Text and parts of a URI, joined.
    Template(Vec<Piece>),
    /// One item of a header's list, counted from 1, or from -1 at the end.
    ListItem(isize),
    /// An IP address in network byte order.
    Address,
    /// An IP address as text.
    AddressText,
    /// A decimal number, wrapped to 32 bits, as eight big-endian bytes.
    Integer,
}

/// A case conversion before hashing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
pub(crate) enum Case {
    Lower,
    Upper,
}

impl KeyPart {
    pub(crate) const fn path(with_query: bool) -> Self {
        Self::Uri {
            with_query,
            path_only: true,
            depth: None,
            length: None,
        }
    }

    /// Returns whether the part is cut from the request's URI.
    pub(crate) const fn is_of_uri(&self) -> bool {
        matches!(
            self,
            Self::Uri { .. } | Self::Parameter(..) | Self::Query | Self::Template(_)
        )
    }

    /// Returns the bytes to hash.
    #[inline]
    pub(super) fn of<'a>(&self, key: &'a [u8]) -> Result<Cow<'a, [u8]>, Unhashed> {
        let part = match self {
            Self::Whole => Some(key),
            Self::HashTag => hash_tag(key, *b"{}").or(Some(key)),
            &Self::Uri {
                with_query,
                path_only,
                depth,
                length,
            } => {
                let uri = if path_only {
                    Uri::new(key).target()
                } else {
                    key.into()
                };
                let query = offsets(&uri, b'?').next().filter(|_| !with_query);
                let too_deep = depth.and_then(|depth| offsets(&uri, b'/').nth(depth));
                let end = [query, too_deep, length]
                    .into_iter()
                    .flatten()
                    .fold(uri.len(), usize::min);
                return Ok(match uri {
                    Cow::Borrowed(uri) => uri[..end].into(),
                    Cow::Owned(uri) => uri[..end].to_vec().into(),
                });
            }
            Self::Parameter(..) | Self::Query if !Uri::new(key).is_uri() => Some(key),
            Self::Parameter(name, dialect) => Uri::new(key).parameter(name, *dialect),
            Self::Query => Uri::new(key).query,
            Self::Template(pieces) => return uri::expand(pieces, key),
            Self::ListItem(position) => list_item(key, *position),
            Self::Address => {
                return Ok(match address(key)? {
                    IpAddr::V4(address) => address.octets().to_vec().into(),
                    IpAddr::V6(address) => address.octets().to_vec().into(),
                });
            }
            Self::AddressText => return Ok(address(key)?.to_string().into_bytes().into()),
            Self::Integer => {
                return Ok(i64::from(parse::<i128>(key)? as i32)
                    .to_be_bytes()
                    .to_vec()
                    .into());
            }
        };
        part.map(Cow::Borrowed).ok_or(Unhashed::Absent)
    }
}

fn parse<T: std::str::FromStr>(key: &[u8]) -> Result<T, Unhashed> {
    let text = str::from_utf8(key).ok();
    text.and_then(|text| text.parse().ok())
        .ok_or(Unhashed::Mismatched)
}

/// Logs often have the client's port too.
fn address(key: &[u8]) -> Result<IpAddr, Unhashed> {
    parse(key).or_else(|_| parse::<SocketAddr>(key).map(|socket| socket.ip()))
}

/// Splits at the commas that are not in quotes.
fn list_item(value: &[u8], position: isize) -> Option<&[u8]> {
    let items = || {
        let (mut is_quoted, mut is_escaped) = (false, false);
        value.split(move |&byte| {
            is_quoted ^= byte == b'"' && !is_escaped;
            is_escaped = is_quoted && !is_escaped && byte == b'\\';
            byte == b',' && !is_quoted
        })
    };
    let index = match position {
        1.. => position.unsigned_abs() - 1,
        _ => items().count().checked_add_signed(position)?,
    };
    items().nth(index).map(<[u8]>::trim_ascii)
}
