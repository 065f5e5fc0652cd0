//! Stores a value's content type in front of its bytes, in the server's layout, so that the same
//! values exceed the size limit.

const HEADER: &[u8] = b"\xF5RL\x01";
const DEFAULT_TYPE: &str = "application/octet-stream";

/// Returns the stored form, or `None` if the content type is too long.
pub(super) fn encode(content_type: &str, bytes: &[u8]) -> Option<Vec<u8>> {
    if matches!(content_type, "" | DEFAULT_TYPE) && !bytes.starts_with(HEADER) {
        return Some(bytes.to_vec());
    }
    let length = u8::try_from(content_type.len()).ok()?;
    Some([HEADER, &[length], content_type.as_bytes(), bytes].concat())
}

/// Returns the content type and the bytes of a stored value.
pub(super) fn decode(stored: &[u8]) -> (&str, &[u8]) {
    let parse = || {
        let (&length, rest) = stored.strip_prefix(HEADER)?.split_first()?;
        let (content_type, bytes) = rest.split_at_checked(length.into())?;
        Some((str::from_utf8(content_type).ok()?, bytes))
    };
    match parse() {
        Some(("", bytes)) => (DEFAULT_TYPE, bytes),
        parsed => parsed.unwrap_or((DEFAULT_TYPE, stored)),
    }
}
