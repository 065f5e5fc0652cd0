//! Keeps a node that was removed while it was down from delivering outdated hints.
//!
//! Tombstone GC waits for a member's hints, so those need not age while it is down. It does not wait
//! for a removed node, whose hints could therefore resurrect deleted values. A node that restarts
//! with hints sends them only to peers that know no later layout. If it learns that it was removed,
//! it adds its downtime to their age.

use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::SortedSet;
use crate::store::protocol::layout::Layout;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{MembershipMessage, NodeState};
use crate::store::replica::journal::Entry;
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::Node;

/// Time that is missing from the ages of restored hints.
#[derive(Clone, Debug)]
pub(super) struct Downtime {
    duration: Duration,
    /// The peers that have confirmed this node's layout since it started.
    confirmed_by: SortedSet<NodeId>,
}

impl<D: Disk> Node<D> {
    /// Measures the downtime since the `heartbeat` in the journal, if there are hints to apply it to.
    pub(super) fn measure_downtime(&mut self, heartbeat: Option<Duration>, unix_time: Duration) {
        self.downtime = (self.hints() > 0).then(|| Downtime {
            // Without a heartbeat, or after the clock was set back, the downtime counts as zero.
            duration: unix_time.saturating_sub(heartbeat.unwrap_or(unix_time)),
            confirmed_by: SortedSet::new(),
        });
    }

    /// Returns the heartbeat to journal. It is backdated by any downtime that has not been applied,
    /// which thus survives another restart.
    pub(super) fn heartbeat(&self, now: Instant) -> Entry {
        let pending = self.downtime.as_ref().map(|downtime| downtime.duration);
        let time = self.unix_time(now);
        Entry::Heartbeat(time.saturating_sub(pending.unwrap_or_default()))
    }

    /// Ages the hints if this node was removed, and otherwise polls the unconfirmed peers.
    pub(super) fn resolve_downtime(&mut self, out: &mut Outbox<'_>) {
        let Some(downtime) = &self.downtime else {
            return;
        };
        if self.membership.state() == NodeState::Removed || self.hints() == 0 {
            self.replica.hints_mut().age_by(downtime.duration);
            self.downtime = None;
            return;
        }
        for &peer in &*self.membership.members() {
            if !downtime.confirmed_by.contains(&peer) {
                self.membership.inquire(peer, &self.replica, out);
            }
        }
    }

    /// Records a poll reply which shows that `from` knows no later layout.
    pub(super) fn record_confirmation(&mut self, from: NodeId, message: &MembershipMessage) {
        if let Some(downtime) = &mut self.downtime
            && let MembershipMessage::PollReply {
                generation, stage: Some(stage),
            } = *message
            // A reply to an earlier run may date from before this node was removed.
            && generation == self.replica.generation()
            && let Some(local) = self.membership.layout().map(Layout::stage)
            && !stage.has_later_layout_than(local)
        {
            downtime.confirmed_by.insert(from);
        }
    }
}

impl Downtime {
    /// Returns whether hints may be sent to `peer`.
    pub(super) fn allows(&self, peer: NodeId) -> bool {
        self.confirmed_by.contains(&peer)
    }
}
