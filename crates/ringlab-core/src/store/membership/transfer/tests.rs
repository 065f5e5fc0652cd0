//! Tests a transfer source: batch contents, size limits and retries.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::keyspace::{Keyspace, KeyspaceBuilder, Load};
use crate::ring::hash::Token;
use crate::ring::{NodeSpec, Ring};
use crate::store::model::pair::{Key, Value};
use crate::store::model::settings::Settings;
use crate::store::model::version::{Dot, Siblings, VersionVector};
use crate::store::protocol::Effect;
use crate::store::protocol::PeerMessage;
use crate::store::protocol::layout::{MembershipChange, Placement};
use crate::time::Instant;

const SOURCE: NodeId = NodeId(1);
const LEADER: NodeId = NodeId(9);

fn placement() -> Placement {
    let node = NodeSpec {
        id: SOURCE,
        name: "source".parse().unwrap(),
        weight: Default::default(),
        zone: Default::default(),
    };
    Placement {
        ring: Arc::new(Ring::with_nodes(1, [node]).unwrap()),
        sizes: Settings::DEFAULT.quorum_config(),
    }
}

/// Builds a change in which `SOURCE` sends `ranges` to each of `targets` nodes.
fn change(ranges: &RangeSet, targets: u32) -> Change {
    let targets = (10..10 + targets).map(|target| (NodeId(target), ranges.clone()));
    let targets: SortedMap<NodeId, RangeSet> = targets.collect();
    Change {
        version: 2,
        leader: LEADER,
        before: placement(),
        after: placement(),
        nodes: Arc::default(),
        lost: Default::default(),
        targets: targets.keys().copied().collect(),
        copies: SortedMap::from([(SOURCE, targets)]),
        gains: SortedMap::new(),
        drops: SortedMap::new(),
        wanted: MembershipChange::default(),
    }
}

fn dataset(keys: u32) -> Arc<Keyspace> {
    let mut builder = KeyspaceBuilder::new(keys.into());
    for number in 0..keys {
        builder.push(&number.to_le_bytes(), 1, None).unwrap();
    }
    Arc::new(builder.finish())
}

fn whole() -> RangeSet {
    TokenRange::whole(Token(5)).into()
}

fn write_record(storage: &mut Storage, number: u64, bytes: usize) {
    let key = Key::new(format!("written {number}").as_bytes()).unwrap();
    let mut record = Siblings::default();
    let value = Value::new(&vec![1; bytes]).unwrap();
    record.write(Dot::PRELOADED, VersionVector::default(), Some(value));
    storage.join(&key, &record);
}

/// A source and the effects it has produced.
struct Run {
    storage: Storage,
    transfer: Option<Transfer>,
    effects: Vec<Effect>,
}

impl Run {
    fn start(storage: Storage, change: &Change) -> Self {
        let mut run = Self {
            storage,
            transfer: None,
            effects: Vec::new(),
        };
        let mut rng = || 0;
        let out = &mut Outbox::new(SOURCE, Instant::ZERO, &mut rng, &mut run.effects);
        let mut transfer = Transfer::new(change, 0, out);
        let Ok(()) = transfer.send_batches(&run.storage, out);
        run.transfer = Some(transfer);
        run
    }

    fn with(&mut self, action: impl FnOnce(&mut Transfer, &Storage, &mut Outbox<'_>)) {
        let mut rng = || 0;
        let out = &mut Outbox::new(SOURCE, Instant::ZERO, &mut rng, &mut self.effects);
        let transfer = self.transfer.as_mut().unwrap();
        action(transfer, &self.storage, out);
    }

    fn confirm(&mut self, target: NodeId, number: u64) {
        self.with(|transfer, storage, out| {
            if transfer.handle_ack(target, number, out) {
                let Ok(()) = transfer.send_batches(storage, out);
            }
        });
    }

    fn sent(&mut self) -> Vec<(NodeId, Arc<Batch>)> {
        let sent = self.effects.drain(..).filter_map(|effect| match effect {
            Effect::Send {
                to,
                message: PeerMessage(Message::Membership(MembershipMessage::Batch(batch))),
            } => Some((to, batch)),
            _ => None,
        });
        sent.collect()
    }

    /// Acknowledges batches until the transfer finishes, and returns them.
    fn confirm_all(&mut self) -> Vec<Arc<Batch>> {
        let mut batches = Vec::new();
        while !self.transfer.as_ref().unwrap().is_done() {
            for (target, batch) in self.sent() {
                let number = batch.number;
                self.confirm(target, number);
                batches.push(batch);
            }
        }
        batches
    }
}

#[test]
fn batches_cover_ranges_once_within_limits() {
    let dataset = dataset(3 * BATCH_KEYS_MAX as u32);
    let mut storage = Storage::with_preloaded(dataset, whole());
    for number in 0..100 {
        write_record(&mut storage, number, 100_000);
    }
    let all = storage.load();
    let mut run = Run::start(storage, &change(&whole(), 1));
    let batches = run.confirm_all();
    assert!(batches.len() >= 4, "{}", batches.len());
    let mut covered = RangeSet::default();
    for batch in &batches {
        assert!(covered.intersection(&batch.ranges).is_empty());
        covered = covered.union(&batch.ranges);
        assert!(batch.load.keys <= 2 * BATCH_KEYS_MAX && batch.load.bytes <= BATCH_BYTES_MAX);
    }
    assert_eq!(covered, whole());
    assert_eq!(batches.iter().map(|batch| batch.load).sum::<Load>(), all);
    assert_eq!(batches.iter().map(|b| b.records.len()).sum::<usize>(), 100);
}

#[test]
fn target_matches_source_after_transfer() {
    let mut storage = Storage::with_preloaded(dataset(10_000), whole());
    (0..50).for_each(|number| write_record(&mut storage, number, 10));
    let mut run = Run::start(storage.clone(), &change(&whole(), 1));
    let mut target = Storage::default();
    for batch in run.confirm_all() {
        let (keyspace, held) = batch.loaded.clone().unwrap();
        target.hold(&keyspace, &held);
        for (key, record) in &batch.records {
            target.join(key, record);
        }
    }
    assert_eq!(target.load(), storage.load());
    assert_eq!(target.held(), storage.held());
    assert!(target.records().eq(storage.records()));
}

#[test]
fn small_ranges_share_a_batch() {
    let range = |number: u64| TokenRange {
        after: Token(number << 50),
        to: Token((number << 50) + 1_000),
    };
    let ranges: RangeSet = (0..1_000).map(range).collect();
    let storage = Storage::with_preloaded(dataset(1_000), whole());
    let mut run = Run::start(storage, &change(&ranges, 1));
    let batches = run.confirm_all();
    assert_eq!(batches.len(), 1);
    assert_eq!(batches[0].ranges, ranges);
}

#[test]
fn limits_batches_and_streams_in_flight() {
    let storage = Storage::with_preloaded(dataset(3 * BATCH_KEYS_MAX as u32), whole());
    let targets = STREAMS_MAX as u32 + 2;
    let mut run = Run::start(storage, &change(&whole(), targets));
    let sent = run.sent();
    assert_eq!(sent.len(), STREAMS_MAX);
    run.confirm(sent[0].0, 7);
    assert_eq!(run.sent().len(), 0, "an ack for another batch is ignored");
    run.confirm(sent[0].0, 0);
    let next = run.sent();
    assert_eq!((next.len(), next[0].0, next[0].1.number), (1, sent[0].0, 1));
}

#[test]
fn reports_stuck_batch_once_and_keeps_retrying() {
    let storage = Storage::with_preloaded(dataset(10), whole());
    let mut run = Run::start(storage, &change(&whole(), 1));
    let target = run.sent()[0].0;
    for _ in 0..BATCH_RETRIES_MAX {
        run.with(|transfer, _, out| assert!(!transfer.handle_timeout(target, out)));
        assert_eq!(run.sent().len(), 1);
    }
    run.with(|transfer, _, out| assert!(!transfer.handle_timeout(target, out)));
    let stuck = Event::ChangeStuck {
        version: 2,
        waiting: vec![target],
    };
    let is_stuck = |effect: &Effect| matches!(effect, Effect::Observe(event) if *event == stuck);
    assert!(run.effects.iter().any(is_stuck));
    assert_eq!(run.sent().len(), 1, "retries continue");
    for _ in 0..BATCH_RETRIES_MAX {
        run.with(|transfer, _, out| assert!(!transfer.handle_timeout(target, out)));
        assert!(!run.effects.iter().any(is_stuck), "reported only once");
        assert_eq!(run.sent().len(), 1);
    }
    run.confirm(target, 0);
    assert!(run.transfer.unwrap().is_done(), "a late ack still counts");
}

#[test]
fn empty_transfer_finishes_immediately() {
    let mut change = change(&whole(), 1);
    change.copies.clear();
    let run = Run::start(Storage::default(), &change);
    let streamed = |effect: &Effect| {
        let Effect::Send {
            to,
            message: PeerMessage(message),
        } = effect
        else {
            return false;
        };
        let version = 2;
        *to == LEADER
            && matches!(message, Message::Membership(MembershipMessage::Streamed { version: v }) if *v == version)
    };
    assert!(run.effects.iter().any(streamed));
}
