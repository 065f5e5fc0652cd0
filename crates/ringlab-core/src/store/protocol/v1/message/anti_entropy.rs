//! Messages for anti-entropy exchanges and for resyncing after data loss.

use std::sync::Arc;

use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::{Difference, ExchangeHeader, ExchangeRefusal};
use crate::store::storage::RangeSet;

/// An anti-entropy message. The initiator sends one request at a time, and the responder keeps no
/// exchange state between them.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum AntiEntropyMessage {
    /// Asks the responder to compare Merkle digests at one level of the tree.
    Digests {
        /// The request header.
        question: ExchangeHeader,
        /// The tree level. Buckets are at height 0.
        height: u8,
        /// Tree node indices and the initiator's digests for them.
        digests: Vec<(u32, u64)>,
    },
    /// The response to `Digests`.
    Differing {
        /// The sequence number of the request.
        number: u64,
        /// Indices of the tree nodes whose digests differ.
        nodes: Vec<u32>,
    },
    /// Asks the responder to compare individual keys.
    Keys {
        /// The request header.
        question: ExchangeHeader,
        /// The ranges that `keys` covers completely.
        tokens: RangeSet,
        /// The initiator's written keys and their record digests, in key order.
        keys: Vec<(Key, u64)>,
    },
    /// The response to `Keys`.
    Cells {
        /// The sequence number of the request.
        number: u64,
        /// How the responder's records differ.
        difference: Difference,
    },
    /// Asks the responder to merge records.
    Push {
        /// The request header.
        question: ExchangeHeader,
        /// Records that are missing or stale on the responder.
        cells: Arc<[(Key, Siblings)]>,
    },
    /// Acknowledges a `Push` once it is durable.
    Pushed {
        /// The sequence number of the request.
        number: u64,
    },
    /// Requests all records in ranges where the sender has lost data.
    Fetch {
        /// The sender's sequence number for this request.
        number: u64,
        /// The ranges to resync.
        tokens: RangeSet,
    },
    /// The response to `Fetch`.
    Fetched {
        /// The sequence number of the request. The top bit is set if the sender may itself have
        /// lost records that belong on this page.
        number: u64,
        /// One page of records.
        cells: Arc<[(Key, Siblings)]>,
        /// The last token covered, or `None` if this is the final page.
        until: Option<Token>,
    },
    /// Rejects a request, which ends the exchange.
    Refused {
        /// The sequence number of the request.
        number: u64,
        /// The reason for the rejection.
        reason: ExchangeRefusal,
    },
}
