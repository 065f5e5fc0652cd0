//! One step of the history, in figures and in words.

use std::ops::Range;
use std::sync::Arc;

use ringlab_core::ring::NodeId;
use ringlab_sim::engine::protocol::{
    Cause, Flow, HistoryEntry, Member, Redistribution, UndoAction,
};

use crate::picture::Keys;
use crate::ui::numbers::{count, ratio};
use crate::ui::text::plural;
use crate::views::cluster::summary::change::describe_all;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Placement {
    Ring,
    Modulo,
}

impl Placement {
    pub(super) const fn of(self, entry: &HistoryEntry) -> &Redistribution {
        match self {
            Self::Ring => &entry.ring,
            Self::Modulo => &entry.modulo,
        }
    }

    /// Writes the most keys of any node, as a multiple of its fair share.
    pub(super) fn peak(self, entry: &HistoryEntry) -> String {
        peak(&entry.members, &self.of(entry).after).map_or_else(|| "–".to_owned(), multiple)
    }
}

/// Returns the most `keys` of any member, as a multiple of its fair share.
pub(super) fn peak(members: &[Member], keys: &[u64]) -> Option<f64> {
    let total = keys.iter().sum();
    let storing = members
        .iter()
        .zip(keys)
        .filter(|(member, _)| member.fair > 0.0 && total > 0);
    storing
        .map(|(member, &keys)| ratio(keys, total) / member.fair)
        .reduce(f64::max)
}

pub(super) fn multiple(factor: f64) -> String {
    format!("{factor:.2}×")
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

    /// Returns a node's keys afterwards, and what the change did to them.
    pub(crate) fn keys_of(self, node: NodeId) -> Keys {
        let ring = &self.after.ring;
        let before = self.before.index_of(node).map(|index| ring.before[index]);
        let after = self.after.index_of(node).map(|index| ring.after[index]);
        let lost = self
            .after
            .lost
            .iter()
            .filter(|it| it.0 == node)
            .map(|it| it.1)
            .sum::<u64>();
        let other_copies = self.after.other_copies.iter().find(|it| it.0 == node);
        Keys {
            other_copies: other_copies.map_or((0, 0), |&(_, before, after)| {
                (after, after as i64 - before as i64)
            }),
            count: after.unwrap_or(0),
            gained: after.unwrap_or(0) as i64 - (before.unwrap_or(0) + lost) as i64,
            has_come_or_gone: before.is_some() != after.is_some(),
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

    /// Writes a flow as `node4 → node5: 780`.
    pub(super) fn describe(self, flow: &Flow) -> String {
        let from = names(&self.before.members, &flow.from);
        let to = names(&self.after.members, &flow.to);
        format!("{from} → {to}: {}", count(flow.keys))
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
