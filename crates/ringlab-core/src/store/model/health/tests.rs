//! Property tests of status merging.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::prelude::*;

use super::*;
use crate::property::{holds, is_broken};

const CASES: u32 = 2_000;

fn status() -> impl Strategy<Value = Status> {
    let health = prop_oneof![Just(Health::Up), Just(Health::Suspect), Just(Health::Down)];
    // A small range makes equal incarnations likely.
    (0..4_u64, health).prop_map(|(incarnation, health)| Status {
        incarnation,
        health,
    })
}

type Join = fn(Status, Status) -> Status;

fn check_join_laws((a, b, c): (Status, Status, Status), join: Join) -> Result<(), TestCaseError> {
    prop_assert_eq!(join(a, b), join(b, a), "commutative");
    prop_assert_eq!(join(join(a, b), c), join(a, join(b, c)), "associative");
    prop_assert_eq!(join(a, a), a, "idempotent");
    prop_assert!(join(a, b) >= a && join(a, b) >= b, "monotonic");
    prop_assert_eq!(join(a, Status::default()), a, "the default is the identity");
    Ok(())
}

#[test]
fn join_obeys_semilattice_laws() {
    let statuses = (status(), status(), status());
    holds("join_obeys_semilattice_laws", CASES, statuses, |statuses| {
        check_join_laws(statuses, Status::join)
    });
}

#[test]
fn detects_order_dependent_join() {
    let statuses = (status(), status(), status());
    assert!(is_broken(CASES, statuses, |statuses| {
        check_join_laws(statuses, |_, last| last)
    }));
}

#[test]
fn refutation_wins() {
    holds("refutation_wins", CASES, status(), |reported| {
        let refuted = reported.refuted();
        prop_assert_eq!(refuted.health, Health::Up);
        prop_assert_eq!(reported.join(refuted), refuted);
        let incremented = refuted.incarnation > reported.incarnation;
        prop_assert_eq!(
            incremented,
            reported.health != Health::Up,
            "increments only when needed"
        );
        Ok(())
    });
}

#[test]
fn orders_by_incarnation_then_severity() {
    let (up, down) = (
        Status {
            incarnation: 3,
            health: Health::Up,
        },
        Status {
            incarnation: 2,
            health: Health::Down,
        },
    );
    assert_eq!(down.join(up), up);
    assert!(
        up < up.with_health(Health::Suspect)
            && up.with_health(Health::Suspect) < up.with_health(Health::Down)
    );
}
