//! Types that a node exchanges with its peers and with its driver.
//!
//! The driver's types are exported from [`store`](crate::store).

mod admin;
#[doc(hidden)]
pub mod contents;
mod effect;
mod events;
mod input;
pub mod layout;
pub(crate) mod loss_log;
pub mod merkle;
mod messages;
pub(crate) mod outbox;
mod outcome;
mod request;
mod timer;
#[cfg(feature = "wire")]
mod wire;

pub use self::admin::{AdminCommand, AdminError};
pub use self::effect::{AppendId, Effect, Record};
pub use self::events::{
    Event, ExchangeEnd, ExchangeRefusal, ExchangeStats, LOST_RANGES_REPORTED_MAX, NodeState, Phase,
};
pub use self::input::{Input, Random};
pub(crate) use self::messages::{
    AntiEntropyMessage, MembershipMessage, Message, Probe, SettingsMessage, TombstoneGcMessage,
};
pub use self::messages::{Difference, ExchangeHeader, HintId, NewVersion, PeerMessage};
pub use self::outcome::{Answer, Outcome, OutcomeSummary, Refusal};
pub(crate) use self::request::Round;
pub use self::request::{Command, Options, Request, RequestId, RequestKind};
pub use self::timer::Timer;
pub(crate) use self::timer::TimerId;
