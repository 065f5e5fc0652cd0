#![doc = include_str!("../README.md")]

#[cfg(feature = "store")]
pub mod cluster;
#[cfg(feature = "kv")]
pub mod kv;
#[cfg(feature = "store")]
pub mod store;
pub mod ring;
pub mod keyspace;
pub mod codec;
#[cfg(feature = "kv")]
mod code;
#[cfg(feature = "kv")]
mod limits;
mod sorted;
pub mod time;
#[doc(hidden)]
pub mod internal;

#[cfg(any(test, feature = "testing"))]
mod property;

#[cfg(feature = "store")]
pub use cluster::{Cluster, ClusterBuilder, SharedCluster};
pub use ring::hash_ring::{HashRing, HashRingBuilder, NamedMove, NamedMovement, Node};
