//! Tests of dissemination time, detection time and message cost, from 10 to 1,000 nodes.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::cluster::GossipCluster;
use super::*;
use crate::store::model::health::Status;

/// Cluster sizes, each with its number of seeds.
const SIZES: [(u32, u64); 3] = [(10, 40), (100, 20), (1_000, 3)];

/// Runs each seed and returns the largest number of periods.
fn longest(label: &str, (nodes, runs): (u32, u64), run: impl Fn(u64) -> u32) -> u32 {
    let periods: Vec<u32> = (0..runs).map(run).collect();
    let mean = f64::from(periods.iter().sum::<u32>()) / runs as f64;
    let longest = periods.into_iter().max().unwrap();
    println!("{label}, {nodes} nodes: {mean:.1} periods, at most {longest}");
    longest
}

/// Returns the number of periods for one node's update to reach all nodes.
fn dissemination_time(nodes: u32, seed: u64) -> u32 {
    let mut cluster = GossipCluster::new(nodes, seed);
    cluster.run(3);
    cluster.accuse(0, Health::Suspect);
    let refuted = Status::default().with_health(Health::Suspect).refuted();
    let converged = |cluster: &GossipCluster| cluster.all_see_status(0, refuted);
    cluster.periods_until(100, converged).unwrap()
}

/// Returns the number of periods until all nodes mark a crashed node down. Also checks that no
/// other node is suspected.
fn detection_time(nodes: u32, seed: u64) -> u32 {
    let mut cluster = GossipCluster::new(nodes, seed);
    cluster.run(3);
    cluster.crash(1);
    let down = Status::default().with_health(Health::Down);
    let converged = |cluster: &GossipCluster| cluster.all_see_status(1, down);
    let periods = cluster.periods_until(100, converged).unwrap();
    for (_, event) in cluster.events {
        let (Event::Suspected { node, .. } | Event::Down { node, .. }) = event else {
            panic!("{event:?}")
        };
        assert_eq!(node, NodeId(1));
    }
    periods
}

#[test]
#[ignore = "nightly: long campaign"]
fn updates_spread_in_logarithmic_time() {
    // Measured: 2.5, 5.0 and 6.3 periods, at most 4, 6 and 7. Pinned at log2(nodes) + 1.
    for (size, limit) in SIZES.into_iter().zip([5, 8, 11]) {
        let periods = longest("update", size, |seed| dissemination_time(size.0, seed));
        assert!(periods <= limit, "{size:?}: {periods} periods");
    }
}

#[test]
#[ignore = "nightly: long campaign"]
fn detects_crash_soon_after_suspicion_timeout() {
    for (size, timeout) in SIZES.into_iter().zip([8, 14, 20]) {
        let periods = longest("down", size, |seed| detection_time(size.0, seed));
        // Measured: 11.1, 18.9 and 26.3 periods, at most 13, 22 and 27.
        // The margin covers the wait for the first probe and the spread of the verdict.
        let expected = timeout..=timeout + 10;
        assert!(expected.contains(&periods), "{size:?}: {periods} periods");
    }
}

#[test]
#[ignore = "nightly: long campaign"]
fn sends_two_messages_per_period_at_any_size() {
    for (nodes, _) in SIZES {
        let mut cluster = GossipCluster::new(nodes, 1);
        cluster.run(10);
        let per_node = cluster.messages as f64 / f64::from(nodes) / 10.0;
        println!("{nodes} nodes: {per_node:.2} messages per node and period");
        assert!((1.9..=2.0).contains(&per_node));
    }
}
