//! What traffic, metrics and the health summary show under faults.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::world::network::Endpoint;
use crate::world::random::SimRng;

#[test]
fn a_healthy_cluster_serves_the_requested_rate_and_mix() {
    let mut lab = lab(0);
    let frame = lab.then(Workload::new(20, 0, Skew::HotKey(100)), 5);
    assert_eq!(
        (frame.health.recent_requests, frame.health.recent_errors),
        (100, 0)
    );
    assert_eq!(frame.last_sample().keys_mean, f64::from(3 * KEYS) / 8.0);
    for (node, served) in frame.served {
        assert_eq!(
            served,
            100 * u64::from(lab.owners("key-499").contains(&node))
        );
    }
    let frame = lab.then(Workload::new(20, 100, Skew::HotKey(100)), 5);
    assert_eq!(
        frame
            .requests
            .iter()
            .filter(|request| request.is_write && request.ok)
            .count(),
        32
    );

    let versions = lab
        .then(get(User::Ada, "key-499"), 1)
        .sequence
        .unwrap()
        .versions;
    assert_eq!(
        (versions[0].value.as_deref(), versions[0].dot.counter),
        (Some(&b"499"[..]), 100)
    );
}

#[test]
fn health_counts_match_a_count_key_by_key() {
    let mut lab = open(start(0, &[(Setting::R, 2), (Setting::W, 3)]));
    lab.control(Fault::Crash(NodeId(1)));
    lab.control(Fault::Pause(NodeId(2)));
    lab.then(Fault::Wipe(NodeId(3)), 0);
    let health = lab.then(Fault::Partition(vec![NodeId(4)]), 0).health;
    let up = |key: &u32| {
        lab.owners(&format!("key-{key}"))
            .iter()
            .filter(|node| node.0 > 4)
            .count()
    };
    let below = |needed| (0..KEYS).filter(|key| up(key) < needed).count() as u64;
    assert!(below(1) > 0);
    assert_eq!(
        [
            health.without_replica,
            health.below_read_quorum,
            health.below_write_quorum,
            health.under_replicated
        ],
        [1, 2, 3, 3].map(below)
    );
    assert_eq!(health.down.len(), 4);
    assert_eq!(lab.then(Fault::Heal, 30).health.under_replicated, 0);
}

#[test]
fn delays_show_in_the_latency_until_healed() {
    let mut lab = strict_lab(0);
    lab.control(Workload::new(20, 0, Skew::HotKey(100)));
    let owners = lab.owners("key-499");
    for (action, round_trip_ms) in [
        (Action::Delay(20), 40),
        // The quorum does not wait for the slowest replica.
        (Action::Slow(owners[0], 90), 40),
        (Action::Slow(owners[1], 30), 100),
        (Fault::Heal.into(), 0),
    ] {
        let median = lab.then(action, 2).last_sample().p50.unwrap().as_millis();
        assert!(
            (round_trip_ms..round_trip_ms + 5).contains(&median),
            "{median} ms"
        );
    }
}

#[test]
fn packet_loss_fails_the_predicted_share_of_requests_even_after_a_rebuild() {
    let mut lab = open(start(0, &[(Setting::Gossip, 0), (Setting::Strictness, 0)]));
    lab.control(Workload::new(400, 0, Skew::Uniform));
    lab.control(Action::PacketLoss(30));
    let health = lab.then(Command::VirtualNodes(4), 7).health;
    // A replica answers with probability 0.49, so 51.5% of reads get fewer than two answers.
    assert!((960..1_100).contains(&health.recent_errors), "{health:?}");
}

#[test]
fn a_blocked_change_names_the_node_and_its_remedy_works() {
    let node = NodeId(3);
    for (fault, label) in [
        (Fault::Crash(node), "Restart node-3"),
        (Fault::Wipe(node), "Restart node-3"),
        (Fault::Pause(node), "Resume node-3"),
        (Fault::Partition(vec![node]), "End the partition"),
    ] {
        let mut lab = lab(10);
        lab.control(fault);
        lab.control(add_node());
        let [blocker] = lab.then(Command::Settle, 0).blockers.try_into().unwrap();
        assert_eq!((blocker.node, &*blocker.remedy_label), (node, label));
        lab.control(blocker.remedy);
        let frame = lab.then(Command::Settle, 0);
        assert_eq!(
            (
                frame.snapshot.transfer,
                frame.health.nodes,
                frame.health.down
            ),
            (None, 9, vec![]),
            "{label}"
        );
    }
}

#[test]
fn a_change_reports_its_ranges_bytes_and_marker() {
    let mut lab = lab(0);
    let frame = lab.then(add_node(), 2);
    assert_eq!(
        frame.total(|sample| sample.bytes_moved),
        frame.snapshot.change.as_ref().unwrap().sent.bytes
    );
    assert_eq!(frame.series.unwrap().markers[0].label, "Add 1 node");
    let changed = frame.ownership.unwrap().changed;
    for key in (0..KEYS).map(|key| format!("key-{key}")) {
        let has_moved = changed
            .iter()
            .any(|(range, ..)| range.contains(token(key.as_bytes())));
        assert_eq!(has_moved, lab.owners(&key)[0] == NodeId(9), "{key}");
    }
}

#[test]
fn a_rebuild_cannot_complete_a_blocked_join_but_undo_cancels_it() {
    let mut lab = lab(0);
    lab.control(Fault::Crash(NodeId(3)));
    lab.then(add_node(), 1);
    lab.then(put(User::Ada, "cart", "tea"), 1);
    assert_eq!(
        lab.then(Command::Undo, 1).errors,
        [LabError::RebuildDuringChange]
    );
    let frame = lab.then(Command::VirtualNodes(4), 1);
    assert_eq!(
        (frame.blockers.len(), frame.queued_virtual_nodes),
        (1, Some(4))
    );
    assert!(lab.then(Fault::Heal, 60).queued.is_empty());
    assert_eq!(
        (lab.spec().nodes.len(), lab.spec().settings.virtual_nodes),
        (9, 4)
    );

    let mut lab = super::lab(0);
    lab.control(Fault::Crash(NodeId(3)));
    lab.then(add_node(), 1);
    let frame = lab.then(Command::Undo, 1);
    assert_eq!((frame.errors.len(), frame.health.nodes), (0, 8));
}

#[test]
fn a_node_that_was_removed_while_down_is_dead_until_the_change_commits() {
    let mut lab = lab(0);
    lab.control(Fault::Crash(NodeId(3)));
    lab.control(Fault::Crash(NodeId(5)));
    let health = lab.then(Command::Remove(vec![NodeId(5)]), 5).health;
    assert_eq!(health.dead, [(NodeId(5), "node-5".to_owned())]);
    assert_eq!(lab.then(Fault::Heal, 60).health.dead, []);
}

#[test]
fn a_cut_drops_the_messages_of_one_direction_until_it_is_healed() {
    let mut lab = lab(0);
    let arrives = |lab: &Lab, from, to| {
        let link = (Endpoint::Node(NodeId(from)), Endpoint::Node(NodeId(to)));
        let mut network = lab.engine().cluster().network().clone();
        network.arrivals(link, 0, Instant::ZERO, &mut SimRng::new(0))[0].is_some()
    };
    let frame = lab.then(Action::Cut(NodeId(1), NodeId(2)), 0);
    assert_eq!(frame.impairments.cuts, [(NodeId(1), NodeId(2))]);
    assert!(!arrives(&lab, 1, 2) && arrives(&lab, 2, 1) && arrives(&lab, 1, 3));
    assert!(lab.link().to_fragment().unwrap().starts_with("v11."));

    assert_eq!(lab.then(Fault::Heal, 0).impairments.cuts, []);
    assert!(arrives(&lab, 1, 2));
    let refused = lab.then(Action::Cut(NodeId(1), NodeId(99)), 0);
    assert_eq!(refused.snapshot.refusals.len(), 1);
}
