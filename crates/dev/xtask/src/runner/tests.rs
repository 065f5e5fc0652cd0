//! Tests of the lanes, with shell scripts standing in for steps.

use std::sync::Barrier;

use super::*;
use crate::process;
use crate::tier::Tier;

fn step(lane: Lane, run: fn(&Checkout) -> Result<Tally, Failure>) -> Step {
    Step {
        lane,
        ..Step::new("example", Tier::Default, "an example", run)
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
#[cfg(target_os = "linux")] // Only GNU's `nice` prints the niceness.
fn the_background_runs_beside_the_foreground_at_the_lowest_priority() {
    static BOTH_RUNNING: Barrier = Barrier::new(2);
    fn niceness(checkout: &Checkout) -> Option<String> {
        BOTH_RUNNING.wait();
        process::stdout(&mut checkout.command("nice"))
    }
    let foreground = step(Lane::Foreground, |checkout| {
        let own = process::stdout(&mut std::process::Command::new("nice"));
        Ok(Tally::one(niceness(checkout) == own))
    });
    let idle = step(Lane::Background, |checkout| {
        Ok(Tally::one(niceness(checkout).as_deref() == Some("19")))
    });
    in_scratch("idle", |checkout| {
        assert!(matches!(run(checkout, &[&idle, &foreground]), Ok(true)));
    });
}

#[test]
fn a_step_is_charged_for_its_own_commands_only() {
    let busy = step(Lane::Foreground, |checkout| {
        script(checkout, "seq 100000 | sort | tail -1")
    });
    let idle = step(Lane::Foreground, |_| Ok(Tally::one(true)));
    let outcomes = [&busy, &idle].map(|step| run_step(&Checkout::locate(), step));
    assert!(outcomes[0].cpu > Duration::ZERO);
    assert_eq!(outcomes[1].cpu, Duration::ZERO);
}

#[test]
fn a_failure_in_the_background_fails_the_run_and_is_logged() {
    let foreground = step(Lane::Foreground, |_| Ok(Tally::one(true)));
    let background = step(Lane::Background, |checkout| {
        script(checkout, "echo OUT | tr A-Z a-z; echo ERR | tr A-Z a-z >&2")
    });
    in_scratch("failure", |checkout| {
        assert!(matches!(
            run(checkout, &[&foreground, &background]),
            Ok(false)
        ));
        let log = fs::read_to_string(checkout.path(BACKGROUND_LOG)).expect("the lane has a log");
        for expected in ["out", "err", "ran no test"] {
            assert!(log.contains(expected), "{expected}: {log}");
        }
    });
}
