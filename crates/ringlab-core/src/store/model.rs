//! The data model: keys, values, versions, quorums, settings and node health.

pub(crate) mod condition;
pub(crate) mod envelope;
pub(crate) mod health;
pub(crate) mod checkpoint;
pub mod pair;
pub(crate) mod quorum;
pub mod settings;
pub mod version;

pub use self::quorum::{Fallback, QuorumConfig, QuorumConfigError};
