//! Checks every ring query against the reference model.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::model::Model;
use super::*;
use crate::property::holds;

/// A change to a ring. Existing nodes are selected by index.
#[derive(Clone, Debug)]
enum Change {
    Add(NodeParams),
    Remove(usize),
    Reweight(usize, u32),
    Rezone(usize, u8),
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn preference_lists_match_model() {
    let inputs = (
        node_params(12),
        1_u32..40,
        prop::collection::vec(any::<u64>(), 20),
        1_u32..=9,
    );
    holds(
        "preference_lists_match_model",
        150,
        inputs,
        |(nodes, virtual_nodes, random_tokens, n)| {
            let nodes = specs(1, &nodes);
            let ring = Ring::with_nodes(virtual_nodes, nodes.clone()).unwrap();
            let model = Model::new(virtual_nodes, &nodes);
            check_batch_lookup(&ring, &boundary_tokens(&ring, &random_tokens))?;
            for token in boundary_tokens(&ring, &random_tokens) {
                let nearest = model.order(token).first().map(|node| node.id);
                prop_assert_eq!(ring.primary(token), nearest);
                for spread in [Spread::Any, Spread::Zones] {
                    let replication = Replication { n, spread };
                    let list = ring.preference_list(token, replication);
                    let mut expected = model.list(token, replication);
                    expected.truncate(REPLICAS_MAX);
                    prop_assert_eq!(&*list, &*expected, "{:?} {:?}", token, spread);
                }
            }
            Ok(())
        },
    );
}

/// Checks batch lookups against single lookups, with output buffers of several lengths.
fn check_batch_lookup(ring: &Ring, tokens: &[Token]) -> Result<(), TestCaseError> {
    let one_by_one: Option<Vec<NodeId>> = tokens.iter().map(|&token| ring.primary(token)).collect();
    let expected = one_by_one.unwrap_or_default();
    for capacity in [expected.len() + 3, expected.len(), expected.len() / 2] {
        let mut owners = vec![NodeId(u32::MAX); capacity];
        let found = ring.primaries(tokens, &mut owners);
        prop_assert_eq!(found, capacity.min(expected.len()));
        prop_assert_eq!(&owners[..found], &expected[..found]);
    }
    Ok(())
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn points_and_ranges_match_model() {
    let inputs = (node_params(12), 1_u32..60);
    holds(
        "points_and_ranges_match_model",
        150,
        inputs,
        |(nodes, virtual_nodes)| {
            let nodes = specs(1, &nodes);
            let ring = Ring::with_nodes(virtual_nodes, nodes.clone()).unwrap();
            check_ranges(&ring, &Model::new(virtual_nodes, &nodes))
        },
    );
}

#[test]
fn lookups_on_large_ring() {
    let names: Vec<String> = (0..500)
        .map(|i| format!("10.0.{}.{}:6379", i / 250, i % 250))
        .collect();
    let ring = Ring::with_nodes(64, named(names.iter().map(String::as_str))).unwrap();
    let points: Vec<(Token, NodeId)> = ring.points().collect();
    assert_eq!(points.len(), 500 * 64);
    assert!(points.is_sorted());
    for (index, &(token, owner)) in points.iter().enumerate() {
        let (next, next_owner) = points[(index + 1) % points.len()];
        assert_eq!(ring.primary(token), Some(owner));
        assert_eq!(
            ring.primary(Token(token.0.wrapping_add(1))),
            Some(next_owner)
        );
        let between = TokenRange {
            after: token,
            to: next,
        };
        assert_eq!(ring.range_at(next), Some((between, next_owner)));
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn incremental_changes_match_rebuild() {
    let change = prop_oneof![
        3 => (200_u32..400, 0_u32..4_000, 0_u8..4).prop_map(Change::Add),
        3 => any::<usize>().prop_map(Change::Remove),
        2 => (any::<usize>(), 0_u32..6_000).prop_map(|(index, weight)| Change::Reweight(index, weight)),
        1 => (any::<usize>(), 0_u8..4).prop_map(|(index, zone)| Change::Rezone(index, zone)),
    ];
    let inputs = (
        node_params(30),
        1_u32..200,
        prop::collection::vec(change, 0..25),
        prop::collection::vec(any::<u64>(), 50),
    );
    holds(
        "incremental_changes_match_rebuild",
        60,
        inputs,
        |(nodes, virtual_nodes, changes, random_tokens)| {
            let mut ring = Ring::with_nodes(virtual_nodes, specs(1, &nodes)).unwrap();
            for (id, change) in (1_000..).zip(changes) {
                apply(&mut ring, id, change);
                let fresh = Ring::with_nodes(virtual_nodes, ring.nodes().cloned()).unwrap();
                prop_assert_eq!(&ring, &fresh);
                prop_assert!(ring.points().eq(fresh.points()));
                prop_assert_eq!(ring.point_count(), fresh.point_count());
                for &token in &random_tokens {
                    for spread in [Spread::Any, Spread::Zones] {
                        let replication = Replication { n: 5, spread };
                        let list = ring.preference_list(Token(token), replication);
                        prop_assert_eq!(list, fresh.preference_list(Token(token), replication));
                    }
                }
            }
            check_ranges(
                &ring,
                &Model::new(virtual_nodes, &ring.nodes().cloned().collect::<Vec<_>>()),
            )
        },
    );
}

fn apply(ring: &mut Ring, id: u32, change: Change) {
    let ids: Vec<NodeId> = ring.nodes().map(|node| node.id).collect();
    let chosen = |index: usize| (!ids.is_empty()).then(|| ids[index % ids.len()]);
    match change {
        Change::Add(params) => {
            let node = specs(id, &[params]).remove(0);
            let taken = ring.nodes().any(|other| other.name == node.name);
            assert_eq!(ring.add(node).is_err(), taken);
        }
        Change::Remove(index) => {
            if let Some(id) = chosen(index) {
                assert_eq!(ring.remove(id).unwrap().id, id);
            }
        }
        Change::Reweight(index, weight) => {
            if let Some(id) = chosen(index) {
                ring.reweight(id, Weight::from_thousandths(weight).unwrap())
                    .unwrap();
            }
        }
        Change::Rezone(index, zone) => {
            if let Some(id) = chosen(index) {
                let zone = ["", "a", "b", "c"][usize::from(zone)].parse().unwrap();
                ring.rezone(id, zone).unwrap();
            }
        }
    }
}

/// Checks that the ring's points, ranges and widths agree with the model's token owners.
fn check_ranges(ring: &Ring, model: &Model) -> Result<(), TestCaseError> {
    let points: Vec<(Token, NodeId)> = ring.points().collect();
    prop_assert!(points.is_sorted_by(|a, b| a.0 < b.0));
    prop_assert_eq!(points.len(), ring.point_count());
    let mut widths = std::collections::BTreeMap::<NodeId, u128>::new();
    let owners = model.owners();
    let mut last = points.last().map(|&(token, _)| token);
    for ((range, owner), &(token, _)) in ring.ranges().zip(&points) {
        prop_assert_eq!(range.to, token);
        prop_assert_eq!(Some(range.after), last.replace(token));
        prop_assert_eq!(owners.get(&token), Some(&owner));
        prop_assert_eq!(ring.range_at(token), Some((range, owner)));
        prop_assert_eq!(
            ring.range_at(Token(range.after.0.wrapping_add(1))),
            Some((range, owner))
        );
        *widths.entry(owner).or_default() += range.width();
    }
    prop_assert_eq!(ring.ranges().count(), points.len());
    let ranges: Vec<_> = ring.ranges().collect();
    for (index, (range, _)) in ranges.iter().enumerate() {
        let inside = Token(range.after.0.wrapping_add(1));
        let rotated = ranges[index..].iter().chain(&ranges[..index]).copied();
        // Going all the way round from every range of a large ring would take quadratic time.
        let goes_round = index % ranges.len().div_ceil(100) == 0;
        let length = if goes_round { usize::MAX } else { 20 };
        for start in [inside, range.to] {
            let found = ring.ranges_from(start).take(length);
            prop_assert!(found.eq(rotated.clone().take(length)));
        }
    }
    for node in ring.nodes() {
        let owned = points.iter().filter(|&&(_, owner)| owner == node.id);
        let owned: Vec<Token> = owned.map(|&(token, _)| token).collect();
        prop_assert_eq!(ring.tokens_of(node.id), owned);
        let width = widths.get(&node.id).copied().unwrap_or(0);
        prop_assert_eq!(ring.width_of(node.id), width);
        prop_assert_eq!(ring.node(node.id), Some(node));
    }
    let storage_nodes = ring
        .nodes()
        .filter(|node| node.weight != Weight::ZERO)
        .count();
    prop_assert_eq!(ring.storage_nodes(), storage_nodes);
    Ok(())
}
