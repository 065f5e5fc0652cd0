//! Apart from deadlines and ETags, touches change neither the outcome of other operations nor what
//! the replicas end up storing.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};
use ringlab_core::store::model::pair::Key;

use super::*;
use crate::lab::test_run::{FaultKind, TestOptions, TestRun};

const NAMES: [&str; 2] = ["cart", "session"];
/// Longer than the operations of a script take, so that none of them races with a purge.
const GRACE: Duration = Duration::from_secs(20);

/// A result without its deadlines and tags: the status, whether it has a context, the values and
/// the listed keys.
type Outcome = (u16, bool, Vec<Vec<u8>>, usize);
/// The values of each replica, or `None` where not even a tombstone is left.
type Copies = Vec<Option<Vec<Vec<u8>>>>;

fn start_run(seed: u64, faults: &[FaultKind], settings: &[(Setting, u64)]) -> TestRun {
    let mut options = TestOptions::new(seed, 4, faults.to_vec());
    let grace = GRACE.as_millis() as u64;
    let chosen = &mut options.spec.settings.chosen;
    chosen.extend([
        (Setting::HintLifetime, grace / 2),
        (Setting::TombstoneGrace, grace),
    ]);
    chosen.extend(settings.iter().copied());
    TestRun::new(options).unwrap()
}

fn operation(op: OperationKind, name: &str) -> Operation {
    let key = name.into();
    Operation {
        op,
        key,
        ..Operation::default()
    }
}

fn touch(name: &str) -> Operation {
    Operation {
        ttl: Some(3600),
        ..operation(OperationKind::Touch, name)
    }
}

/// Returns `None` if the connection broke.
fn call(run: &mut TestRun, operation: Operation) -> Option<OperationResult> {
    run.send("ada", vec![operation]).unwrap();
    run.advance(TIME_MAX).unwrap().unwrap().results.pop()
}

fn wait(run: &mut TestRun, time: Duration) {
    run.advance(run.engine().now() + time).unwrap();
}

fn sorted(values: impl Iterator<Item = Vec<u8>>) -> Vec<Vec<u8>> {
    Vec::from_iter(std::collections::BTreeSet::from_iter(values))
}

fn copies(run: &TestRun, name: &str) -> Copies {
    let key = Key::new(name.as_bytes()).unwrap();
    let records = run.engine().reachable_copies(&key);
    let values = records.iter().map(|record| {
        let values = record.values().map(|value| value.bytes().to_vec());
        (!record.is_empty()).then(|| sorted(values))
    });
    values.collect()
}

/// Runs the script of `seed`, with fewer than `touches_below` touches before each operation.
fn run_script(
    seed: u64,
    settings: &[(Setting, u64)],
    touches_below: u32,
) -> (Vec<Outcome>, [Copies; 2]) {
    let mut run = start_run(seed, &[], settings);
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let mut below = |bound: usize| rng.next_u32() as usize % bound;
    let (mut outcomes, mut contexts) = (Vec::new(), [Vec::new(), Vec::new()]);
    for _ in 0..40 {
        let index = below(NAMES.len());
        let (name, contexts) = (NAMES[index], &mut contexts[index]);
        // Every replica takes each write, so that no outcome depends on latencies.
        let w = Some(3);
        for _ in 0..below(touches_below as usize) {
            call(&mut run, Operation { w, ..touch(name) });
        }
        let mut next = match below(8) {
            0 => operation(OperationKind::Get, name),
            1 => operation(OperationKind::List, ""),
            2 | 3 => operation(OperationKind::Delete, name),
            _ => Operation {
                value: vec![b'a' + below(3) as u8],
                ..operation(OperationKind::Put, name)
            },
        };
        if next.op.is_write() {
            next.w = w;
            match below(8) {
                0 => next.if_match = Some("*".to_owned()),
                1 => next.if_none_match = Some("*".to_owned()),
                2 => {}
                _ => next.context = contexts.iter().rev().nth(below(3)).cloned(),
            }
        }
        for operation in [next, operation(OperationKind::Get, name)] {
            let result = call(&mut run, operation).unwrap();
            let values = sorted(result.siblings.into_iter().map(|sibling| sibling.value));
            outcomes.push((
                result.status,
                result.context.is_some(),
                values,
                result.keys.len(),
            ));
            contexts.extend(result.context);
        }
    }
    assert!(run.engine().now() < Instant::ZERO + GRACE);
    wait(&mut run, 4 * GRACE);
    (outcomes, NAMES.map(|name| copies(&run, name)))
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn touches_change_no_outcome_and_nothing_that_is_kept() {
    let settings: [&[_]; 3] = [&[], &[(Setting::SiblingsMax, 1)], &[(Setting::Merge, 1)]];
    for seed in 0..18 {
        let settings = settings[seed as usize % settings.len()];
        let [plain, touched] = [1, 4].map(|touches| run_script(seed, settings, touches));
        assert_eq!(touched, plain, "seed {seed}");
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn under_faults_a_delete_erases_what_it_read_from_every_replica() {
    let faults = [FaultKind::Loss, FaultKind::Partition, FaultKind::Crash];
    let mut failed_touches = 0;
    for seed in 0..4 {
        let mut run = start_run(seed, &faults, &[]);
        let mut deleted = Vec::new();
        for name in (0..25).map(|number| format!("session-{number}")) {
            let written = call(&mut run, operation(OperationKind::Put, &name));
            let Some(context) = written.and_then(|result| result.context) else {
                continue;
            };
            for _ in 0..3 {
                let touched = call(&mut run, touch(&name));
                failed_touches += usize::from(touched.is_none_or(|result| result.status >= 500));
                wait(&mut run, SECOND / 10);
            }
            let delete = Operation {
                context: Some(context),
                ..operation(OperationKind::Delete, &name)
            };
            if call(&mut run, delete).is_some_and(|result| result.status == 204) {
                deleted.push(name);
            }
        }
        run.heal().unwrap();
        wait(&mut run, 4 * GRACE);
        assert!(!deleted.is_empty(), "seed {seed}");
        for name in deleted {
            assert_eq!(
                copies(&run, &name),
                [None, None, None],
                "seed {seed}, {name}"
            );
        }
    }
    assert!(failed_touches > 0);
}
