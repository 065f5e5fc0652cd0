//! Tests of the request panel's wording.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn a_refusal_for_the_size_of_siblings_names_the_setting() {
    let (key, value) = (b"cart".to_vec(), b"milk".to_vec());
    let refused = Answer::Refused(NotTried::SiblingsTooLarge {
        bytes: 13,
        limit: 6,
    });
    assert_eq!(
        answer(&Request::Put { key, value }, &refused),
        "Refused: the siblings would exceed sibling-bytes-max"
    );
}

/// The request's steps say "1 of 3 answered", of the replicas that were asked.
#[test]
fn a_failure_does_not_call_the_quorum_the_number_of_replicas() {
    let failed = Answer::QuorumUnreachable {
        needed: 2,
        answered: 1,
    };
    let get = Request::Get { key: "city".into() };
    assert_eq!(answer(&get, &failed), "Failed: needed 2 answers, got 1");
}
