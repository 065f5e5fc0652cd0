//! Tests of unreachable replicas: quorum failures, hinted handoff and read repair.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::{ReadRepair, Strictness};
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::{Answer, Event, Outcome, Refusal, Request};

use crate::harness::{Node, Setup, TestCluster, for_each_seed, key, value};

/// Long enough for a request to time out and for hints to be delivered.
const REQUEST_TIME: Duration = Duration::from_secs(5);

/// Long enough for failure detection to converge.
const DETECTION_TIME: Duration = Duration::from_secs(60);

fn sloppy(seed: u64, nodes: usize) -> Setup {
    Setup {
        strictness: Strictness::Sloppy,
        ..Setup::new(seed, nodes)
    }
}

/// Writes a key through client 0, which reads it first if it has no context.
fn put(cluster: &mut TestCluster, key: &Key, number: u64) -> Outcome {
    let request = cluster.submit(0, Request::put(key.clone(), value(number)));
    cluster.run_for(REQUEST_TIME);
    cluster.outcomes[&request].clone()
}

fn get(cluster: &mut TestCluster, key: &Key) -> Outcome {
    let request = cluster.submit(1, Request::get(key.clone()));
    cluster.run_for(REQUEST_TIME);
    cluster.outcomes[&request].clone()
}

fn answer(outcome: &Outcome) -> &Answer {
    match outcome {
        Outcome::Stored(answer) | Outcome::Values(answer) => answer,
        failed => panic!("{failed:?}"),
    }
}

fn holds(cluster: &TestCluster, node: NodeId, key: &Key, number: u64) -> bool {
    let record = cluster.node(node).cell(key).unwrap();
    record.values().any(|held| *held == value(number))
}

fn hints(cluster: &TestCluster) -> usize {
    cluster.nodes().map(Node::hints).sum()
}

fn repaired(cluster: &TestCluster) -> usize {
    let is_repair = |(_, event): &&(NodeId, Event)| matches!(event, Event::Repaired { .. });
    cluster.events.iter().filter(is_repair).count()
}

#[test]
fn strict_quorum_fails_without_replicas() {
    let mut cluster = TestCluster::new(Setup::new(1, 6));
    let key = key(3);
    let owners = cluster.owners(&key);
    let known = cluster.submit(0, Request::get(key.clone()));
    cluster.run_for(REQUEST_TIME);
    answer(&cluster.outcomes[&known]);
    cluster.isolate(&owners[1..]);
    assert!(matches!(
        put(&mut cluster, &key, 7),
        Outcome::QuorumUnreachable { needed: 2, .. }
    ));
    assert_eq!(hints(&cluster), 0, "strict quorums use no fallbacks");
    cluster.run_for(DETECTION_TIME);
    assert_eq!(
        put(&mut cluster, &key, 8),
        Outcome::Refused(Refusal::TooFewReplicasUp),
        "fails fast once the replicas are known to be down"
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn fallbacks_store_and_deliver_hints() {
    for_each_seed(20, |seed| {
        let mut cluster = TestCluster::new(sloppy(seed, 7));
        let key = key(3);
        let owners = cluster.owners(&key);
        cluster.isolate(&owners[..2]);
        cluster.run_for(DETECTION_TIME);
        let stored = put(&mut cluster, &key, 7);
        let stored = answer(&stored);
        assert!(!stored.fallbacks.is_empty(), "{stored:?}");
        for fallback in &stored.fallbacks {
            assert!(
                !owners.contains(&fallback.node),
                "a fallback is not a replica"
            );
            assert!(owners[..2].contains(&fallback.place));
        }
        assert!(hints(&cluster) > 0);
        let read = get(&mut cluster, &key);
        let read = answer(&read);
        assert!(!read.fallbacks.is_empty(), "{read:?}");
        // Two empty fallbacks may have served the read before the write. The new value is then a
        // sibling of the old one.
        assert!(read.siblings.values().any(|read| *read == value(7)));

        cluster.heal();
        cluster.run_for(DETECTION_TIME);
        assert_eq!(hints(&cluster), 0);
        for owner in owners {
            assert!(holds(&cluster, owner, &key, 7), "{owner:?}");
        }
        cluster.check_final_state();
        cluster
    });
}

/// When all replicas are down, a fallback assigns the dot. Two such concurrent writes must end up
/// as siblings.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn keeps_writes_accepted_only_by_fallbacks() {
    for_each_seed(20, |seed| {
        let mut cluster = TestCluster::new(sloppy(seed, 8));
        let key = key(NEW_KEY);
        let owners = cluster.owners(&key);
        cluster.isolate(&owners);
        cluster.run_for(DETECTION_TIME);
        assert!(!answer(&put(&mut cluster, &key, 1)).fallbacks.is_empty());
        cluster.heal();
        cluster.run_for(DETECTION_TIME);
        // The fallbacks have dropped the first hint and must not reuse its dot.
        cluster.isolate(&owners);
        cluster.run_for(DETECTION_TIME);
        assert!(!answer(&put(&mut cluster, &key, 2)).fallbacks.is_empty());
        cluster.heal();
        cluster.run_for(DETECTION_TIME);
        assert_eq!(hints(&cluster), 0);
        cluster.check_final_state();
        cluster
    });
}

/// A key outside the preloaded dataset.
const NEW_KEY: u64 = 1_000;

/// Writes a key while its primary is isolated. Returns the cluster and the hint's holder.
fn with_hint(nodes: usize, key: &Key) -> (TestCluster, NodeId) {
    let mut cluster = TestCluster::new(sloppy(4, nodes));
    let owners = cluster.owners(key);
    cluster.isolate(&owners[..1]);
    cluster.run_for(DETECTION_TIME);
    put(&mut cluster, key, 7);
    let holder = cluster.nodes().find(|node| node.hints() > 0).unwrap();
    let holder = holder.id();
    (cluster, holder)
}

fn remove(cluster: &mut TestCluster, contact: NodeId, nodes: &[NodeId]) {
    let change = MembershipChange {
        remove: nodes.to_vec(),
        ..MembershipChange::default()
    };
    cluster.request_change(contact, change);
}

#[test]
fn leaving_holder_waits_for_handoff() {
    let key = key(3);
    let (mut cluster, holder) = with_hint(7, &key);
    let owners = cluster.owners(&key);
    // A change needs every node, so reconnect the replica but keep blocking hint delivery.
    cluster.filter.drop_hints.set(true);
    cluster.heal();
    remove(&mut cluster, owners[1], &[holder]);
    cluster.run_for(REQUEST_TIME);
    assert_eq!(cluster.node(holder).state(), NodeState::Leaving);
    assert!(
        cluster.node(holder).hints() > 0,
        "the hint is still pending"
    );
    cluster.filter.drop_hints.set(false);
    cluster.run_for(4 * REQUEST_TIME);
    assert_eq!(cluster.node(holder).state(), NodeState::Removed);
    assert_eq!(hints(&cluster), 0);
    assert!(holds(&cluster, owners[0], &key, 7));
    cluster.check_final_state();
    assert_eq!(cluster.checks.violations, []);
}

/// A replica may already store the write. If it inherited the hint, two acknowledged copies would
/// share one disk, so the holder waits when only replicas remain.
#[test]
fn replica_does_not_inherit_hint() {
    for nodes in [7, 4] {
        let key = key(3);
        let (mut cluster, holder) = with_hint(nodes, &key);
        let owners = cluster.owners(&key);
        remove(&mut cluster, owners[1], &[holder]);
        cluster.run_for(DETECTION_TIME);
        assert_eq!(cluster.node(holder).state(), NodeState::Leaving);
        let [successor] = hint_holders(&cluster)[..] else {
            panic!("expected one holder: {:?}", hint_holders(&cluster));
        };
        assert!(!owners.contains(&successor));
        assert_eq!(successor == holder, nodes == 4);
        assert_recovers(&mut cluster, &key, owners[0]);
    }
}

/// Two fallbacks hold hints for the same write. If one inherited the other's, a single disk failure
/// would destroy both copies.
#[test]
fn other_holder_does_not_inherit_hint() {
    for nodes in [7, 5] {
        let mut cluster = TestCluster::new(sloppy(4, nodes));
        // Node 0 leads the change, so it must stay reachable.
        let spares_leader = |key: &Key| !cluster.owners(key)[..2].contains(&NodeId(0));
        let key = (0..).map(key).find(spares_leader).unwrap();
        let owners = cluster.owners(&key);
        cluster.isolate(&owners[..2]);
        cluster.run_for(DETECTION_TIME);
        put(&mut cluster, &key, 7);
        cluster.run_for(REQUEST_TIME);
        let holders = hint_holders(&cluster);
        assert_eq!(holders.len(), 2);
        let leaving = *holders.iter().find(|node| **node != NodeId(0)).unwrap();
        remove(&mut cluster, owners[2], &[leaving]);
        cluster.run_for(DETECTION_TIME);
        let successors = hint_holders(&cluster);
        assert_eq!(successors.len(), 2);
        assert!(!owners.iter().any(|owner| successors.contains(owner)));
        assert_eq!(successors.contains(&leaving), nodes == 5);
        assert_recovers(&mut cluster, &key, owners[0]);
    }
}

#[test]
fn all_replicas_inherit_when_target_also_leaves() {
    let key = key(3);
    let (mut cluster, holder) = with_hint(4, &key);
    let owners = cluster.owners(&key);
    remove(&mut cluster, owners[1], &[owners[0], holder]);
    cluster.run_for(DETECTION_TIME);
    let mut others = owners[1..].to_vec();
    others.sort();
    assert_eq!(hint_holders(&cluster), others);
    assert_recovers(&mut cluster, &key, owners[1]);
}

fn hint_holders(cluster: &TestCluster) -> Vec<NodeId> {
    let keeps = |node: &&Node| node.hints() > 0;
    cluster.nodes().filter(keeps).map(Node::id).collect()
}

/// Heals the network and asserts that all hints are delivered and nothing is lost.
fn assert_recovers(cluster: &mut TestCluster, key: &Key, owner: NodeId) {
    cluster.heal();
    cluster.run_for(DETECTION_TIME);
    assert!(holds(cluster, owner, key, 7));
    assert_eq!(hints(cluster), 0);
    cluster.check_final_state();
    assert_eq!(cluster.checks.violations, []);
}

#[test]
fn read_repairs_only_stale_replicas() {
    let mut cluster = TestCluster::new(Setup::new(5, 6));
    let key = key(3);
    let owners = cluster.owners(&key);
    cluster.isolate(&owners[2..]);
    put(&mut cluster, &key, 7);
    cluster.heal();
    assert!(!holds(&cluster, owners[2], &key, 7));
    get(&mut cluster, &key);
    assert!(holds(&cluster, owners[2], &key, 7));
    let before = repaired(&cluster);
    assert_eq!(before, 1);
    get(&mut cluster, &key);
    assert_eq!(repaired(&cluster), before);
    cluster.check_final_state();
    assert_eq!(cluster.checks.violations, []);
}

/// A failed write reaches one replica. Once a read has returned it, later reads must return it too,
/// even without that replica.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn blocking_repair_makes_reads_monotonic() {
    let read_regresses = |read_repair| {
        (0..40).any(|seed| {
            // With gossip, the coordinator would detect the outage and refuse the write.
            let setup = Setup {
                read_repair,
                gossip: None,
                ..Setup::new(seed, 6)
            };
            let mut cluster = TestCluster::new(setup);
            let key = key(3);
            let owners = cluster.owners(&key);
            // Fetch a context first, then isolate two replicas so that the write fails.
            get(&mut cluster, &key);
            let failed = {
                cluster.isolate(&owners[1..]);
                cluster.submit(1, Request::put(key.clone(), value(7)))
            };
            cluster.run_for(REQUEST_TIME);
            assert!(matches!(
                cluster.outcomes[&failed],
                Outcome::QuorumUnreachable { .. }
            ));
            if !holds(&cluster, owners[0], &key, 7) {
                return false;
            }
            cluster.isolate(&owners[2..]);
            cluster.filter.drop_read_repairs.set(true);
            let first = get(&mut cluster, &key);
            let seen = |outcome: &Outcome| match outcome {
                Outcome::Values(answer) => answer.siblings.values().any(|held| *held == value(7)),
                _ => false,
            };
            cluster.filter.drop_read_repairs.set(false);
            cluster.isolate(&owners[..1]);
            seen(&first) && !seen(&get(&mut cluster, &key))
        })
    };
    assert!(!read_regresses(ReadRepair::Blocking));
    assert!(
        read_regresses(ReadRepair::Background),
        "background repair should allow the anomaly"
    );
}
