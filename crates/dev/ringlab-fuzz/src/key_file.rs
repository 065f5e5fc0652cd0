//! Fuzz target for key files: the result must not depend on chunking or compression.
//!
//! The first input byte selects the chunk size, `byte / 2 + 1`. If the byte is odd, a long blank
//! line pushes everything after the first line past the head, which the parser reads in one piece.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;
use ringlab_sim::internal::dataset::keyfile::{HEAD_BYTES, KeyFile};
use ringlab_sim::internal::dataset::loading::ImportReport;
use ringlab_sim::internal::dataset::reader::ReadError;

use crate::INPUT_BYTES_MAX;

const GZIP_MAGIC: &[u8] = b"\x1f\x8b";

/// Each parsed key with its request count and size, and the import report.
type ParseResult = Result<(Vec<(Vec<u8>, u64, u64)>, ImportReport), ReadError>;

/// Checks the key file parser on plain or gzip input.
pub fn key_file(bytes: &[u8]) {
    let Some((&mode, rest)) = bytes.split_first() else {
        return;
    };
    if rest.len() > INPUT_BYTES_MAX {
        return;
    }
    let is_gzip = rest.starts_with(GZIP_MAGIC);
    let (file, head_bytes) = match mode % 2 {
        1 if !is_gzip => (padded(rest), HEAD_BYTES - 1),
        _ => (rest.to_vec(), 0),
    };
    let chunk_bytes = usize::from(mode / 2) + 1;
    let expected = parse(&file, file.len(), 1);
    if let Ok((keys, report)) = &expected {
        let good = keys.len() as u64 + report.duplicates;
        assert_eq!(report.rows, report.bad_rows + good, "{report:?}");
    }
    assert_eq!(parse(&file, head_bytes, chunk_bytes), expected, "in chunks");
    if !is_gzip {
        let compressed = gzip(&file);
        let expected = expected.map(|(keys, report)| {
            (
                keys,
                ImportReport {
                    gzip: true,
                    ..report
                },
            )
        });
        assert_eq!(
            parse(&compressed, compressed.len(), 1),
            expected,
            "compressed"
        );
        assert_eq!(
            parse(&compressed, 0, chunk_bytes),
            expected,
            "compressed, in chunks"
        );
    }
}

/// Parses `file`, pushing `first_bytes` at once and the rest in chunks of `chunk_bytes`.
fn parse(file: &[u8], first_bytes: usize, chunk_bytes: usize) -> ParseResult {
    let mut parser = KeyFile::new("keys", None);
    let (first, rest) = file.split_at(first_bytes.min(file.len()));
    parser.feed(first)?;
    for chunk in rest.chunks(chunk_bytes) {
        parser.feed(chunk)?;
    }
    let loaded = parser.complete()?.finish();
    let keyspace = &loaded.keyspace;
    let row = |row| {
        let load = keyspace.load_of(row);
        (keyspace.key(row).to_vec(), load.requests, load.bytes)
    };
    let mut keys: Vec<_> = (0..keyspace.len()).map(row).collect();
    keys.sort();
    Ok((keys, loaded.report))
}

/// Inserts padding so that every row but the first lies past the head.
fn padded(file: &[u8]) -> Vec<u8> {
    let end = file.iter().position(|byte| *byte == b'\n');
    let (first, rest) = file.split_at(end.unwrap_or(file.len()));
    let mut padded = first.to_vec();
    padded.push(b'\n');
    padded.resize(HEAD_BYTES.max(padded.len()), b'\r');
    padded.extend_from_slice(rest);
    padded
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder
        .write_all(bytes)
        .and_then(|()| encoder.finish())
        .expect("writing to a Vec cannot fail")
}
