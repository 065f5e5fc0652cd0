//! The JSON documents of the server's `/v1/admin` routes. The server writes them, and the command
//! and the dashboard read them. The `http` feature adds a blocking client.
//!
//! A client may be older or newer than its server. Unknown fields in responses are ignored, and a
//! field that is added must be an `Option` or have `#[serde(default)]`. The doc comments become the
//! descriptions in the OpenAPI document.
//!
//! The JSON is a stable interface. These Rust types are not, and gain fields with it.

mod status;
mod change;
mod settings;
mod overview;
mod error;
#[cfg(feature = "http")]
pub mod http;

pub use change::{NewNode, NodeUpdate, Plan, Progress, Transfer};
pub use error::ApiError;
pub use overview::{
    Migration, Overview, Placement, RingOverview, Sample, SampledKey, SlotOverview, Traffic,
};
pub use settings::{SettingEntry, SettingList};
pub use status::{
    ChangeStatus, NodeCondition, NodeStatus, RepairStatus, Status, StoreStatus, ValkeyNode,
    ValkeyStatus,
};
