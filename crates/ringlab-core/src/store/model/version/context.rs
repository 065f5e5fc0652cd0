//! The encoding of the causal context that a client passes from a read to its next write.
//!
//! Dots are not unique across clusters, so a context from another cluster could supersede writes
//! that the client never saw. So could a context with a flipped bit. The encoding includes a
//! cluster id and a checksum in order to reject both.
//!
//! The checksum does not prevent forgery; a client that can write can already delete. A context
//! never supersedes dots that a replica assigns after seeing it, unless its counter is higher than
//! any actor can reach.

use crate::codec::{Malformed, Reader, write_varint};
use crate::ring::hash::token;

use super::VersionVector;

/// Identifies a cluster: an arbitrary number, chosen once and shared by all nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClusterId(pub u64);

/// The format version, stored in the first byte.
const FORMAT_VERSION: u8 = 1;
/// Length of the trailing checksum.
const CHECKSUM_BYTES: usize = 8;
/// Enough for a context with three actors.
const TYPICAL_BYTES: usize = 64;

/// An error from decoding a client's causal context.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ContextError {
    /// The input is truncated, modified or not a context at all.
    #[error("the causal context is corrupt")]
    Corrupt,
    /// The context was issued by another cluster.
    #[error("the causal context belongs to cluster {}, but this is cluster {}", .theirs.0, .ours.0)]
    OtherCluster {
        /// The cluster that issued the context.
        theirs: ClusterId,
        /// The local cluster.
        ours: ClusterId,
    },
}

impl VersionVector {
    /// Encodes the vector as an opaque context for a client of `cluster`. O(actors).
    #[must_use]
    pub fn encode(&self, cluster: ClusterId) -> Vec<u8> {
        let mut out = Vec::with_capacity(TYPICAL_BYTES);
        out.push(FORMAT_VERSION);
        write_varint(&mut out, cluster.0);
        super::bytes::write_context(&mut out, self);
        let checksum = token(&out).0;
        out.extend_from_slice(&checksum.to_le_bytes());
        out
    }

    /// Decodes a context written by [`encode`](Self::encode).
    ///
    /// # Errors
    ///
    /// Returns a [`ContextError`] if the context is corrupt or was not issued by `cluster`.
    pub fn decode(bytes: &[u8], cluster: ClusterId) -> Result<Self, ContextError> {
        let end = bytes.len().checked_sub(CHECKSUM_BYTES);
        let (payload, checksum) = bytes.split_at(end.ok_or(ContextError::Corrupt)?);
        if token(payload).0.to_le_bytes() != checksum {
            return Err(ContextError::Corrupt);
        }
        let (issuer, context) =
            decode_payload(payload).map_err(|Malformed| ContextError::Corrupt)?;
        if issuer != cluster {
            return Err(ContextError::OtherCluster {
                theirs: issuer,
                ours: cluster,
            });
        }
        Ok(context)
    }
}

fn decode_payload(bytes: &[u8]) -> Result<(ClusterId, VersionVector), Malformed> {
    let reader = &mut Reader::new(bytes);
    if reader.take(1)? != [FORMAT_VERSION] {
        return Err(Malformed);
    }
    let cluster = ClusterId(reader.varint()?);
    let context = super::bytes::read_context(reader)?;
    reader.end()?;
    Ok((cluster, context))
}

#[cfg(test)]
mod tests;
