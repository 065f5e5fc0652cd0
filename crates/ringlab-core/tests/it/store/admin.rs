//! Replies to an operator's commands.

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::protocol::ChangeError;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::protocol::layout::{MembershipChange, Step};
use ringlab_core::store::{AdminCommand, AdminError};

use super::cluster::Cluster;

fn remove(id: u32) -> AdminCommand {
    AdminCommand::Change(Arc::new(MembershipChange {
        remove: vec![NodeId(id)],
        ..MembershipChange::default()
    }))
}

fn set(setting: Setting, value: u64) -> AdminCommand {
    AdminCommand::Configure([(setting, value)].into())
}

#[test]
fn a_change_is_on_disk_when_it_is_confirmed_and_the_next_one_waits_for_it() {
    let mut cluster = Cluster::new(5);
    assert_eq!(cluster.admin(2, remove(4)), Ok(()));
    cluster.restart(2);
    assert_eq!(cluster.node(2).layout().unwrap().stage().version, 2);
    assert_eq!(cluster.admin(2, remove(3)), Ok(()));
    cluster.run_for(Duration::from_secs(5));
    assert_eq!(cluster.node(0).layout().unwrap().reads().len(), 3);
}

#[test]
fn refusals_reach_the_operator() {
    let mut cluster = Cluster::new(3);
    let unknown = cluster.admin(1, remove(9));
    assert!(
        matches!(unknown, Err(AdminError::Refused(ChangeError::Ring(_)))),
        "{unknown:?}"
    );
    let nothing = Err(ChangeError::NothingUnderWay.into());
    assert_eq!(cluster.admin(1, AdminCommand::Abort([].into())), nothing);
    assert!(matches!(
        cluster.admin(1, set(Setting::R, 4)),
        Err(AdminError::Setting(_))
    ));
    assert_eq!(
        cluster.admin(1, AdminCommand::AcceptDataLoss),
        Err(AdminError::NoDataLoss)
    );
    cluster.isolated.insert(0);
    assert_eq!(cluster.admin(1, remove(2)), Err(AdminError::Timeout));
}

#[test]
fn a_blocked_change_can_be_aborted() {
    let mut cluster = Cluster::new(4);
    cluster.isolated.insert(2);
    assert_eq!(cluster.admin(1, remove(3)), Ok(()));
    assert_eq!(
        cluster.admin(1, AdminCommand::Abort([NodeId(2)].into())),
        Ok(())
    );
    assert!(cluster.node(0).layout().unwrap().stage().step >= Step::Withdrawn);
    cluster.run_for(Duration::from_secs(5));
    assert!(
        cluster
            .node(0)
            .layout()
            .unwrap()
            .reads()
            .node(NodeId(3))
            .is_some()
    );
}

#[test]
fn changed_settings_survive_restarts() {
    let mut cluster = Cluster::new(3);
    let setting = Setting::SiblingBytesMax;
    assert_eq!(cluster.admin(1, set(Setting::SiblingsMax, 7)), Ok(()));
    assert_eq!(cluster.admin(1, set(Setting::W, 3)), Ok(()));
    assert_eq!(cluster.admin(1, set(setting, 99)), Ok(()));
    cluster.run_for(Duration::from_secs(5));
    for id in 0..3 {
        cluster.restart(id);
        let settings = cluster.node(id).settings();
        let values = [setting, Setting::SiblingsMax, Setting::W].map(|p| settings.get(p));
        assert_eq!(values, [99, 7, 3]);
    }
}
