//! The requests that a client sends to a coordinator.

mod command;
mod options;
mod round;

use std::time::Duration;

use crate::store::model::condition::Condition;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::{Fencing, VersionVector};

pub use self::command::Command;
pub use self::options::Options;
pub(crate) use self::round::Round;

/// A client's request, with its options.
///
/// ```
/// # use ringlab_core as ringlab;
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
    pub(crate) condition: Option<Condition>,
    pub(crate) ttl: Option<Duration>,
    /// Whether this is a conditional put that repeats the key's value, to move its deadline.
    pub(crate) is_renewal: bool,
    /// Whether this is a read whose result must outlast a membership change, as that of a watch must.
    pub(crate) is_monotonic: bool,
    /// Whether such a read must also leave its result on as many replicas as a write would.
    pub(crate) has_write_quorum: bool,
    /// Set by the sequencer.
    pub(crate) fencing: Option<Fencing>,
    pub(crate) round: Round,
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

    /// Makes a write [replace](Self::replacing) the key's values only if they meet `condition`.
    /// Otherwise it is refused with [`Refusal::ConditionFailed`](super::Refusal::ConditionFailed).
    ///
    /// If the driver passes all writes through one [`Sequencer`](crate::store::Sequencer), at most
    /// one of those that require the same tag succeeds. Without one, several can.
    ///
    /// Both quorums are raised to the cluster's and to a majority. The read also waits, for up to
    /// `fallback-patience`, for the other replicas that are up. It thereby finds a write that failed
    /// after reaching only one of them.
    #[must_use]
    pub fn with_condition(self, condition: Condition) -> Self {
        let mut request = self.replacing();
        request.condition = request.is_replacing.then_some(condition);
        request
    }

    /// Makes the value of a put expire `ttl` after the coordinator starts to write it.
    #[must_use]
    pub const fn with_ttl(mut self, ttl: Duration) -> Self {
        self.ttl = Some(ttl);
        self
    }

    /// Overrides cluster settings for this request.
    #[must_use]
    #[doc(hidden)]
    pub const fn with_options(mut self, options: Options) -> Self {
        self.options = options;
        self
    }

    /// Returns the operation, with its key, value and context.
    #[must_use]
    #[doc(hidden)]
    pub const fn command(&self) -> &Command {
        &self.command
    }

    /// Returns the request's overrides of the cluster's settings.
    #[must_use]
    #[doc(hidden)]
    pub const fn options(&self) -> Options {
        self.options
    }

    /// Returns the condition of a conditional write.
    #[must_use]
    pub const fn condition(&self) -> Option<&Condition> {
        self.condition.as_ref()
    }

    /// Returns the time to live of a put.
    #[must_use]
    pub const fn ttl(&self) -> Option<Duration> {
        self.ttl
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
            condition: None,
            ttl: None,
            is_renewal: false,
            is_monotonic: false,
            has_write_quorum: false,
            fencing: None,
            round: Round::Plain,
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
