//! One frame of every kind.

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::HashRing;
use ringlab_core::internal::merkle::Scope;
use ringlab_core::internal::model::{BucketCount, Epoch, GossipUpdate, Health, Status};
use ringlab_core::internal::protocol::{
    AntiEntropyMessage, ChangeError, Difference, ExchangeHeader, ExchangeRefusal, HintId, Lead,
    MembershipMessage, Message, NewVersion, NodeState, Placement, Probe, SettingsMessage, Stage,
    TombstoneGcMessage,
};
use ringlab_core::internal::storage::Batch;
use ringlab_core::internal::supervision::{Counters, NodeReport};
use ringlab_core::keyspace::Load;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, TokenRange};
use ringlab_core::store::RequestId;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::settings::{Merge, Setting, Settings};
use ringlab_core::store::model::version::{Actor, Dot, Siblings, VersionVector};
use ringlab_core::store::protocol::layout::{Change, Layout, MembershipChange, Step};
use ringlab_core::store::storage::RangeSet;
use ringlab_wire::*;

const NODE: NodeId = NodeId(1);
const STAGE: Stage = Stage {
    version: 5,
    step: Step::Committed,
};
/// The values that the fixtures were recorded with.
const SETTINGS: Settings = Settings::DEFAULT.without_gossip_and_anti_entropy();
const EPOCH: Epoch = Epoch {
    number: 6,
    by: NODE,
    generation: 7,
};
const LOAD: Load = Load {
    keys: 8,
    requests: 9,
    bytes: 10,
};

pub(crate) fn frames() -> Vec<Frame> {
    let mut frames = vec![
        Frame::Hello(Hello {
            cluster: u64::MAX,
            from: Some(contact()),
            to: Some(NodeId(2)),
        }),
        Frame::Welcome(Some(contact())),
        Frame::Refused("reason".into()),
        Frame::Heartbeat,
    ];
    let mut messages = [replication(), background()].concat();
    messages.extend(membership().into_iter().map(Message::Membership));
    messages.extend(anti_entropy().into_iter().map(Message::AntiEntropy));
    frames.extend(
        messages
            .into_iter()
            .map(|message| Frame::Message(message.into())),
    );
    frames.extend(
        requests()
            .into_iter()
            .map(|body| Frame::Request(3, body.into())),
    );
    frames.extend(
        responses()
            .into_iter()
            .map(|body| Frame::Response(3, body.into())),
    );
    frames
}

#[rustfmt::skip]
fn replication() -> Vec<Message> {
    use Message::*;
    let request = RequestId { number: 300, leg: 1 };
    let (stage, intended, hint, age) = (STAGE, Some(NODE), HintId(4), Duration::from_millis(1500));
    let (context, value, merge) = (record().context(), Value::new(b"jam").ok(), Merge::Siblings);
    let write = NewVersion { context, value, merge, clock_pairs: 50, siblings_max: 100 }.into();
    vec![
        Read { request, stage, key: key(), intended },
        ReadReply { request, siblings: record() },
        Write { request, stage, key: key(), write, intended, generation: 7 },
        WrongGeneration { request, generation: 7 },
        Written { request, siblings: record() },
        Replicate { request, stage, key: key(), siblings: record(), intended },
        Replicated { request },
        Declined { request },
        TooManySiblings { request, siblings: 101, limit: 100 },
        Repair { stage, key: key(), siblings: record() },
        Hint { hint, stage, key: key(), siblings: record(), intended, age },
        HintStored { hint },
    ]
}

#[rustfmt::skip]
fn background() -> Vec<Message> {
    use Message::{Gossip, Settings, TombstoneGc};
    let (node, origin, number) = (NODE, NodeId(2), 3);
    let update = GossipUpdate { node, status: Status { incarnation: 4, health: Health::Down } };
    let gossip =
        |probe| Gossip { probe, version: 5, is_waiting: true, epoch: EPOCH, updates: vec![update] };
    vec![
        gossip(Probe::Ping { origin, number }),
        gossip(Probe::PingRequest { node, number }),
        gossip(Probe::Ack { node, origin, number }),
        Settings(SettingsMessage::ChangeRequest([(Setting::W, 3)].into())),
        Settings(SettingsMessage::Update(Box::new(SETTINGS.into()))),
        Settings(SettingsMessage::Ack(EPOCH)),
        TombstoneGc(TombstoneGcMessage::Check { number, stage: STAGE, tombstones: records().into() }),
        TombstoneGc(TombstoneGcMessage::Confirm { number, indices: vec![0, 2] }),
        TombstoneGc(TombstoneGcMessage::Purge { stage: STAGE, tombstones: records().into() }),
    ]
}

#[rustfmt::skip]
fn membership() -> Vec<MembershipMessage> {
    use MembershipMessage as M;
    let (version, number, ranges, records) = (5, 3, tokens(), records());
    vec![
        M::ChangeRequest(change().wanted.clone().into()),
        M::Refused(ChangeError::Unheard(NODE)),
        M::AbortRequest([NODE].into()),
        M::Abort(change(), lead()),
        M::Takeover(change(), lead()),
        M::TakeoverAck { change: change(), term: 2, step: Some(Step::Retired) },
        M::Layout { version, placement: placement(2), led_by: Some(NODE) },
        M::Announce(change()),
        M::AnnounceAck(change()),
        M::Advance(STAGE),
        M::AdvanceAck(STAGE),
        M::Stream { version },
        M::Streaming { version },
        M::Streamed { version },
        M::Batch(Batch { version, number, ranges, loaded: None, records, load: LOAD }.into()),
        M::BatchStored { version, number },
        M::Poll { generation: 7, stage: STAGE },
        M::PollReply { generation: 7, stage: Some(STAGE) },
    ]
}

#[rustfmt::skip]
fn anti_entropy() -> Vec<AntiEntropyMessage> {
    use AntiEntropyMessage::*;
    let (number, until, buckets) = (3, Some(Token(99)), BucketCount::new(1024).unwrap());
    let header = ExchangeHeader { number, scope: Scope { version: 5, ranges: 6, buckets } };
    vec![
        Digests { header, height: 1, digests: vec![(2, u64::MAX)] },
        Differing { number, nodes: vec![2] },
        Keys { header, tokens: tokens(), keys: vec![(key(), 4)] },
        Records { number, difference: Difference { until, records: records(), lacking: vec![key()] } },
        Push { header, records: records().into() },
        Pushed { number },
        Fetch { number, tokens: RangeSet::default().complement() },
        Fetched { number, records: records().into(), until },
        Refused { number, reason: ExchangeRefusal::Unreadable },
    ]
}

fn requests() -> Vec<Request> {
    let change = ChangeRequest {
        edit: r#"{"Remove":1}"#.into(),
        dry_run: false,
        force: true,
        process: Some("b:1".into()),
    };
    vec![
        Request::RetiredReport(Some((STAGE, Some(lead())))),
        Request::Slice(SliceRequest {
            version: 5,
            placement: placement(2),
            tokens: tokens(),
            prefix: b"c".into(),
        }),
        Request::Standby("b:1".into()),
        Request::Join("b:1".into()),
        Request::Assign(NodeId(2), vec![contact()]),
        Request::Admin(AdminRequest::Change(change)),
        Request::Admin(AdminRequest::Cancel),
        Request::Admin(AdminRequest::Settings([(Setting::R, 1)].into())),
        Request::Admin(AdminRequest::AcceptLoss(NODE)),
    ]
}

fn responses() -> Vec<Response> {
    vec![
        Response::Done,
        Response::Failed("{}".into()),
        Response::RetiredReport,
        Response::Slice(Some(Slice {
            records: records(),
            complete: tokens(),
            next: Some(Token(99)),
        })),
        Response::Members(vec![contact()]),
        Response::Assigned(contact()),
        Response::Planned("{}".into(), placement(2)),
        Response::Moving(5, placement(2)),
        Response::Cancelling(change()),
    ]
}

pub(crate) fn peer_report() -> PeerReport {
    PeerReport {
        node: node_report(),
        is_layout_unchanged: false,
        directory: "node-1".into(),
        contacts: vec![contact()],
        reaches: vec![NodeId(2)],
        standby: vec!["b:1".into()],
        unix_seconds: None,
    }
}

fn node_report() -> NodeReport {
    let mut layout = Layout::announced(change());
    layout.follow(&lead());
    layout.take(Step::Committed);
    NodeReport {
        state: NodeState::Live,
        layout: Some(layout),
        settings: SETTINGS.into(),
        has_deferred_change: true,
        unsynced_version: 5,
        load: LOAD,
        settled_keys: 11,
        hints: 12,
        incomplete: tokens(),
        unrecoverable: RangeSet::default(),
        is_disk_full: false,
        failure: Some("reason".into()),
        suspects: vec![NodeId(2)],
        keys_copied: 13,
        last_cancelled: Some(4),
        counters: Counters {
            syncs: 14,
            writes: 15,
            read_repairs: 16,
            anti_entropy_records: 17,
            ..Counters::default()
        },
        ..NodeReport::default()
    }
}

fn contact() -> Contact {
    Contact {
        id: NODE,
        instance: 2,
        generation: 3,
        address: "a:1".into(),
    }
}

fn key() -> Key {
    Key::new(b"cart").unwrap()
}

/// Returns a value and a concurrent tombstone.
fn record() -> Siblings {
    let (mut record, actor) = (
        Siblings::default(),
        Actor {
            node: NODE,
            since: 2,
        },
    );
    for (counter, value) in [(3, Value::new(b"tea").ok()), (4, None)] {
        record.write(Dot { actor, counter }, VersionVector::default(), value);
    }
    record
}

fn records() -> Vec<(Key, Siblings)> {
    vec![(key(), record())]
}

fn tokens() -> RangeSet {
    TokenRange {
        after: Token(90),
        to: Token(20),
    }
    .into()
}

pub(crate) fn placement(virtual_nodes: u32) -> Placement {
    let ring = HashRing::builder()
        .virtual_nodes(virtual_nodes)
        .nodes(["a", "b", "c", "d"])
        .build()
        .unwrap();
    Placement {
        ring: ring.ring().clone().into(),
        sizes: Settings::DEFAULT.quorum_config(),
    }
}

fn change() -> Arc<Change> {
    let before = placement(2);
    let mut replacement = before.ring.node(NodeId(3)).unwrap().clone();
    replacement.id = NodeId(4);
    let request = MembershipChange {
        add: vec![replacement],
        remove: vec![NodeId(2)],
        lost: vec![NodeId(3)],
        reweight: vec![(NODE, 2.0.try_into().unwrap())],
        rezone: vec![(NODE, "east".parse().unwrap())],
        sizes: None,
    };
    Change::plan(5, NodeId(0), before, &request).unwrap().into()
}

fn lead() -> Lead {
    Lead {
        term: 2,
        leader: NODE,
        lost: [NodeId(0)].into_iter().collect(),
    }
}
