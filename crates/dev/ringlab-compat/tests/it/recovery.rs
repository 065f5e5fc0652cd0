//! Nodes that return stale, wiped or removed neither lose writes nor resurrect deleted values.

use ringlab_compat::key;
use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::{Setting, Settings};
use ringlab_core::store::node::Node;
use ringlab_core::store::{AdminCommand, Request};

use crate::directories::{Directories, Files, files, spec};

#[test]
fn older_copy_loses_no_write() {
    let mut dirs = Directories::create(3, &[]);
    let backup = files(dirs.path(1));
    for value in ["coffee", "milk", "tea"] {
        dirs.restore(1, &backup);
        dirs.restart(1);
        dirs.put(1, "cart", value);
    }
    for via in 1..=3 {
        assert_eq!(dirs.get(via, "cart").unwrap(), "coffee,milk,tea");
    }
}

#[test]
fn copy_known_to_be_stale_serves_only_after_a_resync() {
    let mut dirs = Directories::create(3, &[]);
    let backup = files(dirs.path(1));
    dirs.stop(3);
    dirs.put(1, "cart", "tea");
    dirs.stop(2);
    dirs.restart(3);
    dirs.restore(1, &backup);
    let mut options = dirs.options(1);
    options.stale = true;
    let node = Node::recover(&options, Settings::DEFAULT, dirs.disk(1));
    dirs.cluster.add(node.unwrap());
    dirs.settle();
    assert_eq!(dirs.get(1, "cart"), None);
    dirs.restart(2);
    dirs.settle();
    dirs.stop(2);
    assert_eq!(dirs.get(1, "cart").unwrap(), "tea");
}

#[test]
fn a_lost_journal_does_not_hide_an_earlier_loss() {
    let mut dirs = Directories::create(3, &[]);
    dirs.put(1, "cart", "tea");
    for suffix in [".wal", ".journal"] {
        let mut files = files(dirs.path(1));
        let logs = files
            .iter_mut()
            .filter(|(name, _)| name.to_string_lossy().ends_with(suffix));
        logs.for_each(|(_, bytes)| bytes.truncate(bytes.len() / 4));
        dirs.restore(1, &files);
        // The process is stopped again before its first commit.
        let node = Node::recover(&dirs.options(1), Settings::DEFAULT, dirs.disk(1)).unwrap();
        assert!(node.corrupt_ranges().complement().is_empty(), "{suffix}");
    }
    dirs.restart(1);
    dirs.settle();
    assert_eq!(dirs.node(1).load().keys, 1);
}

#[test]
fn last_writer_wins_on_a_replica_that_missed_earlier_writes() {
    let mut dirs = Directories::create(3, &[(Setting::Merge, 1)]);
    dirs.stop(1);
    dirs.put(2, "cart", "oldest");
    dirs.put(2, "cart", "old");
    dirs.restart(1);
    dirs.put(1, "cart", "new");
    assert_eq!(dirs.get(2, "cart").unwrap(), "new");
}

#[test]
fn wiped_nodes_refill_themselves() {
    let mut dirs = Directories::create(3, &[(Setting::SiblingsMax, 17)]);
    dirs.put(1, "cart", "tea");
    for id in 1..=3 {
        dirs.restore(id, &Files::new());
        dirs.restart(id);
        dirs.settle();
        dirs.restart(id);
        let node = dirs.node(id);
        assert!(node.is_storage_healthy());
        assert_eq!((node.load().keys, node.settings().siblings_max), (1, 17));
    }
    dirs.put(1, "cart", "milk");
    dirs.restart(4);
    dirs.change(1, |change| change.add.push(spec(4)));
    assert_eq!(dirs.node(4).settings().siblings_max, 17);
    assert_eq!(dirs.get(4, "cart").unwrap(), "milk,tea");
}

#[test]
fn leader_wiped_during_a_change_returns_after_a_takeover() {
    let mut dirs = Directories::create(3, &[]);
    dirs.put(1, "cart", "tea");
    dirs.change(1, |change| change.add.push(spec(4)));
    dirs.restore(1, &Files::new());
    dirs.restart(1);
    dirs.restart(4);
    dirs.cluster
        .admin(NodeId(2), AdminCommand::TakeOver([].into()));
    dirs.settle();
    let node = dirs.node(1);
    assert!(node.is_storage_healthy() && node.layout().unwrap().change().is_none());
    assert_eq!(node.load().keys, 1);
}

#[test]
fn dead_lowest_node_is_removed() {
    let mut dirs = Directories::create(3, &[]);
    dirs.put(1, "cart", "tea");
    dirs.stop(1);
    dirs.change(3, |change| change.lost.push(NodeId(1)));
    assert_eq!(dirs.node(2).layout().unwrap().reads().len(), 2);
    assert_eq!(dirs.get(2, "cart").unwrap(), "tea");
}

#[test]
fn tombstone_covers_more_actors_than_the_context_limit() {
    let mut dirs = Directories::create(3, &[(Setting::ClockPairs, 2)]);
    let [.., context] = [1, 2, 3].map(|via| dirs.put(via, "cart", "tea"));
    let delete = Request::delete(key("cart")).with_context(&context);
    dirs.request(1, delete).unwrap();
    assert_eq!(dirs.get(2, "cart").unwrap(), "");
}

/// Writes `cart` while one of its replicas is down, then stops the fallback that holds the hint.
/// Returns that replica, now running again, and the fallback.
fn with_stranded_hint() -> (Directories, u32, u32) {
    let mut settings = Settings::DEFAULT;
    settings.hints.lifetime = std::time::Duration::from_secs(10);
    settings.tombstone_grace = settings.hints.lifetime * 2;
    let [lifetime, grace] =
        [Setting::HintLifetime, Setting::TombstoneGrace].map(|name| (name, settings.get(name)));
    let mut dirs = Directories::create(4, &[(Setting::Strictness, 1), lifetime, grace]);
    let placement = dirs.node(1).layout().unwrap().placement();
    let replicas = placement.replicas(key("cart").token()).to_vec();
    dirs.stop(replicas[2].0);
    dirs.put(replicas[0].0, "cart", "tea");
    let holder = dirs.cluster.nodes.values().find(|node| node.hints() == 1);
    let holder = holder.unwrap().id().0;
    dirs.stop(holder);
    dirs.restart(replicas[2].0);
    (dirs, replicas[2].0, holder)
}

#[test]
fn member_delivers_hints_after_long_downtime() {
    let (mut dirs, replica, holder) = with_stranded_hint();
    dirs.settle();
    dirs.restart(holder);
    dirs.settle();
    assert_eq!(dirs.node(replica).load().keys, 1);
}

#[test]
fn removed_node_does_not_resurrect_a_deleted_value() {
    let (mut dirs, replica, holder) = with_stranded_hint();
    dirs.change(replica, |change| change.lost.push(NodeId(holder)));
    let cart = || key("cart");
    dirs.request(replica, Request::delete(cart()).replacing())
        .unwrap();
    (0..3).for_each(|_| dirs.settle());
    assert!(dirs.node(replica).cell(&cart()).unwrap().is_empty());
    // The downtime must survive a restart that comes before the node learns of its removal.
    dirs.restart(holder);
    dirs.restart(holder);
    dirs.settle();
    assert_eq!(dirs.node(holder).state(), NodeState::Removed);
    assert_eq!(dirs.get(replica, "cart").unwrap(), "");
}
