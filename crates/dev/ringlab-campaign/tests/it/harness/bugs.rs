//! Bugs that the tests must catch, imitated by tampering with the messages of correct nodes.

use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) use ringlab_campaign::injected_bug::InjectedBug;
use ringlab_core::internal::protocol::{AntiEntropyMessage, MembershipMessage, Message, Stage};
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::layout::{Change, Step};
use ringlab_core::store::storage::RangeSet;
use ringlab_sim::internal::world::cluster::{Cluster, Node, Tampered};

/// The lowest id of a joining node in tests that inject bugs.
pub(crate) const FIRST_JOINER: u32 = 5;
/// The node that those tests declare lost.
pub(crate) const LOST: NodeId = NodeId(3);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bug {
    None,
    /// A bug of the fault campaign that affects only messages.
    Campaign(InjectedBug),
    /// Disks report syncs without persisting anything.
    DiskLies,
    /// A coordinator switches to a later stage in the middle of a request.
    StageMoves,
    /// A transfer source reports completion without copying anything.
    NothingCopied,
    /// Writes skip the new owners while data moves.
    OldOwnersOnly,
    /// New owners copy from a node other than the one they displace.
    WrongPairs,
    /// Replicas do not exchange data before R is lowered.
    NothingExchanged,
    /// A node does not wait for its older requests before it acknowledges the announcement.
    NoBarrier,
    /// Old owners delete data as soon as reads switch over, without waiting for retirement.
    NoRetirement,
    /// A lost node's data is copied from one surviving replica instead of all.
    OneSource,
    /// Nodes keep serving an excluded node and do not notify it.
    FenceIsOpen,
    /// New owners delete their data as soon as a change is aborted.
    UndoneEarly,
    /// An anti-entropy peer never reports a difference.
    AllIsEqual,
    /// An anti-entropy peer confirms records that it does not store.
    PushNotStored,
    /// A replica ignores coordinators with an older settings epoch.
    #[cfg_attr(
        target_arch = "wasm32",
        expect(dead_code, reason = "its test is native only")
    )]
    OlderEpochsDropped,
}

impl Bug {
    /// Applies the bug to a message between nodes.
    pub(super) fn tamper(
        self,
        cluster: &Cluster,
        from: NodeId,
        to: NodeId,
        message: Message,
    ) -> Tampered {
        if let Self::Campaign(bug) = self {
            return bug.tamper(from, to, message);
        }
        let epoch = |id| cluster.node(id).map(Node::epoch);
        let mut forged = Vec::new();
        let delivered = match (self, message) {
            (_, Message::Membership(message)) => {
                let forge = |from, to, message| forged.push((from, to, message));
                self.tamper_membership(from, to, message, forge)
            }
            (Self::FenceIsOpen, Message::Declined { request }) if to == LOST => {
                let siblings = Siblings::default();
                let reply = match request.leg {
                    0 => Message::ReadReply { request, siblings },
                    _ => Message::Replicated { request },
                };
                forged.push((from, to, reply));
                None
            }
            (
                Self::OlderEpochsDropped,
                Message::Read { .. } | Message::Write { .. } | Message::Replicate { .. },
            ) if epoch(from) < epoch(to) => None,
            (Self::StageMoves, mut message) => {
                if let Message::Replicate { stage, .. } = &mut message {
                    stage.step = stage.step.next().unwrap_or(stage.step);
                }
                // Checks observe forged messages, but not changes to the delivered one.
                forged.push((from, to, message));
                None
            }
            (Self::OldOwnersOnly, Message::Replicate { request, stage, .. })
                if stage.step == Step::Announced && to.0 >= FIRST_JOINER =>
            {
                forged.push((to, from, Message::Replicated { request }));
                None
            }
            (Self::AllIsEqual | Self::PushNotStored, Message::AntiEntropy(message)) => {
                self.tamper_anti_entropy(message, |answer| forged.push((to, from, answer)))
            }
            (_, message) => Some(message),
        };
        Tampered {
            delivered,
            forged,
            waste: None,
        }
    }

    fn tamper_membership(
        self,
        from: NodeId,
        to: NodeId,
        message: MembershipMessage,
        mut forge: impl FnMut(NodeId, NodeId, Message),
    ) -> Option<Message> {
        match (self, &message) {
            (Self::NothingCopied, &MembershipMessage::Stream { version }) => {
                let streaming = MembershipMessage::Streaming { version };
                forge(to, from, Message::Membership(streaming));
                let streamed = MembershipMessage::Streamed { version };
                forge(to, from, Message::Membership(streamed));
                return None;
            }
            (Self::NoBarrier, MembershipMessage::Announce(change)) => {
                let (version, step) = (change.version, Step::Announced);
                let taken = MembershipMessage::AdvanceAck(Stage { version, step });
                forge(to, from, Message::Membership(taken));
            }
            (Self::NoRetirement, MembershipMessage::Advance(stage))
                if stage.step == Step::Committed =>
            {
                let version = stage.version;
                for step in [Step::Retired, Step::Released] {
                    let take = MembershipMessage::Advance(Stage { version, step });
                    forge(from, to, Message::Membership(take));
                }
            }
            (Self::UndoneEarly, MembershipMessage::Abort(change, _)) => {
                let (version, step) = (change.version, Step::Released);
                let take = MembershipMessage::Advance(Stage { version, step });
                forge(from, to, Message::Membership(take));
            }
            (Self::FenceIsOpen, MembershipMessage::Layout { .. }) => return None,
            _ => {}
        }
        Some(Message::Membership(self.tamper_plan(message)))
    }

    /// Alters the transfer plan of an announced change.
    fn tamper_plan(self, message: MembershipMessage) -> MembershipMessage {
        let MembershipMessage::Announce(change) = message else {
            return message;
        };
        let change = match self {
            Self::WrongPairs => with_wrong_pairs(&change),
            Self::OneSource => with_one_source(&change),
            Self::NothingExchanged => Change {
                copies: SortedMap::new(),
                ..(*change).clone()
            },
            _ => return MembershipMessage::Announce(change),
        };
        MembershipMessage::Announce(Arc::new(change))
    }

    fn tamper_anti_entropy(
        self,
        message: AntiEntropyMessage,
        forge: impl FnOnce(Message),
    ) -> Option<Message> {
        let delivered = match (self, message) {
            (Self::AllIsEqual, AntiEntropyMessage::Differing { number, .. }) => {
                let nodes = Vec::new();
                AntiEntropyMessage::Differing { number, nodes }
            }
            (Self::PushNotStored, AntiEntropyMessage::Push { header, .. }) => {
                let number = header.number;
                forge(Message::AntiEntropy(AntiEntropyMessage::Pushed { number }));
                return None;
            }
            (_, message) => message,
        };
        Some(Message::AntiEntropy(delivered))
    }
}

/// Reassigns each source's transfers to the next source.
fn with_wrong_pairs(change: &Change) -> Change {
    let sources: Vec<NodeId> = change.copies.keys().copied().collect();
    let mut copies = SortedMap::new();
    for (index, source) in sources.iter().enumerate() {
        let wrong = sources[(index + 1) % sources.len()];
        copies.insert(wrong, change.copies[source].clone());
    }
    Change {
        copies,
        ..change.clone()
    }
}

/// Keeps only the first source of each range that a target receives.
fn with_one_source(change: &Change) -> Change {
    let mut assigned = BTreeMap::<NodeId, RangeSet>::new();
    let mut copies = change.copies.clone();
    for targets in copies.values_mut() {
        for (target, ranges) in targets.iter_mut() {
            let assigned = assigned.entry(*target).or_default();
            *ranges = ranges.difference(assigned);
            *assigned = assigned.union(ranges);
        }
        targets.retain(|_, ranges| !ranges.is_empty());
    }
    Change {
        copies,
        ..change.clone()
    }
}
