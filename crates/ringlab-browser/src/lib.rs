#![doc = include_str!("../README.md")]

mod js;
mod convert;
mod connection;
mod handle;
mod server;
#[cfg(feature = "saved")]
mod saved;
#[cfg(feature = "yew")]
pub mod hooks;

#[doc(no_inline)]
pub use ringlab_core::kv;

#[cfg(feature = "saved")]
pub use self::saved::{Durability, ImportOptions, Imported, SavedOptions, SavedStore};
pub use self::server::{ServerOptions, ServerStore};
