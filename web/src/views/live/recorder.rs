//! Builds a history from the states that the page sees of a real cluster.

use std::rc::Rc;
use std::sync::Arc;

use ringlab_core::ring::hash::{Token, token};
use ringlab_core::ring::{NodeId, NodeSpec, Replication, Ring};
use ringlab_sim::internal::engine::protocol::{
    Cause, Condition, HISTORY_MAX, HistoryEntry, Impact, UndoAction,
};

use super::model::Cluster;
use super::sample::Keys;
use crate::format::text::list;
use crate::history::Entries;

/// How many tokens stand for the keys of a large store.
const TOKENS: u64 = 50_000;
/// 2^64 divided by the golden ratio. Its multiples are evenly spread.
const TOKEN_STEP: u64 = 0x9e37_79b9_7f4a_7c15;

#[derive(Default)]
pub(super) struct Recorder {
    pub entries: Entries,
    /// The ring and the replication of the last entry.
    layout: Option<(Ring, Replication)>,
    /// The affected keys at the last poll.
    impact: Impact,
}

impl Recorder {
    pub(super) fn observe(&mut self, cluster: &Cluster, ring: &Ring, keys: &Keys) {
        let mut impact = Impact::default();
        [
            impact.unreadable,
            impact.unwritable,
            impact.under_replicated,
        ] = cluster
            .affected
            .map(|share| (share * keys.total as f64).round() as u64);
        let before = std::mem::replace(&mut self.impact, impact);
        let mut entries = self.entries.to_vec();
        let mut entry = match self.cause(cluster, ring) {
            Some(cause) => {
                // The sample can be older than the setting.
                let mut replication = keys.replication;
                replication.n = cluster.replicas;
                let new = (ring, replication);
                let old = self.layout.as_ref().map_or(new, |old| (&old.0, old.1));
                let previous = entries.last().map(Arc::as_ref);
                let mut entry = HistoryEntry::observed_with_copies(
                    previous,
                    cause,
                    [old, new],
                    &tokens(keys),
                    keys.total,
                    &keys.keys,
                );
                entry.is_estimate = !keys.is_complete() || entry.is_fault();
                (entry.quorum, entry.impact[0]) = (cluster.quorum, before);
                self.layout = Some((ring.clone(), replication));
                entry
            }
            // A fault's impact is known only a moment after its node's state.
            None => match entries.pop_if(|last| last.is_fault() && last.impact[1] != impact) {
                Some(last) => Arc::unwrap_or_clone(last),
                None => return,
            },
        };
        entry.impact[1] = impact;
        for member in &mut entry.members {
            member.is_unreachable = is_in(cluster, member.id, Condition::Crashed);
            member.is_recovering = is_in(cluster, member.id, Condition::Blank);
        }
        entries.drain(..entries.len().saturating_sub(HISTORY_MAX));
        entries.push(Arc::new(entry));
        self.entries = Entries(Rc::new(entries));
    }

    fn cause(&self, cluster: &Cluster, ring: &Ring) -> Option<Cause> {
        let Some(((old, replication), last)) = self.layout.as_ref().zip(self.entries.last()) else {
            return Some(Cause::Start);
        };
        let faults = Vec::from_iter(last.members.iter().filter_map(|member| {
            let is_down = is_in(cluster, member.id, Condition::Crashed);
            (is_down != member.is_unreachable)
                .then(|| format!("{} {}", member.name, if is_down { "down" } else { "back" }))
        }));
        let actions = actions(old, ring);
        if !actions.is_empty() {
            Some(Cause::Actions(actions))
        } else if replication.n != cluster.replicas {
            Some(Cause::Copies(cluster.replicas))
        } else {
            (!faults.is_empty()).then(|| Cause::Fault(list(faults)))
        }
    }
}

fn is_in(cluster: &Cluster, id: NodeId, condition: Condition) -> bool {
    cluster
        .nodes
        .iter()
        .any(|node| node.id == id.0 && node.condition() == condition)
}

fn actions(old: &Ring, new: &Ring) -> Vec<UndoAction> {
    let namesake =
        |ring: &Ring, node: &NodeSpec| ring.nodes().find(|it| it.name == node.name).cloned();
    let changed = new.nodes().filter_map(|node| {
        let name = node.name.clone();
        match namesake(old, node) {
            None => Some(UndoAction::Add(1, Some(name))),
            Some(was) if was.id != node.id => Some(UndoAction::Replace(1, Some(name))),
            Some(was) if was.weight != node.weight => Some(UndoAction::Reweight(name)),
            Some(was) => (was.zone != node.zone).then_some(UndoAction::Rezone(name)),
        }
    });
    let left = old.nodes().filter(|node| namesake(new, node).is_none());
    changed
        .chain(left.map(|node| UndoAction::Remove(1, Some(node.name.clone()))))
        .collect()
}

fn tokens(keys: &Keys) -> Vec<Token> {
    if keys.is_complete() {
        return keys.keys.iter().map(|key| token(key)).collect();
    }
    // The low bits are scrambled, because they decide the remainders of `hash mod n`.
    let spread =
        |index: u64| Token(index.wrapping_mul(TOKEN_STEP) ^ token(&index.to_le_bytes()).0 >> 32);
    (0..TOKENS).map(spread).collect()
}
