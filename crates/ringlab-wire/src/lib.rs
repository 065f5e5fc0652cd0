//! The wire format between the processes of a cluster. It does no I/O, so it can be fuzzed alone.
//!
//! After the TLS handshake, both sides send [`VERSION`] as a little-endian `u32`. The rest is
//! [`Frame`]s: a little-endian `u32` length, then that many bytes of postcard.
//!
//! Postcard identifies fields and variants by position, so existing ones never change. [`Frame`] and
//! the types in it are also exhaustive, so they cannot grow. A new call goes at the end of [`Call`]
//! and [`Reply`], and starts a new [`LEVEL`]. A peer closes the connection if it cannot decode a frame,
//! so such a call must be sent only on connections of that level.

mod call;
mod level;
mod packet;
mod report;

use ringlab_core::ring::NodeId;
use ringlab_core::store::PeerMessage;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub use self::call::{
    AdminRequest, ChangeRequest, Discovery, Request, Response, Slice, SliceRequest,
};
pub use self::level::{LEVEL, LEVEL_MIN, negotiated_level, protocol_names};
pub use self::packet::{Call, Packet, Reply};
pub use self::report::PeerReport;

/// The version of the format.
pub const VERSION: u32 = 1;
/// Maximum length of a frame's body. With default settings, one record can reach 100 MiB.
pub const FRAME_BYTES_MAX: usize = 256 << 20;
const PREFIX_BYTES: usize = size_of::<u32>();

/// One unit of a connection.
#[derive(Debug, Serialize, Deserialize)]
pub enum Frame {
    /// The first frame of the side that dialled.
    Hello(Hello),
    /// Accepts a connection, and names the accepting process's node if it has one.
    Welcome(Option<Contact>),
    /// Refuses a connection, with the reason.
    Refused(String),
    /// Shows that an idle connection still works.
    Heartbeat,
    /// A message from the dialling node to the accepting one.
    Message(PeerMessage),
    /// A numbered request from the dialling process.
    Request(u64, Box<Request>),
    /// The response to the request with this number.
    Response(u64, Box<Response>),
}

/// Who is dialling, and whom it expects.
#[derive(Debug, Serialize, Deserialize)]
pub struct Hello {
    /// The cluster's id.
    pub cluster: u64,
    /// The dialling node, or `None` for a process that has yet to join.
    pub from: Option<Contact>,
    /// The expected node, or `None` if any will do.
    pub to: Option<NodeId>,
}

/// Where one run of a node can be reached.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contact {
    /// The node.
    pub id: NodeId,
    /// A random number that tells apart two directories with the same node id.
    pub instance: u64,
    /// Increases with each start, so that the latest address wins.
    pub generation: u64,
    /// The advertised `HOST:PORT`.
    pub address: String,
}

/// The reason that a frame cannot be encoded or decoded.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The body has this many bytes, which exceeds [`FRAME_BYTES_MAX`].
    #[error("a frame has {0} bytes; the limit is {FRAME_BYTES_MAX}")]
    TooLarge(usize),
    /// The body is not a valid frame.
    #[error("a frame is malformed")]
    Malformed,
}

impl Frame {
    /// Appends the frame to `out`.
    ///
    /// # Errors
    ///
    /// Fails if the frame is too large, and leaves `out` as it was.
    pub fn encode(&self, out: &mut Vec<u8>) -> Result<(), Error> {
        encode(self, out)
    }

    /// Decodes the first frame of `stream`, and returns it with the number of bytes it took.
    /// Returns `None` if it is incomplete.
    ///
    /// # Errors
    ///
    /// Fails if the frame is malformed, or as soon as its prefix shows that it is too large.
    pub fn decode(stream: &[u8]) -> Result<Option<(Self, usize)>, Error> {
        decode(stream, parse)
    }
}

/// Appends `body` to `out`, after its length.
fn encode(body: &impl Serialize, out: &mut Vec<u8>) -> Result<(), Error> {
    let (start, body_start) = (out.len(), out.len() + PREFIX_BYTES);
    out.resize(body_start, 0);
    let length = postcard::to_extend(body, out)
        .map_err(|_| Error::Malformed)
        .and_then(|()| check_length(out.len() - body_start))
        .inspect_err(|_| out.truncate(start))?;
    out[start..body_start].copy_from_slice(&(length as u32).to_le_bytes());
    Ok(())
}

/// Passes the first body in `stream` to `parse`, once it is complete.
fn decode<T>(
    stream: &[u8],
    parse: impl FnOnce(&[u8]) -> Result<T, Error>,
) -> Result<Option<(T, usize)>, Error> {
    let Some((prefix, rest)) = stream.split_first_chunk() else {
        return Ok(None);
    };
    let length = check_length(u32::from_le_bytes(*prefix) as usize)?;
    let parsed = rest.get(..length).map(parse).transpose()?;
    Ok(parsed.map(|parsed| (parsed, PREFIX_BYTES + length)))
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Error> {
    postcard::from_bytes_exact(body).map_err(|_| Error::Malformed)
}

fn check_length(length: usize) -> Result<usize, Error> {
    if length > FRAME_BYTES_MAX {
        return Err(Error::TooLarge(length));
    }
    Ok(length)
}
