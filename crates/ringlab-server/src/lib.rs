//! Ringlab's replicated key-value store as an HTTP server, for Unix.
//!
//! [`Server`] serves a store of [`ringlab_db`] to other programs, from a Tokio runtime:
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
//! This crate re-exports [`Database`] and the rest of `ringlab-db`, with all its features. That
//! crate's `Config` is [`DatabaseConfig`] here. A program that serves no HTTP builds sooner if it
//! depends on that crate instead.
//!
//! An HTTP request passes through these modules in order, and then reaches the store:
//!
//! | Module | Job |
//! |---|---|
//! | `listener` | connections, TLS and their timeouts |
//! | `workers` | the threads that serve the connections |
//! | `gate` | the answers while the store starts or stops |
//! | `access` | tokens, hosts and origins |
//! | `http` | routes and their formats; the rules behind them are in the core's `store::api` |

mod server;
mod config;
mod validation;
mod listener;
mod workers;
mod gate;
mod access;
mod http;
mod dashboard;
mod http_error;

pub use config::Config;
pub use dashboard::Dashboard;
pub use listener::Certificate;
#[doc(no_inline)]
pub use ringlab_core::kv;
#[doc(no_inline)]
pub use ringlab_db::{
    BackupError, Config as DatabaseConfig, Database, Error, Peering, Tls, Watcher, offline, valkey,
};
pub use server::Server;

/// What only the `ringlab` command needs. Any release may change it.
#[doc(hidden)]
pub mod internal {
    pub use ringlab_db::internal::offline::{export_for_command, mark_restored_for_command};

    pub use crate::dashboard::files::NOT_INCLUDED as DASHBOARD_NOT_INCLUDED;
}
