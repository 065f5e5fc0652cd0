//! Checks that a configured CORS origin is one that a browser can send.

use axum::http::uri::{Authority, Scheme};

/// Returns why `origin` would never match, if it is not `*` or `SCHEME://HOST[:PORT]`.
pub(super) fn problem(origin: &str) -> Option<String> {
    let remedy = match parse(origin) {
        _ if origin == "*" => return None,
        Some((scheme, Some(80))) if scheme == Scheme::HTTP => "leave out the default port",
        Some((scheme, Some(443))) if scheme == Scheme::HTTPS => "leave out the default port",
        Some(_) => return None,
        None => {
            "write it like https://app.example or http://localhost:5173, in ASCII and without a \
             path, final slash or wildcard"
        }
    };
    Some(format!(
        "{origin:?} is not an origin as browsers send it; {remedy}"
    ))
}

/// Returns the scheme and the port.
fn parse(origin: &str) -> Option<(Scheme, Option<u16>)> {
    let origin = origin.to_ascii_lowercase();
    let (scheme, rest) = origin.split_once("://")?;
    let authority: Authority = rest.parse().ok()?;
    let (host, port) = (authority.host(), authority.port_u16());
    let canonical = port.map_or_else(|| host.to_owned(), |port| format!("{host}:{port}"));
    let is_valid =
        canonical == rest && !scheme.is_empty() && !host.is_empty() && !host.contains('*');
    is_valid.then_some((scheme.parse().ok()?, port))
}
