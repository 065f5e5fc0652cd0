//! Runs that once failed. A change to the protocol can steer a seed away from its bug, so each test also
//! checks that its situation arises, and tries other timings of the same steps until it does. If that
//! fails, find another seed or write the case as a story.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::store::AdminCommand;

use super::*;

const TIMINGS_MAX: u64 = 300;
const FLUSH_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the trial of a seed, and then the same steps with other random delays and damage.
pub(super) fn timings(seed: u64) -> impl Iterator<Item = Trial> {
    let trial = Trial::from_seed(seed);
    (seed..seed + TIMINGS_MAX).map(move |seed| Trial {
        seed,
        ..trial.clone()
    })
}

/// Runs the safety phase while the nodes keep flushing their memtables. A few writes would otherwise
/// leave no table to be damaged.
pub(super) fn run_with_tables(run: &mut Run<'_>, keep: &Keep) {
    let mut next_flush = FLUSH_INTERVAL;
    let mut advance = |run: &mut Run<'_>, until| {
        while next_flush < until {
            run.run_until(START_TIME + next_flush);
            next_flush += FLUSH_INTERVAL;
            let nodes = run.cluster.nodes().map(|node| node.id());
            for node in Vec::from_iter(nodes.filter(|&node| run.cluster.is_up(node))) {
                run.cluster.command(node, AdminCommand::Compact);
            }
        }
        run.run_until(START_TIME + until);
    };
    let trial = run.trial;
    let steps = trial.steps.iter().enumerate();
    for (index, &(at, action)) in steps.filter(|(index, _)| keep.contains(*index)) {
        advance(run, at);
        run.emit_trace(|now| Some(trace::step(now, index, action)));
        run.act(index, action);
    }
    advance(run, trial.setup.span);
}

/// Runs some steps of a seed, or all, and returns the trace. It must violate nothing, and have lines with
/// the texts of `situation`, in that order.
#[track_caller]
fn replay(seed: u64, steps: Option<&str>, situation: &[&str]) -> Vec<String> {
    replay_by(
        |run, keep| run.run_safety_phase(keep),
        seed,
        steps,
        situation,
    )
}

#[track_caller]
fn replay_by(
    safety_phase: fn(&mut Run<'_>, &Keep),
    seed: u64,
    steps: Option<&str>,
    situation: &[&str],
) -> Vec<String> {
    let keep = steps.map_or(Keep::All, |steps| steps.parse().unwrap());
    let mut reached = 0;
    for trial in timings(seed) {
        let mut trace = Vec::new();
        {
            let mut record = |line: String| trace.push(line);
            let mut run = Run::new(&trial, Some(&mut record));
            safety_phase(&mut run, &keep);
            run.run_liveness_phase();
            assert_eq!(
                run.verdict().violations,
                [],
                "seed {seed}, timing {}",
                trial.seed
            );
        }
        let mut lines = trace.iter();
        let found = situation
            .iter()
            .take_while(|&&text| lines.any(|line| line.contains(text)));
        reached = reached.max(found.count());
        if reached == situation.len() {
            return trace;
        }
    }
    panic!("seed {seed} no longer reaches {:?}", situation[reached]);
}

/// A key is purged, the node is wiped and refilled, and then restored from before the delete.
#[test]
fn a_wipe_does_not_hide_that_an_older_copy_has_missed_a_purge() {
    replay(
        1_815,
        Some("50,54,130,239"),
        &[
            "TombstonesPurged",
            "the disk is empty",
            "the data is an older copy",
        ],
    );
}

/// The same, but the wiped node crashes before it has stored how many purges it had approved.
#[test]
fn witnesses_keep_a_wiped_nodes_count_of_purges() {
    replay(
        5_200_008_663,
        None,
        &["the disk is empty", "the data is an older copy"],
    );
}

/// A put without a context is the first write of a restarted node, whose counter is then low.
#[test]
fn a_full_context_keeps_the_actor_of_a_recent_blind_put() {
    replay(
        5_100_008_559,
        None,
        &["put key-0 without a context", "delete key-0"],
    );
}

/// Losing a table of deletion markers exposes the deleted values in older tables. The node must
/// drop those values, whether it finds the damage during a read or at its next start.
#[test]
fn corrupt_deletion_markers_bring_no_value_back() {
    for seed in [39, 135, 151, 519, 567, 631] {
        replay(
            seed,
            None,
            &["TombstonesPurged", "corrupt the newest table", "DataLost"],
        );
    }
}

/// The restored node has streamed a range and forgotten it, and coordinates a write to the old owners.
#[test]
fn restored_source_declines_a_write_that_skips_the_new_owners() {
    replay(
        991_011_569,
        None,
        &[
            "ChangeBegan { version: 3",
            "node 3 loses its data",
            r#"node 3: DataLost { cause: "the data is an older copy"#,
            "node 3: Finished { request: RequestId { number: 135, leg: 0 }, behind: [NodeId(3)]",
            "request 135 returns QuorumUnreachable",
        ],
    );
}

#[test]
#[ignore = "nightly: long campaign"]
fn the_last_resort_frees_a_disk_that_is_full_of_files_set_aside() {
    assert!(timings(991_012_995).any(|trial| {
        let (verdict, used) = trial.run_with_exceptions(&Keep::All);
        assert_eq!(verdict.violations, [], "timing {}", trial.seed);
        used.contains(&Exception::RemovedFiles)
    }));
}

/// With R = 1 and W = 2, no number of other replicas is sure to have what an unreadable block holds.
#[test]
fn a_bad_sector_is_not_given_up_if_quorums_do_not_overlap() {
    for (seed, keep) in [(898_508_732, "33-34"), (898_503_380, "90,113")] {
        let is_kept = timings(seed).any(|trial| {
            let mut run = Run::new(&trial, None);
            run_with_tables(&mut run, &keep.parse().unwrap());
            let is_kept = run
                .cluster
                .nodes()
                .any(|node| node.read_failure().is_some());
            run.run_liveness_phase();
            assert_eq!(
                run.verdict().violations,
                [],
                "seed {seed}, timing {}",
                trial.seed
            );
            is_kept
        });
        assert!(is_kept, "seed {seed} has no unreadable block");
    }
}

/// The restored node must give up all its data, or a part, and has no room for a copy.
#[test]
#[ignore = "long campaign"]
fn a_restored_node_releases_ranges_although_its_disk_is_nearly_full() {
    let all = replay(
        1_229_106_947,
        Some("5,8,19,49"),
        &[
            r#"node 2: DataLost { cause: "the data is an older copy"#,
            "node 2: Released { version: 2, load: Load { keys: 517",
        ],
    );
    let part = replay(
        1_229_209_731,
        Some("33,137,204,258"),
        &[
            "node 1: Released { version: 3, load: Load { keys: 243",
            r#"node 1: DataLost { cause: "the data is an older copy"#,
            "node 1: Resynced",
        ],
    );
    assert!(
        !all.iter()
            .chain(&part)
            .any(|line| line.contains("DiskFull"))
    );
}

/// With N = 1, a restored node gives a wiped one the layout from before a committed change.
#[test]
fn a_node_without_replicas_does_not_serve_a_layout_that_peers_have_left() {
    replay(
        1_229_203_753,
        Some("108,185-186,204,206-208"),
        &[
            r#"node 5: DataLost { cause: "the data is an older copy"#,
            "node 5 to node 0: Membership(Poll",
            "Some(Stage { version: 2, step: Committed })",
            "node 5: Resynced",
        ],
    );
}

/// Two nodes take over in the same term. The one that outranks the other is wiped, and follows it.
#[test]
fn a_change_ends_although_its_two_leaders_follow_each_other() {
    replay(
        898_511_237,
        Some("33-34,55-60,121-122,161-162,167-170,183-186,197,206,232,236,247"),
        &[
            "node 2: TookOver { version: 2, term: 1",
            "node 2 loses its data",
            "node 0: TookOver { version: 2, term: 1",
            "node 0: TookOver { version: 2, term: 2",
        ],
    );
}

/// Only the leader knows a change when it writes to a new owner, and is then restored.
#[test]
fn a_record_for_a_forgotten_change_is_deleted() {
    replay(
        1_229_322_160,
        Some("6,56,98,100-101,106,162-165,168"),
        &[
            "node 0: ChangeBegan { version: 2",
            "node 3: Stored",
            "node 0 loses its data",
            "node 3 to node 2: Membership(Poll {",
        ],
    );
}

/// A restored leader waits for the joiners of an aborted change, and each `node replace` restarts the wait.
#[test]
fn repeated_takeovers_finish_a_change_that_has_ended() {
    replay(
        1_229_535_213,
        Some("40,51,62,229,239"),
        &[
            "node 0: ChangeEnded { version: 2",
            "node 0 loses its data",
            "node 0: TookOver { version: 2, term: 9",
            "node 0: ChangeEnded { version: 2",
        ],
    );
}

/// A file of the values that the restored node no longer owns does not fit on its disk.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn restored_node_sets_less_aside_after_a_file_did_not_fit() {
    replay(
        1_155,
        Some("15,27,50,86,266"),
        &[
            "node 0 loses its data",
            "node 0: DiskFull",
            "node 0: DiskFull",
            "node 0: Resynced",
        ],
    );
}

/// The issuer acknowledges a write, is wiped and refills, all before the other replica gets its copy.
#[test]
fn a_write_does_not_count_a_copy_that_its_issuer_has_lost() {
    replay(
        1_229_602_080,
        Some("0-2,6-16,18-23,25-30,32,40-41"),
        &[
            "node 4 to node 0: Written { request: RequestId { number: 29,",
            "node 4 loses its data",
            "node 4: Resynced",
            "node 1 to node 0: Declined { request: RequestId { number: 29,",
        ],
    );
}

/// The announced quorums, with R = N, would let a write have one copy. The change waits for the node.
#[test]
fn a_bad_sector_is_replaced_by_the_quorums_from_before_an_announced_change() {
    replay_by(
        run_with_tables,
        1_230_020_203,
        Some(
            "80-83,93-98,100-101,111-119,129-131,133,151-163,173-182,184-186,193-194,196-197,199,260",
        ),
        &[
            "node 3: StepTaken { version: 3, step: Announced",
            r#"node 3: DataLost { cause: "block at byte"#,
            "node 3: StepTaken { version: 3, step: Committed",
        ],
    );
}

/// The announced quorums would keep one copy, but all three replicas still have every write.
#[test]
fn replacing_a_bad_sector_before_a_commit_reports_no_loss() {
    replay_by(
        run_with_tables,
        771_408_036,
        Some("26,87"),
        &[
            "operator: n 1, r 1, w 1",
            r#"node 2: DataLost { cause: "block at byte"#,
            "node 2: Resynced",
            "node 2: StepTaken { version: 2, step: Committed",
        ],
    );
}

/// The announced quorums do not overlap. The change waits for the refill, and that for the sector.
#[test]
fn a_restored_node_replaces_a_bad_sector_before_a_commit() {
    replay_by(
        run_with_tables,
        771_407_547,
        None,
        &[
            r#"node 0: DataLost { cause: "the data is an older copy"#,
            "node 0: StepTaken { version: 3, step: Announced",
            r#"node 0: DataLost { cause: "block at byte"#,
            "node 0: StepTaken { version: 3, step: Committed",
        ],
    );
}

/// The node's clock is set back by 4.5 s shortly before the backup.
#[test]
fn a_clock_that_is_set_back_delays_no_checkpoint() {
    replay(
        1_230_126_425,
        Some("0-5,7-8,27,29-42,48-61,63-67,73-77,93-95,97-138,140-142,144"),
        &[
            "step 40: fault, for 1.856s: move the clock",
            "the fault of step 40 ends",
            "node 4 to node 5: Checkpoint {",
            "back up the node",
            r#"node 4: DataLost { cause: "the data is an older copy"#,
        ],
    );
}

/// The restored node must hand its hints off before it takes the steps that its peers have taken.
#[test]
fn restored_node_delivers_hints_to_peers_that_are_steps_ahead() {
    replay(
        1_230_204_947,
        Some("2-5,7-13,15-19,26-27,56-57,60,64-67,109,164"),
        &[
            "node 0: StepTaken { version: 2, step: Committed",
            r#"node 2: DataLost { cause: "the data is an older copy"#,
            "node 2 to node 0: Hint {",
            "node 0: ChangeEnded { version: 2",
        ],
    );
}

/// The restored node knows only one peer, which the operator's request declares lost. The nodes that have
/// joined since know later layouts.
#[test]
fn restored_claimant_asks_unlisted_peers_before_it_plans_a_change() {
    for (seed, steps) in [
        (9_103_485, "40,42,70,215"),
        (9_105_374, "15,162,178,258-259"),
        (9_307_059, "107,157,179,226"),
    ] {
        let mut trace = Vec::new();
        {
            let trial = Trial::two_nodes_from_seed(seed);
            let mut record = |line: String| trace.push(line);
            let mut run = Run::new(&trial, Some(&mut record));
            run.run_safety_phase(&steps.parse().unwrap());
            run.run_liveness_phase();
            assert_eq!(run.verdict().violations, [], "seed {seed}");
        }
        let mut lines = trace.iter();
        for text in [
            "lost: [NodeId(",
            r#"DataLost { cause: "the data is an older copy"#,
        ] {
            assert!(lines.any(|line| line.contains(text)), "seed {seed}: {text}");
        }
    }
}

/// The node is paused while it is down, and the operator changes a setting as soon as it resumes.
#[test]
fn node_that_was_paused_before_its_start_gets_no_command_before_it() {
    let keep = "17,33,80,157,232".parse().unwrap();
    let verdict = Trial::two_nodes_from_seed(9_316_696).run(&keep);
    assert_eq!(verdict.violations, []);
}
