//! A Dynamo-style key-value store and its hash ring, as a deterministic library.
//!
//! A request goes from a **client** to a **coordinator**, which asks the **ring** where its key belongs.
//! By default a key has N = 3 replicas, of which R = 2 must answer a read and W = 2 a write.
//! A put to the server runs like this:
//!
//! 1. The [`Client`](store::Client) takes a [`Request`](store::Request), whose key has been hashed. It
//!    sends that to the key's first healthy replica, a [node](store::Node).
//! 2. That node's coordinator looks up the N nodes that follow the hash on the
//!    [`Ring`](ring::Ring).
//! 3. It **reads** the key from R of those replicas, to learn which versions the put
//!    replaces. A put that brings the context of an earlier read skips this step.
//! 4. It **writes** the new version to one replica, usually its own, and copies that replica's record
//!    to the others. It answers once W of them have synced it to disk.
//!
//! [`Cluster::put`] follows the same rules in memory, with no log to sync. While a key's replicas are
//! running and agree, it takes the *direct path*: the coordinator calls them instead of sending messages.
//!
//! # What most programs need
//!
//! | Item | Use |
//! |---|---|
//! | [`Cluster`], [`ClusterBuilder`] | store values, and add, remove or crash nodes |
//! | [`kv::Store`], [`SharedCluster`] | write async code once for a cluster, a database, a server and a simulation |
//! | [`kv::WriteOptions`], [`kv::Versions`], [`kv::Error`] | expiry, conditions, siblings and failures |
//! | [`HashRing`], [`Node`] | only map keys to named nodes, with weights and zones |
//! | `Database`, in the crate `ringlab-db` | keep the values on disk |
//!
//! [`Cluster`] is a whole store on the calling thread:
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
//! | run nodes on your own network and disks | [`store::Client`], [`store::Node`], and the example `own_driver` |
//!
//! This crate re-exports two others. `ringlab-plan` has [`placement`] and [`plan`], and `ringlab-core`
//! has the rest. These modules are documented in those crates, and have the same paths under `ringlab`.
//! To compile only the ring, depend on `ringlab-core` without its default features.
//!
//! A node has no clock, system randomness, threads or sockets. A driver supplies messages, the
//! time and random numbers, and carries out the effects it gets back. The only I/O goes through the
//! [`Disk`](store::storage::disk::Disk) trait. The same code therefore runs natively, in a browser,
//! and in a simulator that can replay any failure from its seed.

#[doc(inline)]
pub use ringlab_core::{
    Cluster, ClusterBuilder, HashRing, HashRingBuilder, NamedMove, NamedMovement, Node,
    SharedCluster, kv,
};

// Inlining a module of another crate would give each of its items a page for every path to it.
#[doc(no_inline)]
pub use ringlab_core::{cluster, codec, keyspace, ring, store, time};
#[doc(no_inline)]
pub use ringlab_plan::{placement, plan};

/// Runs the examples in the crate's README as doctests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
