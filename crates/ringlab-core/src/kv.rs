//! The trait [`Store`], and the options, results and errors of reads and writes.
//!
//! [`Cluster`](crate::Cluster) and the durable `Database` of the crate `ringlab-db` share these
//! types, and have the rules and limits of the server's HTTP API.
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
pub(crate) mod update;
mod options;
pub(crate) mod results;
mod error;

#[doc(no_inline)]
pub use bytes::Bytes;

pub use self::error::{Error, Result};
pub use self::options::{
    Condition, IncrementOptions, ListOptions, ReadOptions, TouchOptions, WriteOptions,
};
pub(crate) use self::results::system_time;
pub use self::results::{Count, Entry, Page, Value, Versions, Written};
pub use self::store::Store;
#[doc(inline)]
pub use crate::store::api::Code;
