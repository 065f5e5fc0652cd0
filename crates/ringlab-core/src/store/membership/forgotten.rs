//! Deletes the records that a node accepted for a change which the cluster has since forgotten.
//!
//! A write can reach a new owner before the announcement does. If the disks that had the change are then
//! restored or wiped, it never ends, and the record would stay and keep tombstones from being purged.
//!
//! A leader stores a change before anyone writes for it. So if every member denies a later stage after
//! the last such write, the leader has lost the change, and it can only be aborted. The old owners have
//! their own quorum of those writes.

use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::SortedSet;
use crate::store::protocol::layout::{Layout, Stage};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{MembershipMessage, Message, TimerId};
use crate::store::replica::Replica;
use crate::store::storage::disk::Disk;

use super::MembershipState;
use super::ownership::{allowed_ranges, retain_ranges};

/// How long the announcement may take before the members are asked, and the time between attempts.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Asks all members whether they know a later stage.
#[derive(Clone, Debug)]
pub(super) struct ForgottenChangePoll {
    /// A random number that the replies repeat, in the place of a generation.
    id: u64,
    stage: Stage,
    /// The members that have not denied it.
    waiting: SortedSet<NodeId>,
}

impl MembershipState {
    /// Schedules a poll if this node may have records for a change that it has not been told of.
    pub(crate) fn await_announcement(&self, out: &mut Outbox<'_>) {
        if self.has_unannounced_records() {
            out.set_timer(TimerId::Announcement, out.now + POLL_INTERVAL);
        }
    }

    /// Polls the members that have not denied a later stage.
    pub(crate) fn handle_announcement_timeout(&mut self, out: &mut Outbox<'_>) {
        self.await_announcement(out);
        let earlier = self.forgotten_change_poll.take();
        if !self.has_unannounced_records() {
            return;
        }
        let Some(stage) = self.stable_layout().map(Layout::stage) else {
            return;
        };
        // A denial counts only for the stage that was asked about.
        let poll = earlier.filter(|poll| poll.stage == stage);
        let poll = poll.unwrap_or_else(|| ForgottenChangePoll {
            id: out.random_below(u64::MAX),
            stage,
            waiting: self.members().iter().copied().collect(),
        });
        for &member in &poll.waiting {
            let generation = poll.id;
            let message = MembershipMessage::Poll { generation, stage };
            out.send(member, Message::Membership(message));
        }
        self.forgotten_change_poll = Some(poll);
    }

    /// Counts a reply to the poll, and deletes the records after the last.
    pub(super) fn note_denial(
        &mut self,
        from: NodeId,
        id: u64,
        stage: Option<Stage>,
        replica: &mut Replica<impl Disk>,
    ) {
        // A member without a layout denies too: `None` is less than any stage.
        let is_denial =
            |poll: &&mut ForgottenChangePoll| poll.id == id && stage <= Some(poll.stage);
        let Some(poll) = self.forgotten_change_poll.as_mut().filter(is_denial) else {
            return;
        };
        poll.waiting.remove(&from);
        let done = self
            .forgotten_change_poll
            .take_if(|poll| poll.waiting.is_empty());
        let Some((poll, layout)) = done.zip(self.stable_layout()) else {
            return;
        };
        // The denials say nothing about a change that began after the poll. A node that is
        // resyncing may itself have forgotten the change.
        if layout.stage() != poll.stage || replica.damage().needs_resync() {
            return;
        }
        if retain_ranges(replica, &allowed_ranges(self.id, layout)) {
            self.unowned_version = None;
        }
    }

    fn has_unannounced_records(&self) -> bool {
        let is_behind = |layout: &Layout| {
            layout.has(self.id) && self.unowned_version > Some(layout.stage().version)
        };
        self.layout.as_ref().is_some_and(is_behind)
    }
}
