//! The kind of trial whose clients call the key-value API of a server that holds all nodes.

use std::time::Duration;

use ringlab_core::internal::api::Quorum;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::model::settings::Setting::{N, R, W};

use super::{SALT, SMALL_MEMTABLE_BYTES, Trial, TrialAction};
use crate::fault::ScriptedFault;
use crate::script::{Action, Choice, Recipients};
use crate::settings_bounds::SettingsBounds;
use crate::workload::Keys;
use crate::workload::api::{ApiKey, Call, LONG_TTL_SECONDS, Quorums, Replaces};
use ringlab_sim::internal::world::random::SimRng;

/// The number of times at which clients call, each with up to three calls of one key.
const BURSTS: u32 = 65;
/// The time within which a burst's calls begin, which is short enough for them to overlap.
const BURST_TIME: Duration = Duration::from_millis(4);
const INTERRUPTIONS_MAX: u32 = 6;
const STALL_MAX: Duration = Duration::from_secs(3);
/// How long before a burst of conditional writes their client reads the key.
const READ_AHEAD: Duration = Duration::from_millis(20);
/// The longest pauses before a confirmation, and before the get that checks it.
const CONFIRMATION_PAUSES: [Duration; 2] = [Duration::from_millis(10), Duration::from_secs(4)];
/// The quorums that an operator changes to. They all allow conditional writes.
const QUORUM_CHOICES: [Choice; 4] = [
    Choice(&[(N, 3), (R, 2), (W, 2)]),
    Choice(&[(N, 3), (R, 1), (W, 3)]),
    Choice(&[(N, 3), (R, 2), (W, 3)]),
    Choice(&[(N, 3), (R, 3), (W, 1)]),
];

impl Trial {
    /// Generates a trial in which clients increment, touch, watch, put and delete keys through the
    /// server's API, while a node is wiped, is restored or loses a log among the usual faults.
    #[must_use]
    pub fn api_from_seed(seed: u64) -> Self {
        let mut trial = Self::with_common_steps(seed).with_conditional_writes();
        let mut rng = SimRng::new(seed ^ SALT.rotate_left(48));
        trial.steps.retain(|&(_, action)| suits_api_trial(action));
        trial.has_batches = rng.up_to(1) == 0;
        let settings = &mut trial.setup.settings;
        // With W = 1, no fault may destroy data.
        if settings.w == 1 {
            (settings.replication.n, settings.r, settings.w) = (3, 2, 2);
        }
        if rng.up_to(3) == 0 {
            settings.memtable_bytes = SMALL_MEMTABLE_BYTES;
        }
        // A small cluster, and little for the users to do at the end, keep the run cheap.
        trial.setup.nodes = settings.replication.n.max(3 + rng.up_to(1));
        trial.setup.users = 1;
        (trial.setup.mix.keys, trial.setup.mix.sets) = (Keys::Uniform(1), 0);
        for _ in 0..rng.up_to(INTERRUPTIONS_MAX) {
            let interrupt = TrialAction::InterruptWrite(trial.draw_time(&mut rng) / 5);
            trial.steps.push((trial.draw_time(&mut rng), interrupt));
        }
        if rng.up_to(1) == 0 {
            let at = trial.draw_time(&mut rng);
            let stall = TrialAction::StallDisks(STALL_MAX.min((trial.setup.span - at) / 2));
            trial.steps.push((at, stall));
        }
        for _ in 0..rng.up_to(5).saturating_sub(3) {
            let choice = QUORUM_CHOICES[rng.up_to(QUORUM_CHOICES.len() as u32 - 1) as usize];
            let change = TrialAction::Script(Action::Choose(choice, Recipients::All));
            trial.steps.push((trial.draw_time(&mut rng), change));
        }
        if seed % 3 == 2 {
            trial.add_outages(&mut rng);
        } else {
            trial.add_damage(trial.draw_time(&mut rng), &mut rng);
        }
        // Calls of other keys would soon show the sequencer an epoch that it has lost.
        let bursts = if seed % 6 == 5 { 0 } else { BURSTS };
        trial.add_calls(bursts, &mut rng);
        if seed % 5 == 3 {
            trial.add_confirmations(&mut rng);
        }
        trial.steps.sort_by_key(|(at, _)| *at);
        if seed % 8 == 4 {
            return trial.with_read_outages();
        }
        trial
    }

    pub(crate) fn has_api_calls(&self) -> bool {
        self.steps
            .iter()
            .any(|(_, action)| matches!(action, TrialAction::CallApi(..)))
    }

    /// Returns the step that makes `call` with its own `r` and `w`.
    pub(super) fn call_with(&self, key: ApiKey, call: Call, asked: Quorum) -> TrialAction {
        let is_low = |size: Option<u32>, setting| {
            size.is_some_and(|size| u64::from(size) < self.highest(setting))
        };
        let (may_lower_r, may_lower_w) = match call {
            Call::Get => (true, false),
            Call::Put { replaces, .. } | Call::Delete(replaces) => {
                let is_plain = replaces != Replaces::IfUnchanged;
                (is_plain, is_plain)
            }
            Call::Increment(_) | Call::Touch { .. } | Call::Confirm | Call::Watch => (false, false),
        };
        let quorums = Quorums {
            asked,
            has_low_r: may_lower_r && is_low(asked.r, R),
            has_low_w: may_lower_w && is_low(asked.w, W),
        };
        TrialAction::CallApi(key, call, quorums)
    }

    /// Returns the highest value that `setting` can have during the trial.
    fn highest(&self, setting: Setting) -> u64 {
        let mut bounds = SettingsBounds::new(&self.setup.settings);
        for (_, action) in &self.steps {
            if let TrialAction::Script(Action::Choose(Choice(values), _)) = action {
                bounds.add(values);
            }
        }
        bounds.max(setting)
    }

    /// Follows about half of the calls, soon or after they may have failed, with an update that changes
    /// nothing, and that with a get.
    fn add_confirmations(&mut self, rng: &mut SimRng) {
        for (at, action) in self.steps.clone() {
            let TrialAction::CallApi(key, ..) = action else {
                continue;
            };
            if key != ApiKey::IN_OUTAGES && rng.up_to(1) == 0 {
                continue;
            }
            let mut at = at;
            for call in [Call::Confirm, Call::Get] {
                let pause = CONFIRMATION_PAUSES[rng.up_to(1) as usize];
                at += Duration::from_micros(rng.micros_up_to(pause).into());
                let call = TrialAction::CallApi(key, call, Quorums::default());
                self.steps.push((at.min(self.setup.span), call));
            }
        }
    }

    fn add_calls(&mut self, bursts: u32, rng: &mut SimRng) {
        // A watch repairs what it reads, so some keys go without one.
        for key in ApiKey::ALL {
            if rng.up_to(1) == 0 {
                self.steps.push((
                    self.draw_time(rng) / 2,
                    TrialAction::CallApi(key, Call::Watch, Quorums::default()),
                ));
            }
        }
        let [keys @ .., _in_outages] = ApiKey::ALL;
        for _ in 0..bursts {
            let key = keys[rng.up_to(keys.len() as u32 - 1) as usize];
            let start = self.draw_time(rng);
            if key == ApiKey::Document {
                let get = TrialAction::CallApi(key, Call::Get, Quorums::default());
                self.steps.push((start.saturating_sub(READ_AHEAD), get));
            }
            for _ in 0..=rng.up_to(2) {
                let at = start + Duration::from_micros(rng.micros_up_to(BURST_TIME).into());
                let call = self.call_with(key, draw_call(key, rng), draw_quorum(rng));
                self.steps.push((at.min(self.setup.span), call));
            }
        }
    }
}

fn suits_api_trial(action: TrialAction) -> bool {
    match action {
        TrialAction::Script(Action::Operate(..))
        | TrialAction::Replace(..)
        | TrialAction::RaceWrites => false,
        // One process has one clock, and delivers no message twice.
        TrialAction::Script(Action::Fault(fault, _)) => !matches!(
            fault,
            ScriptedFault::Skew(..)
                | ScriptedFault::Drift(..)
                | ScriptedFault::Strobe(..)
                | ScriptedFault::Doubling(_)
        ),
        // Last-writer-wins may discard an acknowledged write.
        TrialAction::Script(Action::Choose(Choice(values), _)) => {
            values.iter().all(|&(setting, _)| setting != Setting::Merge)
        }
        _ => true,
    }
}

/// Gives one call in five its own `r`, and one in five its own `w`.
fn draw_quorum(rng: &mut SimRng) -> Quorum {
    let mut size = || [1, 1, 2, 3].get(rng.up_to(19) as usize).copied();
    Quorum::new(size(), size()).expect("the sizes are in range")
}

fn draw_call(key: ApiKey, rng: &mut SimRng) -> Call {
    let ttl = [1, 1, 2, LONG_TTL_SECONDS][rng.up_to(3) as usize];
    let replaces = match key {
        ApiKey::Document => Replaces::IfUnchanged,
        _ => [Replaces::Current, Replaces::LastRead][rng.up_to(1) as usize],
    };
    match (key, rng.up_to(9)) {
        (ApiKey::Counter(_), 0 | 1) | (ApiKey::Session(_), 0..=2) => Call::Get,
        (ApiKey::Counter(_), 2 | 3) => Call::Touch {
            ttl: 2 * key.counter_ttl(),
        },
        // Equal amounts would hide siblings, because equal values merge.
        (ApiKey::Counter(1), _) => Call::Increment(i64::from(rng.up_to(99)) - 20),
        (ApiKey::Counter(_), _) => Call::Increment(1),
        (_, 0..=4) => Call::Put { ttl, replaces },
        (_, 5) => Call::Delete(replaces),
        _ => Call::Touch { ttl },
    }
}
