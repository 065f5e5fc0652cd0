//! Invariants that are checked as a test runs: those of the fault campaign, and some stricter ones.
//!
//! Tests control which faults occur, so they can demand more than a campaign: for example, that no
//! request fails and that every possible read quorum is up to date.

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use ringlab_campaign::checker::Check as Invariant;
use ringlab_campaign::checker::{self, CheckContext, Clocks, Violations, ownership_violation};
use ringlab_campaign::oracle::{Flaw, KeyHistory, Oracle, Writes};
use ringlab_campaign::settings_bounds::SettingsBounds;
use ringlab_campaign::workload::Users;
use ringlab_core::internal::node::held_ranges;
use ringlab_core::internal::protocol::{Command, Message, NodeState, Placement, Stage};
use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::{Setting, Settings};
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::layout::{Layout, Step};
use ringlab_core::store::{Event, Outcome, RequestId};
use ringlab_sim::internal::world::cluster::{Cluster, Node, Observed};

/// The default number of steps between scans of all keys. Progress in a membership change also
/// triggers a scan.
const SCAN_INTERVAL: u64 = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Check {
    /// An invariant of the fault campaign.
    Campaign(Invariant),
    /// Every read quorum of every layout in use covers every acknowledged write.
    QuorumsCoverWrites,
    /// Old owners delete data only after every node has retired or aborted the change.
    DeletedLast,
    /// A request uses one layout stage from start to finish.
    OneStagePerRequest,
    /// Without faults no request fails.
    NothingFails,
    /// An excluded node cannot complete a request that needs other nodes.
    LostNodeIsFenced,
}

impl From<Invariant> for Check {
    fn from(invariant: Invariant) -> Self {
        Self::Campaign(invariant)
    }
}

pub(crate) struct Checks {
    pub(crate) violations: Vec<(Check, String)>,
    /// Requires every replica to be complete despite earlier message loss.
    pub(crate) repaired: bool,
    /// Allows unacknowledged writes to vanish, for example when their only replica gives up the
    /// range.
    pub(crate) allow_unacknowledged_loss: bool,
    /// Allows requests to be refused.
    pub(crate) allow_refusals: bool,
    /// Nodes that are dead or declared lost, which the checks ignore.
    pub(crate) lost: BTreeSet<NodeId>,
    /// Nodes that a completed change has declared lost.
    pub(crate) excluded: BTreeSet<NodeId>,
    /// The number of steps between scans of all keys.
    pub(crate) scan_interval: u64,
    checkers: Vec<Box<dyn checker::Invariant>>,
    oracle: Oracle,
    bounds: SettingsBounds,
    /// None: the checkers that need the campaign's users run only at the end of a campaign.
    users: Users,
    /// The writes that each client's context of each key covers.
    contexts: BTreeMap<(usize, Key), Writes>,
    /// The stage that each coordinator's requests began in.
    stages: BTreeMap<(NodeId, RequestId), Stage>,
    /// Whether the network drops messages, so that requests may fail and replicas may lag.
    lossy: bool,
    layout_changes: bool,
    /// The smallest effective W among the layouts in use.
    w: u32,
    steps: u64,
    scan_due: bool,
}

impl Checks {
    pub(crate) fn new(keyspace: &Keyspace, settings: Settings, lossy: bool) -> Self {
        let mut oracle = Oracle::default();
        for row in 0..keyspace.len() {
            oracle.record_preload(&Key::new(keyspace.key(row)).unwrap());
        }
        Self {
            violations: Vec::new(),
            repaired: false,
            allow_unacknowledged_loss: false,
            allow_refusals: false,
            lost: BTreeSet::new(),
            excluded: BTreeSet::new(),
            scan_interval: SCAN_INTERVAL,
            checkers: checker::invariants(Clocks::Inexact),
            oracle,
            bounds: SettingsBounds::new(&settings),
            users: Users::new(0, 0, 0),
            contexts: BTreeMap::new(),
            stages: BTreeMap::new(),
            lossy,
            layout_changes: false,
            w: 0,
            steps: 0,
            scan_due: false,
        }
    }

    /// Weakens the checks to what the store guarantees if nodes or requests may use these settings.
    pub(crate) fn allow_settings(&mut self, values: &[(Setting, u64)]) {
        self.bounds.add(values);
        self.layout_changes |= self.bounds.changes_quorum();
    }

    /// Checks an observation. `client_of` returns the client that made a request.
    pub(super) fn observe(
        &mut self,
        observation: &Observed,
        cluster: &Cluster,
        client_of: impl Fn(RequestId) -> usize,
    ) {
        match observation {
            Observed::Requested(_, id, request) => {
                let command = request.command();
                let (client, key) = (client_of(*id), command.key());
                let read = self.contexts.entry((client, key.clone())).or_default();
                // A put replaces no siblings that only its own read has found.
                if matches!(command, Command::Put { context, .. } if context.is_empty()) {
                    *read = Writes::default();
                }
                self.oracle.record_request(
                    *id,
                    (client, cluster.now()),
                    (key, command.kind()),
                    read,
                );
            }
            Observed::Received(id, outcome) => self.update_context(*id, outcome),
            Observed::Replied(node, id, outcome) => self.check_reply(*node, *id, outcome),
            Observed::Sent(from, _, message) => self.check_stage(*from, message.contents()),
            Observed::ChangeRequested(_) => self.layout_changes = true,
            Observed::Event(_, Event::StepTaken { .. } | Event::BatchConfirmed { .. }) => {
                self.scan_due = true;
            }
            Observed::Event(node, Event::Released { version, .. }) => {
                self.scan_due = true;
                self.deleted_last(*node, *version, cluster);
            }
            _ => {}
        }
        let is_drop = matches!(observation, Observed::Event(_, Event::Dropped { .. }));
        if (self.bounds.may_drop_writes() || !is_drop)
            && let Err(detail) = self.oracle.record(observation)
        {
            self.violate(Invariant::DotsAreUnique, detail);
        }
        let context = CheckContext {
            cluster,
            oracle: &self.oracle,
            users: &self.users,
            chosen: &self.bounds,
            lost_by: None,
            layout_changes: self.layout_changes,
            healed: None,
            is_equal: false,
        };
        let mut found = Violations::default();
        for checker in &mut self.checkers {
            checker.observe(observation, &context, &mut found);
        }
        for violation in found.violations() {
            // A leader that was declared lost may still commit a change that the others abort.
            if violation.check != Invariant::OneChangeAtATime || self.lost.is_empty() {
                self.violate(violation.check, violation.what.clone());
            }
        }
    }

    pub(super) fn key_of(&self, id: RequestId) -> &Key {
        &self.oracle.request(id).unwrap().key
    }

    pub(super) const fn write_quorum(&self) -> usize {
        self.w as usize
    }

    /// Returns whether `siblings` hold the write of request `id`, or one that supersedes it.
    pub(super) fn covers(&self, siblings: &Siblings, id: RequestId) -> bool {
        let history = self.oracle.history(self.key_of(id)).unwrap();
        let index = history
            .writes()
            .iter()
            .position(|write| write.request == Some(id));
        history
            .unseen(&index.into_iter().collect(), siblings)
            .is_empty()
    }

    pub(super) fn after_step(&mut self, cluster: &Cluster) {
        let layouts = self.remaining(cluster).filter_map(Node::layout);
        let sizes = layouts.map(|layout| layout.placement().effective_quorum());
        self.w = sizes.map(|sizes| sizes.w).min().unwrap_or(0);
        self.steps += 1;
        if std::mem::take(&mut self.scan_due) || self.steps.is_multiple_of(self.scan_interval) {
            self.check_quorums(cluster);
        }
    }

    /// Checks the state of an idle cluster.
    pub(super) fn check_final_state(&mut self, cluster: &Cluster) {
        self.check_quorums(cluster);
        let placements = self.placements(cluster);
        let [placement] = Vec::from_iter(placements.values())[..] else {
            let detail = format!("nodes end at {:?}", placements.keys());
            return self.violate(Invariant::ViewsAgree, detail);
        };
        let mut held = held_ranges(&placement.ring, placement.sizes.replication);
        for node in cluster.nodes() {
            let owned = held.remove(&node.id()).unwrap_or_default();
            if (!self.lost.contains(&node.id()) || node.state() == NodeState::Removed)
                && let Some(detail) = ownership_violation(node, &owned)
            {
                self.violate(Invariant::HeldIsOwned, detail);
            }
        }
        let keys = self.oracle.keys();
        let flaws = keys.filter_map(|(key, history)| {
            let replicas = placement.replicas(key.token());
            let record = |owner: &NodeId| cluster.node(*owner).unwrap().cell(key).unwrap();
            let flaw = self.final_flaw(history, replicas.iter().map(record).collect())?;
            Some((Invariant::NoLostUpdate.into(), format!("{key:?}: {flaw}")))
        });
        let flaws: Vec<_> = flaws.collect();
        self.violations.extend(flaws);
    }

    /// Describes what is wrong with the final `records` of a key's replicas, if anything.
    fn final_flaw(&self, history: &KeyHistory, mut records: Vec<Siblings>) -> Option<String> {
        if self.repaired && records.iter().any(|record| *record != records[0]) {
            return Some("replicas differ".to_owned());
        }
        if (self.lossy || self.bounds.is_sloppy()) && !self.repaired {
            // Without repair, only the union of the replicas has to be complete.
            let mut joined = Siblings::default();
            records.iter().for_each(|record| joined.join(record));
            records = vec![joined];
        }
        let all: Writes = (0..history.writes().len()).collect();
        let is_truncated = self.bounds.may_truncate(checker::PAIRS_MAX);
        records.iter().find_map(|record| {
            let mut flaws = history.flaws(record);
            flaws.retain(|flaw| !(is_truncated && matches!(flaw, Flaw::Replaced(_))));
            if !self.allow_unacknowledged_loss {
                flaws.extend(history.unseen(&all, record).into_iter().map(Flaw::Lost));
            }
            (!flaws.is_empty()).then(|| format!("{flaws:?} in {record:?}"))
        })
    }

    /// Mirrors what a session remembers of a reply.
    fn update_context(&mut self, id: RequestId, outcome: &Outcome) {
        let request = self.oracle.request(id).unwrap();
        let read = match outcome {
            // The client has not seen the siblings of its write.
            Outcome::Stored(answer) if answer.siblings.versions().len() > 1 => return,
            Outcome::Values(answer) | Outcome::Stored(answer) => {
                self.oracle.read(&request.key, &answer.siblings)
            }
            _ => return,
        };
        self.contexts
            .insert((request.user, request.key.clone()), read);
    }

    fn check_reply(&mut self, coordinator: NodeId, id: RequestId, outcome: &Outcome) {
        let check = match outcome {
            Outcome::Stored(_) | Outcome::Values(_) => (self.excluded.contains(&coordinator)
                && self.w > 1)
                .then_some(Check::LostNodeIsFenced),
            Outcome::Refused(_) if self.allow_refusals => None,
            _ => (!self.lossy).then_some(Check::NothingFails),
        };
        if let Some(check) = check {
            let key = self.key_of(id);
            self.violate(check, format!("{key:?} via {coordinator:?}: {outcome:?}"));
        }
    }

    /// Checks that all messages of a request carry the same stage.
    fn check_stage(&mut self, from: NodeId, message: &Message) {
        if let Message::Read { request, stage, .. }
        | Message::Write { request, stage, .. }
        | Message::Replicate { request, stage, .. } = message
        {
            let began = *self.stages.entry((from, *request)).or_insert(*stage);
            if began != *stage {
                let detail = format!("{request:?} on {from:?} moved from {began:?} to {stage:?}");
                self.violate(Check::OneStagePerRequest, detail);
            }
        }
    }

    fn check_quorums(&mut self, cluster: &Cluster) {
        // Reads may miss writes that fallbacks have not handed off yet.
        if self.bounds.is_sloppy() {
            return;
        }
        let mut placements = self.placements(cluster);
        placements.retain(|_, placement| placement.effective_quorum().intersect());
        let gap = placements.iter().find_map(|(stage, placement)| {
            self.oracle.keys().find_map(|(key, history)| {
                let replicas = placement.replicas(key.token());
                let r = (placement.sizes.r as usize).min(replicas.len());
                let reachable = replicas.iter().filter(|owner| !self.lost.contains(owner));
                let nodes = reachable.map(|id| cluster.node(*id).unwrap());
                // A damaged node is in no read quorum for the ranges that it deletes and fetches again.
                let serving = nodes.filter(|node| !node.needs_resync());
                let records = serving.map(|node| node.cell(key).unwrap());
                let lacks = |record| history.unseen(history.acknowledged(), &record);
                let mut lacking: Vec<usize> = records.flat_map(lacks).collect();
                lacking.sort_unstable();
                // Some read quorum misses a write if R replicas lack it.
                let missed = lacking.chunk_by(usize::eq).find(|same| same.len() >= r)?;
                let write = history.writes()[missed[0]].request;
                Some(format!(
                    "{stage:?}: {r} of {replicas:?} lack {write:?} of {key:?}"
                ))
            })
        });
        if let Some(detail) = gap {
            self.violate(Check::QuorumsCoverWrites, detail);
        }
    }

    fn deleted_last(&mut self, node: NodeId, version: u64, cluster: &Cluster) {
        let at = |step| Stage { version, step };
        let is_over = |stage| stage >= at(Step::Retired) || stage == at(Step::Withdrawn);
        let stages = self.remaining(cluster).filter_map(|other| {
            let stage = other.layout()?.stage();
            (!is_over(stage)).then_some((other.id(), stage))
        });
        for (other, stage) in stages.collect::<Vec<_>>() {
            let detail = format!("{node:?} deletes while {other:?} is at {stage:?}");
            self.violate(Check::DeletedLast, detail);
        }
    }

    /// Returns the placements that nodes currently read from, by stage.
    fn placements(&self, cluster: &Cluster) -> BTreeMap<Stage, Placement> {
        let layouts = self.remaining(cluster).filter_map(Node::layout);
        let entry = |layout: &Layout| (layout.stage(), layout.placement().clone());
        layouts.map(entry).collect()
    }

    fn remaining<'a>(&'a self, cluster: &'a Cluster) -> impl Iterator<Item = &'a Node> {
        let remains =
            |node: &&Node| node.state() != NodeState::Removed && !self.lost.contains(&node.id());
        cluster.nodes().filter(remains)
    }

    pub(super) fn violate(&mut self, check: impl Into<Check>, detail: String) {
        self.violations.push((check.into(), detail));
    }
}
