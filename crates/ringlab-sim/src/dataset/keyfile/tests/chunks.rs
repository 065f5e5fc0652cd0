//! Checks that the result of parsing does not depend on how the file is split into chunks.

use proptest::prelude::*;
use ringlab_core::internal::property::{holds, is_broken};
use ringlab_keyfile::internal::GZIP_SLICE_BYTES;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

/// Generates text from fragments that are significant in at least one format.
fn texts() -> impl Strategy<Value = String> {
    let pieces = [
        "a",
        "b",
        "key",
        "requests",
        "name",
        ",",
        ",",
        "\t",
        "\n",
        "\n",
        "\r\n",
        "\r",
        "\"",
        "\"\"",
        "1",
        "20",
        "-3",
        "x y",
        "\u{fc}",
        "\u{feff}",
        "{\"key\":\"a\"}",
        "{\"name\":\"b\",\"count\":2}",
        "{",
        "\"c\"",
        "\n\"d\",5\n",
        "\nkey,bytes\n",
    ];
    let piece = prop::sample::select(pieces.to_vec());
    prop::collection::vec(piece, 0..40).prop_map(|pieces| pieces.concat())
}

type Case = (String, bool, Vec<prop::sample::Index>);

fn cases() -> impl Strategy<Value = Case> {
    let cuts = prop::collection::vec(any::<prop::sample::Index>(), 0..12);
    (texts(), any::<bool>(), cuts)
}

/// Checks that chunked and whole-file parsing agree. `tamper` lets a test corrupt each chunk.
fn agree(case: &Case, tamper: impl Fn(&[u8]) -> &[u8]) -> Result<(), TestCaseError> {
    let (text, is_gzip, cuts) = case;
    let file = if *is_gzip {
        gzip(text.as_bytes())
    } else {
        text.clone().into_bytes()
    };
    let mut ends: Vec<usize> = cuts.iter().map(|cut| cut.index(file.len() + 1)).collect();
    ends.extend([0, file.len()]);
    ends.sort_unstable();
    let chunks: Vec<&[u8]> = ends
        .windows(2)
        .map(|pair| tamper(&file[pair[0]..pair[1]]))
        .collect();
    prop_assert_eq!(outcome(read(&chunks)), outcome(read(&[&file])));
    Ok(())
}

type Outcome = Result<(Vec<(String, u64, u64)>, ImportReport), ReadError>;

fn outcome(read: Result<Loaded, ReadError>) -> Outcome {
    read.map(|loaded| (keys(&loaded), loaded.report))
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn chunking_does_not_change_result() {
    holds("chunking_does_not_change_result", 1_000, cases(), |case| {
        agree(&case, |chunk| chunk)
    });
}

#[test]
fn detects_dropped_byte() {
    assert!(is_broken(1_000, cases(), |case| {
        agree(&case, |chunk| &chunk[chunk.len().min(1)..])
    }));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "nightly: slow")]
fn chunking_does_not_change_gzip_errors() {
    let numbers: String = (0..3_000)
        .map(|number| format!("{}\n", number * number))
        .collect();
    for file in [gzip(b"cat\ndog\n"), gzip(numbers.as_bytes())] {
        for at in (0..file.len()).rev().step_by(1 + file.len() / 40) {
            let mut corrupt = file.clone();
            corrupt[at] ^= 0x55;
            let whole = outcome(read(&[&corrupt]));
            for bytes in [1, 7, GZIP_SLICE_BYTES - 1] {
                let chunks: Vec<&[u8]> = corrupt.chunks(bytes).collect();
                assert_eq!(
                    outcome(read(&chunks)),
                    whole,
                    "byte {at}, chunks of {bytes}"
                );
            }
        }
    }
}

/// The replay budget must depend on the bytes consumed, not on the bytes received.
#[test]
fn chunking_does_not_change_quote_recovery() {
    let blank = "\n".repeat(HEAD_BYTES);
    let description = format!("{}\n", "x".repeat(4_400)).repeat(15);
    let start = format!("key,about\n{blank}a,\"b\nc\"d,\"e\n{description}f\"\r");
    let rest = format!("{}\n", "k\r".repeat(1_000));
    let whole = [start.as_bytes(), rest.as_bytes()].concat();
    let cut = read(&[start.as_bytes(), rest.as_bytes()]);
    assert_eq!(outcome(cut), outcome(read(&[&whole])));
}
