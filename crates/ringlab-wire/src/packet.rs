//! The calls that a [`Frame`] cannot hold, and how they share a connection with frames.

use ringlab_core::internal::api::{IndexRequest, IndexSlice};
use ringlab_core::internal::protocol::{Lead, Stage};
use ringlab_core::ring::hash::Token;
use serde::{Deserialize, Serialize};

use crate::{Error, Frame, PeerReport, Request, Response, decode, encode, parse};

/// The first byte of a body that is not a [`Frame`]. No variant of `Frame` has this index.
const EXTENSION_TAG: u8 = 0x7f;

/// One unit of a connection.
#[derive(Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Packet {
    /// A frame. Decoding turns requests and responses into calls and replies.
    Frame(Frame),
    /// A numbered call from the dialling process.
    Call(u64, Box<Call>),
    /// The reply to the call with this number.
    Reply(u64, Box<Reply>),
}

/// A call to another process.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Call {
    /// A request, which travels as a [`Frame`].
    Request(Request),
    /// Asks for a report, and identifies the layout in the previous one.
    Report(Option<(Stage, Option<Lead>)>),
    /// Asks for part of an ordered listing.
    Index(IndexRequest),
    /// Asks which keys the node has written since this position of a [`Reply::Writes`]. If
    /// there are none, the reply waits a few seconds for one.
    Writes(Option<u64>),
}

/// The reply to a [`Call`].
#[derive(Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Reply {
    /// A response, which travels as a [`Frame`]. Any call can get [`Response::Failed`].
    Response(Response),
    /// The state of the process.
    Report(Box<PeerReport>),
    /// Part of an ordered listing, or `None` if the node cannot supply it.
    Index(Option<IndexSlice>),
    /// The tokens of the written keys, or `None` if the node no longer knows them all, and
    /// the position to ask for next.
    Writes(Option<Vec<Token>>, u64),
}

impl Packet {
    /// Appends the packet to `out`. A call or reply that a [`Frame`] can hold is encoded as one.
    ///
    /// # Errors
    ///
    /// Fails if the packet is too large, and leaves `out` as it was.
    pub fn encode(self, out: &mut Vec<u8>) -> Result<(), Error> {
        match self {
            Self::Frame(frame) => frame.encode(out),
            Self::Call(number, call) => match *call {
                Call::Request(request) => Frame::Request(number, request.into()).encode(out),
                _ => encode(&(EXTENSION_TAG, Self::Call(number, call)), out),
            },
            Self::Reply(number, reply) => match *reply {
                Reply::Response(response) => Frame::Response(number, response.into()).encode(out),
                _ => encode(&(EXTENSION_TAG, Self::Reply(number, reply)), out),
            },
        }
    }

    /// Decodes the first packet of `stream`, and returns it with the number of bytes it took.
    /// Returns `None` if it is incomplete.
    ///
    /// # Errors
    ///
    /// Fails if the packet is malformed, or as soon as its prefix shows that it is too large.
    pub fn decode(stream: &[u8]) -> Result<Option<(Self, usize)>, Error> {
        decode(stream, |body| match body {
            [EXTENSION_TAG, packet @ ..] => match parse(packet)? {
                Self::Frame(_) => Err(Error::Malformed),
                packet => Ok(packet),
            },
            frame => parse::<Frame>(frame).map(Self::from),
        })
    }
}

impl From<Frame> for Packet {
    fn from(frame: Frame) -> Self {
        match frame {
            Frame::Request(number, request) => Self::Call(number, Call::Request(*request).into()),
            Frame::Response(number, response) => {
                Self::Reply(number, Reply::Response(*response).into())
            }
            frame => Self::Frame(frame),
        }
    }
}
