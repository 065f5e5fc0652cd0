//! The rules that need no cluster. The server's contract tests and the differential test in
//! `ringlab-cli` cover the rest through both drivers.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::batch::{BYTES_MAX, ResponseSize};
use super::*;
use crate::ring::NodeId;
use crate::store::model::version::{Actor, ClusterId, Dot, Siblings, VersionVector};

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
fn a_deferred_read_defers_the_later_operations_on_its_key() {
    let mut size = ResponseSize::default();
    let read = |key: &str| Operation::Read(key.into(), Quorum::default());
    let delete =
        |key: &str| Operation::Write(Write::replacing(key.into(), None, Quorum::default()));
    let large = [object("", vec![0; BYTES_MAX], None)];
    let refused = size.add(
        b"busy",
        &large,
        |_| Err(Code::Overloaded.error("no memory")),
    );
    assert_eq!(refused.unwrap_err().code, Code::Overloaded);
    assert_eq!(size.add(b"first", &large, |_| Ok(())), Ok(()));
    assert_eq!(size.admit(&read("second")), Ok(()));
    let overflow = size.add(b"second", &[object("", "", None)], |_| Ok(()));
    assert_eq!(overflow.unwrap_err().code, Code::TooLarge);
    assert_eq!(size.admit(&read("third")).unwrap_err().code, Code::TooLarge);
    let codes = ["busy", "first", "second", "third", "unread"]
        .map(|key| size.admit(&delete(key)).err().map(|error| error.code));
    let deferred = Some(Code::TooLarge);
    assert_eq!(
        codes,
        [Some(Code::Overloaded), None, deferred, deferred, None]
    );
    assert_eq!(size.add(b"unread", &[], |_| Ok(())), Ok(()));
}

/// Increments a key whose values were each written after reading the given number of earlier ones.
fn increment_siblings(values: &[(&str, u64)]) -> Result<i64, Code> {
    let dot = |node, counter| Dot {
        actor: Actor {
            node: NodeId(node),
            since: 0,
        },
        counter,
    };
    let mut record = Siblings::default();
    for (node, &(text, seen)) in (1..).zip(values) {
        let mut context = VersionVector::default();
        context.include(dot(0, seen));
        record.write(dot(node, 1), context, object("", text, None).encode().ok());
    }
    let found = Deployment::new(ClusterId(0), true).versions(b"hits", &record);
    let increment = Increment::new(b"hits".to_vec(), None, None, Quorum::default()).unwrap();
    let applied = increment.apply(&found.unwrap());
    applied.map(|(_, sum)| sum).map_err(|error| error.code)
}

#[test]
fn a_counter_continues_from_its_newest_sibling() {
    assert_eq!(increment_siblings(&[("105", 1), ("7", 2)]), Ok(8));
    assert_eq!(increment_siblings(&[("6", 1), ("6", 1)]), Ok(7));
    assert_eq!(
        increment_siblings(&[("105", 1), ("6", 1)]),
        Err(Code::Conflict)
    );
    assert_eq!(
        increment_siblings(&[("tea", 1), ("7", 2)]),
        Err(Code::NotAnInteger)
    );
}

#[test]
fn a_listing_keeps_the_order_in_which_it_began() {
    let is_ordered = |ordered, cursor: &str, obstacle| {
        let listing = Listing::new(ListingArguments {
            ordered,
            cursor: Some(cursor.to_owned()),
            ..ListingArguments::default()
        });
        listing.unwrap().scan().is_ordered(obstacle).ok()
    };
    let older = Some("a node runs an older release");
    assert_eq!(is_ordered(false, "", None), Some(true));
    assert_eq!(is_ordered(false, "", older), Some(false));
    assert_eq!(is_ordered(true, "", older), None);
    assert_eq!(is_ordered(false, "8000000000000000", None), Some(false));
    assert_eq!(is_ordered(false, "kYQ", older), None);
}

#[test]
fn a_listing_skips_keys_that_no_request_can_name_and_stops_at_its_size() {
    let mut listing = Listing::new(ListingArguments::default()).unwrap();
    let page = |bytes| Page {
        entries: vec![Entry {
            key: vec![b'k'; bytes],
            ..Entry::default()
        }],
        cursor: Some("next".to_owned()),
    };
    assert!(listing.add(page(KEY_BYTES_MAX + 1)));
    while listing.add(page(KEY_BYTES_MAX)) {}
    let (keys, cursor) = listing.finish();
    assert_eq!((keys.len(), cursor.as_deref()), (64, Some("next")));
}
