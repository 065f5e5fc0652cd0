//! Decodes a file and removes what a terminal session adds around its contents.

use super::{ImportError, check_size, strip_bom};

/// Decodes UTF-8, or UTF-16 with or without a byte order mark. Invalid bytes become U+FFFD, which
/// is harmless in a comment and rejected in a node's name.
pub(crate) fn decode(bytes: &[u8]) -> Result<String, ImportError> {
    check_size(bytes.len())?;
    let utf16 = |unit: fn([u8; 2]) -> u16| {
        let units: Vec<_> = bytes.as_chunks().0.iter().copied().map(unit).collect();
        String::from_utf16_lossy(&units)
    };
    let text = match bytes {
        [0xff, 0xfe, ..] | [1..=0xff, 0, ..] => utf16(u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=0xff, ..] => utf16(u16::from_be_bytes),
        _ => String::from_utf8_lossy(bytes).into_owned(),
    };
    Ok(strip_bom(&text).to_owned())
}
