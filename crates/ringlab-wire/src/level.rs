//! Protocol levels, which let nodes of different releases work together.
//!
//! A level is the set of messages, calls and settings that a release understands, and includes the
//! lower ones. Each side of a TLS handshake offers its levels through ALPN, and the highest one that
//! both offer applies to the connection.

/// The highest level of this release.
pub const LEVEL: u8 = 4;
/// The lowest level at which this release works with a peer. Release 0.6.0 introduced it.
pub const LEVEL_MIN: u8 = 4;

/// Returns the ALPN identifiers to offer, highest level first.
///
/// They include the levels below [`LEVEL_MIN`], so that the handshake with an older peer succeeds, and
/// that peer can be told why it is refused.
#[must_use]
pub fn protocol_names() -> Vec<Vec<u8>> {
    (1..=LEVEL).rev().map(protocol_name).collect()
}

/// Returns the level that a TLS handshake has selected. A peer of level 1 does not use ALPN.
#[must_use]
pub fn negotiated_level(protocol: Option<&[u8]>) -> u8 {
    let is_selected = |level: &u8| protocol == Some(&protocol_name(*level));
    (1..=LEVEL).find(is_selected).unwrap_or(1)
}

fn protocol_name(level: u8) -> Vec<u8> {
    format!("ringlab/{level}").into_bytes()
}
