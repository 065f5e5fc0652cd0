//! Counts the keys that each node gives to each other in a change.

use ringlab_core::internal::sorted;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::hash::{Token, token};
use ringlab_core::ring::{NodeId, PreferenceList, Replication, Ring, TokenRange};

use crate::engine::protocol::{Flow, KeyMove, Member, Redistribution, pair_replicas};

/// The most givers, and receivers, of a change in which all nodes exchange keys.
const GROUPS_MAX: usize = 16;

/// The layouts before and after a change.
#[derive(Clone, Copy)]
pub(super) struct Change<'a> {
    pub(super) rings: [&'a Ring; 2],
    pub(super) replication: [Replication; 2],
    pub(super) members: [&'a [Member]; 2],
    /// The members that it removes while they are down.
    pub(super) dead: &'a [NodeId],
}

/// What happens on the ring and under `hash mod n`.
pub(super) struct Moves {
    pub(super) primaries: [Redistribution; 2],
    pub(super) copies: [Redistribution; 2],
    /// See [`Holdings::supplied`](crate::engine::protocol::Holdings::supplied).
    pub(super) supplied: Vec<(NodeId, NodeId, u64)>,
}

/// Sorts keys into classes that a change treats alike, so that only the classes need to be placed.
pub(super) struct Counter<'a> {
    change: Change<'a>,
    /// A token and the number of keys of each run that lies in one range of both rings.
    runs: Vec<(Token, i64)>,
    /// The range of each ring in which the last run lies.
    ranges: [Option<TokenRange>; 2],
    owners: [Vec<NodeId>; 2],
    /// The keys with each remainder by a common multiple of the numbers of `owners`.
    remainders: Vec<i64>,
}

impl<'a> Counter<'a> {
    pub(super) fn new(change: Change<'a>) -> Self {
        let owners = modulo_owners(change.rings[0], change.rings[1]);
        let (old, new) = (owners[0].len().max(1), owners[1].len().max(1));
        Self {
            change,
            runs: Vec::new(),
            ranges: [None; 2],
            owners,
            remainders: vec![0; if old == new { old } else { old * new }],
        }
    }

    /// Counts keys at `token`, or takes some back. It is quickest if the tokens ascend.
    pub(super) fn add(&mut self, token: Token, keys: i64) {
        let remainder = token.0 % self.remainders.len() as u64;
        self.remainders[remainder as usize] += keys;
        match (self.runs.last_mut(), self.ranges) {
            (Some(run), [Some(old), Some(new)]) if old.contains(token) && new.contains(token) => {
                run.1 += keys
            }
            _ => {
                self.ranges = self.change.rings.map(|ring| Some(ring.range_at(token)?.0));
                self.runs.push((token, keys));
            }
        }
    }

    /// Makes the keys that were counted stand for `total` keys.
    pub(super) fn scale_to(&mut self, total: u64) {
        let counted = self.remainders.iter().sum::<i64>().max(1);
        let scale = |keys: i64| keys * total as i64 / counted;
        // Rounding the running sum keeps the total exact.
        let mut sum = 0;
        for keys in (self.runs.iter_mut().map(|run| &mut run.1)).chain(&mut self.remainders) {
            sum += *keys;
            *keys = scale(sum) - scale(sum - *keys);
        }
    }

    pub(super) fn finish(&self) -> Moves {
        let single = Change {
            replication: [1.into(); 2],
            ..self.change
        };
        let primaries = self.place(single);
        Moves {
            copies: if self.change.replication == single.replication {
                primaries.clone()
            } else {
                self.place(self.change)
            },
            primaries,
            supplied: self.supplied(),
        }
    }

    /// Counts the copies that surviving replicas send in place of dead ones.
    fn supplied(&self) -> Vec<(NodeId, NodeId, u64)> {
        let change = self.change;
        let mut sent = SortedMap::<_, u64>::new();
        for &(token, keys) in self.runs.iter().filter(|_| !change.dead.is_empty()) {
            let (old, new) = (change.replicas(0, token), change.replicas(1, token));
            for ends in pair_replicas(&old, &new) {
                if let [Some(from), Some(to)] = ends
                    && change.dead.contains(&from)
                {
                    for &sender in old.iter().filter(|node| !change.dead.contains(node)) {
                        let copies = sent.entry((sender, to)).or_default();
                        *copies = copies.saturating_add_signed(keys);
                    }
                }
            }
        }
        let sent = sent.into_iter().filter(|&(_, copies)| copies > 0);
        sent.map(|((from, to), copies)| (from, to, copies))
            .collect()
    }

    fn place(&self, change: Change<'_>) -> [Redistribution; 2] {
        let mut ring = Matrix::new(change.members);
        for &(token, keys) in &self.runs {
            ring.add(&change.replicas(0, token), &change.replicas(1, token), keys);
        }
        let ring = ring.summarize();
        // Two laps make each key's replicas a slice.
        let laps = [self.owners[0].repeat(2), self.owners[1].repeat(2)];
        let mut modulo = Matrix::new(change.members);
        for (remainder, &keys) in self.remainders.iter().enumerate().filter(|it| *it.1 != 0) {
            let replicas = |side: usize| {
                let nodes = self.owners[side].len();
                &laps[side][remainder % nodes.max(1)..]
                    [..nodes.min(change.replication[side].n as usize)]
            };
            modulo.add(replicas(0), replicas(1), keys);
        }
        [ring, modulo.summarize()]
    }
}

impl Change<'_> {
    fn replicas(&self, side: usize, token: Token) -> PreferenceList {
        self.rings[side].preference_list(token, self.replication[side])
    }

    /// Lists the copies of `keys` that a node receives.
    pub(super) fn named(&self, keys: &[Vec<u8>]) -> Vec<KeyMove> {
        let mut moves = Vec::new();
        for key in keys {
            let (old, new) = (self.replicas(0, token(key)), self.replicas(1, token(key)));
            for [from, to] in pair_replicas(&old, &new) {
                if let Some(to) = to.filter(|_| from != to) {
                    moves.push(KeyMove {
                        key: key.clone(),
                        from,
                        to,
                    });
                }
            }
        }
        moves
    }
}

/// Copies by the member that holds them before a change and the one after it. A last row and column
/// count those that are made and deleted.
struct Matrix<'a> {
    members: [&'a [Member]; 2],
    cells: Vec<Vec<u64>>,
}

impl<'a> Matrix<'a> {
    fn new(members: [&'a [Member]; 2]) -> Self {
        let cells = vec![vec![0; members[1].len() + 1]; members[0].len() + 1];
        Self { members, cells }
    }

    fn add(&mut self, old: &[NodeId], new: &[NodeId], keys: i64) {
        for ends in pair_replicas(old, new) {
            let index = |side: usize| {
                let members = self.members[side];
                ends[side]
                    .and_then(|id| index_of(members, id))
                    .unwrap_or(members.len())
            };
            let cell = &mut self.cells[index(0)][index(1)];
            *cell = cell.saturating_add_signed(keys);
        }
    }

    fn summarize(mut self) -> Redistribution {
        let [old, new] = self.members;
        let after = (0..new.len())
            .map(|to| self.cells.iter().map(|row| row[to]).sum())
            .collect();
        self.cells.pop();
        let before = self.cells.iter().map(|row| row.iter().sum()).collect();
        for (row, member) in self.cells.iter_mut().zip(old) {
            row.pop();
            if let Some(same) = index_of(new, member.id) {
                row[same] = 0;
            }
        }
        Redistribution {
            before,
            after,
            flows: flows(self.members, &self.cells),
        }
    }
}

/// Lists the cells of `matrix` that are not zero, in groups if they are many.
fn flows([old, new]: [&[Member]; 2], matrix: &[Vec<u64>]) -> Vec<Flow> {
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
    flows
}

pub(super) fn index_of(members: &[Member], id: NodeId) -> Option<usize> {
    members.binary_search_by_key(&id, |member| member.id).ok()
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
