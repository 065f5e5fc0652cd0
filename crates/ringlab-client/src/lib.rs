//! The JSON documents of the server's HTTP API, which the server, the command and the dashboard
//! share. The `http` feature adds a blocking client, with an example in the module `http`.
//!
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
#[cfg(feature = "http")]
pub mod http;

pub use backup::{ImportResponse, Imported};
pub use batch::{Batch, BatchResults, Operation, OperationKind, OperationResult, Sibling};
pub use change::{NewNode, NodeUpdate, Plan, Progress, Transfer};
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
