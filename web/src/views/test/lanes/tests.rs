use std::sync::Arc;

use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_sim::internal::lab::Lab;
use ringlab_sim::internal::lab::protocol::{Link, Watch};
use ringlab_sim::kv::Store;
use ringlab_sim::{FaultKind, Options, try_simulate};

use super::*;

/// Returns the history of four clients that write three keys under all faults.
fn busy_history(seed: u32) -> TestHistory {
    let options = Options::new().seed(seed).faults(FaultKind::ALL);
    let failure = try_simulate(options, async |sim| {
        let tasks = ["ada", "ben", "cy", "di"].map(|name| {
            sim.connect(name).spawn(async |store| {
                for round in 0..8 {
                    let _ = store.increment(format!("key-{}", round % 3), 1).await;
                }
            })
        });
        for task in tasks {
            task.await;
        }
        Err("the end".into())
    });
    let failure = failure.unwrap_err();
    let (_, fragment) = failure.link().unwrap().split_once('#').unwrap();
    let keys = Arc::new(KeyspaceBuilder::new(0).finish());
    let mut lab = Lab::open(Link::from_fragment(fragment).unwrap(), keys).unwrap();
    lab.frame(&Watch::default());
    lab.test_history()
}

#[test]
fn labels_never_collide_and_requests_keep_their_order() {
    for seed in 1..=4 {
        let history = busy_history(seed);
        let layout = Lanes::new(&history, &history.findings());
        let items = layout.lanes.iter().map(|lane| lane.items.len());
        assert_eq!(
            items.sum::<usize>(),
            history.operations.len() + history.faults.len()
        );
        for lane in &layout.lanes {
            assert!(
                lane.items
                    .is_sorted_by(|one, next| one.x + one.width < next.x)
            );
        }
        for one in &history.operations {
            let (lane, item) = layout.request(one.number);
            assert_eq!(layout.lanes[lane].name, one.client);
            for other in history
                .operations
                .iter()
                .filter(|it| Some(it.sent) != one.ended)
            {
                let is_left = item.end < Some(layout.request(other.number).1.x);
                assert_eq!(is_left, one.ended < Some(other.sent), "seed {seed}");
            }
        }
    }
}
