//! Tests that the checks of recovery can fail, and that its remedies end what they should.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::checker::Exception;
use crate::script::Keep;
use crate::trial::{Trial, TrialAction};
use ringlab_sim::internal::world::fault::Fault;

/// Returns a trial of three servers without faults or requests.
fn quiet_trial() -> Trial {
    let mut trial = Trial::from_seed(0);
    trial.setup.nodes = 3;
    trial.steps.clear();
    trial
}

/// Returns a run in which node 3 has just asked to join.
fn run_with_joiner(trial: &Trial) -> Run<'_> {
    let mut run = Run::new(trial, None);
    wait(&mut run, 1);
    run.start_joiner();
    run.next_supervision = Some(run.cluster.now());
    run.supervise();
    run
}

fn wait(run: &mut Run<'_>, seconds: u64) {
    run.run_until(run.cluster.now() + Duration::from_secs(seconds));
}

#[test]
#[ignore = "nightly: long campaign"]
fn catches_a_node_that_trusts_its_wrong_clock() {
    let sets_clock = |(_, action): &(_, _)| matches!(action, TrialAction::SetWallClock(..));
    let trials = (0..1_000).map(Trial::from_seed);
    assert!(
        trials
            .filter(|trial| trial.steps.iter().any(sets_clock))
            .any(|trial| {
                // Nodes share their clocks only in a trial that sets one.
                let mut unaware = trial.clone();
                unaware.steps.retain(|step| !sets_clock(step));
                let mut run = Run::new(&unaware, None);
                run.trial = &trial;
                let found = run.execute(&Keep::All).violations;
                found
                    .iter()
                    .any(|violation| violation.what.ends_with("before its deadline"))
            })
    );
}

#[test]
fn a_joiner_whose_change_is_cancelled_joins_with_a_new_id() {
    let trial = quiet_trial();
    let mut run = run_with_joiner(&trial);
    run.cluster.inject(Fault::Pause(NodeId(2)));
    wait(&mut run, 1);
    let state = run.cluster_state();
    assert_eq!(
        state.join_progress(NodeId(3), Duration::ZERO),
        JoinProgress::Announced
    );
    assert_eq!(state.waiting_for(), [NodeId(2)]);
    assert!(state.remedy().unwrap().contains("`ringlab node remove 2`"));

    run.submit(state.cancellation().unwrap());
    wait(&mut run, 1);
    run.cluster.inject(Fault::Resume(NodeId(2)));
    wait(&mut run, 30);
    let members: Vec<_> = run.cluster_state().members().into_keys().collect();
    assert_eq!(members, [0, 1, 2, 4].map(NodeId));
    assert!(run.joiners.is_empty());
}

#[test]
fn the_last_resort_removes_a_joiner_that_is_gone_before_its_cancelled_change_ends() {
    let trial = quiet_trial();
    let mut run = run_with_joiner(&trial);
    run.cluster.inject(Fault::Pause(NodeId(2)));
    wait(&mut run, 1);
    run.submit(run.cluster_state().cancellation().unwrap());
    run.cluster.inject(Fault::Destroy(NodeId(3)));
    run.joiners.clear();
    run.cluster.inject(Fault::Resume(NodeId(2)));

    assert!(run.settle(run.cluster.now()));
    let used = run.findings.exceptions();
    assert!(used.contains(&Exception::RemovedJoiner), "{used:?}");
    let members: Vec<_> = run.cluster_state().members().into_keys().collect();
    assert_eq!(members, [0, 1, 2].map(NodeId));
}

#[test]
fn the_remedy_for_a_stopped_joiner_is_to_cancel_its_join() {
    let trial = quiet_trial();
    let mut run = run_with_joiner(&trial);
    run.cluster.inject(Fault::Crash(NodeId(3)));
    wait(&mut run, 1);
    let remedy = run.cluster_state().remedy().unwrap();
    assert!(remedy.contains("`ringlab node cancel`"), "{remedy}");
}

#[test]
fn a_joiner_that_no_change_lists_gives_up_only_while_a_member_runs() {
    let trial = quiet_trial();
    let mut run = Run::new(&trial, None);
    run.cluster.start_joining_node(NodeId(3));
    let progress = |run: &Run<'_>, seconds| {
        run.cluster_state()
            .join_progress(NodeId(3), Duration::from_secs(seconds))
    };
    assert_eq!(progress(&run, 10), JoinProgress::Unannounced);
    assert_eq!(progress(&run, 60), JoinProgress::Failed);
    (0..3).for_each(|id| run.cluster.inject(Fault::Crash(NodeId(id))));
    assert_eq!(progress(&run, 60), JoinProgress::Unannounced);
}
