//! Adapts messages to peers at a lower protocol level.
//!
//! A peer closes the connection if it cannot decode a frame. So these matches have no wildcards: a
//! new message does not compile until it has a level.

use crate::store::model::level::Level;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::Siblings;

use super::{
    AntiEntropyMessage, MembershipMessage, Message, PeerMessage, Probe, SettingsMessage,
    TombstoneGcMessage,
};

impl PeerMessage {
    /// Returns the message in a form that a peer at `level` understands, or `None` if it must be
    /// dropped.
    #[must_use]
    pub fn for_level(self, level: Level) -> Option<Self> {
        if level < Level::LATEST && self.0.has_record_above(level) {
            // A read is declined, so that its coordinator need not wait for a reply that cannot be
            // sent.
            let Message::ReadReply { request, .. } = self.0 else {
                return None;
            };
            return Some(Self(Message::Declined { request }));
        }
        self.0.for_level(level).map(Self)
    }
}

impl Message {
    /// Converts the message for a peer at protocol `level`, or returns `None` if that level has no
    /// equivalent. Its records are not checked.
    pub(crate) fn for_level(self, level: Level) -> Option<Self> {
        match self {
            Self::Settings(SettingsMessage::Update(mut update)) => {
                update.settings = update.settings.for_level(level);
                Some(Self::Settings(SettingsMessage::Update(update)))
            }
            message if message.level() <= level => Some(message),
            // Level 1 has only this refusal, whose remedy is the same.
            Self::SiblingsTooLarge {
                request, siblings, ..
            } => Some(Self::TooManySiblings {
                request,
                siblings,
                limit: siblings.saturating_sub(1),
            }),
            _ => None,
        }
    }

    /// Returns the level that introduced the message.
    fn level(&self) -> Level {
        use {AntiEntropyMessage as A, MembershipMessage as M, TombstoneGcMessage as T};
        match self {
            Self::Read { .. }
            | Self::ReadReply { .. }
            | Self::Write { .. }
            | Self::WrongGeneration { .. }
            | Self::Written { .. }
            | Self::Replicate { .. }
            | Self::Replicated { .. }
            | Self::Declined { .. }
            | Self::TooManySiblings { .. }
            | Self::Repair { .. }
            | Self::Hint { .. }
            | Self::HintStored { .. }
            | Self::Gossip {
                probe: Probe::Ping { .. } | Probe::PingRequest { .. } | Probe::Ack { .. },
                ..
            }
            | Self::Settings(SettingsMessage::Update(_) | SettingsMessage::Ack(_))
            | Self::TombstoneGc(T::Check { .. } | T::Confirm { .. } | T::Purge { .. })
            | Self::Membership(
                M::ChangeRequest(_)
                | M::Refused(_)
                | M::AbortRequest(_)
                | M::Abort(..)
                | M::Takeover(..)
                | M::TakeoverAck { .. }
                | M::Layout { .. }
                | M::Announce(_)
                | M::AnnounceAck(_)
                | M::Advance(_)
                | M::AdvanceAck(_)
                | M::Stream { .. }
                | M::Streaming { .. }
                | M::Streamed { .. }
                | M::Batch(_)
                | M::BatchStored { .. }
                | M::Poll { .. }
                | M::PollReply { .. },
            )
            | Self::AntiEntropy(
                A::Digests { .. }
                | A::Differing { .. }
                | A::Keys { .. }
                | A::Records { .. }
                | A::Push { .. }
                | A::Pushed { .. }
                | A::Fetch { .. }
                | A::Fetched { .. }
                | A::Refused { .. },
            ) => Level::V1,
            Self::SiblingsTooLarge { .. }
            | Self::Checkpoint { .. }
            | Self::CheckpointReply { .. }
            | Self::MissedWrites { .. }
            | Self::MissedWritesAck { .. } => Level::V2,
            Self::LossLog { .. } | Self::AntiEntropy(A::FetchIfDifferent { .. }) => Level::V3,
            Self::Settings(SettingsMessage::ChangeRequest(change)) => {
                let levels = change.iter().map(|(parameter, _)| parameter.level());
                levels.fold(Level::V1, Level::max)
            }
        }
    }

    /// Returns whether the message carries a value or a record that `level` cannot decode.
    fn has_record_above(&self, level: Level) -> bool {
        let is_newer = |record: &Siblings| !level.can_decode(record);
        let any_is_newer =
            |records: &[(Key, Siblings)]| records.iter().any(|(_, record)| is_newer(record));
        match self {
            Self::Write { write, .. } => {
                level < Level::V2 && write.value.as_ref().and_then(Value::expires_at).is_some()
            }
            Self::ReadReply { siblings, .. }
            | Self::Written { siblings, .. }
            | Self::Replicate { siblings, .. }
            | Self::Repair { siblings, .. }
            | Self::Hint { siblings, .. } => is_newer(siblings),
            Self::Membership(MembershipMessage::Batch(batch)) => any_is_newer(&batch.cells),
            Self::AntiEntropy(message) => any_is_newer(message.records()),
            // Nested messages that are added later have a higher level, so they are never sent to
            // such a peer.
            Self::Membership(_)
            | Self::Read { .. }
            | Self::WrongGeneration { .. }
            | Self::Replicated { .. }
            | Self::Declined { .. }
            | Self::TooManySiblings { .. }
            | Self::HintStored { .. }
            | Self::Gossip { .. }
            | Self::Settings(_)
            | Self::TombstoneGc(_)
            | Self::SiblingsTooLarge { .. }
            | Self::Checkpoint { .. }
            | Self::CheckpointReply { .. }
            | Self::MissedWrites { .. }
            | Self::MissedWritesAck { .. }
            | Self::LossLog { .. } => false,
        }
    }
}
