//! The polls a lab accepts and the frames it returns.
//!
//! All types are serializable, so the lab can run in a worker. They extend those of
//! [`engine::protocol`](crate::engine::protocol).

mod action;
mod call;
mod findings;
mod frame;
mod link;
mod mechanisms;
mod metrics;
mod moment;
mod node;
mod poll;
mod request;
mod round;
mod sample;
mod summary;
mod test_report;
mod user;
mod wrong_read;

pub(crate) use self::action::ACTIONS_MAX;
pub use self::action::{
    Action, ActionKind, DELAY_MS_MAX, LabError, RATE_MAX, Skew, TimedAction, Workload,
};
pub(crate) use self::call::{CLIENT_BYTES_MAX, CLIENT_DELAY_MS_MAX, FAILURE_BYTES_MAX};
pub use self::call::{
    Call, ClientFault, Disconnect, Operation, OperationError, OperationKind, OperationResult,
    Response, Sibling, TestFailure, Transit,
};
pub use self::findings::Finding;
pub use self::frame::{
    Blocker, BranchId, BranchInfo, ClusterHealth, FailedRequest, Frame, Impairments, KeyWindow,
    MessageKind, MessageSample, Ownership, PastChange, RequestSample, Seeking, SettingState,
};
#[cfg(test)]
pub(super) use self::link::VIEW_BYTES_MAX;
pub use self::link::{
    FILE_BYTES_MAX, FILE_EXTENSION, Fingerprint, KeyIdentity, Link, LinkError, TIME_MAX,
    format_digest,
};
pub use self::mechanisms::{
    Belief, GossipLane, GossipTrace, KeyWrite, MerkleComparison, MerkleLevel, MerkleRepair, Ping,
};
pub use self::metrics::{Marker, MarkerKind, Sample, Series};
pub use self::moment::Moment;
pub use self::node::{
    Exchange, HintBacklog, LogLine, MerkleDifference, NodeDetails, StorageDetails, TableDetails,
};
pub use self::poll::{Control, Poll, Watch};
pub use self::request::{
    Delivery, KeyReplicas, KeyVersion, Party, ReplicaVersions, Sequence, SequenceMessage,
    VectorEntry,
};
pub use self::round::{Contact, ContactPurpose, ContactResult, Round, RoundEnd};
pub use self::sample::{KeySample, KeyState, SampledKey};
pub use self::summary::RunSummary;
pub use self::test_report::{
    Abandonment, OperationSummary, TestFault, TestHistory, TestReport, TracedOperation,
    WriteCondition,
};
pub use self::user::{Fate, HELD_DELAY_SECONDS, HeldMessage, USER_REQUESTS_MAX, UserRequest};
pub use self::wrong_read::{MissedWrite, WrongRead, WrongReadCause};
