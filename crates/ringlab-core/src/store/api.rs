//! The rules of the key-value API, which `Cluster`, the server and the npm package share.
//!
//! A driver parses a client's input into [`Arguments`], carries out the I/O, and prints the result.
//! Everything in between is here:
//!
//! | Step | Rules |
//! |---|---|
//! | [`Arguments::validate`] | limits, and the syntax of conditions |
//! | [`Deployment`] | the [`Request`](super::Request) for an [`Operation`], and contexts |
//! | [`Client`](super::Client) | the request's turn, its coordinator, its rounds and its result |
//! | [`record_of`] | the [`ApiError`] for each refusal |
//! | [`Remedy`] | an error's advice, in the terms of HTTP, Rust or JavaScript |
//! | [`Reply`] | statuses, and the merging of equal siblings |
//! | [`batch`] | the order of a batch's operations, and the size of its response |
//! | [`Listing`] | the size of a listing's response, and whether it can be ordered |
//! | [`OrderedPlan`], [`ScanPlan`] | a page in byte or token order: its quorum, merge and expiry |
//! | [`SortedKeys`] | a page in byte order, from a store that has no order |
//! | [`Increment`] | counters |
//! | [`Touch`] | moving a deadline |
//! | [`Update`] | the reads and conditional writes of those two |
//! | [`UpdateQueues`] | their order, and which of them share a write |
//! | [`Watch`] | when a watched key counts as changed |
//!
//! This module is public only so that other Ringlab crates can share it. It is not part of the stable
//! API, and changes with the HTTP API.

mod remedy;
mod error;
mod refusals;
mod object;
mod precondition;
mod operation;
mod reply;
mod deployment;
mod slots;
pub(crate) mod batch;
mod listing;
mod scan;
mod cursor;
mod ordered;
mod sorted;
mod increment;
mod touch;
mod update;
mod update_queue;
mod watch;

pub use self::deployment::Deployment;
pub(crate) use self::deployment::leaves_siblings;
pub use self::error::{ApiError, ApiResult};
pub use self::increment::{Counted, Increment};
pub use self::listing::{
    Bounds, Content, Entry, Exclusion, Listing, ListingArguments, Order, Page, Scan,
};
pub use self::object::Object;
pub(crate) use self::operation::check_key;
pub use self::operation::{Arguments, Operation, Quorum, TTL_SECONDS, Write};
pub use self::ordered::{IndexAnswer, IndexRequest, IndexSlice, OrderedPlan};
pub use self::precondition::{Conditions, Evaluation, Precondition};
pub(crate) use self::refusals::STOP_BEFORE_FORCE;
pub use self::refusals::{no_space_to_copy, record_of, suggest_quorum};
pub use self::remedy::{Remedy, Surface};
pub use self::reply::{Reply, Versions, Written};
pub(crate) use self::reply::{quoted, quoted_text};
pub use self::scan::{Presentation, ScanPlan, Slice};
pub(crate) use self::scan::{check_coverage, intact_tokens};
pub use self::slots::{REQUESTS_MAX, writes_per_slot};
pub use self::sorted::SortedKeys;
pub use self::touch::Touch;
pub use self::update::{Change, Update};
pub use self::update_queue::UpdateQueues;
pub use self::watch::Watch;
pub(crate) use crate::code::Code;
pub use crate::limits::KEY_BYTES_MAX;

#[cfg(test)]
mod tests;
