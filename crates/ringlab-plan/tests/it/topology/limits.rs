//! The planner on inputs beyond its limits, and on no keys at all.

use ringlab_plan::placement::PlacementError;
use ringlab_plan::placement::registry;
use ringlab_plan::plan::{self, Change, Options, Report, Step};

use super::*;

#[test]
#[ignore = "nightly: slow"]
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
#[ignore = "nightly: slow"]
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
#[ignore = "nightly: slow"]
fn the_hash_space_suits_every_kind_of_key() {
    let ring = "Datacenter: a\n10.0.0.1 r Up Normal 1 KiB ? 0\n10.0.0.2 r Up Normal 1 KiB ? 4611686018427387904\n";
    let mut options = for_planner();
    (options.replicas, options.simple_strategy) = (Some(1), true);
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

#[test]
#[ignore = "nightly: slow"]
fn a_change_to_another_kind_of_key_is_estimated_or_unknown() {
    let backend = |balance| {
        parse(&format!(
            "backend a\n balance {balance}\n server a h:1\n server b h:2\n"
        ))
    };
    let change = Change::To(backend("source").unwrap().into());
    let analysis =
        || plan::plan(&backend("hdr(key)").unwrap(), &change, &Options::default()).unwrap();
    let estimate = analysis().with_hash_space().finish().unwrap();
    let after = estimate.nodes.iter().map(|node| node.after.keys);
    assert_eq!(after.sum::<u64>(), estimate.input.total.keys);

    let text = headlines::run(analysis()).document().text(10);
    assert!(
        text.contains("\n\nWhat the change moves is unknown"),
        "{text}"
    );
    assert!(!text.contains("Copies to make") && !text.contains("Keys after"));
}

#[test]
#[ignore = "nightly: slow"]
fn a_plan_for_an_empty_input_has_fair_shares_and_no_counts() {
    for text in ["a\nb\nc\n".to_owned(), fixture("redis-slots.txt")] {
        let topology = parse(&text).unwrap();
        let change = Change::Edits(vec![Edit::Add(topology.new_node("d:81").unwrap())]);
        let analysis = plan::plan(&topology, &change, &Options::default()).unwrap();
        let text = analysis.finish().unwrap().document().text(10);
        assert!(text.contains("Fair share after") && text.contains("25.0%"));
        assert!(!text.contains("Copies to make") && !text.contains("Peak load"));
    }
}

#[test]
#[ignore = "nightly: slow"]
fn too_many_points_name_the_heaviest_node() {
    let check = |error: String| {
        let culprit = "b:81 has the highest weight, 20000000;";
        assert!(error.contains(culprit), "{error}");
    };
    for text in [
        "upstream p { hash $x consistent; server a:81; server b:81 weight=20000000; }",
        "upstream p { hash $x; server a:81; server b:81 weight=20000000; }",
        "p:\n distribution: modula\n servers:\n - a:81:1\n - b:81:20000000\n",
    ] {
        check(parse(text).unwrap_err().to_string());
        let mut light = parse(&text.replace("20000000", "1")).unwrap();
        let edit = Edit::Reweight("b:81".into(), 2e7);
        let error = light.apply(&[edit]).unwrap_err();
        assert!(matches!(error, PlacementError::Full { .. }), "{error:?}");
        check(error.to_string());
    }
    assert!(
        parse("a\nb 500\n")
            .unwrap_err()
            .to_string()
            .contains("b=500")
    );
    let is_full = |error: &String| error.contains("holds at most") || error.contains("too many");
    let mut refusals = 0;
    for placement in registry::all() {
        let mut options = for_planner();
        options.algorithm = Some(placement);
        options.virtual_nodes = (placement.name() == "ring").then_some(4_096);
        for weight in ["50", "20000000"] {
            let list = format!("b:81 {weight}\nc:81 {weight}\n");
            let error = Topology::parse(list.as_bytes(), &options).err();
            let error = error.map(|error| error.to_string());
            if let Some(error) = error.filter(is_full) {
                check(error.replace(", 50;", ", 20000000;"));
                refusals += 1;
            }
        }
    }
    assert!(refusals >= 4, "{refusals}");
}
