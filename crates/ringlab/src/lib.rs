//! A Dynamo-style key-value store and its hash ring, as a deterministic library.
//!
//! A request goes from a **client** to a **coordinator**, which asks the **ring** where its key belongs:
//!
//! 1. The [`Client`](store::client::Client) sends a get, put or delete to any [node](store::Node).
//! 2. That node's [coordinator](store::coordinator) hashes the key, and looks up the N nodes that
//!    follow the hash on the [`Ring`](ring::Ring).
//! 3. It passes the request to the [replica](store::replica) on each, and answers the client once R
//!    of them have read the key, or W have stored it.
//!
//! # What most programs need
//!
//! | Item | Use |
//! |---|---|
//! | [`Cluster`], [`ClusterBuilder`] | store values, and add, remove or crash nodes |
//! | [`kv::WriteOptions`], [`kv::Versions`], [`kv::Error`] | expiry, conditions, siblings and failures |
//! | [`HashRing`], [`Node`] | only map keys to named nodes, with weights and zones |
//! | `Database`, in the crate `ringlab-server` | keep the values on disk |
//!
//! [`Cluster`] runs that whole path in memory:
//!
//! ```
//! let mut cluster = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?;
//! cluster.put("user:42", "ada")?;
//! let moved = cluster.add("d")?;
//! println!("{} keys and {} copies moved", moved.keys, moved.copies);
//! cluster.crash("a")?;
//! assert_eq!(cluster.get("user:42")?, Some("ada".into()));
//! # Ok::<(), ringlab::kv::Error>(())
//! ```
//!
//! [`HashRing`] only decides where keys go:
//!
//! ```
//! let ring = ringlab::HashRing::builder().nodes(["a", "b", "c"]).build()?;
//! let replicas: Vec<&str> = ring.preference_list("user:42", 2).collect();
//! assert_eq!(ring.primary("user:42"), Some(replicas[0]));
//! # Ok::<(), ringlab::ring::RingError>(())
//! ```
//!
//! # Everything else
//!
//! The other modules are for analysing placements, and for building on the store's parts.
//!
//! | To | Start at |
//! |---|---|
//! | work with tokens, ranges and data movement | [`ring`] |
//! | measure how millions of keys distribute | [`keyspace`] |
//! | use another algorithm, or reproduce nginx, Redis or Cassandra | [`placement`] |
//! | predict what a change or an outage does | [`plan`] |
//! | run nodes on your own network and disks | [`store`] |
//!
//! The crate has no clock, system randomness, threads or sockets. A driver supplies messages, the
//! time and random numbers, and carries out the effects it gets back. The only I/O goes through the
//! [`Disk`](store::storage::disk::Disk) trait. The same code therefore runs natively, in a browser,
//! and in a simulator that can replay any failure from its seed.

#![doc(test(attr(deny(deprecated))))]

mod compat;

pub use compat::*;
#[cfg(feature = "testing")]
#[doc(inline)]
pub use ringlab_core::property;
#[doc(inline)]
pub use ringlab_core::{
    Cluster, ClusterBuilder, HashRing, HashRingBuilder, NamedMove, NamedMovement, Node, cluster,
    codec, keyspace, kv, ring, sorted, store, time,
};
#[doc(inline)]
pub use ringlab_plan::{placement, plan};

/// Runs the examples in the crate's README as doctests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
