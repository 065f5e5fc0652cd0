//! Values that expire.

use std::time::Duration;

use ringlab_core::store::model::pair::Value;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::model::version::{Dot, Siblings, VersionVector};
use ringlab_core::store::{AdminCommand, Request};

use super::cluster::{Cluster, key, put};

const TTL: Duration = Duration::from_secs(10);
const MILLISECOND: Duration = Duration::from_millis(1);
/// Longer than the longest interval between two scans for expired values.
const SCAN: Duration = Duration::from_secs(80);
const HOUR: Duration = Duration::from_secs(3600);
const NONE: [&str; 0] = [];

fn session(value: &str) -> Request {
    put("session", value).replacing().with_ttl(TTL)
}

#[test]
fn a_value_is_read_until_its_deadline_across_restarts() {
    let mut cluster = Cluster::new(5);
    cluster.request(0, session("ada"));
    (0..5).for_each(|node| cluster.restart(node));
    cluster.run_for(TTL - MILLISECOND);
    assert_eq!(cluster.values(1, "session"), ["ada"]);
    cluster.run_for(MILLISECOND);
    (0..5).for_each(|node| assert_eq!(cluster.values(node, "session"), NONE));
}

#[test]
fn a_put_replaces_or_clears_the_deadline() {
    let mut cluster = Cluster::new(3);
    cluster.request(0, session("ada"));
    cluster.run_for(TTL / 2);
    cluster.request(1, session("bob"));
    cluster.run_for(TTL / 2);
    assert_eq!(cluster.values(2, "session"), ["bob"]);
    cluster.request(2, put("session", "cy").replacing());
    cluster.run_for(SCAN);
    assert_eq!(cluster.values(0, "session"), ["cy"]);
}

#[test]
fn a_sibling_expires_alone() {
    let mut cluster = Cluster::new(3);
    cluster.request(0, put("session", "ada"));
    cluster.request(0, put("session", "bob").with_ttl(TTL));
    cluster.run_for(SCAN);
    assert_eq!(cluster.values(1, "session"), ["ada"]);
    assert_eq!(cluster.copies(1, "session"), 1);
}

#[test]
fn repair_revives_neither_the_value_nor_an_older_one() {
    let mut cluster = Cluster::new(3);
    cluster.request(0, put("session", "old"));
    cluster.run_for(MILLISECOND);
    cluster.isolated.insert(2);
    cluster.request(0, session("ada"));
    cluster.run_for(SCAN);
    assert_eq!([0, 1, 2].map(|id| cluster.copies(id, "session")), [0, 0, 1]);
    cluster.isolated.clear();
    assert_eq!(cluster.admin(2, AdminCommand::Repair), Ok(()));
    cluster.run_for(SCAN);
    assert_eq!([0, 1, 2].map(|id| cluster.copies(id, "session")), [0; 3]);
}

#[test]
fn an_expired_record_is_purged_like_a_deleted_one() {
    let mut cluster = Cluster::new(3);
    cluster.configure(Setting::HintLifetime, 1_000);
    cluster.configure(Setting::TombstoneGrace, 2_000);
    cluster.request(0, session("ada"));
    cluster.run_for(2 * TTL);
    for node in 0..3 {
        assert!(cluster.node(node).cell(&key("session")).unwrap().is_empty());
    }
}

#[test]
#[ignore = "slow"]
fn a_backlog_of_expired_values_does_not_wait_for_one_scan_per_slice() {
    let mut cluster = Cluster::new(1);
    let value = "x".repeat(1 << 20);
    let names: Vec<_> = (0..64).map(|number| format!("key-{number}")).collect();
    for name in &names {
        cluster.request(0, put(name, &value).with_ttl(TTL));
    }
    cluster.run_for(SCAN);
    assert!(names.iter().all(|name| cluster.copies(0, name) == 0));
}

#[test]
fn a_fast_clock_neither_hides_nor_drops_a_value() {
    let mut cluster = Cluster::new(3);
    (0..3).for_each(|id| cluster.report_clock(id, Some(Duration::ZERO)));
    cluster.request(0, put("session", "ada").with_ttl(HOUR));
    cluster.skew_clock(1, 2 * HOUR);
    cluster.report_clock(1, Some(2 * HOUR));
    cluster.run_for(SCAN);
    (0..3).for_each(|id| assert_eq!(cluster.values(id, "session"), ["ada"]));
    assert_eq!([0, 1, 2].map(|id| cluster.copies(id, "session")), [1; 3]);
}

#[test]
fn a_slow_clock_shortens_no_deadline_and_delays_only_the_removal() {
    let mut cluster = Cluster::new(3);
    for (id, ahead) in [(0, Duration::ZERO), (1, HOUR), (2, HOUR)] {
        cluster.skew_clock(id, ahead);
        cluster.report_clock(id, Some(ahead));
    }
    cluster.request(0, session("ada"));
    assert_eq!(cluster.values(1, "session"), ["ada"]);
    cluster.run_for(SCAN);
    (0..3).for_each(|id| assert_eq!(cluster.values(id, "session"), NONE));
    assert_eq!([0, 1, 2].map(|id| cluster.copies(id, "session")), [1; 3]);
    cluster.skew_clock(0, HOUR);
    cluster.report_clock(0, Some(HOUR));
    cluster.run_for(SCAN);
    assert_eq!([0, 1, 2].map(|id| cluster.copies(id, "session")), [0; 3]);
}

#[test]
fn no_value_is_dropped_until_most_clocks_are_known() {
    let mut cluster = Cluster::new(3);
    (0..3).for_each(|id| cluster.report_clock(id, None));
    cluster.request(0, session("ada"));
    cluster.run_for(SCAN);
    assert_eq!([0, 1, 2].map(|id| cluster.copies(id, "session")), [1; 3]);
    (0..2).for_each(|id| cluster.report_clock(id, Some(Duration::ZERO)));
    cluster.run_for(SCAN);
    assert_eq!([0, 1, 2].map(|id| cluster.copies(id, "session")), [0; 3]);
}

#[test]
fn a_deadline_has_a_fixed_encoding_and_a_merge_prefers_the_tombstone() {
    let mut record = Siblings::default();
    let mut dot = Dot::PRELOADED;
    dot.actor.node.0 = 7;
    let value = Value::new(b"ada").unwrap().expiring_at(300);
    record.write(dot, VersionVector::default(), Some(value));
    let mut bytes = Vec::new();
    record.encode(&mut bytes);
    assert_eq!(bytes, b"\x01\x07\x00\x01\x00\xff\xff\x7f\xac\x02\x04ada");
    assert_eq!(Siblings::decode(&bytes).as_ref(), Ok(&record));

    let mut expired = record.clone();
    assert!(!expired.expire(299) && expired.expire(300));
    for (mut one, other) in [(record.clone(), &expired), (expired.clone(), &record)] {
        one.join(other);
        assert_eq!(one, expired);
    }
}
