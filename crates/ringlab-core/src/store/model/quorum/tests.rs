//! Exhaustive tests of quorum counting over five nodes, against a naive reference.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::codec::Reader;
use crate::store::model::settings::Settings;

const NODES: u32 = 5;

fn lists() -> Vec<Vec<NodeId>> {
    let members = |mask: u32| (0..NODES).filter(move |node| mask >> node & 1 == 1);
    (0..1 << NODES)
        .map(|mask| members(mask).map(NodeId).collect())
        .collect()
}

/// Decodes each base-3 digit of `number` as a node's vote: none, yes or no.
fn votes(number: u32) -> Vec<Option<bool>> {
    let digit = |node| number / 3_u32.pow(node) % 3;
    let vote = |node| [None, Some(true), Some(false)][digit(node) as usize];
    (0..NODES).map(vote).collect()
}

/// Computes the expected state from the votes cast and the best case for the remaining ones.
fn reference_state(sides: &[(u32, &[NodeId])], votes: &[Option<bool>]) -> State {
    let reached = |votes: &[Option<bool>]| {
        sides.iter().all(|(required, side)| {
            let yes = side
                .iter()
                .filter(|node| votes[node.0 as usize] == Some(true));
            yes.count() >= (*required as usize).min(side.len()).max(1)
        })
    };
    let best: Vec<_> = votes
        .iter()
        .map(|vote| Some(vote.unwrap_or(true)))
        .collect();
    match (reached(votes), reached(&best)) {
        (true, _) => State::Reached,
        (false, true) => State::Pending,
        (false, false) => State::Impossible,
    }
}

fn counted(mut quorum: Quorum, votes: &[Option<bool>]) -> Quorum {
    for (node, vote) in votes.iter().enumerate() {
        if let Some(vote) = *vote {
            quorum.vote(NodeId(node as u32), vote);
        }
    }
    quorum
}

#[test]
fn single_list_matches_reference() {
    for list in lists() {
        for (required, number) in (1..=4).flat_map(|w| (0..3_u32.pow(NODES)).map(move |n| (w, n))) {
            let votes = votes(number);
            let quorum = counted(Quorum::new(required, &list), &votes);
            let expected = reference_state(&[(required, &list)], &votes);
            assert_eq!(
                quorum.state(),
                expected,
                "{required} of {list:?}: {votes:?}"
            );
            assert_eq!(
                quorum.counted() == quorum.needed(),
                expected == State::Reached
            );
        }
    }
}

#[test]
fn joint_quorum_matches_reference() {
    let is_tested = |list: &&Vec<NodeId>| list.len() == 3 || list.len() == 1;
    for old in lists().iter().filter(is_tested) {
        for new in lists().iter().filter(is_tested) {
            let required = |number| [(2, 2), (1, 3), (3, 2)][number as usize % 3];
            for number in 0..3_u32.pow(NODES) {
                let (w, new_w) = required(number / 7);
                let votes = votes(number);
                let quorum = counted(Quorum::joint((w, old), (new_w, new)), &votes);
                let expected = reference_state(&[(w, old), (new_w, new)], &votes);
                assert_eq!(quorum.state(), expected, "{old:?} {new:?}: {votes:?}");
            }
        }
    }
}

/// Shows that the reference can tell a joint quorum from one quorum over the union.
#[test]
fn detects_counting_over_union() {
    let (old, new) = (
        [NodeId(0), NodeId(1), NodeId(2)],
        [NodeId(0), NodeId(3), NodeId(4)],
    );
    let union: Vec<NodeId> = (0..NODES).map(NodeId).collect();
    let differs = (0..3_u32.pow(NODES)).any(|number| {
        let votes = votes(number);
        counted(Quorum::new(2, &union), &votes).state()
            != reference_state(&[(2, &old), (2, &new)], &votes)
    });
    assert!(differs);
}

#[test]
fn ignores_duplicate_and_unknown_votes() {
    let mut quorum = Quorum::new(2, &[NodeId(0), NodeId(1)]);
    assert!(quorum.vote(NodeId(0), true));
    assert!(!quorum.vote(NodeId(0), true) && !quorum.vote(NodeId(7), true));
    assert_eq!((quorum.counted(), quorum.needed()), (1, 2));
}

#[test]
fn giving_up_rejects_pending_votes() {
    let mut quorum = Quorum::new(2, &[NodeId(0), NodeId(1)]);
    quorum.vote(NodeId(0), true);
    assert!(!quorum.all_voted() && quorum.pending_voters().eq([NodeId(1)]));
    quorum.reject_pending();
    assert!(quorum.all_voted());
    assert_eq!(quorum.state(), State::Impossible);
}

#[test]
fn config_encoding_is_stable_and_validated() {
    let config = Settings::DEFAULT.quorum_config();
    let mut bytes = Vec::new();
    config.encode(&mut bytes);
    assert_eq!(bytes, [3, 2, 2, 0]);
    assert_eq!(QuorumConfig::decode(&mut Reader::new(&bytes)), Ok(config));
    assert!(QuorumConfig::decode(&mut Reader::new(&[3, 4, 3, 0])).is_err());
}

#[test]
fn handles_empty_and_short_lists() {
    assert_eq!(Quorum::new(2, &[]).state(), State::Impossible);
    let mut alone = Quorum::new(3, &[NodeId(1)]);
    alone.vote(NodeId(1), true);
    assert_eq!(alone.state(), State::Reached);
}

/// A fallback's yes counts once, for one replica, regardless of that replica's own vote.
#[test]
fn fallbacks_match_reference() {
    let list = [NodeId(0), NodeId(1), NodeId(2)];
    for number in 0..3_u32.pow(NODES) {
        let votes = votes(number);
        let mut quorum = Quorum::new(2, &list);
        assert!(
            quorum.add_fallback(NodeId(1), NodeId(3)) && quorum.add_fallback(NodeId(2), NodeId(4))
        );
        let quorum = counted(quorum, &votes);
        let either = |own: usize, fallback: usize| match (votes[own], votes[fallback]) {
            (Some(true), _) | (_, Some(true)) => Some(true),
            (Some(false), Some(false)) => Some(false),
            _ => None,
        };
        let effective = [votes[0], either(1, 3), either(2, 4), None, None];
        assert_eq!(
            quorum.state(),
            reference_state(&[(2, &list)], &effective),
            "{votes:?}"
        );
    }
}

#[test]
fn fallback_must_be_new_voter() {
    let mut quorum = Quorum::new(2, &[NodeId(0), NodeId(1), NodeId(2)]);
    assert!(
        !quorum.add_fallback(NodeId(2), NodeId(1)),
        "already a replica"
    );
    assert!(quorum.add_fallback(NodeId(2), NodeId(3)));
    assert!(
        !quorum.add_fallback(NodeId(1), NodeId(3)),
        "already a fallback"
    );
    quorum.vote(NodeId(0), true);
    quorum.vote(NodeId(3), true);
    assert_eq!(quorum.acked_replicas().collect::<Vec<_>>(), [NodeId(0)]);
    let fallback = Fallback {
        node: NodeId(3),
        place: NodeId(2),
    };
    assert_eq!(quorum.acked_fallbacks().collect::<Vec<_>>(), [fallback]);
}

#[test]
fn tracks_unacked_replicas() {
    let mut quorum = Quorum::new(2, &[NodeId(0), NodeId(1), NodeId(2)]);
    let unacked = |quorum: &Quorum| {
        quorum
            .unacked_replicas()
            .map(|node| node.0)
            .collect::<Vec<_>>()
    };
    assert_eq!(unacked(&quorum), [0, 1, 2]);
    quorum.vote(NodeId(0), true);
    quorum.vote(NodeId(1), false);
    assert_eq!(unacked(&quorum), [1, 2]);
    quorum.add_fallback(NodeId(1), NodeId(3));
    assert_eq!(unacked(&quorum), [1, 2], "the fallback has not voted");
    assert!(quorum.has_fallback(NodeId(1)) && !quorum.has_fallback(NodeId(2)));
    quorum.vote(NodeId(3), true);
    assert_eq!(unacked(&quorum), [2]);
    assert_eq!(unacked(&quorum.without_votes()), [0, 1, 2]);
}
