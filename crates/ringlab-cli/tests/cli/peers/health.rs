//! What readiness and `ringlab status` say during a membership change.

use super::processes::Processes;
use crate::support::wait_until;

#[test]
#[ignore = "nightly: slow"]
fn a_single_node_is_not_ready_while_its_joiner_is_dead() {
    let mut cluster = Processes::start(1);
    cluster[1].fill(0..2, &"x".repeat(900_000));
    let joiner = cluster.spawn_new(&["--standby"]);
    // The join can be announced, but no value gets through.
    cluster.limit_connections(joiner, Some(500_000));
    wait_until("the standby is listed", || {
        cluster[1].http().cluster()["standby"][0] == cluster.address(joiner)
    });
    cluster[1].ok(&["node", "add", "--no-wait"]);
    cluster.await_start(joiner);
    cluster.take_down(joiner).kill();
    cluster.await_down(1, joiner);

    let http = cluster[1].http();
    let probes = || {
        [("GET", "/readyz"), ("PUT", "/v1/keys/cart")]
            .map(|(method, path)| http.status(method, path, "").unwrap() < 300)
    };
    assert_eq!(probes(), [false, false]);
    assert_eq!(http.cluster()["ready"], false);
    let status = cluster[1].ok(&["status"]);
    for text in ["not ready", "N=1 R=1 W=1", "writes fail for all keys"] {
        assert!(status.contains(text), "{text} is not in {status}");
    }
    assert!(!status.contains("reads and writes"), "{status}");

    cluster[1].ok(&["node", "cancel"]);
    wait_until("the node is ready and takes writes", || {
        probes() == [true, true]
    });
}
