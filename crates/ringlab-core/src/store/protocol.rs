//! Types that a node exchanges with its peers and with its driver.
//!
//! The driver's types are exported from [`store`](crate::store).

pub(crate) mod admin;
pub(crate) mod effect;
pub(crate) mod events;
pub(crate) mod input;
pub mod layout;
pub(crate) mod loss_log;
pub(crate) mod merkle;
pub(crate) mod messages;
pub(crate) mod outbox;
pub(crate) mod outcome;
pub(crate) mod request;
pub(crate) mod timer;
#[cfg(feature = "wire")]
mod wire;

pub(crate) use self::admin::{AdminCommand, AdminError};
pub(crate) use self::effect::{AppendId, Effect, Record};
pub(crate) use self::events::{Event, LOST_RANGES_REPORTED_MAX};
pub use self::events::{ExchangeEnd, ExchangeRefusal, ExchangeStats, NodeState, Phase};
pub(crate) use self::input::{Input, Random};
pub use self::merkle::ScopeMismatch;
pub(crate) use self::messages::{
    AntiEntropyMessage, MembershipMessage, Message, Probe, SettingsMessage, TombstoneGcMessage,
};
pub(crate) use self::messages::{Difference, ExchangeHeader, HintId, NewVersion, PeerMessage};
pub use self::outcome::OutcomeSummary;
pub(crate) use self::outcome::{Answer, Outcome, Refusal};
pub use self::request::RequestKind;
pub(crate) use self::request::Round;
pub(crate) use self::request::{Command, Options, Request, RequestId};
pub(crate) use self::timer::Timer;
pub(crate) use self::timer::TimerId;
