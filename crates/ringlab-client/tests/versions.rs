//! A client reads the documents of older and newer servers.

#![cfg(test)]

use ringlab_client::{NodeCondition, Overview, Status, StoreStatus};
use serde::Deserialize;
use serde_json::{Value, json};

/// Written by the first release of the server. Never regenerate these.
const RELEASED: [&str; 2] = [
    include_str!("fixtures/overview-ringlab.json"),
    include_str!("fixtures/overview-valkey.json"),
];

fn assert_contains(whole: &Value, part: &Value) {
    match part {
        Value::Object(fields) => {
            for (name, value) in fields {
                assert_contains(whole.get(name).expect(name), value);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                assert_contains(&whole[index], item);
            }
        }
        _ => assert_eq!(whole, part),
    }
}

#[test]
fn reads_and_still_writes_every_released_field() {
    for text in RELEASED {
        let overview: Overview = serde_json::from_str(text).unwrap();
        assert_contains(&json!(overview), &text.parse().unwrap());
    }
}

#[test]
fn tolerates_unknown_fields_and_states() {
    let mut document = RELEASED[0].parse::<Value>().unwrap()["status"].take();
    document["added_later"] = json!({ "a": 1 });
    document["nodes"][0]["added_later"] = json!(1);
    document["nodes"][0]["state"] = json!("hibernating");
    let status = Status::deserialize(&document).unwrap();
    assert_eq!(status.nodes[0].state, NodeCondition::Unknown);
    assert_eq!(
        StoreStatus::deserialize(&document).unwrap(),
        StoreStatus::Ringlab(status)
    );
}

#[test]
fn a_status_keeps_the_warnings_of_either_backend() {
    for text in RELEASED {
        let mut document = text.parse::<Value>().unwrap()["status"].take();
        document["warnings"] = json!(["look"]);
        let status = StoreStatus::deserialize(&document).unwrap();
        match &status {
            StoreStatus::Ringlab(status) => assert_eq!(status.warnings, ["look"]),
            StoreStatus::Valkey(status) => assert_eq!(status.warnings, ["look"]),
        }
        let written = serde_json::to_string(&status).unwrap();
        assert_eq!(written.matches(r#""warnings":["look"]"#).count(), 1);
    }
}
