//! A Dynamo-style key-value store and its hash ring, as a deterministic library.
//!
//! The crate has no clock, system randomness, threads or sockets. The caller supplies messages, the
//! time and random numbers, and carries out the effects it gets back. The only I/O goes through the
//! [`Disk`](store::storage::disk::Disk) trait. The same code therefore runs natively, in a browser,
//! and in a simulator that can replay any failure from its seed.
//!
//! | To | Start at |
//! |---|---|
//! | map keys to named nodes | [`HashRing`] |
//! | work with tokens, ranges and data movement | [`ring`] |
//! | measure how millions of keys distribute | [`keyspace`] |
//! | use another algorithm, or reproduce nginx, Redis or Cassandra | [`placement`] |
//! | predict what a change or an outage does | [`plan`] |
//! | run the store: client, coordinator and replicas | [`store`] |

#![doc(test(attr(deny(deprecated))))]

pub mod ring;
pub mod keyspace;
pub mod placement;
pub mod plan;
pub mod store;
pub mod codec;
pub mod sorted;
pub mod time;
mod compat;

#[cfg(any(test, feature = "testing"))]
pub mod property;

pub use compat::*;
pub use ring::hash_ring::{HashRing, HashRingBuilder, NamedMove, NamedMovement, Node};

/// Runs the examples in the crate's README as doctests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
