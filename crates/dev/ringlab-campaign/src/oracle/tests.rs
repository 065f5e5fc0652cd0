//! Tests for the causality model.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Value;
use ringlab_core::store::model::version::{Actor, VersionVector};

use super::*;

fn id(number: u64) -> RequestId {
    RequestId { number, leg: 0 }
}

fn dot(counter: u64) -> Dot {
    let (node, since) = (NodeId(1), 1);
    let actor = Actor { node, since };
    Dot { actor, counter }
}

fn key() -> Key {
    Key::new(b"key").unwrap()
}

fn record(dots: &[u64]) -> Siblings {
    let mut record = Siblings::default();
    for &counter in dots {
        let value = Value::new(b"x").unwrap();
        record.write(dot(counter), VersionVector::default(), Some(value));
    }
    record
}

/// Builds three acknowledged writes: 1 and 2 are concurrent, and 3 supersedes 1.
fn three_writes() -> Oracle {
    let mut oracle = Oracle::default();
    for (number, read) in [(1, vec![]), (2, vec![]), (3, vec![0])] {
        let read: Writes = read.into_iter().collect();
        let when = (0, Instant::ZERO);
        oracle.record_request(id(number), when, (&key(), RequestKind::Put), &read);
        oracle.record_dot(id(number), dot(number)).unwrap();
        let answer = Answer {
            siblings: record(&[number]),
            replicas: Vec::new(),
            fallbacks: Vec::new(),
        };
        assert_eq!(
            oracle.record_ack(id(number), &answer),
            Some(number as usize - 1)
        );
    }
    oracle
}

#[test]
fn finds_lost_superseded_and_unknown_writes() {
    let oracle = three_writes();
    let flaws = |dots: &[u64]| oracle.history(&key()).unwrap().flaws(&record(dots));
    assert_eq!(flaws(&[2, 3]), []);
    assert_eq!(flaws(&[3]), [Flaw::Lost(1)]);
    assert_eq!(flaws(&[1, 2]), [Flaw::Lost(2), Flaw::Replaced(0)]);
    assert_eq!(flaws(&[1, 2, 3]), [Flaw::Replaced(0)]);
    assert_eq!(flaws(&[2, 3, 9]), [Flaw::Foreign(dot(9))]);
}

/// Repeated reports count once. Writes that were superseded or are still present do not count.
#[test]
fn counts_dropped_writes() {
    let mut oracle = three_writes();
    oracle.record_drop(id(3), &[dot(2)]);
    oracle.record_drop(id(3), &[dot(2), dot(1)]);
    let dropped = |dots: &[u64]| oracle.history(&key()).unwrap().dropped_from(&record(dots));
    assert_eq!((dropped(&[3]), dropped(&[2, 3])), (1, 0));
}

#[test]
fn dots_are_unique_but_write_may_have_several() {
    let mut oracle = three_writes();
    assert!(oracle.record_dot(id(2), dot(1)).is_err());
    assert!(
        oracle.record_dot(id(9), dot(9)).is_err(),
        "the request is unknown"
    );
    oracle.record_dot(id(1), dot(4)).unwrap();
    let history = oracle.history(&key()).unwrap();
    assert_eq!(history.writes().len(), 3);
    assert_eq!(history.flaws(&record(&[2, 3, 4])), [Flaw::Replaced(0)]);
}

#[test]
fn write_set_operations() {
    let some: Writes = [0, 63, 64, 200].into_iter().collect();
    let mut others: Writes = [63, 300].into_iter().collect();
    assert_eq!(some.without(&others).collect::<Vec<_>>(), [0, 64, 200]);
    others.extend(&some);
    assert_eq!(others.iter().collect::<Vec<_>>(), [0, 63, 64, 200, 300]);
    assert!(others.contains(200) && !others.contains(201) && !some.contains(10_000));
}

/// Writes 1 and 2 are puts that have not read each other. Write 3 is a touch that has read only write 1.
#[test]
fn an_unread_write_ends_a_renewal_only_if_it_may_overwrite_its_origin() {
    let has_ended = |is_origin_acknowledged: bool, is_other_replacing: bool| {
        let mut oracle = Oracle::default();
        for (number, replaces_all) in [(1, true), (2, is_other_replacing), (3, false)] {
            let read = Writes::from_iter((number == 3).then_some(0));
            let when = (0, Instant::ZERO);
            oracle.record_request(id(number), when, (&key(), RequestKind::Put), &read);
            let intent = Intent {
                replaces_all,
                ..Intent::default()
            };
            oracle.record_intent(id(number), intent);
            oracle.record_dot(id(number), dot(number)).unwrap();
            if is_origin_acknowledged {
                oracle.keys.get_mut(&key()).unwrap().acknowledged.insert(0);
            }
        }
        oracle.record_renewal(id(3), &record(&[1]));
        let history = oracle.history(&key()).unwrap();
        history.is_ended_renewal(dot(3), &record(&[2, 3]))
    };
    assert!(has_ended(false, true));
    assert!(!has_ended(true, true));
    assert!(!has_ended(false, false));
}
