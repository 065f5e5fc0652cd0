//! Tests of batched requests (`Input::Requests`): their separate outcomes and their shared timeout.

use std::time::Duration;

use ringlab_core::store::{Condition, Outcome, Refusal, Request};

use super::cluster::{Cluster, key, put};

fn puts(count: usize) -> Vec<Request> {
    Vec::from_iter((0..count).map(|number| put(&format!("key-{number}"), "v")))
}

#[test]
fn each_request_has_its_own_outcome() {
    let mut cluster = Cluster::new(3);
    cluster.write(0, put("taken", "old"));
    let requests = vec![
        put("new", "1").replacing(),
        put("taken", "2").with_condition(Condition::Absent),
        Request::get(key("taken")),
    ];
    let ids = cluster.start_batch(0, requests);
    let outcomes = cluster.await_outcomes(&ids);
    assert!(
        matches!(
            outcomes[..],
            [
                Outcome::Stored(_),
                Outcome::Refused(Refusal::ConditionFailed),
                Outcome::Values(_)
            ]
        ),
        "{outcomes:?}"
    );
    assert_eq!(cluster.values(1, "new"), ["1"]);
    assert_eq!(cluster.values(1, "taken"), ["old"]);
}

#[test]
fn one_timer_ends_all_requests_that_get_no_quorum() {
    let mut cluster = Cluster::new(3);
    cluster.isolated.insert(0);
    let before = cluster.pending_timers();
    let gets = (0..100).map(|number| Request::get(key(&format!("key-{number}"))));
    let ids = cluster.start_batch(0, gets.collect());
    assert_eq!(cluster.pending_timers().difference(&before).count(), 1);
    for outcome in cluster.await_outcomes(&ids) {
        assert!(
            matches!(outcome, Outcome::QuorumUnreachable { .. }),
            "{outcome:?}"
        );
    }
    assert_eq!(cluster.node(0).requests_in_flight(), 0);
}

#[test]
fn a_finished_batch_leaves_the_deadline_of_a_simultaneous_one() {
    let mut cluster = Cluster::new(3);
    cluster.isolated.insert(0);
    let lost = cluster.start_batch(0, puts(2));
    cluster.isolated.clear();
    let stored = cluster.start_batch(0, puts(4).split_off(2));
    for outcome in cluster.await_outcomes(&stored) {
        assert!(matches!(outcome, Outcome::Stored(_)), "{outcome:?}");
    }
    cluster.run_for(Duration::from_millis(1));
    assert_eq!(cluster.node(0).requests_in_flight(), 2);
    for outcome in cluster.await_outcomes(&lost) {
        assert!(
            matches!(outcome, Outcome::QuorumUnreachable { .. }),
            "{outcome:?}"
        );
    }
}
