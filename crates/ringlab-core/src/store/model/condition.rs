//! Entity tags, and the conditions of conditional writes.

use std::fmt;
use std::str::FromStr;

use crate::codec::write_varint;
use crate::ring::hash::token;
use crate::store::model::version::{Dot, Siblings};

/// The length of an [`ETag`] as text.
const HEX_DIGITS: usize = 16;

/// Identifies the current values of a key by the writes that created them. Writing the same bytes
/// again gives a different tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ETag(u64);

/// The error for text that is not an [`ETag`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("an ETag has {HEX_DIGITS} lowercase hexadecimal digits")]
#[non_exhaustive]
pub struct InvalidETag;

/// What a key must hold for a [conditional write](crate::store::Request::with_condition) to proceed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub enum Condition {
    /// Values with one of these tags.
    Matches(Vec<ETag>),
    /// Any value.
    Exists,
    /// No value: the key was never written, was deleted or has expired.
    Absent,
    /// No value, or values with none of these tags.
    NoneMatch(Vec<ETag>),
    /// Values with none of these tags.
    ExistsExcept(Vec<ETag>),
}

impl Condition {
    /// Returns whether `record` meets the condition.
    #[must_use]
    pub fn is_met_by(&self, record: &Siblings) -> bool {
        let current = record.etag();
        match self {
            Self::Matches(tags) => current.is_some_and(|tag| tags.contains(&tag)),
            Self::Exists => current.is_some(),
            Self::Absent => current.is_none(),
            Self::NoneMatch(tags) => current.is_none_or(|tag| !tags.contains(&tag)),
            Self::ExistsExcept(tags) => current.is_some_and(|tag| !tags.contains(&tag)),
        }
    }
}

impl Siblings {
    /// Returns the tag of the values, or `None` if there are none. Tombstones do not affect it.
    #[must_use]
    pub fn etag(&self) -> Option<ETag> {
        let mut bytes = Vec::with_capacity(size_of::<Dot>());
        for version in self.versions() {
            if version.value.is_some() {
                let Dot { actor, counter } = version.dot;
                for number in [actor.node.0.into(), actor.since, counter] {
                    write_varint(&mut bytes, number);
                }
            }
        }
        (!bytes.is_empty()).then(|| ETag(token(&bytes).0))
    }
}

impl ETag {
    /// Returns the tag as hexadecimal digits. Every response needs them, and `format!` with zero padding
    /// is several times as slow.
    pub(crate) fn digits(self) -> [u8; HEX_DIGITS] {
        let mut digits = [0; HEX_DIGITS];
        let (words, _) = digits.as_chunks_mut();
        words[0] = hex_digits((self.0 >> 32) as u32);
        words[1] = hex_digits(self.0 as u32);
        digits
    }
}

/// Converts all eight digits at once, each in one byte of a word.
const fn hex_digits(number: u32) -> [u8; 8] {
    const EACH: u64 = 0x0101_0101_0101_0101;
    let number = number as u64;
    let pairs = (number | number << 16) & 0x0000_ffff_0000_ffff;
    let bytes = (pairs | pairs << 8) & 0x00ff_00ff_00ff_00ff;
    let digits = (bytes | bytes << 4) & (0x0f * EACH);
    let is_letter = (digits + 6 * EACH) >> 4 & EACH;
    (digits + b'0' as u64 * EACH + is_letter * (b'a' - b'0' - 10) as u64).to_be_bytes()
}

impl fmt::Display for ETag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(str::from_utf8(&self.digits()).or(Err(fmt::Error))?)
    }
}

impl FromStr for ETag {
    type Err = InvalidETag;

    fn from_str(text: &str) -> Result<Self, InvalidETag> {
        if text.len() != HEX_DIGITS {
            return Err(InvalidETag);
        }
        let mut number = 0;
        for byte in text.bytes() {
            // Unlike a comparison for each range, this has no branch that depends on the digit.
            let digit = ((byte & 0xf) + 9 * (byte >> 6)) & 0xf;
            if b"0123456789abcdef"[usize::from(digit)] != byte {
                return Err(InvalidETag);
            }
            number = number << 4 | u64::from(digit);
        }
        Ok(Self(number))
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn a_tag_has_the_digits_that_std_gives() {
        for number in [0, u64::MAX, 0x0123_4567_89ab_cdef, 0xfedc_ba98_7654_3210] {
            let text = format!("{number:016x}");
            assert_eq!(ETag(number).to_string(), text);
            assert_eq!(text.parse(), Ok(ETag(number)));
        }
    }

    #[test]
    fn only_sixteen_lowercase_digits_are_a_tag() {
        for last in '\0'..='\u{ff}' {
            let is_tag = format!("{last:0>16}").parse::<ETag>().is_ok();
            assert_eq!(is_tag, matches!(last, '0'..='9' | 'a'..='f'), "{last:?}");
        }
        assert_eq!("00000000000000é".parse::<ETag>(), Err(InvalidETag));
    }
}
