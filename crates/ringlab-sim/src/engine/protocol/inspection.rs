//! The results of inspecting a token or node.

use ringlab_core::keyspace::Load;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, TokenRange};
use serde::{Deserialize, Serialize};

/// Details about the selected token or node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Inspection {
    /// Nothing is selected.
    Nothing,
    /// The virtual node that owns a token.
    Range {
        /// The selected token.
        token: Token,
        /// Whether a key has exactly that token.
        has_key: bool,
        /// The range that ends at the virtual node.
        range: TokenRange,
        /// The range's fraction of the ring.
        share: f64,
        /// The preference list of its keys: the primary first.
        owners: Vec<NodeId>,
        /// The load in the range.
        load: Load,
        /// The most requested keys in the range.
        hottest: Vec<KeyLoad>,
    },
    /// A node.
    Node {
        /// The selected node.
        node: NodeId,
        /// Its tokens in order, at most `TOKENS_SHOWN_MAX`.
        tokens: Vec<Token>,
        /// Number of tokens omitted from `tokens`.
        tokens_left_out: u32,
        /// The node's most requested keys.
        hottest: Vec<KeyLoad>,
    },
}

/// Maximum number of tokens in a node inspection.
pub(crate) const TOKENS_SHOWN_MAX: usize = 4_096;

/// Maximum number of keys in an inspection.
pub(crate) const KEYS_SHOWN_MAX: usize = 10;

/// One key and its load.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyLoad {
    /// The key.
    pub key: Vec<u8>,
    /// The key's position on the ring.
    pub token: Token,
    /// Number of requests for the key.
    pub requests: u64,
    /// Size of the row in bytes.
    pub bytes: u64,
}
