//! Names the keys that a change moves or loses, as far as the result has room for them.

use ringlab_core::internal::sorted;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::{Token, token};
use ringlab_sim::internal::engine::protocol::{HistoryEntry, KeyMove, Member};

use super::{Change, Progress, Summary};
use crate::format::key_names;
use crate::history::Pending;

/// The characters that fit in the three lines of a result.
const ROOM: usize = 145;

/// Keys that went the same way.
#[derive(Clone, Debug)]
pub(crate) struct Named {
    pub keys: Vec<String>,
    /// The number of further keys, which are left out.
    pub more: usize,
    /// Such as `moved from node4 to node5`.
    pub predicate: String,
}

impl Named {
    /// Estimates the characters of its sentence.
    fn length(&self) -> usize {
        let keys: usize = self
            .keys
            .iter()
            .map(|key| key.chars().count() + ", ".len())
            .sum();
        let more = if self.more > 0 { "10 more ".len() } else { 0 };
        keys + "and ".len() + more + self.predicate.len()
    }
}

impl Summary {
    /// Returns as much of `named` as fits in the result beside the sentence, and at least one key.
    pub(crate) fn named_briefly(&self) -> Vec<Named> {
        let room = ROOM.saturating_sub(self.sentence.chars().count());
        let fits = self.named.iter().map(Named::length).sum::<usize>() <= room;
        // Only a single group can be shortened, so several give way to the one that merges them.
        let single = match &self.named[..] {
            [only] => Some(only),
            _ => self.merged.as_ref(),
        };
        let Some(mut group) = single.filter(|_| !fits).cloned() else {
            return self.named.clone();
        };
        while group.length() > room && group.keys.len() > 1 {
            group.keys.pop();
            group.more += 1;
        }
        vec![group]
    }
}

impl Change<'_> {
    /// Groups the moved keys by the way that they go.
    pub(super) fn named(self, progress: Progress) -> Vec<Named> {
        let mut moves = Vec::from_iter(&self.after.held.named);
        let dead = &self.after.held.dead;
        let ends = |it: &KeyMove| (it.to, it.from.filter(|node| !dead.contains(node)));
        sorted::sort_by_key(&mut moves, |it| ends(it));
        let names = self.names();
        let groups = moves.chunk_by(|one, other| ends(one) == ends(other));
        let groups = groups.filter_map(|moves| {
            Some(group(
                &names,
                &|key| moves.iter().any(|it| it.key == key),
                self.predicate(moves[0], progress)?,
            ))
        });
        groups.collect()
    }

    /// Puts all the moved keys into one group, whichever nodes they come from.
    pub(super) fn merged(self, progress: Progress) -> Option<Named> {
        let moves = &self.after.held.named;
        let first = member(self.after, moves.first()?.to)?;
        let to = if moves.iter().all(|it| it.to == first.id) {
            first.name.as_str()
        } else {
            "other nodes"
        };
        let verb = if self.has_copies() {
            progress.tense("will get copies on", "got copies on")
        } else {
            progress.tense("will move to", "moved to")
        };
        Some(group(
            &self.names(),
            &|key| moves.iter().any(|it| it.key == key),
            format!("{verb} {to}"),
        ))
    }

    pub(super) fn named_losses(self) -> Option<Named> {
        let lost = &self.after.held.lost_names;
        let predicate = match lost.len() {
            0 => return None,
            1 => "is gone",
            _ => "are gone",
        };
        Some(group(
            &self.names(),
            &|key| lost.iter().any(|it| it == key),
            predicate.to_owned(),
        ))
    }

    /// Says where the key that hashes to `at` went, if it is named and exactly one of its copies moved.
    pub(crate) fn move_of(self, at: Token, pending: Option<Pending>) -> Option<String> {
        let mut moves = self
            .after
            .held
            .named
            .iter()
            .filter(|it| token(&it.key) == at);
        let only = moves.next().filter(|_| moves.next().is_none())?;
        self.predicate(only, self.progress(pending))
    }

    fn predicate(self, moved: &KeyMove, progress: Progress) -> Option<String> {
        let to = &member(self.after, moved.to)?.name;
        // The other replicas stand in for a giver that is dead.
        let giver = moved.from.and_then(|node| member(self.before, node));
        Some(match giver.filter(|it| !self.is_dead(it)) {
            Some(from) => format!(
                "{} from {} to {to}",
                progress.tense("will move", "moved"),
                from.name
            ),
            None => format!("{} a new copy on {to}", progress.tense("will get", "got")),
        })
    }

    /// Returns each key with its name.
    fn names(&self) -> Vec<(&[u8], String)> {
        let held = &self.after.held;
        let keys = Vec::from_iter(held.names.iter().chain(&held.lost_names).map(Vec::as_slice));
        let names = key_names::distinct(&keys, &|_| true);
        keys.into_iter().zip(names).collect()
    }
}

fn member(entry: &HistoryEntry, node: NodeId) -> Option<&Member> {
    entry.members.get(entry.index_of(node)?)
}

fn group(names: &[(&[u8], String)], includes: &dyn Fn(&[u8]) -> bool, predicate: String) -> Named {
    let included = names.iter().filter(|(key, _)| includes(key));
    let mut keys = Vec::from_iter(included.map(|(_, name)| name.clone()));
    sorted::sort(&mut keys);
    Named {
        keys,
        more: 0,
        predicate,
    }
}
