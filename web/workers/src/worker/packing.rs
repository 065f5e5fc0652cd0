//! Bytes as text for a link or the tab's storage: zlib-compressed, in base64url.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;

const COMPRESSION_LEVEL: u8 = 6;

pub(super) fn pack(bytes: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(compress_to_vec_zlib(bytes, COMPRESSION_LEVEL))
}

/// Returns `None` if the text is corrupt, or holds more than `bytes_max`.
pub(super) fn unpack(text: &str, bytes_max: usize) -> Option<Vec<u8>> {
    decompress_to_vec_zlib_with_limit(&URL_SAFE_NO_PAD.decode(text).ok()?, bytes_max).ok()
}
