//! Portable binary encoding of integers and byte strings, used by the on-disk formats.
//!
//! The encoding is canonical: each value has exactly one valid form, so decoding and re-encoding
//! yields the same bytes.

/// Maximum length of an encoded `u64`.
const VARINT_BYTES_MAX: u32 = 10;

/// The input is truncated or is not a valid encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the bytes are malformed")]
pub struct Malformed;

/// Appends a varint (unsigned LEB128): 1 byte for values below 128, and at most 10.
///
/// ```
/// # use ringlab_core as ringlab;
/// let mut out = Vec::new();
/// ringlab::codec::write_varint(&mut out, 300);
/// assert_eq!(out, [0x80 | 44, 2], "44 + 2 * 128");
/// ```
pub fn write_varint(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

/// Appends a byte string, prefixed with its length as a varint.
pub fn write_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    write_varint(out, bytes.len() as u64);
    out.extend_from_slice(bytes);
}

/// A cursor that decodes values from a byte slice.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::codec::{Malformed, Reader, write_bytes, write_varint};
/// let mut out = Vec::new();
/// write_varint(&mut out, 300);
/// write_bytes(&mut out, b"left-pad");
/// let mut reader = Reader::new(&out);
/// assert_eq!((reader.varint()?, reader.bytes()?), (300, b"left-pad".as_slice()));
/// reader.end()?;
/// assert_eq!(Reader::new(&out[..5]).bytes(), Err(Malformed));
/// # Ok::<(), Malformed>(())
/// ```
#[derive(Clone, Debug)]
pub struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    /// Creates a reader positioned at the start of `bytes`.
    #[must_use]
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    /// Reads a varint.
    ///
    /// # Errors
    ///
    /// Returns [`Malformed`] if the varint is truncated, exceeds 64 bits or is not in its shortest
    /// form.
    #[inline]
    pub fn varint(&mut self) -> Result<u64, Malformed> {
        match self.rest {
            [byte, rest @ ..] if *byte < 0x80 => {
                self.rest = rest;
                Ok(u64::from(*byte))
            }
            _ => self.multibyte_varint(),
        }
    }

    /// Reads a varint as a `usize`.
    ///
    /// # Errors
    ///
    /// Returns [`Malformed`] if the varint is invalid or does not fit in a `usize`.
    #[inline]
    pub fn length(&mut self) -> Result<usize, Malformed> {
        usize::try_from(self.varint()?).map_err(|_| Malformed)
    }

    /// Reads exactly `length` bytes.
    ///
    /// # Errors
    ///
    /// Returns [`Malformed`] if fewer bytes remain.
    #[inline]
    pub fn take(&mut self, length: usize) -> Result<&'a [u8], Malformed> {
        let (taken, rest) = self.rest.split_at_checked(length).ok_or(Malformed)?;
        self.rest = rest;
        Ok(taken)
    }

    /// Reads a length-prefixed byte string.
    ///
    /// # Errors
    ///
    /// Returns [`Malformed`] if the length is invalid or exceeds the remaining input.
    #[inline]
    pub fn bytes(&mut self) -> Result<&'a [u8], Malformed> {
        let length = self.length()?;
        self.take(length)
    }

    /// Reads a fixed-width, little-endian `u64`.
    ///
    /// # Errors
    ///
    /// Returns [`Malformed`] if fewer than eight bytes remain.
    #[inline]
    pub fn fixed_u64(&mut self) -> Result<u64, Malformed> {
        let (word, rest) = self.rest.split_first_chunk().ok_or(Malformed)?;
        self.rest = rest;
        Ok(u64::from_le_bytes(*word))
    }

    /// Returns the unread input.
    #[must_use]
    #[inline]
    pub const fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Checks that the input has been fully consumed.
    ///
    /// # Errors
    ///
    /// Returns [`Malformed`] if there are trailing bytes.
    pub const fn end(&self) -> Result<(), Malformed> {
        if self.rest.is_empty() {
            Ok(())
        } else {
            Err(Malformed)
        }
    }

    fn multibyte_varint(&mut self) -> Result<u64, Malformed> {
        let mut number = 0;
        for group in 0..VARINT_BYTES_MAX {
            let (&byte, rest) = self.rest.split_first().ok_or(Malformed)?;
            self.rest = rest;
            let bits = u64::from(byte & 0x7f);
            // The tenth group has room for one bit.
            if group == VARINT_BYTES_MAX - 1 && bits > 1 {
                return Err(Malformed);
            }
            number |= bits << (7 * group);
            if byte < 0x80 {
                // A trailing zero group is not canonical.
                return if byte == 0 {
                    Err(Malformed)
                } else {
                    Ok(number)
                };
            }
        }
        Err(Malformed)
    }
}

#[cfg(test)]
mod tests;
