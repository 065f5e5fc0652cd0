use std::time::{Duration, Instant};

use super::*;

const IN_SYNC: &str = "state=online,offset=9,lag=0";

/// Builds a primary that the node `old` may have handed over to, with a line for each replica.
fn primary(id: &str, slots: &str, replicas: &[&str], seconds_ago: u64) -> Node {
    let line = format!("{id} {id}:7000@17000 master - 0 0 1 connected {slots}");
    let mut info = format!(
        "run_id:{id}\nmaster_replid:{id}\nmaster_replid2:old\nconnected_slaves:{}\n",
        replicas.len()
    );
    for (index, replica) in replicas.iter().enumerate() {
        info += &format!("slave{index}:{replica}\n");
    }
    let (mut node, info) = (Node::parse(&line).unwrap(), InfoDict::new(&info));
    let mut server = Identity::from_info(&info);
    server.described_at = Instant::now() - Duration::from_secs(seconds_ago);
    node.update(&server, &info, 0);
    node
}

fn old() -> Node {
    primary("old", "0-16383", &[IN_SYNC; 2], 0)
}

fn new() -> Node {
    primary("new", "0-16383", &[], 0)
}

fn down(mut node: Node) -> Node {
    node.problem = Some("it does not answer".into());
    node
}

/// Applies the refreshes in order, and returns the history of the shard that then has slot 0.
fn history<const N: usize>(refreshes: impl IntoIterator<Item = [Node; N]>) -> Replicas {
    let topologies = refreshes
        .into_iter()
        .map(|nodes| Topology::new("a cluster".into(), nodes.into()));
    let last = topologies.reduce(|earlier, mut topology| {
        topology.continue_from(&earlier);
        topology
    });
    last.unwrap().history_of(b"").unwrap().clone()
}

/// Returns how many replicas a write waits for by default, after these states of the only primary.
fn required(refreshes: impl IntoIterator<Item = Node>) -> u32 {
    let refreshes = refreshes.into_iter().map(|node| [node]);
    history(refreshes).in_sync.expected()
}

#[test]
fn a_failover_is_remembered_while_the_slots_have_no_primary() {
    let unassigned = || primary("old", "", &[], 0);
    for (refreshes, expected) in [
        (vec![old(), new()], 2),
        (vec![old(), unassigned(), unassigned(), new()], 2),
        (vec![old(), new(), unassigned()], 2),
        (vec![old(), new(), unassigned(), new()], 2),
        (vec![old(), unassigned(), old()], 0),
    ] {
        let history = history(refreshes.into_iter().map(|node| [node]));
        assert_eq!(history.online.before_disruption(), expected);
        assert_eq!(history.in_sync.expected(), 2);
    }
}

#[test]
fn a_replica_that_has_gone_is_required_until_the_grace_period_ends() {
    let left = |replicas, seconds_ago| primary("old", "0-16383", replicas, seconds_ago);
    assert_eq!(required([old(), left(&[IN_SYNC], 13)]), 2);
    assert_eq!(required([old(), left(&[IN_SYNC], 15)]), 1);
    let silent = [IN_SYNC, "state=online,offset=9,lag=3"];
    assert_eq!(required([old(), left(&silent, 0)]), 2);
    assert_eq!(required([old(), left(&silent, 12)]), 1);
}

#[test]
fn a_new_replica_is_required_unless_it_is_slow_to_load_its_copy() {
    let with = |replica, seconds_ago| primary("old", "0-16383", &[replica], seconds_ago);
    assert_eq!(required([with("state=wait_bgsave,offset=0,lag=0", 0)]), 0);
    let loading = |seconds_ago| with("state=online,offset=0,lag=0", seconds_ago);
    assert_eq!(required([loading(1), loading(0)]), 1);
    assert_eq!(required([loading(4), loading(2), loading(0)]), 0);
    assert_eq!(required([loading(5), loading(1), with(IN_SYNC, 0)]), 1);
}

#[test]
fn a_successor_waits_for_the_former_primary_unless_that_has_failed() {
    assert_eq!(required([old(), new()]), 2);
    assert_eq!(required([old(), down(old()), new()]), 1);
    let returned = primary("old", "0-16383", &[], 0);
    assert_eq!(required([old(), down(old()), returned]), 2);
}

#[test]
fn a_shard_does_not_inherit_replicas_with_its_first_slot() {
    let shard = |slots| primary("old", slots, &[IN_SYNC], 0);
    let before = [shard("0-16383"), primary("added", "", &[], 0)];
    let after = [shard("1-16383"), primary("added", "0", &[], 0)];
    assert_eq!(history([before, after]).in_sync.expected(), 0);
}
