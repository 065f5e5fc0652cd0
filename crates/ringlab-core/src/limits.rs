//! The limits that stores and their clients both apply, and the constants that they must agree on.

use crate::code::Code;

/// Maximum length of a key. Fully escaped, it still fits in a request line.
pub const KEY_BYTES_MAX: usize = 16 << 10;
/// Maximum length of a value, in bytes.
pub const VALUE_BYTES_MAX: usize = 1 << 20;
/// The content type of a value that was stored without one.
pub(crate) const DEFAULT_TYPE: &str = "application/octet-stream";
/// How many times an update reads and writes its key before it gives up.
pub(crate) const UPDATE_ATTEMPTS: u32 = 100;
/// What a watch has instead of an entity tag for a key without a value.
pub(crate) const MISSING_STATE: &str = "none";

/// The code and the message of an argument that is beyond a limit.
pub(crate) struct Exceeded(pub(crate) Code, pub(crate) String);

impl Exceeded {
    pub(crate) fn value(bytes: u64, limit: u64) -> Self {
        let message = format!(
            "the value takes {bytes} bytes with its content type; value-bytes-max is {limit}, so \
             split it across several keys"
        );
        Self(Code::TooLarge, message)
    }
}

pub(crate) fn check_key(key: &[u8]) -> Result<(), Exceeded> {
    match key.len() {
        0 => Err(Exceeded(Code::BadRequest, "the key is empty".into())),
        1..=KEY_BYTES_MAX => Ok(()),
        bytes => Err(Exceeded(
            Code::KeyTooLong,
            format!(
                "the key has {bytes} bytes; the limit is {KEY_BYTES_MAX}, so use a shorter key, such \
                 as a hash of this one"
            ),
        )),
    }
}

pub(crate) fn check_value(value: &[u8]) -> Result<(), Exceeded> {
    match value.len() {
        0..=VALUE_BYTES_MAX => Ok(()),
        bytes => Err(Exceeded::value(bytes as u64, VALUE_BYTES_MAX as u64)),
    }
}
