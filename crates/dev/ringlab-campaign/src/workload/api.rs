//! Calls of the key-value API, on keys of their own, and the records of what they returned.
//!
//! The simulator's [server](ringlab_sim::internal::server) carries them out, as one process that holds all
//! nodes does.

mod clients;
mod hooks;
mod rounds;

use std::fmt;
use std::time::Duration;

use ringlab_core::internal::api::{ApiResult, Counted, Object, Quorum, Versions};
use ringlab_core::kv::Code;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;

pub(crate) use self::clients::Clients;
pub(crate) use self::hooks::Hooks;
pub(crate) use self::rounds::placement;

/// A TTL so long that the value cannot expire during a simulated run.
pub(crate) const LONG_TTL_SECONDS: u64 = 3_600;
/// The content type of every put.
pub(crate) const CONTENT_TYPE: &str = "a/b";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ApiKey {
    /// A key that is incremented and touched. Only the last one expires during a run.
    Counter(u32),
    /// A key that is put, touched and deleted, and often expires.
    Session(u32),
    /// Like a session, but its puts and deletes are conditional, so it never has siblings.
    Document,
}

/// What a client asks of a key. Lifetimes are in seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Call {
    Get,
    /// The second read of an update that has nothing to write.
    Confirm,
    /// Stores the call's index in the history, so that each value identifies its put.
    Put {
        ttl: u64,
        replaces: Replaces,
    },
    Delete(Replaces),
    Increment(i64),
    Touch {
        ttl: u64,
    },
    /// Watches the key until the run ends. Each read of the watch is recorded as such a call.
    Watch,
}

/// The values that a put or a delete replaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Replaces {
    /// Whatever the key holds: the write has no context.
    Current,
    /// The values that the key's latest get returned, if there has been one.
    LastRead,
    /// The same, but only if the key still has the ETag of that get.
    IfUnchanged,
}

/// A call's own quorums.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Quorums {
    pub(crate) asked: Quorum,
    /// Whether the call may read fewer replicas than the cluster's R.
    pub(crate) has_low_r: bool,
    /// Whether it may be acknowledged by fewer than the cluster's W.
    pub(crate) has_low_w: bool,
}

/// The circumstances of a start of the server's process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Restart {
    /// How far the clock is ahead while the process chooses its epoch.
    pub(crate) clock_error: Duration,
    pub(crate) has_lost_epoch: bool,
}

/// A call in the history. Times are since the Unix epoch, like deadlines.
#[derive(Debug)]
pub(crate) struct CallRecord {
    pub(crate) key: ApiKey,
    pub(crate) call: Call,
    pub(crate) quorums: Quorums,
    pub(crate) began: Duration,
    /// [`Duration::MAX`] while the call is in progress.
    pub(crate) ended: Duration,
    /// The values that this call was meant to replace. For a put or delete, its causal context names
    /// them. For an increment or touch, they are what its last attempt read.
    pub(crate) based_on: Option<Vec<Object>>,
    pub(crate) result: Option<ApiResult<Response>>,
}

#[derive(Debug)]
pub(crate) enum Response {
    Read(Read),
    Written,
    Counted(Counted),
    /// The new deadline, or `None` if the key was missing.
    Touched(Option<u64>),
}

/// The result of a get, of a confirmation, or of one read of a watch.
#[derive(Debug)]
pub(crate) struct Read {
    pub(crate) versions: Versions,
    pub(crate) record: Siblings,
    /// Whether a watch reported this to its client.
    pub(crate) is_change: bool,
}

impl ApiKey {
    /// The key whose few calls alternate with outages of its replicas.
    pub(crate) const IN_OUTAGES: Self = Self::Session(2);
    pub(crate) const ALL: [Self; 7] = [
        Self::Counter(0),
        Self::Counter(1),
        Self::Counter(2),
        Self::Document,
        Self::Session(0),
        Self::Session(1),
        Self::IN_OUTAGES,
    ];

    /// Returns the lifetime in seconds that an increment gives this key if it is missing.
    pub(crate) const fn counter_ttl(self) -> u64 {
        match self {
            Self::Counter(2) => 1,
            _ => LONG_TTL_SECONDS,
        }
    }

    pub(crate) fn key(self) -> Key {
        Key::new(&self.bytes()).expect("the name is short")
    }

    fn bytes(self) -> Vec<u8> {
        self.to_string().into_bytes()
    }
}

impl CallRecord {
    pub(crate) fn response(&self) -> Option<&Response> {
        self.result.as_ref()?.as_ref().ok()
    }

    pub(crate) fn read(&self) -> Option<&Read> {
        match self.response()? {
            Response::Read(read) => Some(read),
            _ => None,
        }
    }

    /// Returns whether the call has the cluster's quorums or more. Only such calls are ordered.
    pub(crate) const fn has_full_quorums(&self) -> bool {
        !self.quorums.has_low_r && !self.quorums.has_low_w
    }

    pub(crate) fn failed_before(&self, time: Duration) -> bool {
        matches!(self.result, Some(Err(_))) && self.ended < time && !self.quorums.has_low_w
    }

    /// Returns the values that the response says the key holds, if it says that.
    pub(crate) fn found(&self) -> Option<&[Object]> {
        match self.response()? {
            Response::Read(read) => Some(&read.versions.objects),
            Response::Touched(None) => Some(&[]),
            _ => None,
        }
    }

    pub(crate) fn has_failed_with(&self, code: Code) -> bool {
        matches!(&self.result, Some(Err(error)) if error.code == code)
    }

    /// Returns whether the call failed with the promise that it had no effect.
    pub(crate) const fn is_refused(&self) -> bool {
        matches!(&self.result, Some(Err(error)) if !error.may_be_stored)
    }

    pub(crate) fn succeeded_before(&self, time: Duration) -> bool {
        self.response().is_some() && self.ended < time && self.has_full_quorums()
    }

    /// Returns whether `value` is among those that the call is [based on](Self::based_on).
    pub(crate) fn is_based_on(&self, value: &[u8]) -> bool {
        self.based_on
            .iter()
            .flatten()
            .any(|object| object.bytes == value)
    }
}

impl fmt::Display for ApiKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Counter(number) => write!(f, "counter-{number}"),
            Self::Document => f.write_str("document"),
            Self::Session(number) => write!(f, "session-{number}"),
        }
    }
}
