//! Merkle trees that locate the differences between two replicas.
//!
//! A tree covers the ranges that both replicas hold, concatenated and split into buckets of equal
//! width. A bucket's digest is the sum of its record digests modulo 2^64, and an inner node's
//! digest is the sum of its children. The result is independent of write order, and an update costs
//! one subtraction and one addition per level.
//!
//! XOR would be weaker than a sum: a digest included twice cancels out, and Gaussian elimination
//! finds a cancelling subset among any 65 digests. Sums collide by accident with probability 2^-64.
//! Neither resists an adversary who chooses the writes.
//!
//! Preloaded rows are identical on every node, so a row contributes only once its key is written.

mod buckets;
mod digest;
mod cache;

use crate::ring::hash::Token;
use crate::store::model::settings::BucketCount;
use crate::store::storage::{RangeSet, Storage, StorageEngine};

use self::buckets::Buckets;
pub(crate) use self::cache::{TREES_MAX, TreeCache};
pub(crate) use self::digest::record_digest;

/// Children per tree node. The largest tree has four levels below the root, and a node's children
/// fit in one message.
pub const FAN_OUT: u32 = 1 << FAN_OUT_EXPONENT;
const FAN_OUT_EXPONENT: u8 = 5;

/// The data that a tree covers. Only trees with equal scopes can be compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct Scope {
    /// The layout version that determines range ownership.
    pub version: u64,
    /// The digest of the ranges.
    pub ranges: u64,
    /// The number of buckets.
    pub buckets: BucketCount,
}

/// The reason two trees cannot be compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum ScopeMismatch {
    /// The layout versions differ.
    #[error("cannot compare Merkle trees with different layout versions")]
    Version,
    /// The token ranges differ.
    #[error("cannot compare Merkle trees with different ranges")]
    Ranges,
    /// The bucket counts differ.
    #[error("cannot compare Merkle trees with different bucket counts")]
    Buckets,
}

/// A Merkle tree over the written records in a set of ranges.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::internal::merkle::{ScopeMismatch, Tree};
/// use ringlab::store::model::pair::{Key, Value};
/// use ringlab::ring::TokenRange;
/// use ringlab::ring::hash::Token;
/// use ringlab::internal::model::BucketCount;
/// use ringlab::store::storage::{RangeSet, Storage};
/// use ringlab::store::model::version::{Dot, Siblings, VersionVector};
///
/// let everything = RangeSet::from(TokenRange::whole(Token(0)));
/// let (many, few) = (BucketCount::new(64)?, BucketCount::new(32)?);
/// let tree = |storage: &Storage, buckets| Tree::build(storage, 1, everything.clone(), buckets);
/// let (mut one, other) = (Storage::default(), Storage::default());
/// let mut record = Siblings::default();
/// let dot = Dot { counter: 7, ..Dot::PRELOADED };
/// record.write(dot, VersionVector::default(), Some(Value::new(b"1.3.0")?));
/// one.join(&Key::new(b"left-pad")?, &record);
/// assert_eq!(tree(&one, many).differing(&tree(&other, many))?.len(), 1);
/// assert_eq!(tree(&one, many).differing(&tree(&one, few)), Err(ScopeMismatch::Buckets));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tree {
    scope: Scope,
    buckets: Buckets,
    /// Sums by height: the buckets first, the root last.
    sums: Vec<Vec<u64>>,
}

impl Tree {
    /// Creates a tree over `ranges` with no records. O(ranges + buckets).
    #[must_use]
    pub fn empty(version: u64, ranges: RangeSet, buckets: BucketCount) -> Self {
        let scope = Scope {
            version,
            ranges: digest::ranges_digest(&ranges),
            buckets,
        };
        let heights = 0..=buckets.exponent().div_ceil(FAN_OUT_EXPONENT);
        let nodes = |height| {
            let exponent = buckets.exponent().saturating_sub(height * FAN_OUT_EXPONENT);
            vec![0; 1 << exponent]
        };
        Self {
            scope,
            buckets: Buckets::new(ranges, buckets),
            sums: heights.map(nodes).collect(),
        }
    }

    /// Builds a tree from the records in `ranges`. O(buckets + n log n) for n ranges and records.
    #[must_use]
    pub fn build(storage: &Storage, version: u64, ranges: RangeSet, buckets: BucketCount) -> Self {
        let Ok(tree) = Self::try_build(storage, version, ranges, buckets);
        tree
    }

    /// Builds a tree like [`Tree::build`] from a fallible storage engine.
    ///
    /// # Errors
    ///
    /// Returns any error from [`Storage::visit`].
    pub(crate) fn try_build<C: StorageEngine>(
        storage: &Storage<C>,
        version: u64,
        ranges: RangeSet,
        buckets: BucketCount,
    ) -> Result<Self, C::Error> {
        let mut unscanned = ranges.clone();
        let mut tree = Self::empty(version, ranges, buckets);
        tree.add_records(storage, &mut unscanned, u64::MAX)?;
        Ok(tree)
    }

    /// Adds about `budget` bytes of records from the start of `unscanned`, and removes their tokens
    /// from it. The tree must be discarded after an error.
    fn add_records<C: StorageEngine>(
        &mut self,
        storage: &Storage<C>,
        unscanned: &mut RangeSet,
        mut budget: u64,
    ) -> Result<(), C::Error> {
        storage.try_scan(unscanned, &mut budget, &mut |key, record| {
            let digest = record_digest(key, &storage.merge_preloaded(key, record));
            self.update(key.token(), 0, digest);
        })
    }

    /// Replaces the digest of a record at `token`, where 0 means "no record". Ignores tokens
    /// outside the tree's ranges. O(log ranges + height).
    pub fn update(&mut self, token: Token, before: u64, after: u64) {
        let Some(bucket) = self.buckets.bucket_of(token) else {
            return;
        };
        let mut node = bucket as usize;
        for sums in &mut self.sums {
            sums[node] = sums[node].wrapping_sub(before).wrapping_add(after);
            node >>= FAN_OUT_EXPONENT;
        }
    }

    /// Returns the tree's scope.
    #[must_use]
    pub const fn scope(&self) -> Scope {
        self.scope
    }

    /// Returns the height of the root. Buckets are at height 0.
    #[must_use]
    pub fn height(&self) -> u8 {
        (self.sums.len() - 1) as u8
    }

    /// Returns the root digest.
    #[must_use]
    pub fn root(&self) -> u64 {
        self.digest(self.height(), 0).unwrap_or_default()
    }

    /// Returns the digest of a tree node, or `None` if the node does not exist.
    #[must_use]
    pub fn digest(&self, height: u8, node: u32) -> Option<u64> {
        let sums = self.sums.get(usize::from(height))?;
        sums.get(node as usize).copied()
    }

    /// Returns the indices of the children of `node` at `height`.
    ///
    /// # Panics
    ///
    /// Panics if `height` is 0 or exceeds the root's height by more than one.
    pub fn children(&self, height: u8, node: u32) -> impl Iterator<Item = u32> + use<> {
        let nodes = self.sums[usize::from(height) - 1].len() as u32;
        node * FAN_OUT..(node * FAN_OUT + FAN_OUT).min(nodes)
    }

    /// Returns the tokens covered by `buckets`.
    #[must_use]
    pub fn tokens(&self, buckets: &[u32]) -> RangeSet {
        self.buckets.tokens(buckets)
    }

    /// Returns the ranges that the tree covers.
    #[must_use]
    pub const fn ranges(&self) -> &RangeSet {
        self.buckets.ranges()
    }

    /// Returns the buckets whose digests differ, in order. Descends only into differing subtrees.
    ///
    /// # Errors
    ///
    /// Returns [`ScopeMismatch`] if the trees have different scopes.
    pub fn differing(&self, other: &Self) -> Result<Vec<u32>, ScopeMismatch> {
        self.scope.comparable(other.scope)?;
        let mut differing = vec![0];
        for height in (0..=self.height()).rev() {
            differing.retain(|&node| self.digest(height, node) != other.digest(height, node));
            if height > 0 {
                let children = differing
                    .iter()
                    .flat_map(|&node| self.children(height, node));
                differing = children.collect();
            }
        }
        Ok(differing)
    }
}

impl Scope {
    /// Checks that trees with these two scopes can be compared.
    ///
    /// # Errors
    ///
    /// Returns the first mismatch among version, bucket count and ranges.
    pub fn comparable(self, other: Self) -> Result<(), ScopeMismatch> {
        if self.version != other.version {
            Err(ScopeMismatch::Version)
        } else if self.buckets != other.buckets {
            Err(ScopeMismatch::Buckets)
        } else if self.ranges != other.ranges {
            Err(ScopeMismatch::Ranges)
        } else {
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests;
