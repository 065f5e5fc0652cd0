//! The rules that need no cluster. The server's contract tests and the differential test in
//! `ringlab-cli` cover the rest through both drivers.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::batch::{BYTES_MAX, ResponseSize};
use super::*;

fn object(content_type: &str, bytes: impl Into<Vec<u8>>, expires_at: Option<u64>) -> Object {
    Object::new(content_type.to_owned(), bytes.into().into(), expires_at).unwrap()
}

#[test]
fn equal_siblings_merge_and_keep_the_latest_deadline() {
    let merged = Object::distinct(vec![
        object("", "tea", Some(1)),
        object("text/plain", "tea", Some(9)),
        object("application/octet-stream", "tea", Some(2)),
        object("text/plain", "tea", None),
    ]);
    let expected = [
        object("", "tea", Some(2)),
        object("text/plain", "tea", None),
    ];
    assert_eq!(merged, expected);
}

#[test]
fn a_response_takes_a_first_read_of_any_size_and_only_writes_after_an_overflow() {
    let mut size = ResponseSize::default();
    let read = Operation::Read(b"cart".to_vec(), Quorum::default());
    let delete = Operation::Write(Write::replacing(b"cart".to_vec(), None, Quorum::default()));
    let large = [object("", vec![0; BYTES_MAX], None)];
    let refused = size.add(&large, |_| Err(Code::Overloaded.error("no memory")));
    assert_eq!(refused.unwrap_err().code, Code::Overloaded);
    assert_eq!(size.add(&large, |_| Ok(())), Ok(()));
    assert_eq!(size.admit(&read), Ok(()));
    let overflow = size.add(&[object("", "", None)], |_| Ok(()));
    assert_eq!(overflow.unwrap_err().code, Code::TooLarge);
    assert_eq!(size.admit(&read).unwrap_err().code, Code::TooLarge);
    assert_eq!(
        (size.admit(&delete), size.add(&[], |_| Ok(()))),
        (Ok(()), Ok(()))
    );
}

#[test]
fn a_listing_skips_keys_that_no_request_can_name_and_stops_at_its_size() {
    let mut listing = Listing::new(Vec::new(), Some(""), None, Quorum::default()).unwrap();
    assert_eq!(listing.scan().cursor, None);
    let page = |bytes| Page {
        entries: vec![Entry {
            key: vec![b'k'; bytes],
            objects: Vec::new(),
        }],
        cursor: Some("next".to_owned()),
    };
    assert!(listing.add(page(KEY_BYTES_MAX + 1)));
    while listing.add(page(KEY_BYTES_MAX)) {}
    let (keys, cursor) = listing.finish();
    assert_eq!((keys.len(), cursor.as_deref()), (64, Some("next")));
}
