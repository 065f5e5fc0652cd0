//! Tests that settings changes reach every node without failing requests.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use ringlab_core::internal::protocol::ChangeError;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::protocol::layout::MembershipChange;

use crate::harness::{Setup, TestCluster, for_each_seed};

/// How many times each setting changes.
const CHANGES: u64 = 100;
const NODES: u64 = 5;

/// Returns the first or second of two workable values for every setting.
fn values(second: bool) -> Vec<(Setting, u64)> {
    let values = |setting| match setting {
        Setting::N => (3, 4),
        Setting::R | Setting::W => (2, 3),
        Setting::Spread | Setting::ReadRepair | Setting::AntiEntropy => (0, 1),
        // These weaken consistency by design and are tested separately.
        Setting::Strictness | Setting::Merge => (0, 0),
        Setting::HedgePercentile => (0, 50),
        Setting::RequestDeadline => (1_000, 2_000),
        Setting::FallbackPatience => (100, 50),
        Setting::Gossip => (1, 0),
        Setting::GossipInterval => (1_000, 200),
        Setting::ProbeTimeout => (100, 50),
        Setting::IndirectProbes => (3, 1),
        Setting::SuspicionMultiplier => (4, 8),
        Setting::AntiEntropyInterval => (600_000, 500),
        Setting::BucketCount => (1_024, 16),
        Setting::ClockPairs => (50, 20),
        Setting::SiblingsMax => (100, 1_000),
        Setting::ValueBytesMax => (1 << 20, 1 << 10),
        Setting::SiblingBytesMax => (1 << 30, 1 << 20),
        Setting::HintsMax => (65_536, 10),
        Setting::HintBytesMax => (1 << 28, 1 << 10),
        Setting::HintsPerRound => (128, 3),
        Setting::HintInterval => (1_000, 100),
        Setting::HintLifetime => (10_800_000, 60_000),
        Setting::TombstoneGrace => (864_000_000, 600_000_000),
        Setting::FilterOneIn => (8, 1_000),
        Setting::MemtableBytes | Setting::LogSegmentBytes => (2 << 10, 1 << 20),
    };
    let value = |setting| {
        let (one, two) = values(setting);
        if second { two } else { one }
    };
    let settings = Setting::ALL.into_iter();
    settings.map(|setting| (setting, value(setting))).collect()
}

#[test]
#[ignore = "nightly: long campaign"]
fn changes_all_settings_under_load() {
    for_each_seed(2, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, NODES as usize));
        for round in 1..=CHANGES {
            let values = values(round % 2 == 1);
            let contact = NodeId(cluster.random_below(NODES) as u32);
            for _ in 0..5 {
                cluster.submit_random();
            }
            cluster.request_settings(contact, &values);
            // Let the request arrive first, or the nodes would still agree on the old values.
            cluster.run_for(Duration::from_millis(200));
            cluster.run_until_converged();
            // The leader must learn that this change has ended before it accepts another.
            cluster.run_for(Duration::from_secs(1));
            for node in cluster.nodes() {
                for &(setting, value) in &values {
                    let name = setting.name();
                    assert_eq!(node.settings().get(setting), value, "{name} in {round}");
                }
            }
        }
        cluster.run_until_idle();
        cluster.check_final_state();
        let ended = |(_, event): &&(NodeId, Event)| matches!(event, Event::ChangeEnded { .. });
        assert_eq!(cluster.events.iter().filter(ended).count() as u64, CHANGES);
        cluster
    });
}

/// This must also work without gossip, because the deciding node retries its broadcast.
#[test]
fn paused_and_new_nodes_adopt_settings() {
    for gossips in [false, true] {
        let mut setup = Setup::new(3, 4);
        if !gossips {
            setup.gossip = None;
        }
        let mut cluster = TestCluster::new(setup);
        cluster.pause(NodeId(2));
        cluster.request_settings(NodeId(1), &[(Setting::ClockPairs, 7)]);
        cluster.run_for(Duration::from_secs(3));
        assert!(!cluster.has_converged());
        cluster.resume(NodeId(2));
        cluster.run_until_converged();
        let change = MembershipChange {
            add: cluster.new_nodes(&[1_000]),
            ..MembershipChange::default()
        };
        cluster.request_change(NodeId(1), change);
        cluster.run_for(Duration::from_secs(1));
        cluster.run_until_converged();
        assert_eq!(cluster.nodes().count(), 5);
        for node in cluster.nodes() {
            assert_eq!(node.settings().get(Setting::ClockPairs), 7);
        }
    }
}

#[test]
fn refusal_names_violated_bound() {
    let mut cluster = TestCluster::new(Setup::new(1, 3));
    cluster.request_settings(NodeId(2), &[(Setting::HintLifetime, 900_000_000)]);
    cluster.run_requests(10);
    let reasons = cluster
        .events
        .iter()
        .filter_map(|(node, event)| match event {
            Event::ChangeRefused { reason } => Some((*node, reason.clone())),
            _ => None,
        });
    let refusals: Vec<_> = reasons.collect();
    let [(NodeId(2), ChangeError::Setting(error))] = &refusals[..] else {
        panic!("{refusals:?}");
    };
    for part in ["hint-lifetime", "900000000", "86399999", "tombstone-grace"] {
        assert!(error.to_string().contains(part), "{error}");
    }
    assert!(cluster.nodes().all(|node| node.epoch().number == 0));
}
