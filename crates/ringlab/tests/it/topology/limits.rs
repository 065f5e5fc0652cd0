//! The planner on inputs beyond its limits, and on no keys at all.

use ringlab::plan::{self, Change, Options, Step};

use super::*;

#[test]
fn balance_stops_once_it_has_built_its_points() {
    // Each candidate has about 160 points for each of 400 units of weight.
    let topology =
        parse("upstream a { hash $x consistent; server a:1 weight=300; server b:1 weight=100; }")
            .unwrap();
    let mut options = Options::default();
    (options.search_points, options.budget) = (10_000, 1.0);
    let mut analysis = plan::balance(&topology, &options).unwrap();
    for key in headlines::keys() {
        analysis.push(key.as_bytes(), 1, None).unwrap();
    }
    assert_eq!(analysis.step(), Ok(Step::Working(1.0)));
    let Ok(Step::Done(balance)) = analysis.step() else {
        panic!("the search went on");
    };
    assert!(balance.peak_after < balance.peak_before);
    assert!(
        balance
            .notes
            .iter()
            .any(|note| note.contains("stopped early"))
    );
}

#[test]
fn hot_keys_are_found_after_repeats_are_no_longer_recognized() {
    const ROWS: u64 = 400_000;
    let mut options = Options::default();
    options.tracked_keys = 60_000;
    let mut analysis = plan::plan(&parse("a\nb\n").unwrap(), &Change::default(), &options).unwrap();
    for row in 0..ROWS {
        // Every other row repeats an early key, so both kinds keep filling the table.
        let key = if row % 2 == 0 { row } else { row / 2 % 59_999 };
        analysis.push(key.to_string().as_bytes(), 1, None).unwrap();
        if row >= ROWS / 2 && row % 1_000 == 0 {
            analysis.push(b"late", 1, None).unwrap();
        }
    }
    let plan = analysis.finish().unwrap();
    assert!(plan.input.unchecked_rows > 100_000);
    let hottest = &plan.hot_keys[0];
    assert_eq!((hottest.key.as_str(), hottest.is_exact), ("late", false));
    assert!((180..=200).contains(&hottest.load.requests), "{hottest:?}");
}

#[test]
fn the_hash_space_suits_every_kind_of_key() {
    let ring = "Datacenter: a\n10.0.0.1 r Up Normal 1 KiB ? 0\n10.0.0.2 r Up Normal 1 KiB ? 4611686018427387904\n";
    let mut options = ParseOptions::default();
    options.replicas = Some(1);
    options.key_type = Some(
        "date,tinyint,smallint,boolean,blob,inet,uuid,timestamp,float"
            .parse()
            .unwrap(),
    );
    let cassandra = Topology::parse(ring.as_bytes(), &options).unwrap();
    let by_client =
        parse("backend a\n balance source\n server a h:1 weight 3\n server b h:2\n").unwrap();
    for topology in [cassandra, by_client] {
        let analysis = plan::plan(&topology, &Change::default(), &Options::default()).unwrap();
        let plan = analysis.with_hash_space().finish().unwrap();
        let share = plan.nodes[0].before.keys as f64 / plan.input.total.keys as f64;
        assert!((share - 0.75).abs() < 0.005, "{}", plan.summary);
    }
}
