//! Tests of the result and cost of anti-entropy exchanges between two nodes.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeSet;
use std::sync::Arc;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::{holds, is_broken};
use crate::ring::{NodeSpec, Replication, Ring, Spread, Weight};
use crate::store::model::pair::{Key, Value};
use crate::store::model::settings::{EXCHANGE_INTERVAL, Merge, Settings};
use crate::store::model::version::{Actor, Dot, Siblings, VersionVector};
use crate::store::node::{Node, held_ranges, testing};
use crate::store::protocol::layout::Placement;
use crate::store::protocol::merkle::FAN_OUT;
use crate::store::protocol::{
    AntiEntropyMessage, Effect, Event, ExchangeStats, Input, Message, NewVersion, RequestId,
    SettingsMessage, Timer, TimerId,
};
use crate::store::storage::disk::MemoryDisk;
use crate::store::storage::{Lsm, RangeSet, Storage};
use crate::time::Instant;

mod settings;

fn settings(n: u32, spread: Spread) -> Settings {
    Settings {
        replication: Replication { n, spread },
        r: 1,
        w: 1,
        ..Settings::DEFAULT.without_gossip_and_anti_entropy()
    }
}

fn ring(nodes: u32, zones: u32) -> Ring {
    let spec = |id| NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::from_thousandths(id % 5 * 500).unwrap(),
        zone: format!("zone {}", id % zones).parse().unwrap(),
    };
    Ring::with_nodes(16, (1..=nodes).map(spec)).unwrap()
}

/// Three writes to one key, and which of them each node has received.
#[derive(Clone, Debug)]
struct KeyHistory {
    key: u16,
    /// Indexed by node, then by write.
    has: [[bool; 3]; 2],
    /// Whether each write supersedes the earlier ones.
    read: [bool; 3],
}

fn records(max_keys: usize) -> impl Strategy<Value = Vec<KeyHistory>> {
    let writes = || any::<[bool; 3]>();
    let same = (any::<u16>(), writes(), writes()).prop_map(|(key, has, read)| {
        let has = [has, has];
        KeyHistory { key, has, read }
    });
    let any = (any::<u16>(), writes(), writes(), writes());
    let any = any.prop_map(|(key, one, other, read)| {
        let has = [one, other];
        KeyHistory { key, has, read }
    });
    vec(prop_oneof![3 => same, 1 => any], 0..max_keys)
}

fn storages(records: &[KeyHistory]) -> [Storage; 2] {
    let mut storages = [Storage::default(), Storage::default()];
    for KeyHistory { key, has, read } in records {
        let key = Key::new(&key.to_le_bytes()).unwrap();
        let mut written = Siblings::default();
        let actor = Actor::default();
        for (write, &reads) in (0_u64..).zip(read) {
            let counter = u64::from(key.token().0 as u16) * 3 + write + 1;
            let context = if reads {
                written.context()
            } else {
                VersionVector::default()
            };
            let value = (write < 2).then(|| Value::new(&[write as u8]).unwrap());
            let actor = Actor {
                since: write,
                ..actor
            };
            written.write(Dot { actor, counter }, context, value);
            for (storage, has) in storages.iter_mut().zip(has) {
                if has[write as usize] {
                    storage.join(&key, &written);
                }
            }
        }
    }
    storages
}

/// Two nodes that both replicate the whole ring.
struct NodePair {
    nodes: [Node; 2],
    /// Modifies or drops each message in transit.
    tamper: fn(AntiEntropyMessage) -> Option<AntiEntropyMessage>,
    events: Vec<Event>,
    messages: u64,
}

/// The disk timer repeats at this interval for as long as the clock stands still.
const UPKEEP_INTERVAL: std::time::Duration = std::time::Duration::from_secs(1);
const START_EXCHANGE: Input = Input::Timer(Timer(TimerId::AntiEntropy));

impl NodePair {
    fn new(storages: [Storage; 2], buckets: [u32; 2]) -> Self {
        let ring = Arc::new(ring(2, 1));
        let mut id = 0;
        let nodes = storages.map(|storage| {
            id += 1;
            let settings = settings(2, Spread::Any);
            let layout = Layout::settled(1, ring.clone(), settings.quorum_config());
            let mut node: Node = testing::founder(NodeId(id), settings, layout);
            let rows = storage.keyspace().map(|rows| (rows, storage.held()));
            node.preload(rows, storage.records()).unwrap();
            node
        });
        let mut pair = Self {
            nodes,
            tamper: Some,
            events: Vec::new(),
            messages: 0,
        };
        for (node, buckets) in [0, 1].into_iter().zip(buckets) {
            pair.configure(node, AntiEntropy::new(EXCHANGE_INTERVAL, buckets).ok());
        }
        pair
    }

    /// Changes one node's anti-entropy settings without notifying the other.
    fn configure(&mut self, node: usize, settings: Option<AntiEntropy>) {
        let (from, values) = (self.nodes[node].id(), AntiEntropy::setting_values(settings));
        let adopted = self.nodes[node]
            .versioned_settings()
            .next((from, 0), &values)
            .unwrap();
        let message = Message::Settings(SettingsMessage::Update(Box::new(adopted)));
        self.handle(
            node,
            Input::Message {
                from,
                message: message.into(),
            },
        );
    }

    /// Delivers an input and all resulting messages, syncs and slices of background work. No other
    /// timer fires.
    fn handle(&mut self, node: usize, input: Input) {
        let mut inputs = std::collections::VecDeque::from([(node, input)]);
        while let Some((node, input)) = inputs.pop_front() {
            for effect in testing::step(&mut self.nodes[node], Instant::ZERO, input) {
                match effect {
                    Effect::Send { message, .. } => {
                        self.messages += 1;
                        let Message::AntiEntropy(message) = message.0 else {
                            panic!("{message:?}");
                        };
                        let from = self.nodes[node].id();
                        let message = (self.tamper)(message).map(Message::AntiEntropy);
                        let input = message.map(|message| Input::Message {
                            from,
                            message: message.into(),
                        });
                        inputs.extend(input.map(|input| (1 - node, input)));
                    }
                    Effect::Sync => inputs.push_back((node, Input::Sync)),
                    Effect::SetTimer {
                        id: id @ Timer(TimerId::Disk),
                        at,
                    } if at < Instant::ZERO + UPKEEP_INTERVAL => {
                        inputs.push_back((node, Input::Timer(id)))
                    }
                    Effect::Observe(event) => self.events.push(event),
                    _ => {}
                }
            }
        }
    }

    fn exchange(&mut self) -> (ExchangeEnd, ExchangeStats) {
        self.messages = 0;
        self.handle(0, START_EXCHANGE);
        match self.events.last() {
            Some(&Event::ExchangeEnded { end, stats, .. }) => (end, stats),
            other => panic!("{other:?}"),
        }
    }

    fn records(&self, node: usize) -> Vec<(Key, Siblings)> {
        self.storage(node).try_records().unwrap()
    }

    fn storage(&self, node: usize) -> &Storage<Lsm<MemoryDisk>> {
        self.nodes[node].storage()
    }
}

fn keys_of(storages: &[Storage; 2]) -> BTreeSet<Key> {
    let records = storages.iter().flat_map(Storage::records);
    records.map(|(key, _)| key.clone()).collect()
}

/// Returns the number of differing buckets and the number of keys in them.
fn difference(storages: &[Storage; 2], buckets: u32) -> (u64, u64) {
    let whole = RangeSet::from(crate::ring::TokenRange::whole(Default::default()));
    let trees = [0, 1].map(|node: usize| {
        let buckets = crate::store::model::settings::BucketCount::new(buckets).unwrap();
        Tree::build(&storages[node], 1, whole.clone(), buckets)
    });
    let differing = trees[0].differing(&trees[1]).unwrap();
    let tokens = trees[0].tokens(&differing);
    let keys = keys_of(storages);
    let within = keys
        .iter()
        .filter(|key| tokens.contains(key.token()))
        .count();
    (differing.len() as u64, within as u64)
}

fn check_convergence(
    (records, exponent): (Vec<KeyHistory>, u32),
    tamper: fn(AntiEntropyMessage) -> Option<AntiEntropyMessage>,
) -> Result<(), TestCaseError> {
    let buckets = 1 << exponent;
    let before = storages(&records);
    let (differing, keys_in_differing) = difference(&before, buckets);
    let mut pair = NodePair::new(before.clone(), [buckets; 2]);
    pair.tamper = tamper;
    let (end, tally) = pair.exchange();
    prop_assert_eq!(end, ExchangeEnd::Done);
    let mut stale_copies = 0;
    for key in keys_of(&before) {
        let [one, other] = [0, 1].map(|node: usize| before[node].get(&key));
        let mut merged = one.clone();
        merged.join(&other);
        stale_copies += u64::from(one != merged) + u64::from(other != merged);
        for node in [0, 1] {
            prop_assert_eq!(
                &pair.nodes[node].cell(&key).unwrap(),
                &merged,
                "replicas did not converge"
            );
        }
    }
    prop_assert_eq!(
        tally.differing,
        differing,
        "wrong number of differing buckets"
    );
    prop_assert!(tally.keys <= keys_in_differing, "too many keys: {tally:?}");
    let levels = u64::from(exponent.div_ceil(5) + 1);
    // Expect one round trip per level, plus one for keys and one for the push if anything differs.
    prop_assert!(
        pair.messages <= 2 * (levels + 2 * differing.min(1)),
        "too many messages: {tally:?}"
    );
    prop_assert!(
        tally.digests <= 1 + u64::from(FAN_OUT) * levels * differing,
        "too many digests: {tally:?}"
    );
    prop_assert!(
        tally.received + tally.sent <= 2 * stale_copies,
        "only differing records should be sent"
    );
    check_in_sync(&mut pair)
}

fn check_in_sync(pair: &mut NodePair) -> Result<(), TestCaseError> {
    let (end, tally) = pair.exchange();
    prop_assert_eq!(end, ExchangeEnd::Done);
    prop_assert_eq!(
        (tally.asked, tally.digests, tally.differing),
        (1, 1, 0),
        "replicas in sync should compare only their roots"
    );
    prop_assert_eq!(pair.messages, 2);
    Ok(())
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn one_exchange_converges_both_replicas() {
    let test = "one_exchange_converges_both_replicas";
    holds(test, 256, (records(60), 0_u32..12), |input| {
        check_convergence(input, Some)
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_incomplete_and_wasteful_exchanges() {
    let only_pulls: fn(AntiEntropyMessage) -> Option<AntiEntropyMessage> = |message| match message {
        AntiEntropyMessage::Records { number, difference } => {
            let lacking = Vec::new();
            let difference = Difference {
                lacking,
                ..difference
            };
            Some(AntiEntropyMessage::Records { number, difference })
        }
        other => Some(other),
    };
    let only_pushes: fn(AntiEntropyMessage) -> Option<AntiEntropyMessage> = |message| match message
    {
        AntiEntropyMessage::Records { number, difference } => {
            let records = Vec::new();
            let difference = Difference {
                records,
                ..difference
            };
            Some(AntiEntropyMessage::Records { number, difference })
        }
        other => Some(other),
    };
    let first_bucket_only: fn(AntiEntropyMessage) -> Option<AntiEntropyMessage> =
        |message| match message {
            AntiEntropyMessage::Differing { number, mut nodes } => {
                nodes.truncate(1);
                Some(AntiEntropyMessage::Differing { number, nodes })
            }
            other => Some(other),
        };
    let sends_duplicates: fn(AntiEntropyMessage) -> Option<AntiEntropyMessage> =
        |message| match message {
            AntiEntropyMessage::Records {
                number,
                mut difference,
            } => {
                difference.records = vec![difference.records; 3].concat();
                Some(AntiEntropyMessage::Records { number, difference })
            }
            other => Some(other),
        };
    for bug in [only_pulls, only_pushes, first_bucket_only, sends_duplicates] {
        assert!(is_broken(256, (records(60), 0_u32..12), |input| {
            check_convergence(input, bug)
        }));
    }
}

/// Returns `number` keys that exist only on node `side`.
fn one_sided_keys(number: u16, side: usize) -> Vec<KeyHistory> {
    let has = |node| [node == side, false, false];
    let record = |key| KeyHistory {
        key,
        has: [has(0), has(1)],
        read: [false; 3],
    };
    (0..number).map(record).collect()
}

#[test]
fn pages_large_differences() {
    for side in [0, 1] {
        for buckets in [1, 16, 4_096] {
            let keys = 5 * KEYS_MAX as u64 + 7;
            let mut pair =
                NodePair::new(storages(&one_sided_keys(keys as u16, side)), [buckets; 2]);
            let (end, tally) = pair.exchange();
            assert_eq!(end, ExchangeEnd::Done);
            let transferred = [tally.sent, tally.received];
            assert_eq!(transferred, [keys * (1 - side as u64), keys * side as u64]);
            assert!(pair.records(0) == pair.records(1));
            let max_requests = 6 * (2 - side as u64) + u64::from(buckets / 16) / 64 + 4;
            assert!(tally.asked <= max_requests, "{tally:?}");
        }
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn respects_message_byte_limit() {
    let mut storage = Storage::default();
    for number in 0..20_u8 {
        let mut record = Siblings::default();
        let dot = Dot {
            actor: Actor::default(),
            counter: 1,
        };
        let value = Value::new(&vec![number; 1 << 20]).unwrap();
        record.write(dot, VersionVector::default(), Some(value));
        storage.join(&Key::new(&[number]).unwrap(), &record);
    }
    for storages in [
        [storage.clone(), Storage::default()],
        [Storage::default(), storage],
    ] {
        let mut pair = NodePair::new(storages, [64; 2]);
        pair.tamper = |message| {
            let bytes = Message::AntiEntropy(message.clone()).bytes();
            assert!(bytes < BYTES_MAX + (1 << 20) + 1_000);
            Some(message)
        };
        assert_eq!(pair.exchange().0, ExchangeEnd::Done);
        assert_eq!(pair.storage(0).load(), pair.storage(1).load());
    }
}

#[test]
fn next_exchange_recovers_from_lost_message() {
    let losses: [fn(AntiEntropyMessage) -> Option<AntiEntropyMessage>; 4] = [
        |message| {
            (!matches!(message, AntiEntropyMessage::Digests { height: 1, .. })).then_some(message)
        },
        |message| (!matches!(message, AntiEntropyMessage::Records { .. })).then_some(message),
        |message| (!matches!(message, AntiEntropyMessage::Push { .. })).then_some(message),
        |message| (!matches!(message, AntiEntropyMessage::Pushed { .. })).then_some(message),
    ];
    for loss in losses {
        let mut pair = NodePair::new(storages(&one_sided_keys(3, 0)), [64; 2]);
        pair.tamper = loss;
        pair.handle(0, START_EXCHANGE);
        assert!(matches!(
            pair.events.last(),
            Some(Event::ExchangeBegan { .. })
        ));
        // A second exchange must not start while the first is pending.
        let before = pair.messages;
        pair.handle(0, START_EXCHANGE);
        assert_eq!(pair.messages, before);
        pair.handle(0, Input::Timer(Timer(TimerId::Exchange)));
        let late = ExchangeEnd::Late;
        assert!(
            matches!(pair.events.last(), Some(Event::ExchangeEnded { end, .. }) if *end == late)
        );
        pair.tamper = Some;
        assert_eq!(pair.exchange().0, ExchangeEnd::Done);
        assert!(pair.records(0) == pair.records(1));
    }
}

#[test]
fn shared_ranges_equal_intersection_of_held_ranges() {
    let mut cache = SharedRanges::default();
    for (nodes, zones, n) in [
        (1, 1, 3),
        (2, 1, 3),
        (3, 2, 2),
        (9, 3, 3),
        (12, 2, 4),
        (9, 7, 3),
    ] {
        for spread in [Spread::Any, Spread::Zones] {
            let ring = Arc::new(ring(nodes, zones));
            let sizes = settings(n, spread).quorum_config();
            let held = held_ranges(&ring, sizes.replication);
            let placement = Placement { ring, sizes };
            for one in (1..=nodes).map(NodeId) {
                for other in (1..=nodes).map(NodeId) {
                    let held_by = |node| held.get(&node).cloned().unwrap_or_default();
                    let both = held_by(one).intersection(&held_by(other));
                    assert_eq!(shared::ranges(&placement, one, other), both);
                    if one == NodeId(1) && other != one {
                        assert_eq!(cache.get(&placement, one, other), both);
                    }
                }
            }
        }
    }
}

/// Trees are cached between exchanges, so writes must update them.
#[test]
fn finds_writes_made_between_exchanges() {
    let mut pair = NodePair::new(storages(&one_sided_keys(3, 0)), [64; 2]);
    assert_eq!(pair.exchange().0, ExchangeEnd::Done);
    let stage = pair.nodes[0].layout().unwrap().stage();
    let request = RequestId::default();
    let key = |number: u8| Key::new(&[number; 3]).unwrap();
    let (context, value) = (VersionVector::default(), Value::new(b"new").unwrap());
    let write = Message::Write {
        request,
        stage,
        key: key(1),
        write: Arc::new(NewVersion {
            context: context.clone(),
            value: Some(value.clone()),
            merge: Merge::Siblings,
            clock_pairs: 50,
            siblings_max: 100,
        }),
        intended: None,
        generation: 0,
    };
    let mut siblings = Siblings::default();
    let dot = Dot {
        actor: Actor::default(),
        counter: 9,
    };
    siblings.write(dot, context, Some(value));
    let replicate = Message::Replicate {
        request,
        stage,
        key: key(2),
        siblings,
        intended: None,
    };
    // The last case delivers a version that both nodes already have.
    for (node, message, differing) in [
        (0, write.clone(), 1),
        (1, write, 1),
        (0, replicate.clone(), 1),
        (1, replicate, 0),
    ] {
        let from = pair.nodes[node].id();
        let input = Input::Message {
            from,
            message: message.into(),
        };
        for input in [input, Input::Sync] {
            testing::step(&mut pair.nodes[node], Instant::ZERO, input);
        }
        let (end, tally) = pair.exchange();
        assert_eq!((end, tally.differing), (ExchangeEnd::Done, differing));
        assert!(pair.records(0) == pair.records(1));
        check_in_sync(&mut pair).unwrap();
    }
    assert_eq!(pair.records(0).len(), 5);
}
