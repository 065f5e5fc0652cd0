//! Types that a node exchanges with its peers and with its driver.

pub mod event;
pub mod layout;
pub mod merkle;
pub mod message;
pub(crate) mod outbox;
#[cfg(feature = "wire")]
mod wire;
