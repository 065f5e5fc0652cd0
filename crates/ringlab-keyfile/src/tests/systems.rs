//! Files whose meaning depends on the system: Kafka dumps, whisper paths and composite keys.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

const RECORD: &str = r#""record""#;

fn read_as(kind: &str, file: &str) -> Result<(Vec<Row>, Report), ReadError> {
    let options = format!(
        r#"{{"hashed": {{"description": "", "field": "uri", "kind": {kind}}}, "trimKeys": false}}"#
    );
    read(file.as_bytes(), &options)
}

#[track_caller]
fn keys(kind: &str, file: &str) -> Vec<String> {
    let (rows, _) = read_as(kind, file).unwrap_or_else(|error| panic!("{error}\n{file}"));
    rows.into_iter().map(|(key, ..)| key).collect()
}

#[test]
#[rustfmt::skip]
fn a_kafka_key_is_taken_as_it_is() {
    for pair in [[r#"{"id":1}"#, r#"{"id":2}"#], [r#""A""#, r#""B""#], [r#"["a",1]"#, "[2]"], [" a ", "b, c"], ["user:1", "Total"]] {
        for line in [
            "@\t5",
            "@\t{\"speed\":5}",
            "@\t\0\u{1}avro",
            "Partition:3\t@",
            "CreateTime:17\tPartition:3\tOffset:9\t@\tnull",
            "NO_TIMESTAMP\tOffset:9\tNO_HEADERS\t@\ta\tb",
            "Partition:3\ta:1,b:2\t@\t5",
        ] {
            let lines = pair.map(|key| line.replace('@', key)).join("\r\n");
            let (rows, _) = read_as(RECORD, &(lines + "\r\nProcessed a total of 2 messages\r\n")).unwrap();
            assert_eq!(rows, pair.map(|key| (key.to_owned(), 1, None)), "{line:?}");
        }
    }
    assert_eq!(keys(RECORD, "\"A\"\n\"B\"\n"), [r#""A""#, r#""B""#]);
    assert_eq!(keys(RECORD, "Partition:1 | a b | c | d\n"), ["a b"]);
}

#[test]
fn null_and_empty_keys_are_counted_apart() {
    let (rows, report) = read_as(RECORD, "a\tx\nnull\tx\n\tx\n\tx\n").unwrap();
    assert_eq!(
        (rows.len(), report.dump.keyless, report.dump.empty),
        (1, 1, 2)
    );
    let kcat = r#"{"topic":"t","partition":2,"offset":1,"key":null,"payload":"x"}
{"topic":"t","partition":2,"offset":2,"key":"{\"id\":1}","payload":"x"}"#;
    let (rows, report) = read_as(RECORD, kcat).unwrap();
    assert_eq!((&*rows[0].0, report.dump.keyless), (r#"{"id":1}"#, 1));
}

#[test]
fn kafka_keys_may_still_come_in_a_table() {
    for file in [
        "key,requests\na,5\nb,6\n",
        "user_id\thits\na\t5\nb\t6\n",
        "      5 a\n      6 b\n",
    ] {
        let (rows, _) = read_as(RECORD, file).unwrap();
        assert_eq!((&*rows[1].0, rows[1].1), ("b", 6), "{file}");
    }
    for file in ["eu,1\nus,2\n", "eu,shipped\nus,paid\n"] {
        let error = read_as(RECORD, file).unwrap_err();
        assert!(error.to_string().contains("set the format"));
    }
}

#[test]
fn whisper_paths_are_metrics() {
    let file = "/var/lib/graphite/whisper/a/b.wsp\n12\t./c/d.wsp\n";
    assert_eq!(keys(r#""metric""#, file), ["a.b", "c.d"]);
    assert!(read_as(r#""metric""#, "/data/a/b.wsp\n").is_err());
}

#[test]
fn a_composite_key_takes_all_columns_or_the_chosen_ones() {
    let kind = r#"{"composite": "text,int"}"#;
    let table = " region | bucket | note\n--------+--------+------\n    a:b |      1 |    x\n     us |      2 |    y\n\n(2 rows)\n";
    let options = format!(r#"{{"hashed": {{"description": "", "field": "uri", "kind": {kind}}}}}"#);
    let first = &readings(table.as_bytes(), &options)[0];
    assert!(
        first.starts_with("region,bucket: a") && first.ends_with(":b:1, us:2"),
        "{first}"
    );
    assert_eq!(keys(kind, "region,bucket\neu,1\nus,2\n"), ["eu:1", "us:2"]);
    assert_eq!(
        keys(kind, "key,requests\neu:1,5\nus:2,6\n"),
        ["eu:1", "us:2"]
    );
}

#[test]
#[rustfmt::skip]
fn json_may_be_a_key_or_a_value_or_hold_the_key() {
    let options = r#"{"hashed": {"description": "", "field": "uri", "kind": "record"}}"#;
    for (file, expected) in [
        ("{\"id\":7}\n{\"id\":8}\n", "json-lines: 7, 8"),
        ("{\"id\":7}\n", "lines: '{id:7}'"),
        ("order:{\"id\":1}\norder:{\"id\":2}\n", "lines: 'order:{id:1}', 'order:{id:2}'"),
        ("a | {\"n\":1}\nb | {\"n\":2}\n", "kafka-console: a, b"),
        ("user:1:{\"a\":{\"b\":1}}\n{\"id\":{\"n\":2}}:{\"a\":2}\ngone:\nb:{}\n", "kafka-console: user:1, '{id:{n:2}}', gone"),
    ] {
        let all = readings(file.as_bytes(), options);
        assert!(all.iter().any(|it| it == expected), "{all:#?}");
    }
}

#[test]
fn a_binary_key_needs_its_partition() {
    let file = "Partition:1\t\0\0\0A\tx\nPartition:2\t\0\0\0\t\tx\nPartition:1\t\u{7}\n\tx\n";
    let (rows, report) = read_as(RECORD, file).unwrap();
    assert_eq!((rows.len(), report.dump.unread), (0, 3));
    let error = read_as(RECORD, &file.replace("Partition", "Offset")).unwrap_err();
    assert!(error.to_string().contains("binary keys"), "{error}");
}

#[test]
fn a_stray_first_line_does_not_turn_labels_into_keys() {
    let file = "orders, Monday\nPartition:1\ta\tx\nPartition:2\tb\tx\n";
    assert_eq!(keys(RECORD, file), ["a", "b"]);
}
