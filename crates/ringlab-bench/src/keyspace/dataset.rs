//! Generates the default input of the keyspace benchmark. The dashboard benchmark in
//! `web/e2e/bench/page.bench.mjs` generates a file of the same shape.

use std::fmt::Write as _;

const KEYS: u32 = 3_771_841;

/// Returns a deterministic `key,requests` table of distinct keys that resemble package names.
pub(super) fn generate_csv() -> String {
    let mut csv = String::from("key,requests\n");
    for index in 0..KEYS {
        let scrambled = (index + 1).wrapping_mul(0x9e37_79b1);
        let (suffix, requests) = (scrambled >> 8, scrambled % 1_000);
        writeln!(csv, "package-{index}-{suffix:x},{requests}")
            .expect("writing to a String cannot fail");
    }
    csv
}
