//! Tests of one node's failure detector. The submodules test whole clusters.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use self::cluster::HashRng;
use super::*;
use crate::store::model::health::Status;
use crate::store::protocol::Effect;
use crate::store::protocol::PeerMessage;

mod convergence;
mod cluster;
mod faults;

const SETTINGS: fn() -> GossipSettings = GossipSettings::default;

fn nodes(nodes: u32) -> Arc<[NodeId]> {
    (0..nodes).map(NodeId).collect()
}

/// Runs `action` as node 0 at time `now` and returns the effects.
fn run_at(
    now: Instant,
    gossip: &mut Gossip,
    action: impl FnOnce(&mut Gossip, &mut Outbox<'_>),
) -> Vec<Effect> {
    let mut effects = Vec::new();
    let mut random = HashRng(now.0);
    action(
        gossip,
        &mut Outbox::new(NodeId(0), now, &mut random, &mut effects),
    );
    effects
}

fn suspects(effects: &[Effect]) -> bool {
    let suspects = |effect: &Effect| matches!(effect, Effect::Observe(Event::Suspected { .. }));
    effects.iter().any(suspects)
}

/// Returns a node with an unacknowledged probe.
fn with_pending_probe() -> Gossip {
    let mut gossip = Gossip::default();
    run_at(Instant::ZERO, &mut gossip, |gossip, out| {
        gossip.set_members(1, nodes(5), &SETTINGS(), out);
    });
    let due = gossip.due.unwrap();
    run_at(due, &mut gossip, |gossip, out| {
        gossip.start_period(&SETTINGS(), out)
    });
    assert!(gossip.pending_probe.is_some());
    gossip
}

#[test]
fn suspects_silent_peer_unless_locally_paused() {
    let second = Duration::from_secs(1);
    for (late, suspected) in [(0, true), (10, false)] {
        let mut gossip = with_pending_probe();
        let now = gossip.due.unwrap() + second * late;
        let effects = run_at(now, &mut gossip, |gossip, out| {
            gossip.start_period(&SETTINGS(), out);
        });
        assert_eq!(suspects(&effects), suspected, "{late} s late");
    }
    // The period timer is punctual, but the probe timer fires too late for indirect probes.
    let mut gossip = with_pending_probe();
    let (probe, period) = (gossip.pending_probe.unwrap().due, gossip.due.unwrap());
    let late = run_at(probe + second / 5, &mut gossip, |gossip, out| {
        gossip.handle_probe_timeout(&SETTINGS(), out);
    });
    assert!(late.is_empty());
    let effects = run_at(period, &mut gossip, |gossip, out| {
        gossip.start_period(&SETTINGS(), out);
    });
    assert!(!suspects(&effects));
}

#[test]
fn sends_configured_number_of_indirect_probes() {
    for count in [0, 1, 3, 8] {
        let mut gossip = with_pending_probe();
        let settings = GossipSettings {
            indirect_probes: count,
            ..SETTINGS()
        };
        let probed = gossip.pending_probe.unwrap();
        let effects = run_at(probed.due, &mut gossip, |gossip, out| {
            gossip.handle_probe_timeout(&settings, out);
        });
        let helpers: BTreeSet<_> = effects.iter().map(indirect_prober(probed.node)).collect();
        assert_eq!(
            helpers.len(),
            3.min(count as usize),
            "only three other peers exist"
        );
        assert!(!helpers.contains(&probed.node));
    }
}

fn indirect_prober(target: NodeId) -> impl Fn(&Effect) -> NodeId {
    move |effect| match effect {
        Effect::Send {
            to,
            message:
                PeerMessage(Message::Gossip {
                    probe: Probe::PingRequest { node, .. },
                    ..
                }),
        } => {
            assert_eq!(*node, target);
            *to
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn ignores_ack_for_older_probe() {
    let mut gossip = with_pending_probe();
    let number = gossip.pending_probe.unwrap().number;
    for (answered, still_pending) in [(number - 1, true), (number, false)] {
        let probe = Probe::Ack {
            node: NodeId(1),
            origin: NodeId(0),
            number: answered,
        };
        run_at(Instant::ZERO, &mut gossip, |gossip, out| {
            gossip.receive(NodeId(1), probe, 1, Vec::new(), out);
        });
        assert_eq!(gossip.pending_probe.is_some(), still_pending);
    }
}

#[test]
fn stops_when_alone_or_removed() {
    for view in [nodes(1), [NodeId(1), NodeId(2)].into()] {
        let mut gossip = with_pending_probe();
        let effects = run_at(Instant::ZERO, &mut gossip, |gossip, out| {
            gossip.set_members(2, view, &SETTINGS(), out);
        });
        let cancels = |effect: &Effect| matches!(effect, Effect::CancelTimer(_));
        assert!(effects.len() == 2 && effects.iter().all(cancels));
        let effects = run_at(Instant(u64::MAX), &mut gossip, |gossip, out| {
            gossip.start_period(&SETTINGS(), out);
            gossip.handle_probe_timeout(&SETTINGS(), out);
        });
        assert!(effects.is_empty());
    }
}

#[test]
fn reports_newer_layout_once() {
    let mut gossip = with_pending_probe();
    let probe = Probe::PingRequest {
        node: NodeId(2),
        number: 1,
    };
    let mut behind = Vec::new();
    for version in [1, 3, 2, 3, 4] {
        let effects = run_at(Instant::ZERO, &mut gossip, |gossip, out| {
            gossip.receive(NodeId(1), probe, version, Vec::new(), out);
        });
        behind.extend(effects.into_iter().filter_map(|effect| match effect {
            Effect::Observe(event) => Some(event),
            _ => None,
        }));
    }
    let behind_of = |version| Event::Behind { version };
    assert_eq!(behind, [behind_of(3), behind_of(4)]);
}

#[test]
fn tracks_members_only() {
    let mut gossip = with_pending_probe();
    let down = Status::default().with_health(Health::Down);
    for (node, expected) in [(NodeId(77), Health::Up), (NodeId(3), Health::Down)] {
        run_at(Instant::ZERO, &mut gossip, |gossip, out| {
            gossip.handle_update(NodeId(1), GossipUpdate { node, status: down }, out);
        });
        assert_eq!(gossip.health(node), expected);
    }
    run_at(Instant::ZERO, &mut gossip, |gossip, out| {
        gossip.set_members(2, nodes(3), &SETTINGS(), out);
    });
    assert!(gossip.is_up(NodeId(3)) && !gossip.probe_order.contains(NodeId(3)));
}

#[test]
fn suspect_receives_its_own_status_first() {
    let mut gossip = Gossip::default();
    run_at(Instant::ZERO, &mut gossip, |gossip, out| {
        gossip.set_members(1, nodes(40), &SETTINGS(), out);
        for node in 1..40 {
            gossip.mark(NodeId(node), Health::Suspect, out);
        }
    });
    for to in [1, 20, 39].map(NodeId) {
        let (asker, number) = (NodeId(0), 1);
        let effects = run_at(Instant::ZERO, &mut gossip, |gossip, out| {
            gossip.send_probe(
                to,
                Probe::Ping {
                    origin: asker,
                    number,
                },
                &[],
                out,
            );
        });
        let [
            Effect::Send {
                message: PeerMessage(Message::Gossip { updates, .. }),
                ..
            },
        ] = &effects[..]
        else {
            panic!("{effects:?}")
        };
        assert_eq!(
            (updates.len(), updates[0].node),
            (UPDATES_PER_MESSAGE_MAX, to)
        );
    }
}

#[test]
fn each_round_probes_all_peers_in_new_order() {
    let mut effects = Vec::new();
    let mut random = HashRng(1);
    let out = &mut Outbox::new(NodeId(0), Instant::ZERO, &mut random, &mut effects);
    let mut round = ProbeOrder::default();
    round.set_members(nodes(20), out);
    let mut orders = BTreeSet::new();
    for _ in 0..5 {
        let order: Vec<_> = (1..20).filter_map(|_| round.next(out)).collect();
        let all: BTreeSet<NodeId> = order.iter().copied().collect();
        assert!(all.iter().eq(&nodes(20)[1..]), "{order:?}");
        orders.insert(order);
    }
    assert_eq!(orders.len(), 5);
    assert_eq!(ProbeOrder::default().next(out), None);
}

#[test]
fn probes_every_peer_within_two_rounds_under_churn() {
    let mut effects = Vec::new();
    let mut random = HashRng(2);
    let out = &mut Outbox::new(NodeId(99), Instant::ZERO, &mut random, &mut effects);
    let mut round = ProbeOrder::default();
    round.set_members(nodes(8), out);
    for turns in 0..60 {
        for _ in 0..turns % 7 {
            round.next(out);
        }
        // Remove one of the first eight nodes and add up to four others.
        let removed = NodeId(turns % 8);
        let members = (0..8 + turns % 5).map(NodeId);
        let members: Arc<[NodeId]> = members.filter(|&node| node != removed).collect();
        round.set_members(Arc::clone(&members), out);
        let mut ahead = round.clone();
        let probed = (0..2 * members.len()).filter_map(|_| ahead.next(out));
        let probed: BTreeSet<NodeId> = probed.collect();
        assert!(probed.iter().eq(&*members), "after {turns}");
    }
}

#[test]
fn broadcasts_newest_first_up_to_transmit_limit() {
    let mut queue = BroadcastQueue::default();
    for node in 0..4 {
        queue.add(NodeId(node));
    }
    let mut sent = BTreeMap::<NodeId, u32>::new();
    for _ in 0..3 {
        for node in queue.next_batch(3, 3) {
            *sent.entry(node).or_default() += 1;
        }
    }
    queue.add(NodeId(9));
    assert_eq!(queue.next_batch(1, 3), [NodeId(9)]);
    while let [node] = queue.next_batch(1, 3)[..] {
        *sent.entry(node).or_default() += 1;
    }
    sent.entry(NodeId(9)).and_modify(|times| *times += 1);
    assert!(
        sent.len() == 5 && sent.values().all(|times| *times == 3),
        "{sent:?}"
    );
}

#[test]
fn repeats_unhealthy_peers_round_robin() {
    let mut states = PeerStates::default();
    for node in 0..5 {
        states.set(NodeId(node), Status::default().with_health(Health::Suspect));
    }
    states.set(NodeId(2), Status::default());
    let turns = [
        states.next_unhealthy(3),
        states.next_unhealthy(3),
        states.next_unhealthy(9),
    ];
    let ids = |ids: &[u32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
    assert_eq!(
        turns,
        [ids(&[0, 1, 3]), ids(&[4, 0, 1]), ids(&[3, 4, 0, 1])]
    );
}
