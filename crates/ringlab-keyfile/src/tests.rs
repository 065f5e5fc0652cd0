//! Key files in the forms in which people get them.

mod systems;

use std::collections::BTreeSet;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

macro_rules! example {
    ($name:literal) => {
        include_bytes!(concat!("../data/key-files/", $name))
    };
}

/// A file, one of its keys, and its distinct keys, requests and bytes.
#[rustfmt::skip]
const EXAMPLES: &[(&[u8], &str, [u64; 3])] = &[
    (example!("redis-keys-terminal.txt"), "user:1001", [6, 6, 0]),
    (example!("redis-rdb-memory.csv"), "user:1001", [6, 6, 136_820]),
    (example!("uniq-c.txt"), "user:1001", [6, 17_624, 0]),
    (example!("psql-table.txt"), "user:1001", [6, 17_624, 0]),
    (example!("psql-unaligned.txt"), "user:1001", [6, 17_624, 0]),
    (example!("psql-one-column.txt"), "user:1001", [6, 6, 0]),
    (example!("mysql-table.txt"), "user:1001", [6, 17_624, 0]),
    (example!("mysql-batch.tsv"), "user:1001", [6, 17_624, 0]),
    (example!("cqlsh-table.txt"), "user:1001", [6, 17_624, 0]),
    (example!("header-other-count.csv"), "user:1001", [6, 6, 0]),
    (example!("space-after-comma.csv"), "user:1001", [6, 17_624, 0]),
    (example!("json-array-one-line.json"), "user:1001", [6, 6, 0]),
    (example!("jsonl-other-count.jsonl"), "user:1001", [6, 17_624, 0]),
    (example!("nginx-access.log"), "/index.html", [3, 4, 0]),
    (example!("some-keys-with-commas.txt"), "tile:12,654", [6, 6, 0]),
    (example!("jsonl-comment.jsonl"), "user:1001", [6, 17_624, 0]),
    (example!("lines-cr.txt"), "user:1001", [6, 6, 0]),
    (example!("header-other-key.csv"), "user:1001", [6, 17_624, 0]),
    (example!("header-other-key-size.csv"), "user:1001", [6, 6, 136_820]),
    (example!("excel-sep-line.csv"), "user:1001", [6, 17_624, 136_820]),
    (example!("excel-title-row.csv"), "user:1001", [6, 17_624, 136_820]),
    (example!("excel-thousands-comma.csv"), "user:1001", [6, 17_624, 0]),
    (example!("excel-thousands-dot.csv"), "user:1001", [6, 17_024, 0]),
    (example!("exponent.csv"), "hot", [7, 2_517_624, 0]),
    (example!("excel-utf16.txt"), "user:1001", [6, 17_624, 136_820]),
    (example!("powershell-utf16.txt"), "user:1001", [6, 6, 0]),
    (example!("json-array-pretty.json"), "user:1001", [6, 6, 0]),
    (example!("json-array-objects.json"), "user:1001", [6, 17_624, 0]),
    (example!("json-object-counts.json"), "user:1001", [6, 17_624, 0]),
];

type Row = (String, u64, Option<u64>);

/// Reads a file with options in JSON, and checks that chunking makes no difference.
fn read(file: &[u8], options: &str) -> Result<(Vec<Row>, Report), ReadError> {
    let [whole, in_pieces] = [usize::MAX, 3].map(|chunk| {
        let (mut reader, mut rows) = (
            Reader::new(serde_json::from_str(options).unwrap()),
            Vec::new(),
        );
        let sink: &mut Sink<'_> = &mut |key, requests, bytes| {
            rows.push((String::from_utf8_lossy(key).into_owned(), requests, bytes));
            Ok(())
        };
        file.chunks(chunk)
            .try_for_each(|chunk| reader.push(chunk, sink))?;
        reader.finish(sink)?;
        Ok((rows, reader.report().clone()))
    });
    assert_eq!(whole, in_pieces);
    whole
}

/// Describes the rows as `key=requests/bytes`, or names the option that the file needs.
fn outcome(file: &[u8], options: &str) -> String {
    let describe = |(key, requests, bytes): Row| {
        format!(
            "{key}={requests}{}",
            bytes.map(|bytes| format!("/{bytes}")).unwrap_or_default()
        )
    };
    match read(file, options) {
        Ok((rows, report)) => rows
            .into_iter()
            .map(describe)
            .chain(report.first_bad.iter().map(ToString::to_string))
            .collect::<Vec<_>>()
            .join(" "),
        Err(ReadError::Option { option, .. }) => format!("needs {option}"),
        Err(error) => error.to_string(),
    }
}

#[track_caller]
fn assert_all_read_as(expected: &str, files: &[&str]) {
    let outcomes = files
        .iter()
        .map(|file| (file, outcome(file.as_bytes(), "{}")));
    let wrong: Vec<_> = outcomes
        .filter(|(_, outcome)| outcome != expected)
        .collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

fn utf_16(text: &str) -> Vec<u8> {
    let marked = format!("\u{feff}{text}");
    marked.encode_utf16().flat_map(u16::to_be_bytes).collect()
}

#[test]
fn reads_each_example_however_it_is_saved() {
    for &(file, key, totals) in EXAMPLES {
        let mut variants = vec![file.to_vec()];
        if let Ok(text) =
            str::from_utf8(file).map(|text| text.replace("\r\n", "\n").replace('\u{feff}', ""))
        {
            let windows = format!("\u{feff}{}\r\n", text.replace('\n', "\r\n"));
            variants.extend([
                utf_16(&text),
                text.trim_end().into(),
                text.replace('\n', "\r").into(),
            ]);
            variants.extend(text.contains('\n').then(|| windows.into()));
        }
        for variant in variants {
            let text = String::from_utf8_lossy(&variant);
            let (rows, report) = read(&variant, "{}").expect(&text);
            let keys: BTreeSet<_> = rows.iter().map(|row| row.0.as_str()).collect();
            let found = [
                keys.len() as u64,
                rows.iter().map(|row| row.1).sum(),
                rows.iter().filter_map(|row| row.2).sum(),
            ];
            assert_eq!(
                (keys.contains(key), found, report.bad_rows),
                (true, totals, 0),
                "{text:?}"
            );
        }
    }
}

#[test]
fn reads_counts_in_other_shapes() {
    assert_all_read_as(
        "a:1=1200 b:2=35",
        &[
            "Hot keys\nExported,2026-01-02\n\nKey,Request Count\na:1,\"1,200\"\nb:2,35\nTotal,\"1,235\"\n",
            "sep=\t\nkey\thits\na:1\t1\u{202f}200\nb:2\t35\n",
            "Schlüssel;Hits;\na:1;1.200,00;\nb:2;35;\n;1.235;\n",
            "key,hitCount\na:1,1200\nb:2,35.0\n",
            "# hits,key\n1200,a:1\n35,b:2\n",
            "key,hits\na:1,1200\nkey,hits\nb:2,35\n",
            "#TYPE GroupInfo\n\"Count\",\"Name\"\n\"1200\",\"a:1\"\n\"35\",\"b:2\"\n",
            "Count Name\n----- ----\n 1200 a:1\n   35 b:2\n",
            "$ sort log | uniq -c\n   1200 a:1\n     35 b:2\nme@host:~$ \n",
            "key,hits\na:1,1.200E+03\nb:2,3.500E+01\n",
            "key;hits\na:1;1,200E+03\nb:2;3,500e1\n",
            "```csv\nkey,hits\na:1,1200\nb:2,35\n```\n",
            "```json\n{\"key\":\"a:1\",\"count\":1200}\n{\"key\":\"b:2\",\"count\":35}\n```\n",
            "db=# select k, count(*)\ndb-# from t;\n k | count\n---+---\n a:1 | 1200\n b:2 | 35\n(2 rows)\n\nTime: 1 ms\ndb=# ",
            "mysql> q;\n+---+---+\n| id | hits |\n+---+---+\n| a:1 | 1200 |\n| b:2 | 35 |\n| NULL | 1235 |\n+---+---+\n3 rows in set (0.00 sec)\n",
            "| key | hits |\n|---|--:|\n| a:1 | 1,200 |\n| b:2 | 35 |\n",
            "# Scanning\n\n-------- summary -------\nhot key found with counter: 1200\tkeyname: \"a:1\"\nhot key found with counter: 35\tkeyname: \"b:2\"\n",
            r#"{"a:1":1200,"b:2":35}"#,
            r#"{"a:1":{"hits":1200},"b:2":{"hits":35}}"#,
            r#"[["a:1",1200],["b:2","35"]]"#,
            r#"{"took":3,"top":{"buckets":[{"key":"a:1","doc_count":1200},{"key":"b:2","doc_count":35}]}}"#,
            "{\n \"id\": \"a:1\",\n \"count\": 1200\n}\n{\n \"id\": \"b:2\",\n \"count\": 35\n}\n",
        ],
    );
}

#[test]
fn a_key_stays_when_its_count_is_unknown() {
    assert_all_read_as(
        "a=1 b=5 c=6 d=1",
        &[
            "key,hits\na,n/a\nb,5\nc,6\nd,#N/A\n",
            "key,hits,bytes\na,NaN,-\nb,5,?\nc,6,\nd,NULL,unknown\n",
            r#"{"a":"n/a","b":5,"c":6,"d":null}"#,
        ],
    );
}

#[test]
fn reads_keys_that_contain_delimiters() {
    assert_all_read_as(
        "é|1=1 b,\"c]=1",
        &[
            "127.0.0.1:6379> scan 0\n1) \"17\"\n2) 1) \"\\xc3\\xa9|1\"\n   2) \"b,\\\"c]\"\n127.0.0.1:6379> ",
            "OK\n1.5 [0 lua] \"select\" \"1\"\n1.6 [0 [::1]:1] \"MGET\" \"\\xc3\\xa9|1\" \"b,\\\"c]\"\n",
            " k\n-----\n é|1\n b,\"c]\n",
            "key\né|1\n\"b,\"\"c]\"\n",
            r#"{"keys":["\u00e9|1","b,\"c]"]}"#,
        ],
    );
    assert_all_read_as(
        "12345678901234567890123=1 7=1",
        &[
            "[12345678901234567890123,7]",
            "```\n12345678901234567890123\n7\n```",
            "User-ID\n12345678901234567890123\n7",
        ],
    );
    assert_all_read_as("total=3 sum=4", &["name,downloads\ntotal,3\nsum,4"]);
    assert_all_read_as(
        "a=1/1536 b=1/2048",
        &[
            "key,Size (KiB)\na,1.5\nb,2",
            "key,memory\na,1.5 KiB\nb,2048 B",
        ],
    );
}

/// Returns each reading of an ambiguous file, and checks that its options leave nothing to ask.
#[track_caller]
fn readings(file: &[u8], options: &str) -> Vec<String> {
    let (mut reader, sink) = (
        Reader::new(serde_json::from_str(options).unwrap()),
        &mut |_: &[u8], _, _| Ok(()),
    );
    let result = reader.push(file, sink).and_then(|()| reader.finish(sink));
    let describe = |reading: Reading| {
        read(file, &serde_json::to_string(&reading.options).unwrap()).unwrap();
        let values = Vec::from_iter(reading.settings.into_iter().map(|(_, value)| value));
        format!(
            "{}: {}",
            values.join(" "),
            reading.first_rows.replace('"', "")
        )
    };
    let error = result.expect_err(&String::from_utf8_lossy(file));
    reader.readings(&error).into_iter().map(describe).collect()
}

#[test]
#[rustfmt::skip]
fn an_ambiguous_file_lists_its_readings() {
    let cases: &[(&str, &[&str])] = &[
        (" id | name\n----+-----\n 7 | Ann\n 8 | Bo\n", &["id: 7, 8", "name: Ann, Bo"]),
        ("tenant,plan,hits\n7,free,5\n8,pro,6\n", &["tenant: 7 (5 requests), 8 (6 requests)", "plan: free (5 requests), pro (6 requests)"]),
        ("{\"id\":7,\"url\":\"/a\"}\n{\"id\":8,\"url\":\"/b\"}\n", &["id: 7, 8", "url: /a, /b"]),
        ("user,logins\na,5\n", &["user logins: a (5 requests)", "user: a", "logins: 5"]),
        ("shoe_size,orders\n38,5\n39,6\n", &["shoe_size orders: 38 (5 requests), 39 (6 requests)", "shoe_size: 38, 39", "orders: 5 (38 bytes), 6 (39 bytes)"]),
        ("key,hitCount,missCount\na,2,3", &["hitCount: a (2 requests)", "missCount: a (3 requests)", "none: a"]),
        ("Ann,7001\nBo,7005", &["lines: Ann,7001, Bo,7005", "csv 1: Ann (7,001 requests), Bo (7,005 requests)", "csv 2: 7001, 7005"]),
        ("5\tu:1\n9\tu:2", &["1: 5, 9", "2: u:1 (5 requests), u:2 (9 requests)"]),
        ("u:1\nu:2 500\nu:3", &["lines: u:1, u:2 500, u:3", "spaces 1: u:1, u:2 (500 requests), u:3", "spaces 2: 500"]),
        ("cache_key\nu:1\nu:2", &["true: u:1, u:2", "false: cache_key, u:1, u:2"]),
        ("a:1\n\"b, c\"\nd:1", &["lines: a:1, 'b, c', d:1", "csv: a:1, b, c, d:1"]),
        ("cache-key\nu1\nu2", &["true: u1, u2", "false: cache-key, u1, u2"]),
        ("name\nAnn\nBo", &["true: Ann, Bo", "false: name, Ann, Bo"]),
        ("key,hits\na,1.200\nb,3.750", &[".: a, b (4 requests)", ",: a (1,200 requests), b (3,750 requests)"]),
        ("key,Requests per second\na,150.00\nb,37.50", &[".: a (150 requests), b (38 requests)"]),
    ];
    for &(file, expected) in cases {
        assert_eq!(readings(file.as_bytes(), "{}"), expected, "{file}");
    }
    let people = b"first,last,city\nAda,Byron,London\nAlan,Turing,Wilmslow\n";
    assert_eq!(readings(people, r#"{"keyColumn":"3"}"#), ["true: London, Wilmslow", "false: city, London, Wilmslow"]);
    assert_eq!(outcome(people, r#"{"keyColumn":"city"}"#), "London=1 Wilmslow=1");
    for (file, reading) in [
        (&example!("twitter-cache-trace.csv")[..], "csv 2: user:1001, user:1002, cart:77"),
        (example!("header-id-and-text.csv"), "csv true user_id: user:1001, user:1002, cart:77"),
        (example!("header-other-key-wide.csv"), "cache_key: user:1001 (1,200 requests, 2,048 bytes), user:1002 (35 requests, 512 bytes), cart:77 (15,400 requests, 96 bytes)"),
        (example!("keys-with-coordinates.txt"), "lines: geo:52.52,13.40, geo:48.85,2.35, geo:51.50,-0.12"),
        (example!("key-space-count.txt"), "spaces 1: user:1001 (1,200 requests), user:1002 (35 requests), cart:77 (15,400 requests)"),
        (example!("count-first.tsv"), "2: user:1001 (1,200 requests), user:1002 (35 requests), cart:77 (15,400 requests)"),
        (b"Staff\nfirst,city\nAda,Rome\nBo,Oslo\n", "csv true city: Rome, Oslo"),
        (b"City\nNew York\nSan Jose\nLos Angeles\n", "true: New York, San Jose, Los Angeles"),
    ] {
        let all = readings(file, "{}");
        assert!(all.iter().any(|it| it == reading), "{all:#?}");
    }
}

#[test]
fn lines_that_two_delimiters_split_are_asked_about() {
    assert_eq!(
        readings(b"a;x,5\nb;y,6\n", r#"{"keyColumn":"1"}"#),
        [
            "semicolon-csv true: b",
            "semicolon-csv false: a, b",
            "csv: a;x (5 requests), b;y (6 requests)"
        ]
    );
}

#[test]
fn a_first_line_that_looks_like_the_others_is_shown() {
    let notes = |file: &[u8], options| read(file, options).unwrap().1.notes.concat();
    let cities = b"City\nRome\nOslo\n";
    assert!(notes(cities, "{}").contains(r#""City", is read as a key"#));
    assert_eq!(outcome(cities, r#"{"header":true}"#), "Rome=1 Oslo=1");
    assert_eq!(notes(cities, r#"{"header":false}"#), "");
    assert_eq!(notes(b"u:1\nu:2\nu:3\n", "{}"), "");
}

#[test]
fn only_an_evident_total_is_skipped_unasked() {
    let table = |last: &str| format!("key,hits\na,60\nb,70\n{last}\n");
    for total in ["Total,130", "Grand total:,130", ",130"] {
        assert_eq!(outcome(table(total).as_bytes(), "{}"), "a=60 b=70");
    }
    for doubtful in ["Total,9", "Subtotal,9", "Summe,130"] {
        let outcome = |options| outcome(table(doubtful).as_bytes(), options);
        assert_eq!(outcome("{}"), "needs keepTotals");
        assert_eq!(outcome(r#"{"keepTotals":false}"#), "a=60 b=70");
        let kept = format!("a=60 b=70 {}", doubtful.replace(',', "="));
        assert_eq!(outcome(r#"{"keepTotals":true}"#), kept);
    }
    for key in [
        "total,9",
        "Sum,9",
        "Total Recall,9",
        "CartTotal,9",
        "user:3,130",
    ] {
        assert!(outcome(table(key).as_bytes(), "{}").ends_with(&key.replace(',', "=")));
    }
    assert_all_read_as("a=1 b=2 c=3", &["key,hits\na,1\nb,2\nc,3\n"]);
}

#[test]
fn a_request_line_stands_for_its_uri_and_one_that_reached_no_server_is_no_row() {
    let nginx = |request, status| {
        format!("192.0.2.7 - - [09/Jan/2027:10:00:00 +0000] \"{request}\" {status} 2 \"-\" \"-\"\n")
    };
    let haproxy = |server, request| {
        format!(
            "192.0.2.7:5000 [09/Jan/2027:10:00:00.000] web {server} 0/0/0/0/0 200 2 - - ---- 1/1/0/0/0 0/0 \"{request}\"\n"
        )
    };
    let json = |request| format!("{{\"remote_addr\":\"192.0.2.7\",\"request\":\"{request}\"}}\n");
    let good = "GET /a?b HTTP/1.1";
    for (row, odd, options) in [
        (nginx(good, 200), nginx(r"\x16\x03\x01", 400), "{}"),
        (nginx(good, 404), nginx("", 408), "{}"),
        (nginx(good, 200), nginx("- - HTTP/1.1", 400), "{}"),
        (
            haproxy("cache/a", good),
            haproxy("web/<NOSRV>", "<BADREQ>"),
            "{}",
        ),
        (
            haproxy("cache/a", good),
            haproxy("web/<NOSRV>", "GET /denied HTTP/1.1"),
            "{}",
        ),
        (json(good), json(""), r#"{"keyColumn":"request"}"#),
    ] {
        let file = format!("{row}{odd}{row}");
        assert_eq!(outcome(file.as_bytes(), options), "/a?b=1 /a?b=1", "{odd}");
        let (_, report) = read(file.as_bytes(), options).unwrap();
        assert!(
            report
                .notes
                .concat()
                .contains("1 line of the log that reached no server")
        );
    }
    let cut = nginx(good, 200).repeat(2) + &nginx(good, 200)[..50];
    assert!(outcome(cut.as_bytes(), "{}").ends_with("line 3: the row has no key"));
}

#[test]
fn spaces_around_a_key_are_neither_kept_nor_removed_unasked() {
    for file in [&b"a\nb \nc"[..], b"key,hits\na,1\nb ,1\nc,1"] {
        let error = read(file, "{}").unwrap_err().to_string();
        assert!(error.contains(r#": the key "b" has spaces"#), "{error}");
        assert_eq!(outcome(file, r#"{"trimKeys":true}"#), "a=1 b=1 c=1");
        assert_eq!(outcome(file, r#"{"trimKeys":false}"#), "a=1 b =1 c=1");
    }
    assert_eq!(outcome(b"a\nb ", r#"{"format":"lines"}"#), "a=1 b =1");
    assert_all_read_as("a=1 b =1", &[r#"["a","b "]"#, "1) \"a\"\n2) \"b \""]);
    assert_all_read_as("a=1 b c=1 d=1", &["a\nb c\nd\n"]);
}

#[test]
fn counted_keys_and_invisible_padding_are_asked_about_too() {
    for (file, padded) in [
        ("      1 a\n      1 b \n      1 c", "b "),
        ("a\nb\u{a0}\nc", "b\u{a0}"),
        // Each of two concatenated files has a byte order mark.
        ("\u{feff}a\n\u{feff}b\nc", "\u{feff}b"),
        ("key,hits\na,1\n\u{feff}b,1\nc,1", "\u{feff}b"),
        (
            "key,hits\n\"a\",1\n\u{feff}\"b\",1\n\"c\",1",
            "\u{feff}\"b\"",
        ),
    ] {
        let outcome = |options| outcome(file.as_bytes(), options);
        assert_eq!(outcome("{}"), "needs trimKeys", "{file:?}");
        assert_eq!(outcome(r#"{"trimKeys":true}"#), "a=1 b=1 c=1");
        let kept = format!("a=1 {padded}=1 c=1");
        assert_eq!(outcome(r#"{"trimKeys":false}"#), kept);
    }
    assert_all_read_as("a=1 cart 7=1 é=1", &["a\ncart 7\né\n"]);
}

#[test]
fn a_line_break_of_another_kind_is_asked_about() {
    let late = format!("{}b\nc\r", "a\r".repeat(HEAD_BYTES));
    for file in ["a\nb\rc\nd\n", "  1 a\n  1 b\r  1 c\n  1 d\n", &late] {
        assert_eq!(outcome(file.as_bytes(), "{}"), "needs format");
    }
    let whole = outcome(b"a\nb\rc\nd\n", r#"{"format":"lines"}"#);
    assert_eq!(whole, "a=1 b\rc=1 d=1");
    assert_all_read_as(
        "a=1 b=1 c=1",
        &["a\r\nb\nc\r", "a\rb\rc", "key,hits\na,1\rb,1\nc,1\n"],
    );
}

#[test]
fn ids_that_were_saved_as_floats_are_not_taken_for_keys() {
    let late = format!("id,hits\n{}1.2E+11,1\n", "77,1\n".repeat(HEAD_BYTES));
    for file in [
        "id,hits\n1.23457E+18,5\n",
        "id;hits\n1,23457E+19;5\n",
        r#"[{"id":1.2345678901234568e+18}]"#,
        "id,hits\n1001.0,5\n1002.0,4\n",
        "id;hits\n1001,00;5\n1002,00;4\n",
        &late,
    ] {
        for options in ["{}", r#"{"keyColumn":"1"}"#] {
            assert_eq!(outcome(file.as_bytes(), options), "needs keepFloats");
        }
        let (_, report) = read(file.as_bytes(), r#"{"keepFloats":true}"#).unwrap();
        assert_eq!(report.bad_rows, 0);
    }
    for options in [r#"{"keepFloats":true}"#, r#"{"format":"lines"}"#] {
        assert_eq!(outcome(b"1.2E+11\n77", options), "1.2E+11=1 77=1");
    }
    assert_all_read_as("1.0=5 1.1=4", &["key,hits\n1.0,5\n1.1,4\n"]);
    assert_all_read_as("10.0.0.0=1 pipe+11=1", &["10.0.0.0\npipe+11\n"]);
}

#[test]
fn a_key_that_is_not_utf_8_needs_an_encoding() {
    let late = ["k\n".repeat(HEAD_BYTES).as_bytes(), b"caf\xe9\n"].concat();
    let cases: &[(&[u8], usize, &str)] = &[
        (example!("excel-windows-1252.csv"), 8, "café:menü"),
        (&late, HEAD_BYTES + 1, "café"),
        (b"{\"key\":\"a\"}\n{\"key\":\"caf\xe9\"}\n", 2, "café"),
        (b"{\"key\":\"caf\xe9\"}\n{\"key\":\"th\xe9\"}\n", 1, "café"),
        (b"[\"a\",\n\"caf\xe9\"]", 2, "café"),
        (b"[\"caf\xe9\"]", 1, "café"),
    ];
    for &(file, line, key) in cases {
        let error = read(file, "{}").expect_err(key).to_string();
        assert!(error.starts_with(&format!("line {line}: ")), "{error}");
        assert!(error.contains(r"caf\xe9"), "{error}");
        assert!(error.ends_with("set the encoding option"), "{error}");
        let (rows, _) = read(file, r#"{"encoding":"windows-1252"}"#).unwrap();
        assert!(rows.iter().any(|row| row.0 == key), "{key}");
    }
    let whisper = outcome(b"./caf\xe9.wsp\n", r#"{"format":"whisper"}"#);
    assert_eq!(whisper, "needs encoding");
    // Other columns of a table do not decide an owner.
    assert_eq!(outcome(b"key,note,hits\na,caf\xe9,2", "{}"), "a=2");
}

#[test]
fn the_encoding_is_marked_or_named() {
    let (cyrillic, marked) = (r#"{"encoding":"windows-1251"}"#, utf_16("кот"));
    assert_eq!(outcome(b"\xea\xee\xf2", cyrillic), "кот=1");
    assert_eq!(outcome(&marked, "{}"), "кот=1");
    let (rows, report) = read(&marked, cyrillic).unwrap();
    assert_eq!((&*rows[0].0, &*report.encoding), ("кот", "UTF-16BE"));
    let unmarked = &utf_16("cat\n")[2..];
    assert!(outcome(unmarked, "{}").starts_with("line 1 has a zero byte"));
    assert_eq!(outcome(unmarked, r#"{"encoding":"utf-16be"}"#), "cat=1");
}

#[test]
fn streams_json_beyond_the_head_and_refuses_it_cut_off() {
    let json = serde_json::to_string(&vec!["🔑,]"; 12_000]).unwrap();
    assert_eq!(
        read(&utf_16(&json), "{}").unwrap().0,
        vec![("🔑,]".to_owned(), 1, None); 12_000]
    );
    assert!(outcome(json.trim_end_matches(']').as_bytes(), "{}").contains("cut off"));
}

#[test]
fn reports_columns_and_everything_left_out() {
    let (_, report) = read(b"Top keys\nkey,ttl,hits\na,9,2\n,9,3\nTotal,,5", "{}").unwrap();
    assert_eq!(report.heading(), r#"Keys: the column "key", such as "a""#);
    assert_eq!(
        report.sentences(),
        [
            r#"Read 1 row as csv (UTF-8): keys from "key", requests from "hits", ignoring "ttl"."#,
            r#"Skipped line 1, which precedes the data: "Top keys"."#,
            r#"Skipped line 5, a total: "Total"."#,
            "Left out line 4: the key is empty.",
        ]
    );
}

#[test]
fn reads_the_clients_of_tcp_logs() {
    assert_all_read_as(
        "192.0.2.7=1 2001:db8::1=1",
        &[
            "Feb  6 12:12:56 lb haproxy[143]: 192.0.2.7:33313 [06/Feb/2026:12:12:51.443] in db/s1 0/0/5007 212 -- 1/1/0/0/0 0/0\n\
             2001:db8::1:40000 [06/Feb/2026:12:12:52.001] in~ db/<NOSRV> -1/-1/0 0 SC 1/1/0/0/0 0/0\n",
            "Connect from 192.0.2.7:33312 to 192.0.2.1:5432 (in/TCP)\nConnect from 2001:db8::1:9 to ::1:5432 (in/TCP)\n",
            "192.0.2.7 [06/Feb/2026:12:12:51 +0000] TCP 200 5 9 0.001\n2001:db8::1 [06/Feb/2026:12:12:52 +0000] UDP 200 5 9 0.001\n",
        ],
    );
}
