//! The contents of a [`PeerMessage`](super::PeerMessage), for the simulator's checkers and views.
//! These types grow with the protocol, and are not part of the stable API.

pub use super::messages::{
    AntiEntropyMessage, MembershipMessage, Message, Probe, SettingsMessage, TombstoneGcMessage,
};
pub use crate::store::model::checkpoint::Checkpoint;
pub use crate::store::protocol::loss_log::LossLog;
