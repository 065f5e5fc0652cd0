//! Tests that every injected bug is caught and documented.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::trial::Trial;

/// The number of seeds within which each bug must be caught.
const SEEDS: u64 = 500;

#[test]
#[ignore = "nightly: long campaign"]
fn every_bug_is_caught() {
    for &(bug, check) in CAUGHT_BY {
        let catches = |seed| {
            let verdict = Trial::from_seed(seed).run_with_bug(bug);
            let violations = verdict.violations.iter();
            violations
                .map(|violation| violation.check)
                .any(|caught| caught == check)
        };
        let caught = (0..SEEDS).find(|&seed| catches(seed));
        assert!(
            caught.is_some(),
            "{check:?} misses {bug:?} in {SEEDS} seeds"
        );
    }
}

const DOCUMENT: &str = include_str!("../../INVARIANTS.md");

/// The number of invariants in each lettered group.
const INVARIANTS: [(char, u32); 11] = [
    ('A', 7),
    ('C', 10),
    ('D', 7),
    ('H', 5),
    ('K', 9),
    ('L', 3),
    ('M', 6),
    ('Q', 6),
    ('R', 6),
    ('S', 6),
    ('X', 3),
];

#[test]
fn docs_list_every_invariant_in_order() {
    let lines = DOCUMENT.lines();
    let table = lines.skip_while(|line| !line.starts_with("| Invariant |"));
    let rows = table.skip(2).take_while(|line| line.starts_with('|'));
    let labels = rows.filter_map(|row| row.trim_start_matches("| ").split_once(':'));
    let mut labels: Vec<String> = labels.map(|(label, _)| label.to_owned()).collect();
    labels.dedup();
    let all = INVARIANTS.iter().flat_map(|&(letter, count)| {
        let numbers = 1..=count;
        numbers.map(move |number| format!("{letter}{number}"))
    });
    assert_eq!(labels, Vec::from_iter(all));
}

#[test]
fn docs_pair_every_bug_with_its_check() {
    for (bug, check) in CAUGHT_BY {
        let (bug, check) = (format!("`{bug:?}`"), format!("[`{check:?}`]"));
        let mut lines = DOCUMENT.lines();
        let is_listed = lines.any(|line| line.contains(&check) && line.contains(&bug));
        assert!(is_listed, "INVARIANTS.md: {check} {bug}");
    }
}

#[test]
fn every_check_has_a_bug() {
    for check in Check::ALL {
        let has_one = CAUGHT_BY.iter().any(|(_, caught)| *caught == check);
        assert!(has_one, "no injected bug exercises {check:?}");
    }
}
