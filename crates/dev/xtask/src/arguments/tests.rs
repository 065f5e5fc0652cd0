//! Tests for command-line parsing.

use super::*;

fn steps(line: &[&str]) -> Vec<&'static str> {
    match parse(Parser::from_args(line)) {
        Ok(
            Task::Check {
                selection: Selection { steps, .. },
                ..
            }
            | Task::ReleaseCheck { steps, .. },
        ) => steps.iter().map(|step| step.name).collect(),
        other => panic!("{line:?} is {other:?}"),
    }
}

#[test]
fn a_tier_leaves_out_only_the_steps_that_another_of_its_steps_covers() {
    let left_out = |line: &[&str], last: Tier| {
        let selected = steps(line);
        let names = STEPS
            .iter()
            .filter(|step| step.tier <= last)
            .map(|step| step.name);
        Vec::from_iter(names.filter(|name| !selected.contains(name)))
    };
    assert_eq!(left_out(&["test"], Tier::Default), [""; 0]);
    assert_eq!(left_out(&["test", "--ci"], Tier::Ci), steps(&["test"]));
    assert_eq!(
        left_out(&["test", "--extended"], Tier::Nightly),
        steps(&["test"])
    );
    assert_eq!(left_out(&["test", "--all"], Tier::Nightly), ["native"]);
    assert_eq!(
        left_out(&["release-check"], Tier::Release),
        ["native", "dashboard", "bindings", "seeds", "wasm"]
    );
}

#[test]
fn a_group_selects_its_steps_and_its_build() {
    for group in GROUPS {
        assert_eq!(steps(&[group.name, group.steps[0]]), group.steps);
        match parse(Parser::from_args([group.name])) {
            Ok(Task::Check { selection, .. }) => assert_eq!(selection.profile, group.profile),
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn the_release_check_takes_steps_and_options() {
    let line = ["release-check", "--again", "platforms", "--minutes=1.5"];
    assert_eq!(steps(&line), ["platforms"]);
    let expected = release_check::Options {
        again: true,
        time_limit: Some(Duration::from_secs(90)),
    };
    match parse(Parser::from_args(line)) {
        Ok(Task::ReleaseCheck { options, .. }) => assert_eq!(options, expected),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_named_step_runs_its_nightly_tests_unless_ci_is_given() {
    let tier = |line: &[&str]| match parse(Parser::from_args(line)) {
        Ok(Task::Check { tier, .. }) => tier,
        other => panic!("{other:?}"),
    };
    assert_eq!(tier(&["e2e-long"]), Tier::Nightly);
    assert_eq!(tier(&["test", "--ci", "e2e-long"]), Tier::Ci);
    assert_eq!(steps(&["test", "--ci", "npm"]), ["npm"]);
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
        (vec!["release-check", "--minutes=-1"], "--minutes"),
        (vec!["test", "--again"], "--again"),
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
