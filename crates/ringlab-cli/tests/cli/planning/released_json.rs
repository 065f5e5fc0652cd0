//! Scripts that read the JSON of a released planner keep working.
//!
//! Each line of a fixture's `commands.txt` names a file and the command that printed it, with
//! `--json`. Never regenerate those files; add a directory instead.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::words;
use crate::support::{Server, files};

/// Fields that hold sentences for people, which may be reworded.
const MESSAGES: [&str; 4] = ["summary", "notes", "note", "reason"];

/// Returns the first difference that could break a reader of `released`. Added fields are none.
fn difference(path: &str, released: &Value, current: &Value) -> Option<String> {
    let is_message = MESSAGES.contains(&path.rsplit('.').next().unwrap());
    match (released, current) {
        (Value::String(_), Value::String(_)) if is_message => None,
        (Value::Array(_), Value::Array(new)) if is_message && new.iter().all(Value::is_string) => {
            None
        }
        (Value::Object(old), Value::Object(new)) => old.iter().find_map(|(name, old)| {
            let path = format!("{path}.{name}");
            match new.get(name) {
                Some(new) => difference(&path, old, new),
                None => Some(format!("{path} is missing")),
            }
        }),
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => (0..old.len())
            .find_map(|index| difference(&format!("{path}[{index}]"), &old[index], &new[index])),
        _ if released == current || differ_by_rounding(released, current) => None,
        _ => Some(format!("{path} was {released}, and is {current}")),
    }
}

fn differ_by_rounding(released: &Value, current: &Value) -> bool {
    let float = |value: &Value| value.as_f64().filter(|_| value.is_f64());
    let both = float(released).zip(float(current));
    both.is_some_and(|(old, new)| (old - new).abs() <= old.abs() * 1e-9)
}

#[test]
fn every_command_prints_what_b63fe00_printed() {
    let fixture = Path::new("tests/fixtures/b63fe00");
    let cli = Server::new(&[]);
    for file in files(fixture) {
        fs::copy(&file, cli.path("").join(file.file_name().unwrap())).unwrap();
    }
    let read = |name: &str| fs::read_to_string(fixture.join(name)).unwrap();
    for line in read("commands.txt").lines() {
        let (name, command) = line.split_once(": ").unwrap();
        let mut released: Value = read(&format!("{name}.json")).parse().unwrap();
        // That release measured the curve on the nodes before the change, which was wrong.
        for point in released
            .get_mut("curve")
            .and_then(Value::as_array_mut)
            .into_iter()
            .flatten()
        {
            point
                .as_object_mut()
                .unwrap()
                .retain(|field, _| field == "virtualNodes");
        }
        // The fixture's key file has a bad row, so the exit status says that the result is incomplete.
        let output = cli.run(&words(&format!("{command} --json")), b"");
        let current = serde_json::from_slice(&output.stdout).expect(command);
        assert_eq!(difference(name, &released, &current), None, "{command}");
    }
}

#[test]
fn only_added_fields_and_reworded_messages_are_allowed() {
    let released = json!({"summary": "a", "notes": [], "nodes": [{"keys": 1, "slot": null}]});
    let breaks = |field: &str, value: Value| {
        let mut current = released.clone();
        current[field] = value;
        difference("plan", &released, &current).is_some()
    };
    assert!(!breaks("summary", json!("b")));
    assert!(!breaks("notes", json!(["c"])));
    assert!(!breaks(
        "nodes",
        json!([{"keys": 1, "slot": null, "new": 2}])
    ));
    assert!(breaks("summary", json!(["a"])));
    assert!(breaks("nodes", json!([])));
    assert!(breaks("nodes", json!([{"keys": 1}])));
    assert!(breaks("nodes", json!([{"keys": 2, "slot": null}])));
    assert!(breaks("nodes", json!([{"keys": 1.0, "slot": null}])));
}
