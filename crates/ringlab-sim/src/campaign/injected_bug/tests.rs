//! Each planted bug is caught by the checker that is there for it, within a few seeds.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::campaign::run;
use crate::campaign::script::{Keep, Script};

/// Seeds in which a planted bug must show.
const SEEDS: u64 = 500;

#[test]
fn every_planted_bug_is_caught_by_its_checker() {
    for &(sabotage, check) in CAUGHT_BY {
        let catches = |seed| {
            let verdict = run::sabotaged(&Script::of(seed), &Keep::All, sabotage);
            let violations = verdict.violations.iter();
            violations
                .map(|violation| violation.check)
                .any(|caught| caught == check)
        };
        let caught = (0..SEEDS).find(|&seed| catches(seed));
        assert!(
            caught.is_some(),
            "{check:?} misses {sabotage:?} in {SEEDS} seeds"
        );
    }
}

const DOCUMENT: &str = include_str!("../../../../../docs/tests.md");

/// How many invariants there are under each letter.
const INVARIANTS: [(char, u32); 10] = [
    ('A', 7),
    ('C', 7),
    ('D', 4),
    ('H', 5),
    ('L', 3),
    ('M', 6),
    ('Q', 6),
    ('R', 6),
    ('S', 6),
    ('X', 3),
];

#[test]
fn the_document_has_a_planted_bug_for_every_invariant_in_order() {
    let lines = DOCUMENT.lines();
    let table = lines.skip_while(|line| !line.starts_with("| invariant |"));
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
fn the_document_names_every_planted_bug_beside_its_checker() {
    for (sabotage, check) in CAUGHT_BY {
        let (sabotage, check) = (format!("`{sabotage:?}`"), format!("| `{check:?}` |"));
        let mut lines = DOCUMENT.lines();
        let is_there = lines.any(|line| line.contains(&check) && line.contains(&sabotage));
        assert!(is_there, "docs/tests.md: {check} {sabotage}");
    }
}

#[test]
fn every_checker_has_a_planted_bug() {
    for check in Check::ALL {
        let has_one = CAUGHT_BY.iter().any(|(_, caught)| *caught == check);
        assert!(has_one, "nothing shows that {check:?} can fail");
    }
}
