//! The dashboard's views, which share one cluster and one key set.
//!
//! A view is mounted on its first visit and only hidden afterwards, so its state survives
//! navigation. It reads what is shared with [`use_shared`](crate::hooks::use_shared), and talks to
//! its own service in the worker with [`use_channel`](crate::hooks::use_channel).

pub mod cluster;
pub mod compare;
pub(crate) mod download_notice;
pub mod field;
pub mod keys;
pub mod live;
pub mod plan;
pub mod swatch;
pub(crate) mod test;
