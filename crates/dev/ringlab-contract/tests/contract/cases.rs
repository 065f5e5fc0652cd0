//! The codes and the limits in the file of cases.

use futures_util::{FutureExt, stream};
use ringlab_core::internal::api::{Increment, Listing, TTL_SECONDS, Update, Watch};
use ringlab_core::internal::batch::OPERATIONS_MAX;
use ringlab_core::kv::{self, Code, Error};
use serde_json::Value;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

fn cases() -> Value {
    serde_json::from_str(ringlab_contract::CASES).unwrap()
}

#[test]
fn each_code_has_its_status_and_its_rules() {
    let mut served = Vec::new();
    for case in cases()["codes"].as_array().unwrap() {
        let code = Code::from_name(case["name"].as_str().unwrap()).unwrap();
        assert_eq!(case["transient"], code.is_transient(), "{case}");
        if !case["status"].is_null() {
            assert_eq!(case["status"], code.status(), "{case}");
            served.push(code);
        }
        let mut watch = kv::Watch::new(stream::iter([Err(Error::new(code, "")), Ok(())]));
        let first = watch.next().now_or_never().flatten().unwrap();
        assert_eq!(case["watch_goes_on"], first.is_ok(), "{case}");
    }
    assert_eq!(served, Code::ALL);
}

#[test]
fn the_limits_are_those_of_the_store() {
    let limits = &cases()["limits"];
    assert_eq!(limits["key_bytes"], kv::KEY_BYTES_MAX);
    assert_eq!(limits["value_bytes"], kv::VALUE_BYTES_MAX);
    assert_eq!(limits["ttl_seconds"], *TTL_SECONDS.end());
    assert_eq!(limits["counter"], *Increment::RANGE.end());
    assert_eq!(limits["page_keys"], *Listing::LIMITS.end());
    assert_eq!(limits["batch_operations"], OPERATIONS_MAX);
    assert_eq!(limits["watch_keys"], Watch::KEYS_MAX);
    assert_eq!(limits["update_attempts"], Update::ATTEMPTS_MAX);
}
