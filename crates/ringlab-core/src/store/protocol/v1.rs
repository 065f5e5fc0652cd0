//! The released, exhaustive types of protocol level 1, and conversions from and to them.
//!
//! These types are frozen. The store does not use them internally, and they never gain a variant or
//! a field. They keep some older terms:
//!
//! | Name | Meaning |
//! |---|---|
//! | `cell` | a record: one key's siblings |
//! | `life` | a node's generation, which changes on restart or data loss |
//! | `place` | the replica that a fallback stands in for |
//! | `patience` | a timeout |
//! | `sizes` | N, R and W |
//! | `Withdraw` | abort an uncommitted membership change |

pub mod event;
pub mod message;
mod variants;

use crate::store::model::config::Parameter;
use crate::store::model::level::Level;

use self::message as v1;
use self::variants::Level1;
use super::{
    AdminCommand, Effect, Event, Input, Message, Outcome, PeerMessage, Refusal, Request, Timer,
    TimerId,
};

impl From<v1::Input> for Input {
    fn from(input: v1::Input) -> Self {
        let admin = |command| Self::Admin { id: None, command };
        match input {
            v1::Input::Start => Self::Start,
            v1::Input::Message { from, message } => Self::Message {
                from,
                message: message.into(),
            },
            v1::Input::Request {
                id,
                command,
                options,
            } => Self::Request {
                id,
                request: Request::from(command).with_options(options),
            },
            v1::Input::Timer(timer) => Self::Timer(timer.into()),
            v1::Input::Sync => Self::Sync,
            v1::Input::Admin(change) => admin(AdminCommand::Change(change)),
            v1::Input::Withdraw(lost) => admin(AdminCommand::Abort(lost)),
            v1::Input::TakeOver(lost) => admin(AdminCommand::TakeOver(lost)),
            v1::Input::Settings(change) => {
                admin(AdminCommand::Configure(Parameter::from_settings(&change)))
            }
        }
    }
}

impl Effect {
    /// Converts to the released type, or returns `None` if level 1 has no such effect.
    #[must_use]
    pub fn into_v1(self) -> Option<v1::Effect> {
        Some(match self {
            Self::Send { to, message } => v1::Effect::Send {
                to,
                message: message.into_v1()?,
            },
            Self::Reply { id, outcome } => v1::Effect::Reply {
                id,
                outcome: outcome.into(),
            },
            Self::SetTimer { id, at } => v1::Effect::SetTimer {
                id: id.into_v1()?,
                at,
            },
            Self::CancelTimer(id) => v1::Effect::CancelTimer(id.into_v1()?),
            Self::Append { id, record } => v1::Effect::Append { id, record },
            Self::Sync => v1::Effect::Sync,
            Self::Stored(id) => v1::Effect::Stored(id),
            Self::Observe(event) => v1::Effect::Observe(event.into_v1()?),
            _ => return None,
        })
    }
}

impl From<v1::Message> for PeerMessage {
    fn from(message: v1::Message) -> Self {
        Self(Message::from_v1(message))
    }
}

impl PeerMessage {
    /// Returns what a peer at level 1 would receive, in a form that can be inspected.
    #[must_use]
    pub fn into_v1(self) -> Option<v1::Message> {
        self.0.for_level(Level::V1)?.into_v1()
    }
}

impl From<v1::TimerId> for Timer {
    fn from(timer: v1::TimerId) -> Self {
        Self(TimerId::from_v1(timer))
    }
}

impl Timer {
    /// Converts to the released type, or returns `None` if level 1 has no such timer.
    #[must_use]
    pub fn into_v1(self) -> Option<v1::TimerId> {
        self.0.into_v1()
    }
}

impl From<v1::Event> for Event {
    fn from(event: v1::Event) -> Self {
        Self::from_v1(event)
    }
}

impl Event {
    /// Converts to the released type, or returns `None` if level 1 has no such event.
    #[must_use]
    pub fn into_v1(self) -> Option<v1::Event> {
        Level1::into_v1(self)
    }
}

impl Outcome {
    /// Converts from the released type, or returns `None` for a client's timeout. That type does
    /// not say whether a failed write may have been stored, so the result assumes so.
    #[must_use]
    pub fn from_v1(outcome: v1::Outcome) -> Option<Self> {
        Some(match outcome {
            v1::Outcome::Stored(answer) => Self::Stored(answer),
            v1::Outcome::Values(answer) => Self::Values(answer),
            v1::Outcome::QuorumUnreachable {
                needed,
                answered,
                replicas,
                fallbacks,
            } => Self::QuorumUnreachable {
                needed,
                answered,
                replicas,
                fallbacks,
                may_be_stored: true,
            },
            v1::Outcome::Refused(refusal) => Self::Refused(Refusal::from_v1(refusal)),
            v1::Outcome::NoAnswer => return None,
        })
    }
}

impl From<Outcome> for v1::Outcome {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Stored(answer) => Self::Stored(answer),
            Outcome::Values(answer) => Self::Values(answer),
            Outcome::QuorumUnreachable {
                needed,
                answered,
                replicas,
                fallbacks,
                ..
            } => Self::QuorumUnreachable {
                needed,
                answered,
                replicas,
                fallbacks,
            },
            Outcome::Refused(refusal) => Self::Refused(refusal.into()),
        }
    }
}

impl From<Refusal> for v1::Refusal {
    /// Maps a refusal that level 1 lacks to the closest one that it has.
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::SiblingsTooLarge { bytes, limit } => Self::ValueTooLarge { bytes, limit },
            refusal => refusal.into_v1().unwrap_or(Self::Overloaded),
        }
    }
}
