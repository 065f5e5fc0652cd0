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

pub(crate) use self::change::LINKS_MAX;
pub use self::change::{ChangeReport, Flight, Hottest, PossibleDataLoss, TransferProgress};
pub use self::command::{
    Command, CommandError, Inspect, NewNode, PollRequest, Refusal, Request, Revisions, Subject,
    User, WAITING_MAX,
};
pub use self::fault::{Condition, Fault};
pub use self::history::{
    Cause, Flow, HISTORY_MAX, HistoryEntry, HistoryUpdate, Holdings, Impact, KeyMove, Member,
    NAMED_KEYS_MAX, Redistribution, fair_shares, pair_replicas,
};
pub use self::inspection::{Inspection, KeyLoad};
pub(crate) use self::inspection::{KEYS_SHOWN_MAX, TOKENS_SHOWN_MAX};
pub use self::settings::{CurrentSetting, CurrentSettings};
pub(crate) use self::snapshot::{ARCS_MAX, UNDO_MAX};
pub use self::snapshot::{NodeRow, NodeTable, Owners, RingPicture, Snapshot, UndoAction};
pub use self::trace::{Answer, Step, StepKind, Trace};
pub use super::COORDINATOR;
pub use ringlab_core::internal::model::{Fallback, Health, Unit};
pub use ringlab_core::internal::protocol::{NodeState, Phase};
pub use ringlab_core::store::Refusal as NotTried;
pub use ringlab_core::store::model::settings::{Setting, SettingError};

pub use crate::spec::{ClusterSpec, DatasetSpec, KeySource, Settings, Shape, SpecError};
