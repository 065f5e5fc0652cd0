//! Tests for command-line parsing.

use super::*;

fn steps(line: &[&str]) -> Vec<&'static str> {
    match parse(Parser::from_args(line)) {
        Ok(Task::Check { steps, .. }) => steps.iter().map(|step| step.name).collect(),
        other => panic!("{line:?} is {other:?}"),
    }
}

#[test]
fn the_tiers_run_every_step_once() {
    let every: Vec<_> = STEPS.iter().map(|step| step.name).collect();
    let all = steps(&["test", "--all"]);
    assert_eq!(
        [steps(&["test"]), steps(&["test", "--extended"])].concat(),
        all
    );
    assert_eq!([all, steps(&["release-check"])].concat(), every);
}

#[test]
fn a_named_step_runs_its_nightly_tests_unless_ci_is_given() {
    let tier = |line: &[&str]| match parse(Parser::from_args(line)) {
        Ok(Task::Check { tier, .. }) => tier,
        other => panic!("{other:?}"),
    };
    assert_eq!(tier(&["e2e-long"]), Tier::Nightly);
    assert_eq!(tier(&["test", "--ci", "e2e-long"]), Tier::Ci);
    assert_eq!(steps(&["test", "--ci", "e2e-long"]), ["e2e-long"]);
    assert_eq!(tier(&["test", "--all"]), Tier::Nightly);
}

#[test]
fn quick_takes_packages() {
    let line = ["test", "--quick", "-p", "ringlab", "--package=xtask"];
    match parse(Parser::from_args(line)) {
        Ok(Task::Quick { packages }) => assert_eq!(packages, ["ringlab", "xtask"]),
        other => panic!("{other:?}"),
    }
}

#[test]
fn steps_can_be_selected_by_name() {
    assert_eq!(steps(&["tidy"]), ["tidy"]);
    assert_eq!(steps(&["test", "native", "wasm"]), ["native", "wasm"]);
    assert_eq!(steps(&["native", "wasm"]), ["native", "wasm"]);
}

#[test]
fn serve_forwards_options_to_trunk() {
    match parse(Parser::from_args(["serve", "--release", "--port", "9000"])) {
        Ok(Task::Serve { trunk }) => assert_eq!(trunk, ["--release", "--port", "9000"]),
        other => panic!("{other:?}"),
    }
}

#[test]
fn release_is_for_a_registry_only_on_request() {
    let channel = |line: &[&str]| match parse(Parser::from_args(line)) {
        Ok(Task::Release { channel }) => channel,
        other => panic!("{other:?}"),
    };
    assert_eq!(channel(&["release"]), Channel::Download);
    assert_eq!(channel(&["release", "--for-registry"]), Channel::Registry);
}

#[test]
fn pack_is_unoptimized_only_on_request() {
    let profile = |line: &[&str]| match parse(Parser::from_args(line)) {
        Ok(Task::Pack { profile }) => profile,
        other => panic!("{other:?}"),
    };
    assert_eq!(profile(&["pack"]), Profile::Release);
    assert_eq!(profile(&["pack", "--dev"]), Profile::Test);
}

#[test]
fn errors_name_the_invalid_argument() {
    for (line, expected) in [
        (vec!["nonsense"], "`nonsense`"),
        (vec!["test", "nonsense"], "`nonsense`"),
        (vec!["test", "--fast"], "--fast"),
        (vec!["test", "--quick", "tidy"], "--quick"),
        (vec!["test", "--all", "--quick"], "--all"),
        (vec!["test", "-p", "ringlab"], "--quick"),
        (vec!["tidy", "nonsense"], "`nonsense`"),
        (vec!["setup", "native"], "native"),
    ] {
        let failure = parse(Parser::from_args(&line))
            .expect_err("the arguments are invalid")
            .to_string();
        assert!(failure.contains(expected), "{line:?}: {failure}");
    }
}

#[test]
fn help_lists_every_step() {
    assert!(matches!(
        parse(Parser::from_args(["--help"])),
        Ok(Task::Help)
    ));
    assert!(matches!(
        parse(Parser::from_args::<[&str; 0]>([])),
        Ok(Task::Help)
    ));
    for step in STEPS {
        assert!(help().contains(step.about), "{}", step.name);
    }
}

#[test]
fn docs_list_every_step() {
    let docs = include_str!("../../README.md");
    for Step { name, .. } in STEPS {
        assert!(
            docs.contains(&format!("| `{name}`")),
            "xtask's README lacks {name}"
        );
    }
}
