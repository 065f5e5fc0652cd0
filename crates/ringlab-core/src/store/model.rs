//! The data model: keys, values, versions, quorums, settings and node health.

pub mod condition;
pub mod envelope;
pub mod health;
pub(crate) mod checkpoint;
pub mod pair;
pub mod quorum;
pub mod settings;
pub mod version;
