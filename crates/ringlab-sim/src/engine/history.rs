//! Records an engine's layouts and faults as they occur. Recording never affects the cluster.

mod flows;

use std::sync::Arc;

use ringlab_core::ring::Ring;

pub(crate) use self::flows::modulo_owners;
use super::Engine;
use super::protocol::{Cause, ClusterSpec, HISTORY_MAX, HistoryEntry, Member, Redistribution};
use super::rebuild::build_ring;
use super::report::balance;

/// The latest layouts of an engine, oldest first. There is always at least one.
#[derive(Clone, Debug)]
pub(crate) struct History {
    entries: Vec<Arc<HistoryEntry>>,
    /// The spec of each entry. Keeping their rings would take far more memory.
    specs: Vec<Arc<ClusterSpec>>,
    /// The ring of the last entry.
    ring: Arc<Ring>,
    /// The engine's count of changes when it was last observed.
    changes_begun: u32,
    next_id: u32,
}

impl History {
    pub(crate) fn new(engine: &Engine) -> Self {
        let mut history = Self {
            entries: Vec::new(),
            specs: Vec::new(),
            ring: engine.ring.clone(),
            changes_begun: engine.changes_begun,
            next_id: 0,
        };
        history.push(Cause::Start, None, engine);
        history
    }

    pub(crate) fn entries(&self) -> &[Arc<HistoryEntry>] {
        &self.entries
    }

    /// Returns the ring before an entry, the ring after it, and its spec.
    pub(crate) fn layouts(&self, index: usize) -> (Ring, Ring, &ClusterSpec) {
        let before = self.ring_at(index.saturating_sub(1));
        (before, self.ring_at(index), &self.specs[index])
    }

    /// Records a change that the cluster has begun, if there is a new one. Otherwise takes O(1).
    pub(crate) fn observe(&mut self, engine: &Engine) {
        let is_new = !Arc::ptr_eq(&self.ring, &engine.ring);
        let Some(report) = engine.change.as_ref().filter(|_| is_new) else {
            return;
        };
        let is_takeover = self.changes_begun == engine.changes_begun;
        self.changes_begun = engine.changes_begun;
        let blocked = self.last_change().filter(|_| is_takeover);
        let mut actions = match blocked.map(|index| self.retract(index)) {
            Some(Cause::Actions(actions)) => actions,
            _ => Vec::new(),
        };
        actions.push(report.deed.clone());
        actions.dedup();
        let cause = self
            .setting_changed(engine)
            .unwrap_or(Cause::Actions(actions));
        self.push(cause, Some(report.to_copy.keys), engine);
    }

    /// Records a rebuild. An undo takes its change out of the history, and consecutive numbers of
    /// virtual nodes, such as the stops of a slider, make one entry.
    pub(crate) fn record_rebuild(&mut self, is_undo: bool, engine: &Engine) {
        let has_layout = |spec: &ClusterSpec| {
            spec.nodes == engine.spec.nodes
                && spec.settings.virtual_nodes == engine.spec.settings.virtual_nodes
                && spec.settings.quorum_config() == engine.spec.settings.quorum_config()
        };
        if let Some(index) = self.last_change() {
            let is_sliding = matches!(self.last().cause, Cause::VirtualNodes(_))
                && matches!(self.setting_changed(engine), Some(Cause::VirtualNodes(_)));
            if is_sliding || is_undo && has_layout(&self.specs[index - 1]) {
                self.retract(index);
            }
        }
        if !self.specs.last().is_some_and(|spec| has_layout(spec)) {
            let action = engine.undo.undoable().filter(|_| !is_undo);
            let cause = action.map_or(Cause::Undo, |action| Cause::Actions(vec![action.clone()]));
            self.push(self.setting_changed(engine).unwrap_or(cause), None, engine);
        }
        self.ring = engine.ring.clone();
        self.changes_begun = engine.changes_begun;
    }

    /// Records a fault or a recovery, if it changed which members can be reached.
    pub(crate) fn record_fault(&mut self, label: &str, engine: &Engine) {
        self.observe(engine);
        if self.last().members != members(engine) {
            self.push(Cause::Fault(label.to_owned()), None, engine);
        }
    }

    fn last(&self) -> &HistoryEntry {
        self.entries
            .last()
            .expect("the first entry is never retracted")
    }

    /// Returns the index of the last entry that has another layout than the one before it.
    fn last_change(&self) -> Option<usize> {
        (1..self.entries.len()).rfind(|&index| !self.entries[index].is_fault())
    }

    fn ring_at(&self, index: usize) -> Ring {
        build_ring(&self.specs[index]).expect("the engine has built this ring before")
    }

    /// Names the setting in which the engine differs from the last entry, if its nodes do not.
    fn setting_changed(&self, engine: &Engine) -> Option<Cause> {
        let old = &self
            .specs
            .last()
            .filter(|it| it.nodes == engine.spec.nodes)?
            .settings;
        let new = &engine.spec.settings;
        if old.virtual_nodes != new.virtual_nodes {
            return Some(Cause::VirtualNodes(new.virtual_nodes));
        }
        (old.replication().n != new.replication().n).then(|| Cause::Copies(new.replication().n))
    }

    /// Takes O(points + keys).
    fn push(&mut self, cause: Cause, copies: Option<u64>, engine: &Engine) {
        let members = members(engine);
        let previous = self.entries.last();
        let change = flows::Change {
            rings: [&self.ring, &engine.ring],
            members: [previous.map_or(&members, |entry| &entry.members), &members],
            contents: &engine.contents,
        };
        let entry = HistoryEntry {
            id: self.next_id,
            cause,
            ring: change.on_ring(&engine.primaries),
            modulo: change.by_modulo(previous.map(|entry| &entry.modulo)),
            ideal: balance(&self.ring, &engine.ring, engine.contents.total()).keys,
            copies,
            members,
        };
        if self.entries.len() > HISTORY_MAX {
            self.entries.remove(0);
            self.specs.remove(0);
        }
        self.entries.push(Arc::new(entry));
        self.specs.push(engine.spec.clone());
        self.ring = engine.ring.clone();
        self.next_id += 1;
    }

    /// Removes the last change and returns its cause. The faults since then move to the layout
    /// before it.
    fn retract(&mut self, index: usize) -> Cause {
        let removed = self.entries.split_off(index);
        for fault in &removed[1..] {
            let base = self.last();
            let mut members = base.members.clone();
            for member in &mut members {
                if let Some(index) = fault.index_of(member.id) {
                    member.is_unreachable = fault.members[index].is_unreachable;
                }
            }
            if members != base.members {
                self.entries.push(Arc::new(HistoryEntry {
                    members,
                    ring: unchanged(&base.ring),
                    modulo: unchanged(&base.modulo),
                    ..HistoryEntry::clone(fault)
                }));
            }
        }
        self.specs.truncate(index);
        self.specs
            .resize(self.entries.len(), self.specs[index - 1].clone());
        self.ring = Arc::new(self.ring_at(index - 1));
        removed[0].cause.clone()
    }
}

/// Returns the redistribution that leaves every key where `previous` put it.
fn unchanged(previous: &Redistribution) -> Redistribution {
    Redistribution {
        before: previous.after.clone(),
        after: previous.after.clone(),
        flows: Vec::new(),
    }
}

fn members(engine: &Engine) -> Vec<Member> {
    let nodes = &engine.spec.nodes;
    let total_weight: f64 = nodes
        .iter()
        .map(|it| f64::from(it.weight.thousandths()))
        .sum();
    let members = nodes.iter().map(|node| Member {
        id: node.id,
        name: node.name.clone(),
        fair: f64::from(node.weight.thousandths()) / total_weight,
        is_unreachable: !engine.is_reachable(node.id),
    });
    let mut members: Vec<_> = members.collect();
    ringlab_core::sorted::sort_by_key(&mut members, |member| member.id);
    members
}
