//! An HTTP server for Ringlab's replicated key-value store.
//!
//! One process runs several nodes of the [`ringlab`] core, each on its own thread and directory.
//! The server is for Unix only, because its durability depends on syncing directories.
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
//! A request passes through these modules in order:
//!
//! | Module | Job |
//! |---|---|
//! | `listener` | connections, TLS and their timeouts |
//! | `gate` | the answers while the store starts or stops |
//! | `access` | tokens, hosts and origins |
//! | `http` | routes and their formats; the rules behind them are in the core's `store::api` |
//! | `backend` | the key operations that the routes need from a store |
//! | `watches` | the keys that requests wait for |
//! | `store` | the choice between [`valkey`] and `cluster` |
//! | `cluster` | Ringlab's store: the data directory, its nodes and their administration |
//! | `driver` | one node's thread, timers and group commit |
//! | `transport` | messages between nodes |
//! | `peer` | the network between processes, if each runs one node (see [`Peering`]) |
//! | [`offline`] | not for requests: exports the directories of stopped nodes |

mod config;
mod error;
mod server;
mod listener;
mod gate;
mod access;
mod http;
mod dashboard;
mod api_error;
mod backend;
mod watches;
mod store;
pub mod valkey;
mod cluster;
mod driver;
mod transport;
mod peer;
pub mod offline;

pub use config::{Config, Peering, Tls};
pub use dashboard::Dashboard;
pub use error::Error;
pub use listener::Certificate;
pub use server::Server;
