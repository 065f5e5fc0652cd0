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
