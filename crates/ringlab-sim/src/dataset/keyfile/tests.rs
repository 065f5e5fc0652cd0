//! Tests for each supported key file format, and helpers shared with the submodules.

mod chunks;
mod errors;

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::dataset::loading::{Format, ImportReport, Loaded};

/// Reads a file. If it asks how, the answer is that it has no header, and its keys come first.
fn read(chunks: &[&[u8]]) -> Result<Loaded, ReadError> {
    let attempt = |options| {
        let mut file = KeyFile::with_options("keys", None, options);
        chunks.iter().try_for_each(|chunk| file.feed(chunk))?;
        Ok(file.complete()?.finish())
    };
    attempt(Options::default()).or_else(|error| match error {
        ReadError::Option { .. } => attempt(first_column()),
        other => Err(other),
    })
}

fn first_column() -> Options {
    let mut options = Options::default();
    (options.header, options.key_column) = (Some(false), Some("1".to_owned()));
    options
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

/// Returns each key with its requests and bytes, sorted by key.
fn keys(loaded: &Loaded) -> Vec<(String, u64, u64)> {
    let keyspace = &loaded.keyspace;
    let row = |row| {
        let load = keyspace.load_of(row);
        let key = String::from_utf8_lossy(keyspace.key(row)).into_owned();
        (key, load.requests, load.bytes)
    };
    let mut keys: Vec<_> = (0..keyspace.len()).map(row).collect();
    keys.sort();
    keys
}

/// Parses `text` both plain and gzipped, and checks the format, keys and bad rows.
fn check(text: &str, format: Format, expected: &[(&str, u64, u64)], bad: &[&str]) {
    let compressed = gzip(text.as_bytes());
    for (bytes, is_gzip) in [(text.as_bytes(), false), (&compressed, true)] {
        let loaded = read(&[bytes]).unwrap();
        let found = keys(&loaded);
        let found: Vec<_> = found
            .iter()
            .map(|key| (key.0.as_str(), key.1, key.2))
            .collect();
        assert_eq!(found, expected, "{text:?}");
        let report = loaded.report;
        assert_eq!(
            (report.format, report.gzip),
            (Some(format), is_gzip),
            "{text:?}"
        );
        let reasons: Vec<String> = report.first_bad.iter().map(ToString::to_string).collect();
        assert_eq!(reasons, bad, "{text:?}");
        assert_eq!(report.bad_rows, bad.len() as u64);
        assert_eq!(
            report.rows,
            report.bad_rows + report.duplicates + report.total.keys
        );
    }
}

#[test]
fn parses_plain_lines() {
    let keys = [("a", 2, 2), ("b,c", 1, 4), ("d e", 1, 4)];
    check("a\nb,c\n\n  \nd e\na\n", Format::Lines, &keys, &[]);
    check("\u{feff}a\r\nb,c\r\nd e\r\na", Format::Lines, &keys, &[]);
    check("\u{feff}a\rb,c\r\rd e\ra", Format::Lines, &keys, &[]);
}

#[test]
fn late_zero_byte_is_bad_row() {
    let text = format!("{}x\0y\n", "a\n".repeat(HEAD_BYTES / 2));
    check(
        &text,
        Format::Lines,
        &[("a", 32_768, 6)],
        &["line 32769: has a zero byte"],
    );
}

#[test]
fn accepts_binary_keys_as_exact_bytes() {
    let mut options = Options::default();
    options.encoding = Some("utf-8".to_owned());
    for text in [&b"\xff\xfe\xfd\n"[..], b"key,requests\n\xff\xfe\xfd,1\n"] {
        let mut file = KeyFile::with_options("keys", None, options.clone());
        file.feed(text).unwrap();
        let loaded = file.complete().unwrap().finish();
        assert_eq!(loaded.keyspace.key(0), b"\xff\xfe\xfd");
    }
}

#[test]
fn parses_tables_without_header() {
    let keys = [("a", 5, 9), ("b", 6, 2), ("c", 1, 2)];
    check("a,5,9\nb,6\nc\n", Format::Csv, &keys, &[]);
    check("a\t5\t9\nb\t 6 \nc\t\t", Format::Tsv, &keys, &[]);
    check("\"a\",5,9\r\n\r\nb,6,\r\nc,,\r\n", Format::Csv, &keys, &[]);
}

/// Searching for the line end again at every row would be quadratic and take minutes.
#[test]
fn many_rows_on_one_line_parse_in_linear_time() {
    let rows = 1 << 18;
    let line = [b"a,2\n".to_vec(), b"a,2\r".repeat(rows)].concat();
    let loaded = read(&[&line]).unwrap();
    assert_eq!(loaded.report.rows, rows as u64 + 1);
    assert_eq!(loaded.report.total.requests, 2 * (rows as u64 + 1));
}

#[test]
fn accepts_columns_in_any_order() {
    let keys = [("a", 5, 9), ("b", 6, 2)];
    check("bytes,key,requests\n9,a,5\n,b,6\n", Format::Csv, &keys, &[]);
    check(
        "Size\tLicense\tKey\tDownloads\n9\tMIT\ta\t5\n\t\tb\t6\n",
        Format::Tsv,
        &keys,
        &[],
    );
    check(
        "\"key\",\"hits\"\n\"b\",6\n",
        Format::Csv,
        &[("b", 6, 2)],
        &[],
    );
    check(
        "key\n\"b,\"\"c\"\"\"\n",
        Format::Csv,
        &[("b,\"c\"", 1, 6)],
        &[],
    );
}

#[test]
fn distinguishes_header_from_data() {
    let keys = [("cat", 30, 5), ("name", 9_200, 8)];
    check("name,9200\ncat,30\n", Format::Csv, &keys, &[]);
    check("name\t9200\ncat\t30\n", Format::Tsv, &keys, &[]);
    let keys = [("a", 5, 2)];
    check("name,key,requests\nAnn,a,5\n", Format::Csv, &keys, &[]);
}

#[test]
fn drops_quote_closed_mid_field() {
    check("\"a\"b,5\n", Format::Csv, &[("ab", 5, 3)], &[]);
}

#[test]
fn parses_spreadsheet_exports() {
    let keys = [("a", 5, 9), ("b;c", 6, 4)];
    let text = "key;requests;bytes\na;5;9\n\"b;c\";6;\n;;\n   \n";
    check(text, Format::SemicolonCsv, &keys, &[]);
    check("a;5;9\n\"b;c\";6\n", Format::SemicolonCsv, &keys, &[]);
    check("a,5.0,9\n\"b;c\",6.0,\n,,\n", Format::Csv, &keys, &[]);
}

#[test]
fn quoted_fields_span_lines() {
    let text = "\"a\nb\",1\nc,x\n\"d\"\"\r\nf\",2\ne,y\n";
    let bad = [
        "line 3: requests \"x\": a whole number is expected, at most 1152921504606846976",
        "line 6: requests \"y\": a whole number is expected, at most 1152921504606846976",
    ];
    check(
        text,
        Format::Csv,
        &[("a\nb", 1, 4), ("d\"\r\nf", 2, 6)],
        &bad,
    );
}

#[test]
fn accepts_long_multiline_fields() {
    let description = "a, b\n".repeat(1_000);
    let text = format!("key,about,requests\ncat,\"{description}\",30\ndog,\"{description}\",12\n");
    let keys = [("cat", 30, 5), ("dog", 12, 5)];
    check(&text, Format::Csv, &keys, &[]);
}

/// Rows between two unrelated quotes must not become part of a key.
#[test]
fn recovers_rows_between_stray_quotes() {
    let rows = "q\t1\n".repeat(2_000);
    let text = format!("key\trequests\n\"hotels in\t3\n{rows}rome\"\t5\n");
    let report = read(&[text.as_bytes()]).unwrap().report;
    assert_eq!((report.total.requests, report.bad_rows), (2_005, 1));
}

/// Classic Mac OS ends lines with CR alone.
#[test]
fn recovers_from_stray_quote_with_cr_endings() {
    let rows = "dog,5\r".repeat(20_000);
    let text = format!("key,about\rcat,\"oops\r{rows}");
    let report = read(&[text.as_bytes()]).unwrap().report;
    assert_eq!((report.rows, report.bad_rows), (20_001, 1));
}

/// Every line leaves a quote open. Without the replay budget, each would be read up to the row size
/// limit, which would take minutes.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "nightly: large input")]
fn repeated_stray_quotes_parse_in_linear_time() {
    let lines = 1 << 18;
    let text = format!("key\ncat\n{}", "a\"b,\"c\n".repeat(lines));
    let report = read(&[text.as_bytes()]).unwrap().report;
    assert_eq!((report.total.keys, report.bad_rows), (1, lines as u64));
}

#[test]
fn hash_tags_and_quoted_headers_are_not_json() {
    let tagged = [("{user-17}.cart", 1, 15), ("{user-18}.cart", 1, 15)];
    check(
        "{user-17}.cart\n{user-18}.cart\n",
        Format::Lines,
        &tagged,
        &[],
    );
    let counted = [("{a}.x", 30, 7), ("{b}.y", 40, 7)];
    check("{a}.x,30\n{b}.y,40\n", Format::Csv, &counted, &[]);
    let quoted = [("C:\\temp", 1, 8), ("a\"b", 1, 4)];
    check(
        "\"key\"\n\"C:\\temp\"\n\"a\"\"b\"\n",
        Format::Csv,
        &quoted,
        &[],
    );
}

#[test]
fn parses_json_objects_and_strings() {
    let text = "{\"key\":\"a\",\"requests\":5,\"bytes\":9}\n\"b\\n\"\r\n\n\
        {\"downloads\":7,\"key\":\"c\",\"license\":null}\n{\"key\":\"d\",\"count\":\"0\",\"size\":1.0}";
    let keys = [("a", 5, 9), ("b\n", 1, 3), ("c", 7, 2), ("d", 0, 1)];
    check(text, Format::JsonLines, &keys, &[]);
}

#[test]
fn parses_sample() {
    let loaded = read(&[crate::dataset::loading::SAMPLE]).unwrap();
    assert_eq!(loaded.report.format, Some(Format::Csv));
    assert_eq!((loaded.report.rows, loaded.report.bad_rows), (50_000, 0));
    assert_eq!(loaded.report.total.keys, 50_000);
    let semver = loaded.keyspace.find(b"semver").unwrap();
    assert_eq!(loaded.keyspace.value(semver), b"2399072936");
}

#[test]
fn reports_progress() {
    let mut file = KeyFile::with_options("keys", Some(80_000), first_column());
    let row = b"a,1\n";
    file.feed(&row.repeat(20_000)).unwrap();
    let progress = file.progress();
    assert_eq!((progress.stage, progress.done), (Stage::Reading, 80_000));
    assert_eq!((progress.total, progress.rows), (Some(80_000), 20_000));
}
