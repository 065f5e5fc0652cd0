//! What a client asks of a coordinator. It knows neither.

use crate::store::model::pair::{Key, Value};
use crate::store::model::version::VersionVector;
use crate::store::protocol::event::RequestKind;

/// What a client asks of a coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Read a key.
    Get {
        /// Which.
        key: Key,
    },
    /// Store a value.
    Put {
        /// For which key.
        key: Key,
        /// What the client has read of the key: what the value supersedes.
        context: VersionVector,
        /// The value.
        value: Value,
    },
    /// Store a tombstone.
    Delete {
        /// For which key.
        key: Key,
        /// What the client has read of the key: what is deleted.
        context: VersionVector,
    },
}

impl Command {
    /// The key it is about.
    ///
    /// ```
    /// use ringlab::{store::protocol::message::Command, store::model::pair::Key};
    /// let key = Key::new(b"left-pad")?;
    /// assert_eq!(Command::Get { key: key.clone() }.key(), &key);
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub const fn key(&self) -> &Key {
        match self {
            Self::Get { key } | Self::Put { key, .. } | Self::Delete { key, .. } => key,
        }
    }

    /// What kind of request it is.
    ///
    /// ```
    /// use ringlab::store::protocol::message::{Command, RequestKind};
    /// let key = ringlab::store::model::pair::Key::new(b"left-pad")?;
    /// let delete = Command::Delete { key, context: Default::default() };
    /// assert_eq!(delete.kind(), RequestKind::Delete);
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub const fn kind(&self) -> RequestKind {
        match self {
            Self::Get { .. } => RequestKind::Get,
            Self::Put { .. } => RequestKind::Put,
            Self::Delete { .. } => RequestKind::Delete,
        }
    }
}
