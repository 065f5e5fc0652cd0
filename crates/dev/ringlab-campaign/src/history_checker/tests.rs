//! Tests that the checker accepts valid histories and rejects corrupted ones and injected bugs.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::injected_bug::InjectedBug;
use crate::script::Keep;
use crate::trial::Trial;

/// Number of simulated runs to check.
const SEEDS: u64 = if cfg!(target_arch = "wasm32") { 5 } else { 200 };

fn check_text(text: &str) -> Vec<String> {
    let history = OperationHistory::read(text).unwrap_or_else(|error| panic!("{error}: {text}"));
    check_history(&history)
        .iter()
        .map(HistoryViolation::to_string)
        .collect()
}

/// A valid history with two users, a preloaded key, a new key and a set. Each line is `began ended
/// user key what end`.
const VALID: &[&str] = &[
    r#"10 20 0 key-0 {"Read":["1"]} Done"#,
    r#"30 40 0 key-0 {"Wrote":{"value":"0.1","replaced":["1"]}} Done"#,
    r#"35 45 1 key-0 {"Wrote":{"value":"1.1","replaced":["1"]}} Done"#,
    r#"50 60 1 key-0 {"Read":["0.1","1.1"]} Done"#,
    r#"50 70 0 key-0 {"Wrote":{"value":"0.2","replaced":["0.1","1.1"]}} Unknown"#,
    r#"80 90 1 key-0 {"Read":["0.1","1.1"]} Done"#,
    r#"91 95 1 key-0 {"Read":["0.2"]} Done"#,
    r#"96 97 1 key-1 {"Wrote":{"value":"1.2","replaced":[]}} Refused"#,
    r#"98 99 1 key-1 {"Wrote":{"value":"1.3","replaced":[]}} Done"#,
    r#"100 110 1 key-1 {"Deleted":["1.3"]} Done"#,
    r#"120 130 0 key-1 {"Read":[]} Done"#,
    r#"140 150 0 set-0 {"Added":"0.3"} Done"#,
    r#"141 151 1 set-0 {"Added":"1.4"} Done"#,
    r#"160 170 0 set-0 {"Read":["0.3,1.4"]} Done"#,
    r#"210 220 0 set-0 {"Read":["0.3","1.4,0.3"]} Done"#,
];

fn text(regular: bool, operations: &[&str]) -> String {
    let guarantees =
        format!(r#"{{"regular":{regular},"exact":true,"settled":200,"loaded":{{"key-0":"1"}}}}"#);
    let operations = operations.iter().map(|operation| {
        let fields: Vec<&str> = operation.split(' ').collect();
        let [began, ended, user, key, what, end] = fields[..] else {
            panic!("{operation}");
        };
        let (before, after) = (format!(r#""key":"{key}","what":{what}"#), r#""writes":1"#);
        format!(
            r#"{{"began":{began},"ended":{ended},"user":{user},{before},{after},"end":"{end}"}}"#
        )
    });
    [guarantees]
        .into_iter()
        .chain(operations)
        .collect::<Vec<_>>()
        .join("\n")
}

#[test]
fn accepts_valid_history() {
    assert_eq!(check_text(&text(true, VALID)), [""; 0]);
}

/// Corruptions of [`VALID`] as (index, replacement operation, expected message).
const CORRUPTIONS: &[(usize, &str, &str)] = &[
    (
        0,
        r#"10 20 0 key-0 {"Read":[]} Done"#,
        "line 2: key-0: the read does not see the preloaded value",
    ),
    (
        0,
        r#"10 20 0 key-0 {"Read":["7"]} Done"#,
        "line 2: key-0: the read returned `7`, which was never written",
    ),
    (
        0,
        r#"10 20 0 key-0 {"Read":["1","0.2"]} Done"#,
        "line 2: key-0: the read returned `0.2` before it was written",
    ),
    (
        3,
        r#"50 60 1 key-0 {"Read":["1.1"]} Done"#,
        "line 5: key-0: the read does not see the write of line 3",
    ),
    (
        3,
        r#"50 60 1 key-0 {"Read":["0.1","1.1","1"]} Done"#,
        "line 5: key-0: the read returned the preloaded value, which the write of line 3 had superseded",
    ),
    (
        2,
        r#"35 45 1 key-0 {"Wrote":{"value":"0.1","replaced":["1"]}} Done"#,
        "line 4: key-0: `0.1` is written a second time",
    ),
    (
        10,
        r#"120 130 0 key-1 {"Read":["1.2"]} Done"#,
        "line 12: key-1: the read returned `1.2`, which was refused",
    ),
    (
        10,
        r#"120 130 0 key-1 {"Read":["1.3"]} Done"#,
        "line 12: key-1: the read returned the write of line 10, which the deletion of line 11 had superseded",
    ),
    (
        9,
        r#"100 110 1 key-1 {"Deleted":["1.3"]} Refused"#,
        "line 12: key-1: the read does not see the write of line 10",
    ),
    (
        13,
        r#"160 170 0 set-0 {"Read":["0.3"]} Done"#,
        "line 15: set-0: the set lacks `1.4`, acknowledged in line 14",
    ),
    (
        14,
        r#"210 220 0 set-0 {"Read":["0.3"]} Done"#,
        "line 16: set-0: the set lacks `1.4`, acknowledged in line 14",
    ),
    (
        14,
        r#"210 220 0 set-0 {"Read":["0.3,1.4,9"]} Done"#,
        "line 16: set-0: the set contains `9`, which was never added",
    ),
    (
        14,
        r#"210 220 0 set-0 {"Read":["0.3,1.4"]} Unknown"#,
        "line 13: set-0: the set has no final read",
    ),
    (
        12,
        r#"141 151 1 set-0 {"Added":"1.4"} Refused"#,
        "line 15: set-0: the set contains `1.4`, which was refused",
    ),
    (
        12,
        r#"221 231 1 set-0 {"Added":"1.4"} Done"#,
        "line 15: set-0: the set contains `1.4` before it was added",
    ),
    (
        12,
        r#"141 151 1 set-0 {"Added":"0.3"} Done"#,
        "line 14: set-0: `0.3` is added a second time",
    ),
];

#[test]
fn reports_each_corruption() {
    for &(index, operation, reason) in CORRUPTIONS {
        let mut operations = VALID.to_vec();
        operations[index] = operation;
        let violations = check_text(&text(true, &operations));
        let is_reported = violations
            .iter()
            .any(|violation| violation.starts_with(reason));
        assert!(is_reported, "{reason}: {violations:?}");
    }
}

#[test]
fn checks_only_declared_guarantees() {
    let mut operations = VALID.to_vec();
    operations[3] = r#"50 60 1 key-0 {"Read":["1.1"]} Done"#;
    operations[13] = r#"160 170 0 set-0 {"Read":[]} Done"#;
    assert_eq!(check_text(&text(false, &operations)), [""; 0]);
    let late = r#"210 220 1 key-0 {"Read":["1.1"]} Done"#;
    operations.push(late);
    assert_eq!(
        check_text(&text(false, &operations)),
        ["line 17: key-0: the read does not see the write of line 3, acknowledged before it"],
        "reads after convergence must see all writes"
    );
}

#[test]
#[ignore = "nightly: long campaign"]
fn accepts_simulated_histories() {
    let mut regular = 0;
    for seed in 0..SEEDS {
        let verdict = Trial::from_seed(seed).run(&Keep::All);
        let text = verdict.chronicle.write().unwrap();
        regular += u64::from(verdict.chronicle.promises.regular);
        let replay =
            format!("cargo xtask sim --seed {seed} --export x && cargo xtask sim --check x");
        assert_eq!(check_text(&text), [""; 0], "replay: {replay}");
    }
    assert!(
        regular > SEEDS / 10,
        "only {regular} runs guarantee regular reads"
    );
}

#[test]
#[ignore = "nightly: long campaign"]
fn detects_injected_bugs() {
    for bug in [
        InjectedBug::CopyNotStored,
        InjectedBug::VersionAlone,
        InjectedBug::ContextIgnored,
    ] {
        let is_detected = |seed| {
            let verdict = Trial::from_seed(seed).run_with_bug(bug);
            !check_history(&verdict.chronicle).is_empty()
        };
        assert!((0..200).any(is_detected), "{bug:?} was not detected");
    }
}
