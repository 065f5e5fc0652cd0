//! Tests that the checkers still catch a bug in the runs for which they make an exception.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::rc::Rc;

use ringlab_core::internal::protocol::{AntiEntropyMessage, MembershipMessage, Message};
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::storage::disk::Disk;

use super::regression_tests::{run_with_tables, timings};
use super::*;
use crate::history_checker::check_history;
use crate::injected_bug::InjectedBug;
use crate::script::MembershipAction;
use ringlab_sim::internal::world::cluster::{Interceptor, Tampered};
use ringlab_sim::internal::world::settings::SMALL_SETTINGS;

/// The node that is restored in [`restores_then_changes`].
const RESTORED: NodeId = NodeId(4);
/// The version that the second change there leads to.
const SECOND_VERSION: u64 = 3;

fn damaged_trials() -> impl Iterator<Item = Trial> {
    let trials = (0..400).map(Trial::from_seed);
    trials.filter(|trial| trial.has_widespread_damage)
}

fn mentions(verdict: &Verdict, evidence: &str) -> bool {
    let mut violations = verdict.violations.iter();
    violations.any(|violation| violation.what.contains(evidence))
}

fn run_with(trial: &Trial, bug: impl Interceptor + 'static) -> Verdict {
    let mut run = Run::new(trial, None);
    run.cluster.set_interceptor(Rc::new(bug));
    run.execute(&Keep::All)
}

/// Restores one node twice, and then makes three changes, a second apart.
fn restores_then_changes() -> Trial {
    let mut trial = Trial::from_seed(0);
    trial.zones = 0;
    let setup = &mut trial.setup;
    (setup.nodes, setup.virtual_nodes, setup.has_patron) = (5, 8, false);
    setup.span = Duration::from_secs(4);
    setup.settings = Settings {
        gossips: false,
        ..SMALL_SETTINGS
    };
    let restore = TrialAction::Restore {
        node: NodeIndex(0),
        downtime: Duration::ZERO,
        is_flagged: true,
    };
    let reweigh = |weight| {
        let change = MembershipAction::Reweigh(NodeIndex(1), weight);
        TrialAction::Script(Action::Move(change))
    };
    let steps = [
        (100, TrialAction::BackUp(NodeIndex(RESTORED.0))),
        (200, restore),
        (500, restore),
        (1_000, reweigh(2_000)),
        (2_000, reweigh(3_000)),
        (3_000, reweigh(4_000)),
    ];
    trial.steps = Vec::from(steps.map(|(at, action)| (Duration::from_millis(at), action)));
    assert_eq!(trial.run(&Keep::All).violations, []);
    trial
}

/// The leader abandons the second change while [`RESTORED`] has only heard it announced.
#[derive(Debug)]
struct NodeLeftBehind;

impl Interceptor for NodeLeftBehind {
    fn on_message(&self, _: &Cluster, from: NodeId, to: NodeId, message: Message) -> Tampered {
        let mut tampered = Tampered::default();
        match message {
            Message::Membership(MembershipMessage::Advance(stage))
                if (to, stage.version) == (RESTORED, SECOND_VERSION) =>
            {
                let taken = Message::Membership(MembershipMessage::AdvanceAck(stage));
                tampered.forged.push((to, from, taken));
            }
            Message::Membership(MembershipMessage::Layout { version, .. })
                if (to, version) == (RESTORED, SECOND_VERSION) => {}
            message => tampered.delivered = Some(message),
        }
        tampered
    }

    fn on_event(&self, event: &mut Event) {
        if let Event::ChangeEnded { version, .. } = event
            && *version == SECOND_VERSION
        {
            *version = 0;
        }
    }
}

/// The second change has the version of the first.
#[derive(Debug)]
struct VersionReused;

impl Interceptor for VersionReused {
    fn on_message(&self, _: &Cluster, _: NodeId, _: NodeId, message: Message) -> Tampered {
        Tampered {
            delivered: Some(message),
            ..Tampered::default()
        }
    }

    fn on_event(&self, event: &mut Event) {
        if let Event::ChangeBegan { version, .. } = event
            && *version == SECOND_VERSION
        {
            *version -= 1;
        }
    }
}

/// An empty node ignores the layouts which show that a change has ended.
#[derive(Debug)]
struct OutcomeIgnored;

impl Interceptor for OutcomeIgnored {
    fn on_message(&self, _: &Cluster, _: NodeId, _: NodeId, message: Message) -> Tampered {
        Tampered {
            delivered: Some(message),
            ..Tampered::default()
        }
    }

    fn ignores_first_layouts(&self) -> bool {
        true
    }
}

/// In both runs, a restored leader repeats the change that removed the id of a new, empty node. Only in
/// the second has another peer reached that node first.
#[test]
fn catches_an_empty_node_that_repeats_a_change_whose_outcome_it_received() {
    let keep: Keep = "13,72-73,202,219,224,228".parse().unwrap();
    assert_eq!(Trial::from_seed(991_015_666).run(&keep).violations, []);

    let trial = Trial::from_seed(898_421_965);
    let mut run = Run::new(&trial, None);
    run.cluster.set_interceptor(Rc::new(OutcomeIgnored));
    let verdict = run.execute(&"25-26,71,136".parse().unwrap());
    assert!(mentions(&verdict, "regressed"), "{:?}", verdict.violations);
}

/// A node is backed up, stores a write, and crashes before it sends its peers another checkpoint. When
/// the backup is restored, no peer can tell that the write is missing.
#[test]
fn catches_the_loss_if_a_node_is_not_told_of_a_restore_that_no_peer_can_notice() {
    let keep: Keep = "16,26,29,31,39,61".parse().unwrap();
    let mut trial = Trial::from_seed(1_228_052_369);
    assert_eq!(trial.run(&keep).violations, []);
    trial.has_unsafe_restores = true;
    assert!(mentions(&trial.run(&keep), "no loss was reported"));
}

#[test]
fn catches_a_restored_node_that_lags_after_it_has_caught_up() {
    let verdict = run_with(&restores_then_changes(), NodeLeftBehind);
    let evidence = format!("started during the change to {SECOND_VERSION}");
    assert!(mentions(&verdict, &evidence), "{:?}", verdict.violations);
}

#[test]
fn catches_a_reused_version_that_restores_have_not_erased() {
    let verdict = run_with(&restores_then_changes(), VersionReused);
    assert!(mentions(&verdict, "two changes target layout"));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_a_loss_that_is_not_reported() {
    assert!(damaged_trials().any(|trial| {
        let mut run = Run::new(&trial, None);
        run.run_safety_phase(&Keep::All);
        run.run_liveness_phase();
        run.accepted_losses = AcceptedLosses::default();
        mentions(&run.verdict(), "no loss was reported")
    }));
}

#[test]
fn catches_the_loss_of_a_write_that_follows_the_reported_loss() {
    assert!(damaged_trials().any(|trial| {
        let verdict = trial.run_with_bug(InjectedBug::CopyNotStored);
        mentions(&verdict, "the reported loss is of earlier writes")
    }));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_an_irregular_read_outside_the_accepted_loss() {
    assert!(damaged_trials().any(|trial| {
        let mut run = Run::new(&trial, None);
        let bug = Rc::new(InjectedBug::CopyNotStored);
        run.cluster.set_interceptor(bug);
        run.run_safety_phase(&Keep::All);
        run.run_liveness_phase();
        let has_loss = !run.accepted_losses.is_empty();
        let mut history = run.verdict().chronicle;
        let flaws = check_history(&history).len();
        history.promises.regular = false;
        has_loss && flaws > check_history(&history).len()
    }));
}

#[test]
fn catches_nodes_that_discard_the_tables_they_could_not_read() {
    let trials = (0..100).map(Trial::from_seed);
    assert!(trials.filter(|trial| trial.keeps_every_byte).any(|trial| {
        let mut run = Run::new(&trial, None);
        run.run_safety_phase(&Keep::All);
        for id in run.cluster.nodes().map(Node::id).collect::<Vec<_>>() {
            run.cluster.inject(Fault::Crash(id));
            let mut disk = run.cluster.disk(id).unwrap().clone();
            for name in disk.list().unwrap_or_default() {
                if name.ends_with(".table") {
                    disk.delete(&name).unwrap();
                }
            }
        }
        run.run_liveness_phase();
        mentions(&run.verdict(), "although no byte was lost")
    }));
}

/// A node never asks its peers for the range of a block that it cannot read.
#[derive(Debug)]
struct SectorNeverReplaced;

impl Interceptor for SectorNeverReplaced {
    fn on_message(&self, _: &Cluster, _: NodeId, _: NodeId, message: Message) -> Tampered {
        let is_probe = matches!(
            message,
            Message::AntiEntropy(AntiEntropyMessage::Fetch { .. })
        );
        Tampered {
            delivered: (!is_probe).then_some(message),
            ..Tampered::default()
        }
    }
}

/// In this run a sector stays bad, and R equals N. The operator must not step in once R is lower.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_a_node_that_keeps_a_bad_sector_which_it_could_replace() {
    const SEED: u64 = 1_229_108_754;
    let keep = "67-68,81-84,87-88,109-110,112,114-116,123-124,141,143-146,150";
    let keep: Keep = keep.parse().unwrap();
    // Few flipped bits end up in a table and make it unreadable.
    assert!(timings(SEED).any(|trial| {
        let mut run = Run::new(&trial, None);
        run_with_tables(&mut run, &keep);
        run.run_liveness_phase();
        assert_eq!(run.verdict().violations, []);
        run.findings.exceptions().contains(&Exception::RefilledNode)
    }));
    assert!(timings(SEED).any(|mut trial| {
        let settings = &mut trial.setup.settings;
        (settings.replication.n, settings.r) = (3, 2);
        let mut run = Run::new(&trial, None);
        run.cluster.set_interceptor(Rc::new(SectorNeverReplaced));
        run_with_tables(&mut run, &Keep::All);
        run.run_liveness_phase();
        mentions(&run.verdict(), "Unreadable")
    }));
}

/// A restored node that has set several files aside writes, and deletes, a large file for each message.
#[derive(Debug)]
struct WastedWrites;

impl Interceptor for WastedWrites {
    fn on_message(&self, cluster: &Cluster, _: NodeId, to: NodeId, message: Message) -> Tampered {
        let is_moving = cluster.node(to).is_some_and(|node| {
            !node.corrupt_ranges().is_empty()
                && node.set_aside_files().is_ok_and(|files| files.len() > 1)
        });
        if let Some(mut disk) = cluster.disk(to).filter(|_| is_moving).cloned() {
            for _ in 0..1_000 {
                disk.create("waste").unwrap();
                // The disk may be full.
                let _ = disk.append("waste", &[0; 16 << 10]);
                disk.delete("waste").unwrap();
            }
        }
        Tampered {
            delivered: Some(message),
            ..Tampered::default()
        }
    }
}

#[test]
#[ignore = "nightly: long campaign"]
fn setting_values_aside_in_slices_does_not_hide_wasted_writes() {
    let trial = Trial::from_seed(1_229_209_731);
    let keep = "33,137,204,258".parse().unwrap();
    let (_, used) = trial.run_with_exceptions(&keep);
    assert!(used.contains(&Exception::SetAsideInSlices), "{used:?}");
    let mut run = Run::new(&trial, None);
    run.cluster.set_interceptor(Rc::new(WastedWrites));
    assert!(mentions(&run.execute(&keep), "bytes to store"));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn more_files_do_not_raise_the_limit_on_a_refill_without_end() {
    let trial = Trial::from_seed(1_229_209_731);
    let mut run = Run::new(&trial, None);
    let node = NodeId(0);
    run.track_refill(&Observed::Event(
        node,
        Event::State(ringlab_core::internal::protocol::NodeState::Joining),
    ));
    let mut disk = run.cluster.disk(node).unwrap().clone();
    for number in 0..13 {
        disk.create(&format!("{number}.aside")).unwrap();
        for _ in 0..super::rows::TIGHT_DATA_BYTES >> 14 {
            disk.create("waste").unwrap();
            disk.append("waste", &[0; 1 << 14]).unwrap();
            disk.delete("waste").unwrap();
        }
    }
    run.end_refill(node);
    assert!(mentions(&run.verdict(), "bytes to store"));
}
