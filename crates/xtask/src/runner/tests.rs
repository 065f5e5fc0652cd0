//! Tests of the lanes, with shell scripts standing in for steps.

use std::sync::Barrier;

use super::*;
use crate::process;
use crate::steps::Suite;

fn step(lane: Lane, run: fn(&Checkout) -> Result<Tally, Failure>) -> Step {
    Step {
        name: "example",
        about: "an example",
        suite: Suite::Default,
        lane,
        run,
    }
}

fn script(checkout: &Checkout, script: &str) -> Result<Tally, Failure> {
    process::count(checkout.command("sh").args(["-c", script]))
}

/// Runs `test` in an empty directory.
fn in_scratch(name: &str, test: impl FnOnce(&Checkout)) {
    let root = std::env::temp_dir().join(format!("xtask-{name}-{}", std::process::id()));
    fs::create_dir_all(&root).expect("a temporary directory");
    test(&Checkout::at(&root));
    fs::remove_dir_all(root).expect("the directory is ours");
}

#[test]
fn two_lanes_overlap_and_the_last_waits_for_both() {
    static BOTH_RUNNING: Barrier = Barrier::new(2);
    let last = step(Lane::Last, |checkout| {
        let finished = ["native", "wasm"].map(|name| checkout.path(name).exists());
        Ok(Tally::one(finished == [true, true]))
    });
    let native = step(Lane::Native, |checkout| {
        BOTH_RUNNING.wait();
        script(checkout, "touch native; echo 'test result: 1 passed'")
    });
    let wasm = step(Lane::Wasm, |checkout| {
        BOTH_RUNNING.wait();
        script(checkout, "touch wasm; echo 'test result: 1 passed'")
    });
    in_scratch("overlap", |checkout| {
        assert!(matches!(run(checkout, &[&last, &native, &wasm]), Ok(true)));
    });
}

#[test]
#[cfg(target_os = "linux")] // Only GNU's `nice` prints the niceness.
fn the_idle_lane_runs_beside_the_last_at_the_lowest_priority() {
    static BOTH_RUNNING: Barrier = Barrier::new(2);
    fn niceness(checkout: &Checkout) -> Option<String> {
        BOTH_RUNNING.wait();
        process::stdout(&mut checkout.command("nice"))
    }
    let last = step(Lane::Last, |checkout| {
        let own = process::stdout(&mut std::process::Command::new("nice"));
        Ok(Tally::one(niceness(checkout) == own))
    });
    let idle = step(Lane::Idle, |checkout| {
        Ok(Tally::one(niceness(checkout).as_deref() == Some("19")))
    });
    in_scratch("idle", |checkout| {
        assert!(matches!(run(checkout, &[&idle, &last]), Ok(true)));
    });
}

#[test]
fn the_idle_lane_waits_for_the_wasm_lane_but_not_for_the_native_one() {
    static BOTH_RUNNING: Barrier = Barrier::new(2);
    let native = step(Lane::Native, |_| {
        BOTH_RUNNING.wait();
        Ok(Tally::one(true))
    });
    let wasm = step(Lane::Wasm, |checkout| {
        script(checkout, "touch wasm; echo 'test result: 1 passed'")
    });
    let idle = step(Lane::Idle, |checkout| {
        BOTH_RUNNING.wait();
        Ok(Tally::one(checkout.path("wasm").exists()))
    });
    in_scratch("early", |checkout| {
        assert!(matches!(run(checkout, &[&idle, &native, &wasm]), Ok(true)));
    });
}

#[test]
fn a_failure_in_the_background_fails_the_run_and_is_logged() {
    let native = step(Lane::Native, |_| Ok(Tally::one(true)));
    let wasm = step(Lane::Wasm, |checkout| {
        script(checkout, "echo OUT | tr A-Z a-z; echo ERR | tr A-Z a-z >&2")
    });
    in_scratch("failure", |checkout| {
        assert!(matches!(run(checkout, &[&native, &wasm]), Ok(false)));
        let log = fs::read_to_string(checkout.path(WASM_LOG)).expect("the lane has a log");
        for expected in ["out", "err", "ran no test"] {
            assert!(log.contains(expected), "{expected}: {log}");
        }
    });
}
