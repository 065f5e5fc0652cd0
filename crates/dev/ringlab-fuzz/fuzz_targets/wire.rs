//! libFuzzer entry point for `ringlab_fuzz::wire`.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| ringlab_fuzz::wire(bytes));
