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

fn dot(node: u32, counter: u64) -> Dot {
    let node = NodeId(node);
    let actor = Actor { node, since: 0 };
    Dot { actor, counter }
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
    let mut record = Siblings::default();
    for (node, &(text, seen)) in (1..).zip(values) {
        let mut context = VersionVector::default();
        context.include(dot(0, seen));
        record.write(dot(node, 1), context, object("", text, None).encode().ok());
    }
    let found = Deployment::new(ClusterId(0), true).versions(b"hits", &record);
    let increment = Increment::new(b"hits".to_vec(), None, None, Quorum::default()).unwrap();
    let applied = Increment::apply_all(&[increment], &found.unwrap());
    applied
        .and_then(|(_, mut sums)| sums.remove(0))
        .map_err(|error| error.code)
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
    let is_ordered = |ordered, cursor: &str| {
        let listing = Listing::new(ListingArguments {
            ordered,
            cursor: Some(cursor.to_owned()),
            ..ListingArguments::default()
        });
        listing.unwrap().scan().is_ordered()
    };
    assert!(is_ordered(false, "") && is_ordered(true, ""));
    assert!(is_ordered(false, "kYQ"));
    assert!(!is_ordered(false, "8000000000000000"));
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

#[test]
fn combined_increments_each_get_their_sum_and_the_first_sets_the_lifetime() {
    let most = *Increment::RANGE.end();
    let increments = [(2, Some(60)), (most, Some(70)), (-5, None)]
        .map(|(by, ttl)| Increment::new(b"hits".into(), Some(by), ttl, Quorum::default()).unwrap());
    let missing = Deployment::new(ClusterId(0), true).versions(b"hits", &Siblings::default());
    let (write, sums) = Increment::apply_all(&increments, &missing.unwrap()).unwrap();
    let sums = sums.into_iter().map(|sum| sum.map_err(|error| error.code));
    assert_eq!(Vec::from_iter(sums), [Ok(2), Err(Code::Overflow), Ok(-3)]);
    let write = write.unwrap();
    assert_eq!(write.ttl.map(|ttl| ttl.as_secs()), Some(60));
    assert_eq!(write.object.unwrap().bytes, "-3");
}

#[test]
fn reads_the_renewals_of_0_3_0() {
    for (stored, content_type) in [
        (&b"\xF5RL\x03\x00ada"[..], ""),
        (b"\xF5RL\x03\x03a/bada", "a/b"),
    ] {
        let expected = object(content_type, "ada", None);
        assert_eq!(Object::decode(stored.into(), None), Ok(expected));
    }
}

#[test]
fn a_cursor_is_refused_with_another_prefix_unless_it_was_saved_without_a_checksum() {
    let scan = |prefix: &str, cursor: &str| {
        let mut scan = Scan::new(prefix.into(), Quorum::default());
        scan.cursor = Some(cursor.to_owned());
        scan
    };
    let cursor = scan("a:", "").cursor_at(Some(b"a:tea"));
    assert_eq!(scan("a:", &cursor).position(), Ok(Some(b"a:tea".into())));
    let refused = scan("b:", &cursor).position().unwrap_err();
    assert!(refused.message.contains("another prefix"));
    assert_eq!(scan("b:", "kdGVh").position(), Ok(Some(b"b:tea".into())));
}

#[test]
fn a_limit_of_one_passes_ten_thousand_expired_keys_in_five_rounds() {
    let mut scan = Scan::new(Vec::new(), Quorum::default());
    scan.limit = 1;
    let mut examined = 0;
    for _ in 0..5 {
        examined += scan.window();
        let (entries, cursor) = (Vec::new(), Some("next".to_owned()));
        assert!(scan.advance(&Page { entries, cursor }));
    }
    assert!(examined > 10_000, "{examined}");
}

/// Lists `store` page by page, with a new scan whenever the keys that fit in `bytes` run out.
fn list_sorted(store: &[Vec<u8>], mut scan: Scan, limit: usize, bytes: usize) -> Vec<Vec<u8>> {
    let (mut listed, mut sorted) = (Vec::new(), None::<SortedKeys>);
    loop {
        if !sorted
            .as_ref()
            .is_some_and(|keys| keys.serves(&scan).unwrap())
        {
            let keys = sorted.insert(SortedKeys::new(&scan).unwrap());
            scan.cursor = Some(SortedKeys::cursor_in_place(&scan).unwrap());
            for key in store.iter().chain(store) {
                keys.offer(key.clone()).unwrap();
                keys.shrink_to(bytes);
            }
            assert!(keys.serves(&scan).unwrap());
        }
        let (keys, cursor) = sorted.as_ref().unwrap().page(&scan, limit).unwrap();
        assert!(keys.len() <= limit);
        listed.extend(keys);
        match cursor {
            None => return listed,
            cursor => scan.cursor = cursor,
        }
    }
}

#[test]
fn sorted_keys_list_like_a_sorted_store_in_any_memory() {
    let letters = [b'a', 0xFF, 0];
    let mut store = Vec::from_iter(letters.map(|letter| vec![letter]));
    for index in 0..12 {
        store.extend(letters.map(|letter| [&store[index][..], &[letter]].concat()));
    }
    let ranges = [
        (&b""[..], None, None),
        (b"\xFF", None, None),
        (b"a", Some(&b"a\0a"[..]), Some(&b"a\xFF"[..])),
        (b"", Some(b"b"), Some(b"a")),
    ];
    for (prefix, start, end) in ranges {
        let is_listed = |key: &&Vec<u8>| {
            let is_within = Some(&key[..]) >= start && end.is_none_or(|end| key[..] < *end);
            key.starts_with(prefix) && is_within
        };
        let mut expected = Vec::from_iter(store.iter().filter(is_listed).cloned());
        expected.sort();
        for reverse in [false, true] {
            let mut scan = Scan::new(prefix.into(), Quorum::default());
            let (start, end) = (start.map(Vec::from), end.map(Vec::from));
            scan.bounds = Bounds {
                start,
                end,
                reverse,
            };
            for (limit, bytes) in [
                (1, 0),
                (2, 300),
                (5, 300),
                (3, usize::MAX),
                (99, usize::MAX),
            ] {
                let listed = list_sorted(&store, scan.clone(), limit, bytes);
                assert_eq!(listed, expected, "{scan:?}, {limit} keys, {bytes} bytes");
            }
            expected.reverse();
        }
    }
}

#[test]
fn sorted_keys_stay_within_their_memory_and_refuse_a_listing_over_the_limit() {
    let mut sorted = SortedKeys::new(&Scan::new(Vec::new(), Quorum::default())).unwrap();
    let key = |index: u64| [&index.to_be_bytes()[..], &[0; KEY_BYTES_MAX - 56]].concat();
    let count = (SortedKeys::MATCHED_BYTES_MAX / KEY_BYTES_MAX) as u64;
    for index in 0..count {
        sorted.offer(key(index)).unwrap();
    }
    assert_eq!(sorted.bytes(), SortedKeys::BYTES_MAX);
    assert_eq!(
        sorted.offer(key(count)).unwrap_err().code,
        Code::Unsupported
    );
}

fn holding(text: &str) -> Versions {
    Versions {
        objects: vec![object("", text, None)],
        context: String::new(),
        etag: Some(text.to_owned()),
        newest: None,
    }
}

fn updates() -> [Update; 2] {
    let increment = Increment::new(b"hits".into(), None, None, Quorum::default()).unwrap();
    let touch = Touch::new(b"hits".into(), 60, Quorum::default()).unwrap();
    [Update::increments(vec![increment]), Update::touch(touch)]
}

#[test]
fn an_update_starts_again_from_the_write_that_it_lost_against() {
    let [mut update, _] = updates();
    update.on_read(&holding("1")).unwrap();
    update
        .on_write(Err(Code::PreconditionFailed.error("")))
        .unwrap();
    update.on_read(&holding("7")).unwrap();
    let Some(Operation::Write(write)) = update.operation() else {
        panic!("{update:?}")
    };
    assert_eq!(
        write.condition,
        Some(Precondition::Matches(vec!["7".into()]))
    );
    update.on_write(Ok(Written::default())).unwrap();
    assert!(update.operation().is_none());
    assert_eq!(update.into_counts().remove(0).unwrap().value, 8);
}

#[test]
fn an_update_repeats_only_a_failed_condition_and_not_for_ever() {
    let uncertain = Code::Timeout.error("").uncertain_if(true);
    for (answer, attempts, error) in [
        (
            Code::PreconditionFailed.error(""),
            Update::ATTEMPTS_MAX,
            Update::contended(),
        ),
        (uncertain.clone(), 1, uncertain),
    ] {
        for mut update in updates() {
            for attempt in 1..=attempts {
                assert!(matches!(update.operation(), Some(Operation::Read(..))));
                update.on_read(&holding("1")).unwrap();
                let failure = update.on_write(Err(answer.clone())).err();
                assert_eq!(failure, (attempt == attempts).then(|| error.clone()));
            }
        }
    }
}

#[test]
fn each_surface_words_the_remedy_and_leaves_the_message_alone() {
    let remedy = Remedy::LowerQuorum {
        kind: crate::store::protocol::RequestKind::Put,
        r: Some(1),
        w: Some(2),
    };
    let error = Code::QuorumUnreachable.error("node ETag is down");
    let error = error.advise(remedy).advise(remedy);
    for (surface, action) in [
        (Surface::Http, "add r=1&w=2 to the query"),
        (
            Surface::Rust,
            "call `put_with` with `.r(1).w(2)` among its options",
        ),
        (Surface::JavaScript, "pass the options { r: 1, w: 2 }"),
    ] {
        let expected = format!("node ETag is down; or, to make do with fewer replicas, {action}");
        assert_eq!(error.describe(surface), expected);
    }
}
