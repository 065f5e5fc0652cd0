//! Ringlab's replicated key-value store on real disks, inside an async program.
//!
//! A [`Database`] runs several nodes of [`ringlab_core`], each on its own thread and directory. It passes
//! each call to a coordinator, which finds the key's replicas on the
//! [ring](ringlab_core::ring::Ring). It opens no socket, and works on any executor. Its options, results
//! and errors are in [`kv`]:
//!
//! ```no_run
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let db = ringlab_db::Database::open("/var/lib/ringlab").await?;
//! db.put("user:42", "ada").await?;
//! assert_eq!(db.get("user:42").await?, Some("ada".into()));
//! db.close().await;
//! # Ok(())
//! # }
//! ```
//!
//! The crate `ringlab-server` serves the same store over HTTP. Both are for Unix only, because
//! durability depends on syncing directories.
//!
//! # Features
//!
//! Both are off by default.
//!
//! - `valkey` lets [`Database::connect`] and [`Config::backend`] keep the keys in Valkey or Redis.
//! - `peers` adds the TLS between the processes of a cluster, which a server with [`Peering`] needs.
//!
//! # Modules
//!
//! Each uses only those below it. What `ringlab-server` needs from them is in the hidden module `internal`.
//!
//! | Module | Job |
//! |---|---|
//! | `database` | the public handle, and the thread behind it |
//! | [`offline`] | exports the directories of stopped nodes |
//! | `backup` | exports and imports while the store runs |
//! | `store` | the choice between [`valkey`] and `cluster` |
//! | `cluster` | Ringlab's store: the data directory, its nodes and their administration |
//! | `peer` | the network between processes, if each runs one node |
//! | `driver` | one node's thread, timers and group commit, and the messages between nodes |
//! | `watches` | the keys that callers wait for |
//! | `backend` | the key operations that every store has, and the limits on them |

// The attribute `doc(hidden)` exempts what `internal` exports from the lints on public documentation.
mod database;
pub mod offline;
#[doc(hidden)]
mod backup;
#[doc(hidden)]
mod store;
#[cfg(feature = "valkey")]
pub mod valkey;
#[doc(hidden)]
mod cluster;
mod peer;
#[doc(hidden)]
mod driver;
#[doc(hidden)]
mod watches;
#[doc(hidden)]
mod backend;
mod config;
mod error;
mod terms;
mod api_error;
#[doc(hidden)]
mod socket;
mod clock;
#[doc(hidden)]
pub mod internal;

/// Valkey or Redis as a backend. Without the feature `valkey`, only its options exist.
#[cfg(not(feature = "valkey"))]
pub mod valkey {
    pub use crate::config::valkey::Options;
}

pub use config::{Config, Peering, Tls};
pub use database::{BackupError, Database, Watcher};
pub use error::Error;
#[doc(no_inline)]
pub use ringlab_core::kv;
