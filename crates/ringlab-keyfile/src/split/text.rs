//! Splits the lines of `uniq -c`, of tables with rules, of access logs and of `metadump`.

use std::borrow::Cow;
use std::net::IpAddr;

/// The response's size is left out, because it is not the size of anything stored.
pub(super) const LOG_COLUMNS: [&str; 4] = ["uri", "path", "client", "method"];

pub(super) fn words(line: &[u8]) -> impl Iterator<Item = &[u8]> {
    line.split(u8::is_ascii_whitespace)
        .filter(|word| !word.is_empty())
}

/// Returns the count and the key, which may contain spaces.
pub(crate) fn counted(line: &[u8]) -> impl Iterator<Item = &[u8]> {
    line.trim_ascii_start().splitn(2, u8::is_ascii_whitespace)
}

/// Splits at vertical bars. One with text directly on both sides belongs to its cell.
pub(super) fn cells(line: &[u8]) -> Vec<&[u8]> {
    let (mut cells, mut start) = (Vec::new(), 0);
    for at in 0..line.len() {
        let bar = ["|", "│", "┃"]
            .into_iter()
            .find(|bar| line[at..].starts_with(bar.as_bytes()));
        if let Some(end) = bar.map(|bar| at + bar.len())
            && [line[..at].last(), line.get(end)]
                .iter()
                .any(|side| matches!(side, None | Some(b' ')))
        {
            cells.push(line[start..at].trim_ascii());
            start = end;
        }
    }
    cells.push(line[start..].trim_ascii());
    match cells.as_slice() {
        [[], bordered @ .., []] if !line.starts_with(b" ") => bordered.to_vec(),
        _ => cells,
    }
}

/// Returns the [`LOG_COLUMNS`] of a line that has a quoted HTTP request line.
pub(crate) fn request(line: &[u8]) -> Option<[&[u8]; 4]> {
    line.split(|&byte| byte == b'"').skip(1).find_map(|quoted| {
        let mut parts = words(quoted);
        let (method, uri) = (parts.next()?, parts.next()?);
        parts
            .next()
            .filter(|protocol| protocol.starts_with(b"HTTP/"))?;
        Some([
            uri,
            uri.split(|&byte| byte == b'?').next()?,
            client(line)?,
            method,
        ])
    })
}

/// Finds the client's address. HAProxy puts it before the date, and Envoy in `X-Forwarded-For`.
fn client(line: &[u8]) -> Option<&[u8]> {
    let is_address =
        |word: &&[u8]| str::from_utf8(word).is_ok_and(|word| word.parse::<IpAddr>().is_ok());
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
    let without_port =
        before_date.and_then(|(word, _)| word.rsplitn(2, |&byte| byte == b':').nth(1));
    without_port
        .filter(is_address)
        .or_else(|| words(prefix).find(is_address))
        .or(Some(first))
}

/// Returns the decoded key and the size on a line of memcached's `metadump`.
pub(crate) fn item(line: &[u8]) -> Option<[Cow<'_, [u8]>; 2]> {
    let field = |name: &[u8]| words(line).find_map(|word| word.strip_prefix(name));
    field(b"exp=")?;
    Some([
        percent_encoding::percent_decode(field(b"key=")?).into(),
        field(b"size=").unwrap_or_default().into(),
    ])
}
