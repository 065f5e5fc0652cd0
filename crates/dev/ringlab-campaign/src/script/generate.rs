//! Generates a script from a seed, favouring small clusters with varied configurations.

use std::time::Duration;

use ringlab_core::ring::{Replication, Spread};
use ringlab_core::store::model::settings::{
    AntiEntropy, GossipSettings, HintSettings, ReadRepair, Settings, Strictness,
};

use super::{Action, Choices, MembershipAction, Recipients, Script, Setup, Step};
use crate::fault::{NodeIndex, Swarm};
use crate::workload::Mix;
use ringlab_sim::internal::world::random::SimRng;
use ringlab_sim::internal::world::settings::SMALL_SETTINGS;

/// Salt for the separate RNG that enables the managed client, so that this draw affects no others.
const MANAGED_CLIENT_SALT: u64 = 0x7061_7472_6f6e;
/// Minimum number of operations per run.
const OPERATIONS_MIN: u32 = 200;
/// The (N, R, W) configs to pick from, weighted towards overlapping quorums.
const QUORUMS: [(u32, u32, u32); 10] = [
    (3, 2, 2),
    (3, 2, 2),
    (3, 2, 2),
    (3, 1, 3),
    (3, 3, 1),
    (3, 1, 2),
    (3, 1, 1),
    (5, 3, 3),
    (2, 1, 2),
    (1, 1, 1),
];

impl Script {
    /// Generates the script for `seed`.
    #[must_use]
    pub fn from_seed(seed: u64) -> Self {
        let mut rng = SimRng::new(seed);
        let mut setup = Setup::draw(&mut rng);
        setup.has_patron = SimRng::new(seed ^ MANAGED_CLIENT_SALT).up_to(2) == 0;
        let mut steps = Vec::new();
        let operations = OPERATIONS_MIN + rng.up_to(OPERATIONS_MIN / 4);
        for _ in 0..operations {
            let user = rng.up_to(setup.users as u32 - 1) as usize;
            let operation = setup.mix.operation(&mut rng);
            steps.push(setup.step(Action::Operate(user, operation), &mut rng));
        }
        for _ in 0..rng.up_to(20) {
            if let Some((fault, duration)) = setup.swarm.fault(&mut rng) {
                steps.push(setup.step(Action::Fault(fault, duration), &mut rng));
            }
        }
        // Half of the runs have no membership changes.
        let moves = rng.up_to(7).saturating_sub(3);
        for _ in 0..moves {
            let change = MembershipAction::draw(&mut rng);
            steps.push(setup.step(Action::Move(change), &mut rng));
        }
        for _ in 0..rng.up_to(11) {
            let half = match rng.up_to(3) {
                0 => Recipients::First,
                _ => Recipients::All,
            };
            if let Some(choice) = setup.choices.choose(&mut rng) {
                steps.push(setup.step(Action::Choose(choice, half), &mut rng));
            }
        }
        // The sort is stable, so simultaneous steps run in the order they were generated.
        steps.sort_by_key(|step| step.at);
        Self { seed, setup, steps }
    }
}

impl Setup {
    fn draw(rng: &mut SimRng) -> Self {
        let quorum = rng.up_to(QUORUMS.len() as u32 - 1) as usize;
        let (n, r, w) = QUORUMS[quorum];
        let one_in = |count: u32, rng: &mut SimRng| rng.up_to(count - 1) == 0;
        let swarm = if one_in(8, rng) {
            Swarm::empty()
        } else {
            Swarm::draw(rng)
        };
        // The grace period must exceed the longest possible message delay.
        let tombstone_grace = if one_in(3, rng) {
            swarm.max_duration() * 3 + Duration::from_secs(2)
        } else {
            Settings::DEFAULT.tombstone_grace
        };
        let mut settings = Settings {
            replication: Replication {
                n,
                spread: Spread::Any,
            },
            r,
            w,
            strictness: if one_in(3, rng) {
                Strictness::Sloppy
            } else {
                Strictness::Strict
            },
            read_repair: if one_in(3, rng) {
                ReadRepair::Blocking
            } else {
                ReadRepair::Background
            },
            gossips: true,
            gossip: draw_gossip(rng),
            ..SMALL_SETTINGS
        };
        if let Some(anti_entropy) = draw_anti_entropy(rng) {
            (settings.compares, settings.anti_entropy) = (true, anti_entropy);
        }
        // A short grace period forces a short hint lifetime, and an expired hint may be the last
        // copy of a write. So shorten it only in runs without hints.
        let allow_hints = settings.strictness == Strictness::Sloppy || one_in(2, rng);
        if !allow_hints {
            settings.tombstone_grace = tombstone_grace;
            settings.hints = HintSettings::DEFAULT.within(tombstone_grace);
        }
        Self {
            nodes: 3 + rng.up_to(4),
            virtual_nodes: 1 << rng.up_to(4),
            rows: rng.up_to(6),
            settings,
            choices: Choices::draw(allow_hints, rng),
            users: 1 + rng.up_to(5) as usize,
            tries: rng.up_to(2),
            has_patron: false,
            mix: Mix::draw(rng),
            swarm,
            span: Duration::from_millis(3_000 + u64::from(rng.up_to(12_000))),
        }
    }

    /// Schedules `action` at a random time in the run.
    fn step(&self, action: Action, rng: &mut SimRng) -> Step {
        let at = Duration::from_micros(rng.micros_up_to(self.span).into());
        Step { at, act: action }
    }
}

impl MembershipAction {
    fn draw(rng: &mut SimRng) -> Self {
        let index = NodeIndex(rng.up_to(63));
        let weight = [500, 1_000, 1_000, 2_000][rng.up_to(3) as usize];
        match rng.up_to(11) {
            0..=2 => Self::Join {
                nodes: 1 + rng.up_to(1),
                weight,
            },
            3 | 4 => Self::Leave(index),
            5 => Self::Replace(index),
            6 => Self::Reweigh(index, weight),
            7 => Self::AddAgain(index),
            8 => Self::Rejoin,
            9 => Self::Withdraw,
            10 => Self::LeadOn(index),
            _ => Self::Two(index),
        }
    }
}

fn draw_gossip(rng: &mut SimRng) -> GossipSettings {
    let interval = [200, 500, 1_000][rng.up_to(2) as usize];
    GossipSettings {
        interval: Duration::from_millis(interval),
        probe_timeout: Duration::from_millis(interval / 2),
        indirect_probes: rng.up_to(3),
        suspicion_multiplier: 2 + rng.up_to(3),
    }
}

/// Picks a short interval and few buckets, so that a short run has many exchanges. Returns `None`,
/// for no anti-entropy, in a third of the runs.
fn draw_anti_entropy(rng: &mut SimRng) -> Option<AntiEntropy> {
    let interval = Duration::from_millis(100 + u64::from(rng.up_to(1_900)));
    let buckets = 1 << rng.up_to(6);
    let settings =
        AntiEntropy::new(interval, buckets).expect("the interval and bucket count are in range");
    (rng.up_to(2) > 0).then_some(settings)
}
