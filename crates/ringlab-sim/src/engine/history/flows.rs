//! Counts the keys that each node gives to each other in a change.

use ringlab_core::ring::hash::Token;
use ringlab_core::ring::movement::primary_moves;
use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::sorted;

use super::unchanged;
use crate::engine::contents::Contents;
use crate::engine::primaries::Primaries;
use crate::engine::protocol::{Flow, Member, Redistribution};

/// The most givers, and receivers, of a change in which all nodes exchange keys.
const GROUPS_MAX: usize = 16;

/// The layouts before and after a change.
pub(super) struct Change<'a> {
    pub(super) rings: [&'a Ring; 2],
    pub(super) members: [&'a [Member]; 2],
    pub(super) contents: &'a Contents,
}

/// A matrix of key counts, by the node that owns them before a change and the one after it.
type Matrix = Vec<Vec<u64>>;

impl Change<'_> {
    /// Counts what moves on the ring. `primaries` are those after the change.
    pub(super) fn on_ring(&self, primaries: &Primaries) -> Redistribution {
        let [old, new] = self.members;
        let mut matrix = empty_matrix(self.members);
        for moved in primary_moves(self.rings[0], self.rings[1]) {
            if let Some((from, to)) = index_of(old, moved.from).zip(index_of(new, moved.to)) {
                matrix[from][to] += self.contents.load(moved.range).keys;
            }
        }
        for (to, member) in new.iter().enumerate() {
            if let Some(from) = index_of(old, member.id) {
                matrix[from][to] = primaries.load_of(member.id).keys - column_sum(&matrix, to);
            }
        }
        summarize(self.members, matrix)
    }

    /// Counts what would move under `hash mod n`, key by key unless the `previous` count still holds.
    pub(super) fn by_modulo(&self, previous: Option<&Redistribution>) -> Redistribution {
        let owners = modulo_owners(self.rings[0], self.rings[1]);
        let [old_ids, new_ids] = self.members.map(|members| members.iter().map(|it| it.id));
        if let Some(previous) = previous
            && owners[0] == owners[1]
            && old_ids.eq(new_ids)
            && previous.after.iter().sum::<u64>() == self.contents.total().keys
        {
            return unchanged(previous);
        }
        let [old, new] = [0, 1].map(|side| {
            Vec::from_iter(
                owners[side]
                    .iter()
                    .filter_map(|&id| index_of(self.members[side], id)),
            )
        });
        let mut matrix = empty_matrix(self.members);
        let mut count = |token: Token, added: u64, removed: u64| {
            let owner = |owners: &[usize]| owners[(token.0 % owners.len() as u64) as usize];
            let cell = &mut matrix[owner(&old)][owner(&new)];
            *cell = *cell + added - removed;
        };
        let keyspace = self.contents.keyspace();
        for token in (0..keyspace.len()).map(|row| keyspace.token(row)) {
            count(token, u64::from(!self.contents.is_lost(token)), 0);
        }
        self.contents
            .for_each_write(&mut |token, added, shadowed| count(token, added.keys, shadowed.keys));
        summarize(self.members, matrix)
    }
}

pub(super) fn empty_matrix([old, new]: [&[Member]; 2]) -> Matrix {
    vec![vec![0; new.len()]; old.len()]
}

pub(super) fn summarize([old, new]: [&[Member]; 2], mut matrix: Matrix) -> Redistribution {
    let before = matrix.iter().map(|row| row.iter().sum()).collect();
    let after = (0..new.len()).map(|to| column_sum(&matrix, to)).collect();
    for (row, member) in matrix.iter_mut().zip(old) {
        if let Some(same) = index_of(new, member.id) {
            row[same] = 0;
        }
    }
    let pairs = matrix.iter().flatten().filter(|&&keys| keys > 0).count();
    let is_exact = pairs <= GROUPS_MAX.pow(2).max(old.len() + new.len());
    let groups = |nodes: usize| {
        let size = if is_exact {
            1
        } else {
            nodes.div_ceil(GROUPS_MAX)
        };
        (0..nodes)
            .step_by(size)
            .map(move |first| first..nodes.min(first + size))
    };
    let mut flows = Vec::new();
    for from in groups(old.len()) {
        for to in groups(new.len()) {
            let keys = matrix[from.clone()]
                .iter()
                .flat_map(|row| &row[to.clone()])
                .sum();
            if keys > 0 {
                flows.push(Flow {
                    from: from.clone(),
                    to,
                    keys,
                });
            }
        }
    }
    Redistribution {
        before,
        after,
        flows,
    }
}

pub(super) fn index_of(members: &[Member], id: NodeId) -> Option<usize> {
    members.binary_search_by_key(&id, |member| member.id).ok()
}

fn column_sum(matrix: &Matrix, column: usize) -> u64 {
    matrix.iter().map(|row| row[column]).sum()
}

/// Returns the owner of each remainder before and after a change. A new node takes
/// the remainder of one that it replaces.
pub(crate) fn modulo_owners(before: &Ring, after: &Ring) -> [Vec<NodeId>; 2] {
    let [old, new] = [before, after].map(|ring| {
        let storing = ring.nodes().filter(|node| node.weight.thousandths() > 0);
        let mut ids: Vec<_> = storing.map(|node| node.id).collect();
        sorted::sort(&mut ids);
        ids
    });
    let mut added = new.iter().filter(|id| old.binary_search(id).is_err());
    let mut owners: Vec<_> = old
        .iter()
        .filter_map(|id| {
            new.binary_search(id)
                .map_or_else(|_| added.next(), |_| Some(id))
        })
        .copied()
        .collect();
    owners.extend(added);
    [old, owners]
}
