//! Ringlab's replicated key-value store on real disks, inside an async program.
//!
//! A [`Database`] runs several nodes of [`ringlab_core`], each on its own thread and directory. It passes
//! each call to a [coordinator](ringlab_core::store::coordinator), which finds the key's replicas on the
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
//! Each uses only those below it. The ones that are public but hidden are for `ringlab-server`, and are
//! not part of the stable API.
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

mod database;
pub mod offline;
#[doc(hidden)]
pub mod backup;
#[doc(hidden)]
pub mod store;
#[cfg(feature = "valkey")]
pub mod valkey;
#[doc(hidden)]
pub mod cluster;
mod peer;
#[doc(hidden)]
pub mod driver;
#[doc(hidden)]
pub mod watches;
#[doc(hidden)]
pub mod backend;
mod config;
mod error;
mod advice;
mod api_error;
#[doc(hidden)]
pub mod socket;
mod clock;

/// Valkey or Redis as a backend. Without the feature `valkey`, only its options exist.
#[cfg(not(feature = "valkey"))]
pub mod valkey {
    pub use crate::config::valkey::Options;
}

pub use config::{Config, Peering, Tls};
#[doc(hidden)]
pub use database::Users as DirectoryUsers;
pub use database::{BackupError, Database, Watcher};
pub use error::Error;
#[doc(no_inline)]
pub use ringlab_core::kv;
