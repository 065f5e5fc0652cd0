//! The commands an engine accepts and the snapshots it returns.
//!
//! All types are serializable, so the engine can run in a worker or another process.

mod change;
mod command;
mod fault;
mod inspection;
mod settings;
mod snapshot;
mod trace;

pub use self::change::{Bereft, ChangeReport, Flight, Hottest, LINKS_MAX, TransferProgress};
pub use self::command::{
    Ask, Command, Inspect, NewNode, Refusal, Refused, Request, Revisions, Subject, User,
    WAITING_MAX,
};
pub use self::fault::{Condition, Fault};
pub use self::inspection::{Inspection, KEYS_SHOWN_MAX, KeyLoad, TOKENS_SHOWN_MAX};
pub use self::settings::{SettingInForce, SettingsInForce};
pub use self::snapshot::{
    ARCS_MAX, Deed, NodeRow, NodeTable, Owners, RingPicture, Snapshot, UNDO_MAX,
};
pub use self::trace::{Answer, Step, StepKind, Trace};
pub use ringlab::store::model::health::Health;
pub use ringlab::store::model::quorum::Fallback;
pub use ringlab::store::model::settings::{Setting, SettingError, TABLE, Unit};
pub use ringlab::store::protocol::message::{NodeState, Phase, Refusal as NotTried};

pub use crate::engine::spec::{
    KeySource, NODES_MAX, Population, Settings, Shape, Situation, SituationError, WRITES_MAX,
};
