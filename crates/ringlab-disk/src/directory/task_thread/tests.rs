//! A node whose flushes and compactions run on the task thread.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use ringlab_core::HashRing;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::node::{NodeResources, StartOptions};
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::{Effect, Input, Node, Request, RequestId, Timer};
use ringlab_core::time::Instant;
use tempfile::TempDir;

use super::Directory;

const SETTINGS: Settings = Settings {
    memtable_bytes: 16 << 10,
    ..Settings::DEFAULT.without_gossip_and_anti_entropy()
};
const OPTIONS: StartOptions = StartOptions::new(NodeId(0), ClusterId(1), Duration::ZERO, 0);

/// Handles `input`, the syncs that it asks for, and one round of the `due` background work.
fn run(node: &mut Node<Directory>, input: Input, due: &mut BTreeSet<Timer>) {
    let timers = std::mem::take(due).into_iter().map(Input::Timer);
    let mut inputs = VecDeque::from_iter([input].into_iter().chain(timers));
    while let Some(input) = inputs.pop_front() {
        let mut effects = Vec::new();
        node.step(Instant::ZERO, &mut || 0, input, &mut effects);
        for effect in effects {
            match effect {
                Effect::Sync => inputs.push_back(Input::Sync),
                Effect::SetTimer { id, .. } if id.is_background_work() => drop(due.insert(id)),
                _ => {}
            }
        }
    }
}

#[test]
fn a_node_that_stops_during_a_task_keeps_every_write() {
    let folder = TempDir::new().unwrap();
    let resources = || NodeResources::new(Directory::open(folder.path()).unwrap());
    let ring = HashRing::builder().nodes(["amber"]).build().unwrap();
    let layout = Layout::settled(1, ring.ring().clone().into(), SETTINGS.quorum_config());
    let mut node = Node::create(&OPTIONS, SETTINGS, layout, resources()).unwrap();
    node.storage()
        .engine()
        .disk()
        .compact_in_background()
        .unwrap();
    let has_task = |node: &Node<Directory>| {
        let thread = node.storage().engine().disk().task_thread.get();
        thread.unwrap().is_running
    };

    let (mut due, mut keys) = (BTreeSet::new(), 0_u64);
    run(&mut node, Input::Start, &mut due);
    // That is about twenty memtables, so tables are also compacted.
    while keys < 300 || !has_task(&node) {
        assert!(keys < 3_000, "no task has started");
        keys += 1;
        let key = Key::new(&keys.to_be_bytes()).unwrap();
        let request = Request::put(key, Value::new(&[7; 1_000]).unwrap());
        let id = RequestId {
            number: keys,
            leg: 0,
        };
        run(&mut node, Input::Request { id, request }, &mut due);
    }
    drop(node);

    let node = Node::recover(&OPTIONS, SETTINGS, resources()).unwrap();
    assert!(node.corrupt_ranges().is_empty());
    assert_eq!(node.load().keys, keys);
}
