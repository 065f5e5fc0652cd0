//! Encodes a cluster spec as a URL fragment: `v2.` followed by deflated postcard bytes in
//! base64url. Version 1 fragments can still be decoded.

mod packed;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::decompress_to_vec_with_limit;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use self::packed::{SpecV1, SpecV2};
use super::{ClusterSpec, SpecError};

/// Longest fragment that is written or read, in bytes.
pub const FRAGMENT_BYTES_MAX: usize = 64 * 1024;
/// Maximum decompressed size, so that a small link cannot exhaust memory.
const INFLATED_BYTES_MAX: usize = 1024 * 1024;
/// The format version of new fragments.
const VERSION: &str = "v2";
/// An older format version that is still accepted.
const LEGACY_VERSION: &str = "v1";
/// Strongest setting that is still quick on a few kilobytes.
const DEFLATE_LEVEL: u8 = 9;

/// An error encoding or decoding a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum FragmentError {
    /// Longer than [`FRAGMENT_BYTES_MAX`].
    #[error("the link needs {bytes} bytes; the limit is {FRAGMENT_BYTES_MAX}")]
    TooLong {
        /// The length in bytes.
        bytes: u64,
    },
    /// The format version is unsupported.
    #[error("unsupported link version {0:?}; expected {LEGACY_VERSION} or {VERSION}")]
    Version(String),
    /// The fragment is truncated or corrupt.
    #[error("part of the link is missing or changed")]
    Broken,
    /// The fragment decodes to an invalid spec.
    #[error(transparent)]
    Impossible(SpecError),
}

impl ClusterSpec {
    /// Encodes the spec as a URL fragment, without the leading `#`.
    ///
    /// # Errors
    ///
    /// Returns [`FragmentError::TooLong`] if the spec is too large before or after compression, or
    /// [`FragmentError::Broken`] if serialization fails.
    ///
    /// # Examples
    ///
    /// ```
    /// use ringlab_sim::internal::spec::ClusterSpec;
    /// let spec = ClusterSpec::fresh(7);
    /// let fragment = spec.to_fragment()?;
    /// assert_eq!(ClusterSpec::from_fragment(&fragment)?, spec);
    /// # Ok::<(), ringlab_sim::internal::spec::FragmentError>(())
    /// ```
    pub fn to_fragment(&self) -> Result<String, FragmentError> {
        let bytes = postcard::to_vec(&SpecV2::from(self)).map_err(|_| FragmentError::Broken)?;
        if bytes.len() > INFLATED_BYTES_MAX {
            return Err(FragmentError::TooLong {
                bytes: bytes.len() as u64,
            });
        }
        let packed = compress_to_vec(&bytes, DEFLATE_LEVEL);
        let fragment = format!("{VERSION}.{}", URL_SAFE_NO_PAD.encode(packed));
        if fragment.len() > FRAGMENT_BYTES_MAX {
            return Err(FragmentError::TooLong {
                bytes: fragment.len() as u64,
            });
        }
        Ok(fragment)
    }

    /// Decodes and validates a URL fragment.
    ///
    /// # Errors
    ///
    /// - [`FragmentError::TooLong`] if it exceeds [`FRAGMENT_BYTES_MAX`].
    /// - [`FragmentError::Version`] if its version is unsupported.
    /// - [`FragmentError::Broken`] if it cannot be decoded.
    /// - [`FragmentError::Impossible`] if it has invalid settings or fails [`check`](Self::check).
    pub fn from_fragment(fragment: &str) -> Result<Self, FragmentError> {
        if fragment.len() > FRAGMENT_BYTES_MAX {
            return Err(FragmentError::TooLong {
                bytes: fragment.len() as u64,
            });
        }
        let (version, packed) = fragment.split_once('.').ok_or(FragmentError::Broken)?;
        let spec: Result<Self, SpecError> = match version {
            VERSION => unpack::<SpecV2>(packed)?.try_into(),
            LEGACY_VERSION => unpack::<SpecV1>(packed)?.try_into(),
            other => return Err(FragmentError::Version(other.chars().take(16).collect())),
        };
        let spec = spec.map_err(FragmentError::Impossible)?;
        spec.check().map_err(FragmentError::Impossible)?;
        Ok(spec)
    }
}

fn unpack<T: DeserializeOwned>(packed: &str) -> Result<T, FragmentError> {
    let packed = URL_SAFE_NO_PAD.decode(packed);
    let packed = packed.map_err(|_| FragmentError::Broken)?;
    let bytes = decompress_to_vec_with_limit(&packed, INFLATED_BYTES_MAX);
    let bytes = bytes.map_err(|_| FragmentError::Broken)?;
    postcard::from_bytes_exact(&bytes).map_err(|_| FragmentError::Broken)
}
