//! Tests that runs are deterministic on every platform and violate no invariant.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

#[path = "../../../../ringlab-core/tests/it/determinism_lints.rs"]
mod determinism_lints;

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;

use super::*;
use crate::history_checker::check_history;
use crate::injected_bug::InjectedBug;
use crate::workload::{OperationData, OperationStatus};
use ringlab_sim::internal::world::fault::ClockFault;

/// The recorded history digests of the first seeds, one per line.
const HISTORIES: &str = include_str!("../../data/histories.txt");
/// The number of seeds to run. The default is low on wasm32, which is slow.
const SEEDS: u64 = {
    let is_wasm = cfg!(target_arch = "wasm32");
    match option_env!("RINGLAB_SEEDS") {
        Some(seeds) => match u64::from_str_radix(seeds, 10) {
            Ok(seeds) => seeds,
            Err(_) => panic!("RINGLAB_SEEDS must be a number"),
        },
        None if is_wasm => 20,
        None => 2_000,
    }
};

/// The number of seeds that run twice. The recorded digests check the determinism of many more.
const REPEATED_SEEDS: u64 = 100;

/// Runs a seed, twice if it is among the first. Returns the verdict if the histories match each other
/// and the recording.
fn run_checked(seed: u64, mut run: impl FnMut(&Trial) -> Verdict) -> Option<Verdict> {
    let trial = Trial::from_seed(seed);
    let first = run(&trial);
    let is_repeatable = seed >= REPEATED_SEEDS || run(&trial).history == first.history;
    let recorded = HISTORIES.lines().nth(seed as usize);
    let matches_recording =
        recorded.is_none_or(|digest| digest == format!("{:016x}", first.history.1));
    (is_repeatable && matches_recording).then_some(first)
}

/// Returns how many of up to 1,000 seeds may use an exception: about half as many again as do.
const fn uses_max(exception: Exception) -> usize {
    match exception {
        Exception::DeclaredRestore => 500,
        Exception::LyingDisk => 120,
        Exception::AcceptedLoss => 80,
        // At most one seed uses any of the others.
        _ => 5,
    }
}

fn check_seeds(seeds: Range<u64>) {
    let thousands = seeds.clone().count().div_ceil(1_000);
    let mut users = BTreeMap::<Exception, BTreeSet<u64>>::new();
    for seed in seeds {
        let replay = format!("replay: cargo xtask sim --seed {seed}");
        let verdict = run_checked(seed, |trial| {
            let (verdict, used) = trial.run_with_exceptions(&Keep::All);
            for exception in used {
                users.entry(exception).or_default().insert(seed);
            }
            verdict
        });
        let verdict = verdict.unwrap_or_else(|| panic!("the history digest differs; {replay}"));
        assert_eq!(verdict.violations, [], "{replay}");
    }
    for (exception, seeds) in users {
        assert!(
            seeds.len() <= thousands * uses_max(exception),
            "so many seeds use {exception:?} that it may be hiding a bug: {seeds:?}"
        );
    }
}

#[test]
#[ignore = "nightly: long campaign"]
fn exported_histories_pass_the_history_checker() {
    for seed in 0..SEEDS.min(100) {
        let history = Trial::from_seed(seed).run(&Keep::All).chronicle;
        assert_eq!(check_history(&history), [], "seed {seed}");
    }
}

#[test]
#[ignore = "long campaign"]
fn two_nodes_warn_of_every_write_that_they_lose() {
    for seed in 0..SEEDS.min(40) {
        let verdict = Trial::two_nodes_from_seed(seed).run(&Keep::All);
        let replay = format!("replay: cargo xtask sim --seed {seed} --two-nodes");
        assert_eq!(verdict.violations, [], "{replay}");
    }
}

/// Runs a seed with conditional writes, after `prepare`. Returns the violations and the number of
/// writes that succeeded with a tag.
fn race_writes(seed: u64, prepare: impl FnOnce(&mut Run<'_>)) -> (Vec<Violation>, usize) {
    let trial = Trial::from_seed(seed).with_conditional_writes();
    let mut run = Run::new(&trial, None);
    prepare(&mut run);
    run.run_safety_phase(&Keep::All);
    run.run_liveness_phase();
    let successes = run.conditional.successes();
    (run.verdict().violations, successes)
}

fn is_caught(evidence: &str, prepare: impl Fn(&mut Run<'_>)) -> bool {
    let mut violations = (0..20).flat_map(|seed| race_writes(seed, &prepare).0);
    violations.any(|violation| violation.what.contains(evidence))
}

#[test]
#[ignore = "long campaign"]
fn conditional_writes_and_deadlines_hold_under_faults() {
    let (seeds, mut total) = (SEEDS.min(40), 0);
    for seed in 0..seeds {
        let (violations, successes) = race_writes(seed, |_| {});
        let replay = format!("replay: cargo xtask sim --seed {seed} --conditional");
        assert_eq!(violations, [], "{replay}");
        total += successes as u64;
    }
    assert!(total > 10 * seeds, "only {total} writes succeeded");
}

#[test]
fn catches_conditional_writes_that_are_not_ordered() {
    assert!(is_caught("both succeeded", |run| run
        .conditional
        .remove_sequencer()));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_values_that_expire_at_the_wrong_time() {
    let fast_clock = |run: &mut Run<'_>| {
        let jump = ClockFault::Jump(1_000_000);
        run.cluster.inject(Fault::Clock(NodeId(0), jump));
    };
    assert!(is_caught("expired early", fast_clock));
    assert!(is_caught("should have expired", fast_clock));
}

/// Counts the requests that begin together with another, and those that begin during a disk's task.
struct Concurrency {
    last_start: Option<(NodeId, Instant, u64)>,
    counts: Rc<RefCell<[u32; 2]>>,
}

impl Invariant for Concurrency {
    fn observe(&mut self, observation: &Observed, context: &CheckContext<'_>, _: &mut Violations) {
        let Observed::Event(node, Event::RequestBegan { request, .. }) = observation else {
            return;
        };
        let last = self
            .last_start
            .replace((*node, context.now(), request.number));
        let is_batched = last.is_some_and(|(other, at, number)| {
            (other, at) == (*node, context.now()) && number != request.number
        });
        let disk = context.cluster.disk(*node);
        let [batched, during_tasks] = &mut *self.counts.borrow_mut();
        *batched += u32::from(is_batched);
        *during_tasks += u32::from(disk.is_some_and(|disk| disk.borrow().has_task()));
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn some_seeds_have_batches_and_background_compaction() {
    let counts = Rc::<RefCell<[u32; 2]>>::default();
    for trial in [6, 13, 20].map(Trial::from_seed) {
        let mut run = Run::new(&trial, None);
        run.checkers.push(Box::new(Concurrency {
            last_start: None,
            counts: counts.clone(),
        }));
        assert_eq!(run.execute(&Keep::All).violations, []);
    }
    let [batched, during_tasks] = counts.take();
    assert!(
        batched > 100 && during_tasks > 0,
        "{batched} and {during_tasks}"
    );
}

#[test]
fn catches_replacing_write_that_misses_a_version() {
    let misses = |violation: &Violation| violation.what.contains("does not replace");
    let catches = |seed| {
        let verdict = Trial::from_seed(seed).run_with_bug(InjectedBug::CopyNotStored);
        verdict.violations.iter().any(misses)
    };
    assert!((0..200).any(catches));
}

/// Covers both a run that differs from its repetition and one that differs from the recording.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_nondeterminism() {
    let refuses = |trial: &Trial| trial.run_with_bug(InjectedBug::RefusesAtRandom);
    let mut runs = 0;
    let sometimes = |trial: &Trial| {
        runs += 1;
        match runs {
            1 => trial.run(&Keep::All),
            _ => refuses(trial),
        }
    };
    assert!(run_checked(0, |trial| trial.run(&Keep::All)).is_some());
    assert!(run_checked(0, sometimes).is_none());
    assert!(run_checked(0, refuses).is_none());
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn the_first_seeds_pass_and_match_their_recordings() {
    check_seeds(0..SEEDS.min(50));
}

#[test]
#[ignore = "long campaign"]
fn seeds_that_once_failed_pass() {
    for seed in [
        6_025,
        261_418_372,
        431_007_704,
        700_102_957,
        771_001_273,
        771_008_485,
        771_012_033,
        772_003_753,
        772_010_332,
        772_014_723,
        773_013_181,
        774_011_395,
        774_104_205,
        776_002_566,
        776_006_589,
        777_004_669,
        777_008_772,
        777_067_176,
        777_072_605,
        778_014_853,
        778_081_693,
        778_089_091,
        778_098_304,
        779_045_505,
        898_283_231,
        898_421_965,
        981_006_000,
    ] {
        // Batches change the timing that these failures depend on.
        let trial = Trial::without_batches(seed);
        assert_eq!(trial.run(&Keep::All).violations, [], "seed {seed}");
    }
}

/// The node has the id of one that the change removed, and an empty disk.
#[test]
fn empty_node_ignores_a_finished_change_from_a_restored_leader() {
    let keep: Keep = "25-26,71,136".parse().unwrap();
    assert_eq!(Trial::from_seed(898_421_965).run(&keep).violations, []);
}

/// In one step, a node confirms a hint and supersedes it with a write whose context is truncated.
#[test]
fn a_hint_that_is_superseded_at_once_counts_as_stored() {
    assert_eq!(
        Trial::from_seed(1_228_002_995).run(&Keep::All).violations,
        []
    );
}

#[test]
fn a_run_reports_the_exceptions_that_it_used() {
    let used = |seed, keep: &Keep| Trial::from_seed(seed).run_with_exceptions(keep).1;
    assert!(used(1_228_052_369, &Keep::All).contains(&Exception::DeclaredRestore));
    assert_eq!(used(1_228_052_369, &Keep::Only([].into())), [].into());
}

#[test]
#[ignore = "long campaign"]
fn lower_seeds_are_deterministic_and_pass() {
    check_seeds(0..SEEDS / 2);
}

#[test]
#[ignore = "nightly: long campaign"]
fn upper_seeds_are_deterministic_and_pass() {
    check_seeds(SEEDS / 2..SEEDS);
}

#[test]
#[ignore = "nightly: long campaign"]
fn only_last_writer_wins_drops_writes() {
    let enables_lww = |&(_, action): &(Duration, TrialAction)| match action {
        TrialAction::Script(Action::Choose(Choice(values), _)) => {
            values.contains(&(Setting::Merge, 1))
        }
        _ => false,
    };
    let (mut with, mut without, mut dropped) = (0, 0, 0);
    for trial in (0..200).map(Trial::from_seed) {
        let may_drop = trial.steps.iter().any(enables_lww);
        let runs = if may_drop { &mut with } else { &mut without };
        if *runs < SEEDS.min(20) {
            *runs += 1;
            let verdict = trial.run(&Keep::All);
            assert!(may_drop || verdict.dropped == 0, "seed {}", trial.seed);
            dropped += verdict.dropped;
        }
    }
    assert!(dropped > 0, "in {with} runs");
}

/// Some runs include a user who reads, writes and deletes through the client library.
#[test]
fn managed_client_completes_operations() {
    let trials = (0..SEEDS.min(20)).map(Trial::from_seed);
    let trials = trials.filter(|trial| trial.setup.has_patron);
    let mut done = [0; 3];
    for trial in trials {
        let operations = trial.run(&Keep::All).chronicle.operations;
        let is_managed = |operation: &&OperationRecord| {
            operation.user == trial.setup.users && operation.end == OperationStatus::Done
        };
        for operation in operations.iter().filter(is_managed) {
            done[match operation.what {
                OperationData::Read(_) => 0,
                OperationData::Wrote { .. } => 1,
                _ => 2,
            }] += 1;
        }
    }
    assert!(done.iter().all(|&done| done > 0), "{done:?}");
}

/// `RINGLAB_REWRITE=1 cargo test -p ringlab-campaign histories` regenerates the recording.
#[cfg(not(target_arch = "wasm32"))]
#[test]
fn recorded_histories_are_complete() {
    const RECORDED: u64 = 1_000;
    const THREADS: u64 = 8;
    if std::env::var_os("RINGLAB_REWRITE").is_none() {
        return assert_eq!(HISTORIES.lines().count() as u64, RECORDED);
    }
    let digest = |seed| {
        format!(
            "{:016x}\n",
            Trial::from_seed(seed).run(&Keep::All).history.1
        )
    };
    let part = |part| (part * RECORDED / THREADS..(part + 1) * RECORDED / THREADS).map(digest);
    let histories: String = std::thread::scope(|scope| {
        let parts =
            (0..THREADS).map(|number| scope.spawn(move || part(number).collect::<String>()));
        let parts: Vec<_> = parts.collect();
        parts.into_iter().map(|part| part.join().unwrap()).collect()
    });
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/data/histories.txt");
    std::fs::write(path, histories).unwrap();
}
