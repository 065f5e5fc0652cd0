//! Tests of the panels' user-facing text.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_sim::engine::protocol::{Answer, CommandError, Request, Setting};
use ringlab_sim::spec::{ClusterSpec, SpecError};

use crate::panels::inspect::text as inspect_text;
use crate::panels::ring::text as ring_text;
use crate::ui::text as ui_text;
use crate::ui::text::{integer_expected, key};
use crate::views::cluster::nodes::text as nodes_text;
use crate::views::cluster::request::text as request_text;
use crate::views::cluster::settings::text as settings_text;
use crate::views::cluster::verdict::text as verdict_text;

const STORED: Answer = Answer::Stored { beside: 0 };

#[test]
fn delete_and_put_responses_differ() {
    let key = b"key".to_vec();
    let delete = Request::Delete { key: key.clone() };
    assert_eq!(request_text::answer(&delete, &STORED), "Deleted");
    let value = Vec::new();
    let put = Request::Put { key, value };
    assert_eq!(request_text::answer(&put, &STORED), "Stored");
}

#[test]
fn count_of_one_is_singular() {
    for sentence in [
        verdict_text::moved("Adding a", true, "1", 1, "100 %", "1 B", "0 %"),
        verdict_text::evenness(1, 1, "node-1", "0 %"),
        nodes_text::bar(1, None, "1"),
        settings_text::summary(1, (3, 2, 2), &[]),
        ring_text::canvas_label(1, 1, 1, "node-1", "100 %"),
        ui_text::own_keys_missing("one.txt", 1),
    ] {
        let plurals = [
            "1 keys",
            "1 nodes",
            "1 virtual nodes",
            "1 key from one.txt, which are",
        ];
        let found = plurals.iter().find(|plural| sentence.contains(**plural));
        assert_eq!(found, None, "{sentence}");
    }
    assert_eq!((ring_text::keys(1), ring_text::keys(2)), ("key", "keys"));
}

#[test]
fn reason_preserves_case_of_node_name() {
    let name = "node-8".parse().expect("a short name");
    assert_eq!(
        ui_text::reason(&CommandError::LastNode(name)),
        "The last storage node, node-8, holds all the data."
    );
}

#[test]
fn bad_link_notice_uses_sentences() {
    let broken = ClusterSpec::from_fragment("v1.x").expect_err("the fragment is truncated");
    let impossible = ringlab_sim::spec::FragmentError::Impossible(SpecError::NoStorage);
    for error in [broken, impossible] {
        let sentence = ui_text::bad_link(&error);
        assert!(sentence.matches(':').count() < 2, "{sentence}");
        assert!(
            sentence.starts_with("This link cannot be opened. "),
            "{sentence}"
        );
    }
}

#[test]
fn integer_error_states_bounds() {
    assert_eq!(
        integer_expected(1, 5_000_000),
        "A whole number from 1 to 5,000,000 is expected."
    );
}

#[test]
fn formats_settings_propagation() {
    assert_eq!(settings_text::taken(7, 8), "7 of 8 nodes go by it");
    assert_eq!(settings_text::taken(1, 1), "1 of 1 node goes by it");
    assert_eq!(
        settings_text::taken(1_000, 1_000),
        "1,000 of 1,000 nodes go by it"
    );
    assert_eq!(settings_text::since(Setting::N, 0), "from the start");
    assert_eq!(settings_text::since(Setting::W, 2), "since layout 2");
    assert_eq!(settings_text::since(Setting::Merge, 3), "since epoch 3");
}

#[test]
fn sloppy_quorum_qualifies_overlap_guarantee() {
    let guarantee = "every read meets the last write";
    let describe = |r, is_sloppy| settings_text::overlap((3, r, 2), is_sloppy);
    assert_eq!(
        describe(2, false),
        format!("R + W = 4 > N = 3: {guarantee}.")
    );
    assert!(describe(2, true).ends_with("unless a quorum counted fallbacks."));
    for is_sloppy in [false, true] {
        assert!(!describe(1, is_sloppy).contains(guarantee));
    }
}

#[test]
fn truncates_long_key() {
    assert_eq!(key(&"ä".repeat(40)), "ä".repeat(40));
    let sentence = inspect_text::found(&"ä".repeat(900), "0x1", true);
    assert_eq!(
        sentence,
        format!("{}… (token 0x1) belongs here", "ä".repeat(40))
    );
}
