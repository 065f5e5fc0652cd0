//! The part of a key that a proxy hashes.

use std::net::IpAddr;

/// How a key becomes the bytes to hash.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum KeyPart {
    #[default]
    Whole,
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
    /// A parameter of the query string. A key without a query is taken as the value itself.
    Parameter(String),
    /// Like `Parameter`, but a semicolon separates parameters too.
    SampledParameter(String),
    /// The query string. A key without one is taken as the query itself.
    Query,
    /// An IP address in network byte order.
    Address,
    /// A decimal number, wrapped to 32 bits, as eight big-endian bytes.
    Integer,
}

/// A case conversion before hashing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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

    /// Calls `hash` on the selected bytes, or returns `None` if the key has no such part.
    #[inline]
    pub(super) fn with<T>(&self, key: &[u8], hash: impl FnOnce(&[u8]) -> T) -> Option<T> {
        Some(match self {
            Self::Whole => hash(key),
            &Self::Uri {
                with_query,
                path_only,
                depth,
                length,
            } => {
                let uri = if path_only { without_origin(key) } else { key };
                let query = offsets(uri, b'?').next().filter(|_| !with_query);
                let too_deep = depth.and_then(|depth| offsets(uri, b'/').nth(depth));
                let ends = [query, too_deep, length].into_iter().flatten();
                hash(&uri[..ends.fold(uri.len(), usize::min)])
            }
            Self::Parameter(name) => hash(parameter(key, name, b"&")?),
            Self::SampledParameter(name) => hash(parameter(key, name, b"&;")?),
            Self::Query => hash(
                offsets(key, b'?')
                    .next()
                    .map_or(key, |mark| &key[mark + 1..]),
            ),
            Self::Address => match parse(key)? {
                IpAddr::V4(address) => hash(&address.octets()),
                IpAddr::V6(address) => hash(&address.octets()),
            },
            Self::Integer => hash(&i64::from(parse::<i128>(key)? as i32).to_be_bytes()),
        })
    }
}

fn parse<T: std::str::FromStr>(key: &[u8]) -> Option<T> {
    str::from_utf8(key).ok()?.parse().ok()
}

fn offsets(bytes: &[u8], wanted: u8) -> impl Iterator<Item = usize> {
    (0..bytes.len()).filter(move |&offset| bytes[offset] == wanted)
}

fn without_origin(uri: &[u8]) -> &[u8] {
    if !uri.starts_with(b"http://") && !uri.starts_with(b"https://") {
        return uri;
    }
    offsets(uri, b'/')
        .nth(2)
        .map_or(b"/", |start| &uri[start..])
}

fn parameter<'a>(key: &'a [u8], name: &str, separators: &[u8]) -> Option<&'a [u8]> {
    let Some(query) = offsets(key, b'?').next() else {
        return Some(key);
    };
    let mut pairs = key[query + 1..].split(|byte| separators.contains(byte));
    pairs.find_map(|pair| pair.strip_prefix(name.as_bytes())?.strip_prefix(b"="))
}
