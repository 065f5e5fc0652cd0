//! Tests for script generation and step lists.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn scripts_are_deterministic_and_well_formed() {
    for seed in 0..50 {
        let (once, again) = (Script::from_seed(seed), Script::from_seed(seed));
        assert_eq!(once.steps, again.steps);
        let operations = once.steps.iter();
        let operations = operations.filter(|step| matches!(step.act, Action::Operate(..)));
        assert!(operations.count() >= 200);
        assert!(once.steps.is_sorted_by_key(|step| step.at));
        assert!(once.steps.iter().all(|step| step.at <= once.setup.span));
    }
    assert_ne!(Script::from_seed(1).steps, Script::from_seed(2).steps);
}

#[test]
fn step_list_round_trip() {
    for text in ["", "3", "3,7", "3-5,7,9-10"] {
        let keep: Keep = text.parse().unwrap();
        assert_eq!(keep.to_string(), text);
    }
    let keep: Keep = " 3 - 5 , 7".parse().unwrap();
    assert!(keep.contains(4) && keep.contains(7) && !keep.contains(6));
    assert!(Keep::All.contains(0));
}

#[test]
fn rejects_invalid_step_lists() {
    for (text, error) in [
        ("x", KeepError::NotANumber("x".into())),
        ("1,-3", KeepError::NotANumber(String::new())),
        ("5-3", KeepError::Backwards(5, 3)),
        ("0-99999999", KeepError::TooMany(99_999_999)),
    ] {
        assert_eq!(text.parse::<Keep>(), Err(error));
    }
}
