//! Calls of one key between outages of its replicas, so that each call misses what the last one stored.
//! Faults at random times rarely keep a write hidden for that long.

use std::time::Duration;

use ringlab_core::internal::api::Quorum;

use super::{Trial, TrialAction};
use crate::workload::api::{ApiKey, Call, LONG_TTL_SECONDS, Replaces, Restart};
use ringlab_sim::internal::world::random::SimRng;

const PHASES: u32 = 5;
const PHASE: Duration = Duration::from_secs(4);
/// When a phase's calls begin. A node that starts waits up to two seconds for a peer that is down.
const FIRST_CALL: Duration = Duration::from_millis(2_100);
const CALL_INTERVAL: Duration = Duration::from_millis(50);
const CLOCK_ERROR: Duration = Duration::from_secs(86_400);
/// Keeps a replica down until the next phase has crashed its own, so that they cannot repair each other.
const OVERLAP: Duration = Duration::from_micros(1);

impl Trial {
    /// Adds five phases: with all replicas, with only one, without that one, without the coordinator of
    /// the third phase, and with all again.
    pub(super) fn add_outages(&mut self, rng: &mut SimRng) {
        self.setup.span = self.setup.span.max(PHASE * PHASES);
        if rng.up_to(3) > 0 {
            // Other faults would make most of these calls fail before they store anything.
            self.steps.clear();
            let settings = &mut self.setup.settings;
            (settings.replication.n, settings.r, settings.w) = (3, 2, 2);
            settings.gossips = false;
        }
        let lone = rng.up_to(2);
        let coordinator = u32::from(lone == 0);
        let outages = [
            (1, (lone + 1) % 3),
            (1, (lone + 2) % 3),
            (2, lone),
            (3, coordinator),
        ];
        for (number, place) in outages {
            let crash = TrialAction::CrashReplica(place, PHASE + OVERLAP);
            self.steps.push((PHASE * number, crash));
        }
        let fast = rng.up_to(2);
        let lost = fast + 1 + rng.up_to(2);
        self.add_restarts(fast, lost, rng);
        // In this case, only a replica that is down gets a fence from the lost epoch.
        let hides_fence = (fast, lost) == (2, 3);
        let interruptions = [TrialAction::InterruptWrite, TrialAction::InterruptRepair];
        let interrupt = interruptions.get(if hides_fence {
            0
        } else {
            rng.up_to(3) as usize
        });
        for (index, (number, call, quorum)) in (0..).zip(draw_calls(hides_fence, rng)) {
            let at = PHASE * number + FIRST_CALL + CALL_INTERVAL * index;
            if let (2, Some(interrupt)) = (number, interrupt) {
                self.steps.push((at, interrupt(PHASE * 4 - at)));
            }
            let call = self.call_with(ApiKey::IN_OUTAGES, call, quorum);
            self.steps.push((at, call));
        }
    }

    /// Restarts the process with a `fast` clock in one phase, with its epoch `lost` in another, and in
    /// some of the rest.
    fn add_restarts(&mut self, fast: u32, lost: u32, rng: &mut SimRng) {
        for number in 0..PHASES {
            let restart = Restart {
                clock_error: CLOCK_ERROR * u32::from(number == fast),
                has_lost_epoch: number == lost,
            };
            if restart != Restart::default() || rng.up_to(2) == 0 {
                let at = PHASE * number + 2 * OVERLAP;
                self.steps.push((at, TrialAction::RestartProcess(restart)));
            }
        }
    }
}

/// Returns each call with the number of its phase.
fn draw_calls(hides_fence: bool, rng: &mut SimRng) -> Vec<(u32, Call, Quorum)> {
    let (usual, replaces) = (Quorum::default(), Replaces::Current);
    let put = |ttl| Call::Put { ttl, replaces };
    let mut calls = vec![(0, put(draw_ttl(rng)), usual), (0, Call::Get, usual)];
    for _ in 0..=rng.up_to(3) / 3 {
        let quorum = Quorum::new(Some(1), (rng.up_to(1) == 0).then_some(1));
        calls.push((1, draw_write(rng), quorum.expect("the sizes are in range")));
    }
    let (third, fourth) = match rng.up_to(3) {
        _ if hides_fence => (put(LONG_TTL_SECONDS), draw_write(rng)),
        0 => (Call::Get, Call::Get),
        1 => (draw_write(rng), Call::Get),
        _ => (Call::Touch { ttl: draw_ttl(rng) }, Call::Get),
    };
    calls.extend([(2, third, usual), (3, fourth, usual), (4, Call::Get, usual)]);
    calls
}

fn draw_ttl(rng: &mut SimRng) -> u64 {
    [1, LONG_TTL_SECONDS, LONG_TTL_SECONDS][rng.up_to(2) as usize]
}

fn draw_write(rng: &mut SimRng) -> Call {
    let replaces = [Replaces::Current, Replaces::LastRead][rng.up_to(1) as usize];
    match rng.up_to(4) {
        0 => Call::Delete(replaces),
        _ => Call::Put {
            ttl: LONG_TTL_SECONDS,
            replaces,
        },
    }
}
