//! Maglev hashing, in which nodes take turns claiming the entries of a lookup table.

#[cfg(test)]
mod tests;

use ringlab_core::internal::ring::mix;
use ringlab_core::ring::hash::token;

use super::distinct::first_distinct;
use super::draws::scale;
use super::error::PlacementError;
use super::nodes::WeightedNode;
use super::rebuilt::{Rebuilt, Table};

/// The default table size, the smaller of the two in the paper. Keeps imbalance within 1% for up to
/// about 650 nodes.
pub(super) const MAGLEV_TABLE: u32 = 65_537;
/// Maximum table size. The paper's larger table has 655,373 entries.
const TABLE_MAX: u32 = 1 << 24;
/// Number of rounds between scans for the nodes that are due a turn.
const ROUNDS_PER_BATCH: f64 = 256.0;

/// Maglev hashing (Eisenbud et al., NSDI 2016, section 3.4), with turns proportional to weight.
///
/// A lookup is one memory access and balance is nearly perfect, but a membership change moves
/// slightly more keys than necessary.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Maglev, Placement, PlacementError, TableSize, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::with_weight("birch", 2)?];
/// let default = Maglev::new(nodes.clone())?;
/// let small = Maglev::with_settings(TableSize::new(1_009)?, nodes)?;
/// // A table of another size places keys elsewhere.
/// assert_eq!((default.primary(b"user:42"), small.primary(b"user:42")), (Some(0), Some(1)));
/// # Ok::<(), PlacementError>(())
/// ```
pub type Maglev = Rebuilt<MaglevTable>;

/// The number of entries in a Maglev table, which must be prime. See [`Self::new`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TableSize(u32);

/// The lookup table behind [`Maglev`], with one owner per entry.
#[derive(Clone, Debug)]
pub struct MaglevTable {
    owners: Vec<u16>,
    /// Number of nodes with a nonzero weight.
    nodes: usize,
}

impl TableSize {
    /// The default size, 65,537.
    pub const DEFAULT: Self = Self(MAGLEV_TABLE);

    /// Returns the number of entries.
    #[must_use]
    pub const fn entries(self) -> u32 {
        self.0
    }

    /// Validates a table size. More than 100 entries per node keeps imbalance within 1%.
    /// O(sqrt(entries)).
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::Full`] above 2^24. Returns [`PlacementError::Unable`] if `entries`
    /// is not prime, because a node's permutation could then miss some entries.
    pub fn new(entries: u32) -> Result<Self, PlacementError> {
        if entries > TABLE_MAX {
            return Err(PlacementError::Full {
                what: "Maglev table entries",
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
                what: "use a table size that is not prime",
            });
        }
        Ok(Self(entries))
    }
}

impl Default for TableSize {
    fn default() -> Self {
        Self::DEFAULT
    }
}

impl MaglevTable {
    pub(super) fn owners(&self) -> &[u16] {
        &self.owners
    }
}

impl Table for MaglevTable {
    type Settings = TableSize;

    /// Fills the table in name order, so the order of `nodes` does not matter. A node with half the
    /// weight takes every second turn.
    ///
    /// O(entries x log entries), and up to a few hundred times slower if a few nodes have most of
    /// the weight.
    fn build(&size: &TableSize, nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        let mut weighted: Vec<(u16, &WeightedNode)> = (0..).zip(nodes).collect();
        weighted.retain(|(_, node)| node.weight > 0);
        weighted.sort_by(|(_, a), (_, b)| a.name.cmp(&b.name));
        let turn = |&(index, node): &(u16, &WeightedNode)| {
            let name_hash = node.token().0;
            // Derive two independent hashes from the name.
            let offset = scale(name_hash, size.0.into()) as u32;
            let skip = scale(mix(name_hash), u64::from(size.0) - 1) as u32 + 1;
            Turn::new(index, node.weight.into(), offset, skip)
        };
        let turns: Vec<Turn> = weighted.iter().map(turn).collect();
        let nodes = turns.len();
        let owners = fill(turns, size)?;
        Ok(Self { owners, nodes })
    }

    /// O(key length), with one memory access.
    #[inline]
    fn primary(&self, key: &[u8]) -> Option<usize> {
        let entry = scale(token(key).0, self.owners.len() as u64);
        self.owners.get(entry).map(|&owner| owner.into())
    }

    /// Collects distinct owners from the key's entry onwards. O(n) on average.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let entry = scale(token(key).0, self.owners.len() as u64);
        let (before, from) = self.owners.split_at(entry);
        let onward = from.iter().chain(before).map(|&owner| owner.into());
        first_distinct(onward, self.nodes, owners)
    }
}

/// Populates the table as in figure 4 of the paper, with weighted turns: each node claims the next
/// free entry in its permutation until none is left.
pub(super) fn fill(mut turns: Vec<Turn>, size: TableSize) -> Result<Vec<u16>, PlacementError> {
    const FREE: u16 = u16::MAX;
    let TableSize(entries) = size;
    if turns.len() > entries as usize {
        return Err(PlacementError::Full {
            what: "nodes for a Maglev table of this size",
            limit: entries.into(),
        });
    }
    let Some(max_weight) = turns.iter().map(|turn| turn.weight).max_by(f64::total_cmp) else {
        return Ok(Vec::new());
    };
    let mut owners = vec![FREE; entries as usize];
    let mut free = entries;
    let mut round = 0.0;
    loop {
        // With skewed weights most nodes sit out many rounds, so skip those not due in this batch.
        let last = round + ROUNDS_PER_BATCH;
        let has_turn = |turn: &&mut Turn| last * turn.weight >= turn.due;
        let mut active: Vec<&mut Turn> = turns.iter_mut().filter(has_turn).collect();
        while round < last {
            round += 1.0;
            for turn in &mut active {
                if round * turn.weight < turn.due {
                    continue;
                }
                if free == 0 {
                    return Ok(owners);
                }
                turn.due += max_weight;
                while owners[turn.entry as usize] != FREE {
                    turn.step(entries);
                }
                owners[turn.entry as usize] = turn.node;
                free -= 1;
            }
        }
    }
}

/// One node's progress while the table is filled.
pub(super) struct Turn {
    node: u16,
    weight: f64,
    /// The next entry to try. Advances by `skip`.
    entry: u32,
    skip: u32,
    /// The node takes its next turn once `round * weight` reaches this value.
    due: f64,
}

impl Turn {
    /// Starts a permutation at `entry` with stride `skip`.
    pub(super) const fn new(node: u16, weight: f64, entry: u32, skip: u32) -> Self {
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
