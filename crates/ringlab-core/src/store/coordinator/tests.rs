//! Tests of write coordination, with and without a membership change in progress.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

mod options;

use std::sync::Arc;

use super::candidates::FALLBACKS_MAX;
use super::*;
use crate::ring::{NodeSpec, REPLICAS_MAX, Ring, Weight};
use crate::store::model::health::Health;
use crate::store::model::pair::Value;
use crate::store::model::version::{Dot, VersionVector};
use crate::store::protocol::layout::{Change, MembershipChange};
use crate::store::protocol::{Effect, Message};
use crate::store::protocol::{Options, PeerMessage, Timer};
use crate::time::Instant;

const SETTINGS: Settings = Settings::DEFAULT;

/// The coordinator owns no keys, so all its messages appear as effects.
const COORDINATOR: NodeId = NodeId(99);
const ID: RequestId = RequestId { number: 1, leg: 1 };

fn spec(id: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Default::default(),
    }
}

/// Returns a layout that is replacing all three nodes, so old and new owners are disjoint.
fn disjoint_change() -> Layout {
    let ring = Arc::new(Ring::with_nodes(4, (0..3).map(spec)).unwrap());
    let request = MembershipChange {
        add: (3..6).map(spec).collect(),
        remove: (0..3).map(NodeId).collect(),
        ..MembershipChange::default()
    };
    let mut layout = Layout::settled(1, ring, SETTINGS.quorum_config());
    let change = Change::plan(2, NodeId(0), layout.placement().clone(), &request);
    layout.announce(Arc::new(change.unwrap()));
    layout
}

fn run(
    coordinator: &mut Coordinator,
    action: impl FnOnce(&mut Coordinator, &mut Outbox<'_>),
) -> Vec<Effect> {
    let mut effects = Vec::new();
    let mut zeros = || 0;
    let out = &mut Outbox::new(COORDINATOR, Instant::ZERO, &mut zeros, &mut effects);
    action(coordinator, out);
    effects
}

fn view(layout: &Layout) -> ClusterView<'_> {
    ClusterView {
        may_have_missed_commit: false,
        layout,
        settings: &SETTINGS,
        unix_millis: 0,
        health: &|_| Health::Up,
    }
}

fn put() -> Command {
    Command::Put {
        key: Key::new(b"key").unwrap(),
        context: VersionVector::default(),
        value: Value::new(b"value").unwrap(),
    }
}

fn begin(coordinator: &mut Coordinator, layout: &Layout) -> Vec<(NodeId, Message)> {
    sends(run(coordinator, |coordinator, out| {
        coordinator.begin(ID, ID, put().into(), view(layout), out);
    }))
}

fn reply(coordinator: &mut Coordinator, from: NodeId, reply: Reply) -> Vec<Effect> {
    run(coordinator, |coordinator, out| {
        coordinator.handle_reply(from, ID, reply, out)
    })
}

fn sends(effects: Vec<Effect>) -> Vec<(NodeId, Message)> {
    let sends = effects.into_iter().filter_map(|effect| match effect {
        Effect::Send {
            to,
            message: PeerMessage(message),
        } => Some((to, message)),
        _ => None,
    });
    sends.collect()
}

fn answer(effects: &[Effect]) -> Option<&Outcome> {
    effects.iter().find_map(|effect| match effect {
        Effect::Reply { outcome, .. } => Some(outcome),
        _ => None,
    })
}

fn record() -> Siblings {
    let mut record = Siblings::default();
    record.write(Dot::PRELOADED, VersionVector::default(), None);
    record
}

#[test]
fn write_needs_old_and_new_quorum_during_change() {
    let layout = disjoint_change();
    let mut coordinator = Coordinator::default();
    let sent = begin(&mut coordinator, &layout);
    let [(issuer, Message::Write { .. })] = &sent[..] else {
        panic!("{sent:?}");
    };
    assert!(issuer.0 < 3, "an old owner must assign the dot");
    let others = sends(reply(&mut coordinator, *issuer, Reply::Record(record())));
    assert_eq!(others.len(), 5, "expected all other old and new owners");
    let (old, new): (Vec<_>, Vec<_>) = others.iter().map(|(to, _)| *to).partition(|to| to.0 < 3);
    let one_new = reply(&mut coordinator, new[0], Reply::Stored);
    assert_eq!(answer(&one_new), None);
    let both_old = reply(&mut coordinator, old[0], Reply::Stored);
    assert_eq!(answer(&both_old), None, "the new owners have no quorum yet");
    let enough = reply(&mut coordinator, new[1], Reply::Stored);
    let Some(Outcome::Stored(stored)) = answer(&enough) else {
        panic!("{enough:?}");
    };
    assert_eq!((&stored.siblings, stored.replicas.len()), (&record(), 4));
    let late = reply(&mut coordinator, new[2], Reply::Stored);
    assert!(matches!(
        late[..],
        [Effect::Observe(Event::RepliedLate { .. })]
    ));
}

/// The replacement change has the same target version, so it must wait for these requests.
#[test]
fn request_from_abandoned_change_blocks_next_change() {
    let layout = disjoint_change();
    let mut coordinator = Coordinator::default();
    begin(&mut coordinator, &layout);
    let before = layout.before().stage();
    coordinator.reassign_stage(layout.stage(), before);
    assert!(!coordinator.is_drained_before(layout.stage()));
    run(&mut coordinator, |coordinator, out| {
        coordinator.handle_deadline(ID, out)
    });
    assert!(coordinator.is_drained_before(layout.stage()));
}

#[test]
fn request_blocks_next_stage_until_all_replicas_reply() {
    let layout = disjoint_change();
    let mut coordinator = Coordinator::default();
    let issuer = begin(&mut coordinator, &layout)[0].0;
    let (now, later) = (
        layout.stage(),
        Stage {
            version: 3,
            ..layout.stage()
        },
    );
    assert!(coordinator.is_drained_before(now) && !coordinator.is_drained_before(later));
    let others = sends(reply(&mut coordinator, issuer, Reply::Record(record())));
    for (other, _) in &others {
        assert!(
            !coordinator.is_drained_before(later),
            "replies are outstanding"
        );
        reply(&mut coordinator, *other, Reply::Stored);
    }
    assert!(coordinator.is_drained_before(later) && coordinator.len() == 0);
}

fn no_replies(needed: u32) -> Outcome {
    Outcome::QuorumUnreachable {
        needed,
        answered: 0,
        replicas: Vec::new(),
        fallbacks: Vec::new(),
        may_be_stored: true,
    }
}

#[test]
fn write_fails_when_all_dot_issuers_decline() {
    let mut coordinator = Coordinator::default();
    let mut sent = begin(&mut coordinator, &disjoint_change());
    let mut effects = Vec::new();
    for attempt in 1..=3 {
        let [(issuer, Message::Write { .. })] = sent[..] else {
            panic!("expected one write on attempt {attempt}, got {sent:?}");
        };
        assert_eq!(answer(&effects), None);
        effects = reply(&mut coordinator, issuer, Reply::Declined);
        sent = sends(effects.clone());
    }
    assert_eq!(answer(&effects), Some(&no_replies(2)));
    assert_eq!(coordinator.len(), 0);
}

/// An owner that is resyncing cannot assign dots but can store copies.
#[test]
fn declining_issuer_still_counts_towards_quorum() {
    let ring = Arc::new(Ring::with_nodes(4, (0..3).map(spec)).unwrap());
    let layout = Layout::settled(1, ring, SETTINGS.quorum_config());
    let mut coordinator = Coordinator::default();
    let sent = begin(&mut coordinator, &layout);
    let first = sent[0].0;
    let sent = sends(reply(&mut coordinator, first, Reply::Declined));
    let written = reply(&mut coordinator, sent[0].0, Reply::Record(record()));
    assert_eq!(answer(&written), None, "only one replica has the write");
    let stored = reply(&mut coordinator, first, Reply::Stored);
    assert!(matches!(answer(&stored), Some(Outcome::Stored(_))));
}

/// Until gossip detects a crash, only the first write should pay for the timeout.
#[test]
fn unresponsive_issuer_is_tried_last_until_it_replies() {
    let ring = Arc::new(Ring::with_nodes(4, (0..3).map(spec)).unwrap());
    let layout = Layout::settled(1, ring, SETTINGS.quorum_config());
    let mut coordinator = Coordinator::default();
    let unresponsive = begin(&mut coordinator, &layout)[0].0;
    run(&mut coordinator, |coordinator, out| {
        coordinator.handle_deadline(ID, out)
    });
    let other = begin(&mut coordinator, &layout)[0].0;
    assert_ne!(other, unresponsive);
    reply(&mut coordinator, other, Reply::Record(record()));
    reply(&mut coordinator, unresponsive, Reply::Stored);
    run(&mut coordinator, |coordinator, out| {
        coordinator.handle_deadline(ID, out)
    });
    assert_eq!(begin(&mut coordinator, &layout)[0].0, unresponsive);
}

#[test]
fn resends_write_once_per_new_generation() {
    let layout = disjoint_change();
    let mut coordinator = Coordinator::default();
    let write_target = |sent: &[(NodeId, Message)]| match sent {
        [(issuer, Message::Write { generation, .. })] => (*issuer, *generation),
        _ => panic!("{sent:?}"),
    };
    let (issuer, generation) = write_target(&begin(&mut coordinator, &layout));
    assert_eq!(generation, 0);
    let mut report_generation = |generation| {
        sends(run(&mut coordinator, |coordinator, out| {
            coordinator.handle_generation_mismatch(issuer, ID, generation, out);
        }))
    };
    assert_eq!(write_target(&report_generation(3)), (issuer, 3));
    assert!(
        report_generation(3).is_empty(),
        "the generation is already known"
    );
    assert_eq!(
        write_target(&report_generation(2)),
        (issuer, 2),
        "the generation may decrease after a wipe"
    );
    assert_eq!(write_target(&report_generation(3)), (issuer, 3));
    reply(&mut coordinator, issuer, Reply::Declined);
    let next = RequestId { number: 7, leg: 0 };
    let sent = run(&mut coordinator, |coordinator, out| {
        coordinator.begin(next, next, put().into(), view(&layout), out);
    });
    assert_eq!(write_target(&sends(sent)), (issuer, 3));
}

#[test]
fn generation_cache_is_bounded() {
    let mut coordinator = Coordinator::default();
    for node in 0..TRACKED_PEERS_MAX as u32 + 10 {
        run(&mut coordinator, |coordinator, out| {
            coordinator.handle_generation_mismatch(NodeId(node), ID, 7, out);
            coordinator.handle_generation_mismatch(NodeId(node), ID, 8, out);
        });
        assert_eq!(coordinator.generations[&NodeId(node)], 8);
    }
    assert_eq!(coordinator.generations.len(), TRACKED_PEERS_MAX);
}

#[test]
fn rejects_requests_when_overloaded() {
    let layout = disjoint_change();
    let mut coordinator = Coordinator::default();
    let mut ask = |number| {
        let id = RequestId { number, leg: 0 };
        run(&mut coordinator, |coordinator, out| {
            coordinator.begin(id, id, put().into(), view(&layout), out);
        })
    };
    for number in 0..REQUESTS_IN_FLIGHT_MAX as u64 {
        assert_eq!(answer(&ask(number)), None);
    }
    let refused = Outcome::Refused(Refusal::Overloaded);
    assert_eq!(answer(&ask(u64::MAX)), Some(&refused));
}

#[test]
fn requests_that_only_wait_for_a_dead_replica_do_not_cause_overload() {
    let ring = Arc::new(Ring::with_nodes(4, (0..3).map(spec)).unwrap());
    let layout = Layout::settled(1, ring, SETTINGS.quorum_config());
    let key = Key::new(b"key").unwrap();
    let mut coordinator = Coordinator::default();
    for number in 0..REQUESTS_IN_FLIGHT_MAX as u64 + 100 {
        let (id, get) = (
            RequestId { number, leg: 0 },
            Command::Get { key: key.clone() },
        );
        let effects = run(&mut coordinator, |coordinator, out| {
            coordinator.begin(id, id, get.into(), view(&layout), out);
            for live in [NodeId(0), NodeId(1)] {
                coordinator.handle_reply(live, id, Reply::Record(record()), out);
            }
        });
        assert!(
            matches!(answer(&effects), Some(Outcome::Values(_))),
            "request {number}"
        );
    }
    assert_eq!(coordinator.len(), REQUESTS_IN_FLIGHT_MAX);
}

#[test]
fn empty_ring_fails_immediately() {
    let layout = Layout::settled(1, Arc::new(Ring::new(4).unwrap()), SETTINGS.quorum_config());
    let mut coordinator = Coordinator::default();
    let effects = run(&mut coordinator, |coordinator, out| {
        coordinator.begin(ID, ID, put().into(), view(&layout), out);
    });
    assert_eq!(answer(&effects), Some(&no_replies(1)));
}

#[test]
fn skips_down_issuers_and_rejects_impossible_quorum() {
    let ring = Arc::new(Ring::with_nodes(4, (0..3).map(spec)).unwrap());
    let layout = Layout::settled(1, ring, SETTINGS.quorum_config());
    let without = |down: &[NodeId]| {
        run(&mut Coordinator::default(), |coordinator, out| {
            let health = &|node| match down.contains(&node) {
                true => Health::Down,
                false => Health::Up,
            };
            let view = ClusterView {
                health,
                ..view(&layout)
            };
            coordinator.begin(ID, ID, put().into(), view, out);
        })
    };
    let issuer = |effects| sends(effects)[0].0;
    let first = issuer(without(&[]));
    let second = issuer(without(&[first]));
    assert_ne!(second, first);
    let refused = Outcome::Refused(Refusal::TooFewReplicasUp);
    assert_eq!(answer(&without(&[first, second])), Some(&refused));
}

#[test]
fn finds_fallbacks_at_maximum_replication() {
    let ring = Arc::new(Ring::with_nodes(4, (0..20).map(spec)).unwrap());
    let mut sizes = SETTINGS.quorum_config();
    sizes.replication.n = REPLICAS_MAX as u32;
    let layout = Layout::settled(1, ring, sizes);
    for number in 0..100_u32 {
        let key = Key::new(&number.to_le_bytes()).unwrap();
        let nodes = fallbacks(&layout, &key);
        assert_eq!(nodes.len(), REPLICAS_MAX + FALLBACKS_MAX);
        let list = layout.placement().replicas(key.token());
        assert_eq!(nodes[..REPLICAS_MAX], *list, "the replicas come first");
        let distinct: std::collections::BTreeSet<_> = nodes.iter().collect();
        assert_eq!(distinct.len(), nodes.len());
    }
    let few = Layout::settled(
        1,
        Arc::new(Ring::with_nodes(4, (0..3).map(spec)).unwrap()),
        sizes,
    );
    assert_eq!(fallbacks(&few, &Key::new(b"key").unwrap()).len(), 3);
}

/// If a request is delivered twice, acknowledgements of the first must not count for the second.
#[test]
fn ignores_acks_before_dot_is_assigned() {
    let ring = Arc::new(Ring::with_nodes(4, (0..3).map(spec)).unwrap());
    let layout = Layout::settled(1, ring, SETTINGS.quorum_config());
    let mut coordinator = Coordinator::default();
    let sent = begin(&mut coordinator, &layout);
    let [(issuer, Message::Write { .. })] = sent[..] else {
        panic!("{sent:?}");
    };
    for other in (0..3).map(NodeId).filter(|&node| node != issuer) {
        assert!(reply(&mut coordinator, other, Reply::Stored).is_empty());
    }
    let written = reply(&mut coordinator, issuer, Reply::Record(record()));
    assert_eq!(answer(&written), None, "only one replica has the write");
}

/// The other replicas are contacted only after the dot is assigned.
#[test]
fn fallback_timeout_restarts_on_replication() {
    let ring = Arc::new(Ring::with_nodes(4, (0..5).map(spec)).unwrap());
    let layout = Layout::settled(1, ring, SETTINGS.quorum_config());
    let options = Options {
        strictness: Some(crate::store::model::settings::Strictness::Sloppy),
        ..Options::default()
    };
    let mut coordinator = Coordinator::default();
    let sent = sends(run(&mut coordinator, |coordinator, out| {
        coordinator.begin(
            ID,
            ID,
            Request::from(put()).with_options(options),
            view(&layout),
            out,
        );
    }));
    let effects = reply(&mut coordinator, sent[0].0, Reply::Record(record()));
    let waits = |effect: &Effect| {
        matches!(
            effect,
            Effect::SetTimer {
                id: Timer(TimerId::Fallback(ID)),
                ..
            }
        )
    };
    assert!(effects.iter().any(waits), "{effects:?}");
}
