//! Clients of the Ringlab server, and the JSON documents of its HTTP API.
//!
//! | Feature | Adds |
//! |---|---|
//! | `async` | `Client`, which implements [`kv::Store`] on Tokio |
//! | `http` | `http::Client`, which blocks, and also reaches the routes for administration |
//!
//! Neither compiles a storage engine.
//!
//! # JSON documents
//!
//! The server, the command and the dashboard share the other types.
//! A client may be older or newer than its server. Unknown fields in responses are ignored, and a
//! field that is added must be an `Option` or have `#[serde(default)]`. The doc comments become the
//! descriptions in the OpenAPI document.
//!
//! The JSON and these types are stable interfaces. Only the non-exhaustive types gain fields.

mod batch;
mod listing;
mod increment;
mod touch;
mod watch;
mod status;
mod health;
mod change;
mod settings;
mod backup;
mod overview;
mod error;
mod exchange;
#[cfg(feature = "async")]
mod client;
#[cfg(feature = "http")]
pub mod http;
#[cfg(any(feature = "async", feature = "http"))]
mod request_id;
#[cfg(any(feature = "async", feature = "http"))]
mod tls;

/// What the dashboard needs from this crate, beyond its public API. Any release may change it.
#[doc(hidden)]
pub mod internal {
    pub use crate::exchange::*;
}

#[doc(no_inline)]
pub use ringlab_core::kv;

pub use backup::{ImportResponse, Imported};
pub use batch::{Batch, BatchResults, Operation, OperationKind, OperationResult, Sibling};
pub use change::{NewNode, NodeUpdate, Plan, Progress, Transfer};
#[cfg(feature = "async")]
pub use client::{Client, ClientBuilder};
pub use error::ApiError;
pub use health::Health;
pub use increment::{Count, IncrementRequest};
pub use listing::{KeyPage, ListedValues};
pub use overview::{
    Migration, Overview, Placement, RingOverview, Sample, SampledKey, SlotOverview, Traffic,
};
pub use settings::{SettingEntry, SettingList};
pub use status::{
    ChangeStatus, NodeCondition, NodeRelease, NodeStatus, RepairStatus, Status, StoreStatus,
    ValkeyNode, ValkeyStatus,
};
pub use touch::{TouchRequest, Touched};
pub use watch::{KeyChange, KeyChanges, WatchRequest, WatchedKey};

#[cfg(all(doctest, feature = "async"))]
#[doc = include_str!("../README.md")]
struct Readme;
