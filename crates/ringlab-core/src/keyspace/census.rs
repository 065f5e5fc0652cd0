//! Per-node load, computed range by range instead of key by key.

#[cfg(test)]
mod tests;

use std::ops::Range;

use super::Keyspace;
use super::load::{Imbalance, Load};
use crate::ring::movement::Move;
use crate::ring::{NodeId, NodeSpec, Ring};
use crate::sorted::SortedMap;

/// The load each node carries as primary. Nodes without keys are omitted.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::HashRing;
/// use ringlab::keyspace::{Census, KeyspaceBuilder};
///
/// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
/// let mut builder = KeyspaceBuilder::new(1_000);
/// for key in 0..1_000_u32 {
///     builder.push(&key.to_le_bytes(), 1, None)?;
/// }
/// let census = Census::count(ring.ring(), &builder.finish());
/// let [amber, birch] = [ring.id("amber")?, ring.id("birch")?].map(|id| census.load_of(id).keys);
/// assert_eq!(amber + birch, 1_000);
/// assert_eq!(census.iter().count(), 2);
/// let imbalance = census.imbalance(ring.ring().nodes(), |load| load.keys);
/// assert_eq!(imbalance.max_over_mean, amber.max(birch) as f64 / 500.0);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Census {
    loads: SortedMap<NodeId, Load>,
}

impl Census {
    /// Computes every node's load from scratch. O(virtual nodes x log keys).
    #[must_use]
    pub fn count(ring: &Ring, keyspace: &Keyspace) -> Self {
        let zeroes = ring.nodes().map(|node| (node.id, Load::default()));
        let mut census = Self {
            loads: zeroes.collect(),
        };
        for (range, node) in ring.ranges() {
            census.add(node, keyspace.load(range));
        }
        census.loads.retain(|_, load| load.keys > 0);
        census
    }

    /// Updates the counts after a membership change. O(moves x log keys).
    ///
    /// `moves` must contain all primary moves of one change to the ring that was counted. A change
    /// to or from a ring with no storage nodes has no moves, so call [`count`](Self::count)
    /// instead.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::keyspace::{Census, KeyspaceBuilder};
    /// use ringlab::{HashRing, ring::movement::primary_moves};
    /// let mut builder = KeyspaceBuilder::new(1_000);
    /// (0..1_000_u32).try_for_each(|key| builder.push(&key.to_le_bytes(), 1, None))?;
    /// let keyspace = builder.finish();
    /// let before = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut census = Census::count(before.ring(), &keyspace);
    ///
    /// let mut after = before.clone();
    /// after.add("cedar")?;
    /// census.apply_moves(&primary_moves(before.ring(), after.ring()), &keyspace);
    /// assert_eq!(census, Census::count(after.ring(), &keyspace));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Panics
    ///
    /// Panics if keys move away from a node that has none. This only happens with moves from a
    /// different ring, which may also silently produce wrong counts.
    pub fn apply_moves(&mut self, moves: &[Move], keyspace: &Keyspace) {
        for change in moves {
            let load = keyspace.load(change.range);
            self.subtract(change.from, load);
            self.add(change.to, load);
        }
    }

    /// Returns a node's load, or zero if it has no keys. O(log nodes).
    #[must_use]
    pub fn load_of(&self, node: NodeId) -> Load {
        self.loads.get(&node).copied().unwrap_or_default()
    }

    /// Iterates over the nodes that have keys, in id order. O(1) per node.
    pub fn iter(&self) -> impl Iterator<Item = (NodeId, Load)> {
        self.loads.iter().map(|(node, load)| (*node, *load))
    }

    /// Measures the imbalance across `nodes` of the metric selected by `amount`. Nodes of weight 0
    /// are ignored. O(nodes x log nodes).
    #[must_use]
    pub fn imbalance<'ring>(
        &self,
        nodes: impl IntoIterator<Item = &'ring NodeSpec>,
        amount: impl Fn(Load) -> u64,
    ) -> Imbalance {
        let shares = nodes
            .into_iter()
            .map(|node| (amount(self.load_of(node.id)), node.weight));
        Imbalance::of(shares)
    }

    fn add(&mut self, node: NodeId, load: Load) {
        if load.keys > 0 {
            *self.loads.entry(node).or_default() += load;
        }
    }

    fn subtract(&mut self, node: NodeId, load: Load) {
        if load.keys == 0 {
            return;
        }
        let remaining = self
            .loads
            .get_mut(&node)
            .expect("the source of a move has keys");
        *remaining -= load;
        if remaining.keys == 0 {
            self.loads.remove(&node);
        }
    }
}

/// Returns the load in `rows` that would move under `token mod nodes` placement if the node count
/// changed from `before` to `after`. This is the baseline that consistent hashing improves on.
///
/// Returns zero if either count is 0. O(rows), with no per-row division for up to about a thousand
/// nodes.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::keyspace::KeyspaceBuilder;
/// use ringlab::internal::keyspace::moved_by_modulo;
/// let mut builder = KeyspaceBuilder::new(1_000);
/// (0..1_000_u32).try_for_each(|key| builder.push(&key.to_le_bytes(), 1, None))?;
/// let keyspace = builder.finish();
/// // With an eleventh node ten of eleven keys move; on a ring it would be one of eleven.
/// let moved = moved_by_modulo(&keyspace, 0..keyspace.len(), 10, 11);
/// assert!((880..940).contains(&moved.keys));
/// # Ok::<(), ringlab::keyspace::KeyError>(())
/// ```
///
/// # Panics
///
/// Panics if `rows` is out of bounds.
#[must_use]
pub fn moved_by_modulo(keyspace: &Keyspace, rows: Range<u32>, before: u32, after: u32) -> Load {
    if before == after || before == 0 || after == 0 {
        return Load::default();
    }
    let (before, after) = (u64::from(before), u64::from(after));
    // A token stays if it has the same remainder r for both counts. Both then divide token - r, and
    // so does their least common multiple, so one remainder suffices. Few keys stay, so subtract
    // those from the total.
    let multiple = before / gcd(before, after) * after;
    let mut moved = keyspace.load_before(rows.end) - keyspace.load_before(rows.start);
    let remainder = Remainder::by(multiple);
    for (row, token) in rows.clone().zip(keyspace.tokens(rows)) {
        if remainder.of(token.0) < before.min(after) {
            moved -= keyspace.load_of(row);
        }
    }
    moved
}

/// Computes remainders by a fixed divisor. Small divisors avoid the division instruction, which
/// would dominate the loop.
#[derive(Clone, Copy)]
struct Remainder {
    divisor: u64,
    /// 2^32 modulo the divisor.
    high: u64,
    reciprocal: f64,
}

impl Remainder {
    /// Maximum width of a divisor whose product with a `u32` is exact in an `f64`.
    const EXACT_BITS: u32 = f64::MANTISSA_DIGITS - u32::BITS;

    fn by(divisor: u64) -> Self {
        Self {
            divisor,
            high: (1 << u32::BITS) % divisor,
            reciprocal: 1.0 / divisor as f64,
        }
    }

    #[inline]
    fn of(self, number: u64) -> u64 {
        if self.divisor >> Self::EXACT_BITS > 0 {
            return number % self.divisor;
        }
        // `folded` is congruent to `number` and below `divisor * 2^32`, so it is exact as an `f64`.
        let folded = (number >> u32::BITS) * self.high + (number & u64::from(u32::MAX));
        // The estimated quotient is off by at most one. Correcting for that gives the exact
        // remainder on every platform.
        let quotient = (folded.cast_signed() as f64 * self.reciprocal) as i64;
        let divisor = self.divisor.cast_signed();
        match folded.cast_signed() - quotient * divisor {
            remainder if remainder < 0 => remainder + divisor,
            remainder if remainder >= divisor => remainder - divisor,
            remainder => remainder,
        }
        .cast_unsigned()
    }
}

/// Returns the greatest common divisor, using Euclid's algorithm.
const fn gcd(mut a: u64, mut b: u64) -> u64 {
    while b > 0 {
        (a, b) = (b, a % b);
    }
    a
}
