//! Tests of the [`Placement`] contract and of algorithm-specific guarantees.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::prelude::*;
use ringlab_core::internal::property::{holds, is_broken};

mod non_ascii;
mod systems;

use super::registry::{Descriptor, Family, Kind};
use super::*;

const KEYS: u32 = 4_000;

fn key(number: u32) -> [u8; 8] {
    u64::from(number)
        .wrapping_mul(0x9e37_79b9_7f4a_7c15)
        .to_le_bytes()
}

fn nodes(weights: &[u32]) -> Vec<WeightedNode> {
    let node = |(number, &weight): (usize, &u32)| {
        WeightedNode::with_weight(&format!("node-{number}"), weight).unwrap()
    };
    weights.iter().enumerate().map(node).collect()
}

/// Returns the name of each test key's owner.
fn owners(placement: &dyn Placement) -> Vec<String> {
    let owner = |number| {
        let owner = placement.primary(&key(number)).expect("a node owns keys");
        placement.nodes()[owner].name.to_string()
    };
    (0..KEYS).map(owner).collect()
}

fn named(name: &str) -> Descriptor {
    name.parse().unwrap()
}

fn general_purpose() -> impl Iterator<Item = Descriptor> {
    registry::all().filter(|entry| entry.family() == Family::General)
}

fn takes_weights(algorithm: Descriptor) -> bool {
    algorithm.weights().is_some()
}

/// Returns the general-purpose algorithms that move the minimum number of keys on a change.
fn minimal_movement_algorithms() -> impl Iterator<Item = Descriptor> {
    general_purpose().filter(|algorithm| !matches!(algorithm.kind(), Kind::Modulo | Kind::Maglev))
}

/// Returns whether weights have an upper limit. Algorithms that use only relative shares have none.
fn has_weight_limit(algorithm: Descriptor) -> bool {
    match algorithm.kind() {
        Kind::Partitions | Kind::Rendezvous | Kind::Maglev => false,
        Kind::System(system) => {
            let by_share = [
                "libmemcached-weighted",
                "twemproxy",
                "twemproxy-md5",
                "hashring",
            ];
            let more = ["uhashring-ketama", "envoy-ring-hash", "envoy-maglev"];
            !by_share.contains(&system.name()) && !more.contains(&system.name())
        }
        _ => true,
    }
}

/// Counts the keys that moved between two nodes other than `changed`.
fn moved_between_others(before: &[String], after: &[String], changed: &str) -> usize {
    let pairs = before.iter().zip(after);
    pairs
        .filter(|(from, to)| from != to && *from != changed && *to != changed)
        .count()
}

#[test]
fn owners_are_distinct_and_start_with_primary() {
    for algorithm in registry::all() {
        for count in [1, 2, 3, 17] {
            let placement = algorithm.place(nodes(&vec![1; count])).unwrap();
            for number in 0..100 {
                let mut owners = [usize::MAX; 20];
                let found = placement.first(&key(number), &mut owners);
                assert_eq!(found, count, "{algorithm}");
                assert_eq!(
                    placement.primary(&key(number)),
                    Some(owners[0]),
                    "{algorithm}"
                );
                owners[..found].sort_unstable();
                assert!(owners[..found].iter().copied().eq(0..count), "{algorithm}");
                let mut three = [usize::MAX; 3];
                assert_eq!(
                    placement.first(&key(number), &mut three),
                    count.min(3),
                    "{algorithm}"
                );
            }
        }
    }
}

#[test]
fn empty_placement_has_no_owners() {
    for algorithm in registry::all() {
        let placement = algorithm.place(Vec::new()).unwrap();
        assert_eq!(placement.primary(b"key"), None, "{algorithm}");
        assert_eq!(placement.first(b"key", &mut [0; 3]), 0, "{algorithm}");
    }
}

#[test]
fn keys_are_spread_by_weight() {
    for algorithm in general_purpose() {
        let weights: &[u32] = if takes_weights(algorithm) {
            &[1, 2, 0, 3, 4]
        } else {
            &[1; 5]
        };
        let placement = algorithm.place(nodes(weights)).unwrap();
        let mut counts = [0_u32; 5];
        for number in 0..KEYS {
            counts[placement.primary(&key(number)).unwrap()] += 1;
        }
        let total: u32 = weights.iter().sum();
        for (&weight, &count) in weights.iter().zip(&counts) {
            let fair = KEYS * weight / total;
            // Allow for the imbalance of 21 probes or 160 virtual nodes.
            assert!(count.abs_diff(fair) <= fair / 3, "{algorithm}: {counts:?}");
        }
    }
}

#[test]
fn add_moves_keys_only_to_new_node() {
    for algorithm in minimal_movement_algorithms() {
        let mut placement = algorithm.place(nodes(&[1; 9])).unwrap();
        let before = owners(&*placement);
        placement.add(WeightedNode::named("new").unwrap()).unwrap();
        let after = owners(&*placement);
        assert_eq!(
            moved_between_others(&before, &after, "new"),
            0,
            "{algorithm}"
        );
        assert!(after.iter().any(|owner| owner == "new"), "{algorithm}");
    }
}

#[test]
fn remove_moves_only_keys_of_removed_node() {
    for algorithm in minimal_movement_algorithms() {
        let mut placement = algorithm.place(nodes(&[1; 9])).unwrap();
        let before = owners(&*placement);
        let last = "node-8";
        let removed = if algorithm == named("jump") {
            last
        } else {
            "node-4"
        };
        placement.remove(removed).unwrap();
        let after = owners(&*placement);
        assert_eq!(
            moved_between_others(&before, &after, removed),
            0,
            "{algorithm}"
        );
        assert!(after.iter().all(|owner| owner != removed), "{algorithm}");
    }
}

#[test]
fn maglev_moves_few_extra_keys() {
    let mut maglev = Maglev::new(nodes(&[1; 9])).unwrap();
    let before = owners(&maglev);
    maglev.remove("node-4").unwrap();
    let moved = moved_between_others(&before, &owners(&maglev), "node-4");
    assert!(moved > 0 && moved < KEYS as usize / 20, "{moved} of {KEYS}");
}

#[test]
fn name_based_placements_ignore_node_order() {
    for algorithm in [
        named("ring"),
        named("rendezvous"),
        named("maglev"),
        named("multi-probe"),
    ] {
        let mut list = nodes(&[1, 2, 3, 1, 2]);
        let before = owners(&*algorithm.place(list.clone()).unwrap());
        list.reverse();
        assert_eq!(
            before,
            owners(&*algorithm.place(list).unwrap()),
            "{algorithm}"
        );
    }
}

#[test]
fn failed_change_leaves_placement_unmodified() {
    for algorithm in general_purpose() {
        let mut placement = algorithm.place(nodes(&[1; 5])).unwrap();
        let before = owners(&*placement);
        let taken = WeightedNode::named("node-3").unwrap();
        let result = placement.add(taken.clone());
        assert_eq!(
            result,
            Err(PlacementError::NameTaken(taken.name)),
            "{algorithm}"
        );
        let unknown = || Err(PlacementError::UnknownNode("nobody".to_owned()));
        assert_eq!(placement.remove("nobody"), unknown(), "{algorithm}");
        assert_eq!(placement.reweight("nobody", 1), unknown(), "{algorithm}");
        let heavy = WeightedNode::with_weight("heavy", u32::MAX).unwrap();
        if has_weight_limit(algorithm) {
            assert!(placement.add(heavy).is_err(), "{algorithm}");
            assert!(
                placement.reweight("node-3", u32::MAX).is_err(),
                "{algorithm}"
            );
        }
        assert_eq!(placement.nodes(), nodes(&[1; 5]), "{algorithm}");
        assert_eq!(before, owners(&*placement), "{algorithm}");
    }
}

/// For name-based algorithms, a sequence of changes must give the same mapping as building from the
/// final node list.
#[test]
#[ignore = "nightly: long campaign"]
fn incremental_changes_match_rebuild() {
    let steps = prop::collection::vec((0_u8..12, 0_u32..4, any::<bool>()), 1..20);
    let property = |skip_removals: bool| {
        move |steps: Vec<(u8, u32, bool)>| {
            for algorithm in [named("ring"), named("rendezvous"), named("multi-probe")] {
                let mut changed = algorithm.place(Vec::new()).unwrap();
                for &(number, weight, keep) in &steps {
                    let name = format!("node-{number}");
                    let known = changed
                        .nodes()
                        .iter()
                        .any(|node| node.name.as_str() == name);
                    match (known, keep) {
                        (true, true) => changed.reweight(&name, weight).unwrap(),
                        (true, false) if skip_removals => {}
                        (true, false) => changed.remove(&name).unwrap(),
                        (false, _) => {
                            let node = WeightedNode::with_weight(&name, weight).unwrap();
                            changed.add(node).unwrap();
                        }
                    }
                }
                let mut expected: Vec<WeightedNode> = Vec::new();
                for &(number, weight, keep) in &steps {
                    let node =
                        WeightedNode::with_weight(&format!("node-{number}"), weight).unwrap();
                    match expected.iter().position(|other| other.name == node.name) {
                        Some(index) if keep => expected[index].weight = weight,
                        Some(index) => drop(expected.remove(index)),
                        None => expected.push(node),
                    }
                }
                let rebuilt = algorithm.place(expected).unwrap();
                for number in 0..50 {
                    let name = |placement: &dyn Placement| {
                        let owner = placement.primary(&key(number))?;
                        Some(placement.nodes()[owner].name.clone())
                    };
                    prop_assert_eq!(name(&*changed), name(&*rebuilt), "{}", algorithm);
                }
            }
            Ok(())
        }
    };
    let test = "incremental_changes_match_rebuild";
    holds(test, 100, steps.clone(), property(false));
    assert!(
        is_broken(100, steps, property(true)),
        "the property must detect a skipped removal"
    );
}

#[test]
fn jump_matches_reference_vectors() {
    // Generated by the paper's reference code, from the tests of github.com/dgryski/go-jump. Each
    // row lists the results for 1 to 19 buckets.
    let rows: [(u64, [u32; 19]); 3] = [
        (
            1,
            [0, 0, 0, 0, 0, 0, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 17, 17],
        ),
        (
            0xdead_beef,
            [0, 1, 2, 3, 3, 5, 5, 5, 5, 5, 5, 5, 5, 5, 5, 5, 16, 16, 16],
        ),
        (
            0x0ddc_0ffe_ebad_f00d,
            [0, 1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 15, 15, 15, 15],
        ),
    ];
    for (hash, buckets) in rows {
        for (count, bucket) in (1..).zip(buckets) {
            assert_eq!(jump_bucket(hash, count), bucket, "{hash:x} among {count}");
        }
    }
    assert_eq!(jump_bucket(256, 1_024), 520);
    assert_eq!(jump_bucket(42, 57), 43);
    assert_eq!(jump_bucket(0xdead_10cc, 666), 361);
    assert_eq!(jump_bucket(7, 0), 0);
}

#[test]
fn partition_counts_differ_by_at_most_one() {
    let mut partitions = Partitions::new(1_000, nodes(&[1; 7])).unwrap();
    let spread = |partitions: &Partitions| {
        let mut counts = vec![0; partitions.nodes().len()];
        for &owner in partitions.owners() {
            counts[usize::from(owner)] += 1;
        }
        counts.iter().max().unwrap() - counts.iter().min().unwrap()
    };
    assert_eq!(spread(&partitions), 1);
    for number in 0..20 {
        let before = partitions.owners().to_vec();
        partitions
            .add(WeightedNode::named(&format!("new-{number}")).unwrap())
            .unwrap();
        assert!(spread(&partitions) <= 1);
        let moved = before
            .iter()
            .zip(partitions.owners())
            .filter(|(from, to)| from != to);
        let new = partitions.nodes().len() - 1;
        assert!(moved.clone().all(|(_, &to)| usize::from(to) == new));
        assert!(moved.count() <= 1_000_usize.div_ceil(new + 1));
    }
    // A node's partitions must be scattered rather than contiguous.
    let owners = partitions.owners();
    let pieces = owners.windows(2).filter(|pair| pair[0] != pair[1]).count();
    assert!(pieces > 700, "{pieces}");
}

/// Assignment is round robin until each node reaches its quota, even with skewed weights.
#[test]
fn weighted_partitions_are_assigned_round_robin() {
    let partitions = Partitions::new(12, nodes(&[1, 4, 0, 1])).unwrap();
    assert_eq!(partitions.owners(), [0, 1, 3, 0, 1, 3, 1, 1, 1, 1, 1, 1]);
}

#[test]
fn anchor_capacity_is_clamped_to_node_limit() {
    let many = named("anchor").place(nodes(&[1; 1 << 15])).unwrap();
    assert_eq!(many.nodes().len(), 1 << 15);
}

#[test]
fn multi_probe_enforces_point_limit() {
    let heavy = MultiProbe::new(nodes(&[1 << 16; 257]));
    let (what, limit) = ("points", 1 << 24);
    assert_eq!(heavy.err(), Some(PlacementError::Full { what, limit }));
}

#[test]
fn registry_names_are_unique_and_include_every_system() {
    for entry in registry::all() {
        let namesakes = registry::all().filter(|other| other.name() == entry.name());
        assert_eq!(namesakes.count(), 1, "{entry}");
        assert_eq!(entry.name().parse(), Ok(entry));
    }
    assert!(
        registry::all()
            .filter_map(Descriptor::system)
            .eq(System::ALL)
    );
    assert!("maglef".parse::<Descriptor>().is_err());
}

#[test]
fn registered_limits_are_true() {
    for entry in registry::all() {
        assert_eq!(
            entry.place(nodes(&[1, 2])).is_ok(),
            entry.weights().is_some(),
            "{entry}"
        );
    }
}

#[test]
fn topology_agrees_with_bare_placement() {
    for entry in registry::all() {
        // Kafka needs these names.
        let node = |number: u8| WeightedNode::named(&number.to_string()).unwrap();
        let list: Vec<_> = (0..5).map(node).collect();
        let mut topology = Topology::new(entry, list.iter().map(Into::into).collect()).unwrap();
        let mut placement = entry.place(list).unwrap();
        assert_eq!(topology.algorithm(), Some(entry));
        for changed in [&mut topology as &mut dyn Placement, &mut *placement] {
            changed.add(node(5)).unwrap();
        }
        // A topology cleanses what carbon-c-relay would, so these keys are plain text.
        for number in 0..KEYS {
            let key = format!("key{number}").into_bytes();
            assert_eq!(topology.primary(&key), placement.primary(&key), "{entry}");
        }
    }
}

#[test]
fn constructors_reject_invalid_input() {
    assert!(Anchor::new(1, nodes(&[1, 1])).is_err());
    assert!(BoundedLoads::new(1_000, 160, nodes(&[1])).is_err());
    assert!(BoundedLoads::new(1_001, 160, nodes(&[1])).is_ok());
    assert!(Jump::new(nodes(&[2])).is_err());
    assert!(VirtualNodes::new(160, nodes(&[101])).is_err());
    assert!(Maglev::new([nodes(&[1]), nodes(&[1])].concat()).is_err());
    let unweighted = System::ALL
        .into_iter()
        .filter(|&system| Compatible::with_settings(system, nodes(&[2])).is_err());
    let names: Vec<_> = unweighted.map(System::name).collect();
    assert_eq!(names, ["libmemcached-ketama", "groupcache", "stathat"]);
}

#[test]
fn boxed_copy_is_independent() {
    let original = named("ring").place(nodes(&[1])).unwrap();
    let mut copy = original.boxed();
    copy.add(WeightedNode::named("new").unwrap()).unwrap();
    assert_eq!((original.nodes().len(), copy.nodes().len()), (1, 2));
}

#[test]
fn bounded_capacity_is_proportional_to_weight() {
    let mut bounded = BoundedLoads::new(2_000, 160, nodes(&[1, 3])).unwrap();
    for number in 1..100 {
        bounded.assign(&key(number));
    }
    assert_eq!([bounded.capacity(0), bounded.capacity(1)], [50, 150]);
}

#[test]
fn bounded_loads_respect_capacity() {
    let mut bounded = BoundedLoads::new(1_100, 20, nodes(&[1, 2, 1, 4])).unwrap();
    let ring = VirtualNodes::new(20, nodes(&[1, 2, 1, 4])).unwrap();
    let mut forwarded = None;
    for number in 0..KEYS {
        let owner = bounded.assign(&key(number)).unwrap();
        assert!(bounded.loads()[owner] <= bounded.capacity(owner));
        if Some(owner) != ring.primary(&key(number)) {
            forwarded = Some(key(number));
        }
    }
    assert_eq!(bounded.loads().iter().sum::<u64>(), u64::from(KEYS));
    for (owner, &weight) in [1_u64, 2, 1, 4].iter().enumerate() {
        let limit = (1_100 * u64::from(KEYS) * weight).div_ceil(8_000) + 1;
        assert!(bounded.loads()[owner] <= limit);
    }
    // A forwarded key returns to its ring owner once that node has spare capacity.
    let forwarded = forwarded.expect("a factor of 1.1 forwards at least one key");
    let owner = ring.primary(&forwarded).unwrap();
    let name = bounded.nodes()[owner].name.clone();
    (0..100).for_each(|_| bounded.release(name.as_str()));
    assert_eq!(bounded.primary(&forwarded), Some(owner));
}

/// A request may finish after its node was removed and the indices have shifted.
#[test]
fn release_ignores_removed_node() {
    let mut bounded = BoundedLoads::new(1_250, 20, nodes(&[1, 1, 1])).unwrap();
    for number in 0..30 {
        bounded.assign(&key(number));
    }
    let loads = bounded.loads().to_vec();
    bounded.remove("node-1").unwrap();
    bounded.release("node-1");
    assert_eq!(bounded.loads(), [loads[0], loads[2]]);
    bounded.release("node-2");
    assert_eq!(bounded.loads(), [loads[0], loads[2] - 1]);
}
