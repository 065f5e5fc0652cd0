//! Runs the scenario files and tests the parser's errors.
//!
//! Regenerate the expected output with `RINGLAB_REWRITE=1 cargo test -p ringlab-sim scenario`.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

/// If this environment variable is set, the test updates the files instead of comparing them.
const REWRITE_VARIABLE: &str = "RINGLAB_REWRITE";

/// Embeds the named files from `scenarios/` as (name, text) pairs.
macro_rules! scenarios {
    ($($name:literal),* $(,)?) => {
        &[$(($name, include_str!(concat!("../../scenarios/", $name, ".txt")))),*]
    };
}

const SCENARIOS: &[(&str, &str)] = scenarios![
    "quorum",
    "siblings",
    "clock_truncation",
    "two_thresholds",
    "last_writer_wins",
    "size_limits",
    "overload",
    "hedged_read",
    "lost_reply",
    "late_write",
    "doubled_write",
    "sloppy_quorum",
    "missed_read",
    "holder_restarts",
    "late_hint",
    "hint_pace",
    "hint_limit",
    "hint_expiry",
    "hint_owner_leaves",
    "hint_holder_leaves",
    "read_repair",
    "blocking_read_repair",
    "anti_entropy",
    "membership",
    "writes_during_join",
    "two_changes",
    "replacement",
    "succession",
    "wiped_node",
    "detection",
    "tombstones",
    "live_settings",
    "commit_log",
    "bloom_filter",
];

/// The test guide, which lists what each scenario covers.
const DOCUMENT: &str = include_str!("../../../dev/xtask/README.md");

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn scenarios_produce_expected_output() {
    for (name, text) in SCENARIOS {
        let scenario = Scenario::parse(text).unwrap_or_else(|error| panic!("{name}.txt: {error}"));
        let result = scenario.run(text);
        if std::env::var_os(REWRITE_VARIABLE).is_some() {
            let path = format!("{}/scenarios/{name}.txt", env!("CARGO_MANIFEST_DIR"));
            std::fs::write(path, &result.rewritten).unwrap();
            continue;
        }
        let mismatches: Vec<String> = result
            .differences
            .iter()
            .map(|(line, expected, actual)| {
                format!("{name}.txt:{line}: expected {expected:#?}, saw {actual:#?}")
            })
            .collect();
        assert!(
            mismatches.is_empty(),
            "{}\nrewrite: {REWRITE_VARIABLE}=1 cargo test -p ringlab-sim scenario",
            mismatches.join("\n")
        );
        assert_eq!(
            result.rewritten, *text,
            "{name}: rewriting a passing scenario must not change it"
        );
    }
}

/// Returns the backticked names, except paths, in the guide's "Scenarios" section.
fn documented() -> Vec<&'static str> {
    let sections = DOCUMENT.split("\n## ");
    let sections = sections.filter(|section| section.starts_with("Scenarios\n"));
    let quoted = sections.flat_map(|section| section.split('`').skip(1).step_by(2));
    quoted.filter(|name| !name.contains(['/', '.'])).collect()
}

#[test]
fn docs_list_exactly_the_scenarios() {
    let (documented, scenarios) = (documented(), SCENARIOS.iter().map(|(name, _)| *name));
    for name in scenarios.clone() {
        assert!(
            documented.contains(&name),
            "xtask's README does not name {name}"
        );
    }
    for name in documented {
        assert!(
            scenarios.clone().any(|listed| listed == name),
            "no {name}.txt"
        );
    }
}

#[cfg(not(target_arch = "wasm32"))]
#[test]
fn every_scenario_file_is_listed() {
    let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios")).unwrap();
    for file in files {
        let name = file.unwrap().file_name().into_string().unwrap();
        let matches_file = |(listed, _): &(&str, _)| name.strip_suffix(".txt") == Some(listed);
        assert!(
            SCENARIOS.iter().any(matches_file),
            "{name} is not in the list"
        );
    }
}

#[test]
fn reports_output_mismatch() {
    let text = "nodes 3\n\n> put a 1 via 0\nstored by nobody\n";
    let result = Scenario::parse(text).unwrap().run(text);
    assert_eq!(result.differences.len(), 1);
    assert_eq!(result.differences[0].0, 3);
    assert!(!result.rewritten.contains("nobody"));
}

#[test]
fn accepts_maximum_clock_skew() {
    for skew in ["31536000000", "-31536000000"] {
        let text = format!("> skew 0 {skew}\n> get a via 0\nnothing by 0 1\n");
        let result = Scenario::parse(&text).unwrap().run(&text);
        assert_eq!(result.rewritten.lines().count(), 3, "{result:?}");
    }
}

#[test]
fn parse_errors_give_position() {
    for (text, line, column, expected) in [
        ("nodes many", 1, 7, "a node count"),
        ("nodes 0", 1, 7, "1 to 64"),
        ("quorum 3 2", 1, 11, "w, from 1 to n"),
        ("quorum 3 4 2", 1, 1, "r is 4; it is at most 3, which is n"),
        ("set gossips on", 1, 5, "unknown setting \"gossips\""),
        ("set gossip maybe", 1, 12, "it must be from off to on"),
        ("set tombstone-grace 0s", 1, 21, "it must be from 2 ms to"),
        ("set tombstone-grace 5s", 1, 1, "just below tombstone-grace"),
        ("> set w 65 via 0", 1, 9, "it must be from 1 to"),
        ("> set w 3", 1, 10, "`via`"),
        ("> fill 1001 via 0", 1, 8, "1 to 1000"),
        ("> flood 20001 via 0", 1, 9, "1 to 20000"),
        ("sleepy", 1, 1, "nodes, quorum"),
        ("nodes 3\n\n> leap 1", 3, 3, "get, put"),
        ("> put a 1 to 0", 1, 11, "`via`"),
        ("> put a #1 via 0", 1, 9, "at most 1 MiB"),
        ("> get > via 0", 1, 7, "at most 64 KiB"),
        ("> put a 1 via x", 1, 15, "a node id"),
        ("> get a via 0 as 17", 1, 18, "0 to 9"),
        ("> run 3 s", 1, 7, "250ms or 3s"),
        ("> run 31536001s", 1, 7, "at most a year"),
        ("> skew 0 9223372036854775807", 1, 10, "at most a year"),
        ("> skew 0 -31536000001", 1, 10, "at most a year"),
        ("> heal all", 1, 8, "the end of the line"),
        ("> partition 0 | x", 1, 17, "or `|`"),
        ("> heal\n\nnodes 3", 3, 1, "a step"),
    ] {
        let error = Scenario::parse(text).unwrap_err();
        assert_eq!(
            (error.line, error.column),
            (line, column),
            "{text:?}: {error}"
        );
        assert!(error.expected.contains(expected), "{text:?}: {error}");
    }
}
