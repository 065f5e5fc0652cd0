//! A write that failed and stayed on one replica disturbs no later request.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{SECOND, three};
use crate::kv::{ReadOptions, WriteOptions};
use crate::store::model::pair::{Key, Value};
use crate::store::protocol::Options;
use crate::store::{Attempt, Outcome, Refusal, Request};
use crate::{Cluster, ClusterBuilder};

/// Returns a cluster in which `k` is 1 for a minute. A put of 100 has failed, and is only on the node
/// `a`, which is down.
fn after_failed_put(builder: ClusterBuilder) -> Cluster {
    let mut cluster = builder.build().unwrap();
    let for_a_minute = WriteOptions::new().ttl(60 * SECOND);
    cluster.put_with("k", "1", for_a_minute).unwrap();
    store_only_on_a(&mut cluster, put("100"));
    cluster
}

/// Leaves `write` on the node `a` alone, and then only that node down.
fn store_only_on_a(cluster: &mut Cluster, write: Request) {
    cluster.crash_all(&["b", "c"]).unwrap();
    let options = Options {
        r: Some(1),
        ..write.options
    };
    let result = cluster.request(write.with_options(options));
    assert_eq!(result.is_ok(), options.w == Some(1));
    assert!(result.err().is_none_or(|error| error.may_be_stored));
    cluster.crash("a").unwrap();
    cluster.restart_all(&["b", "c"]).unwrap();
}

fn put(text: &'static str) -> Request {
    let object = crate::store::api::Object::new(String::new(), text.into(), None).unwrap();
    let value: Value = object.encode().unwrap();
    Request::put(Key::new(b"k").unwrap(), value).replacing()
}

/// Returns the values of `k` on all replicas, once `a` is back.
fn values(cluster: &mut Cluster) -> Vec<crate::kv::Bytes> {
    cluster.restart("a").unwrap();
    let found = cluster.read_with("k", ReadOptions::new().r(3)).unwrap();
    found.values.into_iter().map(|value| value.bytes).collect()
}

#[test]
fn it_becomes_no_sibling_of_a_later_write() {
    let before = after_failed_put(three());
    assert_eq!(values(&mut before.clone()), ["100"]);

    let mut cluster = before.clone();
    assert_eq!(cluster.increment("k", -3), Ok(-2));
    assert_eq!(values(&mut cluster), ["-2"]);

    let mut cluster = before.clone();
    cluster.touch("k", 600 * SECOND).unwrap();
    cluster.advance(300 * SECOND);
    assert_eq!(values(&mut cluster), ["1"]);

    let mut cluster = before;
    cluster.delete("k").unwrap();
    // The tombstone must outlast its grace period while a replica is down.
    cluster.advance(200_000 * SECOND);
    assert!(values(&mut cluster).is_empty());
}

#[test]
fn siblings_from_contexts_stay_and_keep_it_out() {
    let mut cluster = after_failed_put(three());
    let context = cluster.put("k", "2").unwrap().context.unwrap();
    for value in ["3", "4"] {
        let after_put = WriteOptions::new().context(context.clone());
        cluster.put_with("k", value, after_put).unwrap();
    }
    assert_eq!(values(&mut cluster), ["3", "4"]);
}

#[test]
fn no_get_or_touch_erases_a_write_with_one_copy() {
    for merge in ["siblings", "last-writer-wins"] {
        let mut before = three().setting("merge", merge).build().unwrap();
        let for_a_minute = WriteOptions::new().ttl(60 * SECOND);
        before.put_with("k", "old", for_a_minute).unwrap();
        let mut write = put("new");
        write.options.w = Some(1);
        store_only_on_a(&mut before, write);
        before.sequencer.begin_epoch(2);

        let mut cluster = before.clone();
        cluster.touch("k", 600 * SECOND).unwrap();
        assert_eq!(values(&mut cluster), ["new"], "{merge}");

        let mut cluster = before;
        cluster.advance(60 * SECOND);
        assert_eq!(cluster.get("k"), Ok(None));
        assert_eq!(values(&mut cluster), ["new"], "{merge}");
    }
}

#[test]
fn a_renewal_that_reaches_its_replica_after_the_deadline_is_declined() {
    let mut cluster = three().build().unwrap();
    let for_a_second = WriteOptions::new().ttl(SECOND);
    cluster.put_with("k", "1", for_a_second).unwrap();
    let key = Key::new(b"k").unwrap();
    let found = cluster.request(Request::get(key)).unwrap();
    let mut late = put("1").with_context(&found.renewal_context());
    late.is_replacing = false;
    cluster.advance(SECOND);
    assert!(cluster.request(late.with_ttl(60 * SECOND)).is_err());
    assert_eq!(cluster.get("k"), Ok(None));
}

#[test]
fn confirming_an_expiry_keeps_the_other_siblings_and_writes_once() {
    let mut cluster = three().build().unwrap();
    let blind = WriteOptions::new().context(cluster.read("k").unwrap().context);
    cluster
        .put_with("k", "1", blind.clone().ttl(SECOND))
        .unwrap();
    cluster.put_with("k", "2", blind).unwrap();
    let written = cluster.read("k").unwrap().context;
    cluster.advance(SECOND);
    assert_eq!(cluster.read("k").unwrap().context, written);
    cluster.sequencer.begin_epoch(2);
    assert_eq!(cluster.read("k").unwrap().context, written);
    cluster.crash("a").unwrap();
    let confirmed = cluster.read("k").unwrap();
    assert_ne!(confirmed.context, written);
    cluster.sequencer.begin_epoch(3);
    assert_eq!(cluster.read("k").unwrap().context, confirmed.context);
    assert_eq!(confirmed.value().unwrap().unwrap(), "2");
}

#[test]
fn a_write_that_starts_after_its_timeout_is_refused() {
    let mut cluster = three().build().unwrap();
    let mut attempt = Attempt::new(put("late"), 2);
    let late = cluster.sequencer.start(&mut attempt);
    cluster.sequencer.conclude(&mut attempt, None);
    cluster.put("k", "next").unwrap();
    let outcome = cluster.send(cluster.ring.id("a").unwrap(), late);
    assert!(matches!(
        outcome,
        Some(Outcome::Refused(Refusal::Overtaken(_)))
    ));
    assert_eq!(cluster.get("k").unwrap().unwrap(), "next");
}

#[test]
fn a_sequencer_whose_epoch_has_gone_back_catches_up() {
    let mut cluster = three().build().unwrap();
    cluster.sequencer.begin_epoch(9);
    let context = cluster.put("k", "1").unwrap().context.unwrap();
    for (value, options) in [
        ("2", WriteOptions::new().context(context)),
        ("3", WriteOptions::new()),
    ] {
        cluster.sequencer = Default::default();
        cluster.put_with("k", value, options).unwrap();
        assert_eq!(cluster.get("k").unwrap().unwrap(), value);
    }
}
