//! Checks movements against per-token lookups on both rings.

use std::collections::BTreeSet;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::property::holds;
use crate::ring::hash::Token;
use crate::ring::tests::boundary_tokens;
use crate::ring::tests::collision::{NAME, SHIFTED, TWIN};

/// Returns the labels of the ranges that contain `token`.
fn labels_at<L: Ord>(token: Token, ranges: impl Iterator<Item = (TokenRange, L)>) -> BTreeSet<L> {
    let holding = ranges.filter(|(range, _)| range.contains(token));
    holding.map(|(_, label)| label).collect()
}

/// Applies the sender rule documented on `Movement` to one token.
fn senders(before: &[NodeId], after: &[NodeId], alive: &[NodeId]) -> BTreeSet<(NodeId, NodeId)> {
    let gained: Vec<_> = after.iter().filter(|node| !before.contains(node)).collect();
    let lost: Vec<_> = before.iter().filter(|node| !after.contains(node)).collect();
    let mut pairs: Vec<(NodeId, NodeId)> = Vec::new();
    for index in 0..gained.len().max(lost.len()) {
        match (lost.get(index), gained.get(index)) {
            (Some(from), Some(to)) => pairs.push((**from, **to)),
            (None, Some(to)) => pairs.extend(before.iter().map(|from| (*from, **to))),
            (Some(from), None) => pairs.extend(after.iter().map(|to| (**from, *to))),
            (None, None) => {}
        }
    }
    let replaced = |(from, to): (NodeId, NodeId)| {
        let substitutes = alive.iter().filter(move |_| !alive.contains(&from));
        let itself = alive.iter().filter(move |node| **node == from);
        itself.chain(substitutes).map(move |sender| (*sender, to))
    };
    let sent = pairs.into_iter().flat_map(replaced);
    sent.filter(|(from, to)| from != to).collect()
}

fn is_exact(
    movement: &Movement,
    before: ReplicatedRing<'_>,
    after: ReplicatedRing<'_>,
    alive: impl Fn(NodeId) -> bool,
    random_tokens: &[u64],
) -> Result<(), TestCaseError> {
    let tokens = boundary_tokens(before.ring, random_tokens).into_iter();
    for token in tokens.chain(boundary_tokens(after.ring, &[])) {
        let old = before.replicas(token);
        let new = after.replicas(token);
        let live: Vec<NodeId> = old.iter().copied().filter(|&node| alive(node)).collect();
        let primaries = old.first().copied().zip(new.first().copied());
        let moved = primaries.filter(|(from, to)| from != to);

        let moves = movement.primaries.iter().map(|m| (m.range, (m.from, m.to)));
        prop_assert_eq!(labels_at(token, moves), moved.into_iter().collect());
        let copies = movement.copies.iter().map(|m| (m.range, (m.from, m.to)));
        prop_assert_eq!(
            labels_at(token, copies),
            senders(&old, &new, &live),
            "{:?} {:?}",
            old,
            new
        );
        let gains = movement.gains.iter().map(|m| (m.range, m.node));
        let gained = new.iter().copied().filter(|node| !old.contains(node));
        let had_replicas = !old.is_empty();
        prop_assert_eq!(
            labels_at(token, gains),
            gained.filter(|_| had_replicas).collect()
        );
        let drops = movement.drops.iter().map(|m| (m.range, m.node));
        let dropped = old.iter().copied().filter(|node| !new.contains(node));
        prop_assert_eq!(labels_at(token, drops), dropped.collect());

        let covers =
            |ranges: &[TokenRange]| !labels_at(token, ranges.iter().map(|&r| (r, ()))).is_empty();
        let held = moved.is_some_and(|(_, to)| old.contains(&to));
        prop_assert_eq!(covers(&movement.rerouted), held);
        prop_assert_eq!(
            covers(&movement.to_copy),
            moved.is_some() && !held && !live.is_empty()
        );
        let gone = old != new && !old.is_empty() && (live.is_empty() || new.is_empty());
        prop_assert_eq!(covers(&movement.lost), gone);
    }
    let copies = movement.copies.iter().map(|m| (m.range, (m.from, m.to)));
    is_merged(copies)?;
    is_merged(movement.primaries.iter().map(|m| (m.range, (m.from, m.to))))?;
    is_merged(movement.gains.iter().map(|m| (m.range, m.node)))?;
    is_merged(movement.drops.iter().map(|m| (m.range, m.node)))?;
    for ranges in [&movement.rerouted, &movement.to_copy, &movement.lost] {
        is_merged(ranges.iter().map(|&range| (range, ())))?;
    }
    Ok(())
}

/// Checks that the ranges are sorted and that no adjacent ones share a label.
fn is_merged<L: Ord + Clone>(
    ranges: impl Iterator<Item = (TokenRange, L)>,
) -> Result<(), TestCaseError> {
    let ranges: Vec<_> = ranges.collect();
    prop_assert!(ranges.is_sorted_by_key(|(range, label)| (range.to, label.clone())));
    let whole = |range: &TokenRange| range.width() == TokenRange::RING_WIDTH;
    let parts = || ranges.iter().filter(|(range, _)| !whole(range));
    let starts: BTreeSet<_> = parts().map(|(range, label)| (range.after, label)).collect();
    let ends: BTreeSet<_> = parts().map(|(range, label)| (range.to, label)).collect();
    prop_assert_eq!(ends.len(), parts().count());
    prop_assert!(starts.is_disjoint(&ends));
    Ok(())
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn movements_are_exact() {
    let inputs = (
        changes(9, 16, 12),
        (replications(), replications(), any::<bool>()),
        any::<u8>(),
        prop::collection::vec(any::<u64>(), 30),
    );
    holds(
        "movements_are_exact",
        250,
        inputs,
        |(change, (old_replication, other, same_replication), dead, random_tokens)| {
            let (before, after) = change.rings();
            let new_replication = if same_replication {
                old_replication
            } else {
                other
            };
            let (before, after) = ((&before, old_replication), (&after, new_replication));
            // One in eight of the nodes is dead, or none.
            let alive = |node: NodeId| dead > 127 || node.0 % 8 != u32::from(dead % 8);
            let movement = Movement::between(before, after, alive);
            is_exact(
                &movement,
                before.into(),
                after.into(),
                alive,
                &random_tokens,
            )?;
            if old_replication.spread == new_replication.spread {
                prop_assert_eq!(primary_moves(before.0, after.0), movement.primaries);
            }
            Ok(())
        },
    );
}

fn replications() -> impl Strategy<Value = Replication> {
    let spread = prop_oneof![Just(ANY), Just(Spread::Zones)];
    (1_u32..=5, spread).prop_map(|(n, spread)| Replication { n, spread })
}

#[test]
fn exchanges_connect_all_old_and_new_replicas() {
    let inputs = (changes(7, 8, 12), replications(), replications());
    let test = "exchanges_connect_all_old_and_new_replicas";
    holds(
        test,
        100,
        inputs,
        |(change, old_replication, new_replication)| {
            let (before, after) = change.rings();
            let sent = exchanges((&before, old_replication), (&after, new_replication));
            let sent = || sent.iter().map(|copy| (copy.range, (copy.from, copy.to)));
            for token in boundary_tokens(&before, &[]) {
                let old = before.preference_list(token, old_replication);
                let new = after.preference_list(token, new_replication);
                let pairs = old
                    .iter()
                    .flat_map(|&from| new.iter().map(move |&to| (from, to)));
                let expected: BTreeSet<_> = pairs.filter(|(from, to)| from != to).collect();
                prop_assert_eq!(labels_at(token, sent()), expected);
            }
            is_merged(sent())
        },
    );
}

/// Covers adding and removing a node whose points shadow another's.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn exact_with_colliding_names() {
    let nodes = named([NAME, SHIFTED, "amber", "birch", TWIN]);
    let ring = |ids: &[usize]| {
        let chosen = ids.iter().map(|&at| nodes[at].clone());
        Ring::with_nodes(64, chosen).unwrap()
    };
    let rings = [
        &[0, 2, 3][..],
        &[0, 1, 2, 3],
        &[1, 2, 3],
        &[0, 1, 2, 3, 4],
        &[2, 3, 4],
    ]
    .map(ring);
    for (before, after) in rings
        .iter()
        .flat_map(|one| rings.iter().map(move |two| (one, two)))
    {
        for n in 1..=3 {
            let replication = Replication { n, spread: ANY };
            let movement =
                Movement::between((before, replication), (after, replication), all_alive);
            is_exact(
                &movement,
                (before, replication).into(),
                (after, replication).into(),
                all_alive,
                &[],
            )
            .unwrap();
            assert_eq!(primary_moves(before, after), movement.primaries);
        }
    }
}

#[test]
fn dead_nodes_do_not_send() {
    let before = Ring::with_nodes(16, named(["amber", "birch", "cedar", "delta"])).unwrap();
    let mut after = before.clone();
    after.remove(NodeId(1)).unwrap();
    let two = Replication { n: 2, spread: ANY };
    let alive = |node| node != NodeId(1);
    let movement = Movement::between((&before, two), (&after, two), alive);
    is_exact(
        &movement,
        (&before, two).into(),
        (&after, two).into(),
        alive,
        &[],
    )
    .unwrap();
    assert!(movement.copies().iter().all(|copy| copy.from != NodeId(1)));
    assert_eq!(movement.lost(), [], "the other replica is alive");
    assert_eq!(movement.rerouted_width(), movement.moved_width());

    let one = Replication { n: 1, spread: ANY };
    let alone = Movement::between((&before, one), (&after, one), alive);
    assert_eq!(alone.lost_width(), before.width_of(NodeId(1)));
    assert_eq!(alone.copies(), []);
}

#[test]
fn full_replacement_is_one_range() {
    let [amber, birch] = ["amber", "birch"].map(|name| named([name]));
    let mut birch = birch;
    birch[0].id = NodeId(2);
    let before = Ring::with_nodes(32, amber).unwrap();
    let after = Ring::with_nodes(32, birch).unwrap();
    let three = Replication { n: 3, spread: ANY };
    let movement = Movement::between((&before, three), (&after, three), all_alive);
    assert_eq!(movement.primaries().len(), 1);
    assert_eq!(movement.moved_width(), TokenRange::RING_WIDTH);
    assert_eq!(movement.to_copy_width(), TokenRange::RING_WIDTH);
    let empty = Ring::new(32).unwrap();
    let gone = Movement::between((&after, three), (&empty, three), all_alive);
    assert_eq!(gone.lost_width(), TokenRange::RING_WIDTH);
    let nothing = Movement::between((&empty, three), (&after, three), all_alive);
    assert_eq!(
        nothing,
        Movement::default(),
        "an empty ring has no data to move"
    );
}

/// Verifies that `is_exact` rejects each kind of incorrect movement.
#[test]
fn detects_incorrect_movement() {
    let names = ["amber", "birch", "cedar", "delta", "elder", "fir"];
    let before = Ring::with_nodes(8, named(names)).unwrap();
    let mut after = before.clone();
    after.remove(NodeId(2)).unwrap();
    let mut joining = named(["gorse"]).remove(0);
    joining.id = NodeId(7);
    after.add(joining).unwrap();
    let three = Replication { n: 3, spread: ANY };
    let right = Movement::between((&before, three), (&after, three), all_alive);
    let check = |movement: &Movement| {
        is_exact(
            movement,
            (&before, three).into(),
            (&after, three).into(),
            all_alive,
            &[],
        )
    };
    check(&right).unwrap();
    let assert_detected = |change: fn(&mut Movement)| {
        let mut wrong = right.clone();
        change(&mut wrong);
        assert_ne!(wrong, right);
        assert!(check(&wrong).is_err());
    };
    assert_detected(|wrong| wrong.primaries.truncate(1));
    assert_detected(|wrong| wrong.copies.truncate(2));
    assert_detected(|wrong| wrong.drops.truncate(1));
    assert_detected(|wrong| wrong.to_copy.truncate(1));
    assert_detected(|wrong| wrong.rerouted.truncate(1));
    assert_detected(|wrong| wrong.lost.push(TokenRange::whole(Token(0))));
    assert_detected(|wrong| wrong.copies[0].to = wrong.copies[0].from);
    assert_detected(|wrong| wrong.primaries[0].range.after.0 -= 1);
    assert_detected(|wrong| wrong.primaries[0].range.to.0 -= 1);
    assert_detected(|wrong| wrong.copies.swap(0, 1));
}
