//! Invariants that are checked as a test runs, from the nodes' events and stored data.
//!
//! These complement the campaign's checkers. Tests control which faults occur, so they can demand
//! more: for example, that no request fails and that every possible read quorum is up to date.

use std::collections::{BTreeMap, BTreeSet};

use ringlab::keyspace::Keyspace;
use ringlab::ring::NodeId;
use ringlab::store::model::pair::Key;
use ringlab::store::model::settings::{Settings, Strictness};
use ringlab::store::model::version::{Dot, Siblings};
use ringlab::store::node::held_ranges;
use ringlab::store::protocol::layout::{Layout, Placement, Stage, Step};
use ringlab::store::protocol::message::{
    Command, Event, Message, NodeState, Outcome, Record, RequestId,
};
use ringlab::store::storage::{Lsm, Storage};
use ringlab_sim::world::cluster::{Cluster, Node, NodeDisk};

use super::causality::Causality;

/// The default number of steps between scans of all keys. Progress in a membership change also
/// triggers a scan.
const SCAN_INTERVAL: u64 = 64;
/// One acknowledgement in this many is verified by simulating a crash of the disks.
const CRASH_CHECK_INTERVAL: u64 = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Check {
    /// No dot is assigned twice.
    DotsUnique,
    /// A write is durable on W nodes when it is acknowledged.
    AcknowledgedIsStored,
    /// Every read quorum of every layout in use covers every acknowledged write.
    QuorumsCoverWrites,
    /// A get that begins after an acknowledgement sees that write.
    RegularReads,
    /// Old owners delete data only after every node has retired or aborted the change.
    DeletedLast,
    /// A request uses one layout stage from start to finish.
    OneStagePerRequest,
    /// Without faults no request fails.
    NothingFails,
    /// Replicas end with exactly the writes that were not superseded.
    NoLostUpdate,
    /// Ownership changes only at an operator's request.
    ChangesAreRequested,
    /// Each node ends with exactly the data it owns, and its load counters match a recount.
    HeldIsOwned,
    /// An excluded node cannot complete a request that needs other nodes.
    LostNodeIsFenced,
}

pub(crate) struct Checks {
    pub(crate) violations: Vec<(Check, String)>,
    pub(crate) causality: Causality,
    settings: Settings,
    /// Whether the network drops messages, so that requests may fail and replicas may lag.
    lossy: bool,
    /// Requires every replica to be complete despite earlier message loss.
    pub(crate) repaired: bool,
    /// Allows unacknowledged writes to vanish, for example when their only replica gives up the
    /// range.
    pub(crate) allow_unacknowledged_loss: bool,
    /// Treats versions that last-writer-wins reports as dropped as superseded.
    pub(crate) allow_reported_drops: bool,
    /// Allows superseded versions to remain as siblings, as they do when contexts are truncated.
    pub(crate) allow_false_siblings: bool,
    /// Allows requests to be refused.
    pub(crate) allow_refusals: bool,
    /// The acknowledged writes of each key, including its preloaded value.
    acknowledged: BTreeMap<Key, BTreeSet<Dot>>,
    /// The dots of each write. With sloppy quorums a write can get more than one.
    dots: BTreeMap<RequestId, Vec<Dot>>,
    /// The writes acknowledged before each request began.
    must_see: BTreeMap<RequestId, BTreeSet<Dot>>,
    /// The stage that each coordinator's requests began in.
    stages: BTreeMap<(NodeId, RequestId), Stage>,
    /// The durable client writes on each node.
    disks: BTreeMap<(NodeId, Key), Siblings>,
    /// Nodes that are dead or declared lost, which the checks ignore.
    pub(crate) lost: BTreeSet<NodeId>,
    /// Nodes that a completed change has declared lost.
    pub(crate) excluded: BTreeSet<NodeId>,
    /// The smallest effective W among the layouts in use.
    w: u32,
    /// Requested changes that have neither begun nor been refused.
    pending_changes: u64,
    steps: u64,
    acknowledgements: u64,
    scan_due: bool,
    /// The number of steps between scans of all keys.
    pub(crate) scan_interval: u64,
}

impl Checks {
    pub(crate) fn new(keyspace: &Keyspace, settings: Settings, lossy: bool) -> Self {
        let mut causality = Causality::default();
        let mut acknowledged = BTreeMap::new();
        for row in 0..keyspace.len() {
            let key = Key::new(keyspace.key(row)).unwrap();
            causality.preload(key.clone());
            acknowledged.insert(key, BTreeSet::from([Dot::PRELOADED]));
        }
        Self {
            violations: Vec::new(),
            causality,
            settings,
            lossy,
            repaired: false,
            allow_unacknowledged_loss: false,
            allow_reported_drops: false,
            allow_false_siblings: false,
            allow_refusals: false,
            acknowledged,
            dots: BTreeMap::new(),
            must_see: BTreeMap::new(),
            stages: BTreeMap::new(),
            disks: BTreeMap::new(),
            lost: BTreeSet::new(),
            excluded: BTreeSet::new(),
            w: 0,
            pending_changes: 0,
            steps: 0,
            acknowledgements: 0,
            scan_due: false,
            scan_interval: SCAN_INTERVAL,
        }
    }

    pub(crate) fn on_request(&mut self, id: RequestId, client: usize, command: &Command) {
        self.causality.on_request(id, client, command);
        let known = self.acknowledged.get(command.key()).cloned();
        self.must_see.insert(id, known.unwrap_or_default());
    }

    /// Records that an operator has requested a change.
    pub(crate) fn on_change_requested(&mut self) {
        self.pending_changes += 1;
    }

    pub(crate) fn on_event(&mut self, node: NodeId, event: &Event, cluster: &Cluster) {
        match event {
            &Event::Named { request, dot } => {
                if let Err(detail) = self.causality.on_dot_assigned(request, dot) {
                    self.violate(Check::DotsUnique, detail);
                }
                self.dots.entry(request).or_default().push(dot);
            }
            Event::Dropped { request, versions } if self.allow_reported_drops => {
                // Versions hidden by a read are handled in `Causality::on_merged_read`.
                let last_dot = self.dots.get(request).and_then(|dots| dots.last());
                if let Some(&dot) = last_dot {
                    self.causality.on_dropped(*request, dot, versions);
                }
            }
            Event::ChangeBegan { version, .. } => match self.pending_changes.checked_sub(1) {
                Some(left) => self.pending_changes = left,
                None => {
                    let detail = format!("the change to version {version} was not requested");
                    self.violate(Check::ChangesAreRequested, detail);
                }
            },
            Event::ChangeRefused { .. } => {
                self.pending_changes = self.pending_changes.saturating_sub(1)
            }
            Event::StepTaken { .. } | Event::BatchConfirmed { .. } => self.scan_due = true,
            Event::TombstonesForgotten { .. } => self.on_purge(cluster),
            &Event::Released { version, .. } => {
                self.scan_due = true;
                self.deleted_last(node, version, cluster);
            }
            _ => {}
        }
    }

    /// Checks a reply as the coordinator sends it.
    pub(crate) fn on_reply_sent(&mut self, coordinator: NodeId, id: RequestId, outcome: &Outcome) {
        let key = self.causality.key_of(id).clone();
        let succeeded = matches!(outcome, Outcome::Stored(_) | Outcome::Values(_));
        if succeeded && self.excluded.contains(&coordinator) && self.w > 1 {
            let detail = format!("excluded node {coordinator:?} served {key:?}: {outcome:?}");
            self.violate(Check::LostNodeIsFenced, detail);
        }
        match outcome {
            Outcome::Stored(answer) => {
                let mut dots = self.dots[&id].iter().copied();
                let dot = dots.find(|&dot| answer.siblings.knows(dot)).unwrap();
                self.check_copies(&key, dot);
                self.acknowledged.entry(key).or_default().insert(dot);
            }
            // Reads may miss writes that fallbacks have not handed off yet.
            Outcome::Values(_) if self.is_sloppy() => {}
            Outcome::Values(answer) => {
                let siblings = &answer.siblings;
                let is_purged = siblings.is_empty() && self.causality.is_deleted(&key);
                for &dot in &self.must_see[&id].clone() {
                    let is_known = self.causality.has(&key, siblings, dot)
                        || self.allow_reported_drops && siblings.knows(dot);
                    if !is_purged && !is_known {
                        let detail = format!("{key:?}: a get does not see {dot:?}: {siblings:?}");
                        self.violate(Check::RegularReads, detail);
                    }
                }
            }
            Outcome::Refused(_) if self.allow_refusals => {}
            _ if self.lossy => {}
            failed => self.violate(Check::NothingFails, format!("{key:?}: {failed:?}")),
        }
    }

    /// Samples acknowledged writes, returning the key, the dot and how many disks must hold it.
    pub(crate) fn sample_acknowledgement(
        &mut self,
        id: RequestId,
        outcome: &Outcome,
    ) -> Option<(Key, Dot, usize)> {
        let Outcome::Stored(answer) = outcome else {
            return None;
        };
        self.acknowledgements += 1;
        if !self.acknowledgements.is_multiple_of(CRASH_CHECK_INTERVAL) {
            return None;
        }
        let mut dots = self.dots.get(&id)?.iter().copied();
        let dot = dots.find(|&dot| answer.siblings.knows(dot))?;
        let required = self.w as usize;
        Some((self.causality.key_of(id).clone(), dot, required))
    }

    fn is_sloppy(&self) -> bool {
        self.settings.strictness == Strictness::Sloppy
    }

    /// Checks that all messages of a request carry the same stage.
    pub(crate) fn on_message(&mut self, from: NodeId, message: &Message) {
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

    pub(crate) fn on_reply_received(&mut self, id: RequestId, outcome: &Outcome) {
        self.causality.on_reply(id, outcome);
        if self.allow_reported_drops
            && let Outcome::Values(answer) = outcome
        {
            self.causality.on_merged_read(id, &answer.siblings);
        }
    }

    /// Tracks a record that has become durable.
    pub(crate) fn on_durable(&mut self, node: NodeId, record: &Record, cluster: &Cluster) {
        let cells: Vec<_> = match record {
            // A hint counts as a copy.
            Record::Cell(key, siblings) | Record::Hint((key, _), siblings) => {
                vec![(key.clone(), siblings.clone())]
            }
            Record::HintGone(..) | Record::Forgotten(_) | Record::Step(_) => return,
            Record::Cells(cells) => cells.to_vec(),
            Record::Batch(batch) => batch.cells.clone(),
            Record::Released(_) => {
                let storage = cluster.node(node).unwrap().storage();
                self.disks.retain(|(owner, key), _| {
                    *owner != node || !storage.try_get(key).unwrap().is_empty()
                });
                return;
            }
        };
        for (key, siblings) in cells {
            let disk = self.disks.entry((node, key)).or_default();
            disk.join(&siblings);
        }
    }

    pub(crate) fn after_step(&mut self, cluster: &Cluster) {
        let layouts = self.remaining(cluster).filter_map(Node::layout);
        let sizes = layouts.map(|layout| layout.placement().effective_quorum());
        self.w = sizes.map(|sizes| sizes.w).min().unwrap_or(0);
        self.steps += 1;
        let should_scan = self.scan_due || self.steps.is_multiple_of(self.scan_interval);
        if should_scan && !self.is_sloppy() {
            self.scan_due = false;
            self.check_quorums(cluster);
        }
    }

    /// Checks the state of an idle cluster.
    pub(crate) fn check_final_state(&mut self, cluster: &Cluster) {
        if !self.is_sloppy() {
            self.check_quorums(cluster);
        }
        let layouts = self.remaining(cluster).filter_map(|node| node.layout());
        let stages: BTreeSet<Stage> = layouts.map(Layout::stage).collect();
        if stages.len() != 1 {
            let detail = format!("nodes end at {stages:?}");
            self.violate(Check::HeldIsOwned, detail);
            return;
        }
        let placement = self.placements(cluster).into_values().next().unwrap();
        for node in cluster.nodes() {
            if !self.lost.contains(&node.id()) || node.state() == NodeState::Removed {
                self.held_is_owned(node.id(), node, &placement);
            }
        }
        for key in self.causality.keys().cloned().collect::<Vec<_>>() {
            let replicas = placement.replicas(key.token());
            let cells = replicas
                .iter()
                .map(|owner| cluster.node(*owner).unwrap().cell(&key).unwrap());
            let mut cells: Vec<Siblings> = cells.collect();
            if (self.lossy || self.is_sloppy()) && !self.repaired {
                // Without repair, only the union of the replicas has to be complete.
                let mut joined = Siblings::default();
                cells.drain(..).for_each(|cell| joined.join(&cell));
                cells.push(joined);
            }
            if self.repaired && cells.iter().any(|cell| *cell != cells[0]) {
                self.violate(Check::NoLostUpdate, format!("{key:?}: replicas differ"));
            }
            self.no_lost_update(&key, &cells);
        }
    }

    fn no_lost_update(&mut self, key: &Key, cells: &[Siblings]) {
        for cell in cells {
            let expected = if self.allow_unacknowledged_loss {
                let known = self.acknowledged.get(key).cloned().unwrap_or_default();
                self.causality.expected_of(key, &known, cell)
            } else {
                self.causality.expected(key)
            };
            let stored: BTreeSet<Dot> = cell.versions().iter().map(|v| v.dot).collect();
            let is_correct = match self.allow_false_siblings {
                true => stored.is_superset(&expected),
                false => stored == expected,
            };
            if !is_correct {
                let detail = format!("{key:?}: {stored:?}, not {expected:?}");
                self.violate(Check::NoLostUpdate, detail);
            }
        }
    }

    fn check_copies(&mut self, key: &Key, dot: Dot) {
        let disks = self.disks.iter();
        let on_disk = disks.filter(|((_, stored), _)| stored == key);
        let copies = on_disk.filter(|(_, cell)| self.knows(key, cell, dot));
        let copies = copies.count() as u32;
        let required = self.w;
        if copies < required {
            let detail = format!("{key:?} {dot:?} is on {copies} disks, not {required}");
            self.violate(Check::AcknowledgedIsStored, detail);
        }
    }

    fn check_quorums(&mut self, cluster: &Cluster) {
        for (stage, placement) in self.placements(cluster) {
            if !placement.effective_quorum().intersect() {
                continue;
            }
            for (key, acknowledged) in &self.acknowledged {
                let replicas = placement.replicas(key.token());
                let r = (placement.sizes.r as usize).min(replicas.len());
                let reachable = replicas.iter().filter(|owner| !self.lost.contains(owner));
                let cells = reachable.map(|owner| cluster.node(*owner).unwrap().cell(key).unwrap());
                let cells: Vec<Siblings> = cells.collect();
                let is_deleted =
                    cells.iter().any(Siblings::is_empty) && self.causality.is_deleted(key);
                let is_purged = |cell: &Siblings| is_deleted && cell.is_empty();
                for dot in acknowledged {
                    // Some read quorum misses the write if R replicas lack it.
                    let lacks = |cell: &&Siblings| !self.knows(key, cell, *dot) && !is_purged(cell);
                    let lacking = cells.iter().filter(lacks).count();
                    if lacking >= r {
                        let detail = format!("{stage:?}: {lacking} of {replicas:?} lack {dot:?}");
                        self.violations.push((Check::QuorumsCoverWrites, detail));
                        return;
                    }
                }
            }
        }
    }

    /// Returns whether `cell` holds a write or its successor. Truncated contexts cannot tell, so
    /// the reference model decides for them.
    fn knows(&self, key: &Key, cell: &Siblings, dot: Dot) -> bool {
        if self.allow_false_siblings {
            self.causality.has(key, cell, dot)
        } else {
            cell.knows(dot)
        }
    }

    /// Stops tracking deleted keys that every node has purged.
    fn on_purge(&mut self, cluster: &Cluster) {
        let is_purged = |key: &&Key| {
            let has = |node: &Node| !node.cell(key).unwrap().is_empty();
            self.causality.is_deleted(key) && !cluster.nodes().any(has)
        };
        let purged: Vec<Key> = self
            .acknowledged
            .keys()
            .filter(is_purged)
            .cloned()
            .collect();
        for key in purged {
            self.acknowledged.remove(&key);
            self.causality.forget(&key);
        }
    }

    fn deleted_last(&mut self, node: NodeId, version: u64, cluster: &Cluster) {
        let at = |step| Stage { version, step };
        let is_over = |stage| stage >= at(Step::Retired) || stage == at(Step::Withdrawn);
        let stages = self.remaining(cluster).filter_map(|other| {
            let stage = other.layout()?.stage();
            Some((other.id(), stage)).filter(|_| !is_over(stage))
        });
        for (other, stage) in stages.collect::<Vec<_>>() {
            let detail = format!("{node:?} deletes while {other:?} is at {stage:?}");
            self.violate(Check::DeletedLast, detail);
        }
    }

    fn held_is_owned(&mut self, id: NodeId, node: &Node, placement: &Placement) {
        let storage = node.storage();
        let mut owned = held_ranges(&placement.ring, placement.sizes.replication);
        let owned = owned.remove(&id).unwrap_or_default();
        if *storage.held() != owned {
            let detail = format!("{id:?} holds {:?}, owns {owned:?}", storage.held());
            self.violate(Check::HeldIsOwned, detail);
        }
        let cells = storage.try_records().unwrap();
        if let Some((key, _)) = cells.iter().find(|(key, _)| !owned.contains(key.token())) {
            let detail = format!("{id:?} still has {key:?}");
            self.violate(Check::HeldIsOwned, detail);
        }
        let recounted = recount(storage);
        if storage.load() != recounted {
            let detail = format!("{id:?} counts {:?}, has {recounted:?}", storage.load());
            self.violate(Check::HeldIsOwned, detail);
        }
    }

    /// Returns the placements that nodes currently read from, by stage.
    fn placements(&self, cluster: &Cluster) -> BTreeMap<Stage, Placement> {
        let layouts = self.remaining(cluster).filter_map(Node::layout);
        layouts
            .map(|layout| (layout.stage(), layout.placement().clone()))
            .collect()
    }

    fn remaining<'a>(&'a self, cluster: &'a Cluster) -> impl Iterator<Item = &'a Node> {
        let remains =
            |node: &&Node| node.state() != NodeState::Removed && !self.lost.contains(&node.id());
        cluster.nodes().filter(remains)
    }

    pub(super) fn violate(&mut self, check: Check, detail: String) {
        self.violations.push((check, detail));
    }
}

/// Recomputes the load of a store key by key.
fn recount(storage: &Storage<Lsm<NodeDisk>>) -> ringlab::keyspace::Load {
    let mut load = ringlab::keyspace::Load::default();
    let written: BTreeSet<Key> = storage
        .try_records()
        .unwrap()
        .into_iter()
        .map(|(key, _)| key)
        .collect();
    let keyspace = storage.keyspace();
    let rows = keyspace.into_iter().flat_map(|keyspace| {
        let keys = (0..keyspace.len()).map(|row| (row, Key::new(keyspace.key(row)).unwrap()));
        keys.map(move |(row, key)| (key, keyspace.load_of(row)))
    });
    let held = rows.filter(|(key, _)| storage.held().contains(key.token()));
    let rows: BTreeMap<Key, ringlab::keyspace::Load> = held.collect();
    for key in written.iter().chain(rows.keys()).collect::<BTreeSet<_>>() {
        let cell = storage.try_get(key).unwrap();
        if cell.values().next().is_none() {
            continue;
        }
        load.keys += 1;
        load.requests += rows.get(key).map_or(0, |row| row.requests);
        load.bytes += key.bytes().len() as u64 + cell.bytes();
    }
    load
}
