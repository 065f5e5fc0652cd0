//! Tests of [`Cluster`] through its public methods.

#[cfg(feature = "serde")]
mod backup;
mod clock;
mod direct;
mod ending;
mod failed_writes;
mod gc;
#[cfg(feature = "serde")]
mod lineage;
mod listing;
#[cfg(feature = "serde")]
mod load;
mod model;
mod programs;
mod shared;

use std::time::{Duration, UNIX_EPOCH};

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::clock::CLOCK_MAX;
use crate::kv::{
    Code, Condition, IncrementOptions, ListOptions, ReadOptions, Result, TouchOptions, WriteOptions,
};
use crate::{Cluster, ClusterBuilder, Node};

const SECOND: Duration = Duration::from_secs(1);
const KEYS: usize = 200;

/// Returns a builder whose clock is virtual.
fn builder() -> ClusterBuilder {
    Cluster::builder().start_time(UNIX_EPOCH + Duration::from_secs(946_684_800))
}

fn three() -> ClusterBuilder {
    builder().nodes(["a", "b", "c"])
}

fn keys() -> Vec<String> {
    Vec::from_iter((0..KEYS).map(|number| format!("key-{number:03}")))
}

fn filled(builder: ClusterBuilder) -> Cluster {
    let mut cluster = builder.build().unwrap();
    for key in keys() {
        cluster.put(&key, &key).unwrap();
    }
    cluster
}

/// Checks that every key has its value, on exactly the nodes that should replicate it.
fn assert_intact(cluster: &mut Cluster) {
    assert_eq!(cluster.list("").unwrap(), keys());
    for key in keys() {
        assert_eq!(cluster.get(&key).unwrap().unwrap(), key);
    }
    for name in cluster.ring().names() {
        let mut expected = keys();
        expected.retain(|key| cluster.replicas(key).contains(&name));
        assert_eq!(cluster.keys_on(name).unwrap(), expected, "{name}");
    }
}

#[track_caller]
fn assert_fails<T: std::fmt::Debug>(result: Result<T>, code: Code, text: &str) {
    let error = result.unwrap_err();
    assert_eq!(error.code(), code, "{error}");
    assert!(error.to_string().contains(text), "{error}");
}

#[test]
fn nodes_write_no_tables_whatever_their_memtable_size() {
    let mut cluster = filled(three().setting("memtable-bytes", "1 KiB"));
    cluster.restart("a").unwrap();
    cluster.add("d").unwrap();
    cluster.advance(60 * SECOND);
    assert_intact(&mut cluster);
    for node in cluster.all_nodes() {
        assert_eq!(node.storage().engine().tables(), 0);
        assert_eq!(
            node.storage().engine().memtable_stats().records,
            node.load().keys
        );
    }
}

#[test]
fn changes_report_exactly_what_moved() {
    type Edit = fn(&mut Cluster) -> Result<crate::cluster::Moved>;
    let edits: [Edit; 5] = [
        |cluster| cluster.add("d"),
        |cluster| cluster.add(Node::named("e").weight(2.0)),
        |cluster| cluster.remove("a"),
        |cluster| cluster.crash("b").and_then(|()| cluster.remove("b")),
        |cluster| cluster.add("a"),
    ];
    let mut cluster = filled(three());
    // Neither of these counts.
    cluster.put("deleted", "v").unwrap();
    cluster.delete("deleted").unwrap();
    let expired = WriteOptions::new().expires_at(UNIX_EPOCH);
    cluster.put_with("expired", "v", expired).unwrap();
    for edit in edits {
        let before = cluster.clone();
        let moved = edit(&mut cluster).unwrap();
        let (mut primaries, mut copies) = (0, 0);
        for key in keys() {
            let (old, new) = (before.replicas(&key), cluster.replicas(&key));
            primaries += u64::from(old[0] != new[0]);
            copies += new.iter().filter(|name| !old.contains(name)).count() as u64;
        }
        assert_eq!((moved.keys, moved.copies), (primaries, copies));
        assert!(moved.keys > 0);
        assert_intact(&mut cluster);
    }
}

#[test]
fn last_moves_lists_each_copy_that_changed_nodes() {
    for spread in ["any", "zones"] {
        let node = |name: &str| Node::named(name).zone(&name[..1]);
        let builder = Cluster::builder().node(node("a1")).virtual_nodes(8);
        let mut cluster = filled(builder.setting("spread", spread));
        cluster.delete("key-000").unwrap();
        assert_eq!(cluster.last_moves().count(), 0);
        // The cluster grows beyond N nodes, and shrinks below that again.
        for name in ["a2", "b1", "b2", "c1", "a1", "b2", "c1", "a2"] {
            let before = cluster.clone();
            let moved = if before.is_running(name) {
                cluster.remove(name)
            } else {
                cluster.add(node(name))
            };
            // A change that fails leaves the list as it is.
            cluster.remove("unknown").unwrap_err();
            let mut expected = Vec::new();
            for key in keys().into_iter().skip(1) {
                let (old, new) = (before.replicas(&key), cluster.replicas(&key));
                let from = old.iter().copied().find(|name| !new.contains(name));
                let to = new.iter().copied().find(|name| !old.contains(name));
                if from.or(to).is_some() {
                    expected.push((key.into(), from, to, old[0] != new[0]));
                }
            }
            let moves = cluster.last_moves();
            let mut moves = Vec::from_iter(moves.map(|m| (m.key, m.from, m.to, m.changes_primary)));
            moves.sort();
            assert_eq!(moves, expected, "{spread}, {name}");
            let copies = moves.iter().filter(|step| step.2.is_some()).count() as u64;
            let primaries = moves.iter().filter(|step| step.3).count() as u64;
            let moved = moved.unwrap();
            assert_eq!((moved.keys, moved.copies), (primaries, copies));
        }
    }
}

#[test]
fn an_increment_takes_its_own_quorums() {
    let mut cluster = three().build().unwrap();
    cluster.crash("a").unwrap();
    for options in [IncrementOptions::new().r(3), IncrementOptions::new().w(3)] {
        let count = cluster.increment_with("visits", 1, options);
        assert_fails(count, Code::QuorumUnreachable, "restart");
    }
}

#[test]
fn a_lost_quorum_names_the_nodes_to_restart() {
    for outage in [Duration::ZERO, 60 * SECOND, Duration::MAX] {
        let mut cluster = filled(three());
        cluster.crash("a").unwrap();
        cluster.crash("c").unwrap();
        cluster.advance(outage);
        let (code, advice) = (Code::QuorumUnreachable, r#""a""#);
        assert_fails(cluster.get("key-000"), code, advice);
        assert_fails(cluster.list(""), code, advice);
        assert!(!cluster.delete("key-000").unwrap_err().may_be_stored());
        let alone = cluster.read_with("key-000", ReadOptions::new().r(1));
        assert_eq!(alone.unwrap().values[0].bytes, "key-000");
        assert_eq!(cluster.last_route().unwrap().replicas, ["b"]);

        cluster.crash("b").unwrap();
        assert_fails(cluster.get("key-000"), Code::Unavailable, "restart");
        assert_eq!(cluster.last_route(), None);
        cluster.restart("a").unwrap();
        cluster.restart("c").unwrap();
        assert_intact(&mut cluster);
    }
}

#[test]
fn a_lost_quorum_names_the_options_that_work_without_it() {
    let options = WriteOptions::new;
    for outage in [Duration::ZERO, 60 * SECOND] {
        let mut cluster = three().build().unwrap();
        cluster.crash("a").unwrap();
        cluster.advance(outage);
        let code = Code::QuorumUnreachable;
        let absent = options().condition(Condition::Absent);
        let refused = cluster.put_with("lock", "1", absent.clone().r(3));
        assert_fails(refused, code, "`put_with` with `.r(2)`");
        cluster.put_with("lock", "1", absent.clone().r(2)).unwrap();

        cluster.crash("c").unwrap();
        cluster.advance(outage);
        assert_fails(cluster.get("key"), code, "`read_with` with `.r(1)`");
        let seen = cluster.read_with("key", ReadOptions::new().r(1)).unwrap();
        let context = options().context(seen.context);
        for (given, advice, advised) in [
            (options(), "`.r(1).w(1)`", options().r(1).w(1)),
            (options().w(1), "`.r(1)`", options().r(1).w(1)),
            (options().r(1), "`.w(1)`", options().r(1).w(1)),
            (context.clone(), "`.w(1)`", context.w(1)),
        ] {
            assert_fails(cluster.put_with("key", "1", given.clone()), code, advice);
            cluster.put_with("key", "1", advised.clone()).unwrap();
            assert_fails(cluster.delete_with("key", given), code, advice);
            cluster.delete_with("key", advised).unwrap();
        }
        // One replica cannot check a condition.
        let error = cluster.put_with("key", "1", absent).unwrap_err();
        assert!(error.to_string().ends_with("restart them"), "{error}");
    }
}

#[test]
fn errors_name_the_options_as_rust_has_them() {
    let mut cluster = three().build().unwrap();
    let (options, far) = (
        WriteOptions::new,
        cluster.now() + 400_000_000 * SECOND * 1000,
    );
    let matches = |etag: &str| options().condition(Condition::Matches(etag.into()));
    for (options, text) in [
        (matches("unquoted"), "`Condition::Matches`"),
        (matches("\"other\""), "and `etag`"),
        (matches("\"other\"").context(""), "set either"),
        (options().ttl(Duration::ZERO), "above zero"),
        (options().ttl(SECOND).expires_at(far), "`expires_at`,"),
        (options().expires_at(far), "an earlier time"),
        (matches("\"other\"").r(1), "the write's options"),
    ] {
        let error = cluster.put_with("key", "1", options).unwrap_err();
        assert!(error.to_string().contains(text), "{error}");
    }
}

#[test]
fn deadlines_follow_the_start_time() {
    for start in [
        Duration::ZERO,
        1_800_000_000 * SECOND,
        CLOCK_MAX - 60 * SECOND,
    ] {
        let start = UNIX_EPOCH + start;
        let mut cluster = three().start_time(start).build().unwrap();
        assert_eq!(cluster.now(), start);
        let brief = WriteOptions::new().expires_at(start + SECOND);
        cluster.put_with("key", "1", brief).unwrap();
        assert_eq!(cluster.get("key"), Ok(Some("1".into())));
        cluster.advance(SECOND);
        assert_eq!(cluster.get("key"), Ok(None));
    }
    let late = three().start_time(UNIX_EPOCH + CLOCK_MAX + SECOND);
    assert_fails(late.build(), Code::BadRequest, "`start_time`");
}

#[test]
fn a_restarted_node_has_caught_up() {
    for outage in [Duration::ZERO, 60 * SECOND] {
        let mut cluster = three().node("d").build().unwrap();
        cluster.crash("a").unwrap();
        cluster.advance(outage);
        for key in keys() {
            cluster.put(&key, &key).unwrap();
        }
        assert!(cluster.keys_on("a").unwrap().is_empty() && !cluster.is_running("a"));
        cluster.restart("a").unwrap();
        assert!(cluster.is_running("a"));
        assert_intact(&mut cluster);
    }
}

#[test]
fn large_overwrites_between_crashes_and_joins_lose_nothing() {
    let mut cluster = filled(three().virtual_nodes(4));
    for name in ["d", "e"] {
        cluster.crash("a").unwrap();
        for key in keys().iter().step_by(10) {
            cluster.put(key, vec![0; 100_000]).unwrap();
            cluster.put(key, key).unwrap();
        }
        assert_eq!(cluster.list("").unwrap(), keys());
        cluster.restart_all(&["a", "b", "c"]).unwrap();
        cluster.add(name).unwrap();
        assert_intact(&mut cluster);
    }
}

#[test]
fn a_refused_change_leaves_the_cluster_as_it_was() {
    let mut cluster = filled(three().n(1));
    assert_fails(cluster.add("a"), Code::Conflict, "another name");
    assert_fails(cluster.add(""), Code::BadRequest, "needs a name");
    assert_fails(cluster.remove("x"), Code::NotFound, r#"["a", "b", "c"]"#);
    assert_fails(cluster.crash("x"), Code::NotFound, r#""x""#);
    assert_fails(cluster.restart("x"), Code::NotFound, r#""x""#);
    assert_fails(cluster.crash_all(&["b", "x"]), Code::NotFound, r#""x""#);
    assert_fails(cluster.restart_all(&["b", "x"]), Code::NotFound, r#""x""#);
    assert!(cluster.is_running("b"));
    assert_fails(cluster.keys_on("x"), Code::NotFound, r#""x""#);
    cluster.crash("a").unwrap();
    let advice = r#"node "a" has crashed; restart it"#;
    assert_fails(cluster.add("d"), Code::ChangeBlocked, advice);
    assert_fails(cluster.remove("b"), Code::ChangeBlocked, advice);
    assert_fails(cluster.remove("a"), Code::ChangeBlocked, "only copy");
    cluster.restart("a").unwrap();
    assert_intact(&mut cluster);
    cluster.remove("a").unwrap();
    cluster.remove("b").unwrap();
    assert_fails(cluster.remove("c"), Code::Conflict, "add another");
    assert_intact(&mut cluster);
}

#[test]
fn the_builder_refuses_what_cannot_run() {
    let many = (0..65).map(|number| format!("node-{number}"));
    let empty = Cluster::builder().node(Node::named("a").weight(0.0));
    for (builder, code, text) in [
        (Cluster::builder(), Code::BadRequest, "no node"),
        (empty, Code::BadRequest, "weight above 0"),
        (Cluster::builder().nodes(many), Code::Conflict, "at most 64"),
        (three().node("a"), Code::Conflict, "already exists"),
        (three().virtual_nodes(0), Code::BadRequest, "virtual nodes"),
        (three().n(99), Code::BadRequest, "n is 99"),
        (three().w(4), Code::BadRequest, "w is 4"),
        (three().setting("gosip", "on"), Code::BadRequest, "gossip"),
    ] {
        assert_fails(builder.build(), code, text);
    }
}

#[test]
fn a_refused_write_leaves_the_old_value() {
    let mut cluster = three().setting("value-bytes-max", "1 KiB").build().unwrap();
    let written = cluster.put("key", "old").unwrap();
    for bytes in [(1 << 10) + 1, 2 << 20] {
        assert_fails(cluster.put("key", vec![0; bytes]), Code::TooLarge, "split");
    }
    assert_fails(cluster.put("", "new"), Code::BadRequest, "empty");
    let long = vec![b'k'; (16 << 10) + 1];
    assert_fails(cluster.put(long, "new"), Code::KeyTooLong, "shorter");
    let (new, context) = (WriteOptions::new, written.context.unwrap());
    for (options, text) in [
        (new().ttl(Duration::ZERO), "ttl"),
        (new().ttl(Duration::MAX), "ttl"),
        (new().w(4), "W is 4"),
        (new().context("nonsense"), "read the key again"),
        (
            new().context(context).condition(Condition::Exists),
            "either",
        ),
        (new().content_type("\n"), "printable"),
    ] {
        let result = cluster.put_with("key", "new", options);
        assert_fails(result, Code::BadRequest, text);
    }
    let absent = new().condition(Condition::Absent);
    let result = cluster.delete_with("key", absent);
    assert_fails(result, Code::PreconditionFailed, "read it");
    assert_eq!(cluster.read("key").unwrap().etag, written.etag);
    assert_eq!(cluster.get("key"), Ok(Some("old".into())));
}

#[test]
fn a_value_expires_at_its_deadline_however_far_that_is() {
    for seconds in [1, 299, 1_001, 315_360_000] {
        let (mut cluster, ttl) = (three().build().unwrap(), seconds * SECOND);
        // A fraction is rounded up.
        let options = WriteOptions::new().ttl(ttl - SECOND / 2);
        cluster.put_with("key", "value", options).unwrap();
        let deadline = cluster.now() + ttl;
        cluster.advance(ttl - SECOND / 1_000);
        let page = cluster.list_page(ListOptions::new()).unwrap();
        assert_eq!(page.entries[0].versions, cluster.read("key").unwrap());
        assert_eq!(
            page.entries[0].versions.values[0].expires_at,
            Some(deadline)
        );
        assert_eq!(cluster.keys_on("a").unwrap(), ["key"]);
        cluster.advance(SECOND / 1_000);
        assert_eq!((cluster.now(), cluster.get("key")), (deadline, Ok(None)));
        assert!(cluster.list("").unwrap().is_empty() && cluster.keys_on("a").unwrap().is_empty());
    }
}

#[test]
fn a_touch_moves_the_deadline_of_a_live_value() {
    let mut cluster = three().build().unwrap();
    let brief = WriteOptions::new().ttl(SECOND).content_type("a/b");
    cluster.put_with("key", "value", brief).unwrap();
    let deadline = Some(cluster.now() + 60 * SECOND);
    assert_eq!(cluster.touch("key", 60 * SECOND), Ok(deadline));
    cluster.advance(59 * SECOND);
    let value = cluster.read("key").unwrap().values.remove(0);
    assert_eq!((&*value.content_type, value.expires_at), ("a/b", deadline));
    cluster.advance(SECOND);
    assert_eq!(cluster.touch("key", SECOND), Ok(None));

    cluster.put("key", "value").unwrap();
    cluster.crash("a").unwrap();
    let everywhere = cluster.touch_with("key", SECOND, TouchOptions::new().w(3));
    assert_fails(everywhere, Code::QuorumUnreachable, "restart");
}

#[test]
fn a_counter_keeps_the_deadline_of_its_first_increment() {
    let mut cluster = three().build().unwrap();
    let window = IncrementOptions::new().ttl(2 * SECOND);
    let start = cluster.now();
    for (value, deadline) in [(5, 2), (10, 2), (5, 4)] {
        let count = cluster.increment_with("hits", 5, window.clone()).unwrap();
        assert_eq!(count.value, value);
        assert_eq!(count.expires_at, Some(start + deadline * SECOND));
        cluster.advance(SECOND);
    }
}

#[test]
fn get_refuses_siblings_unless_the_last_writer_wins() {
    for merge in ["siblings", "last-writer-wins"] {
        let mut cluster = three().setting("merge", merge).build().unwrap();
        let stale = WriteOptions::new().context(cluster.read("key").unwrap().context);
        for value in ["1", "2", "3"] {
            cluster.put_with("key", value, stale.clone()).unwrap();
        }
        let coordinator = cluster.last_route().unwrap().coordinator.clone();
        assert_eq!(coordinator, cluster.replicas("key")[0]);
        cluster.crash(&coordinator).unwrap();
        cluster.put_with("key", "4", stale).unwrap();
        match merge {
            "siblings" => assert_fails(cluster.get("key"), Code::Siblings, "4 concurrent values"),
            _ => assert_eq!(cluster.get("key"), Ok(Some("4".into()))),
        }
    }
}

#[test]
fn a_fallback_hands_its_write_over_before_it_leaves() {
    let builder = three().n(1).setting("strictness", "sloppy");
    let mut cluster = builder.build().unwrap();
    let owner = cluster.replicas("key")[0].to_owned();
    cluster.crash(&owner).unwrap();
    cluster.advance(60 * SECOND);
    cluster.put("key", "value").unwrap();
    let fallback = cluster.last_route().unwrap().fallbacks[0].clone();
    cluster.restart(&owner).unwrap();
    cluster.remove(&fallback).unwrap();
    assert_eq!(cluster.keys_on(&owner).unwrap(), ["key"]);
}

#[test]
fn a_cluster_can_move_between_threads() {
    fn debug(value: impl std::fmt::Debug + Send) -> String {
        format!("{value:?}")
    }
    let mut cluster = three().build().unwrap();
    cluster.crash("b").unwrap();
    assert!(debug(cluster).contains(r#"crashed: ["b"]"#));
}

#[test]
fn a_listing_of_several_pages_has_the_live_keys_of_its_prefix_in_order() {
    let mut cluster = Cluster::builder().nodes(["a", "b"]).build().unwrap();
    // Long keys make the pages short.
    let key = |prefix: &str, number: u32| format!("{prefix}{number:08000}");
    for number in 0..200 {
        cluster.put(key("user:", number), "ada").unwrap();
    }
    cluster.put("other", "ada").unwrap();
    cluster.delete(key("user:", 199)).unwrap();
    let expected = Vec::from_iter((0..199).map(|number| key("user:", number)));
    assert!(cluster.list("user:").unwrap() == expected);
}
