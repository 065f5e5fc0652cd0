//! The rules of the key-value API, which the server and its simulation both drive.
//!
//! A driver parses a client's input into [`Arguments`], carries out the I/O, and prints the result.
//! Everything in between is here:
//!
//! | Step | Rules |
//! |---|---|
//! | [`Arguments::validate`] | limits, and the syntax of conditions |
//! | [`Deployment`] | the [`Request`](super::Request) for an [`Operation`], and contexts |
//! | [`pick_coordinator`] | the node that takes the request |
//! | [`record_of`] | the [`ApiError`] for each refusal |
//! | [`Reply`] | statuses, and the merging of equal siblings |
//! | [`batch`] | the order of a batch's operations, and the size of its response |
//! | [`Listing`], [`ScanPlan`] | pages of keys: their size, quorum, merge and expiry |
//!
//! This module is public only so that those two crates can share it. It is not part of the stable
//! API, and changes with the HTTP API.

mod error;
mod refusals;
mod object;
mod precondition;
mod operation;
mod reply;
mod deployment;
mod routing;
pub mod batch;
mod listing;
mod scan;

pub use self::deployment::Deployment;
pub use self::error::{ApiError, ApiResult, Code};
pub use self::listing::{Entry, Listing, Page, Scan};
pub use self::object::Object;
pub use self::operation::{
    Arguments, KEY_BYTES_MAX, Operation, Quorum, TTL_SECONDS, Write, check_key,
};
pub use self::precondition::{Precondition, lists_etag};
pub use self::refusals::record_of;
pub use self::reply::{Reply, Versions, Written};
pub use self::routing::{REQUESTS_MAX, pick_coordinator};
pub use self::scan::{ScanPlan, Slice};

#[cfg(test)]
mod tests;
