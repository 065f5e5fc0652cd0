//! Requests whose messages a user delivers one at a time, and the copies that they leave.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::engine::protocol::Answer;

const KEY: &str = "cart";

fn hold(command: Command) -> Action {
    let Command::Request(user, request) = command else {
        panic!("only a request can be held");
    };
    Action::Hold(user, request)
}

/// Returns a lab without hints or anti-entropy, in which Ada has stored `old`.
fn stored(rate: u32, reads: u64) -> Lab {
    let settings = [
        (Setting::Strictness, 0),
        (Setting::AntiEntropy, 0),
        (Setting::R, reads),
    ];
    let mut lab = open(start(rate, &settings));
    lab.then(put(User::Ada, KEY, "old"), 1);
    lab
}

impl Lab {
    fn watched(&mut self) -> Frame {
        self.frame(&Watch {
            sample: true,
            ..Watch::default()
        })
    }

    /// Gives each held message the fate that `choose` returns, oldest first, until none is left.
    fn decide_all(&mut self, choose: impl Fn(&HeldMessage) -> Fate) -> UserRequest {
        for _ in 0..2 {
            while let Some(message) = self.wait(0).held.first() {
                self.control(Action::Decide(message.id, choose(message)));
            }
            self.wait(5);
        }
        self.wait(0).user_requests.pop().unwrap()
    }

    /// Describes each replica's copy of the followed key.
    fn cards(&mut self) -> Vec<String> {
        let describe = |copy: &ReplicaVersions| {
            let versions = copy.versions.iter().map(|version| {
                let value = String::from_utf8_lossy(version.value.as_deref().unwrap());
                format!("{value} v{}", version.number.unwrap())
            });
            let stale = copy.is_stale.then(|| "stale".to_owned());
            versions.chain(stale).collect::<Vec<_>>().join(", ")
        };
        self.watched()
            .followed
            .unwrap()
            .replicas
            .iter()
            .map(describe)
            .collect()
    }
}

#[test]
fn time_stands_still_while_a_message_is_held() {
    let mut lab = stored(50, 2);
    let frame = lab.then(hold(put(User::Ben, KEY, "new")), 10);
    let [write] = &*frame.held else {
        panic!("the read before the write is not held: {:?}", frame.held);
    };
    assert_eq!(
        (&*write.label, write.to),
        ("write", Party::Node(lab.owners(KEY)[0]))
    );
    assert_eq!(frame.snapshot.now, at(1) + Duration::from_millis(15));
    assert_eq!(lab.cards(), ["old v1"; 3]);

    lab.control(Action::Decide(write.id, Fate::Deliver));
    assert_eq!(lab.cards(), ["new v2", "old v1, stale", "old v1, stale"]);
    assert_eq!(
        lab.then(Action::Decide(write.id, Fate::Drop), 0).errors,
        [LabError::NotHeld]
    );

    let request = lab.then(Action::Release, 1).user_requests.pop().unwrap();
    assert_eq!((request.needed, request.counted.len()), (2, 2));
    assert_eq!(request.answer, Some(Answer::Stored { beside: 0 }));
    assert_eq!(lab.cards(), ["new v2"; 3]);
}

#[test]
fn a_write_that_failed_takes_effect_when_its_delayed_copies_arrive() {
    let mut lab = stored(0, 2);
    lab.control(hold(put(User::Ada, KEY, "new")));
    let request = lab.decide_all(|message| match &*message.label {
        "replicate" => Fate::Delay,
        _ => Fate::Deliver,
    });
    assert_eq!(
        request.answer,
        Some(Answer::QuorumUnreachable {
            needed: 2,
            answered: 1
        })
    );
    assert_eq!(lab.cards(), ["new v2"; 3]);
}

#[test]
fn two_held_writes_become_siblings() {
    let mut lab = stored(0, 2);
    lab.control(hold(put(User::Ada, KEY, "milk")));
    lab.control(hold(put(User::Ben, KEY, "tea")));
    lab.decide_all(|_| Fate::Deliver);
    assert_eq!(lab.cards(), ["milk v2, tea v3"; 3]);
}

#[test]
fn a_get_is_stale_if_the_replica_that_missed_the_write_answers_first() {
    let mut lab = stored(0, 1);
    let behind = Party::Node(lab.owners(KEY)[2]);
    lab.control(hold(put(User::Ada, KEY, "new")));
    lab.decide_all(|message| {
        if message.to == behind {
            Fate::Drop
        } else {
            Fate::Deliver
        }
    });
    let key = lab.watched();
    let index = key
        .sample
        .unwrap()
        .keys
        .iter()
        .position(|it| it.key == KEY.as_bytes());
    assert!(
        !key.key_states[index.unwrap()].is_missing_at(2),
        "it has the old value"
    );

    lab.control(hold(get(User::Ben, KEY)));
    for _ in 0..2 {
        let held = lab.wait(0).held;
        let message = held.iter().find(|it| it.to == behind || it.from == behind);
        lab.control(Action::Decide(message.unwrap().id, Fate::Deliver));
    }
    let request = lab.decide_all(|it| {
        if it.label == "read repair" {
            Fate::Drop
        } else {
            Fate::Deliver
        }
    });
    assert!(request.is_stale && request.repaired == lab.owners(KEY)[2..]);
    assert_eq!(lab.cards(), ["new v2", "new v2", "old v1, stale"]);
    let repair = lab.wait(0).sequence.unwrap().messages.pop().unwrap();
    assert_eq!(
        (&*repair.label, repair.delivery),
        ("read repair", Delivery::Lost)
    );
}

#[test]
fn a_crash_loses_the_messages_for_its_node_and_no_dot_is_drawn_there() {
    let mut lab = strict_lab(0);
    lab.control(hold(put(User::Ada, KEY, "new")));
    for _ in 0..2 {
        let first = lab.wait(0).held[0].id;
        lab.control(Action::Decide(first, Fate::Deliver));
    }
    assert_eq!(lab.then(Fault::Crash(lab.owners(KEY)[2]), 0).held.len(), 1);
    lab.then(Action::Release, 10);
    let frame = lab.watched();
    let index = frame
        .sample
        .unwrap()
        .keys
        .iter()
        .position(|it| it.key == KEY.as_bytes());
    let state = frame.key_states[index.unwrap()];
    assert_eq!(
        [0, 1, 2].map(|rank| state.is_missing_at(rank)),
        [false, false, true]
    );
    let (node, after) = frame.detection.unwrap();
    assert!(node == lab.owners(KEY)[2] && after > 4 * SECOND);
}

#[test]
fn a_write_is_lost_only_when_its_last_held_copy_is_dropped() {
    let mut lab = stored(0, 2);
    let owners = lab.owners(KEY);
    lab.control(hold(put(User::Ada, KEY, "new")));
    let is_other = |message: &&HeldMessage| message.to != Party::Node(owners[2]);
    while let Some(message) = lab.wait(0).held.iter().find(is_other) {
        lab.control(Action::Decide(message.id, Fate::Deliver));
    }
    lab.control(Fault::Wipe(owners[0]));
    let frame = lab.then(Fault::Wipe(owners[1]), 0);
    assert_eq!(frame.health.lost_writes, 0);
    let frame = lab.then(Action::Decide(frame.held[0].id, Fate::Drop), 0);
    assert_eq!(frame.health.lost_writes, 1);
}

#[test]
fn links_rewinding_and_branches_include_held_messages() {
    let mut lab = stored(50, 2);
    let held = lab.then(hold(put(User::Ada, KEY, "new")), 1);
    lab.decide_all(|message| {
        if message.is_reply {
            Fate::Drop
        } else {
            Fate::Deliver
        }
    });
    let (end, cards) = (lab.wait(0).snapshot, lab.cards());

    let fragment = lab.link().to_fragment().unwrap();
    assert!(fragment.starts_with("v8."));
    let mut replay = open(Link::from_fragment(&fragment).unwrap());
    assert_eq!(
        (replay.wait(0).snapshot.history, replay.cards()),
        (end.history, cards)
    );

    let before_decision = Instant(held.snapshot.now.0 - 1);
    assert_eq!(lab.then(Control::Seek(before_decision), 0).held, held.held);
    lab.advance(end.now.since(before_decision));
    assert_eq!(
        lab.wait(0).snapshot.history,
        end.history,
        "the past plays through"
    );

    lab.control(Control::Seek(before_decision));
    assert_eq!(lab.then(Action::Release, 1).branches.len(), 2);
    assert_eq!(lab.cards(), ["new v2"; 3]);
}

#[test]
#[ignore = "nightly: long campaign"]
fn copies_agree_with_storage_under_random_actions() {
    for seed in 1..=20_u64 {
        let mut link = start(0, &[(Setting::Strictness, seed % 2)]);
        link.spec.nodes.truncate(4);
        let (mut lab, mut rng) = (open(link), crate::world::random::SimRng::new(seed));
        lab.control(put(User::Ada, KEY, "first"));
        for step in 0..40 {
            let (node, held) = (NodeId(1 + rng.up_to(3)), lab.wait(0).held);
            let user = [User::Ada, User::Ben][rng.up_to(1) as usize];
            let fate =
                [Fate::Deliver, Fate::Deliver, Fate::Delay, Fate::Drop][rng.up_to(3) as usize];
            let action = match rng.up_to(11) {
                0..8 if !held.is_empty() => {
                    Action::Decide(held[rng.up_to(99) as usize % held.len()].id, fate)
                }
                0..3 => hold(put(user, KEY, &step.to_string())),
                3 => hold(get(user, KEY)),
                4 => Command::Request(user, Request::Delete { key: KEY.into() }).into(),
                5 => add_node().into(),
                6 => Fault::Wipe(node).into(),
                7 | 8 => Fault::Crash(node).into(),
                _ => Fault::Heal.into(),
            };
            lab.then(action, rng.up_to(2));
            let copies = lab.watched().followed.unwrap().replicas;
            for node in lab.engine().cluster().nodes() {
                let disk = lab
                    .engine()
                    .intact_node(node.id())
                    .map(|node| node.storage().try_records().unwrap());
                let record = disk
                    .into_iter()
                    .flatten()
                    .find(|(key, _)| key.bytes() == KEY.as_bytes());
                let record = record.unzip().1.unwrap_or_default();
                let stored = record
                    .versions()
                    .iter()
                    .map(|it| it.value.as_ref().map(|value| value.bytes()));
                let card = copies
                    .iter()
                    .filter(|copy| copy.node == node.id() && !copy.is_hint);
                let shown = card
                    .flat_map(|copy| &copy.versions)
                    .map(|it| it.value.as_deref());
                assert!(
                    shown.eq(stored),
                    "seed {seed}, step {step}: {record:?} in {copies:?}"
                );
            }
        }
    }
}
