//! Links of every version open in a lab.

use std::sync::Arc;

use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use ringlab_sim::internal::dataset::loading::Loader;
use ringlab_sim::internal::dataset::packed::{pack, unpack};
use ringlab_sim::internal::engine::protocol::{Answer, ClusterSpec, Condition, KeySource};
use ringlab_sim::internal::lab::protocol::{
    Action, ClientFault, Finding, Fingerprint, Frame, Link, Operation, OperationKind, Skew,
    TestHistory, Watch, Workload,
};
use ringlab_sim::internal::lab::{Lab, words};

#[test]
fn v1_and_v2_links_open_as_the_same_cluster_without_traffic() {
    for fragment in [
        include_str!("../../fixtures/fad1435/link.txt"),
        include_str!("../../fixtures/1719b52/link.txt"),
    ] {
        let link = Link::from_fragment(fragment.trim_end()).unwrap();
        assert_eq!((link.workload.rate, link.at), (0, Instant::ZERO));
        assert_eq!(
            Ok(link.spec),
            ClusterSpec::from_fragment(fragment.trim_end())
        );
    }
}

#[test]
fn v3_link_replays_every_kind_of_action() {
    let link =
        Link::from_fragment(include_str!("../../fixtures/link-v3/link.txt").trim_end()).unwrap();
    assert_eq!(
        (&*link.view, link.paused, link.spec.seed),
        ("learn/quorums", true, u64::MAX)
    );
    let KeySource::Generated(dataset) = link.spec.keys else {
        panic!("the fixture uses generated keys");
    };
    let mut lab = Lab::open(link, Loader::generate(dataset).unwrap().finish().keyspace).unwrap();
    let frame = lab.frame(&Watch::default());

    assert_eq!(frame.snapshot.now, Instant(30_000_000));
    assert_eq!(frame.series.unwrap().markers.len(), 24);
    assert_eq!(frame.workload, Workload::new(30, 40, Skew::Zipf(900)));
    assert_eq!(frame.health.down, [(NodeId(3), Condition::Crashed)]);
    let network = frame.impairments;
    assert_eq!(
        (network.loss_percent, network.delay_ms, network.slow),
        (5, 10, vec![(NodeId(1), 80)])
    );
    let spec = lab.spec();
    assert!(
        spec.nodes
            .iter()
            .map(|node| node.id.0)
            .eq([1, 2, 3, 4, 5, 6, 9, 10])
    );
    assert!(
        spec.writes
            .contains(&(b"cart"[..].into(), Some(b"coffee"[..].into())))
    );
}

#[test]
fn v4_link_replays_the_calls_and_the_failure_of_a_test() {
    let text = include_str!("../../fixtures/link-v4/link.txt");
    let link = Link::from_fragment(text.trim_end()).unwrap();
    assert_eq!(Link::from_file(text).as_ref(), Ok(&link));
    assert_eq!(link.spec.keys, KeySource::none());
    let Action::Call(first) = &link.actions[0].action else {
        panic!("the fixture starts with a call");
    };
    let put = &first.operations[0];
    assert_eq!(
        (&*first.client, &put.key[..], &put.value[..], put.ttl, put.w),
        ("phone", &b"cart"[..], &b"tea"[..], Some(60), Some(3))
    );

    let report = replay_test(link);
    assert_eq!(report.failure.unwrap().message, "the cart is empty");
    assert_eq!(report.operations[0].key, "cart");
    assert_eq!(report.operations[0].value, "tea");
}

#[test]
fn v5_link_keeps_a_setting_above_level_1() {
    let link = Link::from_fragment(include_str!("../../fixtures/link-v5/link.txt").trim_end());
    let mut lab = Lab::open(link.unwrap(), Arc::new(KeyspaceBuilder::new(0).finish())).unwrap();
    let limit = |lab: &Lab| lab.engine().settings().sibling_bytes_max;
    assert_eq!(limit(&lab), 2 << 20);
    lab.frame(&Watch::default());
    assert_eq!(limit(&lab), 1 << 10);
}

#[test]
fn v9_link_brings_its_keys() {
    let link = Link::from_fragment(include_str!("../../fixtures/link-v9/link.txt").trim_end());
    let link = link.unwrap();
    let keys = unpack(link.keys.as_ref().unwrap()).unwrap();
    assert!(keys.find(b"lychee").is_some());
    assert_eq!(pack(&keys), pack(&words::keyspace()));
    let mut lab = Lab::open(link, Arc::new(keys)).unwrap();
    let health = lab.frame(&Watch::default()).health;
    assert_eq!((health.keys, health.nodes), (12, 5));
}

#[test]
fn a_put_on_a_word_meets_background_writes_only_before_v10() {
    for (fragment, siblings) in [
        (include_str!("../../fixtures/link-words/link.txt"), 2),
        (include_str!("../../fixtures/link-v10/link.txt"), 1),
    ] {
        let link = Link::from_fragment(fragment.trim_end()).unwrap();
        assert_eq!(link.spec.keys, KeySource::words());
        let mut lab = Lab::open(link, words::keyspace()).unwrap();
        let answer = lab.frame(&Watch::default()).user_requests.remove(2).answer;
        assert!(
            matches!(&answer, Some(Answer::Values(values)) if values.len() == siblings),
            "{answer:?}"
        );
    }
}

#[test]
fn v11_link_identifies_its_keys_and_replays_a_cut() {
    let link = Link::from_fragment(include_str!("../../fixtures/link-v11/link.txt").trim_end());
    let link = link.unwrap();
    assert!(link.to_fragment().unwrap().starts_with("v11."));
    let identity = link.key_identity.as_ref().unwrap();
    assert_eq!(identity.fingerprint, Fingerprint { keys: 1, loads: 2 });
    assert_eq!(identity.reading, r#"{"keyColumn":"2"}"#);
    let keys = unpack(link.keys.as_ref().unwrap()).unwrap();
    let mut lab = Lab::open(link, Arc::new(keys)).unwrap();
    let network = lab.frame(&Watch::default()).impairments;
    assert_eq!(network.cuts, [(NodeId(1), NodeId(2))]);
}

/// Opens a link that was copied from a page with the sample of 5,000 keys, and checks that its second request
/// has read `value`. Returns the last frame, and the copies on each node.
fn open_copied(link: Link, value: &str) -> (Frame, Vec<u64>) {
    assert_eq!(link.spec.keys, KeySource::small_sample());
    let keys = include_str!("../../../../ringlab-sim/data/npm-downloads-5k.csv");
    let keys = Loader::sample("sample", keys).unwrap().finish().keyspace;
    let mut frame = Lab::open(link, keys).unwrap().frame(&Watch::default());
    let answer = &frame.user_requests[1].answer;
    assert!(
        matches!(answer, Some(Answer::Values(values)) if values.len() == 1 && values[0][..] == *value.as_bytes()),
        "{answer:?}"
    );
    let last_second = frame.series.take().unwrap().samples.pop().unwrap();
    let copies = Vec::from_iter(last_second.keys.iter().map(|&(_, copies)| copies));
    (frame, copies)
}

#[test]
fn a_link_of_1_1_0_gives_the_cluster_that_its_page_showed() {
    let link = Link::from_fragment(include_str!("../../fixtures/1.1.0/link.txt").trim_end());
    let link = link.unwrap();
    assert_eq!((link.actions.len(), link.at), (5, Instant(12_081_344)));
    let (frame, copies) = open_copied(link, "Lisbon");
    assert_eq!(frame.health.down, [(NodeId(2), Condition::Crashed)]);
    assert_eq!(frame.health.under_replicated, 3_500);
    assert_eq!(copies, [3_362, 3_500, 3_453, 2_270, 2_418]);
}

#[test]
fn a_link_of_2_0_0_gives_the_cluster_that_its_page_showed() {
    let link = Link::from_fragment(include_str!("../../fixtures/2.0.0/link.txt").trim_end());
    let (frame, copies) = open_copied(link.unwrap(), "Porto");
    assert_eq!(frame.health.down, [(NodeId(2), Condition::Crashed)]);
    assert_eq!(copies, [1_861, 769, 870, 722, 779]);
}

#[test]
fn v6_link_replays_a_counter_a_range_and_a_watch() {
    let link = Link::from_fragment(include_str!("../../fixtures/link-v6/link.txt").trim_end());
    let link = link.unwrap();
    assert!(link.to_fragment().unwrap().starts_with("v6."));
    let operations = first_operations(&link);
    let (increment, listing) = (&operations[0], &operations[1]);
    assert_eq!((increment.by, increment.ttl), (Some(5), Some(60)));
    assert_eq!(listing.start.as_deref(), Some(&b"ha"[..]));
    assert!(listing.reverse && listing.values);
    assert!(operations.iter().any(|watch| watch.after.is_some()));

    let report = replay_test(link);
    assert_eq!(report.failure.unwrap().message, "the counter is gone");
}

#[test]
fn v7_link_and_file_replay_a_touch() {
    for link in [
        Link::from_fragment(include_str!("../../fixtures/0.3.0/link.txt").trim_end()),
        Link::from_file(include_str!("../../fixtures/0.3.0/run.ringlab")),
    ] {
        let link = link.unwrap();
        assert!(link.to_fragment().unwrap().starts_with("v7."));
        let operations = first_operations(&link);
        let (put, touch) = (&operations[0], &operations[1]);
        assert_eq!((put.op, put.ttl), (OperationKind::Put, Some(2)));
        assert_eq!((touch.op, touch.ttl), (OperationKind::Touch, Some(60)));

        // The get comes after the put's own deadline.
        let report = replay_test(link);
        assert_eq!(report.operations[2].found[0].0, "ada");
    }
}

#[test]
fn v12_link_replays_the_faults_of_clients() {
    let link = Link::from_fragment(include_str!("../../fixtures/link-v12/link.txt").trim_end());
    let link = link.unwrap();
    assert!(link.to_fragment().unwrap().starts_with("v12."));
    let history = replay_test(link);
    let faults = history
        .faults
        .iter()
        .filter_map(|it| Some(it.client.as_ref()?.1));
    assert!(matches!(
        Vec::from_iter(faults)[..],
        [
            ClientFault::Delay(200),
            ClientFault::Disconnect,
            ClientFault::Reconnect,
            ClientFault::Crash { .. }
        ]
    ));
    assert_eq!(
        history.findings(),
        [
            Finding::TookEffect(1),
            Finding::LastBeforeCrash { write: 3, crash: 3 }
        ]
    );
    assert_eq!(history.failure.unwrap().message, "the card is gone");
}

fn replay_test(link: Link) -> TestHistory {
    let mut lab = Lab::open(link, Arc::new(KeyspaceBuilder::new(0).finish())).unwrap();
    lab.frame(&Watch::default());
    lab.test_history()
}

/// Returns the first operation of each call.
fn first_operations(link: &Link) -> Vec<Operation> {
    let calls = link.actions.iter().filter_map(|timed| match &timed.action {
        Action::Call(call) => Some(&call.operations[0]),
        _ => None,
    });
    calls.cloned().collect()
}

#[test]
fn a_file_replays_a_long_test_with_faults() {
    let link = Link::from_file(include_str!("../../fixtures/83ff498e/run.ringlab")).unwrap();
    let operations = first_operations(&link);
    let lease = &operations[0];
    assert_eq!(
        (&lease.key[..], lease.ttl, lease.if_none_match.as_deref()),
        (&b"lease"[..], Some(600), Some("*"))
    );
    assert!(operations.len() > 30 && link.actions.len() > operations.len() + 1);

    let report = replay_test(link);
    assert_eq!(
        report.failure.unwrap().message,
        "the lease was not released"
    );
    let mut keys: Vec<_> = report.operations.iter().map(|it| &*it.key).collect();
    keys.sort_unstable();
    keys.dedup();
    assert_eq!(keys, ["lease", "noise"]);
}
