//! Tests change planning and the placements used at each step.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::ring::hash::Token;
use crate::ring::{NodeSpec, Replication, RingError, Spread, Weight, Zone};

const QUORUM: QuorumConfig = QuorumConfig {
    replication: Replication {
        n: 3,
        spread: Spread::Any,
    },
    r: 2,
    w: 2,
};

fn spec(id: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Zone::default(),
    }
}

fn ring(nodes: u32) -> Arc<Ring> {
    Arc::new(Ring::with_nodes(8, (0..nodes).map(spec)).unwrap())
}

fn placement(nodes: u32) -> Placement {
    let ring = ring(nodes);
    Placement {
        ring,
        sizes: QUORUM,
    }
}

fn change(request: &MembershipChange) -> Change {
    Change::plan(2, NodeId(0), placement(5), request).unwrap()
}

fn replacement() -> Change {
    change(&MembershipChange {
        add: vec![spec(5)],
        remove: vec![NodeId(1)],
        ..MembershipChange::default()
    })
}

fn tokens() -> impl Iterator<Item = Token> {
    (0_u64..500).map(|number| Token(number << 55))
}

#[test]
fn plan_copies_gained_ranges_and_drops_old_ones() {
    let change = replacement();
    for token in tokens() {
        let before = change.before.replicas(token);
        let after = change.after.replicas(token);
        for &node in &*change.nodes {
            let mut sent = change
                .copies
                .values()
                .filter_map(|targets| targets.get(&node));
            let received = sent.any(|ranges| ranges.contains(token));
            let gains = after.contains(&node) && !before.contains(&node);
            assert_eq!(received, gains, "{node:?} at {token:?}");
            assert!(!gains || change.targets.contains(&node));
            let drops = change.drops.get(&node);
            let dropped = drops.is_some_and(|ranges| ranges.contains(token));
            let loses = before.contains(&node) && !after.contains(&node);
            assert_eq!(dropped, loses, "{node:?} at {token:?}");
        }
    }
}

#[test]
fn steps_switch_reads_then_writes_then_serving() {
    let change = Arc::new(replacement());
    let (before, after) = (change.before.clone(), change.after.clone());
    let mut layout = Layout::settled(1, before.ring.clone(), QUORUM);
    layout.announce(change.clone());
    let mut seen = Vec::new();
    loop {
        let (first, second) = layout.writes();
        let old = |placement: &Placement| *placement == before;
        seen.push((old(layout.placement()), old(first), second.map(old)));
        let serving = tokens().filter(|&token| layout.serves(NodeId(1), token));
        let serves = serving.count() > 0;
        let step = layout.stage().step;
        assert_eq!(serves, step != Step::Released, "the old owner at {step:?}");
        match step.next() {
            Some(step) => layout.take(step),
            None => break,
        }
    }
    let expected = [
        (true, true, Some(false)),
        (false, false, Some(true)),
        (false, false, None),
        (false, false, None),
    ];
    assert_eq!(seen, expected);
    assert!(layout.change().is_none() && *layout.placement() == after);
    assert_eq!(layout.stage().version, 2);
}

#[test]
fn stages_order_by_version_then_step() {
    let stage = |version, step| Stage { version, step };
    let stages = [
        stage(1, Step::Released),
        stage(2, Step::Announced),
        stage(2, Step::Withdrawn),
        stage(2, Step::Committed),
        stage(2, Step::Retired),
        stage(2, Step::Released),
        stage(3, Step::Announced),
    ];
    assert!(stages.is_sorted());
}

#[test]
fn lost_ranges_are_copied_from_all_survivors() {
    let change = change(&MembershipChange {
        add: vec![spec(5)],
        lost: vec![NodeId(1)],
        ..MembershipChange::default()
    });
    assert!(!change.nodes.contains(&NodeId(1)));
    assert!(!change.copies.contains_key(&NodeId(1)) && !change.drops.contains_key(&NodeId(1)));
    for token in tokens() {
        let before = change.before.replicas(token);
        let after = change.after.replicas(token);
        for &node in after.iter().filter(|node| !before.contains(node)) {
            let is_source = |source: NodeId| {
                let targets = change.copies.get(&source);
                let ranges = targets.and_then(|targets| targets.get(&node));
                ranges.is_some_and(|ranges| ranges.contains(token))
            };
            for &source in before.iter().filter(|&&source| source != NodeId(1)) {
                let displaced = !after.contains(&source);
                let all = before.contains(&NodeId(1)) && !displaced;
                assert!(
                    is_source(source) || !all,
                    "{source:?} to {node:?} at {token:?}"
                );
            }
            assert!(change.gains[&node].contains(token));
        }
    }
    assert_eq!(
        change.possible_data_loss(),
        PossibleDataLoss::default(),
        "two of three replicas survive"
    );
}

#[test]
fn reports_ranges_that_lost_a_quorum() {
    let lost = [NodeId(1), NodeId(2), NodeId(3)];
    let change = change(&MembershipChange {
        lost: lost.to_vec(),
        ..MembershipChange::default()
    });
    let loss = change.possible_data_loss();
    let mut seen = [0; 4];
    for token in tokens() {
        let owners = change.before.replicas(token);
        let lost_owners = owners.iter().filter(|owner| lost.contains(owner)).count();
        assert_eq!(loss.of_all.contains(token), lost_owners == 3);
        assert_eq!(loss.of_a_quorum.contains(token), lost_owners == 2);
        seen[lost_owners] += 1;
    }
    assert!(seen[1..].iter().all(|&times| times > 0), "{seen:?}");
}

#[test]
fn abort_restores_old_placement() {
    let change = Arc::new(replacement());
    let before = change.before.clone();
    let mut layout = Layout::settled(1, before.ring.clone(), QUORUM);
    layout.announce(change.clone());
    layout.take(Step::Withdrawn);
    assert_eq!(layout.writes(), (&before, None));
    assert!(tokens().any(|token| layout.serves(NodeId(5), token)));
    layout.take(Step::Released);
    assert!(!tokens().any(|token| layout.serves(NodeId(5), token)));
    assert_eq!((layout.stage().version, layout.placement()), (2, &before));
    assert!(
        !Step::Committed.leads_to(Step::Withdrawn) && !Step::Withdrawn.leads_to(Step::Committed)
    );
}

#[test]
fn adding_zero_weight_node_moves_no_data() {
    let coordinator = NodeSpec {
        weight: Weight::ZERO,
        ..spec(5)
    };
    let change = change(&MembershipChange {
        add: vec![coordinator],
        ..MembershipChange::default()
    });
    assert!(change.copies.is_empty() && change.drops.is_empty() && change.targets.is_empty());
    assert!(change.nodes.contains(&NodeId(5)));
}

#[test]
fn accepts_zone_only_change() {
    let change = change(&MembershipChange {
        rezone: vec![(NodeId(1), "north".parse().unwrap())],
        ..MembershipChange::default()
    });
    assert_eq!(
        change.after.ring.node(NodeId(1)).unwrap().zone.as_str(),
        "north"
    );
}

#[test]
fn rejects_empty_change() {
    let result = Change::plan(2, NodeId(0), placement(5), &MembershipChange::default());
    assert_eq!(result.unwrap_err(), ChangeError::Nothing);
}

#[test]
fn rejects_removal_of_last_storage_node() {
    let request = MembershipChange {
        remove: vec![NodeId(0), NodeId(1)],
        ..MembershipChange::default()
    };
    let error = request.applied_to(&ring(2)).unwrap_err();
    assert_eq!(error, ChangeError::LastStorageNode(spec(0).name));
}

#[test]
fn rejects_reused_node_id() {
    let mut reused = spec(1);
    reused.name = "again".parse().unwrap();
    let request = MembershipChange {
        add: vec![reused],
        remove: vec![NodeId(1)],
        ..MembershipChange::default()
    };
    let error = Change::plan(2, NodeId(0), placement(5), &request).unwrap_err();
    assert_eq!(error, ChangeError::Ring(RingError::IdTaken(NodeId(1))));
}

#[test]
fn lost_set_only_grows_within_a_term() {
    let change = change(&MembershipChange {
        remove: vec![NodeId(2)],
        ..MembershipChange::default()
    });
    let mut layout = Layout::settled(1, placement(5).ring, placement(5).sizes);
    layout.announce(Arc::new(change));
    let lead = |term, leader, lost: &[u32]| Lead {
        term,
        leader: NodeId(leader),
        lost: lost.iter().copied().map(NodeId).collect(),
    };
    assert!(layout.follow(&lead(0, 0, &[3])));
    for earlier in [&[][..], &[4], &[3]] {
        assert!(!layout.follow(&lead(0, 0, earlier)), "{earlier:?}");
        assert!(layout.has_lost(NodeId(3)));
    }
    assert!(layout.follow(&lead(0, 0, &[3, 4])));
    assert!(
        layout.follow(&lead(1, 1, &[])),
        "a new term resets the lost set"
    );
}

/// W may have been raised recently, so older writes may be on only two of three replicas.
#[test]
fn reports_possible_loss_with_fewer_than_w_lost() {
    let mut before = placement(3);
    before.sizes.w = 3;
    let request = MembershipChange {
        lost: vec![NodeId(1), NodeId(2)],
        ..MembershipChange::default()
    };
    let change = Change::plan(2, NodeId(0), before, &request).unwrap();
    assert!(!change.possible_data_loss().of_a_quorum.is_empty());
}
