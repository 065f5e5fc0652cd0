//! Messages for anti-entropy exchanges and for resyncing after data loss.

use std::sync::Arc;

use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::ExchangeRefusal;
use crate::store::protocol::merkle::Scope;
use crate::store::storage::RangeSet;

/// An anti-entropy message. The initiator sends one request at a time, and the responder keeps no
/// exchange state between them.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum AntiEntropyMessage {
    /// Asks the responder to compare Merkle digests at one level of the tree.
    Digests {
        /// The request header.
        header: ExchangeHeader,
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
        header: ExchangeHeader,
        /// The ranges that `keys` covers completely.
        tokens: RangeSet,
        /// The initiator's written keys and their record digests, in key order.
        keys: Vec<(Key, u64)>,
    },
    /// The response to `Keys`.
    Records {
        /// The sequence number of the request.
        number: u64,
        /// How the responder's records differ.
        difference: Difference,
    },
    /// Asks the responder to merge records.
    Push {
        /// The request header.
        header: ExchangeHeader,
        /// Records that are missing or stale on the responder.
        records: Arc<[(Key, Siblings)]>,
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
    /// The response to `Fetch` and `FetchIfDifferent`.
    Fetched {
        /// The sequence number of the request. The top bit is set if the sender may itself have
        /// lost records that belong on this page.
        number: u64,
        /// One page of records.
        records: Arc<[(Key, Siblings)]>,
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
    /// Like `Fetch` for the first page of `tokens`, but the reply has no records if the sender
    /// already has the same ones.
    FetchIfDifferent {
        /// The sender's sequence number for this request.
        number: u64,
        /// The ranges to resync.
        tokens: RangeSet,
        /// The last token of the sender's page, or `None` if it covers all of `tokens`.
        until: Option<Token>,
        /// The digest of the sender's records on that page.
        digest: u64,
    },
}

/// The header of each request in an exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct ExchangeHeader {
    /// The request's sequence number, unique per initiator.
    pub number: u64,
    /// The scope of the initiator's Merkle tree.
    pub scope: Scope,
}

/// The result of comparing the responder's records with the initiator's key digests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct Difference {
    /// The last token compared, or `None` if all requested ranges were compared.
    pub until: Option<Token>,
    /// Records that are missing or different on the initiator.
    pub records: Vec<(Key, Siblings)>,
    /// Keys that only the initiator has.
    pub lacking: Vec<Key>,
}

impl AntiEntropyMessage {
    /// Returns the records that the message carries.
    #[must_use]
    pub fn records(&self) -> &[(Key, Siblings)] {
        match self {
            Self::Records { difference, .. } => &difference.records,
            Self::Push { records, .. } | Self::Fetched { records, .. } => records,
            Self::Digests { .. }
            | Self::Differing { .. }
            | Self::Keys { .. }
            | Self::Pushed { .. }
            | Self::Fetch { .. }
            | Self::FetchIfDifferent { .. }
            | Self::Refused { .. } => &[],
        }
    }

    /// Estimates the payload size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        match self {
            Self::Digests { digests, .. } => 12 * digests.len() as u64,
            Self::Differing { nodes, .. } => 4 * nodes.len() as u64,
            Self::Keys { tokens, keys, .. } => {
                let keys = keys.iter().map(|(key, _)| key.bytes().len() as u64 + 8);
                16 * tokens.ranges().count() as u64 + keys.sum::<u64>()
            }
            Self::Records { difference, .. } => {
                let lacking = difference
                    .lacking
                    .iter()
                    .map(|key| key.bytes().len() as u64);
                records_size(&difference.records) + lacking.sum::<u64>()
            }
            Self::Push { records, .. } | Self::Fetched { records, .. } => records_size(records),
            Self::Fetch { tokens, .. } | Self::FetchIfDifferent { tokens, .. } => {
                16 * tokens.ranges().count() as u64
            }
            Self::Pushed { .. } | Self::Refused { .. } => 0,
        }
    }
}

fn records_size(records: &[(Key, Siblings)]) -> u64 {
    let bytes = |(key, record): &(Key, Siblings)| key.bytes().len() as u64 + record.bytes();
    records.iter().map(bytes).sum()
}
