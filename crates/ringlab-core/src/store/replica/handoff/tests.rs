//! Tests of hint delivery, acknowledgement and expiry on a single holder.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::store::model::pair::Value;
use crate::store::model::version::{Dot, VersionVector};
use crate::store::protocol::Effect;
use crate::store::protocol::PeerMessage;
use crate::store::protocol::layout::Step;

const STAGE: Stage = Stage {
    version: 1,
    step: Step::Released,
};
const HOLDER: NodeId = NodeId(9);

const PER_ROUND: usize = HintSettings::DEFAULT.per_round as usize;

fn hints() -> Hints {
    Hints::new(HOLDER, 0)
}

fn hint_key(number: u16, node: u32) -> HintKey {
    let key = Key::new(&number.to_be_bytes()).unwrap();
    (key, NodeId(node))
}

fn record(counter: u64) -> Siblings {
    let mut record = Siblings::default();
    let actor = Actor::default();
    let value = Value::new(b"1").unwrap();
    let dot = Dot { actor, counter };
    record.write(dot, VersionVector::default(), Some(value));
    record
}

fn run_at<T>(now: Instant, action: impl FnOnce(&mut Outbox<'_>) -> T) -> (T, Vec<Effect>) {
    let mut effects = Vec::new();
    let result = action(&mut Outbox::new(HOLDER, now, &mut || 0, &mut effects));
    (result, effects)
}

fn keep(hints: &mut Hints, hint_key: &HintKey, counter: u64) {
    run_at(Instant::ZERO, |out| {
        hints.insert(hint_key, &record(counter), Duration::ZERO, out);
    });
}

/// Runs a delivery round and returns each sent hint's ID, key and recipient.
fn round(
    hints: &mut Hints,
    now: Instant,
    is_reachable: impl Fn(&HintKey) -> bool,
) -> Vec<(HintId, HintKey)> {
    let receivers =
        |hint_key: &HintKey| Vec::from_iter(is_reachable(hint_key).then_some(hint_key.1));
    let (_, effects) = run_at(now, |out| hints.deliver(STAGE, receivers, |_| vec![], out));
    let sent = effects.into_iter().filter_map(|effect| match effect {
        Effect::Send {
            to,
            message: PeerMessage(Message::Hint { hint, key, .. }),
        } => Some((hint, (key, to))),
        _ => None,
    });
    sent.collect()
}

#[test]
fn rate_limits_incoming_hints() {
    let mut hints = hints();
    let mut admitted = |at: Instant| {
        let small = record(1);
        (0..3 * PER_ROUND)
            .filter(|_| hints.admit(&small, at))
            .count()
    };
    let start = Instant(10_000_000);
    assert_eq!(admitted(start), PER_ROUND);
    assert_eq!(admitted(start + HintSettings::DEFAULT.interval / 2), 0);
    assert_eq!(admitted(start + HintSettings::DEFAULT.interval), PER_ROUND);
    assert_eq!(
        admitted(Instant(1)),
        PER_ROUND,
        "a backward clock jump starts a new window"
    );
}

#[test]
fn rate_limit_counts_bytes() {
    let mut hints = hints();
    let large =
        Siblings::preloaded(Value::new(&vec![0; HINT_BYTES_PER_ROUND_MAX as usize / 4]).unwrap());
    let admitted = (0..PER_ROUND).filter(|_| hints.admit(&large, Instant::ZERO));
    assert_eq!(admitted.count(), 4);
}

/// Delivery pauses during a change, so hints must last longer. But a hint that outlived the
/// tombstone grace period could resurrect a deleted value.
#[test]
fn change_extends_lifetime_up_to_tombstone_grace() {
    let mut hints = hints();
    keep(&mut hints, &hint_key(1, 1), 1);
    let lifetime = HintSettings::DEFAULT.lifetime;
    let expired = |hints: &mut Hints, halves: u32, step| {
        let stage = Stage { step, ..STAGE };
        let now = Instant::ZERO + lifetime / 2 * halves;
        run_at(now, |out| hints.deliver(stage, |_| vec![], |_| vec![], out)).0
    };
    let mut partitioned = hints.clone();
    assert_eq!(expired(&mut hints, 1, Step::Released), []);
    assert_eq!(expired(&mut hints, 4, Step::Announced), []);
    assert_eq!(expired(&mut hints, 4, Step::Released), []);
    assert_eq!(expired(&mut hints, 5, Step::Released), [hint_key(1, 1)]);
    let grace = (TOMBSTONE_GRACE.as_micros() / (lifetime / 2).as_micros()) as u32;
    assert_eq!(expired(&mut partitioned, grace - 1, Step::Announced), []);
    assert_eq!(
        expired(&mut partitioned, grace, Step::Announced),
        [hint_key(1, 1)]
    );
}

#[test]
fn ignores_ack_for_outdated_hint() {
    let mut hints = hints();
    keep(&mut hints, &hint_key(1, 1), 1);
    let [(first, _)] = round(&mut hints, Instant::ZERO, |_| true)[..] else {
        panic!("expected exactly one delivery");
    };
    keep(&mut hints, &hint_key(1, 1), 2);
    let owners = |_: &Key| vec![NodeId(1)];
    let ack = |hints: &mut Hints, id| {
        run_at(Instant::ZERO, |out| {
            hints.handle_ack(NodeId(1), id, owners, out)
        })
        .0
    };
    assert_eq!(
        ack(&mut hints, first),
        None,
        "the hint changed after it was sent"
    );
    let [(second, _)] = round(&mut hints, Instant::ZERO, |_| true)[..] else {
        panic!("expected the hint to be resent");
    };
    round(&mut hints, Instant::ZERO, |_| true);
    assert_eq!(
        ack(&mut hints, second),
        Some(hint_key(1, 1)),
        "an acknowledgement from an earlier round should count"
    );
    assert_eq!((hints.len(), hints.bytes), (0, 0));
}

#[test]
fn round_resumes_after_last_sent_hint() {
    let mut hints = hints();
    let all = 3 * PER_ROUND / 2;
    for number in 0..all {
        keep(&mut hints, &hint_key(number as u16, 1), 1);
    }
    let mut seen = std::collections::BTreeSet::new();
    for _ in 0..2 {
        let sent = round(&mut hints, Instant::ZERO, |_| true);
        assert_eq!(sent.len(), PER_ROUND);
        seen.extend(sent.into_iter().map(|(_, hint_key)| hint_key));
    }
    assert_eq!(seen.len(), all, "two rounds should cover every hint");
}

#[test]
fn skips_unreachable_replicas() {
    let mut hints = hints();
    keep(&mut hints, &hint_key(1, 1), 1);
    keep(&mut hints, &hint_key(1, 2), 1);
    let sent = round(&mut hints, Instant::ZERO, |hint_key| {
        hint_key.1 == NodeId(2)
    });
    assert!(matches!(&sent[..], [(_, (_, NodeId(2)))]));
}

#[test]
fn delivers_orphan_to_all_owners() {
    let mut hints = hints();
    keep(&mut hints, &hint_key(1, 1), 1);
    keep(&mut hints, &hint_key(2, 2), 1);
    let owners = [NodeId(2), NodeId(3), HOLDER];
    let owners_of = |_: &Key| owners.to_vec();
    let own = hints.own_orphans(owners_of);
    let [(id, key, siblings)] = &own[..] else {
        panic!("{own:?}");
    };
    assert_eq!((key, siblings), (&hint_key(1, 1).0, &record(1)));
    let confirmed = |hints: &mut Hints, from| {
        run_at(Instant::ZERO, |out| {
            hints.handle_ack(from, *id, owners_of, out)
        })
        .0
    };
    let sent = |hints: &mut Hints| {
        let (_, effects) = run_at(Instant::ZERO, |out| {
            hints.deliver(
                STAGE,
                |(_, node)| {
                    if *node == NodeId(1) {
                        owners[..2].to_vec()
                    } else {
                        vec![]
                    }
                },
                |_| vec![],
                out,
            )
        });
        receivers_of(effects)
    };
    assert_eq!(confirmed(&mut hints, HOLDER), None);
    assert_eq!(hints.own_orphans(owners_of), []);
    assert_eq!(sent(&mut hints), [NodeId(2), NodeId(3)]);
    assert_eq!(confirmed(&mut hints, NodeId(2)), None);
    assert_eq!(
        confirmed(&mut hints, NodeId(7)),
        None,
        "node 7 is not an owner"
    );
    assert_eq!(sent(&mut hints), [NodeId(3)]);
    // An orphan stays a single hint regardless of the number of owners.
    assert_eq!(hints.len(), 2);
    hints.reset_acks();
    assert_eq!(sent(&mut hints), [NodeId(2), NodeId(3)]);
    for owner in [HOLDER, NodeId(2)] {
        assert_eq!(confirmed(&mut hints, owner), None);
    }
    assert_eq!(confirmed(&mut hints, NodeId(3)), Some(hint_key(1, 1)));
    assert_eq!(hints.len(), 1);
    let old = Instant::ZERO + HintSettings::DEFAULT.lifetime;
    let (expired, _) = run_at(old, |out| hints.deliver(STAGE, |_| vec![], |_| vec![], out));
    assert_eq!(expired, [hint_key(2, 2)]);
    assert_eq!(hints.len(), 0);
}

/// Acknowledgements from other owners do not count while the intended replica owns the key.
#[test]
fn non_orphan_needs_ack_from_replica_or_all_successors() {
    let mut hints = hints();
    keep(&mut hints, &hint_key(1, 1), 1);
    let id = *hints.ids.first_key_value().unwrap().0;
    let confirmed = |hints: &mut Hints, from, owners: &[NodeId]| {
        run_at(Instant::ZERO, |out| {
            hints.handle_ack(from, id, |_| owners.to_vec(), out)
        })
        .0
    };
    for owners in [&[NodeId(1), NodeId(2)][..], &[]] {
        assert_eq!(confirmed(&mut hints, NodeId(2), owners), None);
    }
    run_at(Instant::ZERO, |out| {
        hints.deliver(STAGE, |_| vec![], |_| vec![NodeId(5)], out)
    });
    assert_eq!(
        confirmed(&mut hints, NodeId(5), &[NodeId(1)]),
        Some(hint_key(1, 1)),
        "the only successor acknowledged"
    );
    keep(&mut hints, &hint_key(1, 1), 1);
    let id = *hints.ids.first_key_value().unwrap().0;
    run_at(Instant::ZERO, |out| {
        let successors = |_: &HintKey| vec![NodeId(5), NodeId(6)];
        hints.deliver(STAGE, |_| vec![], successors, out)
    });
    let mut confirmed = |from| {
        let owners = |_: &Key| vec![NodeId(1)];
        run_at(Instant::ZERO, |out| hints.handle_ack(from, id, owners, out)).0
    };
    assert_eq!(confirmed(NodeId(5)), None, "one successor is outstanding");
    assert_eq!(confirmed(NodeId(6)), Some(hint_key(1, 1)));
}

#[test]
fn skips_acked_and_former_successors() {
    let mut hints = hints();
    keep(&mut hints, &hint_key(1, 1), 1);
    let id = *hints.ids.first_key_value().unwrap().0;
    let round = |hints: &mut Hints, successors: &[u32]| {
        let successors: Vec<NodeId> = successors.iter().copied().map(NodeId).collect();
        let successors = |_: &HintKey| successors.clone();
        let round = run_at(Instant::ZERO, |out| {
            hints.deliver(STAGE, |_| vec![], successors, out)
        });
        (round.0, receivers_of(round.1))
    };
    let (removed, recipients) = round(&mut hints, &[5, 6]);
    assert_eq!((removed, recipients), (vec![], vec![NodeId(5), NodeId(6)]));
    let confirmed = run_at(Instant::ZERO, |out| {
        hints.handle_ack(NodeId(5), id, |_| vec![NodeId(1)], out)
    });
    assert_eq!(confirmed.0, None);
    assert_eq!(round(&mut hints, &[5, 6]), (vec![], vec![NodeId(6)]));
    assert_eq!(round(&mut hints, &[5]), (vec![hint_key(1, 1)], vec![]));
    assert_eq!(hints.len(), 0);
}

fn receivers_of(effects: Vec<Effect>) -> Vec<NodeId> {
    let sent = effects.into_iter().filter_map(|effect| match effect {
        Effect::Send { to, .. } => Some(to),
        _ => None,
    });
    sent.collect()
}

/// The age must not depend on the absolute value of any node's clock.
#[test]
fn age_survives_restart_and_handoff() {
    let lifetime = HintSettings::DEFAULT.lifetime;
    let expired = |hints: &mut Hints, now| {
        run_at(now, |out| hints.deliver(STAGE, |_| vec![], |_| vec![], out)).0
    };
    let mut first = hints();
    keep(&mut first, &hint_key(1, 1), 1);
    let half = Instant::ZERO + lifetime / 2;
    let kept = |hints: &Hints, now| {
        let all = hints
            .snapshot_all(now)
            .map(|(hint_key, kept)| (hint_key.clone(), kept));
        all.collect::<BTreeMap<_, _>>()
    };
    for start in [Instant::ZERO, Instant(7), Instant(u64::MAX / 2)] {
        let mut second = Hints::new(HOLDER, 1);
        second.restore(kept(&first, half));
        run_at(start, |out| second.start(out));
        assert_eq!(
            expired(
                &mut second,
                start + (lifetime / 2 - Duration::from_micros(1))
            ),
            []
        );
        assert_eq!(kept(&second, start), kept(&first, half));
        assert_eq!(expired(&mut second, start + lifetime / 2), [hint_key(1, 1)]);
    }
    let (_, effects) = run_at(half, |out| {
        first.deliver(STAGE, |_| vec![], |_| vec![NodeId(3)], out)
    });
    let handoff = effects.into_iter().find_map(|effect| match effect {
        Effect::Send {
            message: PeerMessage(Message::Hint { siblings, age, .. }),
            ..
        } => Some((siblings, age)),
        _ => None,
    });
    let (siblings, age) = handoff.expect("the hint should be sent to the successor");
    let mut successor = Hints::new(NodeId(3), 0);
    run_at(Instant(9), |out| {
        successor.insert(&hint_key(1, 1), &siblings, age, out)
    });
    assert_eq!(expired(&mut successor, Instant(8) + lifetime / 2), []);
    assert_eq!(
        expired(&mut successor, Instant(9) + lifetime / 2),
        [hint_key(1, 1)]
    );
}

#[test]
fn each_hint_has_its_own_actor() {
    let mut hints = hints();
    let (_, first) = hints.record_and_actor(&hint_key(1, 1).0, NodeId(1));
    keep(&mut hints, &hint_key(1, 1), 1);
    assert_eq!(
        hints.record_and_actor(&hint_key(1, 1).0, NodeId(1)).1,
        first
    );
    let (_, second) = hints.record_and_actor(&hint_key(1, 2).0, NodeId(2));
    assert_ne!(second, first);
    hints.remove(&hint_key(1, 1));
    assert_ne!(
        hints.record_and_actor(&hint_key(1, 1).0, NodeId(1)).1,
        first
    );
    let restarted = Hints::new(HOLDER, 1);
    let (_, third) = restarted.record_and_actor(&hint_key(1, 1).0, NodeId(1));
    assert!(third != first && third != second);
}

/// A newly acknowledged write must not expire with the old hint it was merged into.
#[test]
fn new_write_resets_hint_age() {
    let mut hints = hints();
    let hint_key = hint_key(1, 1);
    keep(&mut hints, &hint_key, 1);
    let lifetime = HintSettings::DEFAULT.lifetime;
    let again = Instant::ZERO + lifetime * 3 / 4;
    run_at(again, |out| {
        hints.insert(&hint_key, &record(2), Duration::ZERO, out)
    });
    let mut expired = |now| run_at(now, |out| hints.deliver(STAGE, |_| vec![], |_| vec![], out)).0;
    assert_eq!(expired(Instant::ZERO + lifetime), []);
    assert_eq!(expired(again + lifetime), [hint_key]);
}

#[test]
fn rounds_pass_over_the_hints_of_a_node_while_it_is_down() {
    let mut hints = hints();
    // The hint for node 3 is an orphan, which the owners can take.
    (1..=3).for_each(|node| keep(&mut hints, &hint_key(1, node), 1));
    let mut visited = |settled, down: &[u32], now| {
        let owners = |_: &Key| vec![NodeId(1), NodeId(2)];
        hints.park(settled, |node| down.contains(&node.0), owners);
        round(&mut hints, now, |_| true).len()
    };
    for (settled, down) in [(None, &[1, 3][..]), (Some(STAGE), &[3])] {
        assert_eq!(visited(Some(STAGE), &[1, 3], Instant::ZERO), 2);
        assert_eq!(visited(settled, down, Instant::ZERO), 3);
    }
    visited(
        Some(STAGE),
        &[1],
        Instant::ZERO + HintSettings::DEFAULT.lifetime,
    );
    assert_eq!(hints.len(), 0);
}
