//! Checks that each claim of a headline follows from the owners, over random clusters and changes.

use proptest::prelude::*;
use proptest::test_runner::{Config, TestRng, TestRunner};
use ringlab_plan::internal::format::{count, percent};
use ringlab_plan::plan::{self, Analysis, Change, Location, Options};

use super::*;

pub(super) const KEYS: u64 = 60;

pub(super) fn keys() -> impl Iterator<Item = String> {
    (0..KEYS).map(|number| format!("{:x}", number.wrapping_mul(0x9e37_79b9_7f4a_7c15)))
}

pub(super) fn run<R>(mut analysis: Analysis<R>) -> R {
    keys().for_each(|key| analysis.push(key.as_bytes(), 1, None).unwrap());
    analysis.finish().unwrap()
}

/// Checks that a summary is short, and returns it with the notes, which have what did not fit.
#[track_caller]
pub(super) fn sentences(summary: &str, notes: &[String]) -> String {
    assert!(summary.split(". ").count() <= 4, "{summary}");
    format!("{summary} {}", notes.join(" "))
}

pub(super) fn runner() -> TestRunner {
    let config = Config {
        failure_persistence: None,
        ..Config::with_cases(60)
    };
    TestRunner::new_with_rng(
        config.clone(),
        TestRng::deterministic_rng(config.rng_algorithm),
    )
}

#[test]
fn headlines_follow_from_the_owners() {
    let algorithms =
        prop::sample::select(&["ring", "twemproxy", "nginx", "carbon_ch", "dalli"][..]);
    let changes = prop::collection::vec(0_u8..6, 3..7);
    let property = |(algorithm, replicas, steps): (&str, usize, Vec<u8>)| {
        let names: Vec<_> = (0..steps.len()).map(|node| format!("n{node}")).collect();
        let before = parse(&format!(
            "algorithm: {algorithm}\nreplicas: {replicas}\nnodes: [spare, {}]",
            names.join(", ")
        ))
        .unwrap();
        let edits = names
            .iter()
            .zip(steps)
            .filter_map(|(name, step)| match step {
                0 => Some(Edit::Remove(name.clone())),
                1 => Some(Edit::Disable(name.clone())),
                2 => Some(Edit::Add(before.new_node(&format!("{name}-new")).unwrap())),
                _ => None,
            });
        let change = Change::Edits(edits.chain([Edit::Enable("spare".into())]).collect());
        let after = change.apply(&before, &[]).unwrap();
        let owners =
            |topology: &Topology, key: &str| Location::new(topology, key.as_bytes()).owners;
        let keys_where = |test: fn(Vec<String>, Vec<String>) -> bool| {
            keys()
                .filter(|key| test(owners(&before, key), owners(&after, key)))
                .count() as u64
        };
        let amount = |keys: u64| {
            format!(
                "{} of {KEYS} keys ({})",
                count(keys),
                percent(keys as f64 / KEYS as f64)
            )
        };
        let copies = replicas.min(after.nodes().len());
        let quorum = if algorithm == "carbon_ch" {
            1
        } else {
            copies / 2 + 1
        };
        let is_short = |key: &String| (1..quorum).contains(&owners(&after, key).len());
        let without_quorum = keys().filter(is_short).count() as u64;
        let losses = [
            (keys_where(|_, new| new.is_empty()), "without a server"),
            (
                without_quorum,
                &format!("without a quorum of {quorum} copies"),
            ),
            (
                keys_where(|old, new| (1..old.len()).contains(&new.len())),
                "with fewer copies than today",
            ),
        ];
        let mut expected: String = losses
            .iter()
            .filter(|(keys, _)| *keys > 0)
            .map(|(keys, loss)| format!("The change leaves {} {loss}. ", amount(*keys)))
            .collect();
        expected += &format!(
            "The change moves {}.",
            amount(keys_where(|old, new| {
                new.iter().any(|node| !old.contains(node))
                    && old.iter().any(|node| !new.contains(node))
            }))
        );
        let summary = run(plan::plan(&before, &change, &Options::default()).unwrap()).summary;
        prop_assert!(summary.starts_with(&expected), "{summary}\n{expected}");

        let failures = run(plan::failures(&after, &Options::default()).unwrap());
        let survives = |node: &String| {
            keys().all(|key| {
                owners(&after, &key)
                    .iter()
                    .filter(|&owner| owner != node)
                    .count()
                    >= failures.write_quorum
            })
        };
        let is_safe = after
            .nodes()
            .iter()
            .filter(|node| !node.is_down)
            .all(|node| survives(&node.name));
        prop_assert_eq!(
            sentences(&failures.summary, &failures.notes).contains("if any one node fails"),
            is_safe,
            "{}",
            failures.summary
        );
        prop_assert_eq!(
            failures.summary.contains("already down"),
            after.nodes().iter().any(|node| node.is_down)
        );
        Ok(())
    };
    runner()
        .run(&(algorithms, 1_usize..4, changes), property)
        .unwrap();
}
