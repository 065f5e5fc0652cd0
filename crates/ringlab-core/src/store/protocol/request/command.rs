//! The operations that a client sends to a coordinator.

use crate::store::model::pair::{Key, Value};
use crate::store::model::version::VersionVector;
use crate::store::protocol::RequestKind;

/// An operation on one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Read a key.
    Get {
        /// The key to read.
        key: Key,
    },
    /// Store a value.
    Put {
        /// The key to write.
        key: Key,
        /// The causal context from the client's last read: the versions to supersede.
        context: VersionVector,
        /// The value.
        value: Value,
    },
    /// Store a tombstone.
    Delete {
        /// The key to delete.
        key: Key,
        /// The causal context from the client's last read: the versions to delete.
        context: VersionVector,
    },
}

impl Command {
    /// Returns the key that the command operates on.
    #[must_use]
    pub const fn key(&self) -> &Key {
        match self {
            Self::Get { key } | Self::Put { key, .. } | Self::Delete { key, .. } => key,
        }
    }

    /// Returns the kind of operation.
    #[must_use]
    pub const fn kind(&self) -> RequestKind {
        match self {
            Self::Get { .. } => RequestKind::Get,
            Self::Put { .. } => RequestKind::Put,
            Self::Delete { .. } => RequestKind::Delete,
        }
    }
}
