//! The trait [`Store`], and the options, results and errors of reads and writes.
//!
//! Every store shares these types, and has the rules and limits of the server's HTTP API.
//!
//! | Limit | Value |
//! |---|---|
//! | key | 1 byte to 16 KiB |
//! | value, with its content type | 1 MiB, or less with the setting `value-bytes-max` |
//! | time to live | one second to ten years |
//! | keys on a page | 1 to 10,000 |
//!
//! # Concurrent writers
//!
//! A plain put replaces whatever the key holds. To avoid overwriting a change that you have not
//! seen, call [`Store::update`]. Or read the key, and then write with one of these:
//!
//! - A [`Condition`] makes the write fail if the key has changed.
//! - A [context](WriteOptions::context) replaces only what you read. Any other value stays as a
//!   *sibling*, until a writer that has read both merges them.
//!
//! ```
//! # use ringlab_core as ringlab;
//! use ringlab::kv::{Code, WriteOptions};
//!
//! let mut cluster = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?;
//! cluster.put("cart", "tea")?;
//! let seen = cluster.read("cart")?;
//! cluster.put("cart", "tea, jam")?; // Someone else is faster.
//!
//! let if_unchanged = WriteOptions::new().condition(seen.unchanged());
//! let error = cluster.put_with("cart", "tea, rye", if_unchanged).unwrap_err();
//! assert_eq!(error.code(), Code::PreconditionFailed);
//!
//! cluster.put_with("cart", "tea, rye", WriteOptions::new().context(seen.context))?;
//! let both = cluster.read("cart")?;
//! assert_eq!(both.values.len(), 2);
//! cluster.put_with("cart", "tea, jam, rye", WriteOptions::new().context(both.context))?;
//! assert_eq!(cluster.get("cart")?, Some("tea, jam, rye".into()));
//! # Ok::<(), ringlab::kv::Error>(())
//! ```

mod store;
mod any_store;
mod operation;
mod options;
mod results;
mod error;
pub(crate) mod update;
mod batch;
mod watch;
mod live_list;
#[cfg(feature = "serde")]
mod json;
mod session;
pub(crate) mod tasks;
mod time;
#[cfg(feature = "store")]
pub(crate) mod conversions;

#[doc(no_inline)]
pub use bytes::Bytes;

pub use self::any_store::AnyStore;
pub use self::error::{Error, Result};
#[cfg(feature = "serde")]
pub use self::json::Json;
pub use self::operation::{Operation, Outcome};
pub use self::options::{
    Condition, IncrementOptions, ListOptions, ReadOptions, TouchOptions, WriteOptions,
};
pub use self::results::{Count, Entry, Page, Value, Versions, Written};
pub use self::session::Session;
pub use self::store::Store;
pub use self::tasks::{MaybeSend, MaybeSync};
pub use self::time::{system_time, unix_millis, whole_seconds};
pub use self::update::{Lifetime, UpdateOptions};
pub use self::watch::Watch;
pub use crate::code::Code;
pub use crate::limits::{KEY_BYTES_MAX, VALUE_BYTES_MAX};
