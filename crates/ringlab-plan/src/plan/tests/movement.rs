//! Plans and the keys to migrate.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[track_caller]
fn checked_plan(before: &Topology, change: &Change, options: &Options) -> Plan {
    let keys = keys(2_000);
    let plan = run(plan(before, change, options), &keys);
    let after = change.apply(before, &plan.slot_moves).unwrap();
    let (old, new) = (loads(before, &keys), loads(&after, &keys));
    for node in &plan.nodes {
        assert_eq!(
            node.before,
            old.get(&node.name).copied().unwrap_or_default()
        );
        assert_eq!(node.after, new.get(&node.name).copied().unwrap_or_default());
    }
    assert_eq!(plan.moved + plan.gained, moved(before, &after, &keys));

    let (mut migration, mut transfers) =
        (Migration::new(before, &after), BTreeMap::<_, Load>::new());
    for (key, load) in &keys {
        let (sources, mut targets) = (holders(before, key), holders(&after, key));
        targets.retain(|node| !sources.contains(node));
        let copies: Vec<_> = migration.moves(key.as_bytes()).collect();
        assert!(copies.iter().map(|copy| copy.to).eq(&targets));
        for MovedKey { from, to, .. } in copies {
            assert!(sources.iter().any(|source| source == from));
            *transfers
                .entry((from.to_owned(), to.to_owned()))
                .or_default() += *load;
        }
        assert_eq!(migration.moves(key.as_bytes()).count(), 0);
    }
    let planned = plan
        .transfers
        .iter()
        .cloned()
        .map(|row| ((row.from, row.to), row.load));
    assert_eq!(transfers, planned.collect());
    plan
}

#[test]
#[ignore = "nightly: long campaign"]
fn every_placement_matches_a_count() {
    let all = registry::all()
        .filter(|entry| entry.family() == Family::General || entry.system().is_some());
    let all = all.map(|algorithm| Topology::new(algorithm, nodes(5)).unwrap());
    for before in all.chain([replicated()]) {
        let change = Change::Edits(vec![Edit::Remove("192.0.2.5:80".into()), add()]);
        let plan = checked_plan(&before, &change, &Options::default());
        assert!(
            (1..=plan.copied.keys).contains(&plan.minimum_copies),
            "{before:?}"
        );
        checked_plan(
            &before,
            &Change::To(replicated().into()),
            &Options::default(),
        );
    }
}

#[test]
fn a_join_is_minimal_on_a_ring_and_limited_by_the_new_node() {
    let (change, options) = (
        Change::Edits(vec![add()]),
        Options {
            bandwidth: 1e3,
            ..Options::default()
        },
    );
    let ring = checked_plan(&cluster("ring"), &change, &options);
    assert_eq!(ring.minimum_copies, ring.moved.keys);
    assert_close(ring.ideal_share, 1.0 / 6.0);
    assert_eq!(ring.peak_extra_bytes, Some(ring.moved.bytes));
    assert_eq!(ring.seconds, Some(ring.moved.bytes as f64 / 1e3));
    let modulo = checked_plan(&cluster("modulo"), &change, &options);
    assert!(modulo.copied.keys > 4 * modulo.minimum_copies);
}

#[test]
fn redis_slots_even_out_the_chosen_measure() {
    let remove = || Edit::Remove("192.0.2.1:80".into());
    for edits in [vec![add()], vec![remove()], vec![remove(), add()]] {
        for by in [Measure::Keys, Measure::Bytes, Measure::Requests] {
            let options = Options {
                by: Some(by),
                ..Options::default()
            };
            let plan = checked_plan(&redis(), &Change::Edits(edits.clone()), &options);
            assert!(plan.peak_after < 1.02, "{by}: {plan:?}");
            assert_eq!(
                plan.moved,
                plan.slot_moves.iter().map(|slots| slots.load).sum()
            );
            assert_eq!(plan.copied.keys, plan.minimum_copies);
        }
    }
}

#[test]
fn a_new_redis_master_gets_its_share_of_sparse_slots_in_few_ranges() {
    let options = Options {
        by: Some(Measure::Keys),
        ..Options::default()
    };
    for count in [300, 2_999, 20_000] {
        let change = Change::Edits(vec![add()]);
        let plan = run(plan(&redis(), &change, &options), &keys(count));
        let moves = || plan.slot_moves.iter();
        let received: u32 = moves()
            .filter(|slots| slots.to == "192.0.2.9:80")
            .map(|slots| slots.slots)
            .sum();
        let ranges: usize = moves().map(|slots| slots.ranges.len()).sum();
        assert!((3_400..4_800).contains(&received), "{count}: {received}");
        assert!(ranges <= 12, "{count}: {ranges}");
    }
}

#[test]
fn redis_without_keys_evens_out_slot_counts() {
    let plan = run(
        plan(&redis(), &Change::Edits(vec![add()]), &Options::default()),
        &keys(0),
    );
    let moves: Vec<_> = plan
        .slot_moves
        .iter()
        .map(|slots| (slots.slots, slots.ranges.len()))
        .collect();
    assert_eq!(moves, [(96, 1), (712, 1), (4_096, 1)]);
}

#[test]
fn a_new_address_moves_the_keys_even_if_the_name_stays() {
    let pool = |address: &str| {
        let node = Node {
            address: Some(address.into()),
            ..Node::new("cache")
        };
        Topology::new(Descriptor::RING, vec![node]).unwrap()
    };
    let plan = run(
        plan(
            &pool("old:1"),
            &Change::To(pool("new:1").into()),
            &Options::default(),
        ),
        &keys(9),
    );
    assert_eq!(
        (plan.moved.keys, plan.transfers[0].to.as_str()),
        (9, "cache (new:1)")
    );
}

#[test]
fn the_ideal_counts_a_redis_master_only_while_it_has_slots() {
    let masters = ["0-5460", "5461-10922", "10923-16383", ""]
        .into_iter()
        .zip(1..);
    let line = |(slots, n): (&str, u8)| {
        format!("{n:040} 192.0.2.{n}:80@1 master - 0 0 {n} connected {slots}\n")
    };
    let (topology, empty) = (parse(&String::from_iter(masters.map(line))), "192.0.2.4:80");
    for (edit, ideal) in [
        (Edit::Reweight(empty.into(), 1.0), 0.25),
        (Edit::Remove(empty.into()), 0.0),
    ] {
        let change = Change::Edits(vec![edit]);
        let plan = run(plan(&topology, &change, &Options::default()), &keys(99));
        assert!(
            (plan.ideal_share - ideal).abs() < 1e-9,
            "{}",
            plan.ideal_share
        );
    }
}

#[test]
fn the_report_says_when_spaces_change_the_owners_of_keys() {
    for (pattern, is_noted) in [("# ", true), ("#\t", true), ("a #", false), ("{#} ", false)] {
        let padded = keys(99)
            .into_iter()
            .map(|(key, load)| (pattern.replace('#', &key), load));
        let change = Change::Edits(vec![add()]);
        let plan = run(
            plan(&redis(), &change, &Options::default()),
            &padded.collect(),
        );
        let has_note = plan
            .notes
            .iter()
            .any(|note| note.contains("spaces change the owner"));
        assert_eq!(has_note, is_noted, "{pattern:?}");
    }
}
