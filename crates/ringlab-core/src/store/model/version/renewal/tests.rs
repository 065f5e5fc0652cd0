//! Renewals that meet writes which never saw them.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::ring::NodeId;

const NONE: [&str; 0] = [];

fn dot(node: u32, counter: u64) -> Dot {
    let node = NodeId(node);
    // Generations can be random, so an actor may have any bit set.
    let since = if counter == 9 { SINCE_FLIP } else { 0 };
    let actor = Actor { node, since };
    Dot { actor, counter }
}

fn value(text: &str) -> Option<Value> {
    Value::new(text.as_bytes()).ok()
}

/// Returns `record` after a write that has read it.
fn put(record: &Siblings, dot: Dot, value: Option<Value>) -> Siblings {
    let mut next = record.clone();
    next.write(dot, record.context(), value);
    next
}

fn touch(record: &Siblings, dot: Dot, deadline: u64) -> Siblings {
    let (mut next, value) = (record.clone(), record.values().next().unwrap().clone());
    let bytes = envelope::decode(value.bytes()).unwrap().1;
    let value = Value::new(bytes).unwrap().expiring_at(deadline);
    next.write_with(dot, record.renewal_context(), Some(value), 2);
    next
}

fn touch_as_0_3_0(record: &Siblings, dot: Dot, deadline: u64) -> Siblings {
    let stored = envelope::to_renewal(record.values().next().unwrap().bytes());
    put(
        record,
        dot,
        Some(Value::new(&stored).unwrap().expiring_at(deadline)),
    )
}

fn session() -> Siblings {
    put(&Siblings::default(), dot(1, 1), value("ada"))
}

fn joined(one: &Siblings, other: &Siblings) -> Siblings {
    let (mut record, mut reverse) = (one.clone(), other.clone());
    record.join(other);
    reverse.join(one);
    assert_eq!(record, reverse);
    record
}

/// Returns the distinct values at time 10.
fn read(mut record: Siblings) -> Vec<String> {
    record.expire(10);
    let text = |value: &Value| String::from_utf8(envelope::decode(value.bytes())?.1.into()).ok();
    let mut texts = Vec::from_iter(record.values().filter_map(text));
    texts.dedup();
    texts
}

#[test]
fn a_write_ends_every_renewal_of_what_it_read_even_if_contexts_are_truncated() {
    let mut states = vec![session()];
    for node in 2..8 {
        states.push(touch(states.last().unwrap(), dot(node, 9), 50));
    }
    for (seen, renewed) in states
        .iter()
        .flat_map(|seen| states.iter().map(move |s| (seen, s)))
    {
        for (value, expected) in [(None, &NONE[..]), (value("ben"), &["ben"])] {
            let record = joined(&put(seen, dot(0, 2), value), renewed);
            assert_eq!(read(record.last_writer_wins()), expected);
            assert_eq!(read(record), expected);
        }
    }
}

#[test]
fn a_failed_renewal_ends_with_its_own_value_and_ends_no_other() {
    let renewed = touch(&touch(&session(), dot(3, 1), 60), dot(3, 2), 70);
    let mut failed = touch(&session(), dot(2, 9), 5);
    assert!(failed.expire(5));
    let record = joined(&failed, &renewed);
    assert_eq!(read(record.last_writer_wins()), ["ada"]);
    assert_eq!(read(record), ["ada"]);

    let replaced = touch(&put(&session(), dot(4, 1), value("ben")), dot(4, 2), 50);
    assert_eq!(read(joined(&renewed, &replaced)), ["ben"]);
}

#[test]
fn a_renewal_of_equal_siblings_ends_with_the_last_of_them() {
    let twin = put(&Siblings::default(), dot(2, 1), value("ada"));
    let renewed = touch(&joined(&session(), &twin), dot(3, 1), 50);
    let one_deleted = joined(&renewed, &put(&session(), dot(4, 1), None));
    assert_eq!(read(one_deleted.clone()), ["ada"]);
    let renewed = touch(&one_deleted, dot(3, 2), 60);
    assert_eq!(read(joined(&renewed, &put(&twin, dot(5, 1), None))), NONE);
}

#[test]
fn a_context_is_not_extended_over_an_unread_version() {
    let renewed = touch(&session(), dot(2, 2), 50);
    let mut context = session().context();
    renewed.extend_to_renewals(&mut context);
    assert_eq!(context, renewed.context());

    let unread = put(&Siblings::default(), dot(2, 1), value("ben"));
    let mut context = session().context();
    joined(&renewed, &unread).extend_to_renewals(&mut context);
    assert_eq!(context, session().context());
}

#[test]
fn renewals_of_0_3_0_end_with_their_value_and_can_be_renewed() {
    let old = touch_as_0_3_0(&session(), dot(2, 1), 50);
    let renewed = touch(&touch(&old, dot(3, 1), 60), dot(3, 2), 70);
    let failed = touch_as_0_3_0(&old, dot(1, 2), 50);
    assert_eq!(read(joined(&failed, &renewed)), ["ada"]);
    for record in [&old, &renewed] {
        let record = joined(record, &put(&session(), dot(0, 1), None));
        assert_eq!(read(record.last_writer_wins()), NONE);
        assert_eq!(read(record), NONE);
    }
}

#[test]
fn a_renewal_has_a_fixed_encoding() {
    let (record, mut bytes) = (touch(&session(), dot(1, 2), 50), Vec::new());
    record.encode(&mut bytes);
    let origin =
        b"\x01\x80\x80\x80\x80\x80\x80\x80\x80\x40\x81\x80\x80\x80\x80\x80\x80\x80\x80\x01";
    let parts: [&[u8]; 3] = [
        b"\x01\x01\x00\x02\x02\x01\x00\x01",
        origin,
        b"\xff\xff\x7f\x32\x04ada",
    ];
    assert_eq!(bytes, parts.concat());
    assert_eq!(Siblings::decode(&bytes), Ok(record));
}
