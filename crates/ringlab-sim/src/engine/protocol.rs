//! The commands an engine accepts and the snapshots it returns.
//!
//! All types are serializable, so the engine can run in a worker or another process.

mod change;
mod command;
mod fault;
mod history;
mod inspection;
mod settings;
mod snapshot;
mod trace;

pub use self::change::{
    ChangeReport, Flight, Hottest, LINKS_MAX, PossibleDataLoss, TransferProgress,
};
pub use self::command::{
    Command, CommandError, Inspect, NewNode, PollRequest, Refusal, Request, Revisions, Subject,
    User, WAITING_MAX,
};
pub use self::fault::{Condition, Fault};
pub use self::history::{
    Cause, Flow, HISTORY_MAX, HistoryEntry, HistoryUpdate, Holdings, Impact, KEYS_PER_NODE_MIN,
    KeyMove, Member, NAMED_KEYS_MAX, Redistribution, fair_shares, pair_replicas,
};
pub use self::inspection::{Inspection, KEYS_SHOWN_MAX, KeyLoad, TOKENS_SHOWN_MAX};
pub use self::settings::{CurrentSetting, CurrentSettings};
pub use self::snapshot::{
    ARCS_MAX, NodeRow, NodeTable, Owners, RingPicture, Snapshot, UNDO_MAX, UndoAction,
};
pub use self::trace::{Answer, Step, StepKind, Trace};
pub use super::COORDINATOR;
pub use ringlab_core::internal::model::{Fallback, Health, Unit};
pub use ringlab_core::internal::protocol::{NodeState, Phase};
pub use ringlab_core::store::Refusal as NotTried;
pub use ringlab_core::store::model::settings::{Setting, SettingError};

pub use crate::spec::{
    ClusterSpec, DatasetSpec, KeySource, NODES_MAX, Settings, Shape, SpecError, WRITES_MAX,
};
