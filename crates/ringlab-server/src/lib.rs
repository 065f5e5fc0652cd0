//! Ringlab's replicated key-value store on real disks: inside an async program, or as an HTTP server.
//!
//! One process runs several nodes of [`ringlab_core`], each on its own thread and directory.
//! A [`Database`] or a [`Server`] is their client: it passes each request to a
//! [coordinator](ringlab_core::store::coordinator), which finds the key's replicas on the
//! [ring](ringlab_core::ring::Ring). The crate is for Unix only, because its durability depends on
//! syncing directories.
//!
//! [`Database`] gives the calling program the store, without a socket and on any executor. Its options,
//! results and errors are in [`kv`]:
//!
//! ```no_run
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let db = ringlab_server::Database::open("/var/lib/ringlab").await?;
//! db.put("user:42", "ada").await?;
//! assert_eq!(db.get("user:42").await?, Some("ada".into()));
//! db.close().await;
//! # Ok(())
//! # }
//! ```
//!
//! [`Server`] serves the same directory to other programs, from a Tokio runtime:
//!
//! ```no_run
//! # async fn example() -> Result<(), ringlab_server::Error> {
//! let mut config = ringlab_server::Config::default();
//! config.data = "/var/lib/ringlab".into();
//! let server = ringlab_server::Server::start(config).await?;
//! println!("listening on {}", server.url());
//! server.run(std::future::pending()).await;
//! # Ok(())
//! # }
//! ```
//!
//! An HTTP request passes through these modules in order:
//!
//! | Module | Job |
//! |---|---|
//! | `listener` | connections, TLS and their timeouts |
//! | `workers` | the threads that serve the connections |
//! | `gate` | the answers while the store starts or stops |
//! | `access` | tokens, hosts and origins |
//! | `http` | routes and their formats; the rules behind them are in the core's `store::api` |
//! | `backend` | the key operations that the routes need from a store |
//! | `watches` | the keys that requests wait for |
//! | `store` | the choice between [`valkey`] and `cluster` |
//! | `cluster` | Ringlab's store: the data directory, its nodes and their administration |
//! | `driver` | one node's thread, timers and group commit |
//! | `peer` | the network between processes, if each runs one node (see [`Peering`]) |
//! | [`offline`] | not for requests: exports the directories of stopped nodes |

mod config;
mod error;
mod server;
mod validation;
mod database;
mod listener;
mod workers;
mod gate;
mod access;
mod http;
mod dashboard;
mod http_error;
mod api_error;
mod backend;
mod watches;
mod store;
pub mod valkey;
mod clock;
mod socket;
mod cluster;
mod driver;
mod peer;
pub mod offline;

pub use config::{Config, Peering, Tls};
pub use dashboard::Dashboard;
#[doc(hidden)]
pub use dashboard::files::NOT_INCLUDED as DASHBOARD_NOT_INCLUDED;
pub use database::{Database, Watcher};
pub use error::Error;
pub use listener::Certificate;
#[doc(no_inline)]
pub use ringlab_core::kv;
pub use server::Server;
