//! The data for the pictures of Merkle trees, gossip and versions, checked against the nodes.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::engine::protocol::Health;

#[test]
fn a_repair_sends_what_the_trees_foretold() {
    let mut lab = open(start(
        0,
        &[
            (Setting::Strictness, 0),
            (Setting::AntiEntropy, 0),
            (Setting::AntiEntropyInterval, 500),
        ],
    ));
    let behind = lab.owners("key-7")[2];
    let watch = Watch {
        trees: Some(behind),
        ..Watch::default()
    };
    assert_eq!(lab.frame(&watch).trees.unwrap().levels.len(), 1);
    lab.then(Fault::Partition(vec![behind]), 0);
    lab.then(put(User::Ada, "key-7", "new"), 2);
    lab.then(Fault::Heal, 2);
    let before = lab.frame(&watch).trees.unwrap();
    let [one, other] = before.nodes;
    let root = |of, with| {
        lab.engine()
            .intact_node(of)
            .unwrap()
            .merkle_tree(with)
            .unwrap()
            .root()
    };
    assert_eq!(
        before.levels[0].digests,
        [[root(one, other), root(other, one)]]
    );
    assert_eq!(
        Vec::from_iter(
            before
                .levels
                .iter()
                .map(|it| (it.hashes, it.compared, it.differing))
        ),
        [(1, 1, 1), (2, 2, 1), (64, 32, 1)]
    );
    assert_eq!(
        (&before.leaf[0], before.repair),
        (&(b"key-7".to_vec(), true), None)
    );

    lab.then(Command::Set(vec![(Setting::AntiEntropy, 1)]), 15);
    let repair = lab.frame(&watch).trees.unwrap().repair.unwrap();
    // The initiator also sends the key's own hash, unless it is the one that missed the write.
    assert!(
        (35..=36).contains(&repair.hashes) && repair.records == 1,
        "{repair:?}"
    );
    lab.control(Control::Seek(at(3)));
    assert_eq!(lab.frame(&watch).trees, Some(before));
}

#[test]
fn each_lane_says_what_its_node_believed_at_the_time() {
    let subject = NodeId(3);
    let watch = Watch {
        gossip: Some(subject),
        ..Watch::default()
    };
    let mut lab = lab(0);
    lab.wait(2);
    lab.then(Fault::Crash(subject), 60);
    let trace = lab.frame(&watch).gossip.unwrap();
    assert_eq!((trace.start, trace.tally), (at(1), [0, 0, 8]));
    assert!(trace.pings.iter().any(|ping| ping.is_unanswered));
    assert!(
        trace
            .pings
            .iter()
            .all(|ping| ping.is_unanswered == (ping.to == subject && ping.at > at(2)))
    );
    for now in (1..).map(at).take_while(|&now| now <= trace.end) {
        lab.control(Control::Seek(now));
        assert_eq!(lab.frame(&watch).gossip.unwrap().end, now);
        for lane in trace.lanes.iter().filter(|lane| lane.node != subject) {
            let drawn = lane.beliefs.iter().rfind(|it| it.at <= now).unwrap();
            assert_eq!(
                drawn.health,
                lab.engine().intact_node(lane.node).unwrap().health(subject)
            );
        }
    }
}

#[test]
fn a_suspicion_can_be_denied() {
    let watch = Watch {
        gossip: Some(NodeId(3)),
        ..Watch::default()
    };
    let mut lab = lab(0);
    lab.then(Fault::Pause(NodeId(3)), 4);
    lab.then(Fault::Heal, 30);
    let trace = lab.frame(&watch).gossip.unwrap();
    let was_denied = |lane: &GossipLane| {
        lane.beliefs
            .iter()
            .map(|it| it.health)
            .eq([Health::Up, Health::Suspect, Health::Up])
    };
    assert!(trace.lanes.iter().any(was_denied), "{:?}", trace.lanes);
}

#[test]
fn writes_fork_and_merge_by_what_their_writers_had_seen() {
    use User::{Ada, Ben};
    let watch = Watch {
        sample: true,
        ..Watch::default()
    };
    let mut lab = lab(0);
    for command in [
        put(Ada, "cart", "a"),
        get(Ben, "cart"),
        put(Ada, "cart", "b"),
        put(Ben, "cart", "c"),
        get(Ada, "cart"),
        put(Ada, "cart", "d"),
    ] {
        lab.then(command, 1);
    }
    let writes = lab.frame(&watch).writes;
    let graph = writes
        .iter()
        .map(|write| (write.user.unwrap(), write.seen.clone()));
    assert_eq!(
        Vec::from_iter(graph),
        [
            (Ada, vec![]),
            (Ada, vec![1]),
            (Ben, vec![1]),
            (Ada, vec![1, 2, 3])
        ]
    );
    lab.control(Control::Seek(at(4)));
    let forked = lab.frame(&watch);
    assert_eq!(forked.writes, writes[..3]);
    assert!(
        forked.followed.unwrap().replicas[0]
            .versions
            .iter()
            .eq(writes[1..3].iter().map(|it| &it.version))
    );
}
