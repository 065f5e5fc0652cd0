//! Fuzz target for dashboard links: a decoded cluster spec must be valid and must round-trip.
//!
//! The first byte selects the meaning of the rest. `1` and `2` mark the uncompressed payload of a
//! link of that version, so the fuzzer need not discover the encoding. `t` marks a literal
//! fragment.

use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::write::DeflateEncoder;
use ringlab_sim::internal::spec::ClusterSpec;

use crate::text::text;

/// Checks the decoder of link fragments.
pub fn fragment(bytes: &[u8]) {
    let fragment = match bytes {
        [b't', rest @ ..] => text(rest).map(std::borrow::Cow::into_owned),
        [version @ (b'1' | b'2'), rest @ ..] => encode_fragment(char::from(*version), rest),
        _ => None,
    };
    let Some(fragment) = fragment else {
        return;
    };
    match ClusterSpec::from_fragment(&fragment) {
        Ok(spec) => {
            assert_eq!(spec.check(), Ok(()), "a decoded spec is valid");
            let encoded = spec.to_fragment().expect("a decoded spec fits in a link");
            assert_eq!(ClusterSpec::from_fragment(&encoded), Ok(spec));
        }
        Err(error) => assert!(!error.to_string().is_empty(), "empty error message"),
    }
}

fn encode_fragment(version: char, bytes: &[u8]) -> Option<String> {
    if bytes.len() > crate::INPUT_BYTES_MAX {
        return None;
    }
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).ok()?;
    let deflated = encoder.finish().ok()?;
    Some(format!("v{version}.{}", URL_SAFE_NO_PAD.encode(deflated)))
}
