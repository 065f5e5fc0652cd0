//! Checks that the decoder passes on all of its output, whatever the chunk size.

use flate2::{Compression, GzBuilder};
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn delivers_output_larger_than_window() {
    for level in [0, 1, 9] {
        let header = GzBuilder::new()
            .filename("keys")
            .comment("test")
            .extra([1, 2]);
        let mut encoder = header.write(Vec::new(), Compression::new(level));
        encoder.write_all(&b"left-pad\n".repeat(20_000)).unwrap();
        let file = encoder.finish().unwrap().repeat(2);
        for chunk_len in [7, GZIP_SLICE_BYTES, file.len()] {
            let (mut gunzip, mut text) = (Gunzip::new(), 0);
            for chunk in file.chunks(chunk_len) {
                gunzip
                    .push(chunk, |output| {
                        text += output.len();
                        Ok(())
                    })
                    .unwrap();
            }
            gunzip.finish().unwrap();
            assert_eq!(text, 360_000, "level {level}, chunks of {chunk_len}");
        }
    }
}
