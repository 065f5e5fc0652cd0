//! The history depends on the link alone, however a user arrived at it.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::ring::TokenRange;

use super::*;
use crate::engine::protocol::Inspect;
use crate::world::random::SimRng;

fn random_control(rng: &mut SimRng, frame: &Frame) -> Control {
    // Includes the coordinator and nodes that do not exist, which are rejected.
    let node = NodeId(rng.up_to(10));
    match rng.up_to(25) {
        0 => Fault::Crash(node).into(),
        1 => Fault::Pause(node).into(),
        2 => Fault::Wipe(node).into(),
        3 => Fault::Partition(vec![node]).into(),
        4 | 5 => Fault::Heal.into(),
        6 => Action::Slow(node, rng.up_to(200)).into(),
        7 => Action::PacketLoss(rng.up_to(20)).into(),
        8 => Action::Delay(rng.up_to(20)).into(),
        9 => Workload::new(rng.up_to(40), rng.up_to(120), Skew::Zipf(900)).into(),
        10 => add_node().into(),
        11 => Command::Remove(vec![node]).into(),
        12 => Command::Replace(frame.health.down.iter().map(|down| down.0).collect()).into(),
        13 => Command::Set(vec![(Setting::R, rng.up_to(4).into())]).into(),
        14 => Command::VirtualNodes(rng.up_to(8)).into(),
        15 => Command::Undo.into(),
        16 => Command::Redo.into(),
        17 => put(User::Ada, "key-499", "tea").into(),
        18 => get(User::Ben, "key-499").into(),
        19 => Command::Inspect(Inspect::Node(node)).into(),
        20 => Command::Settle.into(),
        21 => Control::Step,
        22 => Control::Switch(rng.up_to(3)),
        _ => Control::Seek(Instant(
            frame
                .end
                .0
                .saturating_sub(rng.micros_up_to(15 * SECOND).into()),
        )),
    }
}

fn watch_everything(node: NodeId) -> Watch {
    Watch {
        operation: None,
        node: Some(node),
        merkle: true,
        key: Some(b"key-499".to_vec()),
        window: Some(TokenRange::whole(token(b""))),
        overlay: Some(1),
        sample: true,
        past_change: Some(1),
        trees: Some(node),
        gossip: Some(node),
        actions: true,
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn random_use_replays_from_its_link() {
    for seed in 0..8 {
        let mut rng = SimRng::new(seed);
        let mut lab = open(start(20, &[(Setting::MemtableBytes, 1 << 10)]));
        let mut frame = lab.wait(0);
        for _ in 0..80 {
            let poll = Poll {
                controls: (0..rng.up_to(2))
                    .map(|_| random_control(&mut rng, &frame))
                    .collect(),
                advance: Duration::from_micros(rng.micros_up_to(3 * SECOND).into()),
                seen: frame.snapshot.revisions,
                watch: watch_everything(NodeId(rng.up_to(10))),
                ..Poll::default()
            };
            frame = lab.poll(poll, || rng.up_to(30) > 0);
            if rng.up_to(3) == 0 {
                lab.control(Control::CancelSeek);
            }
        }
        // A new action makes this the end of a branch, as it is in the replay.
        lab.then(Action::Delay(1), 1);
        let link = Link::from_fragment(&lab.link().to_fragment().unwrap()).unwrap();
        let [used, replayed] = [lab, open(link)].map(|mut lab| {
            let frame = lab.frame(&watch_everything(NodeId(2)));
            let series = frame.series.unwrap();
            let state = (
                frame.snapshot.nodes,
                frame.health,
                frame.node,
                frame.key,
                frame.sequence,
            );
            (
                lab.engine().history(),
                series.samples,
                series.markers,
                state,
            )
        });
        assert_eq!(used, replayed, "seed {seed}");
    }
}

#[test]
fn seeking_returns_to_every_earlier_state() {
    let mut lab = open(start(20, &[(Setting::MemtableBytes, 1 << 10)]));
    let node = NodeId(2);
    let mut visited = Vec::new();
    for fault in [
        Fault::Crash(node),
        Fault::Heal,
        Fault::Pause(node),
        Fault::Wipe(node),
        Fault::Heal,
        Fault::Crash(node),
    ] {
        // Every other fault coincides with a checkpoint.
        lab.wait(5);
        lab.control(fault);
        visited.push((
            lab.engine().now(),
            lab.engine().history(),
            lab.details(node),
        ));
    }
    for index in [0, 5, 3, 1, 4, 2, 5] {
        lab.then(Control::Seek(visited[index].0), 0);
        assert_eq!(
            (
                lab.engine().now(),
                lab.engine().history(),
                lab.details(node)
            ),
            visited[index]
        );
    }
}

#[test]
fn without_traffic_the_history_is_the_engines() {
    let mut lab = lab(0);
    let mut engine = Engine::new(lab.link().spec, keyspace(KEYS)).unwrap();
    for command in [put(User::Ada, "cart", "tea"), add_node()] {
        lab.then(command.clone(), 8);
        engine.handle(command);
        engine.advance(8 * SECOND);
    }
    assert_eq!(lab.engine().history(), engine.history());
}

/// Runs natively and as WebAssembly. A new digest means that shared links replay differently.
#[test]
fn the_digest_is_the_same_on_every_platform() {
    let mut lab = lab(50);
    lab.then(Workload::new(50, 50, Skew::Zipf(900)), 3);
    lab.then(Action::PacketLoss(5), 1);
    lab.then(Fault::Wipe(NodeId(3)), 3);
    lab.then(Workload::LIGHT, 1);
    lab.then(Fault::Heal, 3);
    lab.then(add_node(), 3);
    let frame = lab.then(Command::Undo, 1);
    assert_eq!(format_digest(frame.snapshot.history), "e880d2047b5359a0");
}
