//! Splits the lines of proxies' logs.

use std::net::IpAddr;

use super::text::words;

/// The response's size is left out, because it is not the size of anything stored.
pub(super) const REQUEST_COLUMNS: [&str; 4] = ["uri", "path", "client", "method"];

/// The number of words, including syslog's prefix, in which a connection's client is sought.
const CONNECTION_WORDS_MAX: usize = 16;

/// Returns the [`REQUEST_COLUMNS`] of a line that has a quoted HTTP request line.
pub(crate) fn request(line: &[u8]) -> Option<[&[u8]; 4]> {
    line.split(|&byte| byte == b'"').skip(1).find_map(|quoted| {
        let [method, uri] = target(quoted)?;
        Some([
            uri,
            uri.split(|&byte| byte == b'?').next()?,
            client(line)?,
            method,
        ])
    })
}

/// Returns the method and the URI of a request line. Envoy logs a missing one as `- - HTTP/1.1`.
pub(crate) fn target(request: &[u8]) -> Option<[&[u8]; 2]> {
    let mut parts = words(request);
    let (method, uri, protocol) = (parts.next()?, parts.next()?, parts.next()?);
    (protocol.starts_with(b"HTTP/") && method != b"-").then_some([method, uri])
}

/// Returns whether a line without a valid request records something that the proxy handled itself:
/// a connection that it refused, or an event of its own.
pub(crate) fn is_unserved(line: &[u8]) -> bool {
    let has = |text: &[u8]| line.windows(text.len()).any(|window| window == text);
    let status = line.split(|&byte| byte == b'"').nth(2);
    matches!(
        status.and_then(|rest| words(rest).next()),
        Some([b'4', b'0'..=b'9', b'0'..=b'9'] | b"0" | b"505")
    ) || has(b"<BADREQ>")
        || has(b"handshake failure")
        || has(b" haproxy[") && !has(b"] ") && !has(b"\"")
}

/// Returns whether HAProxy sent a valid request to no server, as for a redirect or its statistics.
pub(crate) fn has_no_server(line: &[u8]) -> bool {
    let fields = line.split(|&byte| byte == b'"').next().unwrap_or_default();
    let is_own = |name: &[u8]| name.starts_with(b"<NOSRV> ") || name.starts_with(b"<STATS> ");
    fields.contains(&b'<') && fields.split(|&byte| byte == b'/').any(is_own)
}

/// Finds the client's address. HAProxy puts it before the date, and Envoy in `X-Forwarded-For`.
fn client(line: &[u8]) -> Option<&[u8]> {
    let mut parts = line.split(|&byte| byte == b'"');
    let (prefix, first) = (parts.next()?, words(line).next()?);
    if first.starts_with(b"[") && first.ends_with(b"]") {
        // The header is followed by the agent, the request's id, the authority and the upstream.
        let forwarded = parts.rev().nth(9).unwrap_or(b"-");
        return forwarded
            .rsplit(|&byte| byte == b',')
            .next()
            .map(<[u8]>::trim_ascii);
    }
    let before_date = words(prefix)
        .zip(words(prefix).skip(1))
        .find(|(_, next)| next.starts_with(b"["));
    before_date
        .and_then(|(word, _)| without_port(word))
        .or_else(|| words(prefix).find(|word| is_address(word)))
        .or(Some(first))
}

/// Returns the client's address on a line that records a TCP connection.
pub(crate) fn connection(line: &[u8]) -> Option<&[u8]> {
    let words: Vec<_> = words(line).take(CONNECTION_WORDS_MAX).collect();
    // Such as `[06/Feb/2026:12:12:51.443]`.
    let is_date = |word: &[u8]| matches!(word, [b'[', _, _, b'/', _, _, _, b'/', ..]);
    (0..words.len()).find_map(|start| match words[start..] {
        // HAProxy without a log format.
        [b"Connect", b"from", client, b"to", ..] => without_port(client),
        // HAProxy's `option tcplog`, where the frontend comes before `backend/server`.
        [client, date, _, server, ..] if is_date(date) && server.contains(&b'/') => {
            without_port(client)
        }
        // The format in the documentation of nginx's `stream` module.
        [client, date, _, b"TCP" | b"UDP", ..] if is_date(date) => {
            is_address(client).then_some(client)
        }
        _ => None,
    })
}

fn is_address(word: &[u8]) -> bool {
    str::from_utf8(word).is_ok_and(|word| word.parse::<IpAddr>().is_ok())
}

/// Returns the address in `address:port`. HAProxy puts no brackets around IPv6 addresses.
fn without_port(word: &[u8]) -> Option<&[u8]> {
    let address = word.rsplitn(2, |&byte| byte == b':').nth(1)?;
    is_address(address).then_some(address)
}
