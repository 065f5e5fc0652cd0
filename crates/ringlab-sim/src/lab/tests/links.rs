//! Encoding and validation of links.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec_zlib;

use super::*;
use crate::dataset::packed::{pack, unpack};

fn decode_json(json: &str) -> Result<Link, LinkError> {
    let packed = URL_SAFE_NO_PAD.encode(compress_to_vec_zlib(json.as_bytes(), 1));
    Link::from_fragment(&format!("v3.{packed}"))
}

fn example() -> Link {
    let actions = vec![
        TimedAction::new(at(1), Action::Delay(5)),
        TimedAction::new(at(2), Command::Undo),
    ];
    Link {
        view: "learn/quorums".into(),
        paused: true,
        actions,
        at: at(3),
        ..Link::fresh(u64::MAX)
    }
}

#[test]
fn a_truncated_or_altered_link_never_opens_as_another_run() {
    let fragment = example().to_fragment().unwrap();
    assert_eq!(Link::from_fragment(&fragment), Ok(example()));
    for index in 3..fragment.len() {
        assert_eq!(
            Link::from_fragment(&fragment[..index]),
            Err(LinkError::Broken)
        );
        let altered = format!("{}A{}", &fragment[..index], &fragment[index + 1..]);
        assert!(
            Link::from_fragment(&altered)
                .ok()
                .is_none_or(|link| link == example())
        );
    }
}

#[test]
fn invalid_contents_are_explained() {
    let json = serde_json::to_string(&example()).unwrap();
    for (valid, invalid, message) in [
        (
            r#""rate":50"#,
            r#""rate":10001"#,
            "the request rate is 10001",
        ),
        (r#""Dataset""#, r#"{"Zipf":0}"#, "Zipf exponent"),
        (r#""Delay":5"#, r#""Delay":2001"#, "action 1 of the link"),
        ("2000000", "999", "action 2 of the link"),
        ("2000000", "3000001", "action 2 of the link"),
        ("Undo", "Settle", "cannot be replayed"),
        ("3000000", "3000000000000000", "the time in microseconds"),
        ("node-2", "node-1", "two nodes are named node-1"),
        ("node-2", "", "missing or changed"),
        (r#""BucketCount":64"#, r#""BucketCount":63"#, "63"),
        (
            "quorums",
            &"q".repeat(VIEW_BYTES_MAX),
            "the length of the view",
        ),
    ] {
        let error = decode_json(&json.replace(valid, invalid))
            .unwrap_err()
            .to_string();
        assert!(error.contains(message), "{invalid}: {error}");
    }
    assert_eq!(
        Link::from_fragment("v99.AA"),
        Err(LinkError::Version("v99".into()))
    );
}

#[test]
fn oversized_links_are_neither_read_nor_written() {
    assert_eq!(
        Link::from_fragment(&"v3.".repeat(30_000)),
        Err(LinkError::TooLong)
    );
    assert_eq!(decode_json(&" ".repeat(5 << 20)), Err(LinkError::TooLong));
    let mut link = example();
    link.actions[0].action = put(User::Ada, "cart", &"z".repeat(1 << 20)).into();
    assert_eq!(link.to_fragment(), Err(LinkError::TooLong));
}

#[test]
fn new_nodes_are_named_like_the_others_even_while_queued() {
    let mut link = start(0, &[]);
    link.spec.nodes.truncate(2);
    for (node, name) in link.spec.nodes.iter_mut().zip(["db1", "db10"]) {
        node.name = name.parse().unwrap();
    }
    let mut once = open(link.clone());
    once.control(add_node());
    assert_eq!(once.spec().nodes.last(), link.spec.next_node().as_ref());
    let mut lab = open(link);
    (0..3).for_each(|_| lab.control(add_node()));
    lab.wait(5);
    let names = lab.engine().nodes().map(|node| node.name.as_str());
    assert!(names.eq(["db1", "db10", "db9", "db11", "db12"]));
    assert_eq!(
        open(lab.link()).wait(0).snapshot.situation,
        Some(lab.spec())
    );
}

#[test]
fn shared_keys_arrive_whole_and_stay_out_of_the_next_link() {
    let mut link = example();
    link.spec.keys = KeySource::Own {
        label: "mine".into(),
        keys: 12,
    };
    link.keys = pack(&keyspace(12));
    let fragment = link.to_fragment().unwrap();
    for end in 3..fragment.len() {
        assert_eq!(
            Link::from_fragment(&fragment[..end]),
            Err(LinkError::Broken)
        );
    }
    assert_eq!(Link::from_fragment(&fragment).as_ref(), Ok(&link));
    let keys = Arc::new(unpack(link.keys.as_ref().unwrap()).unwrap());
    let rows = |keys: &Keyspace| {
        Vec::from_iter((0..keys.len()).map(|row| (keys.key(row).to_vec(), keys.load_of(row))))
    };
    assert_eq!(rows(&keys), rows(&keyspace(12)));
    assert_eq!(Lab::open(link, keys).unwrap().link().keys, None);
}

#[test]
fn a_fingerprint_tells_keys_and_loads_apart_in_any_order() {
    let of = |rows: [(&str, u64); 2]| {
        let mut builder = KeyspaceBuilder::new(2);
        for (key, requests) in rows {
            builder.push(key.as_bytes(), requests, None).unwrap();
        }
        Fingerprint::of(&builder.finish())
    };
    let released = Fingerprint {
        keys: 3_917_083_531,
        loads: 3_377_044_371,
    };
    assert_eq!(of([("ada", 1), ("ben", 2)]), released);
    assert_eq!(of([("ben", 2), ("ada", 1)]), released);
    assert_ne!(of([("ada", 1), ("cy", 2)]).keys, released.keys);
    let swapped = of([("ada", 2), ("ben", 1)]);
    assert!(swapped.keys == released.keys && swapped.loads != released.loads);
}
