//! Tests that settings take effect on a running node, and that invalid ones are rejected.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::sync::Arc;

use super::*;
use crate::ring::{NodeSpec, Ring, Weight};
use crate::store::model::pair::{Key, Value};
use crate::store::model::settings::{Merge, Setting};
use crate::store::model::version::{ClusterId, Siblings, VersionVector};
use crate::store::node::testing::admin;
use crate::store::node::{NodeResources, OpenError, StartError, StartOptions, testing};
use crate::store::protocol::layout::{ChangeError, Layout, MembershipChange, Stage, Step};
use crate::store::protocol::{
    AdminCommand, Effect, Event, HintId, Input, MembershipMessage, Message, NewVersion,
    PeerMessage, RequestId, SettingsMessage, Timer, TimerId,
};
use crate::store::storage::disk::MemoryDisk;
use crate::time::Instant;

const ID: NodeId = NodeId(0);
const SETTINGS: Settings = Settings::DEFAULT.without_gossip_and_anti_entropy();
/// The number of keys written before a settings change, and again after it.
const KEYS: u64 = 100;

/// Returns the only node of a cluster.
fn single_node() -> Node {
    let amber = NodeSpec {
        id: ID,
        name: "amber".parse().unwrap(),
        weight: Weight::ONE,
        zone: Default::default(),
    };
    let ring = Arc::new(Ring::with_nodes(8, [amber]).unwrap());
    let settings = SETTINGS;
    let layout = Layout::settled(1, ring, settings.quorum_config());
    testing::founder(ID, settings, layout)
}

fn handle(node: &mut Node, input: Input) -> Vec<Effect> {
    testing::step(node, Instant::ZERO, input)
}

fn configure(node: &mut Node, values: &[(Setting, u64)]) -> Vec<Effect> {
    let mut effects = handle(node, admin(AdminCommand::Configure(values.into())));
    effects.extend(handle(node, Input::Sync));
    effects
}

fn key(number: u64) -> Key {
    Key::new(&number.to_le_bytes()).unwrap()
}

fn write(node: &mut Node, numbers: std::ops::Range<u64>) {
    for number in numbers {
        let (version, step) = (1, Step::Released);
        let message = Message::Write {
            request: RequestId { number, leg: 1 },
            stage: Stage { version, step },
            key: key(number),
            write: Arc::new(NewVersion {
                context: VersionVector::default(),
                value: Some(Value::new(&[7; 50]).unwrap()),
                merge: Merge::Siblings,
                clock_pairs: 50,
                siblings_max: 100,
            }),
            intended: None,
            generation: 0,
        };
        handle(
            node,
            Input::Message {
                from: ID,
                message: message.into(),
            },
        );
        handle(node, Input::Sync);
    }
}

/// Runs the storage engine's deferred work to completion.
fn run_deferred_work(node: &mut Node) {
    while node.storage().engine().has_pending_work() {
        handle(node, Input::Timer(Timer(TimerId::Disk)));
    }
}

/// Returns whether `effects` schedule deferred storage work before the next tick, which is in a second.
fn schedules_work(effects: &[Effect]) -> bool {
    let is_disk = |effect: &Effect| matches!(effect, Effect::SetTimer { id: Timer(TimerId::Disk), at } if at.0 < 1_000_000);
    effects.iter().any(is_disk)
}

fn assert_has_keys(node: &Node, keys: u64) {
    for number in 0..keys {
        let record = node.cell(&key(number)).unwrap();
        assert_eq!(record.values().count(), 1, "key {number}");
    }
}

fn disk(node: &mut Node) -> MemoryDisk {
    node.replica.storage_mut().engine_mut().disk_mut().clone()
}

fn segments(node: &mut Node) -> usize {
    let names = disk(node).list().unwrap();
    names.iter().filter(|name| name.ends_with(".wal")).count()
}

/// Reopens the node from a copy of its disk.
fn reopen(node: &mut Node) -> Node {
    testing::recovered(ID, SETTINGS, NodeResources::new(disk(node)))
}

#[test]
fn shrinking_memtable_triggers_flush() {
    let mut node = single_node();
    write(&mut node, 0..KEYS);
    handle(&mut node, Input::Timer(Timer(TimerId::Disk)));
    assert_eq!(node.storage().engine().tables(), 0);
    let effects = configure(&mut node, &[(Setting::MemtableBytes, 2 << 10)]);
    assert!(
        schedules_work(&effects),
        "the flush must not wait for a write"
    );
    run_deferred_work(&mut node);
    assert_eq!(node.storage().engine().tables(), 1);
    assert_has_keys(&node, KEYS);
    assert_has_keys(&reopen(&mut node), KEYS);
}

#[test]
fn compacts_small_tables_when_idle() {
    let mut node = single_node();
    configure(&mut node, &[(Setting::MemtableBytes, 2 << 10)]);
    write(&mut node, 0..KEYS);
    while schedules_work(&handle(&mut node, Input::Timer(Timer(TimerId::Disk)))) {}
    let tables = node.storage().engine().tables();
    assert!(tables < 4, "{tables} tables");
    assert_has_keys(&node, KEYS);
    assert_has_keys(&reopen(&mut node), KEYS);
}

#[test]
fn log_uses_new_segment_size() {
    let mut node = single_node();
    write(&mut node, 0..KEYS);
    assert_eq!(segments(&mut node), 1);
    configure(&mut node, &[(Setting::LogSegmentBytes, 1 << 10)]);
    write(&mut node, KEYS..2 * KEYS);
    let small = segments(&mut node);
    assert!(small > 5, "{small} segments");
    configure(&mut node, &[(Setting::LogSegmentBytes, 1 << 20)]);
    write(&mut node, 2 * KEYS..3 * KEYS);
    assert_eq!(segments(&mut node), small, "the last segment keeps growing");
    assert_has_keys(&node, 3 * KEYS);
    assert_has_keys(&reopen(&mut node), 3 * KEYS);
}

#[test]
fn new_tables_use_new_filter_rate() {
    let mut node = single_node();
    configure(&mut node, &[(Setting::MemtableBytes, 2 << 10)]);
    write(&mut node, 0..KEYS);
    run_deferred_work(&mut node);
    let before = node.storage().engine().filter_bits();
    configure(&mut node, &[(Setting::FilterOneIn, 1_000_000)]);
    assert_eq!(node.storage().engine().filter_bits(), before);
    write(&mut node, KEYS..2 * KEYS);
    run_deferred_work(&mut node);
    // A filter needs 1.44 log2(rate) bits per token: 9.6 for 1 in 100, 28.8 for 1 in a million.
    assert!(
        before.iter().all(|bits| (9..15).contains(bits)),
        "{before:?}"
    );
    let after = node.storage().engine().filter_bits();
    assert!((28..40).contains(after.last().unwrap()), "{after:?}");
    assert_has_keys(&node, 2 * KEYS);
}

#[test]
fn reopens_with_journaled_settings() {
    let mut node = single_node();
    let change = [
        (Setting::MemtableBytes, 2 << 10),
        (Setting::LogSegmentBytes, 3 << 10),
        (Setting::FilterOneIn, 7),
    ];
    configure(&mut node, &change);
    let (current, opened) = (node.storage().engine().settings(), reopen(&mut node));
    assert_eq!(opened.storage().engine().settings(), current);
    assert_eq!(
        (
            current.memtable_bytes,
            current.log_segment_bytes,
            current.filter_one_in
        ),
        (2 << 10, 3 << 10, 7)
    );
}

#[test]
fn shorter_intervals_reschedule_timers() {
    let mut node = single_node();
    let grace = 2_000;
    let change = [
        (Setting::HintLifetime, grace / 2),
        (Setting::TombstoneGrace, grace),
    ];
    let effects = configure(&mut node, &change);
    let due = effects.iter().find_map(|effect| match effect {
        Effect::SetTimer {
            id: Timer(TimerId::TombstoneGc),
            at,
        } => Some(*at),
        _ => None,
    });
    assert!(due.is_some_and(|at| at < Instant(grace * 1_000)), "{due:?}");
    let intended = NodeId(4);
    let hint = Message::Hint {
        hint: HintId(1),
        stage: Stage {
            version: 1,
            step: Step::Released,
        },
        key: key(1),
        siblings: Siblings::preloaded(Value::new(b"1").unwrap()),
        intended: Some(intended),
        age: Default::default(),
    };
    handle(
        &mut node,
        Input::Message {
            from: ID,
            message: hint.into(),
        },
    );
    assert_eq!(node.hints(), 1);
    let sets_hint_timer = |effects: &[Effect]| {
        effects.iter().any(|effect| {
            matches!(
                effect,
                Effect::SetTimer {
                    id: Timer(TimerId::Hints),
                    ..
                }
            )
        })
    };
    assert!(sets_hint_timer(&configure(
        &mut node,
        &[(Setting::HintInterval, 10)]
    )));
    assert!(!sets_hint_timer(&configure(
        &mut node,
        &[(Setting::ClockPairs, 9)]
    )));
}

/// Returns invalid settings and their error message. Hints that outlive tombstones would resurrect
/// deleted keys.
fn invalid_settings() -> (Settings, String) {
    let mut settings = SETTINGS;
    settings.hints.lifetime = settings.tombstone_grace;
    (settings, settings.check().unwrap_err().to_string())
}

#[test]
fn open_rejects_invalid_settings() {
    let (settings, expected) = invalid_settings();
    let resources = || NodeResources::new(MemoryDisk::default());
    let options = StartOptions::new(ID, ClusterId(1), std::time::Duration::ZERO, 0);
    let layout = single_node().layout().unwrap().clone();
    let joining = Node::recover(&options, settings, resources());
    let founding = Node::create(&options, settings, layout, resources());
    for error in [joining, founding].map(Result::unwrap_err) {
        assert!(
            matches!(error, StartError::Open(OpenError::Settings(_))),
            "{error:?}"
        );
        assert_eq!(error.to_string(), expected);
    }
}

#[test]
fn rejects_invalid_settings_from_peer() {
    let mut node = single_node();
    let (settings, expected) = invalid_settings();
    let (number, by) = (7, NodeId(3));
    let adopted = VersionedSettings {
        epoch: Epoch {
            number,
            by,
            generation: 0,
        },
        settings,
    };
    let message = Message::Settings(SettingsMessage::Update(Box::new(adopted)));
    let effects = handle(
        &mut node,
        Input::Message {
            from: ID,
            message: message.into(),
        },
    );
    let refused = effects.iter().find_map(|effect| match effect {
        Effect::Observe(Event::ChangeRefused { reason }) => Some(reason.to_string()),
        _ => None,
    });
    assert_eq!(refused, Some(expected));
    assert_eq!(node.epoch(), single_node().epoch());
    assert_eq!(node.settings(), SETTINGS);
}

/// Nodes with different layouts may each consider the other to be the decider.
#[test]
fn forwards_request_at_most_once() {
    let spec = |id: u32| NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Default::default(),
    };
    let ring = Arc::new(Ring::with_nodes(8, [spec(0), spec(1), spec(2)]).unwrap());
    let settings = SETTINGS;
    let layout = Layout::settled(4, ring, settings.quorum_config());
    let node: Node = testing::founder(NodeId(1), settings, layout);
    let change = SettingsMessage::ChangeRequest([(Setting::GossipInterval, 700)].into());
    let removal = MembershipChange {
        remove: vec![NodeId(2)],
        ..MembershipChange::default()
    };
    let requests = [
        Message::Settings(change),
        Message::Membership(MembershipMessage::ChangeRequest(removal.into())),
    ];
    for request in &requests {
        for from in [NodeId(0), NodeId(2)] {
            assert_refused(&mut node.clone(), from, request);
        }
    }
}

/// Asserts that a forwarded request is answered with the current layout and a refusal.
fn assert_refused(node: &mut Node, from: NodeId, request: &Message) {
    let message = request.clone();
    let effects = handle(
        node,
        Input::Message {
            from,
            message: message.into(),
        },
    );
    let sent: Vec<&MembershipMessage> = effects
        .iter()
        .filter_map(|effect| match effect {
            Effect::Send {
                to,
                message: PeerMessage(Message::Membership(message)),
            } if *to == from => Some(message),
            Effect::Send { .. } => panic!("{effect:?}"),
            _ => None,
        })
        .collect();
    let refusal = ChangeError::DecidedElsewhere;
    assert!(
        matches!(&sent[..], [MembershipMessage::Layout { version: 4, .. }, MembershipMessage::Refused(reason)] if *reason == refusal),
        "{sent:?}"
    );
}
