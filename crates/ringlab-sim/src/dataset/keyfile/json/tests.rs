//! Checks the JSON row parser against a reference built on `serde_json::Value`.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::prelude::*;
use ringlab::property::holds;
use serde_json::Value;

use super::*;

/// The fields of an object in order, including duplicates.
struct Fields(Vec<(String, Value)>);

impl<'text> Deserialize<'text> for Fields {
    fn deserialize<D: Deserializer<'text>>(object: D) -> Result<Self, D::Error> {
        struct FieldsVisitor;
        impl<'text> Visitor<'text> for FieldsVisitor {
            type Value = Fields;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'text>>(self, mut map: A) -> Result<Fields, A::Error> {
                let mut fields = Vec::new();
                while let Some(field) = map.next_entry()? {
                    fields.push(field);
                }
                Ok(Fields(fields))
            }
        }
        object.deserialize_map(FieldsVisitor)
    }
}

type ParsedRow = Option<(String, u64, Option<u64>)>;

fn parse_row(line: &[u8]) -> ParsedRow {
    let object = parse(line).ok()?;
    let requests = object.requests.unwrap_or(1);
    Some((object.key?.into_owned(), requests, object.bytes))
}

fn reference_row(line: &[u8]) -> ParsedRow {
    if let Ok(key) = serde_json::from_slice(line) {
        return Some((key, 1, None));
    }
    let fields = match serde_json::from_slice::<Vec<Value>>(line) {
        Ok(list) if list.len() > 3 => return None,
        Ok(list) => {
            let names = ["key", "requests", "bytes"].map(str::to_owned);
            names.into_iter().zip(list).collect()
        }
        Err(_) => serde_json::from_slice::<Fields>(line).ok()?.0,
    };
    let fields_named = |names: &'static [&str]| {
        let fields = fields.iter();
        fields.filter(|(name, _)| names.contains(&name.as_str()))
    };
    // Every recognised field must have a valid type, even if another field overrides it.
    let keys =
        fields_named(&["key", "name"]).map(|(name, key)| Some((name == "key", key.as_str()?)));
    let keys: Vec<_> = keys.collect::<Option<_>>()?;
    let explicit = keys.iter().rfind(|(is_explicit, _)| *is_explicit);
    let first = |names| {
        let amounts = fields_named(names).map(|(_, amount)| integer(amount));
        let amounts: Vec<_> = amounts.collect::<Option<_>>()?;
        Some(amounts.into_iter().flatten().next())
    };
    let requests = first(&["requests", "count", "downloads", "hits"])?;
    let bytes = first(&["bytes", "size"])?;
    let (_, key) = explicit.or(keys.first())?;
    Some(((*key).to_owned(), requests.unwrap_or(1), bytes))
}

/// Parses an integer in any accepted form. Returns `Some(None)` for null and `None` if invalid.
fn integer(value: &Value) -> Option<Option<u64>> {
    match value {
        Value::Null => Some(None),
        Value::String(text) => parse_count(text.as_bytes()).map(Some),
        Value::Number(number) => {
            let fraction = || {
                number
                    .as_f64()
                    .filter(|number| *number as u64 as f64 == *number)
            };
            let number = number.as_u64().or_else(|| Some(fraction()? as u64));
            number.map(Some)
        }
        _ => None,
    }
}

/// Generates lines from valid and invalid JSON fragments.
fn lines() -> impl Strategy<Value = Vec<u8>> {
    let pieces: Vec<&'static [u8]> = vec![
        b"{",
        b"}",
        b"[",
        b"]",
        b",",
        b":",
        b" ",
        b"\"",
        b"\\",
        b"\"key\":",
        b"\"name\":",
        b"\"hits\":",
        b"\"size\":",
        b"\"requests\":",
        b"\"bytes\":",
        b"\"other\":",
        b"\"k\\u0065y\":",
        b"\"a\"",
        b"\"b\\n\\u00e9\"",
        b"\"\\ud83d\\ude00\"",
        b"\"\\ud83d\"",
        b"\"\\ude00\"",
        b"\"\\ud83d\\u0041\"",
        b"\"\\x\"",
        b"\"\xff\"",
        b"\"\x01\"",
        b"0",
        b"1",
        b"12",
        b"01",
        b"-",
        b"-1",
        b"-0",
        b"1.5",
        b"1.",
        b"1e3",
        b"1e",
        b"1E+3",
        b"18446744073709551615",
        b"18446744073709551616",
        b"true",
        b"false",
        b"null",
        b"nul",
        b"{\"key\":\"a\"",
        b"[1,{\"a\":[]}]",
        b"{}",
        b"[]",
        b",\"requests\":5",
        b",\"bytes\":null",
        b"}\t",
        b"\xc3\xa9",
    ];
    proptest::collection::vec(proptest::sample::select(pieces), 0..8)
        .prop_map(|pieces| pieces.concat())
}

/// Generates objects with random fields.
fn objects() -> impl Strategy<Value = Vec<u8>> {
    let names = vec![
        "key",
        "name",
        "requests",
        "count",
        "bytes",
        "size",
        "other",
        "k\\u0065y",
    ];
    let values = vec![
        "\"a\"",
        "\"\\\"b\\\\\"",
        "1",
        "0",
        "-1",
        "2.0",
        "\"7\"",
        "1e2",
        "null",
        "true",
        "[]",
        "{\"key\":[1,2.5e-1,\"\\u12\"]}",
        "{\"key\":{\"a\":[[],{}]}}",
        "18446744073709551615",
    ];
    let field = (
        proptest::sample::select(names),
        proptest::sample::select(values),
    );
    proptest::collection::vec(field, 0..5).prop_map(|fields| {
        let fields = fields.iter();
        let fields: Vec<_> = fields
            .map(|(name, value)| format!("\"{name}\" : {value}"))
            .collect();
        format!(" {{{}}} ", fields.join(", ")).into_bytes()
    })
}

#[test]
fn matches_reference_parser() {
    let test = "matches_reference_parser";
    holds(test, 20_000, prop_oneof![lines(), objects()], |line| {
        prop_assert_eq!(parse_row(&line), reference_row(&line));
        let is_a_string = serde_json::from_slice::<String>(&line).is_ok();
        prop_assert_eq!(is_string(&line), is_a_string);
        Ok(())
    });
}

#[test]
fn resolves_competing_aliases() {
    let line = r#"{"name":"Ann","key":"u1","hits":5,"count":7,"bytes":null}"#;
    assert_eq!(parse_row(line.as_bytes()), Some(("u1".to_owned(), 5, None)));
}

#[test]
fn error_column_counts_characters() {
    let line = r#"{"key":"éé","requests":-5}"#;
    let Err(BadRowReason::Json { column, .. }) = parse(line.as_bytes()) else {
        panic!("a negative request count must be rejected");
    };
    assert_eq!(column, line.chars().count() as u64 - 1);
}

#[test]
fn skips_deeply_nested_values() {
    let deep = "[".repeat(100_000);
    let line = format!("{{\"other\":{deep}{},\"key\":\"a\"}}", "]".repeat(100_000));
    assert_eq!(parse_row(line.as_bytes()), Some(("a".to_owned(), 1, None)));
    assert_eq!(parse_row(&line.as_bytes()[..150_000]), None);
}
