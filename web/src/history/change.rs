//! One step of the history, in figures and in words.

use std::ops::Range;
use std::sync::Arc;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{
    Cause, Flow, HistoryEntry, Member, Redistribution, UndoAction,
};

use super::actions::describe_all;
use crate::format::numbers::{count, ratio};
use crate::format::text::plural;
use crate::picture::Keys;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Placement {
    Ring,
    Modulo,
}

impl Placement {
    pub(super) const fn of(self, entry: &HistoryEntry) -> &Redistribution {
        match self {
            Self::Ring => &entry.held.ring,
            Self::Modulo => &entry.held.modulo,
        }
    }

    /// Writes the most keys of any node, as a multiple of its fair share.
    pub(super) fn peak(self, entry: &HistoryEntry) -> String {
        peak(&entry.members, &self.of(entry).after).map_or_else(|| "–".to_owned(), multiple)
    }
}

/// Returns the most `keys` of any member, as a multiple of its fair share.
fn peak(members: &[Member], keys: &[u64]) -> Option<f64> {
    let total = keys.iter().sum();
    let storing = members
        .iter()
        .zip(keys)
        .filter(|(member, _)| member.fair_held > 0.0 && total > 0);
    storing
        .map(|(member, &keys)| ratio(keys, total) / member.fair_held)
        .reduce(f64::max)
}

pub(super) fn multiple(factor: f64) -> String {
    format!("{factor:.2}×")
}

/// How far a change has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// It waits for a node that cannot be reached.
    Blocked,
    Running,
    /// Reads have switched to the new owners, and then a node became unreachable.
    BlockedAfterMoving,
    /// Reads have switched to the new owners. The old copies may still have to be deleted.
    Done,
}

/// The entry whose change has yet to move its keys, or is blocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Pending {
    pub id: u32,
    pub progress: Progress,
}

/// Two consecutive entries.
#[derive(Clone, Copy)]
pub(crate) struct Change<'a> {
    pub before: &'a Arc<HistoryEntry>,
    pub after: &'a Arc<HistoryEntry>,
}

impl<'a> Change<'a> {
    pub(super) fn all(entries: &'a [Arc<HistoryEntry>]) -> impl DoubleEndedIterator<Item = Self> {
        entries.windows(2).map(|pair| Self {
            before: &pair[0],
            after: &pair[1],
        })
    }

    pub(crate) fn last(entries: &'a [Arc<HistoryEntry>]) -> Option<Self> {
        Self::all(entries).next_back()
    }

    pub(crate) fn find(entries: &'a [Arc<HistoryEntry>], id: Option<u32>) -> Option<Self> {
        Self::all(entries).find(|change| Some(change.after.id) == id)
    }

    /// Returns the last change that is not a failure or a recovery.
    pub(crate) fn last_of_layout(entries: &'a [Arc<HistoryEntry>]) -> Option<Self> {
        Self::all(entries).rfind(|change| !change.after.is_fault())
    }

    pub(super) fn progress(self, pending: Option<Pending>) -> Progress {
        pending
            .filter(|it| it.id == self.after.id)
            .map_or(Progress::Done, |it| it.progress)
    }

    /// Returns whether keys have several copies before the change or after it.
    pub(crate) fn has_copies(self) -> bool {
        self.before.copies().max(self.after.copies()) > 1
    }

    /// Returns whether any node gives up a copy.
    pub(crate) fn drops_copies(self) -> bool {
        let held = &self.after.held.ring;
        held.moved() > 0 || held.growth() < 0
    }

    /// Returns the fullest node's multiple of its fair share, before and after. If the entry has measured
    /// the nodes' parts of the ring, those count instead of their keys.
    pub(crate) fn peaks(self) -> Option<(f64, f64)> {
        if let Some(peaks) = self.after.ring_peaks {
            return Some(peaks.into());
        }
        let held = &self.after.held.ring;
        peak(&self.before.members, &held.before).zip(peak(&self.after.members, &held.after))
    }

    /// Returns the most copies that the old layout can give a node, now that there are `total` keys.
    pub(crate) fn most_held_before(self, node: NodeId, total: u64) -> u64 {
        let added = total.saturating_sub(self.after.total());
        self.before
            .index_of(node)
            .map_or(0, |index| self.after.held.ring.before[index] + added)
    }

    /// Returns an upper bound on the keys that `node` holds after this change. `total` is the current
    /// number of keys, and any that were added since the change was counted may all be on this node.
    pub(crate) fn most_held_after(self, node: NodeId, total: u64) -> u64 {
        let added = total.saturating_sub(self.after.total());
        self.after
            .index_of(node)
            .map_or(0, |index| self.after.held.ring.after[index] + added)
    }

    /// Returns what a node holds afterwards, and what the change did to that.
    pub(crate) fn keys_of(self, node: NodeId) -> Keys {
        let (held, index) = (&self.after.held.ring, self.after.index_of(node));
        let before = self.before.index_of(node).map(|index| held.before[index]);
        let count = index.map_or(0, |index| held.after[index]);
        // Losses are known by primary, which is the holder only if there is one copy.
        let lost = self
            .after
            .lost
            .iter()
            .filter(|&&(primary, _)| primary == node && !self.has_copies());
        let lost: u64 = lost.map(|(_, keys)| keys).sum();
        Keys {
            count,
            primaries: index.map(|index| self.after.ring.after[index]),
            gained: count as i64 - (before.unwrap_or(0) + lost) as i64,
            has_come_or_gone: before.is_some() != index.is_some(),
        }
    }

    /// Returns whether a node became unreachable, or lost its disk.
    pub(super) fn is_failure(self) -> bool {
        let mut members = self.before.members.iter().zip(&self.after.members);
        self.after.is_fault()
            && members.any(|(old, new)| {
                new.is_unreachable && !old.is_unreachable || new.is_wiped && !old.is_wiped
            })
    }

    /// Describes the change as the subject of a sentence. A fault keeps its label.
    pub(super) fn subject(self) -> String {
        match &self.after.cause {
            Cause::Actions(actions) => describe_all(actions.iter()),
            Cause::VirtualNodes(_) => format!("Rebuilding the ring with {} per node", self.label()),
            _ => self.label(),
        }
    }

    /// Names the change in two or three words.
    pub(crate) fn label(self) -> String {
        match &self.after.cause {
            Cause::Actions(actions) => match &actions[..] {
                [action] => action_label(action),
                _ => format!("{} changes", actions.len()),
            },
            &Cause::VirtualNodes(each) => plural(each.into(), "virtual node", "virtual nodes"),
            &Cause::Copies(copies) => plural(copies.into(), "copy", "copies"),
            Cause::Fault(label) => label.clone(),
            _ => "Undo".to_owned(),
        }
    }

    /// Returns whether the change removed `member` while it was down.
    pub(super) fn is_dead(self, member: &Member) -> bool {
        self.after.held.dead.contains(&member.id)
    }

    /// Returns whether a flow is the former share of a dead node, and not data that it sent.
    pub(super) fn is_former_share(self, flow: &Flow) -> bool {
        (self.before.members[flow.from.clone()].iter()).all(|it| self.is_dead(it))
    }

    /// Counts the copies that take the place of those on dead nodes.
    pub(super) fn copies_from_dead(self) -> u64 {
        let flows = self.after.held.ring.flows.iter();
        flows
            .filter(|it| self.is_former_share(it))
            .map(|it| it.keys)
            .sum()
    }

    /// Returns whether the other replicas refill `member`, which has returned with an empty disk.
    pub(super) fn refills(self, member: &Member) -> bool {
        let mut supplied = self.after.held.supplied.iter();
        self.after.is_fault() && supplied.any(|&(_, to, _)| to == member.id)
    }

    /// Returns what the surviving replicas sent in place of dead nodes, or to refill wiped ones.
    pub(super) fn supplied(self) -> Vec<Flow> {
        let flows = self
            .after
            .held
            .supplied
            .iter()
            .filter_map(|&(from, to, keys)| {
                Some(Flow::between(
                    self.before.index_of(from)?,
                    self.after.index_of(to)?,
                    keys,
                ))
            });
        flows.collect()
    }

    /// Writes a flow as `node4 → node5: 780`.
    pub(super) fn describe(self, flow: &Flow) -> String {
        let from = names(&self.before.members, &flow.from);
        let to = names(&self.after.members, &flow.to);
        let keys = count(flow.keys);
        if self.is_former_share(flow) {
            format!("{from}’s share → {to}: {keys}")
        } else {
            format!("{from} → {to}: {keys}")
        }
    }
}

fn action_label(action: &UndoAction) -> String {
    let (verb, nodes, name) = match action {
        UndoAction::Add(nodes, name) => ("Add", *nodes, name.as_ref()),
        UndoAction::Remove(nodes, name) => ("Remove", *nodes, name.as_ref()),
        UndoAction::Replace(nodes, name) => ("Replace", *nodes, name.as_ref()),
        UndoAction::Reweight(name) => ("Reweight", 1, Some(name)),
        UndoAction::Rezone(name) => ("Rezone", 1, Some(name)),
        UndoAction::Open => return "Other nodes".to_owned(),
        _ => return "Settings".to_owned(),
    };
    name.map_or_else(
        || format!("{verb} {nodes} nodes"),
        |name| format!("{verb} {name}"),
    )
}

fn names(members: &[Member], indices: &Range<usize>) -> String {
    match &members[indices.clone()] {
        [first, .., last] => format!("{} … {}", first.name, last.name),
        only => only.iter().map(|member| member.name.as_str()).collect(),
    }
}
