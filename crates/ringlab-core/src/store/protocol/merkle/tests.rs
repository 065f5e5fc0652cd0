//! Property tests that check Merkle trees against plain maps, using two partially synced stores.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::{BTreeMap, BTreeSet};

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::{holds, is_broken};
use crate::ring::{NodeId, TokenRange};
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::{Actor, Dot, Siblings, VersionVector};

const KEYS: u8 = 24;

#[derive(Clone, Debug)]
enum Op {
    Write {
        side: bool,
        key: u8,
        blind: bool,
        value: Option<u8>,
    },
    /// One store merges the other's record for a key.
    Pull { side: bool, key: u8 },
    /// Both stores merge all of each other's records.
    SyncAll,
}

fn ops() -> impl Strategy<Value = Vec<Op>> {
    let value = proptest::option::of(0_u8..4);
    let op = prop_oneof![
        8 => (any::<bool>(), 0..KEYS, any::<bool>(), value)
            .prop_map(|(side, key, blind, value)| Op::Write { side, key, blind, value }),
        8 => (any::<bool>(), 0..KEYS).prop_map(|(side, key)| Op::Pull { side, key }),
        1 => Just(Op::SyncAll),
    ];
    vec(op, 0..40)
}

/// Generates the ranges and bucket count of a tree.
fn shapes() -> impl Strategy<Value = (RangeSet, BucketCount)> {
    let range = (any::<u64>(), any::<u64>()).prop_map(|(after, to)| TokenRange {
        after: Token(after),
        to: Token(to),
    });
    let buckets = (0_u32..=7).prop_map(|exponent| BucketCount::new(1 << exponent).unwrap());
    (vec(range, 0..5).prop_map(RangeSet::from_iter), buckets)
}

fn key(number: u8) -> Key {
    Key::new(format!("key {number}").as_bytes()).unwrap()
}

/// Applies a record change to a tree. Tests substitute buggy versions.
type UpdateTree = fn(&mut Tree, &Key, &Siblings, &Siblings);

fn update_tree(tree: &mut Tree, key: &Key, before: &Siblings, after: &Siblings) {
    tree.update(
        key.token(),
        record_digest(key, before),
        record_digest(key, after),
    );
}

struct Store {
    storage: Storage,
    tree: Tree,
    update_tree: UpdateTree,
}

impl Store {
    fn join(&mut self, key: &Key, record: &Siblings) {
        let before = self.storage.get(key);
        self.storage.join(key, record);
        (self.update_tree)(&mut self.tree, key, &before, &self.storage.get(key));
    }

    fn contents(&self) -> BTreeMap<Key, Siblings> {
        let records = self.storage.records();
        let within = records.filter(|(key, _)| self.tree.ranges().contains(key.token()));
        within
            .map(|(key, record)| (key.clone(), record.clone()))
            .collect()
    }
}

fn stores(
    ops: &[Op],
    (ranges, buckets): (RangeSet, BucketCount),
    update_tree: UpdateTree,
) -> [Store; 2] {
    let store = || Store {
        storage: Storage::default(),
        tree: Tree::empty(1, ranges.clone(), buckets),
        update_tree,
    };
    let mut stores = [store(), store()];
    for (counter, op) in (1..).zip(ops) {
        match *op {
            Op::Write {
                side,
                key: number,
                blind,
                value,
            } => {
                let (key, side) = (key(number), usize::from(side));
                let mut record = stores[side].storage.get(&key);
                let context = if blind {
                    VersionVector::default()
                } else {
                    record.context()
                };
                let node = NodeId(side as u32);
                let actor = Actor { node, since: 1 };
                let value = value.map(|byte| Value::new(&[byte]).unwrap());
                record.write(Dot { actor, counter }, context, value);
                stores[side].join(&key, &record);
            }
            Op::Pull { side, key: number } => {
                let (key, side) = (key(number), usize::from(side));
                let record = stores[1 - side].storage.get(&key);
                stores[side].join(&key, &record);
            }
            Op::SyncAll => {
                for number in 0..KEYS {
                    for side in [0, 1] {
                        let record = stores[1 - side].storage.get(&key(number));
                        stores[side].join(&key(number), &record);
                    }
                }
            }
        }
    }
    stores
}

fn check_matches_rebuild(
    (ops, shape): (Vec<Op>, (RangeSet, BucketCount)),
    update_tree: UpdateTree,
) -> Result<(), TestCaseError> {
    for store in stores(&ops, shape.clone(), update_tree) {
        let rebuilt = Tree::build(&store.storage, 1, shape.0.clone(), shape.1);
        prop_assert_eq!(store.tree, rebuilt);
    }
    Ok(())
}

#[test]
fn incremental_tree_matches_rebuild() {
    let test = "incremental_tree_matches_rebuild";
    holds(test, 512, (ops(), shapes()), |input| {
        check_matches_rebuild(input, update_tree)
    });
}

#[test]
fn catches_update_that_keeps_old_digest() {
    let only_adds: UpdateTree =
        |tree, key, _, after| tree.update(key.token(), 0, record_digest(key, after));
    assert!(is_broken(512, (ops(), shapes()), |input| {
        check_matches_rebuild(input, only_adds)
    }));
}

fn check_differing_buckets(
    (ops, shape): (Vec<Op>, (RangeSet, BucketCount)),
    update_tree: UpdateTree,
) -> Result<(), TestCaseError> {
    let [one, other] = stores(&ops, shape, update_tree);
    let (left, right) = (one.contents(), other.contents());
    let keys: BTreeSet<&Key> = left.keys().chain(right.keys()).collect();
    let empty = Siblings::default();
    let record =
        |contents: &BTreeMap<Key, Siblings>, key| contents.get(key).unwrap_or(&empty).clone();
    let different = keys
        .into_iter()
        .filter(|key| record(&left, key) != record(&right, key));
    let buckets: BTreeSet<u32> = different
        .map(|key| one.tree.buckets.bucket_of(key.token()).unwrap())
        .collect();
    prop_assert_eq!(one.tree.root() == other.tree.root(), buckets.is_empty());
    let reported = one.tree.differing(&other.tree).unwrap();
    prop_assert_eq!(reported, Vec::from_iter(buckets));
    Ok(())
}

#[test]
fn reports_exactly_the_differing_buckets() {
    let test = "reports_exactly_the_differing_buckets";
    holds(test, 512, (ops(), shapes()), |input| {
        check_differing_buckets(input, update_tree)
    });
}

#[test]
fn catches_incomplete_record_digests() {
    let keys_only: UpdateTree = |tree, key, before, after| {
        let digest = |record: &Siblings| u64::from(!record.is_empty()) * key.token().0;
        tree.update(key.token(), digest(before), digest(after));
    };
    let values_only: UpdateTree = |tree, key, before, after| {
        let digest = |record: &Siblings| {
            record
                .values()
                .map(|value| u64::from(value.bytes()[0]))
                .sum()
        };
        tree.update(key.token(), digest(before), digest(after));
    };
    let counts_only: UpdateTree = |tree, key, before, after| {
        let digest = |record: &Siblings| record.versions().len() as u64;
        tree.update(key.token(), digest(before), digest(after));
    };
    for bug in [keys_only, values_only, counts_only] {
        assert!(is_broken(512, (ops(), shapes()), |input| {
            check_differing_buckets(input, bug)
        }));
    }
}

#[test]
fn buckets_partition_the_ranges() {
    let test = "buckets_partition_the_ranges";
    holds(
        test,
        256,
        (shapes(), vec(any::<u64>(), 20)),
        |(shape, tokens)| {
            let tree = Tree::empty(1, shape.0.clone(), shape.1);
            let buckets: Vec<u32> = (0..shape.1.get()).collect();
            prop_assert_eq!(&tree.tokens(&buckets), &shape.0);
            let ends = shape.0.ranges().flat_map(|range| [range.after, range.to]);
            for token in ends.chain(tokens.into_iter().map(Token)) {
                let bucket = tree.buckets.bucket_of(token);
                prop_assert_eq!(bucket.is_some(), shape.0.contains(token));
                for &each in &buckets {
                    let within = tree.tokens(&[each]).contains(token);
                    prop_assert_eq!(within, bucket == Some(each));
                }
            }
            Ok(())
        },
    );
}

#[test]
fn rejects_mismatched_scopes() {
    let whole = || RangeSet::from(TokenRange::whole(Token(5)));
    let part = || {
        RangeSet::from(TokenRange {
            after: Token(5),
            to: Token(6),
        })
    };
    let buckets = |count| BucketCount::new(count).unwrap();
    let tree = Tree::empty(3, whole(), buckets(64));
    for (other, reason) in [
        (Tree::empty(4, whole(), buckets(64)), ScopeMismatch::Version),
        (
            Tree::empty(3, whole(), buckets(128)),
            ScopeMismatch::Buckets,
        ),
        (Tree::empty(3, part(), buckets(64)), ScopeMismatch::Ranges),
    ] {
        assert_eq!(tree.differing(&other), Err(reason));
    }
    assert_eq!(tree.differing(&tree), Ok(Vec::new()));
}

#[test]
fn levels_follow_the_fan_out() {
    let whole = RangeSet::from(TokenRange::whole(Token(0)));
    let mut tree = Tree::empty(1, whole, BucketCount::new(64).unwrap());
    tree.update(Token(7), 0, 42);
    assert_eq!((tree.height(), tree.root()), (2, 42));
    assert!(tree.children(2, 0).eq(0..2));
    assert!(tree.children(1, 1).eq(32..64));
    assert_eq!((tree.digest(0, 0), tree.digest(0, 64)), (Some(42), None));
}

#[test]
fn equal_digests_do_not_cancel() {
    let whole = RangeSet::from(TokenRange::whole(Token(0)));
    let mut tree = Tree::empty(1, whole, BucketCount::default());
    for _ in 0..2 {
        tree.update(Token(9), 0, 77);
    }
    assert_ne!(tree.root(), 0);
}

#[test]
fn unmodified_preloaded_row_has_zero_digest() {
    let row = Siblings::preloaded(Value::new(b"7").unwrap());
    assert_eq!(record_digest(&key(1), &row), 0);
    assert_eq!(record_digest(&key(1), &Siblings::default()), 0);
    let mut written = row;
    let dot = Dot {
        counter: 2,
        ..Dot::PRELOADED
    };
    written.write(dot, VersionVector::default(), None);
    assert_ne!(record_digest(&key(1), &written), 0);
}

#[test]
fn cache_evicts_least_recently_used_tree() {
    let mut cache = TreeCache::default();
    let storage: Storage = Storage::default();
    let buckets = BucketCount::default();
    let whole = || RangeSet::from(TokenRange::whole(Token(0)));
    let built = |cache: &mut TreeCache, node| {
        let mut built = false;
        let ranges = || {
            built = true;
            whole()
        };
        let Ok(_) = cache.get_or_build(NodeId(node), 1, buckets, ranges, &storage, 0);
        built
    };
    for node in 0..cache::TREES_MAX as u32 {
        assert!(built(&mut cache, node));
    }
    assert!(!built(&mut cache, 0), "the tree should be cached");
    assert!(built(&mut cache, 99), "a new peer needs a new tree");
    assert!(!built(&mut cache, 0) && built(&mut cache, 1));
    let Ok(other) = cache.get_or_build(NodeId(0), 2, buckets, whole, &storage, 0);
    assert_eq!(other.unwrap().scope().version, 2);
}
