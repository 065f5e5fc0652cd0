//! The client workload of a campaign: operations, key distributions and simulated users.

pub(crate) mod api;
mod conditional;
mod mix;
mod managed_client;
mod record;
mod user;
mod users;
mod zipf;

use std::fmt;

use ringlab_core::store::model::pair::Key;

pub(crate) use conditional::ConditionalWrites;
pub use mix::{Keys, Mix};
pub use record::{OperationData, OperationRecord, OperationStatus};
pub(crate) use user::value_name;
pub use users::Users;
pub use zipf::Zipf;

/// A user operation on a numbered key or set, consisting of a read, a write or both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Reads a key.
    Get(u32),
    /// Reads, then replaces what it read.
    Modify(u32, Size),
    /// Writes with the user's latest context for the key, however old it is.
    Put(u32, Size),
    /// Writes with the user's oldest saved context for the key.
    PutStale(u32),
    /// Writes with an empty context, creating a sibling of any existing value.
    PutBlind(u32),
    /// Reads, then deletes what it read.
    Delete(u32),
    /// Reads a set, then writes it with one more element.
    Add(u32),
    /// Reads a set.
    Elements(u32),
}

/// The size class of a written value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Size {
    /// A few bytes.
    Small,
    /// 64 KiB.
    Huge,
}

/// The length of a [`Size::Huge`] value.
pub const HUGE_BYTES: usize = 64 << 10;

impl Operation {
    /// Returns the operation's key. Sets use a separate namespace.
    #[must_use]
    pub fn key(self) -> Key {
        let name = match self {
            Self::Get(key)
            | Self::Modify(key, _)
            | Self::Put(key, _)
            | Self::PutStale(key)
            | Self::PutBlind(key)
            | Self::Delete(key) => key_name(key),
            Self::Add(set) | Self::Elements(set) => set_name(set),
        };
        Key::new(name.as_bytes()).expect("generated key names are valid")
    }

    /// Returns whether the operation starts with a read.
    #[must_use]
    pub const fn reads(self) -> bool {
        matches!(
            self,
            Self::Get(_) | Self::Modify(..) | Self::Delete(_) | Self::Add(_) | Self::Elements(_)
        )
    }
}

/// Returns the key name of a numbered register.
#[must_use]
pub fn key_name(key: u32) -> String {
    format!("key-{key}")
}

/// Returns the key name of a numbered set.
#[must_use]
pub fn set_name(set: u32) -> String {
    format!("set-{set}")
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Get(key) => write!(f, "get {}", key_name(key)),
            Self::Modify(key, size) => write!(f, "read and replace {}{size}", key_name(key)),
            Self::Put(key, size) => write!(f, "put {}{size}", key_name(key)),
            Self::PutStale(key) => write!(f, "put {} with an old context", key_name(key)),
            Self::PutBlind(key) => write!(f, "put {} without a context", key_name(key)),
            Self::Delete(key) => write!(f, "delete {}", key_name(key)),
            Self::Add(set) => write!(f, "add to {}", set_name(set)),
            Self::Elements(set) => write!(f, "get {}", set_name(set)),
        }
    }
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Small => Ok(()),
            Self::Huge => f.write_str(" with a huge value"),
        }
    }
}

#[cfg(test)]
mod tests;
