//! Tests of timer ordering and cancellation.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::internal::protocol::TimerId;

use super::*;

fn slot(at: u64, order: u64) -> Slot {
    Slot {
        at: Instant(at),
        order,
    }
}

fn popped(timers: &mut Timers) -> Option<(NodeId, Timer)> {
    timers.pop().map(|(_, node, id)| (node, id))
}

#[test]
fn fires_by_time_then_insertion_order() {
    let (one, two) = (NodeId(1), NodeId(2));
    let mut timers = Timers::default();
    timers.set(two, TimerId::Gossip.into(), slot(5, 0), Instant(5));
    timers.set(one, TimerId::Gossip.into(), slot(5, 1), Instant(5));
    timers.set(one, TimerId::Step.into(), slot(4, 2), Instant(4));
    assert_eq!(timers.next(), Some(slot(4, 2)));
    assert_eq!(popped(&mut timers), Some((one, TimerId::Step.into())));
    assert_eq!(popped(&mut timers), Some((two, TimerId::Gossip.into())));
    assert_eq!(popped(&mut timers), Some((one, TimerId::Gossip.into())));
    assert_eq!(popped(&mut timers), None);
}

#[test]
fn moves_and_cancels_timers() {
    let node = NodeId(1);
    let mut timers = Timers::default();
    timers.set(node, TimerId::Gossip.into(), slot(3, 0), Instant(3));
    timers.set(node, TimerId::Probe.into(), slot(3, 1), Instant(3));
    timers.set(node, TimerId::Gossip.into(), slot(3, 2), Instant(9));
    assert_eq!(timers.next(), Some(slot(3, 0)), "keeps its order");
    assert_eq!(
        timers.for_node(node)[0],
        (TimerId::Gossip.into(), Instant(9))
    );
    timers.set(node, TimerId::Gossip.into(), slot(7, 3), Instant(7));
    timers.cancel(node, TimerId::Probe.into());
    timers.cancel(node, TimerId::Step.into());
    assert_eq!((timers.next(), timers.len()), (Some(slot(7, 3)), 1));
    assert_eq!(popped(&mut timers), Some((node, TimerId::Gossip.into())));
    assert_eq!(timers.for_node(node), []);
}

#[test]
fn retain_drops_timers_of_other_nodes() {
    let mut timers = Timers::default();
    for node in 0..3 {
        timers.set(
            NodeId(node),
            TimerId::Gossip.into(),
            slot(1, node.into()),
            Instant(1),
        );
    }
    timers.retain(|node| node != NodeId(1));
    assert_eq!(
        popped(&mut timers),
        Some((NodeId(0), TimerId::Gossip.into()))
    );
    assert_eq!(
        popped(&mut timers),
        Some((NodeId(2), TimerId::Gossip.into()))
    );
    assert_eq!(timers.len(), 0);
}
