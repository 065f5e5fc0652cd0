//! The messages between nodes.
//!
//! The wire format identifies variants and fields by position. Append new variants, and leave existing
//! ones unchanged. A new one needs a new protocol level in `ringlab-wire`, and must not be sent to older peers.
//!
//! A transfer batch shares preloaded rows by reference, so a browser holds five million keys once
//! instead of once per replica. The `wire` feature makes messages serializable, without those rows.

mod anti_entropy;
mod membership;
mod probe;
mod settings;
mod tombstone_gc;

use std::sync::Arc;
use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::checkpoint::Checkpoint;
use crate::store::model::health::GossipUpdate;
use crate::store::model::pair::{Key, Value};
use crate::store::model::settings::{Epoch, Merge};
use crate::store::model::version::{Siblings, VersionVector};
use crate::store::protocol::loss_log::LossLog;

use super::RequestId;
use super::layout::Stage;

pub use self::anti_entropy::{AntiEntropyMessage, Difference, ExchangeHeader};
pub use self::membership::MembershipMessage;
pub use self::probe::Probe;
pub use self::settings::SettingsMessage;
pub use self::tombstone_gc::TombstoneGcMessage;

/// Estimated size of a message excluding keys and values, in bytes.
const ENVELOPE_BYTES: u64 = 64;
/// Estimated size of one gossip update, in bytes.
const GOSSIP_UPDATE_BYTES: u64 = 16;

/// A message from one node to another. Drivers carry it without looking inside.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct PeerMessage(pub(crate) Message);

#[doc(hidden)]
impl From<Message> for PeerMessage {
    fn from(contents: Message) -> Self {
        Self(contents)
    }
}

impl PeerMessage {
    /// Returns the contents, for the simulator. They are not part of the stable API.
    #[doc(hidden)]
    #[must_use]
    pub const fn contents(&self) -> &Message {
        &self.0
    }

    /// Estimates the size on the wire in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.0.bytes()
    }

    /// Returns whether the message belongs to a background protocol that can run indefinitely.
    #[must_use]
    pub const fn is_periodic(&self) -> bool {
        matches!(
            self.0,
            Message::Gossip { .. }
                | Message::AntiEntropy(_)
                | Message::TombstoneGc(_)
                | Message::Checkpoint { .. }
                | Message::CheckpointReply { .. }
                | Message::MissedWrites { .. }
                | Message::MissedWritesAck { .. }
                | Message::LossLog { .. }
        )
    }

    /// Returns whether the message belongs to a background transfer, which should not delay
    /// requests and probes.
    #[must_use]
    pub const fn is_bulk(&self) -> bool {
        matches!(
            self.0,
            Message::Membership(MembershipMessage::Batch(_))
                | Message::AntiEntropy(_)
                | Message::TombstoneGc(_)
                | Message::Hint { .. }
        )
    }
}

/// A message between nodes.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum Message {
    /// A coordinator's request for a key's versions.
    Read {
        /// The request ID.
        request: RequestId,
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The intended replica, if the receiver acts as its fallback.
        intended: Option<NodeId>,
    },
    /// A replica's response to `Read`.
    ReadReply {
        /// The request ID.
        request: RequestId,
        /// The replica's versions of the key.
        siblings: Siblings,
    },
    /// A coordinator's request that one replica assign a dot to a write and store it.
    Write {
        /// The request ID.
        request: RequestId,
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The version to create.
        write: Arc<NewVersion>,
        /// The intended replica, if the receiver acts as its fallback.
        intended: Option<NodeId>,
        /// The receiver's expected process generation. A replica can detect duplicate writes only
        /// within one generation.
        generation: u64,
    },
    /// Rejects a `Write` addressed to another generation. Nothing was stored.
    WrongGeneration {
        /// The request ID.
        request: RequestId,
        /// The replica's current process generation.
        generation: u64,
    },
    /// Acknowledges a `Write` once it is durable.
    Written {
        /// The request ID.
        request: RequestId,
        /// All versions of the key, including the new one.
        siblings: Siblings,
    },
    /// A coordinator's request to store versions that already have their dots.
    Replicate {
        /// The request ID.
        request: RequestId,
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The versions to merge into the replica's record.
        siblings: Siblings,
        /// The intended replica, if the receiver acts as its fallback.
        intended: Option<NodeId>,
    },
    /// Acknowledges a `Replicate` once it is durable.
    Replicated {
        /// The request ID.
        request: RequestId,
    },
    /// Rejects a request because the replica does not own the key, is full, or cannot read it.
    Declined {
        /// The request ID.
        request: RequestId,
    },
    /// Rejects a `Write` that would exceed the sibling limit. Nothing was stored.
    TooManySiblings {
        /// The request ID.
        request: RequestId,
        /// The number of siblings that the write would produce.
        siblings: u32,
        /// The maximum number of siblings.
        limit: u32,
    },
    /// A background read repair, sent by the coordinator to a stale replica.
    Repair {
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The merged result of the read.
        siblings: Siblings,
    },
    /// Delivers a hint to its intended replica or to a successor.
    Hint {
        /// The hint ID, echoed in the acknowledgement.
        hint: HintId,
        /// The sender's membership stage.
        stage: Stage,
        /// The key.
        key: Key,
        /// The versions to merge.
        siblings: Siblings,
        /// The intended replica, if the receiver is a successor that should keep this as a hint.
        intended: Option<NodeId>,
        /// The hint's age, so that changing holders does not extend its lifetime.
        age: Duration,
    },
    /// Acknowledges a `Hint` once it is durable.
    HintStored {
        /// The delivered hint.
        hint: HintId,
    },
    /// A message of the membership protocol.
    Membership(MembershipMessage),
    /// A failure-detection probe with piggybacked gossip.
    Gossip {
        /// The probe or its acknowledgement.
        probe: Probe,
        /// The sender's layout version; 0 before it has one.
        version: u64,
        /// Whether the sender is waiting for another node to finish the change to `version`.
        is_waiting: bool,
        /// The epoch of the sender's settings.
        epoch: Epoch,
        /// Peer status updates, at most `UPDATES_PER_MESSAGE_MAX`.
        updates: Vec<GossipUpdate>,
    },
    /// A message of the settings broadcast.
    Settings(SettingsMessage),
    /// An anti-entropy or resync message.
    AntiEntropy(AntiEntropyMessage),
    /// A tombstone GC message.
    TombstoneGc(TombstoneGcMessage),
    /// Rejects a `Write` that would exceed the limit on the total size of siblings. Nothing was
    /// stored.
    SiblingsTooLarge {
        /// The request ID.
        request: RequestId,
        /// The number of siblings that the write would produce.
        siblings: u32,
        /// The total size of their values.
        bytes: u64,
        /// The maximum total size.
        limit: u64,
    },
    /// Asks a witness for the latest checkpoint of the sender that it remembers.
    Checkpoint {
        /// The ID of the sender's run, echoed in the reply.
        run: u64,
        /// A checkpoint for the witness to remember.
        latest: Option<Checkpoint>,
    },
    /// A witness's response to `Checkpoint`.
    CheckpointReply {
        /// The run that asked.
        run: u64,
        /// The checkpoint with the highest number that the witness has received.
        remembered: Option<Checkpoint>,
    },
    /// Tells a replica that it did not acknowledge some writes, and should repair.
    MissedWrites {
        /// The sender's sequence number of the latest such write.
        number: u64,
    },
    /// Acknowledges `MissedWrites`.
    MissedWritesAck {
        /// The number that was reported.
        number: u64,
    },
    /// Shares the reports of possible data loss.
    LossLog {
        /// The sender's log.
        log: Box<LossLog>,
        /// Whether this answers the receiver's log. If not, the receiver replies with its own.
        is_reply: bool,
    },
}

/// A write that has not been assigned a dot yet.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct NewVersion {
    /// The writer's causal context.
    pub context: VersionVector,
    /// The value, or `None` for a tombstone.
    #[cfg_attr(feature = "wire", serde(with = "super::wire::written_value"))]
    pub value: Option<Value>,
    /// How to treat versions that the writer has not read.
    pub merge: Merge,
    /// Maximum number of (actor, counter) pairs kept in the version's context.
    pub clock_pairs: u32,
    /// Maximum number of siblings, including this version.
    pub siblings_max: u32,
}

/// Identifies one revision of a hint on its holder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct HintId(pub u64);

impl Message {
    /// Returns the sender's membership stage if this is a request to a replica.
    pub(crate) const fn stage(&self) -> Option<Stage> {
        match self {
            Self::Read { stage, .. }
            | Self::Write { stage, .. }
            | Self::Replicate { stage, .. }
            | Self::Repair { stage, .. }
            | Self::Hint { stage, .. } => Some(*stage),
            _ => None,
        }
    }

    /// Estimates the size on the wire in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        let body = match self {
            Self::Read { key, .. } => key.bytes().len() as u64,
            Self::ReadReply { siblings, .. } | Self::Written { siblings, .. } => siblings.bytes(),
            Self::Write { key, write, .. } => {
                let value = write.value.as_ref().map_or(0, |value| value.bytes().len());
                (key.bytes().len() + value) as u64
            }
            Self::Replicate { key, siblings, .. }
            | Self::Repair { key, siblings, .. }
            | Self::Hint { key, siblings, .. } => key.bytes().len() as u64 + siblings.bytes(),
            Self::Replicated { .. }
            | Self::Declined { .. }
            | Self::WrongGeneration { .. }
            | Self::TooManySiblings { .. }
            | Self::SiblingsTooLarge { .. }
            | Self::Checkpoint { .. }
            | Self::CheckpointReply { .. }
            | Self::MissedWrites { .. }
            | Self::MissedWritesAck { .. }
            | Self::LossLog { .. }
            | Self::HintStored { .. } => 0,
            Self::Membership(MembershipMessage::Batch(batch)) => batch.load.bytes,
            Self::Membership(_) | Self::Settings(_) => 0,
            Self::Gossip { updates, .. } => updates.len() as u64 * GOSSIP_UPDATE_BYTES,
            Self::AntiEntropy(message) => message.bytes(),
            Self::TombstoneGc(message) => message.bytes(),
        };
        ENVELOPE_BYTES + body
    }
}
