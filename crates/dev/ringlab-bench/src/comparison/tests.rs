//! Checks the comparison's statistics on inputs with known results.

use ringlab::placement::registry::Descriptor;

use super::contender::Contender;
use super::exact::{self, ExactResults};
use super::measures::{Shares, misplaced, relocated, shares};
use super::published::Published;
use super::subject::{Change, Subject, node, resizing};
use super::timed::Timings;
use super::{Comparison, Row, SIZES, page, plot};

fn named(name: &str) -> Descriptor {
    name.parse().unwrap()
}

fn keys(count: usize) -> Vec<String> {
    (0..count).map(|number| format!("key:{number}")).collect()
}

fn measured(contender: Contender, nodes: usize) -> ExactResults {
    let keys = keys(5_000);
    let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
    exact::measure(contender, nodes, &keys)
}

#[test]
fn shares_are_relative_to_mean() {
    let actual = shares(&[0, 0, 0, 1, 1, 1, 1, 2], 4);
    let (min, max) = (0.0, 2.0);
    assert_eq!(actual, Shares { min, max });
}

#[test]
fn misplaced_counts_moves_between_surviving_nodes() {
    let before = [0, 1, 2, 3];
    // Nodes 0 to 2 survive, so only the move from 1 to 2 is unnecessary.
    assert_eq!(misplaced(&before, &[0, 2, 3, 0], 3), 0.25);
    assert_eq!(misplaced(&before, &before, 3), 0.0);
    assert_eq!(relocated(&before, &[0, 2, 3, 0]), 0.75);
}

#[test]
fn monotonicity_matches_theory() {
    let ours = [
        named("ring"),
        named("jump"),
        named("anchor"),
        named("rendezvous"),
    ];
    let published = Published::ALL.map(Contender::Published);
    for contender in ours.map(Contender::Ringlab).into_iter().chain(published) {
        let exact = measured(contender, 50);
        assert_eq!(exact.leaving, [0.0; 3], "{contender}");
        assert_eq!(exact.returning, [0.0; 3], "{contender}");
        assert_eq!(exact.relocated, [0.0; 3], "{contender}");
    }
    // Partitions move the minimum, but do not return to their original owners.
    let partitions = measured(Contender::Ringlab(named("partitions")), 50);
    assert_eq!(partitions.leaving, [0.0; 3]);
    let [tenth, _, half] = measured(Contender::Ringlab(named("modulo")), 50).leaving;
    // From 50 to 45 nodes, a key stays only if both remainders agree: 45 of every 450 hashes.
    assert!((0.78..0.82).contains(&tenth), "{tenth}");
    // From 50 to 25 nodes, every remainder below 25 is unchanged.
    assert_eq!(half, 0.0);
    let maglev = measured(Contender::Ringlab(named("maglev")), 50).leaving[0];
    assert!(maglev > 0.0 && maglev < tenth / 4.0, "{maglev}");
}

#[test]
fn bounded_loads_cap_imbalance() {
    let ring = measured(Contender::Ringlab(named("ring")), 100);
    let bounded = measured(Contender::Ringlab(named("bounded-loads")), 100);
    // The cap is 1.25 times the mean of 50 keys, rounded up.
    assert!(bounded.balance.max <= 63.0 / 50.0, "{bounded:?}");
    // Rounding up adds at most one key, and there are at most 151 nodes.
    assert!(bounded.resized.max <= 1.25 + 151.0 / 5_000.0, "{bounded:?}");
    assert!(ring.balance.max > bounded.balance.max, "{ring:?}");
}

#[test]
fn measures_retained_memory() {
    let bytes_per_node = |algorithm, nodes| {
        let subject = Subject::new(Contender::Ringlab(algorithm), nodes);
        subject.bytes / nodes as i64
    };
    let names = bytes_per_node(named("modulo"), 1_000);
    assert!(names > node(0).name.as_str().len() as i64, "{names}");
    // Jump and modulo differ by only a few bytes in total.
    assert!((bytes_per_node(named("jump"), 1_000) - names).abs() <= 1);
    // 160 points of at least eight bytes.
    assert!(bytes_per_node(named("ring"), 1_000) > names + 160 * 8);
    // Dx adds two u32 map entries and two bitmap bits per node.
    let dx = Subject::new(Contender::Published(Published::Dx), 1_024).bytes / 1_024;
    assert!(dx <= bytes_per_node(named("modulo"), 1_024) + 4 + 4, "{dx}");
}

/// Covers every size up to just past a power of two.
#[test]
fn published_algorithms_are_balanced_and_monotone() {
    let keys = keys(20_000);
    let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
    for published in Published::ALL.map(Contender::Published) {
        let mut subject = Subject::new(published, 1);
        let mut before = subject.owners(&keys);
        for nodes in 2..=34 {
            subject.change_in_place(Change::Add(nodes - 1));
            let after = subject.owners(&keys);
            let stays = |(old, new): (&usize, &usize)| old == new || *new == nodes - 1;
            assert!(before.iter().zip(&after).all(stays), "{published}: {nodes}");
            let Shares { min, max } = shares(&after, nodes);
            assert!(
                min > 0.8 && max < 1.2,
                "{published}, {nodes}: {min} to {max}"
            );
            before = after;
        }
    }
}

/// Justifies the single rebuild in `Subject::change`.
#[test]
fn single_rebuild_matches_incremental_changes() {
    let keys = keys(2_000);
    let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
    for contender in Contender::all().filter(|contender| contender.rebuilds_on_change()) {
        let mut at_once = Subject::new(contender, 10);
        let mut one_by_one = Subject::new(contender, 10);
        let changes = resizing(contender, 10);
        at_once.change(&changes);
        changes
            .iter()
            .for_each(|&change| one_by_one.change_in_place(change));
        assert_eq!(
            at_once.owners(&keys),
            one_by_one.owners(&keys),
            "{contender}"
        );
    }
}

#[test]
fn resizing_stays_in_bounds_and_removes_from_end() {
    for nodes in SIZES {
        let mut count = nodes;
        for change in resizing(Contender::Ringlab(named("jump")), nodes) {
            match change {
                Change::Add(_) => count += 1,
                Change::Remove(index) => {
                    assert_eq!(index, count - 1);
                    count -= 1;
                }
            }
            // Each round adds at least one node even at the limit, as the survey's tool does.
            assert!(
                (nodes / 2 - 1..=nodes * 3 / 2 + 1).contains(&count),
                "{nodes}: {count}"
            );
        }
    }
}

#[test]
fn page_and_plots_cover_all_placements() {
    let sample = |contender| Row {
        exact: ExactResults {
            nodes: page::TABLE_NODES,
            ..measured(contender, 10)
        },
        timed: Timings {
            lookup: vec![20.0],
            build: vec![3_000.0],
            resize: vec![1_500.0],
        },
    };
    let rows = Contender::all().map(sample).collect();
    let comparison = Comparison {
        rows,
        machine: "a machine".to_owned(),
    };
    let page = page::page("Advice.\n\n", &comparison);
    assert!(page.starts_with("Advice.\n\n### Results\n"));
    assert_eq!(page::page(&page, &comparison), page);
    for contender in Contender::general_purpose() {
        let rows = page
            .lines()
            .filter(|line| line.starts_with(&format!("| {contender} |")));
        let can_be_chosen = matches!(contender, Contender::Ringlab(_));
        assert_eq!(rows.count(), usize::from(can_be_chosen), "{contender}");
    }
    let csv = page::csv(&comparison);
    let widths: Vec<usize> = csv.lines().map(|line| line.split(',').count()).collect();
    assert_eq!(widths, vec![widths[0]; 1 + Contender::all().count()]);
    for plot in &plot::PLOTS {
        let svg = plot::svg(plot, &comparison).expect("the plot renders");
        assert!(
            svg.starts_with("<svg") && svg.contains(plot.title),
            "{}",
            plot.name
        );
        assert!(page.contains(&format!("comparison/{}.svg", plot.name)));
        assert!(svg.contains("modulo"), "{}", plot.name);
    }
}
