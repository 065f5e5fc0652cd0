//! Who has how much: the load of each node as primary, by walking ranges instead of keys.

#[cfg(test)]
mod tests;

use std::ops::Range;

use super::Keyspace;
use super::load::{Load, Unevenness};
use crate::ring::movement::Move;
use crate::ring::{NodeId, NodeSpec, Ring};
use crate::sorted::SortedMap;

/// The load of each node as primary; a node without keys is not in it.
///
/// ```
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
/// let unevenness = census.unevenness(ring.ring().nodes(), |load| load.keys);
/// assert_eq!(unevenness.max_over_mean, amber.max(birch) as f64 / 500.0);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Census {
    loads: SortedMap<NodeId, Load>,
}

impl Census {
    /// Counts afresh. O(virtual nodes x log keys).
    ///
    /// ```
    /// use ringlab::keyspace::{Census, KeyspaceBuilder};
    /// use ringlab::{HashRing, Node};
    /// let thrice = Node::named("birch").weight(3.0);
    /// let ring = HashRing::builder().node("amber").node(thrice).build()?;
    /// let mut builder = KeyspaceBuilder::new(1_000);
    /// (0..1_000_u32).try_for_each(|key| builder.push(&key.to_le_bytes(), 1, None))?;
    /// let census = Census::count(ring.ring(), &builder.finish());
    /// assert_eq!(census.load_of(ring.id("amber")?).keys, 294);
    /// assert_eq!(census.load_of(ring.id("birch")?).keys, 706);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn count(ring: &Ring, keyspace: &Keyspace) -> Self {
        let nobody = ring.nodes().map(|node| (node.id, Load::default()));
        let mut census = Self {
            loads: nobody.collect(),
        };
        for (range, node) in ring.ranges() {
            census.add(node, keyspace.load(range));
        }
        census.loads.retain(|_, load| load.keys > 0);
        census
    }

    /// Follows a membership change by the ranges whose primary changed, all of one change. Touches
    /// no other node. O(moves x log keys).
    ///
    /// ```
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
    /// census.follow(&primary_moves(before.ring(), after.ring()), &keyspace);
    /// assert_eq!(census, Census::count(after.ring(), &keyspace));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Panics
    ///
    /// When keys leave a node that has none. That happens only with moves of another ring, which can also
    /// pass unnoticed and leave wrong counts. Where nobody stored before or does after, nothing moves from
    /// one node to another: [count](Self::count) anew.
    pub fn follow(&mut self, moves: &[Move], keyspace: &Keyspace) {
        for change in moves {
            let load = keyspace.load(change.range);
            self.subtract(change.from, load);
            self.add(change.to, load);
        }
    }

    /// The load of a node, zero for one without keys. O(log nodes).
    ///
    /// ```
    /// use ringlab::HashRing;
    /// use ringlab::keyspace::{Census, KeyspaceBuilder};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut builder = KeyspaceBuilder::new(1);
    /// builder.push(b"left-pad", 40, None)?;
    /// let census = Census::count(ring.ring(), &builder.finish());
    /// let owner = ring.primary("left-pad").expect("both store");
    /// assert_eq!(census.load_of(ring.id(owner)?).requests, 40);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn load_of(&self, node: NodeId) -> Load {
        self.loads.get(&node).copied().unwrap_or_default()
    }

    /// The nodes that have keys, by id. O(1) for each.
    ///
    /// ```
    /// use ringlab::HashRing;
    /// use ringlab::keyspace::{Census, KeyspaceBuilder};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut builder = KeyspaceBuilder::new(1);
    /// builder.push(b"left-pad", 40, None)?;
    /// let census = Census::count(ring.ring(), &builder.finish());
    /// // One key: the other node has none.
    /// assert_eq!(census.iter().count(), 1);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn iter(&self) -> impl Iterator<Item = (NodeId, Load)> {
        self.loads.iter().map(|(node, load)| (*node, *load))
    }

    /// How unevenly these nodes share what `amount` picks of a load; nodes of weight 0 take no
    /// part. O(nodes x log nodes).
    ///
    /// ```
    /// use ringlab::HashRing;
    /// use ringlab::keyspace::{Census, KeyspaceBuilder};
    /// let ring = HashRing::builder().nodes(["amber", "birch", "cedar", "dogwood"]).build()?;
    /// let mut builder = KeyspaceBuilder::new(1);
    /// builder.push(b"the one that all ask for", 900, None)?;
    /// let census = Census::count(ring.ring(), &builder.finish());
    /// // One of four nodes has all requests: four times its fair share.
    /// let unevenness = census.unevenness(ring.ring().nodes(), |load| load.requests);
    /// assert_eq!(unevenness.max_over_mean, 4.0);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn unevenness<'ring>(
        &self,
        nodes: impl IntoIterator<Item = &'ring NodeSpec>,
        amount: impl Fn(Load) -> u64,
    ) -> Unevenness {
        let shares = nodes
            .into_iter()
            .map(|node| (amount(self.load_of(node.id)), node.weight));
        Unevenness::of(shares)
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
        let left = self
            .loads
            .get_mut(&node)
            .expect("a move takes from a node what was counted there");
        *left -= load;
        if left.keys == 0 {
            self.loads.remove(&node);
        }
    }
}

/// The keys that change nodes when placement is `token mod nodes` and the number of nodes changes,
/// key by key of these rows: what a ring is there to avoid. Nothing where either number is 0.
/// O(rows), without a division where the nodes are about a thousand or fewer.
///
/// ```
/// use ringlab::keyspace::{KeyspaceBuilder, moved_by_modulo};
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
/// When there is no such row.
#[must_use]
pub fn moved_by_modulo(keyspace: &Keyspace, rows: Range<u32>, before: u32, after: u32) -> Load {
    if before == after || before == 0 || after == 0 {
        return Load::default();
    }
    let (before, after) = (u64::from(before), u64::from(after));
    // A token stays where both remainders are one number r: so both numbers divide token - r, and
    // so does their least common multiple. One remainder instead of two, and few keys stay.
    let multiple = before / common_divisor(before, after) * after;
    let mut moved = keyspace.load_before(rows.end) - keyspace.load_before(rows.start);
    let remainder = Remainder::by(multiple);
    for (row, token) in rows.clone().zip(keyspace.tokens(rows)) {
        if remainder.of(token.0) < before.min(after) {
            moved -= keyspace.load_of(row);
        }
    }
    moved
}

/// Remainders by one number, of many: where that is small enough without a division, which takes
/// longer than all the rest.
#[derive(Clone, Copy)]
struct Remainder {
    by: u64,
    /// What 2^32 leaves.
    high: u64,
    reciprocal: f64,
}

impl Remainder {
    /// Bits of a number whose product with 32 bits a float holds exactly.
    const EXACT_BITS: u32 = f64::MANTISSA_DIGITS - u32::BITS;

    fn by(by: u64) -> Self {
        Self {
            by,
            high: (1 << u32::BITS) % by,
            reciprocal: 1.0 / by as f64,
        }
    }

    #[inline]
    fn of(self, number: u64) -> u64 {
        if self.by >> Self::EXACT_BITS > 0 {
            return number % self.by;
        }
        // As much is left of this, which is below `by` times 2^32: as a float it is exact.
        let folded = (number >> u32::BITS) * self.high + (number & u64::from(u32::MAX));
        // The product is less than one off, and so the quotient one at most: what is left is corrected
        // to the exact remainder, which is the same on every platform.
        let quotient = (folded.cast_signed() as f64 * self.reciprocal) as i64;
        let by = self.by.cast_signed();
        match folded.cast_signed() - quotient * by {
            left if left < 0 => left + by,
            left if left >= by => left - by,
            left => left,
        }
        .cast_unsigned()
    }
}

/// The greatest, by Euclid.
const fn common_divisor(mut one: u64, mut other: u64) -> u64 {
    while other > 0 {
        (one, other) = (other, one % other);
    }
    one
}
