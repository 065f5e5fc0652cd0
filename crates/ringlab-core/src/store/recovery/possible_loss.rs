//! Tracks where a recovery or the removal of dead nodes may have lost acknowledged writes, until an
//! operator accepts the loss.
//!
//! The members gossip their [`LossLog`], so that a report outlives the node that made it. Each keeps
//! the log in a file of its own, which survives the loss of the journal.

use std::time::Duration;

use crate::ring::NodeId;
use crate::ring::hash::token;
use crate::sorted::SortedSet;
use crate::store::protocol::layout::{Layout, PossibleDataLoss, Step};
use crate::store::protocol::loss_log::LossLog;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Message, NodeState, TimerId};
use crate::store::storage::RangeSet;
use crate::store::storage::disk::{Disk, DiskError, replace_file};

use super::{Context, Recovery};

const FILE: &str = "possible-loss";
/// How often a node with an open report sends its log to a random member.
const GOSSIP_INTERVAL: Duration = Duration::from_secs(1);

/// Where and when acknowledged puts and deletes may have been undone. The ranges are served.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PossibleLoss {
    /// The ranges in which keys may be missing, outdated or back after a delete.
    pub ranges: RangeSet,
    /// Only writes before this Unix time are affected. `None` if the record of it is corrupt.
    pub before: Option<Duration>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct LossRecord {
    log: LossLog,
    /// The sum of the log's open reports.
    loss: Option<PossibleLoss>,
    is_unsaved: bool,
    /// The peers that are known to have the open reports.
    informed: SortedSet<NodeId>,
    /// The last change whose lost nodes have been considered in this run.
    checked_version: Option<u64>,
}

impl LossRecord {
    /// Reads the record. A corrupt one becomes a report on the whole ring, with the ID `random`.
    pub(crate) fn read(disk: &impl Disk, random: u64) -> Result<Self, DiskError> {
        let mut record = Self::default();
        let bytes = match disk.read_all(FILE) {
            Err(DiskError::Missing { .. }) => return Ok(record),
            read => read?,
        };
        match LossLog::decode(&String::from_utf8_lossy(&bytes)) {
            Some(stored) => {
                record.update(|log| *log = stored);
                record.is_unsaved = false;
            }
            None => {
                record.update(|log| log.report(random, &RangeSet::default().complement(), None))
            }
        }
        Ok(record)
    }

    fn update(&mut self, edit: impl FnOnce(&mut LossLog)) {
        edit(&mut self.log);
        self.loss = self.log.has_open_reports().then(|| PossibleLoss {
            ranges: self.log.ranges(),
            before: self.log.before().map(Duration::from_secs),
        });
        self.is_unsaved = true;
        // The peers were known to have only the earlier log.
        self.informed.clear();
    }
}

/// Reads the possible loss from the disk of a stopped node.
pub(crate) fn stored_possible_loss(disk: &impl Disk) -> Result<Option<PossibleLoss>, DiskError> {
    Ok(LossRecord::read(disk, 0)?.loss)
}

impl Recovery {
    pub(crate) const fn possible_loss(&self) -> Option<&PossibleLoss> {
        self.loss_record.loss.as_ref()
    }

    /// Takes over the reports of an `earlier` run of a node in memory, which has no file for them.
    pub(crate) fn take_losses_of(&mut self, earlier: Self) {
        self.loss_record.log = earlier.loss_record.log;
        self.loss_record.loss = earlier.loss_record.loss;
    }

    /// Adds `ranges` to the possible loss, and tells the members.
    pub(super) fn note_possible_loss(
        &mut self,
        ranges: &RangeSet,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        if !ranges.is_empty() {
            let id = out.random_below(u64::MAX);
            // The log counts in seconds. Rounding up includes the writes of the current second.
            let before = cx.expiry_clock / 1000 + 1;
            self.loss_record
                .update(|log| log.report(id, ranges, Some(before)));
            self.publish_loss_log(cx, out);
        }
    }

    /// Reports the ranges whose writes may exist only on the nodes that a committed change gives up.
    /// Every member does so, under the same ID, because any of them may fail next.
    pub(crate) fn report_lost_nodes(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let is_committed =
            |layout: &&Layout| matches!(layout.stage().step, Step::Committed | Step::Retired);
        let layout = cx.membership.layout().filter(is_committed);
        let Some(change) = layout.and_then(Layout::change) else {
            return;
        };
        // Every membership message leads here, and computing the loss walks the whole ring.
        let checked = self.loss_record.checked_version.replace(change.version);
        if checked == Some(change.version) {
            return;
        }
        let PossibleDataLoss {
            of_all,
            of_a_quorum,
        } = change.possible_data_loss();
        let ranges = of_all.union(&of_a_quorum);
        let id = token(&change.version.to_le_bytes()).0;
        let mut log = self.loss_record.log.clone();
        if !ranges.is_empty() && log.report_once(id, ranges, cx.expiry_clock / 1000 + 1) {
            self.loss_record.update(|stored| *stored = log);
            self.publish_loss_log(cx, out);
        }
    }

    /// Closes the reports that this node knows, and tells the members.
    pub(crate) fn accept_possible_loss(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        if self.possible_loss().is_some() {
            self.loss_record.update(LossLog::close_all);
            self.publish_loss_log(cx, out);
        }
    }

    /// Returns whether the possible loss, if there is one, is on disk and known to `replicas`. If
    /// not, tries again to make it so.
    pub(super) fn secure_possible_loss(
        &mut self,
        replicas: &[NodeId],
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> bool {
        if self.possible_loss().is_none() {
            return true;
        }
        let uninformed = self.uninformed_peers(replicas, cx);
        for &peer in &uninformed {
            self.send_loss_log(peer, false, out);
        }
        self.save_loss_log(cx) && uninformed.is_empty()
    }

    /// Returns the `peers` that could keep the open reports, and are not known to have them.
    pub(super) fn uninformed_peers(
        &self,
        peers: &[NodeId],
        cx: &Context<'_, impl Disk>,
    ) -> Vec<NodeId> {
        let mut uninformed = self.loss_peers(cx);
        uninformed.retain(|peer| peers.contains(peer) && !self.loss_record.informed.contains(peer));
        uninformed
    }

    /// Sends an open report to a random member, and repeats a save that has failed.
    pub(crate) fn gossip_loss_log(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        self.save_loss_log(cx);
        if self.possible_loss().is_some()
            && let peers = self.loss_peers(cx)
            && !peers.is_empty()
        {
            let peer = peers[out.random_below(peers.len() as u64) as usize];
            self.send_loss_log(peer, false, out);
        }
        self.schedule_loss_gossip(cx, out);
    }

    /// Sends an open report to a peer that has connected. It may be new, or have lost its disk.
    pub(crate) fn share_possible_loss(&self, peer: NodeId, out: &mut Outbox<'_>) {
        if self.possible_loss().is_some() {
            self.send_loss_log(peer, false, out);
        }
    }

    pub(crate) fn receive_loss_log(
        &mut self,
        from: NodeId,
        log: &LossLog,
        is_reply: bool,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let mut merged = self.loss_record.log.clone();
        if merged.merge(log) {
            self.loss_record.update(|log| *log = merged);
            self.save_loss_log(cx);
            self.schedule_loss_gossip(cx, out);
        }
        // The reply tells the sender that this node has its reports. Answering replies would never
        // end.
        if !is_reply {
            self.send_loss_log(from, true, out);
        }
        if log.includes(&self.loss_record.log) && self.loss_record.informed.insert(from) {
            self.resume_waiting_resync(cx, out);
        }
    }

    fn publish_loss_log(&mut self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        self.save_loss_log(cx);
        for peer in self.loss_peers(cx) {
            self.send_loss_log(peer, false, out);
        }
        self.schedule_loss_gossip(cx, out);
    }

    fn schedule_loss_gossip(&self, cx: &Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        let has_work = self.possible_loss().is_some() || self.loss_record.is_unsaved;
        if has_work && cx.membership.state() != NodeState::Removed {
            out.set_timer(TimerId::LossLog, out.now + GOSSIP_INTERVAL);
        }
    }

    fn send_loss_log(&self, to: NodeId, is_reply: bool, out: &mut Outbox<'_>) {
        let log = Box::new(self.loss_record.log.clone());
        out.send(to, Message::LossLog { log, is_reply });
    }

    /// Returns the other members.
    fn loss_peers(&self, cx: &Context<'_, impl Disk>) -> Vec<NodeId> {
        let mut peers = cx.membership.members().to_vec();
        peers.retain(|&peer| peer != cx.id && !cx.membership.is_non_member(peer));
        peers
    }

    /// Returns whether the log is now on disk.
    fn save_loss_log(&mut self, cx: &mut Context<'_, impl Disk>) -> bool {
        let record = &mut self.loss_record;
        if cx.replica.is_in_memory() {
            record.is_unsaved = false;
        } else if record.is_unsaved {
            let disk = cx.replica.storage_mut().engine_mut().disk_mut();
            record.is_unsaved = replace_file(disk, FILE, record.log.encode().as_bytes()).is_err();
        }
        !record.is_unsaved
    }
}
