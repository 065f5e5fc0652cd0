//! The contents of a [`PeerMessage`](super::PeerMessage) and a [`Timer`](super::Timer), for the simulator
//! and for tests. These types grow with the protocol, and are not part of the stable API.

pub use super::messages::{
    AntiEntropyMessage, MembershipMessage, Message, Probe, SettingsMessage, TombstoneGcMessage,
};
pub use super::timer::TimerId;
pub use crate::store::model::checkpoint::Checkpoint;
pub use crate::store::protocol::loss_log::LossLog;
