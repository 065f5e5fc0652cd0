//! The requests that a client sends to a coordinator.

mod command;
mod options;

use crate::store::model::pair::{Key, Value};
use crate::store::model::version::VersionVector;

pub use self::command::Command;
pub use self::options::Options;

/// A client's request, with its options.
///
/// ```
/// use ringlab::store::Request;
/// use ringlab::store::model::pair::{Key, Value};
///
/// let request = Request::put(Key::new(b"cart")?, Value::new(b"tea")?).replacing();
/// assert!(request.is_replacing());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    pub(crate) command: Command,
    pub(crate) options: Options,
    pub(crate) is_replacing: bool,
}

impl Request {
    /// Reads a key.
    #[must_use]
    pub fn get(key: Key) -> Self {
        Command::Get { key }.into()
    }

    /// Stores a value. It becomes a sibling of the existing versions, except those covered by
    /// [`Self::with_context`] or [`Self::replacing`].
    #[must_use]
    pub fn put(key: Key, value: Value) -> Self {
        let context = VersionVector::default();
        Command::Put {
            key,
            context,
            value,
        }
        .into()
    }

    /// Deletes the versions covered by [`Self::with_context`] or [`Self::replacing`].
    #[must_use]
    pub fn delete(key: Key) -> Self {
        let context = VersionVector::default();
        Command::Delete { key, context }.into()
    }

    /// Makes a write supersede the versions in the causal context of an earlier read.
    #[must_use]
    pub fn with_context(mut self, read: &VersionVector) -> Self {
        if let Command::Put { context, .. } | Command::Delete { context, .. } = &mut self.command {
            context.join(read);
        }
        self
    }

    /// Makes the coordinator read the key first, so that a write supersedes whatever it finds. The
    /// read and the write each have the request deadline, and the write uses the next
    /// [leg](RequestId::leg) of the request ID.
    #[must_use]
    pub fn replacing(mut self) -> Self {
        self.is_replacing = self.command.kind() != RequestKind::Get;
        self
    }

    /// Overrides cluster settings for this request.
    #[must_use]
    pub const fn with_options(mut self, options: Options) -> Self {
        self.options = options;
        self
    }

    /// Returns the operation, with its key, value and context.
    #[must_use]
    pub const fn command(&self) -> &Command {
        &self.command
    }

    /// Returns whether this is a write that [reads first](Self::replacing).
    #[must_use]
    pub const fn is_replacing(&self) -> bool {
        self.is_replacing
    }
}

impl From<Command> for Request {
    fn from(command: Command) -> Self {
        Self {
            command,
            options: Options::default(),
            is_replacing: false,
        }
    }
}

/// Identifies a request. The client assigns it and must never reuse it on a coordinator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct RequestId {
    /// The number of the client request.
    pub number: u64,
    /// The round trip within the request. A put without a causal context first reads (leg 0), then
    /// writes (leg 1).
    pub leg: u8,
}

/// The operation that a client requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum RequestKind {
    /// Read a key.
    Get,
    /// Store a value.
    Put,
    /// Store a tombstone.
    Delete,
}
