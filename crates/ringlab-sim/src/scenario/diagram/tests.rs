//! Checks that the diagrams in docs/design/store.md match simulated runs.
//!
//! Regenerate them with `RINGLAB_REWRITE=1 cargo test -p ringlab-sim diagram`.

mod recordings;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

use self::recordings::RECORDINGS;

/// If this environment variable is set, the test updates the document instead of comparing it.
const REWRITE_VARIABLE: &str = "RINGLAB_REWRITE";
const DOCUMENT: &str = include_str!("../../../../../docs/design/store.md");

/// Returns the markers that enclose the named diagram.
fn markers(name: &str) -> (String, &'static str) {
    (format!("<!-- trace: {name} -->\n```mermaid\n"), "```\n")
}

/// Returns `document` with all diagrams regenerated.
fn rewritten(document: &str) -> String {
    let mut text = document.to_owned();
    for (name, record) in RECORDINGS {
        let (before, after) = markers(name);
        let Some(begin) = text.find(&before).map(|at| at + before.len()) else {
            panic!("docs/design/store.md has no marker for the trace {name:?}");
        };
        let length = text[begin..].find(after);
        let end = begin + length.unwrap_or_else(|| panic!("the trace {name:?} has no end"));
        text.replace_range(begin..end, &record().to_string());
    }
    text
}

#[test]
fn documented_diagrams_are_current() {
    let expected = rewritten(DOCUMENT);
    if std::env::var_os(REWRITE_VARIABLE).is_some() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/design/store.md");
        std::fs::write(path, expected).unwrap();
        return;
    }
    let first_difference = DOCUMENT
        .lines()
        .zip(expected.lines())
        .find(|(old, new)| old != new);
    assert!(
        expected == DOCUMENT,
        "docs/design/store.md differs, first in {first_difference:#?}\n\
         rewrite: {REWRITE_VARIABLE}=1 cargo test -p ringlab-sim diagram"
    );
    let traces = DOCUMENT.matches("<!-- trace: ").count();
    assert_eq!(traces, RECORDINGS.len(), "every diagram has a recording");
}

#[test]
fn rewrite_fixes_stale_diagram() {
    let stale = DOCUMENT.replacen("quorum reached", "quorum missed", 1);
    assert_ne!(stale, DOCUMENT);
    assert_eq!(rewritten(&stale), rewritten(DOCUMENT));
}

#[test]
fn labels_contain_no_mermaid_syntax() {
    for (name, record) in RECORDINGS {
        let text = record().to_string();
        assert!(text.lines().count() > 5, "{name}: {text}");
        assert!(!text.contains([';', '#']), "{name}: {text}");
    }
}
