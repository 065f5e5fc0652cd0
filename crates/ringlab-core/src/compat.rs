//! Released items that must stay in the crate of their types. Aliases of paths are in `ringlab`.

pub(crate) mod long;
mod ring;
#[cfg(feature = "store")]
mod store;
