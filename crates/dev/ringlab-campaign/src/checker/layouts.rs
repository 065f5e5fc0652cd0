//! Checks that layouts only advance and finally agree (M1), and that changes run one at a time and
//! are either committed or aborted (M4).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ringlab_core::internal::protocol::{MembershipMessage, Message, NodeState, Stage};
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::store::protocol::layout::{Change, Layout, Step};

use super::{Check, CheckContext, Exception, Invariant, Violations};
use ringlab_sim::internal::world::cluster::{Node, Observed};

#[derive(Default)]
pub(super) struct Layouts {
    /// Each node's latest stage and the leader it followed.
    stages: BTreeMap<NodeId, (Stage, Option<NodeId>)>,
    /// The entries of `stages` for removed nodes whose ids now belong to new, empty nodes. Such a node
    /// cannot tell a finished change from a current one until a peer has sent it the outcome.
    predecessors: BTreeMap<NodeId, (Stage, Option<NodeId>)>,
    active: Option<ActiveChange>,
    begun: BTreeSet<u64>,
    /// The nodes that have been wiped or restored, and have not caught up since.
    lagging: BTreeSet<NodeId>,
    /// The nodes that have taken a step towards each version, and have kept their disks since.
    holders: BTreeMap<u64, BTreeSet<NodeId>>,
    /// The versions that wipes and restores have erased from every node that had reached them.
    erased: BTreeSet<u64>,
    /// Each node's commit or abort decision, by version and planner. Two changes to the same
    /// version always have different planners.
    decided: BTreeMap<(u64, NodeId), BTreeMap<NodeId, Step>>,
}

/// A change that began and has not ended.
struct ActiveChange {
    version: u64,
    leader: NodeId,
    /// Whether the leader has announced the change.
    is_announced: bool,
    was_leader_wiped: bool,
    /// Nodes declared lost during the change, which ends without them.
    lost: BTreeSet<NodeId>,
}

impl Layouts {
    fn check_start(
        &mut self,
        leader: NodeId,
        version: u64,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        // Disregard a change that no other member knows if its leader is down or lost it from disk.
        // Nodes that it was to add are not polled, and learn later that they were never added.
        let knows = |node: &Node, before: &ActiveChange| {
            let change = node.layout().and_then(Layout::change);
            let is_same = |change: &Arc<Change>| {
                (change.version, change.leader) == (before.version, before.leader)
                    && change.before.ring.node(node.id()).is_some()
            };
            let is_live_peer = node.id() != leader && context.cluster.is_up(node.id());
            is_live_peer && change.is_some_and(is_same)
        };
        let is_forgotten = |before: &mut ActiveChange| {
            let mut nodes = context.cluster.nodes();
            let may_be_lost = context.lost_by.is_some()
                || before.was_leader_wiped
                || !context.cluster.is_up(before.leader);
            may_be_lost && !nodes.any(|node| knows(node, before))
        };
        if let Some(change) = self.active.take_if(is_forgotten) {
            self.begun.remove(&change.version);
        }
        // A leader that removes itself may learn late, or never, that the change has ended.
        let leader_was_removed = |change: &ActiveChange| {
            let layout = context.cluster.node(leader).and_then(Node::layout);
            layout.is_none_or(|layout| layout.reads().node(change.leader).is_none())
        };
        // A change is effectively over once every node uses the resulting layout (the old one after
        // an abort), even if the leader's final message is still in flight.
        let mut is_over = |change: &ActiveChange| {
            let is_in_change = |layout: &Layout| {
                let Stage { version, step } = layout.stage();
                version == change.version && matches!(step, Step::Announced | Step::Committed)
            };
            // A node whose disk lost the outcome is back in the change until a peer corrects it.
            let tolerated = usize::from(context.lost_by.is_some());
            let nodes = context.cluster.nodes();
            let behind = nodes.filter(|node| node.layout().is_some_and(is_in_change));
            let behind =
                Vec::from_iter(behind.map(Node::id).filter(|id| !change.lost.contains(id)));
            let unexcused = behind.iter().filter(|id| !self.lagging.contains(id));
            let is_over = unexcused.count() <= tolerated;
            if is_over && !behind.is_empty() {
                violations.excuse(Exception::LaggingNode);
            }
            is_over
        };
        let is_active = |change: &&ActiveChange| !leader_was_removed(change) && !is_over(change);
        if let Some(before) = self.active.as_ref().filter(is_active) {
            let before = before.version;
            let message =
                format!("the change to layout {version} started during the change to {before}");
            violations.report(Check::OneChangeAtATime, context.now(), message);
        }
        // A version is free again if restores have erased it from every node.
        let has_reached = |layout: &Layout| layout.stage().version >= version;
        let mut peers = context.cluster.nodes().filter(|node| node.id() != leader);
        if self.erased.contains(&version)
            && !peers.any(|node| node.layout().is_some_and(has_reached))
        {
            violations.excuse(Exception::ReusedVersion);
            self.begun.retain(|&begun| begun < version);
            self.decided.retain(|&(decided, _), _| decided < version);
        }
        self.erased.remove(&version);
        if !self.begun.insert(version) {
            let message = format!("two changes target layout {version}");
            violations.report(Check::OneChangeAtATime, context.now(), message);
        }
        self.active = Some(ActiveChange {
            version,
            leader,
            is_announced: false,
            was_leader_wiped: false,
            lost: BTreeSet::new(),
        });
    }

    /// Checks that a node's stage never regresses. The exception is an uncommitted change with a
    /// lost leader, which may be abandoned for another change to the same version.
    fn check_stage(
        &mut self,
        node: NodeId,
        layout: &Layout,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let (stage, leader) = (layout.stage(), layout.lead().map(|lead| lead.leader));
        let is_lost = |leader| {
            let change = layout.change();
            change.is_some_and(|change| change.lost.contains(&leader))
        };
        let Some((before, led_by)) = self.stages.insert(node, (stage, leader)) else {
            let predecessor = self.predecessors.get(&node);
            if predecessor.is_some_and(|(passed, _)| *passed > stage) {
                violations.excuse(Exception::ReusedId);
            }
            return;
        };
        let is_abandoned = before.version == stage.version
            && before.step <= Step::Withdrawn
            && led_by.is_some_and(is_lost);
        if before > stage && !is_abandoned {
            let message = format!("{node:?} regressed from {before:?} to {stage:?}");
            violations.report(Check::ViewsAgree, context.now(), message);
        }
    }

    /// Checks that no change is committed on one node and aborted on another.
    fn check_decision(
        &mut self,
        node: NodeId,
        layout: &Layout,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        let Stage { version, step } = layout.stage();
        if let Some(change) = layout.change()
            && matches!(step, Step::Withdrawn | Step::Committed)
        {
            let nodes = self.decided.entry((version, change.leader)).or_default();
            nodes.insert(node, step);
            if nodes.values().any(|other| *other != step) {
                let message = format!("layout {version} was both committed and aborted: {nodes:?}");
                violations.report(Check::OneChangeAtATime, context.now(), message);
            }
        }
    }
}

impl Invariant for Layouts {
    fn observe(
        &mut self,
        observation: &Observed,
        context: &CheckContext<'_>,
        violations: &mut Violations,
    ) {
        match observation {
            Observed::Event(leader, Event::ChangeBegan { version, .. }) => {
                self.check_start(*leader, *version, context, violations);
            }
            Observed::Event(id, Event::State(NodeState::Joining))
                if context.cluster.node(*id).and_then(Node::layout).is_none() =>
            {
                self.predecessors.extend(self.stages.remove_entry(id));
            }
            Observed::LayoutReceived(id, version) => {
                if let Some(&(stage, leader)) = self.predecessors.get(id)
                    && stage.version <= *version
                {
                    self.stages.insert(*id, (stage, leader));
                }
            }
            // After a crash, a node may repeat steps that were not synced.
            Observed::Crashed(node) => {
                self.stages.remove(node);
                self.predecessors.remove(node);
                for nodes in self.decided.values_mut() {
                    nodes.remove(node);
                }
                let is_forgotten =
                    |change: &mut ActiveChange| change.leader == *node && !change.is_announced;
                if let Some(change) = self.active.take_if(is_forgotten) {
                    self.begun.remove(&change.version);
                }
            }
            // A change ceases to exist if its leader is wiped before any other node has stored it.
            Observed::Wiped(node) => {
                self.lagging.insert(*node);
                for (&version, holders) in &mut self.holders {
                    if holders.remove(node) && holders.is_empty() {
                        self.erased.insert(version);
                    }
                }
                let knows = |other: &Node| {
                    let change = other.layout().and_then(Layout::change);
                    other.id() != *node && change.is_some_and(|change| change.leader == *node)
                };
                let is_forgotten = |change: &mut ActiveChange| {
                    change.was_leader_wiped |= change.leader == *node;
                    change.leader == *node && !context.cluster.nodes().any(knows)
                };
                if let Some(change) = self.active.take_if(is_forgotten) {
                    self.begun.remove(&change.version);
                }
            }
            Observed::Sent(_, _, message) => {
                if let Message::Membership(MembershipMessage::Announce(_)) = message.contents()
                    && let Some(change) = &mut self.active
                {
                    change.is_announced = true;
                }
            }
            Observed::Event(_, Event::ChangeEnded { version }) => {
                self.active.take_if(|change| change.version <= *version);
            }
            Observed::Event(id, Event::StepTaken { .. }) => {
                let layout = context.cluster.node(*id).and_then(|node| node.layout());
                if let Some(layout) = layout {
                    if let (Some(change), Some(lead)) = (&mut self.active, layout.lead())
                        && change.version == layout.stage().version
                    {
                        change.lost.extend(lead.lost.iter().copied());
                    }
                    let stage = layout.stage();
                    self.holders.entry(stage.version).or_default().insert(*id);
                    if context.layouts().all(|other| other.stage() <= stage)
                        && stage.step == Step::Released
                    {
                        self.lagging.remove(id);
                    }
                    self.check_stage(*id, layout, context, violations);
                    self.check_decision(*id, layout, context, violations);
                }
            }
            _ => {}
        }
    }

    fn finish(&mut self, context: &CheckContext<'_>, violations: &mut Violations) {
        let is_over = |layout: &Layout| layout.change().is_none();
        let open = self.active.as_ref();
        if let Some(ActiveChange { version, .. }) = open.filter(|_| !context.layouts().all(is_over))
        {
            let message = format!("the change to {version} never ended");
            violations.report(Check::OneChangeAtATime, context.now(), message);
        }
        let stages: BTreeSet<Stage> = context.layouts().map(Layout::stage).collect();
        if stages.len() != 1 {
            let message = format!("nodes ended at different stages: {stages:?}");
            violations.report(Check::ViewsAgree, context.now(), message);
        }
        for node in context.cluster.nodes() {
            let removed = node.state() == NodeState::Removed;
            let owns = |layout: &Layout| layout.reads().node(node.id()).is_some();
            if removed && context.layouts().any(owns) {
                let message = format!("{:?} was removed and is on a ring", node.id());
                violations.report(Check::ViewsAgree, context.now(), message);
            }
        }
    }
}
