//! Checks the error message for each kind of bad row and bad file.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::spec::KEYS_MAX;
use ringlab_keyfile::internal::BAD_ROWS_KEPT_MAX;

/// Parses a good row followed by a bad one, and checks the reported reason.
fn bad_row(good: &str, bad: &str, reason: &str) {
    let loaded = read(&[format!("{good}\n{bad}\n").as_bytes()]).unwrap();
    let report = &loaded.report;
    assert_eq!((report.rows, report.bad_rows), (2, 1), "{bad:.80}");
    assert_eq!(report.first_bad[0].to_string(), format!("line 2: {reason}"));
}

fn error(bytes: &[u8]) -> String {
    read(&[bytes]).unwrap_err().to_string()
}

#[test]
fn reports_bad_row_reasons() {
    let whole = "a whole number is expected, at most 1152921504606846976";
    let long = "x".repeat(65_537);
    let too_long = "the key has 65537 bytes; the limit is 65536";
    bad_row("a,1", ",1", "the key is empty");
    bad_row("a,1", "b,-1", &format!("requests \"-1\": {whole}"));
    bad_row(
        "a,1",
        "b,99999999999999999999",
        &format!("requests \"99999999999999999999\": {whole}"),
    );
    bad_row("a,1", "b,1,big", &format!("bytes \"big\": {whole}"));
    bad_row("a,1", "b,1,2,3", "more than 3 columns");
    bad_row("a,1", &format!("{long},1"), too_long);
    bad_row("a", &long, too_long);
    bad_row("a,1", &",".repeat(300), "more than 256 columns");
    bad_row(
        "a,1",
        &format!("{},1", "x".repeat(90_000)),
        "longer than 81920 bytes",
    );
    bad_row(
        "{\"key\":\"a\"}",
        "{\"key\":\"b\"",
        "EOF while parsing an object at column 10",
    );
    bad_row(
        "{\"key\":\"a\"}",
        "{}",
        r#"no text or number in the field "key""#,
    );
    bad_row("\"a\"", "\"\"", "the key is empty");
    let negative = &format!("requests \"-5\": {whole}");
    bad_row(
        "{\"key\":\"a\"}",
        "{\"key\":\"b\",\"requests\":-5}",
        negative,
    );
    let limit = "total requests or bytes would exceed 1152921504606846976";
    bad_row("a,1", "b,1152921504606846976", limit);
}

#[test]
fn header_limits_column_count() {
    let loaded = read(&[b"key,requests\na,1\nb,1,2\n"]).unwrap();
    assert_eq!(
        loaded.report.first_bad[0].to_string(),
        "line 3: more than 2 columns"
    );
}

#[test]
fn rejects_row_without_key() {
    let loaded = read(&[b"requests,key\n1,a\n1\n"]).unwrap();
    assert_eq!(
        loaded.report.first_bad[0].to_string(),
        "line 3: the row has no key"
    );
}

/// Asserts that only `line` is rejected, for an unclosed quote, and that `good` rows are accepted.
fn assert_unclosed_quote(text: &str, line: u64, good: u64) {
    let report = read(&[text.as_bytes()]).unwrap().report;
    let first = report.first_bad[0].to_string();
    let expected = format!("line {line}: a quote opens and is not closed");
    assert_eq!((report.bad_rows, first), (1, expected), "{text:.80}");
    assert_eq!(report.rows - report.bad_rows, good, "{text:.80}");
}

#[test]
fn unclosed_quote_rejects_only_its_line() {
    // The quote stays open to the end of a short or a long file.
    assert_unclosed_quote("a,1\n\"b,1\nc,1", 2, 2);
    assert_unclosed_quote(
        &format!("a,1\n\"b,1\n{}", "x,1\n".repeat(30_000)),
        2,
        30_001,
    );
    // The next quote closes it in the middle of a field.
    assert_unclosed_quote("a,1\n\"b,1\nc,1\n\"d\",1\ne,1\n", 2, 4);
    assert_unclosed_quote("\"a\",\"1\"\n\"b\",\"1\n\"c\",\"1\"\n", 2, 2);
    // The next quote closes it at a field boundary, but the row has too many columns.
    assert_unclosed_quote("a,1,1\nb,1,\"1\nc\",\"2\",\"3\"\n", 2, 2);
    // Lines end with CRLF.
    assert_unclosed_quote("a,1\r\n\"b,1\r\nc,1\r\nd,1\r\n", 2, 3);
}

#[test]
fn continues_after_overlong_row() {
    let long = format!("a,1\n{},1\nb,2\n", "x".repeat(90_000));
    let loaded = read(&[long.as_bytes()]).unwrap();
    let bad: Vec<u64> = loaded.report.first_bad.iter().map(|row| row.line).collect();
    assert_eq!(bad, [2]);
    assert!(loaded.keyspace.find(b"b").is_some());
}

#[test]
fn keeps_only_first_bad_rows() {
    let text = format!("a,1\n{}", "b,x\n".repeat(1_000));
    let report = read(&[text.as_bytes()]).unwrap().report;
    assert_eq!(
        (report.bad_rows, report.first_bad.len()),
        (1_000, BAD_ROWS_KEPT_MAX)
    );
    assert_eq!(
        (report.first_bad[0].line, report.first_bad[99].line),
        (2, 101)
    );
}

#[test]
fn reports_file_errors() {
    for empty in [
        &b""[..],
        b"\n",
        b"\r\n \n",
        b"\xef\xbb\xbf",
        b"key,requests\n",
    ] {
        assert_eq!(error(empty), "the file has no rows");
    }
    assert_eq!(error(&gzip(b"")), "the file has no rows");
    assert_eq!(
        error(b"PK\x03\x04\0\0"),
        "line 1 has a zero byte, so the file is not text; save it as CSV, unpack it, or if it is \
         UTF-16, set the encoding to utf-16le or utf-16be"
    );
    assert_eq!(
        error(b"a,x\nb,-1\n"),
        "all 2 rows are bad, starting with line 1: requests \"x\": a whole number is expected, \
         at most 1152921504606846976; set the format or the columns"
    );
    let long = "x".repeat(65_537);
    let only = "the file's only row is bad: line 1: the key has 65537 bytes; the limit is 65536";
    assert_eq!(error(long.as_bytes()), only);
}

#[test]
fn reports_gzip_error_offsets() {
    let text: String = (0..20_000_u32)
        .map(|n| format!("{}\n", n.wrapping_mul(2_654_435_761)))
        .collect();
    let good = gzip(text.as_bytes());
    let cut = format!(
        "the gzip data is cut off, or its checksum wrong, after byte {}",
        good.len() - 9
    );
    assert_eq!(error(&good[..good.len() - 9]), cut);
    for length in [2, 12, good.len() - 1] {
        let text = error(&good[..length]);
        assert!(
            text.ends_with(&format!("wrong, after byte {length}")),
            "{text}"
        );
    }
    let mut flipped = good.clone();
    // The checksum is in the eight-byte trailer.
    let at = flipped.len() - 6;
    flipped[at] ^= 1;
    assert!(error(&flipped).starts_with("the gzip data is cut off, or its checksum wrong, after"));
    flipped.extend_from_slice(&good);
    assert!(error(&flipped).starts_with("the gzip data is corrupt shortly after byte "));
    let mut garbage = good;
    garbage.extend_from_slice(b"more than a header");
    assert!(error(&garbage).starts_with("the gzip data is corrupt shortly after byte "));
}

#[test]
fn concatenates_gzip_members() {
    let members = [gzip(b"a,1\nb"), gzip(b",2\n"), gzip(b"")].concat();
    assert_eq!(
        keys(&read(&[&members]).unwrap()),
        [("a".to_owned(), 1, 2), ("b".to_owned(), 2, 2)]
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "nightly: large input")]
fn huge_line_is_one_bad_row() {
    let mut file = KeyFile::new("keys", None);
    let chunk = vec![b'x'; 1_000_000];
    file.feed(b"a\n").unwrap();
    for _ in 0..499 {
        file.feed(&chunk).unwrap();
    }
    file.feed(b"\nb\n").unwrap();
    let loaded = file.complete().unwrap().finish();
    assert_eq!(loaded.report.total.keys, 2);
    assert_eq!(
        loaded.report.first_bad[0].to_string(),
        "line 2: longer than 524288 bytes"
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "nightly: large input")]
fn rejects_oversized_file() {
    let too_large = "the file is larger than 500000000 bytes, before or after decompression";
    let mut known_size = KeyFile::new("keys", Some(500_000_001));
    assert_eq!(known_size.feed(b"a").unwrap_err().to_string(), too_large);
    let mut unknown_size = KeyFile::new("keys", None);
    let chunk = vec![b'x'; 10_000_000];
    (0..50).for_each(|_| unknown_size.feed(&chunk).unwrap());
    assert_eq!(unknown_size.feed(b"x").unwrap_err().to_string(), too_large);
    // The limit also applies to decompressed output.
    let mut reader = Reader::with_limit(Options::default(), 1_000);
    let outcome = reader.push(&gzip(&chunk[..1_001]), &mut |_, _, _| Ok(()));
    assert_eq!(outcome, Err(ImportError::TooLarge { limit: 1_000 }.into()));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "nightly: large input")]
fn reports_line_of_excess_key() {
    let mut file = KeyFile::new("keys", None);
    let mut result = Ok(());
    for thousand in 0..=KEYS_MAX / 1_000 {
        let text: String = (0..1_000).map(|n| format!("{thousand}-{n}\n")).collect();
        result = file.feed(text.as_bytes());
        assert_eq!(result.is_err(), thousand == KEYS_MAX / 1_000);
    }
    assert_eq!(
        result.unwrap_err().to_string(),
        "line 5000001: more than 5000000 keys"
    );
}
