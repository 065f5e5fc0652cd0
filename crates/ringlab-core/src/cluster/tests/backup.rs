//! Exports and imports.

use std::collections::BTreeSet;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::{SECOND, assert_fails, three};
use crate::cluster::ImportOptions;
use crate::kv::{Code, ReadOptions};

/// As releases before 2.0 wrote it, without checksums.
const BACKUP: &str = r#"{"format":"ringlab-export","version":1,"estimated_keys":2}
{"key":"a%20%FF","siblings":[{"content_type":"text/csv","value":"","expires_at_ms":946684801000}]}
{"key":"cart","siblings":[{"content_type":"a/b","value":"dGVh"},{"content_type":"a/b","value":"amFtLCByeWUgYW5kIG1pbGs="}]}
{"end":true,"keys":2}
"#;
const CHECKED: &str = r#"{"format":"ringlab-export","version":1,"estimated_keys":2}
{"key":"a%20%FF","siblings":[{"content_type":"text/csv","value":"","expires_at_ms":946684801000}],"checksum":"8580ac8dae82ce13"}
{"key":"cart","siblings":[{"content_type":"a/b","value":"dGVh"},{"content_type":"a/b","value":"amFtLCByeWUgYW5kIG1pbGs="}],"checksum":"cc36ff907906eb59"}
{"end":true,"keys":2}
"#;

fn sorted_lines(text: &str) -> Vec<&str> {
    let mut lines = Vec::from_iter(text.lines());
    lines.sort_unstable();
    lines
}

fn with_sorted_fields(backup: &str) -> String {
    let sort = |line: &str| line.parse::<serde_json::Value>().unwrap().to_string();
    backup.lines().map(sort).collect()
}

#[test]
fn every_flipped_bit_of_a_record_is_caught() {
    let mut cluster = three().build().unwrap();
    let records = CHECKED.find('\n').unwrap()..CHECKED.find("{\"end").unwrap();
    for bit in 0..8 * CHECKED.len() {
        let mut backup = Vec::from(CHECKED);
        backup[bit / 8] ^= 1 << (bit % 8);
        // A flip in the header's estimate does no harm.
        if cluster.import(&backup).is_ok() {
            assert!(!records.contains(&(bit / 8)), "{}", backup.escape_ascii());
            let restored = cluster.export().unwrap();
            assert_eq!(sorted_lines(&restored), sorted_lines(CHECKED));
        }
    }
}

#[test]
fn a_backup_that_was_edited_imports_once_the_advice_is_followed() {
    let mut cluster = three().build().unwrap();
    let renamed = CHECKED.replace("cart", "bag");
    let advice = "line 3: the record of key \"bag\" does not match its checksum; use an intact copy of the \
                  backup, or remove the record's `checksum` field";
    assert_fails(cluster.import(&renamed), Code::BadRequest, advice);
    assert_eq!(
        cluster.import(renamed.replace(r#","checksum":"cc36ff907906eb59""#, "")),
        Ok(2)
    );

    let mut lines = Vec::from_iter(CHECKED.lines());
    lines.remove(1);
    let advice = "remove the export's first and last line";
    assert_fails(cluster.import(lines.join("\n")), Code::BadRequest, advice);
    assert_eq!(cluster.import(lines[1]), Ok(1));
}

#[test]
fn a_backup_comes_back_as_it_was_however_it_was_saved() {
    let marked = format!("\u{feff}{}", CHECKED.replace('\n', "\r\n"));
    for saved in [
        Vec::from(BACKUP),
        CHECKED.into(),
        CHECKED.replace('/', "\\/").into(),
        with_sorted_fields(CHECKED).into(),
        CHECKED.trim_end().into(),
        CHECKED.replace(',', ",\n  ").into(),
        marked.repeat(2).into(),
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ] {
        let mut cluster = three().build().unwrap();
        cluster.put("cart", "old").unwrap();
        cluster.import(saved).unwrap();
        assert_eq!(
            sorted_lines(&cluster.export().unwrap()),
            sorted_lines(CHECKED)
        );
    }
}

#[test]
fn an_expired_record_changes_nothing_and_other_keys_stay() {
    let mut cluster = three().build().unwrap();
    cluster.put("other", "old").unwrap();
    cluster.advance(SECOND);
    assert_eq!(cluster.import(BACKUP), Ok(2));
    assert_eq!(cluster.list("").unwrap(), ["cart", "other"]);

    cluster.put(b"a \xff", "live").unwrap();
    let imported = cluster.import_with(BACKUP, ImportOptions::new()).unwrap();
    assert_eq!((imported.keys, imported.expired), (2, 1));
    assert_eq!(cluster.get(b"a \xff").unwrap().unwrap(), "live");

    cluster
        .import_with(BACKUP, ImportOptions::new().replace(true))
        .unwrap();
    assert_eq!(cluster.list("").unwrap(), ["cart"]);
}

#[test]
fn an_expired_record_cancels_the_earlier_records_of_its_key() {
    let mut cluster = three().build().unwrap();
    cluster.put("live", "today").unwrap();
    let record = |key: &str, deadline: &str| {
        format!(r#"{{"key":"{key}","siblings":[{{"value":"YQ=="{deadline}}}]}}"#)
    };
    let keys = ["live", "missing", "renewed"];
    let backups = [
        keys.map(|key| record(key, "")).concat(),
        keys.map(|key| record(key, r#","expires_at_ms":1"#))
            .concat(),
        record("renewed", ""),
    ];
    assert_eq!(cluster.import(backups.concat()), Ok(7));
    assert_eq!(cluster.list("").unwrap(), ["live", "renewed"]);
    assert_eq!(cluster.get("live").unwrap().unwrap(), "today");
}

#[test]
fn the_limits_are_checked_before_a_value_is_decoded() {
    let mut cluster = three().setting("value-bytes-max", "9 B").build().unwrap();
    let record = |siblings: &str| format!(r#"{{"key":"k","siblings":[{siblings}]}}"#);
    // Decoding these would fail with another code.
    let many = Vec::from_iter((0..101).map(|n| format!(r#"{{"value":"!{n}"}}"#)));
    for (siblings, code, message) in [
        (
            r#"{"value":"!!!!!!!!!!!!!!!!"}"#.into(),
            Code::TooLarge,
            "value-bytes-max of 12",
        ),
        (many.join(","), Code::TooManySiblings, "siblings-max of 101"),
        (
            [r#"{"value":"!"}"#; 65_540].join(","),
            Code::TooManySiblings,
            "more than 65536",
        ),
    ] {
        assert_fails(cluster.import(record(&siblings)), code, message);
    }

    // The size is exact, with padding, with a content type, and for a value that starts like an envelope.
    for (fits, exceeds) in [
        (
            r#"{"value":"AAAAAAAAAAAA"}"#,
            r#"{"value":"AAAAAAAAAAAAAA=="}"#,
        ),
        (
            r#"{"content_type":"a/b","value":"AA=="}"#,
            r#"{"content_type":"a/b","value":"AAA="}"#,
        ),
        (r#"{"value":"9VJMAA=="}"#, r#"{"value":"9VJMAAA="}"#),
    ] {
        assert_eq!(cluster.import(record(fits)), Ok(1));
        assert_fails(
            cluster.import(record(exceeds)),
            Code::TooLarge,
            "value-bytes-max of 10",
        );
    }
}

#[test]
fn equal_and_expired_values_do_not_count_as_siblings() {
    let mut cluster = three().setting("siblings-max", "1").build().unwrap();
    let record = r#"{"key":"k","siblings":[{"value":"YQ==","expires_at_ms":946684801000},
        {"value":"Yg==","expires_at_ms":1},{"value":"YQ=="}]}"#;
    assert_eq!(cluster.import(record), Ok(1));
    cluster.advance(2 * SECOND);
    assert_eq!(cluster.get("k").unwrap().unwrap(), "a");
}

#[test]
fn a_damaged_backup_names_its_line_and_changes_nothing() {
    let mut cluster = three().build().unwrap();
    for length in 0..BACKUP.trim_end().len() {
        let line = format!("line {}: ", BACKUP[..length].lines().count().max(1));
        assert_fails(cluster.import(&BACKUP[..length]), Code::BadRequest, &line);
    }
    for (intact, damaged, message) in [
        (":1,", ":2,", "line 1: this release reads"),
        ("%FF", "%F", "line 2: `%`"),
        ("000}]}", "000}]", "line 2: not a valid JSON"),
        ("expires_at_ms", "ttl", "line 2: not an export record"),
        ("dGVh", "d!Vh", "line 3: the value is not base64"),
        ("\"keys\":2", "\"keys\":3", "line 4: the export should have"),
    ] {
        assert_fails(
            cluster.import(BACKUP.replace(intact, damaged)),
            Code::BadRequest,
            message,
        );
    }
    assert!(cluster.list("").unwrap().is_empty());
}

#[test]
fn a_record_that_the_store_refuses_undoes_the_earlier_ones() {
    for (setting, value, code) in [
        ("value-bytes-max", "20 B", Code::TooLarge),
        ("siblings-max", "1", Code::TooManySiblings),
        ("merge", "last-writer-wins", Code::TooManySiblings),
    ] {
        let mut cluster = three().setting(setting, value).build().unwrap();
        assert_fails(cluster.import(BACKUP), code, "line 3: ");
        assert!(cluster.list("").unwrap().is_empty());
    }
}

#[test]
fn an_export_needs_its_quorum() {
    let mut cluster = three().build().unwrap();
    cluster.import(BACKUP).unwrap();
    cluster.crash_all(&["a", "b"]).unwrap();
    assert_fails(cluster.export(), Code::QuorumUnreachable, "restart them");
    let carts = cluster.export_with("c", ReadOptions::new().r(1)).unwrap();
    assert_eq!(carts.lines().nth(1), CHECKED.lines().nth(2));
    assert_eq!(carts.lines().count(), 3);
}

#[test]
fn an_import_of_missing_keys_keeps_the_others_and_counts_what_has_expired() {
    let mut cluster = three().build().unwrap();
    cluster.put("cart", "newer").unwrap();
    cluster.advance(SECOND);
    let options = crate::cluster::ImportOptions::new().missing_only(true);
    let imported = cluster.import_with(BACKUP, options).unwrap();
    assert_eq!((imported.keys, imported.expired, imported.kept), (1, 1, 1));
    assert_eq!(cluster.get("cart").unwrap().unwrap(), "newer");
}

#[test]
fn an_import_of_missing_keys_refuses_a_repeated_key_only_if_its_records_differ() {
    let mut cluster = three().build().unwrap();
    let options = crate::cluster::ImportOptions::new().missing_only(true);
    for (old, new, message) in [
        (
            "dGVh",
            "cnll",
            "line 7: key \"cart\" has other values on line 3",
        ),
        ("801000", "802000", "line 6: "),
        ("text/csv", "text/css", "line 6: "),
    ] {
        let later = BACKUP.replace(old, new).replace("cart", "c%61rt");
        assert_fails(
            cluster.import_with(BACKUP.to_owned() + &later, options),
            Code::BadRequest,
            message,
        );
    }
    let imported = cluster.import_with(BACKUP.repeat(2), options).unwrap();
    assert_eq!((imported.keys, imported.kept), (2, 2));
}

#[test]
fn a_replacing_import_leaves_exactly_the_backup_on_the_same_nodes() {
    let replace = ImportOptions::new().replace(true);
    let mut cluster = three().build().unwrap();
    cluster.add("d").unwrap();
    cluster.remove("a").unwrap();
    cluster.put("other", "old").unwrap();
    cluster.crash("b").unwrap();
    let mut etags = BTreeSet::new();
    for _ in 0..3 {
        cluster.import_with(BACKUP, replace).unwrap();
        assert!(etags.insert(cluster.read("cart").unwrap().etag));
        cluster.put("other", "new").unwrap();
    }
    let cut = &BACKUP[..BACKUP.rfind("{\"end").unwrap()];
    assert!(cluster.import_with(cut, replace).is_err());
    assert_eq!(cluster.get("other").unwrap(), Some("new".into()));

    cluster.import_with(BACKUP, replace).unwrap();
    assert!(!cluster.is_running("b"));
    cluster.restart("b").unwrap();
    cluster.add("a").unwrap();
    assert_eq!(
        sorted_lines(&cluster.export().unwrap()),
        sorted_lines(CHECKED)
    );
}
