//! Toggles each setting a hundred times under load, on half of the nodes first. No request may fail
//! and no acknowledged write may be lost.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::Outcome;
use ringlab_core::store::model::settings::{AntiEntropy, Setting};

use crate::harness::{Bug, Check, Node, Setup, TestCluster, for_each_seed};

/// How many times a setting changes.
const CHANGES: u64 = 100;
const NODES: u32 = 5;
/// The interval between requests.
const REQUEST_INTERVAL: Duration = Duration::from_millis(20);
/// The interval for layout settings, whose changes take longer and trigger more scans.
const SLOW_REQUEST_INTERVAL: Duration = Duration::from_millis(100);
/// How long the two halves disagree, enough for requests to start on both sides.
const SPLIT_TIME: Duration = Duration::from_millis(80);
/// The pause between changes, which covers the slowest message and the leader's final one.
const SETTLE_TIME: Duration = Duration::from_millis(300);
/// The time allowed for one change, including a layout change.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(60);
/// Steps between scans of all keys, raised because this test is long.
const SCAN_INTERVAL: u64 = 1_024;

/// How to toggle one setting.
struct Toggle {
    setting: Setting,
    /// The cluster starts with the second value.
    values: [u64; 2],
    /// Other settings that are needed for this one to have an effect.
    prerequisites: &'static [(Setting, u64)],
}

impl Toggle {
    /// Chooses two very different values that both work under load.
    fn new(setting: Setting) -> Self {
        const NONE: &[(Setting, u64)] = &[];
        const GOSSIP: &[(Setting, u64)] = &[(Setting::Gossip, 1), (Setting::ProbeTimeout, 50)];
        const ANTI_ENTROPY: &[(Setting, u64)] = &[
            (Setting::AntiEntropy, 1),
            (Setting::AntiEntropyInterval, 150),
        ];
        const SLOPPY: &[(Setting, u64)] = &[(Setting::Strictness, 1)];
        // Keeps R + W > N with four replicas.
        const STRONG: &[(Setting, u64)] = &[(Setting::W, 3)];
        const SHORT_HINTS: &[(Setting, u64)] = &[(Setting::HintLifetime, 1_000)];
        let (values, prerequisites) = match setting {
            Setting::N => ([4, 3], STRONG),
            Setting::R | Setting::W => ([3, 2], NONE),
            Setting::Spread | Setting::ReadRepair | Setting::Merge => ([1, 0], NONE),
            // Start sloppy, because the checks take their expectations from the initial settings.
            Setting::Strictness => ([0, 1], NONE),
            Setting::HedgePercentile => ([50, 0], NONE),
            Setting::RequestDeadline => ([3_600_000, 1_000], NONE),
            Setting::FallbackPatience => ([10, 1_000], SLOPPY),
            Setting::Gossip => ([1, 0], &GOSSIP[1..]),
            Setting::GossipInterval => ([200, 1_000], GOSSIP),
            Setting::ProbeTimeout => ([50, 500], &GOSSIP[..1]),
            Setting::IndirectProbes => ([0, 3], GOSSIP),
            Setting::SuspicionMultiplier => ([32, 4], GOSSIP),
            Setting::AntiEntropy => ([1, 0], &ANTI_ENTROPY[1..]),
            Setting::AntiEntropyInterval => ([100, 600_000], &ANTI_ENTROPY[..1]),
            Setting::BucketCount => ([1, 1_024], ANTI_ENTROPY),
            Setting::ClockPairs => ([2, 50], NONE),
            Setting::SiblingsMax => ([65_536, 100], NONE),
            Setting::ValueBytesMax => ([64, 1 << 20], NONE),
            Setting::SiblingBytesMax => ([1 << 30, 8 << 20], NONE),
            Setting::HintsMax => ([2, 65_536], SLOPPY),
            Setting::HintBytesMax => ([16, 1 << 28], SLOPPY),
            Setting::HintsPerRound => ([1, 128], SLOPPY),
            Setting::HintInterval => ([10, 1_000], SLOPPY),
            Setting::HintLifetime => ([60_000, 10_800_000], SLOPPY),
            Setting::TombstoneGrace => ([2_000, 864_000_000], SHORT_HINTS),
            Setting::FilterOneIn => ([1_000_000, 2], NONE),
            Setting::MemtableBytes | Setting::LogSegmentBytes => ([1 << 10, 1 << 24], NONE),
        };
        Self {
            setting,
            values,
            prerequisites,
        }
    }

    fn setup(&self, seed: u64, bug: Bug) -> Setup {
        let mut overrides = self.prerequisites.to_vec();
        overrides.push((self.setting, self.values[1]));
        Setup {
            bug,
            // Gossip would spread the new value early, so it is off unless it is under test.
            gossip: None,
            overrides,
            ..Setup::new(seed, NODES as usize)
        }
    }

    /// Toggles the setting `CHANGES` times under load.
    fn run(&self, seed: u64, bug: Bug) -> TestCluster {
        let mut cluster = TestCluster::new(self.setup(seed, bug));
        cluster.checks.scan_interval = SCAN_INTERVAL;
        if self.setting.is_layout_setting() {
            // Nodes use a new actor id in each layout, so contexts grow until they are truncated.
            cluster.checks.allow_settings(&[(Setting::ClockPairs, 2)]);
        }
        for change in 0..CHANGES {
            let value = [(self.setting, self.values[change as usize % 2])];
            if !self.setting.is_layout_setting() {
                // Start with the upper half, so that the claimant learns of it last.
                let first: Vec<NodeId> = (NODES / 2..NODES).map(NodeId).collect();
                cluster.push_settings(&first, &value);
                self.under_load(&mut cluster, SPLIT_TIME);
            }
            let contact = NodeId(cluster.random_below(NODES.into()) as u32);
            cluster.request_settings(contact, &value);
            let until = cluster.now() + CHANGE_TIMEOUT;
            while !has_adopted(&cluster, self.setting, value[0].1) {
                self.under_load(&mut cluster, REQUEST_INTERVAL);
                assert!(
                    cluster.now() < until,
                    "{:?} in change {change}",
                    self.setting
                );
            }
            self.under_load(&mut cluster, SETTLE_TIME);
        }
        let nodes: Vec<NodeId> = (0..NODES).map(NodeId).collect();
        cluster.push_settings(&nodes, &AntiEntropy::setting_values(None));
        cluster.run_until_idle();
        cluster.check_final_state();
        cluster
    }

    /// Issues requests at a steady rate for `duration`.
    fn under_load(&self, cluster: &mut TestCluster, duration: Duration) {
        let interval = match self.setting.is_layout_setting() {
            true => SLOW_REQUEST_INTERVAL,
            false => REQUEST_INTERVAL,
        };
        let until = cluster.now() + duration;
        while cluster.now() < until {
            cluster.submit_random();
            cluster.run_for(interval);
        }
    }
}

/// Returns whether every node has adopted the value and finished any layout change.
fn has_adopted(cluster: &TestCluster, setting: Setting, value: u64) -> bool {
    let has = |node: &Node| node.settings().get(setting) == value;
    let is_settled = |node: &Node| {
        node.layout()
            .is_some_and(|layout| layout.change().is_none())
    };
    cluster.nodes().all(|node| has(node) && is_settled(node))
}

/// Returns the outcomes of failed requests.
fn errors(cluster: &TestCluster) -> Vec<&Outcome> {
    let succeeded = |outcome: &&Outcome| matches!(outcome, Outcome::Stored(_) | Outcome::Values(_));
    let answers = cluster.outcomes.values();
    answers.filter(|outcome| !succeeded(outcome)).collect()
}

#[test]
#[ignore = "nightly: long campaign"]
fn toggling_any_setting_causes_no_errors() {
    for setting in Setting::ALL {
        let toggle = Toggle::new(setting);
        assert_ne!(toggle.values[0], toggle.values[1], "{}", setting.name());
        for_each_seed(1, |seed| {
            println!("{}", setting.name());
            let cluster = toggle.run(seed, Bug::None);
            assert_eq!(
                errors(&cluster),
                Vec::<&Outcome>::new(),
                "{}",
                setting.name()
            );
            let completed = cluster.outcomes.len() as u64;
            assert!(
                completed > 5 * CHANGES,
                "{}: {completed} answers",
                setting.name()
            );
            cluster
        });
    }
}

#[test]
#[ignore = "slow"]
fn catches_dropped_requests_from_older_epoch() {
    let toggle = Toggle::new(Setting::ClockPairs);
    let cluster = toggle.run(0, Bug::OlderEpochsDropped);
    assert!(!errors(&cluster).is_empty(), "the bug went unnoticed");
    let failed = |(check, _): &(Check, String)| *check == Check::NothingFails;
    assert!(cluster.checks.violations.iter().any(failed));
}
