//! Changes that end although a node which is no longer needed has been switched off.

use std::time::Duration;

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::NodeId;
use ringlab_core::store::AdminCommand;
use ringlab_core::store::protocol::layout::MembershipChange;

use super::cluster::Cluster;

const PATIENCE: Duration = Duration::from_secs(60);

fn is_settled(cluster: &Cluster, id: u32) -> bool {
    cluster.node(id).layout().unwrap().change().is_none()
}

/// Cuts node 3 off just before its last acknowledgement, and checks that the change ends anyway.
fn assert_ends_without_node_3(mut cluster: Cluster, restarts_leader: bool) {
    cluster.run_until(|cluster| (!is_settled(cluster, 1)).then_some(()));
    cluster.run_until(|cluster| is_settled(cluster, 1).then_some(()));
    cluster.isolated.insert(3);
    cluster.run_for(Duration::ZERO);
    assert!(!is_settled(&cluster, 0));
    if restarts_leader {
        cluster.restart(0);
    }
    cluster.run_for(PATIENCE);
    assert!((0..3).all(|id| is_settled(&cluster, id)));
    cluster.isolated.clear();
    cluster.run_for(PATIENCE);
    assert_eq!(cluster.node(3).state(), NodeState::Removed);
}

#[test]
fn a_rollback_ends_without_the_joiner() {
    for restarts_leader in [false, true] {
        let mut cluster = Cluster::new(3);
        let join = cluster.start_joiner();
        cluster.isolated.insert(3);
        cluster.admin(0, join).unwrap();
        cluster.run_for(Duration::ZERO);
        cluster.isolated.clear();
        cluster.admin(0, AdminCommand::Abort([].into())).unwrap();
        assert_ends_without_node_3(cluster, restarts_leader);
    }
}

#[test]
fn a_removal_ends_without_the_node_that_has_handed_over() {
    for restarts_leader in [false, true] {
        let mut cluster = Cluster::new(4);
        let removal = MembershipChange {
            remove: vec![NodeId(3)],
            ..MembershipChange::default()
        };
        let command = AdminCommand::Change(removal.into());
        cluster.admin(0, command).unwrap();
        assert_ends_without_node_3(cluster, restarts_leader);
    }
}
