//! Maglev: a lookup table that nodes fill in turns.

#[cfg(test)]
mod tests;

use super::different::first_different;
use super::draws::scale;
use super::error::PlacementError;
use super::nodes::WeightedNode;
use super::rebuilt::{Rebuilt, Table};
use crate::ring::hash::{mix, token};
use crate::sorted::sort_by;

/// Size of the paper's smaller table: enough for about 650 nodes at 1 % unevenness.
pub const MAGLEV_TABLE: u32 = 65_537;
/// The largest: the paper's larger one has 655,373 entries.
const TABLE_MAX: u32 = 1 << 24;
/// Rounds between two looks who has a turn in them.
const ROUNDS_AT_ONCE: f64 = 256.0;

/// Maglev's lookup table (Eisenbud and others, NSDI 2016, section 3.4), weighted by turns: one load
/// a key, nearly even, and a few more keys move than must.
///
/// ```
/// use ringlab::placement::{Maglev, Placement, PlacementError, TableSize, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::weighing("birch", 2)?];
/// let usual = Maglev::new(nodes.clone())?;
/// let small = Maglev::with_settings(TableSize::new(1_009)?, nodes)?;
/// // A table of another size places keys elsewhere.
/// assert_eq!((usual.primary(b"user:42"), small.primary(b"user:42")), (Some(0), Some(1)));
/// # Ok::<(), PlacementError>(())
/// ```
pub type Maglev = Rebuilt<Turns>;

/// How many entries a table has: a prime. See [`Self::new`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TableSize(u32);

/// The table of [`Maglev`]: every entry has its owner.
#[derive(Clone, Debug)]
pub struct Turns {
    owners: Vec<u16>,
    /// How many nodes there are in it.
    nodes: usize,
}

impl TableSize {
    /// The usual one.
    pub const USUAL: Self = Self(MAGLEV_TABLE);

    /// How many entries. O(1).
    ///
    /// ```
    /// use ringlab::placement::TableSize;
    /// assert_eq!(TableSize::new(65_537)?.entries(), 65_537);
    /// # Ok::<(), ringlab::placement::PlacementError>(())
    /// ```
    #[must_use]
    pub const fn entries(self) -> u32 {
        self.0
    }

    /// A table of this many entries: more than 100 for each node keep it even to 1 %. O(their
    /// square root).
    ///
    /// ```
    /// use ringlab::placement::{MAGLEV_TABLE, TableSize};
    /// assert_eq!(TableSize::new(MAGLEV_TABLE)?, TableSize::USUAL);
    /// assert_eq!(TableSize::USUAL.entries(), 65_537);
    /// assert!(TableSize::new(65_536).is_err());
    /// # Ok::<(), ringlab::placement::PlacementError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// [`PlacementError::Full`] above 2^24, and [`PlacementError::Unable`] where it is no prime, so
    /// that steps would not meet every entry.
    pub fn new(entries: u32) -> Result<Self, PlacementError> {
        if entries > TABLE_MAX {
            return Err(PlacementError::Full {
                what: "entries of a Maglev table",
                limit: TABLE_MAX.into(),
            });
        }
        let divisors = (2..).take_while(|divisor| divisor * divisor <= entries);
        if entries < 2
            || divisors
                .into_iter()
                .any(|divisor| entries.is_multiple_of(divisor))
        {
            return Err(PlacementError::Unable {
                algorithm: "Maglev",
                what: "fill a table unless its entries are a prime number",
            });
        }
        Ok(Self(entries))
    }
}

impl Default for TableSize {
    fn default() -> Self {
        Self::USUAL
    }
}

impl Table for Turns {
    type Settings = TableSize;

    /// Nodes take turns; one of half the weight takes every second turn. In order of names, so that
    /// the order of the nodes does not matter. O(entries x log entries); up to some hundred times as long
    /// where few nodes have most of the weight.
    fn build(&size: &TableSize, nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        let mut weighted: Vec<(u16, &WeightedNode)> = (0..).zip(nodes).collect();
        weighted.retain(|(_, node)| node.weight > 0);
        sort_by(&mut weighted, |(_, a), (_, b)| a.name.cmp(&b.name));
        let turn = |&(number, node): &(u16, &WeightedNode)| {
            let name = node.token().0;
            // Two independent hashes of its name.
            let first = scale(name, size.0.into()) as u32;
            let skip = scale(mix(name), u64::from(size.0) - 1) as u32 + 1;
            Turn::new(number, node.weight.into(), (first, skip))
        };
        let turns: Vec<Turn> = weighted.iter().map(turn).collect();
        let nodes = turns.len();
        let owners = fill(turns, size)?;
        Ok(Self { owners, nodes })
    }

    /// O(length of the key): one load.
    #[inline]
    fn primary(&self, key: &[u8]) -> Option<usize> {
        let entry = scale(token(key).0, self.owners.len() as u64);
        self.owners.get(entry).map(|&owner| owner.into())
    }

    /// The different owners of the entries from the primary's on. O(n) on average.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let at = scale(token(key).0, self.owners.len() as u64);
        let (before, from) = self.owners.split_at(at);
        let onward = from.iter().chain(before).map(|&owner| owner.into());
        first_different(onward, self.nodes, owners)
    }
}

/// Nodes take turns at the next free entry of their own permutation until all are taken: figure 4
/// of the paper, with turns by weight.
pub(super) fn fill(mut turns: Vec<Turn>, size: TableSize) -> Result<Vec<u16>, PlacementError> {
    const FREE: u16 = u16::MAX;
    let TableSize(entries) = size;
    if turns.len() > entries as usize {
        return Err(PlacementError::Full {
            what: "nodes of a Maglev table of this size",
            limit: entries.into(),
        });
    }
    let Some(most) = turns.iter().map(|turn| turn.weight).max_by(f64::total_cmp) else {
        return Ok(Vec::new());
    };
    let mut owners = vec![FREE; entries as usize];
    let mut free = entries;
    let mut round = 0.0;
    loop {
        // Where few nodes have most of the weight, the others have no turn for many rounds.
        let last = round + ROUNDS_AT_ONCE;
        let has_turn = |turn: &&mut Turn| last * turn.weight >= turn.due;
        let mut soon: Vec<&mut Turn> = turns.iter_mut().filter(has_turn).collect();
        while round < last {
            round += 1.0;
            for turn in &mut soon {
                if round * turn.weight < turn.due {
                    continue;
                }
                if free == 0 {
                    return Ok(owners);
                }
                turn.due += most;
                while owners[turn.entry as usize] != FREE {
                    turn.step(entries);
                }
                owners[turn.entry as usize] = turn.node;
                free -= 1;
            }
        }
    }
}

/// A node that fills the table.
pub(super) struct Turn {
    node: u16,
    weight: f64,
    /// The entry that it tries next, and how far from one to the next.
    entry: u32,
    skip: u32,
    /// The sum of weights from which it takes its next turn.
    due: f64,
}

impl Turn {
    /// `permutation` has the entry where it begins and how far it is from one to the next.
    pub(super) const fn new(node: u16, weight: f64, permutation: (u32, u32)) -> Self {
        let (entry, skip) = permutation;
        Self {
            node,
            weight,
            entry,
            skip,
            due: 0.0,
        }
    }

    fn step(&mut self, entries: u32) {
        self.entry += self.skip;
        if self.entry >= entries {
            self.entry -= entries;
        }
    }
}
