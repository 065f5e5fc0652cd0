//! Chooses the commands that start, cancel and rescue a change, and the nodes to submit them to.

use std::cmp::Reverse;
use std::sync::Arc;

use crate::ring::{NodeId, TokenRange};
use crate::store::api::{ApiError, ApiResult, Code, Remedy, STOP_BEFORE_FORCE};
use crate::store::protocol::AdminCommand;
use crate::store::protocol::layout::{ChangeError, Layout, Placement, Step};

use super::{ClusterState, NodeReport};

/// A command, and the node to submit it to.
#[derive(Clone, Debug)]
pub struct Submission {
    /// The node.
    pub node: NodeId,
    /// The command.
    pub command: AdminCommand,
}

impl ClusterState {
    /// Returns the node that decides on changes and settings, not counting `lost` nodes.
    ///
    /// # Errors
    ///
    /// Fails if all members are lost.
    pub fn decider(&self, lost: &[NodeId]) -> ApiResult<NodeId> {
        let lowest = self.members().into_keys().find(|id| !lost.contains(id));
        let leader = self.layout.lead().map(|lead| lead.leader);
        leader.or(lowest).ok_or_else(no_node)
    }

    /// Returns the nodes that a change declares lost: the `departing` node if it is down, and with
    /// `force` all that are.
    #[must_use]
    pub fn lost_nodes(&self, departing: Option<NodeId>, force: bool) -> Vec<NodeId> {
        let mut lost = self.down();
        lost.retain(|&id| force || departing == Some(id));
        lost
    }

    /// Returns the takeover that ends the current change without the `lost` nodes, which block it.
    /// Returns `None` if there is no such change.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::check_removable`], or if no running node knows the change.
    pub fn takeover(&self, lost: &[NodeId], force: bool) -> ApiResult<Option<Submission>> {
        if self.change().is_none() || lost.is_empty() {
            return Ok(None);
        }
        self.check_removable(lost, force)?;
        Ok(Some(Submission {
            node: self.successor()?,
            command: AdminCommand::TakeOver(lost.into()),
        }))
    }

    /// Returns the takeover that the current change needs because its leader has forgotten it or its
    /// own term, or because a participant was wiped. It would otherwise never end, nor let the wiped node refill.
    #[must_use]
    pub fn rescue(&self) -> Option<Submission> {
        let lead = self.layout.lead()?;
        let version = self.layout.stage().version;
        let has_forgotten = |node: &NodeReport| {
            let own = node.layout.as_ref().and_then(Layout::lead);
            let is_behind =
                node.unsynced_version < version || own.is_some_and(|own| own.rank() < lead.rank());
            node.is_serving() && is_behind
        };
        let wiped = self.all_running().filter_map(|(id, node)| {
            let is_wiped = node.layout.is_none() && !node.incomplete.is_empty();
            (is_wiped && self.layout.has(id)).then_some(id)
        });
        let wiped: Arc<[NodeId]> = wiped.collect();
        if wiped.is_empty() && !self.running(lead.leader).is_some_and(has_forgotten) {
            return None;
        }
        Some(Submission {
            node: self.successor().ok()?,
            command: AdminCommand::TakeOver(wiped),
        })
    }

    /// Returns the command that rolls the current change back, without the nodes that are down.
    ///
    /// # Errors
    ///
    /// Fails if there is no change, if it is committed, or if no running node knows it.
    pub fn cancellation(&self) -> ApiResult<Submission> {
        let change = self.change().ok_or(ChangeError::NothingUnderWay)?;
        let step = self.layout.stage().step;
        if step == Step::Released && self.is_rolled_back(change) {
            // Only the last acknowledgements are missing, perhaps of a joiner that has been stopped.
            let down = change
                .nodes
                .iter()
                .filter(|&&id| self.running(id).is_none());
            return Ok(Submission {
                node: self.successor()?,
                command: AdminCommand::Abort(down.copied().collect()),
            });
        }
        if step >= Step::Committed {
            let version = change.version;
            return Err(ChangeError::Committed { version }.into());
        }
        let leader = self.decider(&[])?;
        let down = self.down();
        // A takeover rolls back any change that is not committed.
        let (node, command) = if down.contains(&leader) {
            (self.successor()?, AdminCommand::TakeOver(down.into()))
        } else {
            (leader, AdminCommand::Abort(down.into()))
        };
        Ok(Submission { node, command })
    }

    /// Checks that no change is in progress.
    ///
    /// # Errors
    ///
    /// Names the change, or what blocks it.
    pub fn check_settled(&self) -> ApiResult<()> {
        let Some(version) = self.change().map(|change| change.version) else {
            return Ok(());
        };
        self.check_unblocked(&[])?;
        Err(ChangeError::UnderWay { version }.into())
    }

    /// Checks that a change which declares `lost` would not have to wait for a node.
    ///
    /// # Errors
    ///
    /// Names the node and the remedy.
    pub fn check_unblocked(&self, lost: &[NodeId]) -> ApiResult<()> {
        if let Some(id) = self.down().into_iter().find(|id| !lost.contains(id)) {
            let is_joining = self.layout.stage().step == Step::Announced
                && self.layout.last_settled().1.ring.node(id).is_none();
            if is_joining {
                return Err(Code::ChangeBlocked.error(format!(
                    "waiting for node {}, which is joining but is down; start it, or give up its \
                     join with `ringlab node cancel` (DELETE /v1/admin/change)",
                    id.0
                )));
            }
            return Err(ChangeError::Unheard(id).into());
        }
        match self.serving().find(|(_, report)| report.is_disk_full) {
            Some((NodeId(id), _)) => Err(Code::ChangeBlocked.error(format!(
                "waiting for node {id}, which is out of disk space or file descriptors; free some"
            ))),
            None => Ok(()),
        }
    }

    /// Checks that a change can do without the `lost` nodes.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::check_unblocked`]. Unless `force` is set, also fails if an acknowledged
    /// write may exist only on the lost nodes.
    pub fn check_removable(&self, lost: &[NodeId], force: bool) -> ApiResult<()> {
        self.check_unblocked(lost)?;
        if force {
            return Ok(());
        }
        self.check_redundant(self.layout.placement(), lost)
    }

    fn check_redundant(&self, placement: &Placement, lost: &[NodeId]) -> ApiResult<()> {
        let at_risk = self.at_risk(placement, lost);
        if at_risk.is_empty() {
            return Ok(());
        }
        let is_refilling = |id: &NodeId| {
            !lost.contains(id) && !self.missing(*id).intersection(&at_risk).is_empty()
        };
        let refilling = self.members().into_keys().find(is_refilling);
        let refilling = refilling.map_or_else(String::new, |NodeId(id)| {
            format!(", which node {id} is still refilling")
        });
        Err(Code::ChangeBlocked.error(format!(
            "the node is down and may hold the only copy of writes to {:.1}% of the ring{refilling}; \
             start or reconnect it, or repair its directory; to accept the loss, {STOP_BEFORE_FORCE}; \
             then use --force",
            TokenRange::share_of(at_risk.width()) * 100.0
        )))
    }

    /// Returns the node to take over the current change: the first that knows its latest term. At the
    /// last step, that may be a leader which the layout no longer lists.
    fn successor(&self) -> ApiResult<NodeId> {
        let version = self.layout.stage().version;
        let candidates = self.all_running().filter_map(|(id, node)| {
            let layout = node.layout.as_ref()?;
            if layout.stage().version != version {
                return None;
            }
            let lead = layout.lead()?;
            let is_member = self.layout.has(id);
            let is_last_leader = lead.leader == id && self.layout.change().is_none();
            let rank = (!is_member, Reverse(lead.term), id);
            (node.is_serving() && (is_member || is_last_leader)).then_some(rank)
        });
        candidates.min().map(|(.., id)| id).ok_or_else(no_node)
    }
}

/// Returns the error for a request that no running node can take.
#[must_use]
pub fn no_node() -> ApiError {
    Code::Unavailable
        .error("no node can take the request")
        .advise(Remedy::SeeStatus)
}
