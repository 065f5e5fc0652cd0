//! Tests of when the collector checks and purges tombstones.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::ring::{NodeSpec, Replication, Ring, Spread, Weight, Zone};
use crate::store::model::quorum::QuorumConfig;
use crate::store::model::version::{Actor, Dot, VersionVector};
use crate::store::protocol::Effect;
use crate::store::protocol::{PeerMessage, Timer};

const GRACE: Duration = Duration::from_secs(100);
const NODES: u32 = 3;

/// A collector on a key's primary in a three-node cluster.
struct Fixture {
    layout: Layout,
    key: Key,
    primary: NodeId,
    collector: Collector,
}

impl Fixture {
    fn new() -> Self {
        let spec = |id| NodeSpec {
            id: NodeId(id),
            name: format!("node-{id}").parse().unwrap(),
            weight: Weight::ONE,
            zone: Zone::default(),
        };
        let ring = Arc::new(Ring::with_nodes(8, (0..NODES).map(spec)).unwrap());
        let key = Key::new(b"left-pad").unwrap();
        Self {
            primary: ring.primary(key.token()).unwrap(),
            layout: Layout::settled(1, ring, quorum_config()),
            key,
            collector: Collector::default(),
        }
    }

    /// Runs a round on `node` at second `at`, with `records` as the scan result. Returns the
    /// recipient and sequence number of each check sent.
    fn round(&mut self, node: NodeId, at: u64, records: &[(Key, Siblings)]) -> Vec<(NodeId, u64)> {
        let found = Tombstones {
            records: records.to_vec(),
            until: None,
        };
        let (collector, context) = (&mut self.collector, context(&self.layout));
        let sent = sent_by(node, at, |out| {
            collector.round(&context, |_| Some(found), out)
        });
        let checks = sent.into_iter().filter_map(|(to, message)| match message {
            TombstoneGcMessage::Check { number, .. } => Some((to, number)),
            _ => None,
        });
        checks.collect()
    }

    /// Delivers a confirmation and returns the nodes that are instructed to purge.
    fn confirm(&mut self, from: NodeId, number: u64) -> Vec<NodeId> {
        let (collector, context) = (&mut self.collector, context(&self.layout));
        let sent = sent_by(self.primary, 101, |out| {
            collector.handle_confirmation(from, number, vec![0], &context, out);
        });
        sent.into_iter().map(|(to, _)| to).collect()
    }

    fn owners(&self) -> Vec<NodeId> {
        let placement = self.layout.placement();
        placement.replicas(self.key.token()).to_vec()
    }
}

fn quorum_config() -> QuorumConfig {
    let spread = Spread::Any;
    QuorumConfig {
        replication: Replication { n: 2, spread },
        r: 1,
        w: 1,
    }
}

fn context(layout: &Layout) -> GcContext<'_> {
    GcContext {
        layout: Some(layout),
        grace: GRACE,
    }
}

/// Returns the GC messages that `action` sends, including those to the node itself.
fn sent_by(
    node: NodeId,
    at: u64,
    action: impl FnOnce(&mut Outbox<'_>),
) -> Vec<(NodeId, TombstoneGcMessage)> {
    let mut effects = Vec::new();
    let now = Instant::ZERO + Duration::from_secs(at);
    let mut rng = || 0;
    let mut out = Outbox::new(node, now, &mut rng, &mut effects);
    action(&mut out);
    let mut own = Vec::new();
    while let Some(message) = out.next_loopback() {
        own.push((node, message));
    }
    let sent = effects.into_iter().filter_map(|effect| match effect {
        Effect::Send {
            to,
            message: PeerMessage(message),
        } => Some((to, message)),
        _ => None,
    });
    let messages = sent.chain(own).filter_map(|(to, message)| match message {
        Message::TombstoneGc(message) => Some((to, message)),
        _ => None,
    });
    messages.collect()
}

fn tombstone(counter: u64) -> Siblings {
    let mut record = Siblings::default();
    let actor = Actor::default();
    record.write(Dot { actor, counter }, VersionVector::default(), None);
    record
}

#[test]
fn checks_tombstone_after_grace_period() {
    let mut fixture = Fixture::new();
    let (primary, records) = (fixture.primary, [(fixture.key.clone(), tombstone(1))]);
    assert_eq!(fixture.round(primary, 0, &records), []);
    assert_eq!(fixture.round(primary, 99, &records), []);
    let checks = fixture.round(primary, 100, &records);
    assert_eq!(
        checks.len() as u32,
        NODES,
        "the check should go to non-replicas too"
    );
    let changed = [(fixture.key.clone(), tombstone(2))];
    assert_eq!(
        fixture.round(primary, 101, &changed),
        [],
        "a new tombstone restarts the grace period"
    );
    assert_eq!(fixture.round(primary, 200, &changed), []);
    assert_eq!(fixture.round(primary, 201, &changed).len() as u32, NODES);
}

#[test]
fn reappearing_tombstone_restarts_grace_period() {
    let mut fixture = Fixture::new();
    let (primary, records) = (fixture.primary, [(fixture.key.clone(), tombstone(1))]);
    fixture.round(primary, 0, &records);
    fixture.round(primary, 50, &[]);
    assert_eq!(fixture.round(primary, 100, &records), []);
    assert_eq!(fixture.round(primary, 200, &records).len() as u32, NODES);
}

#[test]
fn only_primary_checks_a_key() {
    let mut fixture = Fixture::new();
    let records = [(fixture.key.clone(), tombstone(1))];
    let others = (0..NODES)
        .map(NodeId)
        .filter(|&node| node != fixture.primary);
    for node in others.collect::<Vec<_>>() {
        fixture.round(node, 0, &records);
        assert_eq!(fixture.round(node, 500, &records), []);
    }
}

/// After the first confirmation, an old version sent by a stale node may still be in flight.
#[test]
fn purges_after_all_nodes_confirm_twice() {
    let mut fixture = Fixture::new();
    let (primary, records) = (fixture.primary, [(fixture.key.clone(), tombstone(1))]);
    fixture.round(primary, 0, &records);
    let first = fixture.round(primary, 100, &records)[0].1;
    for node in 0..NODES {
        assert_eq!(fixture.confirm(NodeId(node), first), []);
    }
    assert_eq!(
        fixture.round(primary, 200, &records),
        [],
        "the second check is not due yet"
    );
    let second = fixture.round(primary, 201, &records)[0].1;
    assert_eq!(fixture.confirm(NodeId(0), second), []);
    assert_eq!(fixture.confirm(NodeId(1), second), []);
    let again = fixture.confirm(NodeId(1), second);
    assert_eq!(again, [], "a duplicate confirmation must not count");
    let recipients = SortedSet::from_iter(fixture.confirm(NodeId(2), second));
    assert_eq!(recipients, SortedSet::from_iter(fixture.owners()));
}

#[test]
fn ignores_confirmation_for_old_check_or_layout() {
    let mut fixture = Fixture::new();
    let (primary, records) = (fixture.primary, [(fixture.key.clone(), tombstone(1))]);
    fixture.round(primary, 0, &records);
    let first = fixture.round(primary, 100, &records)[0].1;
    for node in 0..2 {
        fixture.confirm(NodeId(node), first);
    }
    let second = fixture.round(primary, 110, &records)[0].1;
    assert_ne!(first, second);
    assert_eq!(fixture.confirm(NodeId(2), first), []);
    for node in 0..2 {
        fixture.confirm(NodeId(node), second);
    }
    fixture.layout = Layout::settled(2, fixture.layout.reads().clone(), quorum_config());
    assert_eq!(fixture.confirm(NodeId(2), second), []);
}

#[test]
fn second_check_waits_at_most_max_message_age() {
    let day = Duration::from_secs(24 * 60 * 60);
    let since = Instant::ZERO;
    let is_due = |confirmed, after| {
        Candidate {
            since,
            confirmed,
            last_seen_round: 0,
        }
        .is_due(day, since + after)
    };
    assert!(!is_due(false, MESSAGE_AGE_MAX) && is_due(false, day));
    assert!(!is_due(true, MESSAGE_AGE_MAX / 2) && is_due(true, MESSAGE_AGE_MAX));
}

#[test]
fn backlog_triggers_early_round() {
    let mut fixture = Fixture::new();
    let primary = fixture.primary;
    let keys = (0_u32..).map(|number| Key::new(&number.to_be_bytes()).unwrap());
    let is_own = |key: &Key| fixture.layout.reads().primary(key.token()) == Some(primary);
    let own = keys.filter(is_own).take(TOMBSTONES_PER_CHECK_MAX + 1);
    let mut records: Vec<Tombstone> = own.map(|key| (key, tombstone(1))).collect();
    records.sort();
    fixture.round(primary, 0, &records);
    let number = fixture.round(primary, 100, &records)[0].1;
    let now = Instant::ZERO + Duration::from_secs(101);
    let (mut rng, mut effects) = (|| 0, Vec::new());
    let mut out = Outbox::new(primary, now, &mut rng, &mut effects);
    for node in (0..NODES).map(NodeId) {
        let indices = (0..TOMBSTONES_PER_CHECK_MAX as u32).collect();
        let (collector, context) = (&mut fixture.collector, context(&fixture.layout));
        collector.handle_confirmation(node, number, indices, &context, &mut out);
    }
    let is_soon = |effect: &&Effect| {
        matches!(effect, Effect::SetTimer { id: Timer(TimerId::TombstoneGc), at }
            if *at <= now + INTERVAL_MIN)
    };
    assert_eq!(effects.iter().filter(is_soon).count(), 1);
}
