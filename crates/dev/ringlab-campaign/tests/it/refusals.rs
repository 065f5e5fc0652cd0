//! Tests of membership changes that must be refused.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::internal::protocol::ChangeError;
use ringlab_core::ring::{NodeId, RingError, Weight};
use ringlab_core::store::Event;
use ringlab_core::store::protocol::layout::MembershipChange;

use crate::harness::{Setup, TestCluster, for_each_seed};

fn refused(cluster: &TestCluster) -> Vec<ChangeError> {
    let reasons = cluster.events.iter().filter_map(|(_, event)| match event {
        Event::ChangeRefused { reason } => Some(reason.clone()),
        _ => None,
    });
    reasons.collect()
}

fn refusal_of(weights: &[u32], change: MembershipChange) -> ChangeError {
    let mut setup = Setup::new(1, 0);
    setup.weights = weights.to_vec();
    let mut cluster = TestCluster::new(setup);
    cluster.request_change(NodeId(weights.len() as u32 - 1), change);
    cluster.run_requests(20);
    cluster.check_final_state();
    assert_eq!(cluster.checks.violations, []);
    let mut reasons = refused(&cluster);
    assert_eq!(reasons.len(), 1, "{reasons:?}");
    reasons.remove(0)
}

#[test]
fn rejects_removing_last_storage_node() {
    let last = ChangeError::LastStorageNode("node-0".parse().unwrap());
    let remove = MembershipChange {
        remove: vec![NodeId(0)],
        ..MembershipChange::default()
    };
    assert_eq!(refusal_of(&[1_000], remove.clone()), last);
    assert_eq!(refusal_of(&[1_000, 0], remove), last);
    let zero_weight = MembershipChange {
        reweight: vec![(NodeId(0), Weight::ZERO)],
        ..MembershipChange::default()
    };
    assert_eq!(refusal_of(&[1_000], zero_weight), last);
}

#[test]
fn rejects_unknown_node_and_empty_change() {
    let unknown = MembershipChange {
        remove: vec![NodeId(9)],
        ..MembershipChange::default()
    };
    let reason = ChangeError::Ring(RingError::UnknownNode(NodeId(9)));
    assert_eq!(refusal_of(&[1_000; 3], unknown), reason);
    let nothing = MembershipChange::default();
    assert_eq!(refusal_of(&[1_000; 3], nothing), ChangeError::Nothing);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn rejects_concurrent_changes() {
    for_each_seed(10, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 4));
        for contact in [1, 2, 3, 0] {
            let change = MembershipChange {
                remove: vec![NodeId(contact)],
                ..MembershipChange::default()
            };
            cluster.request_change(NodeId(contact), change);
        }
        cluster.run_requests(100);
        cluster.check_final_state();
        let version = 2;
        assert_eq!(
            refused(&cluster),
            vec![ChangeError::UnderWay { version }; 3]
        );
        cluster
    });
}
