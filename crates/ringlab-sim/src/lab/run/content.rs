//! Splits a stored value into its content type and its bytes.

use ringlab_core::internal::envelope;
use ringlab_core::internal::envelope::DEFAULT_TYPE;
use ringlab_core::store::model::pair::Value;

/// Returns the content type and the bytes. A malformed envelope is returned whole, as untyped bytes.
pub(super) fn content(value: &Value) -> (&str, &[u8]) {
    match envelope::decode(value.bytes()).unwrap_or(("", value.bytes())) {
        ("", bytes) => (DEFAULT_TYPE, bytes),
        typed => typed,
    }
}
