//! Tests for serializing and parsing histories.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::workload::OperationData;

const HEADER: &str = r#"{"regular":true,"exact":true,"settled":null,"loaded":{"key-0":"1"}}"#;
const OPERATION: &str =
    r#"{"began":5,"ended":9,"user":0,"key":"key-0","what":{"Read":["1"]},"writes":0,"end":"Done"}"#;

#[test]
fn json_round_trip() {
    let operation = |what, end| OperationRecord {
        began: 5,
        ended: 9,
        user: 3,
        key: "key-\"0\"".into(),
        what,
        writes: 2,
        end,
    };
    let (value, replaced) = ("3.1".to_owned(), vec!["1".to_owned()]);
    let history = OperationHistory {
        promises: Guarantees {
            settled: Some(7),
            loaded: [("key-0".into(), "1".into())].into(),
            ..Guarantees::default()
        },
        operations: vec![
            operation(OperationData::Read(Vec::new()), OperationStatus::Done),
            operation(
                OperationData::Wrote { value, replaced },
                OperationStatus::Unknown,
            ),
            operation(
                OperationData::Deleted(vec!["3.1".into()]),
                OperationStatus::Refused,
            ),
            operation(OperationData::Added("3.2".into()), OperationStatus::Done),
        ],
    };
    let text = history.write().unwrap();
    assert_eq!(text.lines().count(), 5);
    assert_eq!(OperationHistory::read(&text), Ok(history));
}

#[test]
fn parse_errors_give_position_and_expectation() {
    let with = |line: &str| format!("{HEADER}\n{OPERATION}\n{line}\n");
    for (text, line, column, expected) in [
        (String::new(), 1, 1, "expected the run's guarantees"),
        (OPERATION.to_owned(), 1, 8, "expected one of `regular`"),
        (with("x"), 3, 1, "expected value"),
        (with(""), 3, 1, "expected the rest"),
        (with(&OPERATION[..40]), 3, 40, "expected the rest"),
        (
            with(&OPERATION.replace("Done", "Dome")),
            3,
            89,
            "expected one of `Done`",
        ),
        (with(&OPERATION.replace("\"Done\"", "7")), 3, 84, "expected"),
        (
            with(&OPERATION.replace("Read", "Saw")),
            3,
            57,
            "expected one of `Read`",
        ),
        (
            with(&OPERATION.replace("5", "\"5\"")),
            3,
            12,
            "expected u64",
        ),
        (
            with(&OPERATION.replace("\"user\"", "\"usr\"")),
            3,
            26,
            "expected one of",
        ),
        (
            with(&OPERATION.replace(",\"end\":\"Done\"", "")),
            3,
            77,
            "missing field `end`",
        ),
        (
            with(&format!("{OPERATION} {OPERATION}")),
            3,
            92,
            "expected the end of the line",
        ),
        (
            with(&OPERATION.replace("\"ended\":9", "\"ended\":4")),
            3,
            1,
            "expected 5 or later",
        ),
    ] {
        let error = OperationHistory::read(&text).expect_err(expected);
        assert_eq!(error.line, line, "{error}");
        assert!(error.what.contains(expected), "{error}");
        assert_eq!(error.column, column, "{error}");
        assert!(
            error
                .to_string()
                .starts_with(&format!("line {line}, column {column}: "))
        );
    }
}

#[test]
fn enforces_size_limits() {
    let long = format!("{HEADER}\n{}", " ".repeat(LINE_BYTES_MAX + 1));
    let error = OperationHistory::read(&long).unwrap_err();
    assert_eq!(
        (error.line, error.column),
        (2, LINE_BYTES_MAX + 1),
        "{error}"
    );
    let oversized = HEADER.to_owned() + &format!("\n{OPERATION}").repeat(OPERATIONS_MAX + 1);
    let error = OperationHistory::read(&oversized).unwrap_err();
    assert_eq!(error.line, OPERATIONS_MAX + 2, "{error}");
}
