//! Records an engine's layouts and faults as they occur. Recording never affects the cluster.

mod effects;
mod entry;
mod flows;
mod key_set;
mod members;
mod observed;

use std::sync::Arc;

use ringlab_core::internal::protocol::Placement;
use ringlab_core::ring::hash::token;
use ringlab_core::ring::{NodeId, Replication, Ring};

pub(crate) use self::effects::Before;
pub(crate) use self::flows::modulo_owners;
use self::flows::{Change, Counter, Moves};
use self::key_set::KeySet;
use super::Engine;
use super::contents::Contents;
use super::loss::only;
use super::protocol::{
    Cause, ClusterSpec, Condition, HISTORY_MAX, HistoryEntry, Member, NAMED_KEYS_MAX,
};
use super::rebuild::build_ring;

/// The latest layouts of an engine, oldest first. There is always at least one.
#[derive(Clone, Debug)]
pub(crate) struct History {
    entries: Vec<Arc<HistoryEntry>>,
    /// The spec of each entry. Keeping their rings would take far more memory.
    specs: Vec<Arc<ClusterSpec>>,
    /// For each entry, a snapshot of which keys existed when it was recorded or last recounted. It keeps a key
    /// that was put later from being shown as moved.
    key_sets: Vec<Arc<KeySet>>,
    /// The ring of the last entry.
    ring: Arc<Ring>,
    /// The engine's count of changes when it was last observed.
    changes_begun: u32,
    next_id: u32,
    /// The nodes that the last entry waits for, if it is a fault.
    recovering: Vec<NodeId>,
}

impl History {
    pub(crate) fn new(engine: &Engine) -> Self {
        let mut history = Self {
            entries: Vec::new(),
            specs: Vec::new(),
            key_sets: Vec::new(),
            ring: engine.rings.current().clone(),
            changes_begun: engine.last_change.number(),
            next_id: 0,
            recovering: Vec::new(),
        };
        history.push(Cause::Start, &Before::default(), engine);
        history
    }

    pub(crate) fn entries(&self) -> &[Arc<HistoryEntry>] {
        &self.entries
    }

    /// Returns the ring and its replication before an entry, and after it.
    pub(crate) fn layouts(&self, index: usize) -> [(Ring, Replication); 2] {
        [index.saturating_sub(1), index].map(|index| {
            (
                self.ring_at(index),
                self.specs[index].settings.replication(),
            )
        })
    }

    /// Records a change that the cluster has begun, or the end of a recovery. Otherwise takes O(1).
    pub(crate) fn observe(&mut self, engine: &Engine) {
        if !(self.recovering.iter()).all(|&node| effects::is_recovering(engine, node)) {
            self.update_fault(engine);
        }
        self.record_change(&Before::default(), engine);
    }

    pub(crate) fn record_change(&mut self, before: &Before, engine: &Engine) {
        let is_new = !Arc::ptr_eq(&self.ring, engine.rings.current());
        let Some(report) = engine.last_change.report().filter(|_| is_new) else {
            return;
        };
        let is_takeover = self.changes_begun == engine.last_change.number();
        self.changes_begun = engine.last_change.number();
        let blocked = self.last_change().filter(|_| is_takeover);
        let replaced = blocked.map(|index| self.entries[index].clone());
        let mut actions = match blocked.map(|index| self.retract(index)) {
            Some(Cause::Actions(actions)) => actions,
            _ => Vec::new(),
        };
        actions.push(report.action.clone());
        actions.dedup();
        let cause = self
            .setting_changed(engine)
            .unwrap_or(Cause::Actions(actions));
        let entry = self.push(cause, before, engine);
        entry.copies = Some(report.to_copy.keys);
        if let Some(replaced) = replaced {
            entry.lost.extend(&replaced.lost);
            entry
                .held
                .lost_names
                .extend_from_slice(&replaced.held.lost_names);
        }
    }

    /// Returns the entry of the last change of layout.
    pub(crate) fn latest_change(&self) -> Option<&Arc<HistoryEntry>> {
        Some(&self.entries[self.last_change()?])
    }

    /// Returns the keys that existed when the history entry at `index` was recorded or last recounted.
    pub(crate) fn keys_at(&self, index: usize) -> &KeySet {
        &self.key_sets[index]
    }

    /// Returns the keys that existed when the last layout change was recorded or last recounted, or `None` if
    /// the history contains no layout change.
    pub(crate) fn keys_of_latest_change(&self) -> Option<&KeySet> {
        Some(self.keys_at(self.last_change()?))
    }

    /// Recounts how many keys the last layout change moves, using the keys that exist now. O(points + keys).
    pub(crate) fn recount_change(&mut self, engine: &Engine) {
        let Some(index) = self.last_change() else {
            return;
        };
        let total = engine.contents.total().keys;
        let (previous, entry) = (&self.entries[index - 1], &self.entries[index]);
        let [(old_ring, old_replication), (new_ring, new_replication)] = self.layouts(index);
        let change = Change {
            rings: [&old_ring, &new_ring],
            replication: [old_replication, new_replication],
            members: [&previous.members, &entry.members],
            dead: &entry.held.dead,
        };
        let moves = count(change, &engine.contents);
        let mut recounted = HistoryEntry {
            id: entry.id,
            copies: entry.copies,
            lost: entry.lost.clone(),
            impact: entry.impact,
            quorum: entry.quorum,
            ..HistoryEntry::following(Some(previous), entry.cause.clone(), change, moves)
        };
        let held = &mut recounted.held;
        held.lost_names.clone_from(&entry.held.lost_names);
        if total <= NAMED_KEYS_MAX {
            held.names = names(engine);
            held.named = change.named(&held.names);
        }
        self.entries[index] = Arc::new(recounted);
        self.key_sets[index] = Arc::new(KeySet::of(&engine.contents));
    }

    /// Records a rebuild. An undo takes its change out of the history.
    pub(crate) fn record_rebuild(&mut self, is_undo: bool, engine: &Engine) {
        let has_layout = |spec: &ClusterSpec| {
            spec.nodes == engine.spec.nodes
                && spec.settings.virtual_nodes == engine.spec.settings.virtual_nodes
                && spec.settings.quorum_config() == engine.spec.settings.quorum_config()
        };
        if let Some(index) = self.last_change()
            && is_undo
            && has_layout(&self.specs[index - 1])
        {
            self.retract(index);
        }
        if !self.specs.last().is_some_and(|spec| has_layout(spec)) {
            let action = engine.undo.undoable().filter(|_| !is_undo);
            let cause = action.map_or(Cause::Undo, |action| Cause::Actions(vec![action.clone()]));
            self.push(
                self.setting_changed(engine).unwrap_or(cause),
                &Before::default(),
                engine,
            );
        }
        self.ring = engine.rings.current().clone();
        self.changes_begun = engine.last_change.number();
    }

    /// Records a fault or a recovery, if it changed which members can be reached or have their data.
    pub(crate) fn record_fault(&mut self, label: &str, before: &Before, engine: &Engine) {
        let state = |member: &Member| (member.is_unreachable, member.is_wiped);
        let (old, new) = (&self.last().members, self.members(engine));
        if old.iter().map(state).ne(new.iter().map(state)) {
            let members = old.iter().zip(&new);
            let returned = members.filter(|(old, new)| old.is_wiped && !new.is_wiped);
            let refills = effects::refills(&Vec::from_iter(returned.map(|it| it.0.id)), engine);
            let entry = self.push(Cause::Fault(label.to_owned()), before, engine);
            entry.held.supplied = refills;
            self.update_fault(engine);
        }
    }

    /// Measures the last entry's impact, which falls as the nodes that it brought back recover.
    fn update_fault(&mut self, engine: &Engine) {
        self.recovering.clear();
        if let Some(entry) = self.entries.last_mut().filter(|entry| entry.is_fault()) {
            let entry = Arc::make_mut(entry);
            entry.impact[1] = effects::impact(engine);
            for member in &mut entry.members {
                member.is_recovering = effects::is_recovering(engine, member.id);
                self.recovering
                    .extend(member.is_recovering.then_some(member.id));
            }
        }
    }

    fn members(&self, engine: &Engine) -> Vec<Member> {
        let previous = self.entries.last().map_or(&[][..], |entry| &entry.members);
        let copies = (engine.spec.settings.replication().n)
            .min(engine.rings.current().storage_nodes() as u32);
        let mut members = members::of(&engine.spec.nodes, copies, previous);
        for member in &mut members {
            member.is_unreachable = !engine.is_reachable(member.id);
            member.is_wiped = engine.condition(member.id) == Condition::Wiped;
        }
        members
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
    fn push(&mut self, cause: Cause, before: &Before, engine: &Engine) -> &mut HistoryEntry {
        let members = self.members(engine);
        let previous = self.entries.last().map(Arc::as_ref);
        let old_spec = self.specs.last().unwrap_or(&engine.spec);
        let old_members = previous.map_or(&members, |entry| &entry.members);
        let old_ids = old_members.iter().map(|member| member.id);
        let dead =
            Vec::from_iter(old_ids.filter(|&id| engine.is_dead(id) && !engine.is_in_spec(id)));
        let change = Change {
            rings: [&self.ring, engine.rings.current()],
            replication: [old_spec, &engine.spec].map(|spec| spec.settings.replication()),
            members: [old_members, &members],
            dead: &dead,
        };
        let total = engine.contents.total().keys;
        let moves = match (previous, &cause) {
            (Some(previous), Cause::Fault(_)) if has_same_keys(previous, engine) => {
                previous.unchanged()
            }
            _ => count(change, &engine.contents),
        };
        let old_contents = before.contents.as_ref().unwrap_or(&engine.contents);
        let settings = &engine.spec.settings;
        let placement = Placement {
            ring: engine.rings.current().clone(),
            sizes: settings.quorum_config(),
        };
        let quorum = placement.effective_quorum();
        let mut entry = HistoryEntry {
            id: self.next_id,
            lost: effects::lost(&self.ring, [old_contents, &engine.contents]),
            impact: [before.impact; 2],
            quorum: (quorum.replication.n, quorum.r, quorum.w),
            ..HistoryEntry::following(previous, cause, change, moves)
        };
        if total <= NAMED_KEYS_MAX {
            let held = &mut entry.held;
            held.names = names(engine);
            held.named = change.named(&held.names);
            held.lost_names = engine.lost_names();
            held.lost_names
                .retain(|key| old_contents.acknowledged_in(only(token(key))).keys > 0);
        }
        if self.entries.len() > HISTORY_MAX {
            self.entries.remove(0);
            self.specs.remove(0);
            self.key_sets.remove(0);
        }
        self.specs.push(engine.spec.clone());
        self.key_sets.push(Arc::new(KeySet::of(&engine.contents)));
        self.ring = engine.rings.current().clone();
        self.next_id += 1;
        Arc::make_mut(self.entries.push_mut(Arc::new(entry)))
    }

    /// Removes the last change and returns its cause. The faults since then move to the layout
    /// before it.
    fn retract(&mut self, index: usize) -> Cause {
        let removed = self.entries.split_off(index);
        let removed_keys = self.key_sets.split_off(index);
        for (fault, keys) in removed.iter().zip(removed_keys).skip(1) {
            let base = self.last();
            let mut members = base.members.clone();
            for member in &mut members {
                if let Some(index) = fault.index_of(member.id) {
                    member.is_unreachable = fault.members[index].is_unreachable;
                    member.is_wiped = fault.members[index].is_wiped;
                }
            }
            if members != base.members {
                let (mut entry, moves) = (HistoryEntry::clone(fault), base.unchanged());
                entry.members = members;
                [entry.ring, entry.modulo] = moves.primaries;
                [entry.held.ring, entry.held.modulo] = moves.copies;
                entry.ring_shares.clone_from(&base.ring_shares);
                entry.quorum = base.quorum;
                entry.virtual_nodes = base.virtual_nodes;
                entry.running_totals = base.running_totals;
                entry.held.running_totals = base.held.running_totals;
                self.entries.push(Arc::new(entry));
                self.key_sets.push(keys);
            }
        }
        self.specs.truncate(index);
        self.specs
            .resize(self.entries.len(), self.specs[index - 1].clone());
        self.ring = Arc::new(self.ring_at(index - 1));
        removed[0].cause.clone()
    }
}

/// Returns whether each node still has the number of primaries that `entry` gave it.
fn has_same_keys(entry: &HistoryEntry, engine: &Engine) -> bool {
    let mut counts = entry.members.iter().zip(&entry.ring.after);
    entry.members.len() == engine.spec.nodes.len()
        && counts.all(|(member, &keys)| engine.rings.primaries().load_of(member.id).keys == keys)
}

fn names(engine: &Engine) -> Vec<Vec<u8>> {
    let keys = engine.keys_by_stride(1);
    keys.map(|(key, _)| key.to_vec()).collect()
}

fn count(change: Change<'_>, contents: &Contents) -> Moves {
    let (mut counter, keyspace) = (Counter::new(change), contents.keyspace());
    for token in (0..keyspace.len()).map(|row| keyspace.token(row)) {
        counter.add(token, i64::from(!contents.is_lost(token)));
    }
    contents.for_each_write(&mut |token, added, shadowed| {
        counter.add(token, added.keys as i64 - shadowed.keys as i64)
    });
    counter.finish()
}
