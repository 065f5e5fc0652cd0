//! The bindings behind `ringlab/store`, and the JavaScript values that they return.

use js_sys::Uint8Array;
use js_sys::WebAssembly::Memory;
use ringlab_wasm::store::{Store, reserve_arguments};
use wasm_bindgen::prelude::*;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::classes::field;

fn three_nodes() -> Store {
    let names = ["a", "b", "c"].map(String::from).into();
    let zones = vec![String::new(); 3];
    Store::new(names, vec![1.0; 3], zones, vec![], vec![], None, None).unwrap()
}

fn memory(address: usize, length: usize) -> Uint8Array {
    let buffer = wasm_bindgen::memory().unchecked_into::<Memory>().buffer();
    Uint8Array::new_with_byte_offset_and_length(&buffer, address as u32, length as u32)
}

/// Writes arguments to the module's memory, as the package does.
fn pass(arguments: &[&[u8]]) {
    let bytes = arguments.concat();
    memory(reserve_arguments(bytes.len()), bytes.len()).copy_from(&bytes);
}

fn put(store: &mut Store, key: &[u8], value: &str, ttl: Option<u32>) -> Result<usize, JsValue> {
    let content_type = b"text/plain";
    pass(&[key, value.as_bytes(), content_type]);
    store.write(
        key.len(),
        value.len(),
        content_type.len(),
        0,
        0,
        false,
        ttl,
        None,
        None,
        None,
    )
}

/// Reads a key's first value from the module's memory, as the package does.
fn get(store: &mut Store, key: &[u8]) -> Option<String> {
    pass(&[key]);
    let start = store.read(key.len(), None).unwrap();
    let bytes = |offset, length| {
        let mut copy = vec![0; length];
        memory(start + offset, length).copy_to(&mut copy);
        copy
    };
    let word = |offset| u32::from_le_bytes(bytes(offset, 4).try_into().unwrap()) as usize;
    (word(20) > 0).then(|| String::from_utf8(bytes(40, word(36))).unwrap())
}

#[wasm_bindgen_test]
fn a_value_is_read_back_until_it_expires() {
    let mut store = three_nodes();
    put(&mut store, b"session", "ada", Some(60)).unwrap();
    assert_eq!(get(&mut store, b"session").as_deref(), Some("ada"));
    store.advance(60_000.0);
    assert_eq!(get(&mut store, b"session"), None);
}

#[wasm_bindgen_test]
fn a_join_reports_the_copies_that_it_made() {
    let mut store = three_nodes();
    for key in 0..50 {
        put(&mut store, &[key], "", None).unwrap();
    }
    let moved = store.add("d".into(), 1.0, String::new()).unwrap();
    let on_joiner = (0..50).filter(|&key| store.replicas(&[key]).includes(&"d".into(), 0));
    assert_eq!(field(&moved, &["copies"]), on_joiner.count() as f64);
    assert_eq!(store.nodes().length(), 4);
}

#[wasm_bindgen_test]
fn a_failure_has_the_code_and_status_of_the_server() {
    let mut store = three_nodes();
    store.crash(vec!["a".into(), "b".into()]).unwrap();
    let error = put(&mut store, b"cart", "tea", None).unwrap_err();
    assert_eq!(field(&error, &["code"]), "quorum_unreachable");
    assert_eq!(field(&error, &["status"]), 503.0);
}
