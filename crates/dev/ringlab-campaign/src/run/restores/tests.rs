//! Tests of nodes that are restored from a copy which predates a change of layout or settings.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use ringlab_core::store::model::settings::{Setting, Settings};

use crate::fault::{NodeIndex, ScriptedFault};
use crate::script::{Action, Choice, Keep, MembershipAction, Recipients};
use crate::trial::{Trial, TrialAction};
use crate::workload::{Operation, Size};
use ringlab_sim::internal::world::settings::SMALL_SETTINGS;

const NODES: u32 = 5;
const KEYS: u32 = 12;
const LEADER: u32 = 0;

const RESTORE: TrialAction = TrialAction::Restore {
    node: NodeIndex(0),
    downtime: Duration::ZERO,
    is_flagged: true,
};
const JOIN: TrialAction = change(MembershipAction::Join {
    nodes: 1,
    weight: 2_000,
});
const LEAVE: TrialAction = change(MembershipAction::Leave(NodeIndex(3)));
/// Holds up a change for a second, after all other nodes have acknowledged its announcement.
const STALL: TrialAction = TrialAction::Script(Action::Fault(
    ScriptedFault::Pause(NodeIndex(2)),
    Duration::from_secs(1),
));

const fn change(action: MembershipAction) -> TrialAction {
    TrialAction::Script(Action::Move(action))
}

const fn set(values: &'static [(Setting, u64)]) -> TrialAction {
    TrialAction::Script(Action::Choose(Choice(values), Recipients::All))
}

/// Backs up `victim` after 100 ms, then takes `steps`, timed in microseconds, while a user updates
/// and reads every key. Any single replica may answer a read.
#[track_caller]
fn check(victim: u32, gossips: bool, steps: &[(u64, TrialAction)]) {
    let mut trial = Trial::from_seed(0);
    trial.zones = 0;
    let setup = &mut trial.setup;
    (setup.nodes, setup.virtual_nodes, setup.has_patron) = (NODES, 8, false);
    setup.span = Duration::from_secs(4);
    setup.settings = Settings {
        r: 1,
        w: 3,
        gossips,
        ..SMALL_SETTINGS
    };
    let operations = (0..8 * KEYS).map(|number| {
        let operation = match number / KEYS {
            0 | 1 => Operation::Modify(number % KEYS, Size::Small),
            _ => Operation::Get(number % KEYS),
        };
        let action = TrialAction::Script(Action::Operate(0, operation));
        (u64::from(number) * 40_000, action)
    });
    let back_up = (100_000, TrialAction::BackUp(NodeIndex(victim)));
    let all = operations.chain([back_up]).chain(steps.iter().copied());
    trial.steps = all
        .map(|(at, action)| (Duration::from_micros(at), action))
        .collect();
    trial.steps.sort_by_key(|(at, _)| *at);
    let violations = trial.run(&Keep::All).violations;
    assert_eq!(violations, [], "node {victim}, {steps:?}");
}

#[test]
fn resyncs_ranges_gained_since_the_backup() {
    for victim in [1, 2, 4] {
        check(victim, false, &[(200_000, LEAVE), (1_000_000, RESTORE)]);
    }
}

#[test]
fn change_continues_after_a_source_forgets_it() {
    let steps = [(1_000_000, STALL), (1_000_000, JOIN), (1_500_000, RESTORE)];
    check(4, true, &steps);
}

#[test]
fn catches_up_with_two_changes() {
    let reweigh = change(MembershipAction::Reweigh(NodeIndex(1), 2_000));
    let steps = [
        (200_000, reweigh),
        (1_000_000, STALL),
        (1_000_000, JOIN),
        (1_500_000, RESTORE),
    ];
    check(4, true, &steps);
}

#[test]
fn leader_does_not_resume_a_finished_change() {
    check(
        LEADER,
        true,
        &[(0, STALL), (0, LEAVE), (2_000_000, RESTORE)],
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn change_survives_a_restore_at_any_step() {
    for victim in [LEADER, 4] {
        for delay in (0..8_000).step_by(800) {
            let steps = [(1_000_000, JOIN), (1_000_000 + delay, RESTORE)];
            check(victim, true, &steps);
        }
    }
}

#[test]
fn aborted_change_ends_although_a_follower_skips_it() {
    let restore = TrialAction::Restore {
        node: NodeIndex(0),
        downtime: Duration::from_secs(1),
        is_flagged: true,
    };
    let steps = [
        (1_000_000, STALL),
        (
            1_000_000,
            change(MembershipAction::Reweigh(NodeIndex(1), 2_000)),
        ),
        (1_200_000, change(MembershipAction::Withdraw)),
        (1_500_000, restore),
    ];
    check(4, true, &steps);
}

#[test]
fn peers_notice_a_restore_that_the_node_is_not_told_about() {
    let restore = TrialAction::Restore {
        node: NodeIndex(0),
        downtime: Duration::ZERO,
        is_flagged: false,
    };
    for victim in [LEADER, 1, 2, 4] {
        check(victim, false, &[(200_000, LEAVE), (1_000_000, restore)]);
    }
}

#[test]
fn two_restores_of_one_copy_use_different_epochs() {
    let steps = [
        (200_000, RESTORE),
        (300_000, set(&[(Setting::HintsMax, 5)])),
        (400_000, RESTORE),
        (400_001, set(&[(Setting::HintsMax, 6)])),
    ];
    check(LEADER, true, &steps);
}
